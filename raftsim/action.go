package raftsim

import (
	"fmt"
	"strings"
)

// Action is something done to the world from outside: a fault, a repair, a command. Actions are
// passed by value: Crash{Member: 1}, not &Crash{Member: 1}, which is an error. An action that
// is impossible when its time comes, for example the crash of a crashed member, is skipped, and
// the trace says so.
type Action interface {
	// String returns the action in the language of scenarios, which scenario.ParseAction reads.
	String() string
	// validate returns an error if the action is not possible in a run of that configuration.
	validate(*Config) error
	// do carries out and traces the action, or returns the reason why it is impossible now.
	do(*World) Cause
	// retarget implements Retarget.
	retarget(rename func(Target) Target) Action
}

// validateAction returns an error if a is not possible in a run of c.
func validateAction(c *Config, a Action) error {
	if name, ok := strings.CutPrefix(fmt.Sprintf("%T", a), "*"); ok {
		return fmt.Errorf("action &%s{…} is a pointer: pass the value %s{…}", name, name)
	}
	return a.validate(c)
}

// Retarget returns a with every member it names mapped through rename. Wildcards (all,
// any) and newly added members stay as they are.
func Retarget(a Action, rename func(Target) Target) Action { return a.retarget(rename) }

// act carries out an action, or traces why it is skipped.
func (w *World) act(a Action) {
	if disturbsCluster(a) {
		w.responses = responseCheck{disabled: true}
	}
	if cause := a.do(w); cause != NoCause {
		w.emit(Event{Kind: ActionSkipped, Action: a, Cause: cause})
	}
}

// done traces an action that was carried out.
func (w *World) done(a Action) { w.emit(Event{Kind: ActionDone, Action: a}) }
