package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// listInput is an enqueue or push of value, or a dequeue or pop, whose value is nil.
type listInput struct {
	f, key string
	value  any
}

// listEvent is an operation on a queue or a stack.
type listEvent = linearize.Event[listInput, any]

// listModel is the sequential specification of a queue and of a stack. Removing from an empty one returns nil.
var listModel = linearize.Model[listState, listInput, any]{
	Step: func(s listState, in listInput, out *any) (listState, bool) {
		switch {
		case in.f == "enqueue", in.f == "push":
			return s.insert(in.value), true
		case in.f == "drain":
			s.isDraining = true
			return s, true
		case s.isDraining:
			return dequeueWhileDraining(s, out)
		}

		rest, removed := s.remove()
		return rest, out == nil || *out == removed
	},
	Equal: listState.equal,
	Hash:  func(s listState) uint64 { return s.hash },
	Size: func(s listState) int {
		if s.isDraining { // a dequeue then visits every element, which takes about as long as copying 8 bytes
			return 8 * s.length
		}
		return 0
	},
	Partition: func(in listInput) string { return in.key },
	Describe: func(in listInput, out *any) string {
		desc := withKey(in.f, in.key)
		switch {
		case in.value != nil:
			return withOutcome(desc+" "+history.Text(in.value), out != nil)
		case out == nil:
			return desc + ": no response"
		case *out == nil:
			return desc + ": nothing"
		}
		return desc + ": " + history.Text(*out)
	},
}

// dequeueWhileDraining lets the drain take as few elements as it must for a dequeue to return out.
func dequeueWhileDraining(s listState, out *any) (listState, bool) {
	switch {
	case out == nil:
		return s, true
	case *out == nil:
		empty := emptyList(false)
		empty.isDraining = true
		return empty, true
	}
	return s.after(*out)
}

// listAdapter returns a constructor of the model and the entry parser for queues, if insert is "enqueue", or for
// stacks, if it is "push".
func listAdapter(insert string) func([]history.Entry, Initial) *adapter[listState, listInput, any] {
	parse := func(e *history.Entry) (in listInput, removed any, err error) {
		in = listInput{f: e.F, key: e.Key}
		if e.F == "drain" && (e.Outcome == linearize.Completed || e.Value != nil) { // SplitDrains has left it
			return in, nil, errors.New("a drain takes no value, and must return a list of the remaining elements")
		}
		if e.F != insert {
			result, err := readResult(e)
			return in, toScalar(result), err
		}
		if e.Value == nil {
			return in, nil, fmt.Errorf("%s needs a value", e.F)
		}
		in.value = toScalar(e.Value)
		return in, nil, expectAck(e)
	}

	initialState := func(initial initialValue) (s listState, err error) {
		// observed asks to infer the initial elements from the responses.
		if initial.observed {
			return s, errNotObservable
		}
		elements, err := initial.list()
		s = emptyList(insert == "push")
		for _, v := range elements {
			s = s.insert(v)
		}
		return s, err
	}

	return func(entries []history.Entry, initial Initial) *adapter[listState, listInput, any] {
		a := &adapter[listState, listInput, any]{model: listModel, parse: parse, initialState: initialState}
		startsEmpty := !initial.allKeys.given && len(initial.keys) == 0
		if startsEmpty { // in a projection, nothing would remove initial elements
			a.projections = valueProjections
		}
		if startsEmpty && insert == "enqueue" && enqueuesDistinctValues(entries) {
			a.model.Feasible = queueFeasible
		}
		return a
	}
}

// valueProjections follows each removed value on its own, which shows if it was removed more often than inserted.
func valueProjections(ops []listEvent) (list []projection[listEvent]) {
	for _, value := range removedValues(ops) {
		apply := func(op *listEvent) bool {
			return op.Input.value == value || (op.Outcome == linearize.Completed && op.Output == value)
		}
		list = append(list, projection[listEvent]{subject: "the value " + history.Text(value), apply: apply})
	}
	return list
}

// removedValues lists each removed value once. Those that were removed more often than inserted come first, because a
// long history doesn't have the budget to follow every value.
func removedValues(ops []listEvent) (values []any) {
	insertions, removals := map[any]int{}, map[any]int{}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Input.value != nil && op.Outcome != linearize.Refused:
			insertions[op.Input.value]++
		case op.Output != nil && op.Outcome == linearize.Completed:
			if removals[op.Output] == 0 {
				values = append(values, op.Output)
			}
			removals[op.Output]++
		}
	}

	excess := func(value any) int { return max(0, removals[value]-insertions[value]) }
	slices.SortStableFunc(values, func(a, b any) int { return excess(b) - excess(a) })
	return values
}
