package faults

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Chosen follows the faults that a test has chosen, as opposed to the random ones, to tell which have happened. The
// lock of the cluster guards its fields.
type Chosen struct {
	schedule []action.Scheduled
	choices  []*choice
	// armed counts the conditional actions that have begun to wait, including random ones, by their text.
	armed map[string]int
	// refused describes the first fault that was skipped because it is beyond the fault model.
	refused string
}

// choice is one request for an action.
type choice struct {
	// Scheduled is the action with its conditions. It is zero for a fault that is no action, such as a compaction.
	action.Scheduled
	// fault is the text of the action without its conditions, for one member. It is "" if that is no fault.
	fault string
	// mayBeSkipped is set while an event can be about this choice, as opposed to a random fault with the same action.
	mayBeSkipped bool
	// skipped says why the fault was skipped, or is "".
	skipped string
}

// NewChosen returns a Chosen that has the actions of w's schedule. Pass its Observe to simserver.Start.
func NewChosen(w *raftsim.World) *Chosen {
	c := &Chosen{schedule: slices.Clone(w.Config().Schedule), armed: map[string]int{}}
	for _, a := range c.schedule {
		c.choices = append(c.choices, newChoices(a)...)
	}
	return c
}

func newChoices(a action.Scheduled) (list []*choice) {
	parts := []action.Action{action.Innermost(a.Action)}
	if each, ok := parts[0].(action.Each); ok {
		parts = each.Expand()
	}
	for _, part := range parts {
		switch part.(type) {
		case action.Restart, action.Resume, action.Heal, action.RepairDisk, action.EndFaults, action.Settle,
			action.Invoke, action.StartWatch, action.StopWatch, action.RequestProgress, action.SaveSnapshot:
			if _, isConditional := a.Action.(action.When); isConditional { // it is no fault, but its event must occur
				list = append(list, &choice{Scheduled: a})
			}
		default:
			list = append(list, &choice{Scheduled: a, fault: part.String(), mayBeSkipped: true})
		}
	}
	return list
}

// Observe must be called for each event of the cluster.
func (c *Chosen) Observe(e *trace.Event) {
	if e.Cause == trace.CauseBeyondModel && c.refused == "" {
		c.refused, _ = scenario.FormatEvent(e)
	}
	if when, ok := e.Action.(action.When); ok && e.Kind == trace.ActionDone {
		c.armed[when.String()]++
	}
	if e.Kind == trace.ActionSkipped || e.Kind == trace.ActionWithoutEffect {
		text := e.Action.String()
		if i := slices.IndexFunc(c.choices, func(x *choice) bool {
			return x.mayBeSkipped && x.fault == text && x.At <= e.Time
		}); i >= 0 {
			c.choices[i].skipped, _ = e.Sentence()
			c.choices[i].mayBeSkipped = false
		}
	}
}

// Exec executes a command of the test with cluster.Exec.
func (c *Chosen) Exec(cluster *simserver.Cluster, command string) error {
	a, err := cluster.ParseAction(command)
	if err != nil { // Exec has further commands, and reports the error
		return c.addUnless(cluster.Exec(command), cluster, command)
	}
	added := newChoices(action.Scheduled{Action: a})
	cluster.Observe(func(*raftsim.World) { c.choices = append(c.choices, added...) })
	err = cluster.Exec(command)
	cluster.Observe(func(*raftsim.World) {
		switch a.(type) {
		case action.When, action.Reconfigure: // these are executed later
		default:
			for _, x := range added {
				x.mayBeSkipped = false
			}
		}
		if err != nil {
			c.choices = slices.DeleteFunc(c.choices, func(x *choice) bool { return slices.Contains(added, x) })
		}
	})
	return err
}

// ExpireLease revokes a lease for the test, and returns the error of cluster.Operate.
func (c *Chosen) ExpireLease(cluster *simserver.Cluster, id kv.LeaseID) error {
	return c.addUnless(cluster.Operate(kv.LeaseRevokeRequest{ID: id}), cluster, "expire lease")
}

// addUnless records a fault that is no action, unless it has failed with err. It returns err.
func (c *Chosen) addUnless(err error, cluster *simserver.Cluster, fault string) error {
	if err == nil {
		cluster.Observe(func(*raftsim.World) { c.choices = append(c.choices, &choice{fault: fault}) })
	}
	return err
}

// Outcome says what has become of the faults that a test has chosen.
type Outcome struct {
	// HasFaults is set if one of them has happened. Actions that end faults, such as heal, and requests don't count.
	HasFaults bool
	// Fired lists the conditional actions whose event has occurred at least once, and Unfired the others.
	Fired, Unfired []string
	// Omitted describes a fault that is beyond the model, or an action that was scheduled after the end, or is "".
	Omitted string
	// Skipped describes each fault that was impossible when it was due. AlwaysSkipped is the first of them that was
	// skipped each time that the test chose it, or "".
	Skipped       []string
	AlwaysSkipped string
}

// Outcome describes the run so far. hasRandomFaults excuses refused faults, because random ones can be the cause.
func (c *Chosen) Outcome(cluster *simserver.Cluster, hasRandomFaults bool) (o Outcome) {
	cluster.Observe(func(w *raftsim.World) {
		if i := slices.IndexFunc(c.schedule, func(a action.Scheduled) bool { return a.At > w.Now() }); i >= 0 {
			o.Omitted = fmt.Sprintf("the run ended before `at %v %v`", c.schedule[i].At, c.schedule[i].Action)
		}
		if c.refused != "" && !hasRandomFaults {
			o.Omitted = "a fault was refused: " + strings.TrimSpace(c.refused)
		}
		pending, happened := map[string]int{}, map[string]bool{}
		for _, when := range w.PendingTriggers() {
			pending[when.String()]++
		}
		for _, x := range c.choices {
			if x.At > w.Now() {
				continue
			}
			if !c.hasFired(x.Action, pending) {
				o.Unfired = append(o.Unfired, x.Action.String())
				continue
			}
			if when, ok := x.Action.(action.When); ok {
				o.Fired = append(o.Fired, when.String())
			}
			if x.skipped != "" {
				o.Skipped = append(o.Skipped, x.skipped)
			} else if x.fault != "" {
				o.HasFaults, happened[x.fault] = true, true
			}
		}
		isAlwaysSkipped := func(x *choice) bool { return x.skipped != "" && !happened[x.fault] }
		if i := slices.IndexFunc(c.choices, isAlwaysSkipped); i >= 0 {
			o.AlwaysSkipped = c.choices[i].skipped
		}
	})
	return o
}

// hasFired reports whether each of a's conditions has been met. Once is enough, because it is normal that the last
// round of a loop, or a random fault with the same text, waits in vain.
func (c *Chosen) hasFired(a action.Action, pending map[string]int) bool {
	for when, ok := a.(action.When); ok; when, ok = when.Action.(action.When) {
		if text := when.String(); pending[text] >= max(1, c.armed[text]) {
			return false
		}
	}
	return true
}

// Missed describes something that the test has asked for in vain, or returns "". It ignores skipped faults, and the
// conditional actions in firedElsewhere.
func (o *Outcome) Missed(firedElsewhere ...string) string {
	for _, when := range o.Unfired {
		if !slices.Contains(firedElsewhere, when) {
			return fmt.Sprintf("`%s` never happened", when)
		}
	}
	return o.Omitted
}
