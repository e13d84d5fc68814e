package watch

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// unbounded is the Span.End of a span without an upper bound, as in etcd.
const unbounded = "\x00"

// intervalTree finds the ranges that contain a key without visiting all of them. It is a tree of spans ordered by key
// and end, and each node knows the furthest end below it. It is a treap (Seidel, Aragon, "Randomized Search Trees",
// 1996) whose priorities are hashes of the spans, so that equal sets of spans give equal trees.
type intervalTree struct {
	root *intervalNode
}

// intervalNode is a treap node that holds all watchers of one span.
type intervalNode struct {
	span     kv.Span
	priority uint64
	// maxEnd is the greatest range end in this node's subtree. An unbounded end counts as the greatest.
	maxEnd      string
	left, right *intervalNode
	// watchers of exactly this span, the oldest first.
	watchers []*watcher
}

// endGreater reports whether range end a is greater than range end b. An unbounded end is greater than any other.
func endGreater(a, b string) bool { return b != unbounded && (a == unbounded || a > b) }

// endsAfter reports whether key is below the exclusive range end, which may be unbounded.
func endsAfter(end, key string) bool { return end == unbounded || key < end }

// spanLess orders spans by key and end.
func spanLess(a, b kv.Span) bool { return a.Key < b.Key || a.Key == b.Key && a.End < b.End }

// add inserts w under the key range that it watches.
func (t *intervalTree) add(w *watcher) { t.root = t.root.insert(w) }

// remove deletes w from the tree.
func (t *intervalTree) remove(w *watcher) { t.root = t.root.without(w) }

// find yields the watchers whose span contains key.
func (t *intervalTree) find(key string, yield func(*watcher)) { t.root.find(key, yield) }

// find calls yield for each watcher in n's subtree whose key range contains key. n may be nil.
func (n *intervalNode) find(key string, yield func(*watcher)) {
	if n == nil || !endsAfter(n.maxEnd, key) {
		return
	}
	n.left.find(key, yield)
	if n.span.Key > key {
		return // all spans in the right subtree start after key too
	}
	if endsAfter(n.span.End, key) {
		for _, w := range n.watchers {
			yield(w)
		}
	}
	n.right.find(key, yield)
}

// insert adds w to the subtree at n, and returns the subtree's new root.
func (n *intervalNode) insert(w *watcher) *intervalNode {
	switch {
	case n == nil:
		var h mix.Hash
		h.String(w.span.Key)
		h.String(w.span.End)
		n = &intervalNode{span: w.span, priority: h.Sum(), watchers: []*watcher{w}}
	case n.span == w.span:
		n.watchers = append(n.watchers, w)
	case spanLess(w.span, n.span):
		n.left = n.left.insert(w)
		if n.left.priority > n.priority {
			return n.rotateRight()
		}
	default:
		n.right = n.right.insert(w)
		if n.right.priority > n.priority {
			return n.rotateLeft()
		}
	}
	n.update()
	return n
}

// without removes w from the subtree at n, and returns the subtree's new root.
func (n *intervalNode) without(w *watcher) *intervalNode {
	switch {
	case n.span == w.span:
		n.watchers = slices.DeleteFunc(n.watchers, func(x *watcher) bool { return x == w })
		if len(n.watchers) == 0 {
			return merge(n.left, n.right)
		}
	case spanLess(w.span, n.span):
		n.left = n.left.without(w)
	default:
		n.right = n.right.without(w)
	}
	n.update()
	return n
}

// merge combines two trees. All spans of a must come before those of b.
func merge(a, b *intervalNode) *intervalNode {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	case a.priority > b.priority:
		a.right = merge(a.right, b)
		a.update()
		return a
	default:
		b.left = merge(a, b.left)
		b.update()
		return b
	}
}

// rotateRight makes n's left child the root of the subtree, and returns that new root.
func (n *intervalNode) rotateRight() *intervalNode {
	top := n.left
	n.left, top.right = top.right, n
	n.update()
	top.update()
	return top
}

// rotateLeft makes n's right child the root of the subtree, and returns that new root.
func (n *intervalNode) rotateLeft() *intervalNode {
	top := n.right
	n.right, top.left = top.left, n
	n.update()
	top.update()
	return top
}

// update recomputes maxEnd, the greatest range end in n's subtree.
func (n *intervalNode) update() {
	n.maxEnd = n.span.End
	for _, child := range [...]*intervalNode{n.left, n.right} {
		if child != nil && endGreater(child.maxEnd, n.maxEnd) {
			n.maxEnd = child.maxEnd
		}
	}
}
