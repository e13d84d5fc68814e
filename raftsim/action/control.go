package action

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// When is a trigger: it waits for a later event that matches Pattern, and executes Action immediately after it.
// Settle and EndFaults cancel all pending triggers.
type When struct {
	Pattern
	// Times is the number of occurrences to wait for; 0 means 1.
	Times int
	// Action can be another When, which then waits for a later event.
	Action Action
}

func (a When) String() string {
	text := "when " + a.Pattern.String()
	if a.Times > 1 {
		text += fmt.Sprintf(" times %d", a.Times)
	}
	return text + " " + a.Action.String()
}

// MaxWhenDepth limits the nesting of When actions.
const MaxWhenDepth = 10

func (a When) validate(s Scope) error {
	if !s.HasEvent(a.Event) {
		return fmt.Errorf("when: there is no event %q", a.Event)
	}
	if a.Client != "" && !s.HasClient(a.Client) {
		return fmt.Errorf("when: client %q does not exist", a.Client)
	}
	if a.Times < 0 {
		return fmt.Errorf("when: %d times is negative", a.Times)
	}
	depth := 1
	for next, ok := a.Action.(When); ok; next, ok = next.Action.(When) {
		if depth++; depth > MaxWhenDepth {
			return fmt.Errorf("when: an action can wait for at most %d events", MaxWhenDepth)
		}
	}
	if a.Action == nil {
		return fmt.Errorf("when: the action is missing")
	}
	return Validate(s, a.Action)
}

func (a When) retarget(rename func(Target) Target) Action {
	if a.Member != 0 {
		a.Member = raft.ID(max(1, rename(Target(a.Member)))) // a pattern needs a number, not Leader
	}
	a.Action = a.Action.retarget(rename)
	return a
}

// Innermost returns a without any enclosing When.
func Innermost(a Action) Action {
	for {
		when, ok := a.(When)
		if !ok {
			return a
		}
		a = when.Action
	}
}

// Pattern matches events of one kind. Fields that are not set match everything.
type Pattern struct {
	// Event is one of trace.EventNames.
	Event string
	// Member and Client restrict the pattern to events at that member or of that client.
	Member raft.ID
	Client string
	// Of is a kind of message, or the command of a request such as put.
	Of string
	// On is a key that the request reads, compares or changes, or that a watch reports.
	On string
}

// String returns the pattern in scenario syntax.
func (p Pattern) String() string {
	words := p.Event
	if p.Member != 0 {
		words += " at " + raft.Name(p.Member)
	}
	if p.Client != "" {
		words += " by " + p.Client
	}
	if p.Of != "" {
		words += " of " + p.Of
	}
	if p.On != "" {
		words += " on " + kv.Quote(p.On)
	}
	return words
}

// Each executes an action on several members at the same moment, for example the crash of a
// whole site.
type Each struct {
	// Action is the action for the first of the Members. It is retargeted for the others.
	Action  Action
	Members []Target
}

func (a Each) String() string {
	return strings.Replace(a.Action.String(), a.Members[0].String(), FormatTargets(a.Members), 1)
}

func (a Each) validate(s Scope) error {
	if a.Action == nil || len(a.Members) == 0 {
		return errors.New("each: the action or its members are missing")
	}
	for _, one := range a.Expand() {
		if err := Validate(s, one); err != nil {
			return err
		}
	}
	return nil
}

// Expand returns one action for each member.
func (a Each) Expand() (list []Action) {
	for _, t := range a.Members {
		list = append(list, a.Action.retarget(func(Target) Target { return t }))
	}
	return list
}

func (a Each) retarget(rename func(Target) Target) Action {
	return Each{a.Action.retarget(rename), renameAll(a.Members, rename)}
}

// Settle ends all faults and requires the cluster to recover. It heals partitions, makes links and disks fast and
// reliable, corrects clock rates, restarts or resumes members, replaces those that can never start again, resumes
// paused clients and cancels triggers. Workloads send no new requests. Liveness is violated if, after Within, there
// is no leader, a client still waits for a response, or members differ.
type Settle struct{ Within unit.Time }

func (a Settle) String() string { return "settle " + a.Within.String() }

func (a Settle) validate(Scope) error {
	if a.Within <= 0 || a.Within > unit.MaxDuration {
		return fmt.Errorf("settle: %d ns is not between 1 ns and 1 h", a.Within)
	}
	return nil
}

func (a Settle) retarget(func(Target) Target) Action { return a }

// EndFaults ends all faults as Settle does, but sets no deadline for recovery, and workloads continue.
type EndFaults struct{}

func (EndFaults) String() string { return "end-faults" }

func (EndFaults) validate(Scope) error { return nil }

func (a EndFaults) retarget(func(Target) Target) Action { return a }
