package cow

import "slices"

// Each level of a List consumes fanoutBits bits of an index.
const (
	fanoutBits = 5
	fanout     = 1 << fanoutBits
)

// List is a list of values that grows and may become long. It is a tree whose nodes have up
// to 32 children. A clone shares all nodes with the original. The first write after a clone
// copies only the nodes on the path to one value. Reading a Vector is faster.
//
// The zero List is empty and ready for use.
type List[T any] struct {
	root *listNode[T]
	// height is the number of levels above the leaves.
	height int
	n      int
	// owner is the token that this list puts on the nodes it has created since the last Clone. Only nodes with this
	// token may be modified in place.
	owner *listOwner
	// tail caches the last leaf for Append. It is nil if that leaf may be shared with a clone.
	tail *listNode[T]
}

// listNode is a node of a List's tree. Only the list with the same owner token may modify it in place.
type listNode[T any] struct {
	owner *listOwner
	// An inner node has children, a leaf has values.
	children []*listNode[T]
	values   []T
}

// listOwner is a token whose address identifies the List that may modify a node in place. It has a field because
// pointers to zero-size values can be equal.
type listOwner struct{ _ int }

// Len returns the number of values.
func (l *List[T]) Len() int { return l.n }

// At returns value i, 0 ≤ i < Len.
func (l *List[T]) At(i int) T {
	if i < 0 || i >= l.n {
		panic("cow: index out of range")
	}

	n := l.root
	for shift := l.height * fanoutBits; shift > 0; shift -= fanoutBits {
		n = n.children[(i>>shift)%fanout]
	}
	return n.values[i%fanout]
}

// Append adds a value at the end.
func (l *List[T]) Append(x T) {
	if l.tail == nil || len(l.tail.values) == fanout {
		l.grow()
	}
	l.tail.values = append(l.tail.values, x)
	l.n++
}

// grow points l.tail to an unshared leaf with room for the next value, adding a tree level if needed.
func (l *List[T]) grow() {
	if l.root != nil && l.n == fanout<<(l.height*fanoutBits) { // the tree is full
		l.root = &listNode[T]{children: []*listNode[T]{l.root}}
		l.height++
	}
	l.tail = l.ownedLeaf(l.n)
}

// Set replaces value i, 0 ≤ i < Len.
func (l *List[T]) Set(i int, x T) {
	if i < 0 || i >= l.n {
		panic("cow: index out of range")
	}
	l.ownedLeaf(i).values[i%fanout] = x
}

// Truncate keeps the first n values.
func (l *List[T]) Truncate(n int) {
	if n >= l.n {
		return
	}
	l.n = n
	l.tail = nil
	if n == 0 {
		*l = List[T]{}
		return
	}

	// Cut off everything to the right of the path to the last value.
	last := n - 1
	leaf := l.ownedLeaf(last)
	leaf.values = slices.Delete(leaf.values, last%fanout+1, len(leaf.values))
	at := l.root
	for shift := l.height * fanoutBits; shift > 0; shift -= fanoutBits {
		at.children = slices.Delete(at.children, (last>>shift)%fanout+1, len(at.children))
		at = at.children[len(at.children)-1]
	}
}

// ownedLeaf returns the leaf for index i ≤ Len, ready to be modified. It copies the nodes on the path that are shared
// with a clone, and creates missing nodes.
func (l *List[T]) ownedLeaf(i int) *listNode[T] {
	if l.owner == nil {
		l.owner = &listOwner{}
	}

	at := &l.root
	for shift := l.height * fanoutBits; ; shift -= fanoutBits {
		n := l.own(*at)
		*at = n
		if shift == 0 {
			if n.values == nil {
				n.values = make([]T, 0, min(fanout, max(4, l.n))) // a short list gets a small leaf
			}
			return n
		}

		k := (i >> shift) % fanout
		if k == len(n.children) {
			n.children = append(n.children, nil)
		}
		at = &n.children[k]
	}
}

// own returns a version of n that l may modify: n itself if no clone shares it, otherwise a copy, or a new node if n
// is nil.
func (l *List[T]) own(n *listNode[T]) *listNode[T] {
	switch {
	case n == nil:
		return &listNode[T]{owner: l.owner}
	case n.owner == l.owner:
		return n
	}

	c := &listNode[T]{owner: l.owner}
	if n.children != nil {
		c.children = append(make([]*listNode[T], 0, fanout), n.children...)
	} else {
		c.values = append(make([]T, 0, fanout), n.values...)
	}
	return c
}

// Clone returns an independent copy of the list.
func (l *List[T]) Clone() List[T] {
	// Without its token, the original too must copy a node before it writes.
	l.owner = nil
	l.tail = nil
	return *l
}
