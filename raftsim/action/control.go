package action

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// When is a conditional action, or trigger. It waits for a trace event that matches Pattern and executes Action
// immediately afterward. Settle and EndFaults cancel every When that is still waiting.
type When struct {
	Pattern
	// Times is the number of matching events to wait for; 0 means 1.
	Times int
	// Action is executed after the last matching event. It can be another When, to wait for a sequence of events.
	Action Action
}

func (a When) String() string {
	text := "when " + a.Pattern.String()
	if a.Times > 1 {
		text += fmt.Sprintf(" times %d", a.Times)
	}
	return text + " " + a.Action.String()
}

// ReliableClient is the name of the client that tests of real programs use for setup and assertions. Its events don't
// trigger a [When] unless the Pattern names this client.
const ReliableClient = "reliable"

// MaxWhenDepth limits how deeply When actions can be nested, and therefore how long a sequence of events they can wait
// for.
const MaxWhenDepth = 10

func (a When) validate(s Scope) error {
	if names := s.EventNames(); !slices.Contains(names, a.Event) {
		return fmt.Errorf("when: %w", syntax.UnknownWord("event", a.Event, names))
	}
	if a.Client != "" && !s.HasClient(a.Client) {
		return fmt.Errorf("when: client %q does not exist", a.Client)
	}
	if a.Times < 0 {
		return fmt.Errorf("when: %d times is negative", a.Times)
	}

	depth := 1
	for next, ok := a.Action.(When); ok; next, ok = next.Action.(When) {
		depth++
		if depth > MaxWhenDepth {
			return fmt.Errorf("when: an action can wait for at most %d events", MaxWhenDepth)
		}
	}

	if a.Action == nil {
		return fmt.Errorf("when: the action is missing")
	}
	return Validate(s, a.Action)
}

func (a When) retarget(r renamer) Action {
	if a.Member != 0 {
		a.Member = raft.ID(max(1, r(Target(a.Member)))) // a Pattern needs a member ID, not Leader
	}
	a.Action = Retarget(a.Action, r)
	return a
}

// Innermost unwraps any nested When actions in a and returns the action that they finally execute.
func Innermost(a Action) Action {
	for {
		when, ok := a.(When)
		if !ok {
			return a
		}
		a = when.Action
	}
}

// Pattern selects trace events by name, and optionally by member, client, message type or key. Empty fields match
// everything.
type Pattern struct {
	// Event is the name of the event to match, such as "becomes-leader"; see trace.EventNames.
	Event string
	// Member, if not 0, restricts the pattern to events at that member.
	Member raft.ID
	// Client, if not empty, restricts the pattern to events of the client with that name.
	Client string
	// Of restricts the pattern to one Raft message type ("RequestVote") or one etcdctl command ("put").
	Of string
	// On restricts the pattern to requests that read, compare or change this key, and to watch responses that report
	// it.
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

// Each executes an action on several members at the same moment, for example to crash a whole data center.
type Each struct {
	// Action is the action to repeat. Each copy targets one of Members instead of the member that Action names.
	Action  Action
	Members []Target
}

func (a Each) String() string {
	// This relies on a.Action naming the first member, which is replaced by the whole list.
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

func (a Each) retarget(r renamer) Action { return Each{Retarget(a.Action, r), r.all(a.Members)} }

// Expand returns a copy of a.Action for each of a.Members, directed at that member.
func (a Each) Expand() (list []Action) {
	for _, t := range a.Members {
		list = append(list, Retarget(a.Action, func(Target) Target { return t }))
	}
	return list
}

// Settle ends all faults and requires the cluster to recover. It heals partitions, makes links and disks fast and
// reliable, corrects clock rates, restarts or resumes members, replaces those that can never start again, resumes
// paused clients, and cancels triggers. Workloads keep running, and any later faults stay in effect.
//
// Liveness is violated if a connected majority has no stable leader, completes no read or write, or fails to catch up.
// See docs/reference/faults.md for the exact conditions.
type Settle struct {
	// Within is how long the cluster may take to recover and how long the check observes it, counted from the last
	// fault.
	Within unit.Time
	// DrainAfter, if not 0, stops the workloads for good once that much of Within has passed. The check then ends as
	// soon as the cluster has settled and all requests have finished.
	DrainAfter unit.Time
}

func (a Settle) String() string {
	if a.DrainAfter == 0 {
		return "settle " + a.Within.String()
	}
	return fmt.Sprintf("settle %v drain-after %v", a.Within, a.DrainAfter)
}

func (a Settle) validate(Scope) error {
	return cmp.Or(
		validate.PositiveDuration("settle", a.Within),
		validate.That(0 <= a.DrainAfter && a.DrainAfter < a.Within,
			"settle: drain-after %v is not within the time limit of %v", a.DrainAfter, a.Within),
	)
}

func (a Settle) retarget(renamer) Action { return a }

// EndFaults ends all injected faults: it heals the network, repairs disks and restarts members. Unlike Settle, it sets
// no deadline for recovery, and workloads continue.
type EndFaults struct{}

func (EndFaults) String() string { return "end-faults" }

func (EndFaults) validate(Scope) error { return nil }

func (a EndFaults) retarget(renamer) Action { return a }
