package session

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/view"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// maxUndo bounds the memory for Undo. Beyond it, Undo still removes moves, but does not restore replaced ones.
const maxUndo = 200

// change executes a command that changes the script.
func (s *Session) change(c *protocol.Command) (err error) {
	s.detours = nil // the changed run can have other stops
	before := s.bookmark()
	script := before.script
	at := before.at
	switch {
	case s.run.IsLive:
		return errors.New("this run is live: open it as a scenario to change it")
	case c.Kind == protocol.CmdMove && c.Move != nil:
		s.seek(cmp.Or(unit.Time(c.Time), s.now()))
		if c.Finishes {
			s.finish()
		}
		s.then(func() error { return s.move(*c.Move, before, c.Time > 0) })
		return nil
	case c.Kind == protocol.CmdUndo:
		return s.undo()
	case c.Kind == protocol.CmdRedo:
		return s.travel(&s.undone, &s.done, "redo")
	case c.Kind == protocol.CmdEdit:
		if err = s.open(c); err == nil {
			s.remember(before)
		}
		return err
	case c.Kind == protocol.CmdSetRule:
		script, err = script.WithRule(c.Text, c.IsOn)
	case c.Kind == protocol.CmdSetBug:
		script = script.WithBug(c.Text)
	case c.Kind == protocol.CmdSetSeed:
		script = script.WithSeed(c.Text)
	case c.Kind == protocol.CmdSetTimeout:
		script, err = s.run.WithElectionTimeout(c.Text)
		at = min(at, visit.Opening) // the new script lacks the visitor's moves, so start over
	default:
		return fmt.Errorf("unknown command %.40q", c.Kind)
	}

	if err == nil {
		err = s.restore(bookmark{script, at})
	}
	if err == nil {
		s.remember(before)
	}
	return err
}

func (s *Session) bookmark() bookmark { return bookmark{s.run.Script(), s.now()} }

// remember makes b the state that Undo leads to.
func (s *Session) remember(b bookmark) {
	s.done = append(lists.Last(s.done, maxUndo), b)
	s.undone = nil
}

// move makes m. before is the state before the command, which may have rewound.
func (s *Session) move(m protocol.Move, before bookmark, hasRewound bool) error {
	joins := s.run.Joins() && len(s.done) > 0 && !hasRewound && s.now() >= s.run.LastMove()
	before.at = max(before.at, s.now())
	at, err := s.run.Move(m)
	if err != nil {
		return withoutPosition(err)
	}

	if !joins {
		s.remember(before)
	}
	s.isSaved = false
	s.undone = nil
	s.seek(at)
	return nil
}

func (s *Session) undo() error {
	// A link has the moves, but not how they were made.
	if len(s.done) == 0 && s.run.HasMoves() {
		script, at := s.run.WithoutLastMove()
		s.done = []bookmark{{script, at}}
	}
	return s.travel(&s.done, &s.undone, "undo")
}

// travel restores the last state of one stack, and puts the present one on the other.
func (s *Session) travel(from, to *[]bookmark, verb string) error {
	last := len(*from) - 1
	present := s.bookmark()
	if last < 0 {
		return errors.New("there is nothing to " + verb)
	}
	if err := s.restore((*from)[last]); err != nil {
		return err
	}
	*from = (*from)[:last]
	*to = append(*to, present)
	return nil
}

func (s *Session) restore(b bookmark) error {
	s.isSaved = false
	s.builder = view.Builder{}
	s.seek(b.at)
	return withoutPosition(s.run.SetScript(b.script))
}

// withoutPosition removes the line number from an error in a scenario that the visitor has not written.
func withoutPosition(err error) error {
	if problem, ok := errors.AsType[*scenario.Error](err); ok {
		return errors.New(problem.Text)
	}
	return err
}
