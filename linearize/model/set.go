package model

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// elements is a copy-on-write set of small integers. A change copies one page, and the list of pages.
type elements struct {
	pages []*page
	size  int
	hash  uint64
}

// page has a bit for each of 2,048 numbers.
type page [32]uint64

const pageBits = 64 * len(page{})

func (e elements) has(n int) bool {
	return n/pageBits < len(e.pages) && e.pages[n/pageBits][n%pageBits/64]&(1<<(n%64)) != 0
}

// with returns a copy of e that contains n if and only if present is set.
func (e elements) with(n int, in bool) elements {
	if e.has(n) == in {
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

// toggle adds n or removes it, in place: no other set may share its page.
func (e *elements) toggle(n int) {
	for len(e.pages) <= n/pageBits {
		e.pages = append(e.pages, new(page))
	}
	word := &e.pages[n/pageBits][n%pageBits/64]
	*word ^= 1 << (n % 64)
	e.hash ^= scatter(uint64(n))
	if *word&(1<<(n%64)) != 0 {
		e.size++
	} else {
		e.size--
	}
}

// allWords reports whether fits holds for each word of e and the same word of f.
func (e elements) allWords(f elements, fits func(a, b uint64) bool) bool {
	var none page
	for i, p := range e.pages {
		q := &none
		if i < len(f.pages) {
			q = f.pages[i]
		}
		for k, word := range p {
			if !fits(word, q[k]) {
				return false
			}
		}
	}
	return true
}

// subsetOf reports whether all elements of e are in f.
func (e elements) subsetOf(f elements) bool {
	return e.size <= f.size && e.allWords(f, func(a, b uint64) bool { return a&^b == 0 })
}

// disjoint reports whether no element of e is in f.
func (e elements) disjoint(f elements) bool {
	return e.allWords(f, func(a, b uint64) bool { return a&b == 0 })
}

func (e elements) equal(f elements) bool {
	return e.size == f.size && e.hash == f.hash && e.subsetOf(f)
}

// words lists the first elements by name.
func (e elements) words(names []any) string {
	const most = 20
	var words []string
	for i, p := range e.pages {
		for k, word := range p {
			for ; word != 0 && len(words) < most; word &= word - 1 {
				words = append(words, history.Text(names[i*pageBits+k*64+bits.TrailingZeros64(word)]))
			}
		}
	}
	if e.size > most {
		return fmt.Sprintf("%d elements: %s …", e.size, strings.Join(words, " "))
	}
	return "{" + strings.Join(words, " ") + "}"
}

// contents is the state of a set. If partial is set, the initial elements are unknown, so an element that is in
// neither present nor absent may or may not be in the set.
type contents struct {
	in, out elements
	open    bool
	// names maps element numbers to their values in the history.
	names *[]any
}

// String lists the elements.
func (c contents) String() string {
	if c.open {
		return c.in.words(*c.names) + " and perhaps more"
	}
	return c.in.words(*c.names)
}

type setInput struct {
	f       string // read, add, remove or contains
	key     string
	element int
	names   *[]any
}

// setOutput contains all elements that were read, or says whether a single one was found.
type setOutput struct {
	all elements
	has bool
}

// set contains each element at most once.
var set = linearize.Model[contents, setInput, setOutput]{
	Step: func(s contents, in setInput, out *setOutput) (contents, bool) {
		switch {
		case in.f == "add" || in.f == "remove":
			return s.with(in.element, in.f == "add"), true
		case out == nil:
			return s, true
		case in.f == "read" && s.open:
			return contents{in: out.all, names: s.names}, s.in.subsetOf(out.all) && s.out.disjoint(out.all)
		case in.f == "read":
			return s, s.in.equal(out.all)
		case s.open && !s.in.has(in.element) && !s.out.has(in.element):
			return s.with(in.element, out.has), true
		}
		return s, s.in.has(in.element) == out.has
	},
	Equal:     func(a, b contents) bool { return a.open == b.open && a.in.equal(b.in) && a.out.equal(b.out) },
	Hash:      func(s contents) uint64 { return s.in.hash ^ 3*s.out.hash },
	Partition: func(in setInput) string { return in.key },
	ReadOnly:  func(in setInput, _ *setOutput) bool { return in.f == "read" || in.f == "contains" },
	Feasible:  growing,
	Describe: func(in setInput, out *setOutput) string {
		words := withKey(in.f, in.key)
		if in.f != "read" {
			words += " " + history.Text((*in.names)[in.element])
		}
		switch {
		case in.f == "read" && out != nil:
			return words + ": " + out.all.words(*in.names)
		case in.f == "contains" && out != nil:
			return fmt.Sprintf("%s: %t", words, out.has)
		}
		return answered(words, out != nil)
	},
}

// with returns a copy of c in which element n is known to be present or absent.
func (c contents) with(n int, in bool) contents {
	c.in = c.in.with(n, in)
	if c.open {
		c.out = c.out.with(n, !in)
	}
	return c
}

// growing implements Model.Feasible. If nothing is removed, every state is a subset or a superset of the largest set
// that was read.
func growing(ops []linearize.Event[setInput, setOutput]) func(contents) bool {
	var largest elements
	for _, op := range ops {
		switch {
		case op.Input.f == "remove":
			return nil
		case op.Input.f == "read" && op.Outcome == linearize.Answered && op.Output.all.size > largest.size:
			largest = op.Output.all
		}
	}
	return func(s contents) bool { return s.open || s.in.subsetOf(largest) || largest.subsetOf(s.in) }
}

// sets reads histories of sets, and numbers their elements.
func sets([]history.Entry, Initial) *reading[contents, setInput, setOutput] {
	names := new([]any)
	numbers := map[any]int{}
	number := func(v any) int {
		v = scalar(v)
		n, ok := numbers[v]
		if !ok {
			n = len(numbers)
			numbers[v] = n
			*names = append(*names, v)
		}
		return n
	}
	all := func(list []any) (elements, error) {
		var e elements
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
			result, err := readValue(e)
			if err != nil || e.Outcome != linearize.Answered {
				return in, out, err
			}
			list, ok := result.([]any)
			if !ok {
				return in, out, fmt.Errorf("a read of a set must return a list of its elements, found %s", history.Text(result))
			}
			out.all, err = all(list)
			return in, out, err
		}
		if e.Value == nil {
			return in, out, fmt.Errorf("%s without an element", e.F)
		}
		in.element = number(e.Value)
		if in.f != "contains" {
			return in, out, acknowledged(e)
		}
		has, ok := e.Result.(bool)
		if !ok && e.Outcome == linearize.Answered {
			err = fmt.Errorf("contains must return true or false, found %s", history.Text(e.Result))
		}
		return in, setOutput{has: has}, err
	}
	return &reading[contents, setInput, setOutput]{model: set, parse: parse, begin: func(s start) (contents, error) {
		list, err := s.list()
		if err != nil {
			return contents{}, err
		}
		in, err := all(list)
		return contents{in: in, open: s.observed, names: names}, err
	}}
}
