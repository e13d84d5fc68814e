package inject

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// chosenFaults follows the faults that a test has chosen, as opposed to the random ones, to tell which have happened.
// The lock of the cluster guards its fields.
type chosenFaults struct {
	schedule []action.Scheduled
	choices  []*choice
	// armed counts the conditional actions that have begun to wait, by their text.
	armed map[string]int
}

// choice is one request for an action.
type choice struct {
	// Scheduled is the action with its conditions. It is zero for a fault that is no action, such as a compaction.
	action.Scheduled
	// fault is the text of the action without its conditions, for one member. It is "" if the action is not a fault,
	// such as heal.
	fault string
	// until is the latest time at which the simulator can have executed the action. A later skip with the same text
	// belongs to a random fault.
	until unit.Time
}

// newChosenFaults begins with the actions of w's schedule.
func newChosenFaults(w *raftsim.World) *chosenFaults {
	c := &chosenFaults{schedule: slices.Clone(w.Config().Schedule), armed: map[string]int{}}
	for _, a := range c.schedule {
		c.choices = append(c.choices, newChoices(a)...)
	}
	return c
}

// newChoices returns a choice for each fault in a. An action on several members gives one for each of them.
func newChoices(a action.Scheduled) (list []*choice) {
	parts := []action.Action{action.Innermost(a.Action)}
	if each, ok := parts[0].(action.Each); ok {
		parts = each.Expand()
	}

	for _, part := range parts {
		switch part.(type) {
		case action.Restart, action.Resume, action.Heal, action.RepairDisk, action.EndFaults, action.Settle,
			action.Invoke, action.StartWatch, action.StopWatch, action.RequestProgress, action.SaveSnapshot:
			if _, isConditional := a.Action.(action.When); isConditional { // not a fault, but its condition must be met
				list = append(list, &choice{Scheduled: a})
			}
		default:
			list = append(list, &choice{Scheduled: a, fault: part.String(), until: math.MaxInt64})
		}
	}
	return list
}

// matches reports whether s can be about this choice.
func (x *choice) matches(s raftsim.Skip) bool {
	isUnderway := s.IsPartial && s.IsWaiting
	return !isUnderway && x.At <= s.At && s.At <= x.until && s.Action.String() == x.fault
}

// observe must be called for each event of the cluster.
func (c *chosenFaults) observe(e *trace.Event) {
	if when, ok := e.Action.(action.When); ok && e.Kind == trace.ActionDone {
		c.armed[when.String()]++
	}
}

// Choose applies a command that the test has written, and follows what becomes of it.
func (s *Session) Choose(text string) error {
	command, err := s.ParseCommand(text)
	if err != nil {
		return err
	}
	a := command.Action
	if a == nil {
		return s.recordIfDone(s.Apply(command), text)
	}

	c := s.chosen
	var added []*choice
	s.Observe(func(w *raftsim.World) {
		added = newChoices(action.Scheduled{At: w.Now(), Action: a})
		c.choices = append(c.choices, added...)
	})
	err = s.Apply(command)

	s.Observe(func(w *raftsim.World) {
		switch a.(type) {
		case action.When, action.Reconfigure: // these are executed later
		default:
			for _, x := range added {
				x.until = w.Now()
			}
		}
		if err != nil {
			c.choices = slices.DeleteFunc(c.choices, func(x *choice) bool { return slices.Contains(added, x) })
		}
	})
	return err
}

// ExpireLease revokes a lease for the test, and returns the error of Operate.
func (s *Session) ExpireLease(id kv.LeaseID) error {
	return s.recordIfDone(s.Operate(kv.LeaseRevokeRequest{ID: id}), "expire lease")
}

// recordIfDone records a chosen fault that is no action, unless it has failed with err. It returns err.
func (s *Session) recordIfDone(err error, fault string) error {
	if err == nil {
		s.Locked(func() { s.chosen.choices = append(s.chosen.choices, &choice{fault: fault}) })
	}
	return err
}

// describe adds to r what has become of the chosen faults. r must already have its random ones.
func (c *chosenFaults) describe(w *raftsim.World, r *Result) {
	skips := w.Skips()
	isRefused := func(s raftsim.Skip) bool { return s.Event != nil && s.Event.Cause == trace.CauseBeyondModel }
	if i := slices.IndexFunc(skips, isRefused); i >= 0 && len(r.Faults) == 0 { // or a random fault may be the cause
		r.Miss(skips[i].String(), "a fault was refused: "+skips[i].String())
	}
	if i := slices.IndexFunc(c.schedule, func(a action.Scheduled) bool { return a.At > w.Now() }); i >= 0 {
		statement := fmt.Sprintf("at %v %v", c.schedule[i].At, c.schedule[i].Action)
		r.Miss(statement, "the run ended before `"+statement+"`")
	}

	pending := map[string]int{}
	for _, when := range w.Inspector().PendingTriggers() {
		pending[when.String()]++
	}

	for _, x := range c.choices {
		if x.At > w.Now() {
			continue
		}

		if when, ok := x.Action.(action.When); ok {
			if !c.hasFired(when, pending) {
				r.Miss(when.String(), "`"+when.String()+"` never happened")
				continue
			}
			r.Happened = append(r.Happened, when.String())
		}

		if i := slices.IndexFunc(skips, x.matches); i >= 0 {
			reason := "a fault didn't happen: " + x.fault + ": " + skips[i].Reason
			skips = slices.Concat(skips[:i], skips[i+1:]) // each skip belongs to one choice
			r.Miss(x.fault, reason)
			r.Warning = cmp.Or(r.Warning, reason) // it matters if the same fault happens at another time
		} else if x.fault != "" {
			r.Happened = append(r.Happened, x.fault)
			r.HasFaults = true
		}
	}
}

// hasFired reports whether each of a's conditions has been met at least once. Once is enough, because a test that arms
// the same condition in a loop usually leaves the last one waiting.
func (c *chosenFaults) hasFired(a action.Action, pending map[string]int) bool {
	for when, ok := a.(action.When); ok; when, ok = when.Action.(action.When) {
		// If it still waits as many times as it was armed, it has never fired.
		if text := when.String(); pending[text] >= max(1, c.armed[text]) {
			return false
		}
	}
	return true
}
