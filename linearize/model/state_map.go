package model

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize/history"
)

// mapEntry is a key with its value.
type mapEntry struct {
	key   string
	value any
}

// sortedMap is an immutable map, sorted by key. Changing it takes a full copy.
type sortedMap []mapEntry

// find returns the index at which key is, or would be inserted, and whether it is present.
func (c sortedMap) find(key string) (int, bool) {
	return slices.BinarySearchFunc(c, key, func(c mapEntry, key string) int { return strings.Compare(c.key, key) })
}

// get returns the value of key, or nil if key is absent.
func (c sortedMap) get(key string) any {
	if i, ok := c.find(key); ok {
		return c[i].value
	}
	return nil
}

// String returns text such as `{a 7, b 10}`.
func (c sortedMap) String() string {
	items := lists.Map(c, func(e mapEntry) string { return e.key + " " + history.Text(e.value) })
	return "{" + strings.Join(items, ", ") + "}"
}

// stateMap is an immutable map that shares most of its memory with the map that it came from. It's a tree that branches
// on the hash of a key. Since keys are never removed, equal maps have the same shape. The zero stateMap is empty.
type stateMap struct {
	root   mapNode
	length int
	// hash is the sum of the entries' hashes.
	hash uint64
}

// mapNode holds either entries or, if there would be more than maxLeafEntries, children.
type mapNode struct {
	entries  sortedMap
	children *[mapFanout]mapNode
}

const (
	// Each level of a stateMap uses mapFanoutBits bits of a key's hash.
	mapFanoutBits = 3
	mapFanout     = 1 << mapFanoutBits
	// mapLevels is the depth at which the bits run out, so that a leaf can't be split.
	mapLevels      = 64 / mapFanoutBits
	maxLeafEntries = 16
	// maxListedKeys limits the maps that String lists, since it takes time to sort them.
	maxListedKeys = 100
)

// childIndex returns the child that holds a key with the given hash, for a node at the given depth.
func childIndex(keyHash uint64, depth int) uint64 {
	return keyHash >> (depth * mapFanoutBits) % mapFanout
}

// newStateMap returns the map of some entries.
func newStateMap(entries sortedMap) stateMap {
	m := stateMap{root: newMapNode(entries, 0), length: len(entries)}
	for _, e := range entries {
		m.hash += hashEntry(hashString(e.key), e.value)
	}
	return m
}

func hashEntry(keyHash uint64, value any) uint64 { return hashUint(keyHash + 3*hashValue(value)) }

// newMapNode returns the node for entries at the given depth.
func newMapNode(entries sortedMap, depth int) mapNode {
	if len(entries) <= maxLeafEntries || depth == mapLevels {
		return mapNode{entries: entries}
	}

	var children [mapFanout]mapNode
	for _, e := range entries {
		child := &children[childIndex(hashString(e.key), depth)]
		child.entries = append(child.entries, e)
	}
	for i := range children {
		children[i] = newMapNode(children[i].entries, depth+1)
	}
	return mapNode{children: &children}
}

// get returns the value of key, and whether it is present.
func (m stateMap) get(key string) (value any, ok bool) {
	node := m.root
	if node.children != nil {
		keyHash := hashString(key)
		for depth := 0; node.children != nil; depth++ {
			node = node.children[childIndex(keyHash, depth)]
		}
	}

	if i, ok := node.entries.find(key); ok {
		return node.entries[i].value, true
	}
	return nil, false
}

// with returns a map like m in which key has the given value.
func (m stateMap) with(key string, value any) stateMap {
	keyHash := hashString(key)
	m.hash += hashEntry(keyHash, value)

	node, depth := &m.root, 0
	for ; node.children != nil; depth++ {
		node.children = new(*node.children)
		node = &node.children[childIndex(keyHash, depth)]
	}

	i, ok := node.entries.find(key)
	if ok {
		m.hash -= hashEntry(keyHash, node.entries[i].value)
		node.entries = slices.Clone(node.entries)
		node.entries[i].value = value
		return m
	}
	m.length++
	*node = newMapNode(slices.Concat(node.entries[:i], sortedMap{{key, value}}, node.entries[i:]), depth)
	return m
}

// number returns the value of key in a map of numbers. A missing key counts as 0.
func (m stateMap) number(key string) int64 {
	value, _ := m.get(key)
	n, _ := value.(int64)
	return n
}

// add returns a map like m in which amount has been added to the number of key.
func (m stateMap) add(key string, amount int64) stateMap { return m.with(key, m.number(key)+amount) }

// equal reports whether two maps have the same entries. It compares only the nodes that they don't share.
func (m stateMap) equal(other stateMap) bool { return m.hash == other.hash && m.root.equal(other.root) }

func (n mapNode) equal(other mapNode) bool {
	if n.children == other.children {
		return slices.Equal(n.entries, other.entries)
	}
	bothBranch := n.children != nil && other.children != nil
	return bothBranch && slices.EqualFunc(n.children[:], other.children[:], mapNode.equal)
}

// all iterates over the entries, in an order that depends only on the keys.
func (m stateMap) all() iter.Seq[mapEntry] {
	return func(yield func(mapEntry) bool) { m.root.walk(yield) }
}

// walk calls yield for the entries below n. It stops and returns false as soon as yield does.
func (n mapNode) walk(yield func(mapEntry) bool) bool {
	for _, e := range n.entries {
		if !yield(e) {
			return false
		}
	}
	for i := 0; n.children != nil && i < mapFanout; i++ {
		if !n.children[i].walk(yield) {
			return false
		}
	}
	return true
}

// sorted returns the entries in the order of their keys.
func (m stateMap) sorted() sortedMap {
	return slices.SortedFunc(m.all(), func(a, b mapEntry) int { return strings.Compare(a.key, b.key) })
}

// copiedBytes estimates how much more a change copies than it would in a small map. It serves as Model.Size.
func (m stateMap) copiedBytes() int {
	// A mapNode is a slice (24 bytes) and a pointer (8). These are the sizes on 64-bit machines, which we use
	// everywhere so that verdicts don't depend on the machine.
	const mapNodeBytes = 24 + 8

	// A change copies one array of children at each level. With n leaves, there are log2(n) / mapFanoutBits levels.
	const bytesPerLevel = mapNodeBytes * mapFanout
	log2Leaves := bits.Len(uint(m.length / maxLeafEntries))
	return bytesPerLevel * log2Leaves / mapFanoutBits
}

// String returns text such as `{a 7, b 10}`, or `{500 keys}`.
func (m stateMap) String() string {
	if m.length > maxListedKeys {
		return fmt.Sprintf("{%d keys}", m.length)
	}
	return m.sorted().String()
}
