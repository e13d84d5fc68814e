package cow

import (
	"iter"

	"github.com/google/btree"
)

// degree is the degree of a Map's B-tree, whose nodes then hold up to 63 entries.
const degree = 32

// Map is an ordered map with cheap clones. It is a B-tree that copies a shared node when it is changed. Create one with
// NewMap. It must not be changed during an iteration.
//
// Map is an interface to shorten builds: the compiler generates the methods of a generic type anew in every package
// whose types contain it, however indirectly.
type Map[K, V any] interface {
	// Len returns the number of keys.
	Len() int
	// Get returns the value of key, and whether there is one.
	Get(key K) (V, bool)
	// Set sets the value of key.
	Set(key K, value V)
	// Delete removes key if it exists.
	Delete(key K)
	// Min returns the first key and its value. It returns false if the map is empty.
	Min() (K, V, bool)
	// All iterates over the map in order.
	All() iter.Seq2[K, V]
	// From iterates in order over the keys at or after startKey.
	From(startKey K) iter.Seq2[K, V]
	// Clone returns an independent copy of the map.
	Clone() Map[K, V]
}

// treeMap implements Map.
type treeMap[K, V any] struct {
	tree *btree.BTreeG[pair[K, V]]
}

// pair is a key and its value, as stored in a Map's B-tree.
type pair[K, V any] struct {
	key   K
	value V
}

// NewMap returns an empty map with keys in the order of less.
func NewMap[K, V any](less func(a, b K) bool) Map[K, V] {
	return treeMap[K, V]{btree.NewG(degree, func(a, b pair[K, V]) bool { return less(a.key, b.key) })}
}

func (m treeMap[K, V]) Len() int { return m.tree.Len() }

func (m treeMap[K, V]) Get(key K) (V, bool) {
	p, ok := m.tree.Get(pair[K, V]{key: key})
	return p.value, ok
}

func (m treeMap[K, V]) Set(key K, value V) { m.tree.ReplaceOrInsert(pair[K, V]{key, value}) }

func (m treeMap[K, V]) Delete(key K) { m.tree.Delete(pair[K, V]{key: key}) }

func (m treeMap[K, V]) Min() (K, V, bool) {
	p, ok := m.tree.Min()
	return p.key, p.value, ok
}

func (m treeMap[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		m.tree.Ascend(func(p pair[K, V]) bool { return yield(p.key, p.value) })
	}
}

func (m treeMap[K, V]) From(startKey K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		m.tree.AscendGreaterOrEqual(pair[K, V]{key: startKey}, func(p pair[K, V]) bool { return yield(p.key, p.value) })
	}
}

func (m treeMap[K, V]) Clone() Map[K, V] { return treeMap[K, V]{m.tree.Clone()} }
