package cluster

import (
	_ "embed" // for the style sheet
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/report/runpage"
)

// The files in --out, apart from those of single runs.
const (
	indexFile = "index.html"
	junitFile = "junit.xml"
)

const (
	// maxDetailedSeeds limits the failures that the HTML report describes in full.
	maxDetailedSeeds = 20
	// maxDrawnBytes limits the scenario of a run that gets diagrams, which need the whole replay in memory.
	maxDrawnBytes = 1 << 20
)

//go:embed report.css
var reportStyle string

// reportFile matches the names of all files that a suite writes.
var reportFile = regexp.MustCompile(`^(index\.html|junit\.xml|seed-\d+(-rerun-\d+)?\.(log|scenario|html))$`)

// prepareDirectory creates --out, and removes the files of an earlier suite, which could be mistaken for this one's.
func (s *suite) prepareDirectory() error {
	if s.out == "" {
		return nil
	}
	err := os.MkdirAll(s.out, 0o777)
	entries, _ := os.ReadDir(s.out) // if it can't be read, writing reports the problem
	for _, entry := range entries {
		if reportFile.MatchString(entry.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(s.out, entry.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	return nil
}

func (s *suite) writeReports() error {
	return errors.Join(
		writeFile(filepath.Join(s.out, junitFile), s.writeJUnit),
		writeFile(filepath.Join(s.out, indexFile), s.writeHTML))
}

// writeHTML writes the page about all seeds: the main failure, a table, and the other failures.
func (s *suite) writeHTML(out io.Writer) error {
	w := markup.NewPage(syntax.ShellJoin(s.command)+": castaway cluster", reportStyle)
	w.Printf("<h1><code>%s</code></h1>\n", syntax.ShellJoin(s.command))

	c := s.Conclude()
	headline, warnings := s.formatTally(), strings.Join(c.Warnings, "\n")
	if c.Verdict == seedtest.Untested {
		headline, warnings, _ = strings.Cut(c.Reason, "\n")
	}
	w.Verdict(verdictClass(c.Verdict), headline, warnings)
	w.Printf("<p class=\"soft\">%s Castaway %s, %s.</p>\n",
		realTimeNotice, cli.Version(), s.started.Format("2006-01-02 15:04:05 MST"))

	var err error
	detailed := map[*result]bool{}
	if s.main != nil {
		var drawn bool
		drawn, err = s.writeDiagrams(s.main.Smallest)
		s.writeFailure(w, s.main, drawn)
		detailed[s.main.Original] = true
	}

	var others markup.Writer
	for _, r := range s.Results() {
		// Only a run that did not pass has a name, which is that of its saved files.
		if r.name != "" && !detailed[r] && len(detailed) < maxDetailedSeeds {
			s.writeFailure(&others, seedtest.Unshrunk(r), false)
			detailed[r] = true
		}
	}
	s.writeSeedTable(w, detailed)
	w.Append(&others)

	_, writeErr := w.WriteTo(out)
	return errors.Join(err, writeErr)
}

// verdictClass returns the shared style sheet's name for the color of a verdict.
func verdictClass(v seedtest.Verdict) string {
	switch {
	case v == seedtest.Passed:
		return "linearizable"
	case v.IsFailure():
		return "violation"
	}
	return "undecided"
}

func (s *suite) writeSeedTable(w *markup.Writer, detailed map[*result]bool) {
	w.Printf("<h2>All runs</h2>\n")
	w.Table("runs", "seed", "result", "time", "faults", "what the program experienced")
	for _, r := range s.Results() {
		var seed any = r.Seed
		if detailed[r] {
			seed = markup.Sprintf(`<a href="#seed-%d">%[1]d</a>`, r.Seed)
		}
		verdict, _ := s.Assess(r)
		label := markup.Sprintf(`<span class="%s">%s</span>`, verdictClass(verdict), verdict)
		w.Row("", seed, label, formatSeconds(r.elapsed), len(r.Faults), r.Summary)
	}
	w.EndTable()
}

// writeFailure describes the smallest run of a failure. drawn says whether that run has a page with diagrams.
func (s *suite) writeFailure(w *markup.Writer, failure *seedtest.Shrunk[*result], drawn bool) {
	r := failure.Smallest
	w.Printf("<h2 id=\"seed-%d\">Seed %[1]d: %s</h2>\n", r.Seed, markup.Clip(r.Reason, 200))
	if h := r.Hazard(); h != nil && r.HasFaults {
		w.Printf(`<pre tabindex="0">%s</pre>`+"\n", h)
	}
	if len(failure.Original.Faults) > 0 {
		w.Printf("<pre>%s</pre>\n", failure)
	}

	w.Printf("<h3>Run it again</h3>\n<pre>%s</pre>\n<ul>", s.repeatCommand(failure))
	for _, line := range syntax.Names(r.otherFindings()) {
		w.Printf("<li>%s</li>", line)
	}
	w.Printf(`<li><a href="%s.log">the command's output</a>, <a href="%s.scenario">the cluster's run as a scenario</a>`,
		r.name, r.name)
	if drawn {
		w.Printf(` and <a href="%s.html">as diagrams</a>`, r.name)
	}
	w.Printf("</li></ul>\n")

	writeDetails := func(title string, content any) {
		open := ""
		if failure == s.main {
			open = " open"
		}
		w.Printf(`<details%s><summary>%s</summary><pre tabindex="0">%s</pre></details>`+"\n", open, title, content)
	}
	if r.output != "" {
		writeDetails("The end of the command's output", r.output)
	}
	if len(r.Steps) > 0 {
		writeDetails("What happened in the cluster", highlightSteps(r))
	}
}

// highlightSteps returns the steps of r, marking those of the hazard that the page shows.
func highlightSteps(r *result) *markup.Writer {
	var w markup.Writer
	for line, isCited := range r.Steps.Lines(r.Hazard()) {
		if isCited && r.HasFaults {
			w.Printf("<mark>%s</mark>\n", line)
		} else {
			w.Printf("%s\n", line)
		}
	}
	return &w
}

// writeDiagrams replays the saved scenario of r, and writes the page of castaway run --report next to it. It returns
// false if the run is too long for that.
func (s *suite) writeDiagrams(r *result) (drawn bool, err error) {
	base := filepath.Join(s.out, r.name)
	if info, err := os.Stat(base + ".scenario"); err != nil || info.Size() > maxDrawnBytes {
		return false, err
	}

	run, err := cli.ReadLongScenario(base+".scenario", nil)
	if err != nil {
		return false, err
	}
	recorder := runpage.New()
	replay, err := scenario.Run(run, scenario.Options{AfterStep: recorder.Observe})
	if err != nil {
		return false, err
	}

	if r.Verdict.IsFailure() { // the replay has only the cluster's side, which usually passes
		replay.AddCheck(linearize.Violated, r.Reason)
	}

	page := runpage.Page{
		Title: fmt.Sprintf("The cluster in the run with seed %d", r.Seed), Engine: cli.Version(),
		RerunCommands: []string{syntax.ShellJoin([]string{"castaway", "run", base + ".scenario"})},
	}
	return true, writeFile(base+".html", func(w io.Writer) error { return recorder.HTML(w, page, run, replay) })
}
