package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
)

// Result reports whether a history is linearizable.
type Result uint8

const (
	// Undecided means that the step or memory budget ran out, or that the history is malformed. It is not a pass.
	Undecided Result = iota
	// Linearizable means that some sequential order of the operations respects real time and explains every response.
	Linearizable
	// Violation means that the history is not linearizable.
	Violation
)

// String returns the result in lower case.
func (r Result) String() string {
	switch r {
	case Undecided:
		return "undecided"
	case Linearizable:
		return "linearizable"
	case Violation:
		return "violation"
	}
	return fmt.Sprintf("result %d", uint8(r))
}

// Describe returns the result as it completes the sentence "The history is …".
func (r Result) Describe() string {
	if r == Violation {
		return "not linearizable"
	}
	return r.String()
}

// Options configure a check. The zero value selects the defaults.
type Options struct {
	// Steps limits how often one search may apply an operation to the model. Unlike a timeout, this gives the same
	// verdict on every machine. Zero or less means DefaultSteps, or DefaultModelSteps for a Model.
	Steps int64
	// Applied optionally holds the Raft log entries that the cluster applied, in order. They tell the checker which
	// timed-out writes took effect, and at which revisions.
	Applied []AppliedEntry
	// WatchEvents are events that watchers received, in any order. They show what changed in
	// revisions that appear in no response.
	WatchEvents []kv.Event
	// Poll, if not nil, is called periodically with the number of steps that the current search has taken. It can
	// show progress or enforce a time limit: if it returns false, the check ends undecided.
	Poll func(steps int64) bool
	// ClientName, if not nil, returns the name to use for a client in reasons and explanations.
	ClientName func(client int) string
	// SeparateKeys accepts a history if each partition is linearizable on its own. That is weaker only if a client's
	// operations on different partitions have equal times. See Model.Joined.
	SeparateKeys bool
}

// DefaultSteps returns the default step budget for a [History] of n operations.
func DefaultSteps(n int) int64 { return 1<<21 + 64*int64(n) }

// Algorithm identifies the algorithm that reached a verdict.
type Algorithm uint8

const (
	// NoAlgorithm means that the history is malformed, and was not checked.
	NoAlgorithm Algorithm = iota
	// RevisionOrder sorts operations by the revisions in their responses. See package kvcheck.
	RevisionOrder
	// Sweep processes operations in real-time order and tracks every possible state.
	Sweep
	// Solver is the model's own algorithm, Model.Solve.
	Solver
	// UniqueValues orders the operations on a register whose values were each written only once.
	UniqueValues
	// Porcupine is the search of the porcupine library. See package crosscheck.
	Porcupine
	// DepthFirst tries one order after another, and backtracks.
	DepthFirst
)

// String returns the algorithm's name.
func (a Algorithm) String() string {
	switch a {
	case NoAlgorithm:
		return "none"
	case RevisionOrder:
		return "revision order"
	case Sweep:
		return "sweep"
	case Solver:
		return "the model's solver"
	case UniqueValues:
		return "order of values"
	case Porcupine:
		return "porcupine"
	case DepthFirst:
		return "depth-first search"
	}
	return fmt.Sprintf("algorithm %d", uint8(a))
}

// Verdict is the outcome of a linearizability check: its result and, for a violation, the reason.
type Verdict struct {
	Result Result
	// Algorithm is the algorithm that reached the verdict, and Rationale says why it was chosen.
	Algorithm Algorithm
	Rationale string
	// Rule is the consistency condition that the history breaks. It is set only if Result is Violation.
	Rule Rule
	// Operations counts the checked operations: those with a response or an unknown outcome, except serializable reads.
	Operations int
	// Completed counts the checked operations that have a response. A history without any is trivially linearizable.
	Completed int
	// Serializable counts the reads that were skipped because they may be stale.
	Serializable int
	// Refused counts the operations that were skipped because they did not take effect.
	Refused int
	// Steps is the number of model steps that the check took. A search that runs out of Options.Steps is followed by
	// searches in parts of the history, so Steps can be a few times that limit.
	Steps int64
	// Order is the linearization, as indices into the history. If the history is not linearizable, it is the longest
	// partial one that was found. Operations with an unknown outcome are included only if they take effect in it.
	Order []int
	// Conflict holds, for a violation, the history indices of the operations that Reason refers to.
	Conflict []int
	// Reason explains in one sentence why the result is not Linearizable.
	Reason string
	// Err is nil unless the history is malformed, for example if an operation returns before its call.
	Err error
	// ValuesOnly is set if revisions and versions in the responses were ignored.
	ValuesOnly bool
}

// String returns the verdict on one line.
func (v Verdict) String() string {
	text := fmt.Sprintf("%v (%s)", v.Result, english.Count(v.Operations, "operation"))
	if v.Result == Linearizable {
		return v.Coverage().Qualify(text)
	}
	return text + ": " + v.Reason
}

// Count updates the counters Operations, Completed and Refused for one operation with outcome o.
func (v *Verdict) Count(o Outcome) {
	switch o {
	case Refused:
		v.Refused++
	case Completed:
		v.Completed++
		fallthrough
	case Unknown:
		v.Operations++
	}
}

// Rule is a condition that every linearizable history satisfies. A Verdict names the one that is violated.
type Rule uint8

const (
	// NoRule means that no rule is violated.
	NoRule Rule = iota
	// RuleRealTime requires that revisions never decrease in real time.
	RuleRealTime
	// RuleOneWriter requires that no two operations create the same revision.
	RuleOneWriter
	// RuleEveryRevision requires that every revision is created by some operation.
	RuleEveryRevision
	// RuleResponse requires that a response shows what the store contained at its revision.
	RuleResponse
	// RuleNoOrder is violated if no linearization explains all responses.
	RuleNoOrder
	// RuleClientOrder is like RuleNoOrder, but each partition has a linearization of its own. See Model.Joined.
	RuleClientOrder
)

// String returns the rule as a sentence.
func (r Rule) String() string {
	switch r {
	case NoRule:
		return ""
	case RuleRealTime:
		return "an operation never has a lower revision than one that returned before its call"
	case RuleOneWriter:
		return "each revision is created by only one operation"
	case RuleEveryRevision:
		return "each revision up to the highest one in a response is created by some operation"
	case RuleResponse:
		return "a response shows the contents of the store at its revision"
	case RuleClientOrder:
		return "each client's operations take effect in order, even on different keys"
	case RuleNoOrder:
		return "all responses fit one order in which each operation takes effect between its call and its return"
	}
	return fmt.Sprintf("rule %d", uint8(r))
}

// Contradiction is a set of operations whose responses contradict each other.
type Contradiction struct {
	// Operations holds indices into the history, in ascending order.
	Operations []int
	// Timeouts holds the history indices of writes with an unknown outcome that explain the responses in Operations, in
	// ascending order.
	Timeouts []int
	// Unconditional means that no other operation, even an unrecorded one, could resolve the contradiction. If it is
	// false, the contradiction assumes that the history lists every request that was sent.
	Unconditional bool
	// Minimal means that removing any one of the operations removes the contradiction.
	Minimal bool
	// Reason, if set, explains the contradiction in plainer words than Verdict.Reason, and is displayed in its place.
	Reason string
}
