package etcdhost

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// chosenFaults follows the faults that the test has chosen, to tell which of them have not happened.
type chosenFaults struct {
	faults []chosenFault
	// conditions is the set of the test's conditional actions, as text. canceled is the first of them that the test has
	// ended while it was still waiting, or "".
	conditions map[string]bool
	canceled   string
}

// chosenFault is one request for an action.
type chosenFault struct {
	action string
	// isDeferred is set if the simulator executes the action after its command has returned. mayBeSkipped is set while
	// an event can be about this request, as opposed to a random fault with the same action.
	isDeferred, mayBeSkipped bool
	// skipped says why the action was skipped, or is "".
	skipped string
}

// begin takes note of an action that is about to be executed.
func (c *chosenFaults) begin(a action.Action) {
	_, isConditional := a.(action.When)
	for when, ok := a.(action.When); ok; when, ok = when.Action.(action.When) {
		c.conditions[when.String()] = true
	}
	parts := []action.Action{action.Innermost(a)}
	if each, ok := parts[0].(action.Each); ok {
		parts = each.Expand()
	}
	for _, part := range parts {
		switch part.(type) {
		case action.Restart, action.Resume, action.Heal, action.RepairDisk: // these only end faults
		default:
			_, changesMembers := part.(action.Reconfigure)
			c.faults = append(c.faults, chosenFault{part.String(), isConditional || changesMembers, true, ""})
		}
	}
}

// end takes note that the command for the faults with the indexes from, up to but not including to, has returned.
func (c *chosenFaults) end(from, to int) {
	for i := from; i < to; i++ {
		c.faults[i].mayBeSkipped = c.faults[i].mayBeSkipped && c.faults[i].isDeferred
	}
}

// observe takes note of an action that the simulator has skipped.
func (c *chosenFaults) observe(e *trace.Event) {
	if e.Kind != trace.ActionSkipped && e.Kind != trace.ActionWithoutEffect {
		return
	}
	text := e.Action.String()
	if i := slices.IndexFunc(c.faults, func(f chosenFault) bool { return f.mayBeSkipped && f.action == text }); i >= 0 {
		c.faults[i].skipped, _ = e.Sentence()
		c.faults[i].mayBeSkipped = false
	}
}

// firstWaiting returns the first of the pending conditional actions that the test has chosen, or "".
func (c *chosenFaults) firstWaiting(pending []action.When) string {
	for _, when := range pending {
		if c.conditions[when.String()] {
			return when.String()
		}
	}
	return ""
}

// missed describes a fault that never happened, or returns "". It is normal that a loop of faults skips some, so an
// action must have been skipped each time.
func (c *chosenFaults) missed(pending []action.When) string {
	for _, when := range []string{c.canceled, c.firstWaiting(pending)} {
		if when != "" {
			return fmt.Sprintf("`%s` never happened", when)
		}
	}
	happened := map[string]bool{}
	for _, f := range c.faults {
		happened[f.action] = happened[f.action] || f.skipped == ""
	}
	for _, f := range c.faults {
		if !happened[f.action] {
			return f.skipped
		}
	}
	return ""
}

// skipped describes each fault that was skipped.
func (c *chosenFaults) skipped() []string {
	list := []string{}
	for _, f := range c.faults {
		if f.skipped != "" {
			list = append(list, f.skipped)
		}
	}
	return list
}
