package session

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/teach/view"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// play executes CmdPlay.
func (s *Session) play(c *protocol.Command) error {
	task, err := scenario.Parse(c.Text)
	if err != nil {
		return err
	}
	if c.Seed > 0 {
		task = task.WithSeed(uint64(c.Seed))
	}
	position, run, err := raftplay.Play(task, c.Topics, c.Moves)
	if err != nil {
		return err
	}

	s.result.position = position
	s.result.link = (&link.Link{Scenario: run}).String()
	s.result.end = run.Length()
	if len(position.Goals) > 0 && !slices.ContainsFunc(position.Goals, func(g view.Goal) bool { return !g.Reached }) {
		s.result.grade = newGrade(task, run)
	}
	return nil
}
