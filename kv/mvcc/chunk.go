package mvcc

import (
	"math/bits"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// chunkSize is the maximum number of keys in a leaf (chunk) of the key index.
const chunkSize = 256

// chunk is a leaf of the key index: a run of sorted keys, and the newest version of each (heads). The two slices are
// copied on write separately, so that updating a key after a clone does not copy the keys.
type chunk struct {
	keys  []string
	heads []*version
	// live has bit i set if keys[i] is live, that is, its newest version is not a tombstone.
	live bitmap
	// lastMod is at least the highest mod revision in heads. From that revision on, live says which keys exist.
	lastMod   kv.Revision
	keysOwner *owner
	owner     *owner
}

// owner is a copy-on-write token. An index gets a new one after each clone, and may modify only the chunks that carry
// it.
type owner struct{ _ byte }

// newChunk returns a chunk with the copy-on-write owner o.
func newChunk(keys []string, heads []*version, o *owner) *chunk {
	c := &chunk{keys: keys, heads: heads, live: liveBitmap(heads), keysOwner: o, owner: o}
	for _, v := range heads {
		c.lastMod = max(c.lastMod, v.mod)
	}
	return c
}

// set makes v the newest version of key i.
func (c *chunk) set(i int, v *version) {
	c.heads[i] = v
	c.live.set(i, v.live())
	c.lastMod = max(c.lastMod, v.mod)
}

// insert inserts v's key at position i, with v as its newest version.
func (c *chunk) insert(i int, v *version) {
	c.keys = slices.Insert(growByOne(c.keys), i, v.key)
	c.heads = slices.Insert(growByOne(c.heads), i, v)
	c.live.insert(i, v.live())
	c.lastMod = max(c.lastMod, v.mod)
}

// count returns how many of keys[i:j] existed at rev. It visits them only if the chunk has changed since then.
func (c *chunk) count(i, j int, rev kv.Revision) (n int) {
	switch {
	case c.lastMod > rev:
		for _, newest := range c.heads[i:j] {
			if newest.liveAt(rev) != nil {
				n++
			}
		}
		return n
	case j-i == len(c.keys):
		return c.live.countAll()
	default:
		return c.live.count(i, j)
	}
}

// isKnownEmpty reports whether the bitmap proves that none of the keys existed at rev.
func (c *chunk) isKnownEmpty(rev kv.Revision) bool { return c.lastMod <= rev && c.live == bitmap{} }

// remove deletes the key at position i from this leaf of the key index.
func (c *chunk) remove(i int) {
	c.keys = slices.Delete(c.keys, i, i+1)
	c.heads = slices.Delete(c.heads, i, i+1)
	c.live = liveBitmap(c.heads)
}

// slice returns a copy of the keys in [i, j) as a new chunk with the copy-on-write owner o.
func (c *chunk) slice(i, j int, o *owner) *chunk {
	return newChunk(slices.Clone(c.keys[i:j]), slices.Clone(c.heads[i:j]), o)
}

// join returns a new chunk, with the copy-on-write owner o, that holds c's keys followed by d's.
func (c *chunk) join(d *chunk, o *owner) *chunk {
	return newChunk(slices.Concat(c.keys, d.keys), slices.Concat(c.heads, d.heads), o)
}

// growByOne returns a list with room for one more element. It grows in steps instead of
// doubling, because chunks that are split repeatedly would otherwise stay half empty.
func growByOne[T any](list []T) []T {
	const step = 32
	if len(list) < cap(list) {
		return list
	}
	return append(make([]T, 0, min(len(list)+step, chunkSize)), list...)
}

// liveBitmap returns a bitmap in which bit i is set unless heads[i] is a tombstone.
func liveBitmap(heads []*version) (m bitmap) {
	for i, v := range heads {
		m.set(i, v.live())
	}
	return m
}

// bitmap has one bit for each key in a leaf of the key index. The bit is set if the key is live.
type bitmap [chunkSize / 64]uint64

// set sets bit i if on is true, and otherwise clears it.
func (m *bitmap) set(i int, on bool) {
	m[i/64] &^= 1 << (i % 64)
	if on {
		m[i/64] |= 1 << (i % 64)
	}
}

// insert shifts the bits at positions i and above up by one, and stores bitValue at position i.
func (m *bitmap) insert(i int, bitValue bool) {
	word := i / 64
	below := uint64(1)<<(i%64) - 1 // the bits of that word that stay in place

	for k := len(m) - 1; k > word; k-- {
		m[k] = m[k]<<1 | m[k-1]>>63 // carry the top bit of the previous word
	}
	m[word] = m[word]&below | (m[word]&^below)<<1
	m.set(i, bitValue)
}

// count returns the number of set bits in [i, j).
func (m *bitmap) count(i, j int) (n int) {
	for k, word := range m {
		from, to := max(i-64*k, 0), min(j-64*k, 64) // the part of [i, j) in this word
		if from < to {
			n += bits.OnesCount64(word >> from << (64 - to + from)) // shift out the bits on both sides
		}
	}
	return n
}

// countAll returns the number of bits set.
func (m *bitmap) countAll() (n int) {
	for _, word := range m {
		n += bits.OnesCount64(word)
	}
	return n
}
