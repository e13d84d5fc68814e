package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// store is a sequential key-value store with etcd's semantics. It is changed in place, and is not safe for concurrent
// use.
//
//	keys   ─► KeyState a │ current pair │ live │ past ─► pair, pair …
//	sorted ─► [a b c …] [k l m …]   the same KeyStates in key order, in chunks
type store struct {
	revision kv.Revision
	// compacted is the oldest revision that can be read, or −1 if nothing has been
	// compacted.
	compacted kv.Revision
	keys      map[string]*cell
	order     order
	leases    map[kv.LeaseID]*lease
	// changed reports whether the current request has made revision+1.
	changed bool
	// forgotten is the revision below which the past was dropped to save memory.
	forgotten kv.Revision
	// taken holds the outcome of the current transaction's comparisons, and those of nested ones, in depth-first
	// order.
	taken []bool

	// unknownGrants holds the lease grants with an unknown outcome. Those called by grantDeadline may have taken
	// effect.
	until  int64
	grants []Operation

	// keepPast is set if earlier versions of keys are kept, for reads at explicit revisions.
	keepPast bool
	// journaling is set while changes are recorded in journal, for Undo.
	journaling bool
	journal    []change
	// noted is set once the journal has an entry for the start of the current request.
	noted bool
	// touched holds the keys that the last request changed. It is maintained only while journaling.
	touched []*cell

	// digesting is set if digest is kept up to date. valuesOnly excludes revisions and versions from digests and
	// comparisons.
	digesting, valuesOnly bool
	digest                digest
	// out is the response to the last request. Its slices are reused.
	out answer
}

// cell is the state of a key that exists or has existed.
type cell struct {
	pair kv.KeyValue
	live bool
	past []version
}

// version is an earlier state of a key. If live is false, it is a tombstone.
type version struct {
	pair kv.KeyValue
	live bool
}

// change holds what is needed to undo a change to a key, a change to a lease, or the start of a request.
type change struct {
	// cell is the key that was changed, or nil. The embedded keyVersion is its previous state.
	cell *cell
	version
	grew bool // the change appended to the key's past versions
	// lease is the lease that was changed, or nil. state and ttl are its previous values.
	lease *lease
	state leaseState
	ttl   kv.TTL
	// If key and lease are nil, these fields hold the store's values at the start of a request.
	revision, compacted kv.Revision
	digest              digest
}

type digest struct{ a, b uint64 }

func newStore() *store {
	return &store{revision: 1, compacted: -1, keys: map[string]*cell{}, leases: map[kv.LeaseID]*lease{}}
}

// cell returns the state of a key, and creates it if necessary.
func (s *store) cell(key string) *cell {
	c := s.keys[key]
	if c == nil {
		c = &cell{pair: kv.KeyValue{Key: key}}
		s.keys[key] = c
		s.order.insert(c)
	}
	return c
}

// now returns the store's revision, including the changes that the current request has made so far.
func (s *store) now() kv.Revision {
	if s.changed {
		return s.revision + 1
	}
	return s.revision
}

// set changes a key as part of the current request.
func (s *store) set(c *cell, pair kv.KeyValue, live bool) {
	grew := s.keepPast && c.pair.ModRevision > 0 && c.pair.ModRevision <= s.revision
	if s.journaling {
		s.note()
		s.journal = append(s.journal, change{cell: c, version: version{c.pair, c.live}, grew: grew})
		s.touched = append(s.touched, c)
	}
	if s.digesting {
		s.digestCell(c)
	}
	if grew {
		c.past = append(c.past, version{c.pair, c.live})
	}
	s.detach(c)
	c.pair, c.live = pair, live
	s.attach(c)
	if s.digesting {
		s.digestCell(c)
	}
	s.changed = true
}

// at returns the key's pair at a revision, or nil if the key did not exist.
func (c *cell) at(r kv.Revision) *kv.KeyValue {
	if c.pair.ModRevision <= r {
		if !c.live {
			return nil
		}
		return &c.pair
	}
	for i := len(c.past) - 1; i >= 0; i-- {
		if v := &c.past[i]; v.pair.ModRevision <= r {
			if !v.live {
				return nil
			}
			return &v.pair
		}
	}
	return nil
}

// forgetBefore drops the versions of keys that are not needed for reads at revision r or later.
func (s *store) forgetBefore(r kv.Revision) {
	//castaway:unordered each key by itself
	for _, c := range s.keys {
		n := len(c.past)
		for n > 0 && c.past[n-1].pair.ModRevision > r {
			n--
		}
		switch {
		case c.pair.ModRevision <= r:
			c.past = nil
		case n > 1: // the last one before the revision is the key's state at that time
			c.past = append([]version(nil), c.past[n-1:]...)
		}
	}
}

// digestCell adds a key to the digest, or removes it if it is already included.
func (s *store) digestCell(c *cell) {
	if !c.live {
		return
	}
	var a, b mix.Hash
	b.Word(1)
	for _, h := range []*mix.Hash{&a, &b} {
		h.String(c.pair.Key)
		h.String(c.pair.Value)
		h.Word(uint64(c.pair.Lease))
		if !s.valuesOnly {
			h.Word(uint64(c.pair.CreateRevision))
			h.Word(uint64(c.pair.ModRevision))
			h.Word(uint64(c.pair.Version))
		}
	}
	s.digest.a ^= a.Sum()
	s.digest.b ^= b.Sum()
}

// mark returns the current position in the journal, for Undo.
func (s *store) mark() int { return len(s.journal) }

// begin starts a request.
func (s *store) begin() {
	s.changed = false
	s.taken = s.taken[:0]
	s.touched = s.touched[:0]
	s.noted = false
}

// note journals the store's revisions and digest, once per request, before its first change.
func (s *store) note() {
	if s.journaling && !s.noted {
		s.noted = true
		s.journal = append(s.journal, change{revision: s.revision, compacted: s.compacted, digest: s.digest})
	}
}

// commit ends a request.
func (s *store) commit() {
	if !s.changed {
		return
	}
	s.revision++
	s.changed = false
	if s.digesting && s.keepPast && !s.valuesOnly {
		// Past states can be read, so they are part of the state.
		s.digest.a = mix.Bits(s.digest.a + 1)
		s.digest.b = mix.Bits(s.digest.b + 2)
	}
}

// undo reverts all changes since a mark.
func (s *store) undo(mark int) {
	for len(s.journal) > mark {
		last := &s.journal[len(s.journal)-1]
		switch {
		case last.cell != nil:
			s.detach(last.cell)
			last.cell.pair, last.cell.live = last.pair, last.live
			s.attach(last.cell)
			if last.grew {
				last.cell.past = last.cell.past[:len(last.cell.past)-1]
			}
		case last.lease != nil:
			last.lease.state, last.lease.ttl = last.state, last.ttl
		default:
			s.revision, s.compacted, s.digest = last.revision, last.compacted, last.digest
		}
		s.journal = s.journal[:len(s.journal)-1]
	}
	s.changed = false
}

// order holds all keys in ascending order. It is split into chunks, so that an insertion moves few of them.
type order struct{ chunks [][]*cell }

const chunkSize = 256

func (o *order) insert(c *cell) {
	if len(o.chunks) == 0 {
		o.chunks = [][]*cell{{c}}
		return
	}
	n := o.chunk(c.pair.Key)
	chunk := o.chunks[n]
	i, _ := findCell(chunk, c.pair.Key)
	chunk = slices.Insert(chunk, i, c)
	o.chunks[n] = chunk
	if len(chunk) > chunkSize {
		half := slices.Clone(chunk[chunkSize/2:])
		o.chunks[n] = chunk[:chunkSize/2]
		o.chunks = slices.Insert(o.chunks, n+1, half)
	}
}

// chunk returns the index of the chunk to which a key belongs.
func (o *order) chunk(key string) int {
	n, ok := slices.BinarySearchFunc(o.chunks, key, func(chunk []*cell, key string) int { return compareKeys(chunk[0].pair.Key, key) })
	if !ok && n > 0 {
		n--
	}
	return n
}

func findCell(chunk []*cell, key string) (int, bool) {
	return slices.BinarySearchFunc(chunk, key, func(c *cell, key string) int { return compareKeys(c.pair.Key, key) })
}

func compareKeys(a, b string) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// each visits the keys of a span in order, including deleted ones, until visit returns false.
func (s *store) each(span kv.Span, visit func(*cell) bool) {
	if span.End == "" {
		if c := s.keys[span.Key]; c != nil {
			visit(c)
		}
		return
	}
	if len(s.order.chunks) == 0 {
		return
	}
	n := s.order.chunk(span.Key)
	i, _ := findCell(s.order.chunks[n], span.Key)
	for ; n < len(s.order.chunks); n++ {
		for _, c := range s.order.chunks[n][i:] {
			if span.End != "\x00" && c.pair.Key >= span.End || !visit(c) {
				return
			}
		}
		i = 0
	}
}
