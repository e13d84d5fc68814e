package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// Model describes how a system behaves if it executes one operation at a time (a sequential specification). S is the
// type of the state, I the input of an operation, and O its output.
//
// Most models need only Init and Step. Step must return a new state and never change the old one.
type Model[S, I, O any] struct {
	// Init is the model's initial state. If the model is partitioned, each partition starts in this state.
	Init S
	// InitPartition, if not nil, overrides Init with a separate initial state for each partition, such as a key.
	InitPartition func(part string) S
	// Step applies an operation to a state. It returns the new state and whether the operation could have produced the
	// output out. A nil out means that the outcome is unknown, so any output is allowed. In that case, Step returns
	// false only if the operation is impossible in this state, such as acquiring a lock that is already held.
	Step func(state S, in I, out *O) (next S, ok bool)
	// Equal compares states. If it is nil, == is used, and S must be comparable.
	Equal func(a, b S) bool
	// Hash returns equal numbers for equal states. It is optional but makes searches faster.
	Hash func(S) uint64
	// Size, if not nil, returns the size of a state in bytes. Set it if Step copies a state that can grow large, so
	// that the step and memory budgets account for the copying.
	Size func(S) int
	// Partition, if not nil, names the independent part of the state that an operation accesses, such as a key. Each
	// partition is checked separately, which gives the same verdict much faster.
	Partition func(I) string
	// ReadOnly, if not nil, reports whether an operation with the given input and output never changes the state,
	// which speeds up the search. The output is nil if the operation's outcome is unknown.
	ReadOnly func(in I, out *O) bool
	// Feasible, if not nil, receives all operations of a partition and returns a predicate on states, or nil. The
	// predicate may reject a state that can't lead to the later responses, which prunes the search.
	Feasible func([]Event[I, O]) func(S) bool
	// Access, if not nil, declares the state to be a register, and returns the values that an operation reads and
	// writes. The output is nil if the operation's outcome is unknown.
	Access func(in I, out *O) Access
	// Value returns the value that a register holds in the given state, if known. If both Access and Value are set, a
	// history whose written values are unique is checked without a search.
	Value func(S) (value any, known bool)
	// Solve, if not nil, is a checking algorithm that is specific to this model. [CheckModel] tries it first, and falls
	// back to the general algorithms if its result is Undecided. Solve receives the operations of one partition in call
	// order, except for refused operations and for reads without a response. If Solve searches, it must call spend for
	// each step, and give up when spend returns false.
	Solve func(start S, ops []Event[I, O], spend func() bool) Solution
	// FromAnyState, if not nil, is a variant of this model whose initial state is unknown. The variant must accept
	// every history that this model accepts from some state. If a history is too hard to search as a whole, the checker
	// uses the variant to look for a violation in short parts. See "Windows" in the package documentation.
	FromAnyState *Model[S, I, O]
	// SequentialClients declares that each client runs one operation at a time. A client's operations then stay in
	// order even if one is called at the same time as another returns, with ties broken by their order in the history.
	// Operations from different clients always count as concurrent if their times are equal.
	SequentialClients bool
	// Describe formats an operation. If it is nil, the input and output are printed with %v.
	Describe func(in I, out *O) string
}

// DescribeEvent formats an operation's input and output, with Describe if that is set.
func (m *Model[S, I, O]) DescribeEvent(op *Event[I, O]) string {
	out := op.output()
	switch {
	case m.Describe != nil:
		return m.Describe(op.Input, out)
	case out == nil:
		return fmt.Sprintf("%v: no response", op.Input)
	}
	return fmt.Sprintf("%v: %v", op.Input, *out)
}

// InitialState returns the initial state of the partition that an input belongs to.
func (m *Model[S, I, O]) InitialState(in I) S {
	if m.InitPartition == nil || m.Partition == nil {
		return m.Init
	}
	return m.InitPartition(m.Partition(in))
}

// partitionOf returns the name of the partition that an input belongs to, or "" if the model has no partitions.
func (m *Model[S, I, O]) partitionOf(in I) string {
	if m.Partition == nil {
		return ""
	}
	return m.Partition(in)
}

// size returns Size of state, or 0 if the model's states are small.
func (m *Model[S, I, O]) size(state S) int {
	if m.Size == nil {
		return 0
	}
	return m.Size(state)
}

// equal compares two states with Equal, or with == if that is nil.
func (m *Model[S, I, O]) equal(a, b S) bool {
	if m.Equal != nil {
		return m.Equal(a, b)
	}
	return any(a) == any(b)
}

// hash returns Hash of state, or 0 if the model has no hash function.
func (m *Model[S, I, O]) hash(state S) uint64 {
	if m.Hash == nil {
		return 0
	}
	return m.Hash(state)
}

// isReadOnly reports whether op is known never to change the state.
func (m *Model[S, I, O]) isReadOnly(op *Event[I, O]) bool {
	return m.ReadOnly != nil && m.ReadOnly(op.Input, op.output())
}

// canSkip reports whether op has neither an effect nor a response to check.
func (m *Model[S, I, O]) canSkip(op *Event[I, O]) bool {
	return op.Outcome == Refused || (op.Outcome == Unknown && m.isReadOnly(op))
}

// Event is one operation on a Model, as a client saw it. See Operation for Client, Call, Return and Outcome.
type Event[I, O any] struct {
	Client       int
	Call, Return int64
	Input        I
	Outcome      Outcome
	// Output is set if the outcome is Completed.
	Output O
}

// output returns op's output for the functions of a Model: nil if there was no response.
func (op *Event[I, O]) output() *O {
	if op.Outcome != Completed {
		return nil
	}
	return &op.Output
}

// place returns op's client and times.
func (op *Event[I, O]) place() ties.Op {
	return ties.Op{Client: op.Client, Call: op.Call, Return: op.Return, IsOpen: op.Outcome == Unknown}
}

// DefaultModelSteps returns the default step budget of CheckModel for n operations. A step takes about a
// microsecond, depending on the model.
func DefaultModelSteps(n int) int64 { return 1<<22 + 64*int64(n) }

// CheckModel decides whether history is linearizable with respect to the model m. It uses the options Steps, Poll,
// ClientName and SeparateKeys. The result is [Undecided] if the check runs out of steps or memory, or if the history is
// malformed. Pass the verdict to [ExplainModel] to see which operations contradict each other.
func CheckModel[S, I, O any](m Model[S, I, O], history []Event[I, O], opts Options) Verdict {
	if err := ValidateEvents(history); err != nil {
		return Verdict{Err: err, Reason: err.Error()}
	}

	var v Verdict
	for i := range history {
		v.Count(history[i].Outcome)
	}
	mc := newModelChecker(m, history, opts)
	unfinished := mc.run(&v)
	if v.Result == Undecided && m.FromAnyState != nil {
		mc.checkWindows(&v, unfinished)
	}
	if v.Result == Linearizable && m.SequentialClients && m.Partition != nil && !opts.SeparateKeys {
		mc.checkAcrossPartitions(&v, opts)
	}
	return v
}

// ValidateEvents returns an error that names the first operation that has no outcome or returns before its call.
func ValidateEvents[I, O any](history []Event[I, O]) error {
	for i := range history {
		switch op := &history[i]; {
		case op.Outcome < Completed || op.Outcome > Unknown:
			return fmt.Errorf("linearize: operation %d of client %d: %w", i, op.Client, errNoOutcome)
		case op.Outcome != Unknown && op.Return < op.Call:
			return fmt.Errorf("linearize: operation %d of client %d: it returns at %d, before its call at %d: "+
				"take all timestamps from one counter", i, op.Client, op.Return, op.Call)
		}
	}
	return nil
}
