package spec

import (
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// Store is a sequential key-value store with etcd's semantics. It is changed in place, and is not safe for concurrent
// use.
//
//	keys   ─► KeyState a │ current pair │ past ─► pair, pair …
//	sorted ─► [a b c …] [k l m …]   the same KeyStates in key order, in chunks
type Store struct {
	revision kv.Revision
	// compacted is the oldest revision that can be read, or −1 if nothing has been
	// compacted.
	compacted kv.Revision
	keys      map[string]*KeyState
	sorted    sortedKeys
	leases    map[kv.LeaseID]*lease
	// numLiveLeases counts the leases that aren't leaseAbsent.
	numLiveLeases int
	// leasesWithKeys is in ascending order.
	leasesWithKeys []kv.LeaseID
	// changed is set once the current request has modified a key, and so will increment the revision.
	changed bool
	// oldestKept is the revision below which old versions of keys were dropped to save memory.
	oldestKept kv.Revision
	// archive, if set, returns a store that has a revision below oldestKept.
	archive func(kv.Revision) *Store
	// branchesTaken holds the outcome of the current transaction's comparisons, and those of nested ones, in
	// depth-first order.
	branchesTaken []bool

	// grantDeadline is a cutoff time. A timed-out lease grant can have taken effect only if it was sent by then.
	grantDeadline int64
	// unknownGrants holds the lease grant requests whose outcome the client never learned.
	unknownGrants []*unknownGrant

	// keepPast is set if earlier versions of keys are kept, for reads at explicit revisions.
	keepPast bool
	// journaling is set while changes are recorded in journal, for Undo.
	journaling bool
	journal    []undoRecord
	// startJournaled is set once the undo journal holds the revisions and digest from before the current request.
	startJournaled bool
	// touched holds the keys that the last request changed. It is maintained only while journaling.
	touched []*KeyState

	// digesting is set if the store maintains a hash of its contents. If valuesOnly is set, revisions and versions
	// are ignored, both in that hash and when responses are compared.
	digesting, valuesOnly bool
	// explicitExpiries is set if a lease ends only by a revocation or by Expire.
	explicitExpiries bool
	digest           Digest
	// out is the response to the last request. Its slices are reused.
	out responseBuffer
}

// KeyState is the state of a key that exists or has existed.
type KeyState struct {
	// Pair is the key's pair after its last change, which the caller must not modify. After a deletion, only Key and
	// ModRevision are set.
	Pair kv.KeyValue
	past []kv.KeyValue
}

// Exists reports whether the key exists now.
func (c *KeyState) Exists() bool { return c.Pair.Version > 0 }

// Digest is a 128-bit hash of a store. Searches treat stores with equal digests as equal.
type Digest struct{ a, b uint64 }

// Hash returns 64 bits of the digest, for hash tables.
func (d Digest) Hash() uint64 { return d.a }

// Options select the bookkeeping that a Store does. Each option costs time or memory.
type Options struct {
	// KeepPast keeps earlier versions of keys. Reads at explicit revisions are wrong without it.
	KeepPast bool
	// Journal records changes, for Undo, ChangedKeys and EventsSince.
	Journal bool
	// Digest maintains an incremental hash of the keys and leases, which Store.Digest returns.
	Digest bool
	// ValuesOnly excludes revisions and versions from digests and from comparisons of responses.
	ValuesOnly bool
	// ExplicitExpiries says that the caller applies every expiry, so that no lease can end unobserved.
	ExplicitExpiries bool
}

// New returns an empty store at revision 1.
func New(opts Options) *Store {
	return &Store{
		revision: 1, compacted: -1, keys: map[string]*KeyState{}, leases: map[kv.LeaseID]*lease{},
		keepPast: opts.KeepPast, journaling: opts.Journal, digesting: opts.Digest, valuesOnly: opts.ValuesOnly,
		explicitExpiries: opts.ExplicitExpiries,
	}
}

// Revision returns the current revision.
func (s *Store) Revision() kv.Revision { return s.revision }

// Compacted returns the revision of the last compaction, or −1 if there was none.
func (s *Store) Compacted() kv.Revision { return s.compacted }

// Digest returns a hash of the keys, leases and used timed-out grants. It does not cover Revision and Compacted.
func (s *Store) Digest() Digest { return s.digest }

// Lookup returns the state of a key. It may return nil if the key has never existed.
func (s *Store) Lookup(key string) *KeyState { return s.keys[key] }

// Pairs returns the existing key-value pairs in key order.
func (s *Store) Pairs() iter.Seq[kv.KeyValue] {
	return func(yield func(kv.KeyValue) bool) {
		s.eachInSpan(kv.Span{End: "\x00"}, func(c *KeyState) bool { return !c.Exists() || yield(c.Pair) })
	}
}

// ensureKey returns the state of a key, and creates it if necessary.
func (s *Store) ensureKey(key string) *KeyState {
	c := s.keys[key]
	if c == nil {
		c = &KeyState{Pair: kv.KeyValue{Key: key}}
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

// setKey sets key c to pair, which may be a tombstone. It updates the key's past versions, its lease, the undo journal
// and the store's hash.
func (s *Store) setKey(c *KeyState, pair kv.KeyValue) {
	// A version that the current request has itself written does not become a past one.
	addsPast := s.keepPast && c.Pair.ModRevision > 0 && c.Pair.ModRevision <= s.revision
	if s.journaling {
		s.journalStart()
		s.journal = append(s.journal, undoRecord{key: c, pair: c.Pair, addedPast: addsPast})
		s.touched = append(s.touched, c)
	}

	// The first toggle removes the old pair from the hash, and the second adds the new one.
	s.toggleKeyDigest(c)
	if addsPast {
		c.past = append(c.past, c.Pair)
	}
	s.detachFromLease(c)
	c.Pair = pair
	s.attachToLease(c)
	s.toggleKeyDigest(c)
	s.changed = true
}

// pairAt returns the key-value pair as of revision r, or nil if the key did not exist then.
func (c *KeyState) pairAt(r kv.Revision) *kv.KeyValue {
	if c.Pair.ModRevision <= r {
		if !c.Exists() {
			return nil
		}
		return &c.Pair
	}
	if n := c.versionsUpTo(r); n > 0 && c.past[n-1].Version > 0 {
		return &c.past[n-1]
	}
	return nil
}

// versionsUpTo returns how many of the key's past versions are from revision r or earlier.
func (c *KeyState) versionsUpTo(r kv.Revision) int {
	return sort.Search(len(c.past), func(i int) bool { return c.past[i].ModRevision > r })
}

// ForgetBefore drops the versions of keys, and the deleted keys, that are not needed for reads at revision r or later.
// The undo journal must hold no change up to r.
func (s *Store) ForgetBefore(r kv.Revision) {
	forget := func(c *KeyState) (dropped bool) {
		if c.Pair.ModRevision <= r {
			c.past = nil
			dropped = !c.Exists()
		} else if n := c.versionsUpTo(r); n > 1 { // keep the newest version at or below r, which a read at r sees
			c.past = slices.Clone(c.past[n-1:])
		}
		if dropped {
			delete(s.keys, c.Pair.Key)
		}
		return dropped
	}

	for i, chunk := range s.sorted.chunks {
		s.sorted.chunks[i] = slices.DeleteFunc(chunk, forget)
	}
	s.sorted.chunks = slices.DeleteFunc(s.sorted.chunks, func(chunk []*KeyState) bool { return len(chunk) == 0 })
}

// NumKeys returns the number of keys that the store holds, including deleted ones.
func (s *Store) NumKeys() int { return len(s.keys) }

// toggleKeyDigest XORs the hash of key c, if it is live, into the store's digest. A second call removes it again.
func (s *Store) toggleKeyDigest(c *KeyState) {
	if !s.digesting || !c.Exists() {
		return
	}

	var a, b mix.Hash
	b.Word(1) // makes the two hashes differ
	for _, h := range []*mix.Hash{&a, &b} {
		h.String(c.Pair.Key)
		h.String(c.Pair.Value)
		h.Word(uint64(c.Pair.Lease))
		if !s.valuesOnly {
			h.Word(uint64(c.Pair.CreateRevision))
			h.Word(uint64(c.Pair.ModRevision))
			h.Word(uint64(c.Pair.Version))
		}
	}

	s.digest.a ^= a.Sum()
	s.digest.b ^= b.Sum()
}

// beginRequest resets the state that the store tracks per request.
func (s *Store) beginRequest() {
	s.changed = false
	s.branchesTaken = s.branchesTaken[:0]
	s.touched = s.touched[:0]
	s.startJournaled = false
}

// commitRequest increments the store's revision if the current request changed a key.
func (s *Store) commitRequest() {
	if !s.changed {
		return
	}

	s.revision++
	s.changed = false
	if s.digesting && s.keepPast && !s.valuesOnly {
		// Old revisions can be read, so scramble the digest to make it depend on the order of writes too.
		s.digest.a = mix.Bits(s.digest.a + 1)
		s.digest.b = mix.Bits(s.digest.b + 2)
	}
}

// sortedKeys holds all keys in ascending order. It is split into chunks, so that an insertion moves few of them.
type sortedKeys struct{ chunks [][]*KeyState }

// chunkSize is the number of keys above which a chunk of sortedKeys is split in half.
const chunkSize = 256

// insert adds the new key c at its sorted position, and splits its chunk if that exceeds chunkSize.
func (o *sortedKeys) insert(c *KeyState) {
	if len(o.chunks) == 0 {
		o.chunks = [][]*KeyState{{c}}
		return
	}

	n := o.chunkIndex(c.Pair.Key)
	chunk := o.chunks[n]
	i, _ := findKey(chunk, c.Pair.Key)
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
	n, ok := slices.BinarySearchFunc(o.chunks, key, func(chunk []*KeyState, key string) int {
		return strings.Compare(chunk[0].Pair.Key, key)
	})
	if !ok && n > 0 {
		// The key belongs to the last chunk that starts before it.
		n--
	}
	return n
}

// findKey returns the index at which key is, or would be inserted, in the sorted chunk, and whether it is present.
func findKey(chunk []*KeyState, key string) (int, bool) {
	return slices.BinarySearchFunc(chunk, key, func(c *KeyState, key string) int {
		return strings.Compare(c.Pair.Key, key)
	})
}

// eachInSpan visits the keys of a span in order, including deleted ones, until visit returns false.
func (s *Store) eachInSpan(span kv.Span, visit func(*KeyState) bool) {
	// An empty End means a single key, and "\x00" that there is no upper bound.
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
			pastEnd := span.End != "\x00" && c.Pair.Key >= span.End
			if pastEnd || !visit(c) {
				return
			}
		}
		i = 0
	}
}
