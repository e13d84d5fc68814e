package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// Store is a sequential key-value store with etcd's semantics. It is changed in place, and is not safe for concurrent
// use.
//
//	keys   ─► KeyState a │ current pair │ live │ past ─► pair, pair …
//	sorted ─► [a b c …] [k l m …]   the same KeyStates in key order, in chunks
type Store struct {
	revision kv.Revision
	// compacted is the oldest revision that can be read, or −1 if nothing has been
	// compacted.
	compacted kv.Revision
	keys      map[string]*KeyState
	sorted    sortedKeys
	leases    map[kv.LeaseID]*lease
	// changed reports whether the current request has made revision+1.
	changed bool
	// oldestKept is the revision below which the past was dropped to save memory.
	oldestKept kv.Revision
	// branchesTaken holds the outcome of the current transaction's comparisons, and those of nested ones, in depth-first
	// order.
	branchesTaken []bool

	// unknownGrants holds the lease grants with an unknown outcome. Those called by grantDeadline may have taken
	// effect.
	grantDeadline int64
	unknownGrants []Operation

	// keepPast is set if earlier versions of keys are kept, for reads at explicit revisions.
	keepPast bool
	// journaling is set while changes are recorded in journal, for Undo.
	journaling bool
	journal    []undoRecord
	// startJournaled is set once the journal has an entry for the start of the current request.
	startJournaled bool
	// touched holds the keys that the last request changed. It is maintained only while journaling.
	touched []*KeyState

	// digesting is set if digest is kept up to date. valuesOnly excludes revisions and versions from digests and
	// comparisons.
	digesting, valuesOnly bool
	digest                Digest
	// out is the response to the last request. Its slices are reused.
	out responseBuffer
}

// KeyState is the state of a key that exists or has existed.
type KeyState struct {
	pair kv.KeyValue
	live bool
	past []keyVersion
}

// keyVersion is an earlier state of a key. If live is false, it is a tombstone.
type keyVersion struct {
	pair kv.KeyValue
	live bool
}

// undoRecord holds what is needed to undo a change to a key, a change to a lease, or the start of a request.
type undoRecord struct {
	// key is the key that was changed, or nil. The embedded keyVersion is its previous state.
	key *KeyState
	keyVersion
	addedPast bool // the change appended to the key's past versions
	// lease is the lease that was changed, or nil. state and ttl are its previous values.
	lease *lease
	state leaseState
	ttl   kv.TTL
	// If key and lease are nil, these fields hold the store's values at the start of a request.
	revision, compacted kv.Revision
	digest              Digest
}

type Digest struct{ a, b uint64 }

func newStore() *Store {
	return &Store{revision: 1, compacted: -1, keys: map[string]*KeyState{}, leases: map[kv.LeaseID]*lease{}}
}

// ensureKey returns the state of a key, and creates it if necessary.
func (s *Store) ensureKey(key string) *KeyState {
	c := s.keys[key]
	if c == nil {
		c = &KeyState{pair: kv.KeyValue{Key: key}}
		s.keys[key] = c
		s.sorted.insert(c)
	}
	return c
}

// pendingRevision returns the store's revision, including the changes that the current request has made so far.
func (s *Store) pendingRevision() kv.Revision {
	if s.changed {
		return s.revision + 1
	}
	return s.revision
}

// setKey changes a key as part of the current request.
func (s *Store) setKey(c *KeyState, pair kv.KeyValue, live bool) {
	grew := s.keepPast && c.pair.ModRevision > 0 && c.pair.ModRevision <= s.revision
	if s.journaling {
		s.journalStart()
		s.journal = append(s.journal, undoRecord{key: c, keyVersion: keyVersion{c.pair, c.live}, addedPast: grew})
		s.touched = append(s.touched, c)
	}
	if s.digesting {
		s.toggleKeyDigest(c)
	}
	if grew {
		c.past = append(c.past, keyVersion{c.pair, c.live})
	}
	s.detachFromLease(c)
	c.pair, c.live = pair, live
	s.attachToLease(c)
	if s.digesting {
		s.toggleKeyDigest(c)
	}
	s.changed = true
}

// pairAt returns the key's pair at a revision, or nil if the key did not exist.
func (c *KeyState) pairAt(r kv.Revision) *kv.KeyValue {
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

// ForgetBefore drops the versions of keys that are not needed for reads at revision r or later.
func (s *Store) ForgetBefore(r kv.Revision) {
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
			c.past = append([]keyVersion(nil), c.past[n-1:]...)
		}
	}
}

// toggleKeyDigest adds a key to the digest, or removes it if it is already included.
func (s *Store) toggleKeyDigest(c *KeyState) {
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

// Mark returns the current position in the journal, for Undo.
func (s *Store) Mark() int { return len(s.journal) }

// beginRequest starts a request.
func (s *Store) beginRequest() {
	s.changed = false
	s.branchesTaken = s.branchesTaken[:0]
	s.touched = s.touched[:0]
	s.startJournaled = false
}

// journalStart journals the store's revisions and digest, once per request, before its first change.
func (s *Store) journalStart() {
	if s.journaling && !s.startJournaled {
		s.startJournaled = true
		s.journal = append(s.journal, undoRecord{revision: s.revision, compacted: s.compacted, digest: s.digest})
	}
}

// commitRequest ends a request.
func (s *Store) commitRequest() {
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

// Undo reverts all changes since a mark.
func (s *Store) Undo(mark int) {
	for len(s.journal) > mark {
		last := &s.journal[len(s.journal)-1]
		switch {
		case last.key != nil:
			s.detachFromLease(last.key)
			last.key.pair, last.key.live = last.pair, last.live
			s.attachToLease(last.key)
			if last.addedPast {
				last.key.past = last.key.past[:len(last.key.past)-1]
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

// sortedKeys holds all keys in ascending order. It is split into chunks, so that an insertion moves few of them.
type sortedKeys struct{ chunks [][]*KeyState }

const chunkSize = 256

func (o *sortedKeys) insert(c *KeyState) {
	if len(o.chunks) == 0 {
		o.chunks = [][]*KeyState{{c}}
		return
	}
	n := o.chunkIndex(c.pair.Key)
	chunk := o.chunks[n]
	i, _ := findKey(chunk, c.pair.Key)
	chunk = slices.Insert(chunk, i, c)
	o.chunks[n] = chunk
	if len(chunk) > chunkSize {
		half := slices.Clone(chunk[chunkSize/2:])
		o.chunks[n] = chunk[:chunkSize/2]
		o.chunks = slices.Insert(o.chunks, n+1, half)
	}
}

// chunkIndex returns the index of the chunk to which a key belongs.
func (o *sortedKeys) chunkIndex(key string) int {
	n, ok := slices.BinarySearchFunc(o.chunks, key, func(chunk []*KeyState, key string) int { return compareKeys(chunk[0].pair.Key, key) })
	if !ok && n > 0 {
		n--
	}
	return n
}

func findKey(chunk []*KeyState, key string) (int, bool) {
	return slices.BinarySearchFunc(chunk, key, func(c *KeyState, key string) int { return compareKeys(c.pair.Key, key) })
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

// eachInSpan visits the keys of a span in order, including deleted ones, until visit returns false.
func (s *Store) eachInSpan(span kv.Span, visit func(*KeyState) bool) {
	if span.End == "" {
		if c := s.keys[span.Key]; c != nil {
			visit(c)
		}
		return
	}
	if len(s.sorted.chunks) == 0 {
		return
	}
	n := s.sorted.chunkIndex(span.Key)
	i, _ := findKey(s.sorted.chunks[n], span.Key)
	for ; n < len(s.sorted.chunks); n++ {
		for _, c := range s.sorted.chunks[n][i:] {
			if span.End != "\x00" && c.pair.Key >= span.End || !visit(c) {
				return
			}
		}
		i = 0
	}
}
