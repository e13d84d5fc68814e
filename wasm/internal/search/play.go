package search

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/homework"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/teach/view"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// play makes a learner's moves. It is in this module so that the course needs only one with a simulator.
func play(p *protocol.Play) (*protocol.Played, error) {
	task, err := scenario.Parse(p.Text)
	if err != nil {
		return nil, err
	}
	if p.Seed > 0 {
		task = task.WithSeed(uint64(p.Seed))
	}
	position, run, err := raftplay.Play(task, p.Topics, p.Moves)
	if err != nil {
		return nil, err
	}

	shared := &link.Link{Scenario: run}
	result := &protocol.Played{Position: *position, Link: shared.String(), End: int64(run.Length())}
	if len(position.Goals) > 0 && !slices.ContainsFunc(position.Goals, func(g view.Goal) bool { return !g.Reached }) {
		r := homework.Check(task, run, nil)
		result.Grade = &protocol.Grade{Earned: r.Earned, Reason: r.Reason}
	}
	return result, nil
}
