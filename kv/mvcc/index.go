package mvcc

import (
	"iter"
	"slices"

	"github.com/google/btree"

	"github.com/castaway-kv/castaway/kv"
)

// degree of the B-tree of chunks: nodes of up to 63. Smaller ones make single
// reads slower, larger ones the first write after a clone.
const degree = 32

// index contains the newest version of every key, in the order of the keys. Only this type
// uses the B-tree; the package comment has a picture.
//
// Invariants: a chunk contains 1 to chunkSize keys in ascending order. None is below its
// own low, or at or above the low of the next chunk. The low of the first chunk is "".
type index struct {
	tree *btree.BTreeG[treeItem]
	// owner of the chunks that no clone shares. It is nil directly after a clone.
	owner *owner
}

// treeItem is a chunk with a lower bound for its keys, by which the tree orders the chunks.
type treeItem struct {
	low string
	*chunk
}

// slot is the position of a key in the index, or where it would be inserted. A write to the index invalidates it.
type slot struct {
	treeItem
	i     int
	found bool
}

func newIndex() index {
	return index{tree: btree.NewG(degree, func(a, b treeItem) bool { return a.low < b.low })}
}

// clone returns an independent copy of the index, in constant time. Neither of the two owns
// a chunk at first.
func (x *index) clone() index {
	x.owner = nil
	return index{tree: x.tree.Clone()}
}

// find returns the slot of key.
func (x *index) find(key string) (p slot) {
	x.tree.DescendLessOrEqual(treeItem{low: key}, func(c treeItem) bool {
		p.treeItem = c
		return false
	})
	if p.chunk != nil {
		p.i, p.found = p.find(key)
	}
	return p
}

// newest returns the newest version of the key at p, or nil if the key never existed.
func (p *slot) newest() *version {
	if !p.found {
		return nil
	}
	return p.heads[p.i]
}

// get returns the newest version of key, or nil if the key never existed.
func (x *index) get(key string) *version {
	p := x.find(key)
	return p.newest()
}

// put adds v as the newest version of its key, whose slot is p.
func (x *index) put(p slot, v *version) {
	if x.owner == nil {
		x.owner = new(owner)
	}
	switch {
	case p.chunk == nil:
		c := &chunk{keysOwner: x.owner, owner: x.owner}
		c.insert(0, v)
		x.tree.ReplaceOrInsert(treeItem{chunk: c})
	case p.found:
		x.own(&p)
		p.set(p.i, v)
	case len(p.keys) < chunkSize:
		x.own(&p)
		x.ownKeys(&p)
		p.insert(p.i, v)
	default:
		x.split(&p, v.key)
		p.insert(p.i, v)
	}
}

// split makes room at p in a full chunk. After the last key of the index it begins a new
// chunk, so that keys that are added in ascending order fill their chunks.
func (x *index) split(p *slot, key string) {
	if last, _ := x.tree.Max(); p.i == chunkSize && last.chunk == p.chunk {
		*p = slot{treeItem: treeItem{key, &chunk{keysOwner: x.owner, owner: x.owner}}}
		x.tree.ReplaceOrInsert(p.treeItem)
		return
	}
	const half = chunkSize / 2
	left := treeItem{p.low, p.slice(0, half, x.owner)}
	right := treeItem{p.keys[half], p.slice(half, chunkSize, x.owner)}
	x.tree.ReplaceOrInsert(left)
	x.tree.ReplaceOrInsert(right)
	// A key between the halves belongs to the left one, because the right one begins at its
	// low.
	if p.i <= half {
		p.treeItem = left
		return
	}
	p.treeItem, p.i = right, p.i-half
}

// remove removes the key at p and all its versions. Small chunks are merged with a
// neighbor.
func (x *index) remove(p slot) {
	if x.owner == nil {
		x.owner = new(owner)
	}
	x.own(&p)
	x.ownKeys(&p)
	p.remove(p.i)
	if len(p.keys) >= chunkSize/4 {
		return
	}
	if next, ok := x.nextChunk(p.low); ok && x.join(p.treeItem, next) {
		return
	}
	if previous, ok := x.previousChunk(p.low); ok && x.join(previous, p.treeItem) {
		return
	}
	if len(p.keys) == 0 {
		x.tree.Delete(p.treeItem)
	}
}

// join merges two neighboring chunks, if one is empty or if the result still has some
// room.
func (x *index) join(left, right treeItem) bool {
	n := len(left.keys) + len(right.keys)
	if n > chunkSize*3/4 && len(left.keys) > 0 && len(right.keys) > 0 {
		return false
	}
	x.tree.Delete(right)
	x.tree.ReplaceOrInsert(treeItem{left.low, left.join(right.chunk, x.owner)})
	return true
}

// nextChunk returns the chunk after the one with the given low.
func (x *index) nextChunk(low string) (next treeItem, ok bool) {
	x.tree.AscendGreaterOrEqual(treeItem{low: low}, func(c treeItem) bool {
		next, ok = c, c.low > low
		return !ok
	})
	return next, ok
}

// previousChunk returns the chunk before the one with the given low.
func (x *index) previousChunk(low string) (previous treeItem, ok bool) {
	x.tree.DescendLessOrEqual(treeItem{low: low}, func(c treeItem) bool {
		previous, ok = c, c.low < low
		return !ok
	})
	return previous, ok
}

// own copies the heads of p's chunk if a clone shares them.
func (x *index) own(p *slot) {
	if p.owner == x.owner {
		return
	}
	c := *p.chunk
	c.heads = slices.Clone(c.heads)
	c.owner = x.owner
	p.chunk = &c
	x.tree.ReplaceOrInsert(p.treeItem)
}

// ownKeys copies the keys of p's chunk if a clone shares them. x must own the chunk.
func (x *index) ownKeys(p *slot) {
	if p.keysOwner == x.owner {
		return
	}
	p.keys = append(make([]string, 0, cap(p.keys)), p.keys...)
	p.keysOwner = x.owner
}

// scan iterates over the newest versions of the keys in span, in ascending order. The index
// must not be changed during the iteration.
func (x *index) scan(span kv.Span) iter.Seq[*version] {
	return func(yield func(*version) bool) {
		x.visitChunks(span, func(c *chunk, i, j int) bool {
			for _, v := range c.heads[i:j] {
				if !yield(v) {
					return false
				}
			}
			return true
		})
	}
}

// count returns the number of keys in span that exist in their newest versions. It looks at
// each chunk once, regardless of its keys.
func (x *index) count(span kv.Span) (n int64) {
	x.visitChunks(span, func(c *chunk, i, j int) bool {
		if i == 0 && j == len(c.keys) {
			n += int64(c.live.countAll())
		} else {
			n += int64(c.live.count(i, j))
		}
		return true
	})
	return n
}

// visitChunks visits the keys of span in ascending order, as ranges i to j of a chunk each, until
// visit returns false.
func (x *index) visitChunks(span kv.Span, visit func(c *chunk, i, j int) bool) {
	first, last := x.find(span.Key), slot{}
	switch span.End {
	case "":
		if first.found {
			visit(first.chunk, first.i, first.i+1)
		}
		return
	case "\x00":
	default:
		if span.End <= span.Key {
			return
		}
		last = x.find(span.End)
	}
	x.tree.AscendGreaterOrEqual(treeItem{low: first.low}, func(c treeItem) bool {
		i, j := 0, len(c.keys)
		if c.chunk == first.chunk {
			i = first.i
		}
		if c.chunk == last.chunk {
			j = last.i
		}
		if i < j && !visit(c.chunk, i, j) {
			return false
		}
		return c.chunk != last.chunk
	})
}
