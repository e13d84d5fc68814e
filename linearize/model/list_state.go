package model

import (
	"strings"

	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// listState is an immutable queue or stack. It consists of the newest length nodes of a linked list, which it shares
// with the states that it came from.
type listState struct {
	newest *listNode
	length int
	// hash is a polynomial in hashBase whose coefficients are the hashes of the elements, oldest first. weight is
	// hashBase to the power of length.
	hash, weight uint64
	isStack      bool
	// isDraining is set once a drain without a response is under way. Any number of elements can then vanish from the
	// head of the queue at any time.
	isDraining bool
}

// listNode is an element of a queue or a stack.
type listNode struct {
	value any
	// previous was inserted just before this node. skip is an older node, chosen so that any node can be reached in a
	// logarithmic number of hops (Myers, "An Applicative Random-Access Stack", 1983).
	previous, skip *listNode
	// depth is the number of older nodes, including those that have been dequeued.
	depth int
}

// hashBase is an odd number, so multiplying by hashBaseInverse divides by it, modulo 2^64.
const hashBase, hashBaseInverse = 0x9e3779b97f4a7c15, 0xf1de83e19937733d

// emptyList returns an empty queue or stack.
func emptyList(isStack bool) listState { return listState{weight: 1, isStack: isStack} }

// insert returns s with another element.
func (s listState) insert(value any) listState {
	node := &listNode{value: value}
	node.skip = node
	if p := s.newest; p != nil {
		node.previous, node.skip, node.depth = p, p, p.depth+1
		if p.depth-p.skip.depth == p.skip.depth-p.skip.skip.depth { // two equal hops combine into one
			node.skip = p.skip.skip
		}
	}

	s.newest = node
	s.length++
	s.hash = s.hash*hashBase + hashValue(value)
	s.weight *= hashBase
	return s
}

// remove returns s without the top of the stack or the head of the queue, and that element. It's nil if s is empty.
func (s listState) remove() (rest listState, value any) {
	if s.length == 0 {
		return s, nil
	}

	s.length--
	s.weight *= hashBaseInverse
	if s.isStack {
		value = s.newest.value
		s.newest = s.newest.previous
		s.hash = (s.hash - hashValue(value)) * hashBaseInverse
		return s, value
	}

	value = s.newest.ancestor(s.newest.depth - s.length).value
	s.hash -= hashValue(value) * s.weight
	return s, value
}

// ancestor returns the node at the given depth, which must not exceed that of n.
func (n *listNode) ancestor(depth int) *listNode {
	for n.depth > depth {
		if n.skip.depth >= depth {
			n = n.skip
		} else {
			n = n.previous
		}
	}
	return n
}

// after returns the elements of a queue that follow the first occurrence of value, or false if there is none.
func (s listState) after(value any) (rest listState, found bool) {
	behind := s
	behind.length, behind.hash, behind.weight = 0, 0, 1
	for node := s.newest; behind.length < s.length; node = node.previous {
		if node.value == value {
			rest, found = behind, true
		}
		behind.length++
		behind.hash += hashValue(node.value) * behind.weight
		behind.weight *= hashBase
	}
	return rest, found
}

// equal reports whether two lists have the same elements. It compares only the nodes that they don't share.
func (s listState) equal(t listState) bool {
	if s.length != t.length || s.hash != t.hash || s.isDraining != t.isDraining {
		return false
	}

	a, b := s.newest, t.newest
	for n := s.length; n > 0 && a != b; n-- {
		if a.value != b.value {
			return false
		}
		a, b = a.previous, b.previous
	}
	return true
}

// String returns text such as `[1 2 3]`, starting with the element that is removed next.
func (s listState) String() string {
	var texts []string
	for s.length > 0 && len(texts) < format.MaxBytes {
		var value any
		s, value = s.remove()
		texts = append(texts, formatElement(value))
	}
	return "[" + format.Shorten(strings.Join(texts, " ")) + "]"
}
