package session

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// linkVerifier checks that replaying a share link reproduces the hashes stored in it. It advances a little with each
// UI command, in a separate simulation, because the user may change the session's run meanwhile.
type linkVerifier struct {
	world *raftsim.World
	marks *link.Replay
	until unit.Time
	// shownSteps is the number of steps of the run on screen at the previous command.
	shownSteps int64
}

// minVerifiedEvents is how far verification advances in a frame of slow playback.
const minVerifiedEvents = 25

// openLink opens the scenario in the share link text, and starts verifying the replay against the link's hashes.
func (s *Session) openLink(text string) error {
	l, err := link.Parse(text)
	if err != nil {
		return err
	}
	if err := s.startRun(l.Scenario); err != nil {
		return err
	}

	if len(l.Marks) == 0 {
		return nil
	}
	world, err := raftsim.New(l.Scenario.Config())
	if err != nil {
		return err
	}
	s.linkVerifier = &linkVerifier{world: world, marks: link.NewReplay(l), until: l.Marks[len(l.Marks)-1].At}
	return nil
}

// continueLinkVerification replays a little more of an opened share link, if any. When it finishes, it tells the user
// whether the replay matched the link's hashes.
func (s *Session) continueLinkVerification(isPlaying bool) {
	r := s.linkVerifier
	if r == nil {
		return
	}

	// Verification shares each command's time with the simulation on screen.
	limit := maxEvents / 4
	if r.world.Steps() == 0 {
		limit = 3 * maxEvents // the command that opens a link simulates little else, so it can verify more
	} else if isPlaying {
		// An animation has no time to spare. It is enough to keep pace with it.
		limit = int(min(max(s.timeline.World().Steps()-r.shownSteps, minVerifiedEvents), maxEvents))
	}
	r.shownSteps = s.timeline.World().Steps()

	for range limit {
		if !r.world.HasStepBy(r.until) || r.marks.Differs {
			s.linkVerifier = nil
			r.world.RunUntil(r.until)
			r.marks.Observe(r.world)
			s.result.notice = display.Sentence(r.world, r.marks.Describe("castaway "+Engine))
			return
		}
		r.world.Step()
		r.marks.Observe(r.world)
	}
}

// share stores a share link for sc, the current branch, in s.result, with hashes of the part simulated so far.
func (s *Session) share(sc *scenario.Scenario) error {
	l := &link.Link{Scenario: sc, Engine: Engine}
	if len(Engine) > link.MaxEngine {
		l.Engine = ""
	}

	head := s.timeline.Head()
	for _, at := range link.MarkTimes(sc) {
		if at <= head {
			l.Marks = append(l.Marks, link.Mark{At: at, Hash: uint32(s.timeline.HashAt(at))})
		}
	}

	text := l.String()
	if len(text) > link.MaxText {
		return fmt.Errorf("the link would be too long: it has %d characters, and browsers accept %d. "+
			"Share the text of the scenario instead", len(text), link.MaxText)
	}
	s.result.link = text
	return nil
}

// maxExportBytes is the maximum length of an exported history, in bytes.
const maxExportBytes = 32 << 20

// export stores the client history simulated so far in s.result, as JSON lines.
func (s *Session) export() error {
	w, err := s.timeline.WorldOf(s.timeline.Branch(), s.timeline.Head(), maxEvents)
	if err != nil {
		return err
	}
	if w.Record().NumOps() == 0 {
		return errors.New("the history is empty: no client has sent a request yet")
	}

	var out exportBuffer
	if err := check.WriteHistory(w, &out); err != nil {
		return err
	}
	s.result.history = out.text.String()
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
