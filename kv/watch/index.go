package watch

import "slices"

// index finds the watchers of a key.
type index struct {
	// keys maps a key to the watchers of only that key, in order of creation.
	keys   map[string][]*watcher
	ranges intervalTree
}

// newIndex returns an empty index from keys to their watchers.
func newIndex() index { return index{keys: map[string][]*watcher{}} }

// add registers w under the key or key range that it watches.
func (x *index) add(w *watcher) {
	if w.span.End != "" {
		x.ranges.add(w)
		return
	}
	x.keys[w.span.Key] = append(x.keys[w.span.Key], w)
}

// remove unregisters w from the key or key range that it watches.
func (x *index) remove(w *watcher) {
	if w.span.End != "" {
		x.ranges.remove(w)
		return
	}
	left := slices.DeleteFunc(x.keys[w.span.Key], func(y *watcher) bool { return y == w })
	if len(left) == 0 {
		delete(x.keys, w.span.Key)
		return
	}
	x.keys[w.span.Key] = left
}

// find yields the watchers whose span contains key: first those of the single key, the
// oldest first, and then those of ranges in the order of their spans.
func (x *index) find(key string, yield func(*watcher)) {
	for _, w := range x.keys[key] {
		yield(w)
	}
	x.ranges.find(key, yield)
}
