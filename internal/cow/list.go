package cow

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
	// owner marks the nodes that no clone shares. Only those may be modified in place.
	owner *listOwner
	// tail is the last leaf, if the list owns it.
	tail *listNode[T]
}

type listNode[T any] struct {
	owner *listOwner
	// An inner node has children, a leaf has values.
	children []*listNode[T]
	values   []T
}

// listOwner is not empty, because pointers to different empty structs can be equal.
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
		n = n.children[i>>shift%fanout]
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

// grow makes tail a leaf that the list owns, with room for the next value.
func (l *List[T]) grow() {
	if l.root != nil && l.n == fanout<<(l.height*fanoutBits) {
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
	l.n, l.tail = n, nil
	if n == 0 {
		*l = List[T]{}
		return
	}
	last := n - 1
	leaf := l.ownedLeaf(last)
	leaf.values = truncateSlice(leaf.values, last%fanout+1)
	at := l.root
	for shift := l.height * fanoutBits; shift > 0; shift -= fanoutBits {
		at.children = truncateSlice(at.children, last>>shift%fanout+1)
		at = at.children[len(at.children)-1]
	}
}

// truncateSlice keeps the first n elements and clears the others.
func truncateSlice[E any](list []E, n int) []E {
	clear(list[n:])
	return list[:n]
}

// ownedLeaf returns the leaf of value i, which may be the next one to be added. The list owns
// the leaf and all nodes above it.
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
				n.values = make([]T, 0, min(fanout, max(4, l.n)))
			}
			return n
		}
		k := i >> shift % fanout
		if k == len(n.children) {
			n.children = append(n.children, nil)
		}
		at = &n.children[k]
	}
}

// own returns a node that the list can change: the node itself, a copy, or a new one.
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
	l.owner, l.tail = nil, nil
	return *l
}
