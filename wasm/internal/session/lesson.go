package session

import (
	"errors"

	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// openLesson starts the lesson whose scenario is c.Text.
func (s *Session) openLesson(c *protocol.Command) error {
	parsed, err := scenario.Parse(c.Text)
	if err != nil {
		return err
	}
	run, err := raftplay.Start(parsed, c.Setup)
	if err != nil {
		return err
	}
	return s.showLesson(run, run.End())
}

// playLesson makes or undoes a move.
func (s *Session) playLesson(c *protocol.Command) error {
	switch {
	case s.lesson == nil:
		return errors.New("no lesson is open")
	case c.Kind == protocol.CmdMove:
		run, err := s.lesson.Play(c.Text)
		if err != nil {
			return err
		}
		// The move happens a nanosecond after the end of the previous turn.
		return s.showLesson(run, run.Begin()+1)
	case s.lesson.Previous == nil:
		return errors.New("there is no move to undo")
	}
	return s.showLesson(s.lesson.Previous, s.lesson.Previous.End())
}

// showLesson replaces the session's run by a replay of run, and seeks to a time. A lesson is short enough for that, and
// the result is an ordinary run that can be shared or opened in the lab.
func (s *Session) showLesson(run *raftplay.Run, at unit.Time) error {
	if err := s.startRun(run.Scenario()); err != nil {
		return err
	}
	s.lesson = run
	s.seek(at)
	// Each seek simulates a limited number of events, and sets s.seeking if it has not arrived.
	for s.seeking {
		s.seek(at)
	}
	return nil
}
