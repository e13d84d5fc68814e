package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// pile is an immutable stack. Stacks share their lower nodes, and nil is the empty stack.
type pile struct {
	value any
	below *pile
	// hash covers this value and all below it.
	hash uint64
}

func (p *pile) with(v any) *pile {
	return &pile{v, p, scatter(p.sum() ^ hashValue(v))}
}

func (p *pile) sum() uint64 {
	if p == nil {
		return 0
	}
	return p.hash
}

func (p *pile) equal(q *pile) bool {
	for p != q {
		if p == nil || q == nil || p.hash != q.hash || p.value != q.value {
			return false
		}
		p, q = p.below, q.below
	}
	return true
}

// list returns the values, the top first.
func (p *pile) list() []any {
	var list []any
	for ; p != nil; p = p.below {
		list = append(list, p.value)
	}
	return list
}

// String returns text such as `[3 2 1]`, with the top first.
func (p *pile) String() string { return shortList(p.list()) }

func shortList(list []any) string {
	const most = 20
	if len(list) <= most {
		return history.Text(list)
	}
	return fmt.Sprintf("%s … (%d elements)", strings.TrimSuffix(history.Text(list[:most]), "]"), len(list))
}

// line is an immutable queue made of two stacks. Values are pushed on back and popped from front. When front is
// empty, back is reversed and becomes front.
type line struct {
	front, back *pile
	// hash is a polynomial rolling hash: the sum of each value's hash times hashBase^k, where k is the number of
	// values behind it. power is hashBase^length.
	hash, power uint64
	// These fields describe the last step, for queueFeasible: all values ever enqueued, the kind of step, and the
	// value that it removed. They are ignored when states are compared.
	entered *pile
	moved   movement
	taken   any
}

type movement uint8

const (
	stood movement = iota
	put
	// took is a dequeue with an unknown outcome.
	took
)

// The base of the rolling hash, and its inverse modulo 2^64.
const (
	step    = 0x9e3779b97f4a7c15
	inverse = 0xf1de83e19937733d
)

func (l line) with(v any) line {
	return line{front: l.front, back: l.back.with(v), hash: l.hash*step + hashValue(v), power: l.power * step, entered: l.entered.with(v), moved: put}
}

// next returns the head, or nil if the queue is empty, and the rest of the queue.
func (l line) next() (any, line) {
	l.moved, l.taken = stood, nil
	if l.front == nil {
		for p := l.back; p != nil; p = p.below {
			l.front = l.front.with(p.value)
		}
		l.back = nil
	}
	if l.front == nil {
		return nil, l
	}
	v := l.front.value
	l.front = l.front.below
	l.power *= inverse
	l.hash -= hashValue(v) * l.power
	return v, l
}

// list returns the values, the head first.
func (l line) list() []any {
	behind := l.back.list()
	slices.Reverse(behind)
	return append(l.front.list(), behind...)
}

func (l line) equal(m line) bool {
	return l.hash == m.hash && l.power == m.power && (l.front == m.front && l.back == m.back || slices.Equal(l.list(), m.list()))
}

// String returns text such as `[1 2 3]`, with the head first.
func (l line) String() string { return shortList(l.list()) }

// storeInput adds a value to a queue or a stack, or removes one.
type storeInput struct {
	f, key string
	put    bool
	value  any
}

// queue returns values in the order in which they were added.
var queue = linearize.Model[line, storeInput, any]{
	Step: func(s line, in storeInput, out *any) (line, bool) {
		if in.put {
			return s.with(in.value), true
		}
		v, rest := s.next()
		if out == nil {
			rest.moved, rest.taken = took, v
			return rest, true
		}
		return rest, *out == v
	},
	Equal:     line.equal,
	Hash:      func(s line) uint64 { return s.hash },
	Partition: func(in storeInput) string { return in.key },
	ReadOnly:  takesNothing,
	Describe:  storeInput.words,
}

// stack returns the value that was added last.
var stack = linearize.Model[*pile, storeInput, any]{
	Step: func(s *pile, in storeInput, out *any) (*pile, bool) {
		switch {
		case in.put:
			return s.with(in.value), true
		case s == nil:
			return s, out == nil || *out == nil
		}
		return s.below, out == nil || *out == s.value
	},
	Equal:     (*pile).equal,
	Hash:      (*pile).sum,
	Partition: func(in storeInput) string { return in.key },
	ReadOnly:  takesNothing,
	Describe:  storeInput.words,
}

// takesNothing reports whether an operation found the queue or stack empty.
func takesNothing(in storeInput, out *any) bool { return !in.put && out != nil && *out == nil }

func (in storeInput) words(out *any) string {
	words := withKey(in.f, in.key)
	switch {
	case in.put:
		return answered(words+" "+history.Text(in.value), out != nil)
	case out == nil:
		return words + ": no answer"
	case *out == nil:
		return words + ": nothing"
	}
	return words + ": " + history.Text(*out)
}

// queues reads histories of queues. An initial list begins with the head.
func queues(_ []history.Entry, initial Initial) *reading[line, storeInput, any] {
	m := queue
	m.Feasible = served(initial.values())
	return &reading[line, storeInput, any]{model: m, parse: parseStore, begin: func(s start) (line, error) {
		l := line{power: 1}
		err := s.fill(func(v any) { l = l.with(v) })
		return l, err
	}}
}

// stacks reads histories of stacks. An initial list ends with the top.
func stacks([]history.Entry, Initial) *reading[*pile, storeInput, any] {
	return &reading[*pile, storeInput, any]{model: stack, parse: parseStore, begin: func(s start) (*pile, error) {
		var p *pile
		err := s.fill(func(v any) { p = p.with(v) })
		return p, err
	}}
}

// fill calls put with each initial value.
func (s start) fill(put func(any)) error {
	if s.observed {
		return errNotObserved
	}
	list, err := s.list()
	for _, v := range list {
		put(scalar(v))
	}
	return err
}

// parseStore reads the functions that add a value and those that remove one. A removal
// returns nil if there was none.
func parseStore(e *history.Entry) (in storeInput, out any, err error) {
	in = storeInput{f: e.F, key: e.Key, put: e.F == "enqueue" || e.F == "push"}
	if !in.put {
		result, err := readValue(e)
		return in, scalar(result), err
	}
	if e.Value == nil {
		return in, nil, fmt.Errorf("%s needs a value", e.F)
	}
	in.value = scalar(e.Value)
	return in, nil, acknowledged(e)
}
