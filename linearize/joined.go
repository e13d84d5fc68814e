package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// Joined returns a model without partitions whose state consists of the states of all partitions in history. m must
// have partitions.
//
// Partitions are independent as long as only times order their operations. With SequentialClients, they aren't: if two
// clients each write one key and then miss the other's write, all at the same time, each key is linearizable on its
// own, but the history is not.
func (m *Model[S, I, O]) Joined(history []Event[I, O]) Model[[]any, I, O] {
	var start []any
	positions := map[string]int{}
	for i := range history {
		if op := &history[i]; !m.canSkip(op) && positions[m.Partition(op.Input)] == 0 {
			start = append(start, m.InitialState(op.Input))
			positions[m.Partition(op.Input)] = len(start)
		}
	}

	typed := func(state any) S {
		s, _ := state.(S) // fails only if S is an interface and the state is nil
		return s
	}
	return Model[[]any, I, O]{
		Init: start, ReadOnly: m.ReadOnly, Describe: m.Describe, SequentialClients: true,
		Step: func(states []any, in I, out *O) ([]any, bool) {
			k := positions[m.Partition(in)] - 1
			next, ok := m.Step(typed(states[k]), in, out)
			if ok {
				states = slices.Clone(states)
				states[k] = next
			}
			return states, ok
		},
		Equal: func(a, b []any) bool {
			return slices.EqualFunc(a, b, func(a, b any) bool { return m.equal(typed(a), typed(b)) })
		},
		Hash: func(states []any) (hash uint64) {
			for _, s := range states {
				hash = mix.Bits(hash + m.hash(typed(s)))
			}
			return hash
		},
		Size: func(states []any) (size int) {
			for _, s := range states {
				size += 16 + m.size(typed(s)) // an interface has 16 bytes
			}
			return size
		},
	}
}

// checkAcrossPartitions makes sure that v, a pass of each partition on its own, also keeps each client's operations in
// order across them. If the partitions' orders don't fit together, it searches all partitions at once.
func (mc *modelChecker[S, I, O]) checkAcrossPartitions(v *Verdict, opts Options) {
	at := func(i int) (ties.Op, bool) { return mc.history[i].place(), !mc.canSkip(&mc.history[i]) }
	partition := func(i int) string { return mc.Partition(mc.history[i].Input) }
	if order, ok := ties.Interleave(v.Order, len(mc.history), at, partition); ok {
		v.Order = order
		return
	}

	v.Result = Undecided
	v.Order = nil
	newModelChecker(mc.Joined(mc.history), mc.history, opts).run(v)
	v.Steps += mc.budget.Steps

	const cause = "each key is linearizable on its own, but "
	switch v.Result {
	case Violation:
		v.Rule = RuleClientOrder
		v.Reason = cause + "no order of all keys keeps each client's operations in sequence where their times are equal"
	case Undecided:
		v.Reason = cause + "equal times leave too many orders of all keys to try: " +
			"use a finer clock, or --separate-keys to accept that"
	case Linearizable:
	}
}
