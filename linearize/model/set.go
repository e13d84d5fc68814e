package model

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// bitSet is a copy-on-write set of small integers. The bits are split into pages, so that a change copies only one
// page and the list of pages.
type bitSet struct {
	pages []*bitPage
	size  int
	hash  uint64
}

// bitPage is a block of 2,048 bits of a bitSet, the unit of copy-on-write.
type bitPage [32]uint64

// pageBits is the number of bits in one bitPage.
const pageBits = 64 * len(bitPage{})

// has reports whether n is in the set.
func (e bitSet) has(n int) bool {
	return n/pageBits < len(e.pages) && e.pages[n/pageBits][n%pageBits/64]&(1<<(n%64)) != 0
}

// with returns a copy of e that contains n if and only if present is set.
func (e bitSet) with(n int, present bool) bitSet {
	if e.has(n) == present {
		return e
	}
	e.pages = slices.Clone(e.pages)
	if n/pageBits < len(e.pages) {
		changed := *e.pages[n/pageBits]
		e.pages[n/pageBits] = &changed
	}
	e.toggle(n)
	return e
}

// toggle flips the membership of n in place. The page that holds n must not be shared with another set.
func (e *bitSet) toggle(n int) {
	for len(e.pages) <= n/pageBits {
		e.pages = append(e.pages, new(bitPage))
	}
	word := &e.pages[n/pageBits][n%pageBits/64]
	*word ^= 1 << (n % 64)
	e.hash ^= hashUint(uint64(n))
	if *word&(1<<(n%64)) != 0 {
		e.size++
	} else {
		e.size--
	}
}

// allWords reports whether pred is true for each 64-bit word of e and the corresponding word of f.
func (e bitSet) allWords(f bitSet, pred func(a, b uint64) bool) bool {
	var none bitPage
	for i, p := range e.pages {
		q := &none
		if i < len(f.pages) {
			q = f.pages[i]
		}
		for k, word := range p {
			if !pred(word, q[k]) {
				return false
			}
		}
	}
	return true
}

// subsetOf reports whether all elements of e are in f.
func (e bitSet) subsetOf(f bitSet) bool {
	return e.size <= f.size && e.allWords(f, func(a, b uint64) bool { return a&^b == 0 })
}

// disjoint reports whether no element of e is in f.
func (e bitSet) disjoint(f bitSet) bool {
	return e.allWords(f, func(a, b uint64) bool { return a&b == 0 })
}

// equal reports whether e and f have the same elements.
func (e bitSet) equal(f bitSet) bool {
	return e.size == f.size && e.hash == f.hash && e.subsetOf(f)
}

// format lists up to 20 elements of e, printing element n as names[n].
func (e bitSet) format(names []any) string {
	const maxListed = 20
	var desc []string
	for i, p := range e.pages {
		for k, word := range p {
			for ; word != 0 && len(desc) < maxListed; word &= word - 1 {
				desc = append(desc, history.Text(names[i*pageBits+k*64+bits.TrailingZeros64(word)]))
			}
		}
	}
	if e.size > maxListed {
		return fmt.Sprintf("%d elements: %s …", e.size, strings.Join(desc, " "))
	}
	return "{" + strings.Join(desc, " ") + "}"
}

// setState is the state of a set. If the initial elements are unknown, it tracks which elements are known to be
// present and which are known to be absent. Any other element may or may not be in the set.
type setState struct {
	present, absent bitSet
	partial         bool
	// names maps bit indices in present and absent to the elements as they appear in the history.
	names *[]any
}

// String lists the elements.
func (c setState) String() string {
	if c.partial {
		return c.present.format(*c.names) + " and perhaps more"
	}
	return c.present.format(*c.names)
}

// setInput is a read, add, remove or contains operation on a set. Its element is an index into a shared table of
// values.
type setInput struct {
	f       string // read, add, remove or contains
	key     string
	element int
	names   *[]any
}

// setOutput is the result of a set operation: all elements for "read", or a boolean for "contains".
type setOutput struct {
	all bitSet
	has bool
}

// setModel is the sequential specification of a set with add, remove, contains, and a read of all elements.
var setModel = linearize.Model[setState, setInput, setOutput]{
	Step: func(s setState, in setInput, out *setOutput) (setState, bool) {
		switch {
		case in.f == "add" || in.f == "remove":
			return s.with(in.element, in.f == "add"), true
		case out == nil:
			return s, true
		case in.f == "read" && s.partial:
			return setState{present: out.all, names: s.names}, s.present.subsetOf(out.all) && s.absent.disjoint(out.all)
		case in.f == "read":
			return s, s.present.equal(out.all)
		case s.partial && !s.present.has(in.element) && !s.absent.has(in.element):
			return s.with(in.element, out.has), true
		}
		return s, s.present.has(in.element) == out.has
	},
	Equal: func(a, b setState) bool {
		return a.partial == b.partial && a.present.equal(b.present) && a.absent.equal(b.absent)
	},
	Hash:      func(s setState) uint64 { return s.present.hash ^ 3*s.absent.hash },
	Partition: func(in setInput) string { return in.key },
	ReadOnly:  func(in setInput, _ *setOutput) bool { return in.f == "read" || in.f == "contains" },
	Feasible:  setFeasible,
	Describe: func(in setInput, out *setOutput) string {
		desc := withKey(in.f, in.key)
		if in.f != "read" {
			desc += " " + history.Text((*in.names)[in.element])
		}
		switch {
		case in.f == "read" && out != nil:
			return desc + ": " + out.all.format(*in.names)
		case in.f == "contains" && out != nil:
			return fmt.Sprintf("%s: %t", desc, out.has)
		}
		return withOutcome(desc, out != nil)
	},
}

// with returns a copy of c in which element n is known to be present or absent.
func (c setState) with(n int, present bool) setState {
	c.present = c.present.with(n, present)
	if c.partial {
		c.absent = c.absent.with(n, !present)
	}
	return c
}

// setFeasible returns a predicate that prunes the search (Model.Feasible), or nil if ops contain a remove. Without
// removes a set only grows, so a valid state must be a subset or a superset of the largest set that a read returned.
func setFeasible(ops []linearize.Event[setInput, setOutput]) func(setState) bool {
	var largest bitSet
	for _, op := range ops {
		switch {
		case op.Input.f == "remove":
			return nil
		case op.Input.f == "read" && op.Outcome == linearize.Completed && op.Output.all.size > largest.size:
			largest = op.Output.all
		}
	}
	return func(s setState) bool { return s.partial || s.present.subsetOf(largest) || largest.subsetOf(s.present) }
}

// setAdapter returns a model of sets, and a parser for its operations in history files. The parser maps each distinct
// element to a bit index.
func setAdapter([]history.Entry, Initial) *adapter[setState, setInput, setOutput] {
	names := new([]any)
	numbers := map[any]int{}
	number := func(v any) int {
		v = toScalar(v)
		n, ok := numbers[v]
		if !ok {
			n = len(numbers)
			numbers[v] = n
			*names = append(*names, v)
		}
		return n
	}
	all := func(list []any) (bitSet, error) {
		var e bitSet
		for _, v := range list {
			n := number(v)
			if e.has(n) {
				return e, fmt.Errorf("a set holds %s once, found it twice: %s", history.Text(v), history.Text(list))
			}
			e.toggle(n)
		}
		return e, nil
	}
	parse := func(e *history.Entry) (in setInput, out setOutput, err error) {
		in = setInput{f: e.F, key: e.Key, names: names}
		if e.F == "read" {
			result, err := readResult(e)
			if err != nil || e.Outcome != linearize.Completed {
				return in, out, err
			}
			list, ok := result.([]any)
			if !ok {
				return in, out, fmt.Errorf("a read of a set must return a list of its elements, found %s",
					history.Text(result))
			}
			out.all, err = all(list)
			return in, out, err
		}
		if e.Value == nil {
			return in, out, fmt.Errorf("%s without an element", e.F)
		}
		in.element = number(e.Value)
		if in.f != "contains" {
			return in, out, expectAck(e)
		}
		has, ok := e.Result.(bool)
		if !ok && e.Outcome == linearize.Completed {
			err = fmt.Errorf("contains must return true or false, found %s", history.Text(e.Result))
		}
		return in, setOutput{has: has}, err
	}
	return &adapter[setState, setInput, setOutput]{
		model: setModel,
		parse: parse,
		initialState: func(s initialValue) (setState, error) {
			list, err := s.list()
			if err != nil {
				return setState{}, err
			}
			in, err := all(list)
			return setState{present: in, partial: s.observed, names: names}, err
		},
	}
}
