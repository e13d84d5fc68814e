package cow

import (
	"iter"

	"github.com/google/btree"
)

// degree is the degree of a Map's B-tree, whose nodes then hold up to 63 entries.
const degree = 32

// Map is an ordered map with cheap clones. It is a B-tree that copies a shared node when it
// is changed. Create one with NewMap.
type Map[K, V any] struct {
	tree *btree.BTreeG[pair[K, V]]
}

// pair is a key and its value, as stored in a Map's B-tree.
type pair[K, V any] struct {
	key   K
	value V
}

// NewMap returns an empty map with keys in the order of less.
func NewMap[K, V any](less func(a, b K) bool) Map[K, V] {
	return Map[K, V]{btree.NewG(degree, func(a, b pair[K, V]) bool { return less(a.key, b.key) })}
}

// Len returns the number of keys.
func (m Map[K, V]) Len() int { return m.tree.Len() }

// Get returns the value of key, and whether there is one.
func (m Map[K, V]) Get(key K) (V, bool) {
	p, ok := m.tree.Get(pair[K, V]{key: key})
	return p.value, ok
}

// Set sets the value of key.
func (m Map[K, V]) Set(key K, value V) { m.tree.ReplaceOrInsert(pair[K, V]{key, value}) }

// Delete removes key if it exists.
func (m Map[K, V]) Delete(key K) { m.tree.Delete(pair[K, V]{key: key}) }

// Min returns the first key and its value. It returns false if the map is empty.
func (m Map[K, V]) Min() (K, V, bool) {
	p, ok := m.tree.Min()
	return p.key, p.value, ok
}

// All iterates over the map in order. The map must not be changed during the iteration.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		m.tree.Ascend(func(p pair[K, V]) bool { return yield(p.key, p.value) })
	}
}

// From iterates in order over the keys at or after startKey. The map must not be changed during the iteration.
func (m Map[K, V]) From(startKey K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		m.tree.AscendGreaterOrEqual(pair[K, V]{key: startKey}, func(p pair[K, V]) bool { return yield(p.key, p.value) })
	}
}

// Clone returns an independent copy of the map.
func (m Map[K, V]) Clone() Map[K, V] { return Map[K, V]{m.tree.Clone()} }
