package session

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// linkVerifier checks that replaying a share link reproduces the hashes stored in it. It advances a little with each
// UI command, in a separate simulation, because the user may change the session's run meanwhile.
type linkVerifier struct {
	world *raftsim.World
	marks *link.Replay
	until unit.Time
}

// newLinkVerifier returns nil if l has no hashes.
func newLinkVerifier(l *link.Link) *linkVerifier {
	world, err := raftsim.New(l.Scenario.Config())
	if err != nil || len(l.Marks) == 0 {
		return nil
	}
	return &linkVerifier{world: world, marks: link.NewReplay(l), until: l.Marks[len(l.Marks)-1].At}
}

// continueLinkVerification replays a little more of an opened share link, if any. When it finishes, it tells the user
// whether the replay matched the link's hashes.
func (s *Session) continueLinkVerification() {
	r := s.linkVerifier
	if r == nil {
		return
	}

	// Verification shares each command's time with the simulation on screen.
	limit := 200
	if r.world.Steps() == 0 {
		limit = 12_000 // nothing moves yet
	}

	for range limit {
		if !r.world.HasStepBy(r.until) || r.marks.Differs {
			s.linkVerifier = nil
			r.world.RunUntil(r.until)
			r.marks.Observe(r.world)
			s.result.Notice = display.Sentence(r.world, r.marks.Describe("castaway "+Engine))
			return
		}
		r.world.Step()
		r.marks.Observe(r.world)
	}
}

// publish executes a command that needs the whole visit as a scenario.
func (s *Session) publish(c *protocol.Command) error {
	sc, err := s.submission()
	switch {
	case err != nil:
		return err
	case c.Kind == protocol.CmdGrade:
		return s.grade(sc, c.Text)
	case c.Kind == protocol.CmdShare:
		return s.share(sc)
	case c.Kind == protocol.CmdExperiment:
		s.result.Text = visit.ForManySeeds(sc, s.run.HasMoves())
	default:
		s.result.Text = sc.String()
	}
	return nil
}

// share stores a share link for sc in s.result, with hashes of the part simulated so far.
func (s *Session) share(sc *scenario.Scenario) error {
	l := &link.Link{Scenario: sc, Engine: Engine}
	if len(Engine) > link.MaxEngine {
		l.Engine = ""
	}

	for _, at := range link.MarkTimes(sc) {
		if w := s.run.WorldAt(at); w != nil {
			l.Marks = append(l.Marks, link.Mark{At: at, Hash: uint32(w.Hash())})
		}
	}

	text := l.String()
	if len(text) > link.MaxText {
		return fmt.Errorf("the link would be too long: it has %d characters, and browsers accept %d. "+
			"Share the scenario's text instead", len(text), link.MaxText)
	}
	s.result.Link = text
	return nil
}

// maxExportBytes is the maximum length of an exported history, in bytes.
const maxExportBytes = 32 << 20

// export stores the client history simulated so far in s.result, as JSON lines.
func (s *Session) export() error {
	w := s.run.World()
	if w.Record().NumOps() == 0 {
		return errors.New("the history is empty: no client has sent a request yet")
	}

	var out exportBuffer
	if err := check.WriteHistory(w, &out); err != nil {
		return err
	}
	s.result.Text = out.text.String()
	return nil
}

// exportBuffer is a writer that fails beyond maxExportBytes bytes.
type exportBuffer struct{ text strings.Builder }

// Write implements io.Writer. It fails if the buffer would exceed maxExportBytes.
func (b *exportBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxExportBytes {
		return 0, fmt.Errorf("the history exceeds %d MiB: export it with `castaway run --json`", maxExportBytes>>20)
	}
	return b.text.Write(p)
}
