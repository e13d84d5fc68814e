package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// setElements numbers the elements in a history, so that a set needs only one bit per element.
type setElements struct {
	values  []any
	numbers map[any]int
	// adds counts the adds of each element, if the sets start empty.
	adds map[any]int
}

// number returns the bit of element v, and assigns one if necessary.
func (e *setElements) number(v any) int {
	v = toScalar(v)
	if _, ok := e.numbers[v]; !ok {
		e.numbers[v] = len(e.values)
		e.values = append(e.values, v)
	}
	return e.numbers[v]
}

// elementSet is an immutable set of element numbers. The zero elementSet is empty.
type elementSet struct {
	bits *bitSet
	size int
	// hash is the sum of the elements' hashes.
	hash uint64
}

// with returns a set like s that contains element n if isPresent is set, and otherwise doesn't.
func (s elementSet) with(n int, isPresent bool) elementSet {
	switch {
	case s.bits.has(n) == isPresent:
		return s
	case isPresent:
		return elementSet{s.bits.with(n, true), s.size + 1, s.hash + hashUint(uint64(n))}
	}
	return elementSet{s.bits.with(n, false), s.size - 1, s.hash - hashUint(uint64(n))}
}

// equal reports whether two sets have the same elements.
func (s elementSet) equal(t elementSet) bool { return s.hash == t.hash && s.bits.equal(t.bits) }

// toSet returns the set of the elements in list, which must be distinct.
func (e *setElements) toSet(list []any) (set elementSet, err error) {
	for _, v := range list {
		n := e.number(v)
		if set.bits.has(n) {
			return set, fmt.Errorf("a set holds %s once, found it twice: %s", history.Text(v), history.Text(list))
		}
		set = elementSet{set.bits.addInPlace(n), set.size + 1, set.hash + hashUint(uint64(n))}
	}
	return set, nil
}

// format lists up to 20 elements of set.
func (e *setElements) format(set elementSet) string {
	const maxListed = 20
	texts := lists.Map(lists.First(set.bits.without(nil), maxListed), func(n int) string {
		return history.Text(e.values[n])
	})

	if set.size > maxListed {
		return fmt.Sprintf("%d elements: %s …", set.size, strings.Join(texts, " "))
	}
	return "{" + strings.Join(texts, " ") + "}"
}

// setState is the state of a set.
type setState struct {
	present elementSet
	// isPartial is set if the initial elements aren't given and no read has shown them yet. Any element that is neither
	// present nor absent might then be in the set. Otherwise, absent is empty.
	isPartial bool
	absent    *bitSet
	elements  *setElements
}

// String lists the elements.
func (s setState) String() string {
	if s.isPartial {
		return s.elements.format(s.present) + " and perhaps more"
	}
	return s.elements.format(s.present)
}

// with returns a state like s in which element n is known to be present or absent.
func (s setState) with(n int, isPresent bool) setState {
	s.present = s.present.with(n, isPresent)
	if s.isPartial {
		s.absent = s.absent.with(n, !isPresent)
	}
	return s
}

// allows reports whether a response can show element n as present or absent.
func (s setState) allows(n int, isPresent bool) bool {
	if s.isPartial && isPresent {
		return !s.absent.has(n)
	}
	return s.present.bits.has(n) == isPresent
}

// setInput is a read of a set, or an add, remove or contains of one element.
type setInput struct {
	f, key  string
	element int
}

// setOutput is the result of a set operation: all elements for "read", or a boolean for "contains".
type setOutput struct {
	all       elementSet
	isPresent bool
	// isTested is set if an add or a remove also shows, in isPresent, whether the element was there before.
	isTested bool
}

// setEvent is an operation on a set.
type setEvent = linearize.Event[setInput, setOutput]

// step is the sequential specification of a set.
func (s setState) step(in setInput, out *setOutput) (setState, bool) {
	switch {
	case in.f == "add", in.f == "remove":
		return s.with(in.element, in.f == "add"), out == nil || !out.isTested || s.allows(in.element, out.isPresent)
	case out == nil:
		return s, true
	case in.f == "contains":
		return s.with(in.element, out.isPresent), s.allows(in.element, out.isPresent)
	case !s.isPartial:
		return s, s.present.equal(out.all)
	}

	// The first read must agree on all elements whose presence is known, and reveals the others.
	agrees := out.all.bits.includes(s.present.bits) && out.all.bits.isDisjoint(s.absent)
	return setState{present: out.all, elements: s.elements}, agrees
}

// setAdapter returns a model of sets, and a parser for its operations in history files.
func setAdapter(entries []history.Entry, initial Initial) *adapter[setState, setInput, setOutput] {
	elements := &setElements{numbers: map[any]int{}, adds: map[any]int{}}
	isStrict := slices.ContainsFunc(entries, func(e history.Entry) bool { return e.Result == changedSet(true) })
	for i := 0; isStrict && !initial.allKeys.given && len(initial.keys) == 0 && i < len(entries); i++ {
		if entries[i].F == "add" {
			elements.adds[toScalar(entries[i].Value)]++
		}
	}

	return &adapter[setState, setInput, setOutput]{
		model: linearize.Model[setState, setInput, setOutput]{
			Step: setState.step,
			Equal: func(a, b setState) bool {
				return a.present.equal(b.present) && a.isPartial == b.isPartial && a.absent.equal(b.absent)
			},
			Hash:      func(s setState) uint64 { return s.present.hash },
			Partition: func(in setInput) string { return in.key },
			ReadOnly:  func(in setInput, _ *setOutput) bool { return in.f == "read" || in.f == "contains" },
			Solve:     solveSet,
			Describe:  elements.describe,
		},
		parse:          elements.parse,
		projections:    elements.projections,
		formatMismatch: elements.formatMismatch,
		initialState: func(initial initialValue) (setState, error) {
			list, err := initial.list()
			if err != nil {
				return setState{}, err
			}

			s := setState{isPartial: initial.observed, elements: elements}
			s.present, err = elements.toSet(list)
			return s, err
		},
	}
}

// projections follows each element on its own. The n-th projection is that of element n.
func (e *setElements) projections([]setEvent) (list []projection[setEvent]) {
	for n := range e.values {
		apply := func(op *setEvent) bool {
			if op.Input.f == "read" && op.Outcome == linearize.Completed {
				op.Input.f = "contains"
				op.Input.element = n
				op.Output.isPresent = op.Output.all.bits.has(n)
			}
			return op.Input.element == n
		}
		list = append(list, projection[setEvent]{apply: apply})
	}
	return list
}

// formatMismatch says what is wrong about element n in the response of op, a read or contains.
func (e *setElements) formatMismatch(n int, op *setEvent) string {
	problem := "missing"
	if op.Output.isPresent || op.Output.all.bits.has(n) {
		problem = "unexpected"
	}
	return fmt.Sprintf("the element %s is %s", history.Text(e.values[n]), problem)
}

// describe formats an operation with its result. out is nil if there was no response.
func (e *setElements) describe(in setInput, out *setOutput) string {
	desc := withKey(in.f, in.key)
	if in.f != "read" {
		desc += " " + history.Text(e.values[in.element])
	}

	switch {
	case in.f == "read" && out != nil:
		return desc + ": " + e.format(out.all)
	case in.f == "contains" && out != nil:
		return fmt.Sprintf("%s: %t", desc, out.isPresent)
	case out != nil && out.isTested:
		return fmt.Sprintf("%s: %t", desc, out.isPresent == (in.f == "remove"))
	}
	return withOutcome(desc, out != nil)
}

// parse converts an entry to an operation on a set.
func (e *setElements) parse(entry *history.Entry) (in setInput, out setOutput, err error) {
	in = setInput{f: entry.F, key: entry.Key}
	if in.f == "read" {
		result, err := readResult(entry)
		if err != nil || entry.Outcome != linearize.Completed {
			return in, out, err
		}
		list, ok := result.([]any)
		if !ok {
			return in, out, fmt.Errorf("a read of a set must return a list of its elements, found %s",
				history.Text(result))
		}
		out.all, err = e.toSet(list)
		return in, out, err
	}

	if entry.Value == nil {
		return in, out, fmt.Errorf("%s without an element", in.f)
	}
	in.element = e.number(entry.Value)

	switch hasChanged, isStrict := entry.Result.(changedSet); {
	case isStrict:
		out.isPresent = bool(hasChanged) == (in.f == "remove")
		// An element's only add always changes the set. Leaving that out keeps the history within reach of solveSet.
		out.isTested = in.f == "remove" || out.isPresent || e.adds[toScalar(entry.Value)] != 1
	case in.f != "contains" && entry.Result == false:
		err = fmt.Errorf("%s returned false: use --results strict if that means that the set didn't change, "+
			`or record it as "fail"`, in.f)
	case in.f != "contains":
		err = expectAck(entry)
	case entry.Result == true:
		out.isPresent = true
	case entry.Result != false && entry.Outcome == linearize.Completed:
		err = fmt.Errorf("contains must return true or false, found %s", history.Text(entry.Result))
	}
	return in, out, err
}
