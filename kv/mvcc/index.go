package mvcc

import (
	"iter"
	"math"
	"slices"

	"github.com/google/btree"

	"github.com/castaway-kv/castaway/kv"
)

// degree is the degree of the index's B-tree. A lower degree slows point reads; a higher one slows the first write
// after a clone, which copies nodes.
const degree = 32

// latest is at or after every revision, including that of a write in progress.
const latest kv.Revision = math.MaxInt64

// index maps each key to its newest version. It is a copy-on-write B-tree of chunks, each a run of sorted keys.
//
// Invariants: a chunk contains 1 to chunkSize sorted keys, from its own lower bound (treeItem.low) up to that of the
// next chunk, exclusive. The first chunk's lower bound is "". Of two neighbors, one is at least a quarter full.
type index struct {
	tree any // see treeOf
	// owner is the copy-on-write token of the chunks that this index may modify in place. A clone replaces it, so
	// that all chunks count as shared.
	owner *owner
}

// treeOf returns the B-tree of x. If a field or a method had its type, every package that imports this one, however
// indirectly, would compile the tree's methods again.
func treeOf(x *index) *btree.BTreeG[treeItem] { return x.tree.(*btree.BTreeG[treeItem]) }

// treeItem is an item of the key index's B-tree: a run of sorted keys (chunk), ordered by a lower bound of those keys.
type treeItem struct {
	low string
	*chunk
}

// keyPosition is the position of a key in the index, or where it would be inserted. A write to the index invalidates
// it.
type keyPosition struct {
	treeItem
	i     int
	found bool
}

// newIndex returns an empty key index.
func newIndex() index {
	return index{tree: btree.NewG(degree, func(a, b treeItem) bool { return a.low < b.low }), owner: new(owner)}
}

// clone returns an independent copy in constant time. Both indexes then copy a chunk before they first modify it.
func (x *index) clone() index {
	x.owner = new(owner)
	return index{tree: treeOf(x).Clone(), owner: new(owner)}
}

// find returns the position at which key is, or would be inserted.
func (x *index) find(key string) (p keyPosition) {
	// Find the last chunk that begins at or before key, and then the key in that chunk.
	treeOf(x).DescendLessOrEqual(treeItem{low: key}, func(c treeItem) bool {
		p.treeItem = c
		return false
	})
	if p.chunk != nil {
		p.i, p.found = slices.BinarySearch(p.keys, key)
	}
	return p
}

// newest returns the newest version of the key at p, or nil if the key never existed.
func (p *keyPosition) newest() *version {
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

// put makes v the newest version of its key. p is the key's position, from find.
func (x *index) put(p keyPosition, v *version) {
	switch {
	case p.chunk == nil: // the index is empty
		c := newChunk(nil, nil, x.owner)
		c.insert(0, v)
		treeOf(x).ReplaceOrInsert(treeItem{chunk: c})
	case p.found:
		x.ownVersions(&p)
		p.set(p.i, v)
	case len(p.keys) < chunkSize:
		x.ownVersions(&p)
		x.ownKeys(&p)
		p.insert(p.i, v)
	default:
		x.split(&p, v.key)
		p.insert(p.i, v)
	}
}

// split splits the full chunk at p to make room for key, and updates p. A key beyond the end of the index starts a new
// chunk instead, so that ascending inserts leave full chunks.
func (x *index) split(p *keyPosition, key string) {
	if last, _ := treeOf(x).Max(); p.i == chunkSize && last.chunk == p.chunk {
		*p = keyPosition{treeItem: treeItem{key, newChunk(nil, nil, x.owner)}}
		treeOf(x).ReplaceOrInsert(p.treeItem)
		return
	}

	const half = chunkSize / 2
	left := treeItem{p.low, p.slice(0, half, x.owner)}
	right := treeItem{p.keys[half], p.slice(half, chunkSize, x.owner)}
	treeOf(x).ReplaceOrInsert(left)
	treeOf(x).ReplaceOrInsert(right)

	// A key that falls between the halves goes into the left chunk, since it is below the right chunk's lower bound.
	if p.i <= half {
		p.treeItem = left
		return
	}
	p.treeItem = right
	p.i -= half
}

// remove removes the key at p and all its versions. Small chunks are merged with a neighbor.
func (x *index) remove(p keyPosition) {
	x.ownVersions(&p)
	x.ownKeys(&p)
	p.remove(p.i)
	if len(p.keys) >= chunkSize/4 {
		return
	}

	if next, ok := x.nextChunk(p.low); ok && x.tryMerge(p.treeItem, next) {
		return
	}
	if previous, ok := x.previousChunk(p.low); ok && x.tryMerge(previous, p.treeItem) {
		return
	}
	if len(p.keys) == 0 { // it has no neighbor, or it would have been merged
		treeOf(x).Delete(p.treeItem)
	}
}

// tryMerge merges two adjacent chunks if one is empty or the result is at most 3/4 full, and reports whether it did.
func (x *index) tryMerge(left, right treeItem) bool {
	n := len(left.keys) + len(right.keys)
	if n > chunkSize*3/4 && len(left.keys) > 0 && len(right.keys) > 0 {
		return false
	}

	treeOf(x).Delete(right)
	treeOf(x).ReplaceOrInsert(treeItem{left.low, left.join(right.chunk, x.owner)})
	return true
}

// nextChunk returns the index leaf (chunk) after the one that starts at lowKey, or false if there is none.
func (x *index) nextChunk(lowKey string) (next treeItem, ok bool) {
	treeOf(x).AscendGreaterOrEqual(treeItem{low: lowKey}, func(c treeItem) bool {
		next = c
		ok = c.low > lowKey
		return !ok
	})
	return next, ok
}

// previousChunk returns the index leaf (chunk) before the one that starts at lowKey, or false if there is none.
func (x *index) previousChunk(lowKey string) (previous treeItem, ok bool) {
	treeOf(x).DescendLessOrEqual(treeItem{low: lowKey}, func(c treeItem) bool {
		previous = c
		ok = c.low < lowKey
		return !ok
	})
	return previous, ok
}

// ownVersions makes the version pointers of p's chunk writable, by copying them if a clone shares them.
func (x *index) ownVersions(p *keyPosition) {
	if p.owner == x.owner {
		return
	}

	c := *p.chunk
	c.heads = slices.Clone(c.heads)
	c.owner = x.owner
	p.chunk = &c
	treeOf(x).ReplaceOrInsert(p.treeItem)
}

// ownKeys makes the keys of p's chunk writable, by copying them if a clone shares them. Call ownVersions first.
func (x *index) ownKeys(p *keyPosition) {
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
		x.visitChunks(span, kv.SortAscend, func(c *chunk, i, j int) bool {
			for _, v := range c.heads[i:j] {
				if !yield(v) {
					return false
				}
			}
			return true
		})
	}
}

// live iterates over the versions in span that are visible at rev, except for tombstones. The keys ascend unless order
// is kv.SortDescend. The index must not be changed during the iteration.
func (x *index) live(span kv.Span, rev kv.Revision, order kv.SortOrder) iter.Seq[*version] {
	return func(yield func(*version) bool) {
		x.visitChunks(span, order, func(c *chunk, i, j int) bool {
			if c.isKnownEmpty(rev) { // a queue leaves many such chunks behind until the next compaction
				return true
			}

			next, step := i, 1
			if order == kv.SortDescend {
				next, step = j-1, -1
			}
			for ; i <= next && next < j; next += step {
				if v := c.heads[next].liveAt(rev); v != nil && !yield(v) {
					return false
				}
			}
			return true
		})
	}
}

// count returns the number of keys in span that existed at rev.
func (x *index) count(span kv.Span, rev kv.Revision) (n int64) {
	x.visitChunks(span, kv.SortAscend, func(c *chunk, i, j int) bool {
		n += int64(c.count(i, j, rev))
		return true
	})
	return n
}

// visitChunks calls visit for each chunk c that overlaps span, until it returns false. c.keys[i:j] are the keys within
// span. The chunks ascend unless order is kv.SortDescend.
func (x *index) visitChunks(span kv.Span, order kv.SortOrder, visit func(c *chunk, i, j int) bool) {
	first := x.find(span.Key)
	last := keyPosition{}
	switch span.End {
	case "": // a single key
		if first.found {
			visit(first.chunk, first.i, first.i+1)
		}
		return
	case "\x00": // no upper bound, so no last chunk
	default:
		if span.End <= span.Key {
			return
		}
		last = x.find(span.End)
	}

	final := last.chunk
	visitOverlap := func(c treeItem) bool {
		i := 0
		j := len(c.keys)
		if c.chunk == first.chunk {
			i = first.i
		}
		if c.chunk == last.chunk {
			j = last.i
		}
		if i < j && !visit(c.chunk, i, j) {
			return false
		}
		return c.chunk != final
	}

	if order != kv.SortDescend {
		treeOf(x).AscendGreaterOrEqual(first.treeItem, visitOverlap)
		return
	}
	final = first.chunk
	if last.chunk == nil {
		treeOf(x).Descend(visitOverlap)
	} else {
		treeOf(x).DescendLessOrEqual(last.treeItem, visitOverlap)
	}
}
