package timeline

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Extend appends clients and actions to a timeline with a single branch, so that it can follow a simulation that is
// running elsewhere. To leave the past unchanged, the clients must have no workload or watch (Client.Manual), and the
// actions must be later than everything simulated so far. The caller must not seek past the time up to which it has
// supplied all actions.
func (t *Timeline) Extend(clients []raftsim.Client, actions []action.Scheduled) error {
	if t.numBranches > 1 {
		return errors.New("timeline: a timeline with several branches can't be extended")
	}

	// moving holds the worlds that can be stepped without being restored from a checkpoint.
	moving := append([]*raftsim.World{t.world}, t.near...)
	if t.sidePlayhead.world != nil {
		moving = append(moving, t.sidePlayhead.world)
	}
	all := slices.Clone(moving)
	for _, c := range t.branch.checkpoints {
		all = append(all, c.world)
	}

	for _, c := range clients {
		for _, w := range all {
			if err := w.Driver().AddClient(c); err != nil {
				return err
			}
		}
	}

	if len(actions) == 0 {
		return nil
	}

	schedule := t.branch.version.schedule
	schedule = append(schedule, actions...) // safe to append: worlds that share the old slice keep its length
	if err := t.validateExtension(schedule, len(actions)); err != nil {
		return err
	}

	t.branch.version = &scheduleVersion{schedule} // checkpoints get the new schedule when they are restored
	for _, w := range moving {
		w.Driver().ShareSchedule(schedule)
	}
	return nil
}

// validateExtension checks that the last n actions of schedule are valid, sorted by time, and later than everything
// simulated so far.
func (t *Timeline) validateExtension(schedule []action.Scheduled, n int) error {
	c := t.world.Config()
	c.Schedule = schedule
	for i := len(schedule) - n; i < len(schedule); i++ {
		a := schedule[i]
		if a.At <= t.branch.Head || (i > 0 && a.At < schedule[i-1].At) {
			return fmt.Errorf("timeline: %v at %s comes too late", a.Action, a.At.String())
		}
		if err := action.Validate(c.Scope(), a.Action); err != nil {
			return fmt.Errorf("timeline: %w", err)
		}
	}
	return nil
}
