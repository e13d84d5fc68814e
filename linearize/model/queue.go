package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// stackNode is an immutable stack. Stacks share their lower nodes, and nil is the empty stack.
type stackNode struct {
	value any
	below *stackNode
	// hash covers this value and all below it.
	hash uint64
}

// push returns a new stack with v on top of p. It does not modify p.
func (p *stackNode) push(v any) *stackNode {
	return &stackNode{v, p, hashUint(p.hashOrZero() ^ hashValue(v))}
}

// hashOrZero returns the hash of the whole stack, or 0 for the empty (nil) stack.
func (p *stackNode) hashOrZero() uint64 {
	if p == nil {
		return 0
	}
	return p.hash
}

// equal reports whether the stacks p and q hold the same values in the same order.
func (p *stackNode) equal(q *stackNode) bool {
	for p != q {
		if p == nil || q == nil || p.hash != q.hash || p.value != q.value {
			return false
		}
		p, q = p.below, q.below
	}
	return true
}

// list returns the values, the top first.
func (p *stackNode) list() []any {
	var list []any
	for ; p != nil; p = p.below {
		list = append(list, p.value)
	}
	return list
}

// String returns text such as `[3 2 1]`, with the top first.
func (p *stackNode) String() string { return formatList(p.list()) }

// formatList formats list as "[1 2 3]". Beyond 20 elements, it prints an ellipsis and the total count.
func formatList(list []any) string {
	const maxListed = 20
	if len(list) <= maxListed {
		return history.Text(list)
	}
	return fmt.Sprintf("%s … (%d elements)", strings.TrimSuffix(history.Text(list[:maxListed]), "]"), len(list))
}

// queueState is an immutable queue made of two stacks. Values are pushed on back and popped from front. When front is
// empty, back is reversed and becomes front.
type queueState struct {
	front, back *stackNode
	// hash is a polynomial rolling hash: the sum of each value's hash times hashBase^k, where k is the number of
	// values behind it. power is hashBase^length.
	hash, power uint64
	// enqueued holds all values ever enqueued. Like the next two fields, it serves only to prune the search, and is
	// ignored when states are compared.
	enqueued *stackNode
	lastStep queueStep
	// removed is the value that the last operation removed, if that was a dequeue with an unknown outcome.
	removed any
}

// queueStep is the kind of operation that produced a queueState.
type queueStep uint8

const (
	stepOther queueStep = iota
	stepEnqueue
	// stepUnknownDequeue is a dequeue with an unknown outcome.
	stepUnknownDequeue
)

// The base of the rolling hash, and its inverse modulo 2^64.
const (
	hashBase        = 0x9e3779b97f4a7c15
	hashBaseInverse = 0xf1de83e19937733d
)

// enqueue returns a copy of the queue with v added at the tail.
func (l queueState) enqueue(v any) queueState {
	return queueState{
		front:    l.front,
		back:     l.back.push(v),
		hash:     l.hash*hashBase + hashValue(v),
		power:    l.power * hashBase,
		enqueued: l.enqueued.push(v),
		lastStep: stepEnqueue,
	}
}

// dequeue returns the head, or nil if the queue is empty, and the rest of the queue.
func (l queueState) dequeue() (any, queueState) {
	l.lastStep, l.removed = stepOther, nil
	if l.front == nil {
		for p := l.back; p != nil; p = p.below {
			l.front = l.front.push(p.value)
		}
		l.back = nil
	}
	if l.front == nil {
		return nil, l
	}
	v := l.front.value
	l.front = l.front.below
	l.power *= hashBaseInverse
	l.hash -= hashValue(v) * l.power
	return v, l
}

// list returns the values, the head first.
func (l queueState) list() []any {
	behind := l.back.list()
	slices.Reverse(behind)
	return append(l.front.list(), behind...)
}

// equal reports whether the queues l and m hold the same values in the same order.
func (l queueState) equal(m queueState) bool {
	return l.hash == m.hash && l.power == m.power &&
		(l.front == m.front && l.back == m.back || slices.Equal(l.list(), m.list()))
}

// String returns text such as `[1 2 3]`, with the head first.
func (l queueState) String() string { return formatList(l.list()) }

// collectionInput is an operation on a queue or stack, which either adds a given value or removes the next one.
type collectionInput struct {
	f, key string
	put    bool
	value  any
}

// queueModel is the sequential specification of a FIFO queue. A dequeue from an empty queue returns nil.
var queueModel = linearize.Model[queueState, collectionInput, any]{
	Step: func(s queueState, in collectionInput, out *any) (queueState, bool) {
		if in.put {
			return s.enqueue(in.value), true
		}
		v, rest := s.dequeue()
		if out == nil {
			rest.lastStep, rest.removed = stepUnknownDequeue, v
			return rest, true
		}
		return rest, *out == v
	},
	Equal:     queueState.equal,
	Hash:      func(s queueState) uint64 { return s.hash },
	Partition: func(in collectionInput) string { return in.key },
	ReadOnly:  foundEmpty,
	Describe:  collectionInput.describe,
}

// stackModel is the sequential specification of a LIFO stack. A pop from an empty stack returns nil.
var stackModel = linearize.Model[*stackNode, collectionInput, any]{
	Step: func(s *stackNode, in collectionInput, out *any) (*stackNode, bool) {
		switch {
		case in.put:
			return s.push(in.value), true
		case s == nil:
			return s, out == nil || *out == nil
		}
		return s.below, out == nil || *out == s.value
	},
	Equal:     (*stackNode).equal,
	Hash:      (*stackNode).hashOrZero,
	Partition: func(in collectionInput) string { return in.key },
	ReadOnly:  foundEmpty,
	Describe:  collectionInput.describe,
}

// foundEmpty reports whether an operation found the queue or stack empty.
func foundEmpty(in collectionInput, out *any) bool { return !in.put && out != nil && *out == nil }

// describe formats the operation with its result, such as "dequeue: 3". out is nil if there was no response.
func (in collectionInput) describe(out *any) string {
	desc := withKey(in.f, in.key)
	switch {
	case in.put:
		return withOutcome(desc+" "+history.Text(in.value), out != nil)
	case out == nil:
		return desc + ": no response"
	case *out == nil:
		return desc + ": nothing"
	}
	return desc + ": " + history.Text(*out)
}

// queueAdapter returns a model of FIFO queues, and a parser for its operations in history files. A queue's initial
// elements are listed head first.
func queueAdapter(_ []history.Entry, initial Initial) *adapter[queueState, collectionInput, any] {
	m := queueModel
	m.Feasible = queueFeasible(initial.listElements())
	return &adapter[queueState, collectionInput, any]{
		model: m,
		parse: parseCollectionOp,
		initialState: func(s initialValue) (queueState, error) {
			l := queueState{power: 1}
			err := s.eachElement(func(v any) { l = l.enqueue(v) })
			return l, err
		},
	}
}

// stackAdapter returns a model of stacks, and a parser for its operations in history files. A stack's initial elements
// are listed bottom first.
func stackAdapter([]history.Entry, Initial) *adapter[*stackNode, collectionInput, any] {
	return &adapter[*stackNode, collectionInput, any]{
		model: stackModel,
		parse: parseCollectionOp,
		initialState: func(s initialValue) (*stackNode, error) {
			var p *stackNode
			err := s.eachElement(func(v any) { p = p.push(v) })
			return p, err
		},
	}
}

// eachElement calls visit for each initial element of a queue or stack. It fails if s is given but is not a list.
func (s initialValue) eachElement(visit func(any)) error {
	if s.observed {
		return errNotObservable
	}
	list, err := s.list()
	for _, v := range list {
		visit(toScalar(v))
	}
	return err
}

// parseCollectionOp converts e, an enqueue, dequeue, push or pop, to the model's input. out is the value removed, or
// nil if the collection was empty.
func parseCollectionOp(e *history.Entry) (in collectionInput, out any, err error) {
	in = collectionInput{f: e.F, key: e.Key, put: e.F == "enqueue" || e.F == "push"}
	if !in.put {
		result, err := readResult(e)
		return in, toScalar(result), err
	}
	if e.Value == nil {
		return in, nil, fmt.Errorf("%s needs a value", e.F)
	}
	in.value = toScalar(e.Value)
	return in, nil, expectAck(e)
}
