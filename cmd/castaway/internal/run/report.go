package run

import (
	"bytes"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/report/runpage"
)

// runReport records a run for the flag --report.
type runReport struct {
	scenario *scenario.Scenario
	recorder *runpage.Recorder
	// marker collects hashes of the trace for the report's link, so that a replay can detect divergence.
	marker *link.Marker
}

func newRunReport(s *scenario.Scenario) *runReport {
	return &runReport{s, runpage.New(), link.NewMarker(s)}
}

// observe must be called after each step of the run.
func (r *runReport) observe(w *raftsim.World) {
	r.recorder.Observe(w)
	r.marker.Observe(w)
}

// write writes the report on the finished run to path, and porcupine's picture next to it.
func (r *runReport) write(path, name string, result *scenario.Result) error {
	about := runpage.Page{Title: filepath.Base(name), Engine: cli.Version()}

	const maxCommandLength = 4000 // a longer command would clutter the report
	fragment := (&link.Link{Scenario: r.scenario, Engine: cli.Version(), Marks: r.marker.Marks}).String()
	if len(fragment) <= maxCommandLength {
		about.RerunCommands = []string{"castaway open " + syntax.ShellQuote(fragment)}
	}
	if len(fragment) <= link.MaxText {
		about.LabURL = play.LabURL + fragment
	}

	// The picture is a file of its own because it has a script, unlike the report.
	picture, err := drawWithPorcupine(result)
	if err != nil {
		return err
	}
	base, isPage := strings.CutSuffix(path, ".html")
	picturePath := base + "-porcupine.html"
	if isPage && picture != nil {
		about.PorcupineURL = "./" + url.PathEscape(filepath.Base(picturePath))
	}

	var html bytes.Buffer
	if err := r.recorder.HTML(&html, about, r.scenario, result); err != nil {
		return err
	}
	if err := cli.WriteFile(path, html.Bytes(), 0o666); err != nil {
		return err
	}

	if about.PorcupineURL == "" {
		return nil
	}
	return cli.WriteFile(picturePath, picture, 0o666)
}

// drawWithPorcupine returns porcupine's visualization of the run's history, or nil if porcupine has no verdict.
func drawWithPorcupine(result *scenario.Result) ([]byte, error) {
	if result.CrossCheck.Porcupine.Result == linearize.Undecided {
		return nil, nil
	}

	history := check.StoreHistory(result.History)
	clients := result.World.Config().Clients
	return histories.DrawWithPorcupine(history, func(op int) string { return clients[history[op].Client].Name })
}
