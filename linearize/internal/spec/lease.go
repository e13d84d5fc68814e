package spec

import (
	"iter"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
)

// lease is the state of a lease, as far as responses reveal it. See "Leases" in the package documentation.
type lease struct {
	id    kv.LeaseID
	state leaseState
	ttl   kv.TTL
	// keys holds the attached keys. It is not journaled, because undoing a change to a key reattaches it.
	keys map[*KeyState]struct{}
}

type leaseState uint8

const (
	// leaseAbsent: the lease was never granted, or has ended.
	leaseAbsent leaseState = iota
	leaseAlive
)

func (s *Store) ensureLease(id kv.LeaseID) *lease {
	l := s.leases[id]
	if l == nil {
		l = &lease{id: id}
		s.leases[id] = l
	}
	return l
}

// setLease changes a lease's state.
func (s *Store) setLease(l *lease, state leaseState, ttl kv.TTL) {
	if s.journaling {
		s.journalStart()
		s.journal = append(s.journal, undoRecord{lease: l, state: l.state, ttl: l.ttl})
	}
	s.toggleLeaseDigest(l)
	l.state, l.ttl = state, ttl
	s.toggleLeaseDigest(l)
}

func (s *Store) toggleLeaseDigest(l *lease) {
	if s.digesting && l.state == leaseAlive {
		var h mix.Hash
		h.Word(uint64(l.id))
		h.Word(uint64(l.ttl))
		h.Word(7)
		s.digest.a ^= h.Sum()
		s.digest.b ^= mix.Bits(h.Sum())
	}
}

func (s *Store) attachToLease(c *KeyState) {
	if !c.live || c.pair.Lease == 0 {
		return
	}
	l := s.ensureLease(c.pair.Lease)
	if l.keys == nil {
		l.keys = map[*KeyState]struct{}{}
	}
	l.keys[c] = struct{}{}
}

func (s *Store) detachFromLease(c *KeyState) {
	if c.live && c.pair.Lease != 0 {
		delete(s.ensureLease(c.pair.Lease).keys, c)
	}
}

// unknownGrant is a lease grant with an unknown outcome. id is 0 if the client let the store choose it.
type unknownGrant struct {
	id   kv.LeaseID
	call int64
}

// AddUnknownGrant records a grant with an unknown outcome that was called at the given time. The store creates the
// lease when another request needs it.
func (s *Store) AddUnknownGrant(r kv.LeaseGrantRequest, call int64) {
	s.unknownGrants = append(s.unknownGrants, unknownGrant{r.ID, call})
}

// SetGrantDeadline restricts the following requests to the unknown grants that were called no later than t.
func (s *Store) SetGrantDeadline(t int64) { s.grantDeadline = t }

// UsesLeases reports whether the store has held any lease, even one that has since ended or been undone.
func (s *Store) UsesLeases() bool { return len(s.leases) > 0 }

// LiveLeases returns the leases that are alive, in random order.
func (s *Store) LiveLeases() iter.Seq[kv.LeaseID] {
	return func(yield func(kv.LeaseID) bool) {
		//castaway:unordered callers build sets and sums
		for id, l := range s.leases {
			if l.state == leaseAlive && !yield(id) {
				return
			}
		}
	}
}

// LeasesWithKeys returns the leases whose expiry would create a revision, in ascending order.
func (s *Store) LeasesWithKeys() (ids []kv.LeaseID) {
	//castaway:unordered they are sorted next
	for id, l := range s.leases {
		if len(l.keys) > 0 {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// observeAlive reports whether the lease can be alive now, perhaps because of a grant
// without a response.
func (s *Store) observeAlive(id kv.LeaseID) bool {
	l := s.leases[id]
	if l != nil && l.state == leaseAlive {
		return true
	}
	if !s.MayGrant(id) {
		return false
	}
	s.setLease(s.ensureLease(id), leaseAlive, 0)
	return true
}

// MayGrant reports whether a grant with an unknown outcome can have created the lease by now.
func (s *Store) MayGrant(id kv.LeaseID) bool {
	for _, grant := range s.unknownGrants {
		if (grant.id == id || grant.id == 0) && grant.call <= s.grantDeadline {
			return true
		}
	}
	return false
}

// observeTTL reports whether the lease can have been granted with this TTL, and if so adopts it. If the grant's
// outcome is unknown, the first observed TTL counts. A lease without keys may also have expired and been recreated by
// such a grant.
func (s *Store) observeTTL(id kv.LeaseID, ttl kv.TTL) bool {
	l := s.leases[id]
	if l.ttl == 0 || l.ttl != ttl && len(l.keys) == 0 && s.MayGrant(id) {
		s.setLease(l, leaseAlive, ttl)
	}
	return l.ttl == ttl
}

// observeGone reports whether the lease can be gone now, and if so removes it.
func (s *Store) observeGone(id kv.LeaseID) bool {
	l := s.leases[id]
	if l == nil || l.state == leaseAbsent {
		return true
	}
	if len(l.keys) > 0 {
		return false
	}
	s.setLease(l, leaseAbsent, 0)
	return true
}

// Expire lets a lease expire: its keys are deleted in one revision. It reports whether the
// lease existed and had keys.
func (s *Store) Expire(id kv.LeaseID) bool {
	l := s.leases[id]
	if l == nil || l.state != leaseAlive || len(l.keys) == 0 {
		return false
	}
	s.beginRequest()
	s.revoke(l)
	s.commitRequest()
	return true
}

// revoke ends a lease and deletes its keys.
func (s *Store) revoke(l *lease) {
	for _, c := range l.sortedKeys() {
		s.deleteKey(c)
	}
	s.setLease(l, leaseAbsent, 0)
}

// ForgetLeases drops the leases that ended before the journal begins.
func (s *Store) ForgetLeases() {
	journaled := map[*lease]bool{}
	for i := range s.journal {
		journaled[s.journal[i].lease] = true
	}
	//castaway:unordered each lease by itself
	for id, l := range s.leases {
		if l.state == leaseAbsent && len(l.keys) == 0 && !journaled[l] {
			delete(s.leases, id)
		}
	}
}

// sortedKeys returns the lease's keys in order.
func (l *lease) sortedKeys() []*KeyState {
	all := make([]*KeyState, 0, len(l.keys))
	//castaway:unordered they are sorted next
	for c := range l.keys {
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b *KeyState) int { return strings.Compare(a.pair.Key, b.pair.Key) })
	return all
}

// ApplyLease executes a request on leases and reports whether it can have had this response. A
// nil response means that the outcome is unknown. The remaining TTL depends on clocks and
// elections, which a history does not show, so that any value is accepted.
func (s *Store) ApplyLease(r kv.Request, seen kv.Response) bool {
	s.beginRequest()
	ok := s.executeLease(r, seen)
	if ok {
		s.commitRequest()
		ok = seen == nil || s.valuesOnly || seen.At() == s.revision
	}
	return ok
}

func (s *Store) executeLease(r kv.Request, seen kv.Response) bool {
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		return s.grant(r, seen)
	case kv.LeaseRevokeRequest:
		if !s.observeAlive(r.ID) {
			return false
		}
		s.revoke(s.leases[r.ID])
		return true
	case kv.LeaseKeepAliveRequest:
		if resp, ok := seen.(kv.LeaseKeepAliveResponse); ok {
			if resp.ID != r.ID {
				return false
			}
			if resp.TTL > 0 {
				return s.observeAlive(r.ID) && s.observeTTL(r.ID, resp.TTL)
			}
			return s.observeGone(r.ID)
		}
		return seen == nil
	case kv.LeaseTimeToLiveRequest:
		return s.timeToLive(r, seen)
	case kv.LeaseListRequest:
		return s.listLeases(seen)
	}
	return false
}

// grant takes the lease's ID from the response, because the request may leave the choice to
// the store.
func (s *Store) grant(r kv.LeaseGrantRequest, seen kv.Response) bool {
	id, ttl := r.ID, r.TTL
	if resp, ok := seen.(kv.LeaseGrantResponse); ok {
		if r.ID != 0 && resp.ID != r.ID || resp.TTL < r.TTL || resp.ID == 0 {
			return false
		}
		id, ttl = resp.ID, resp.TTL
	}
	if id == 0 || r.TTL > kv.MaxTTL || !s.observeGone(id) {
		return false
	}
	s.setLease(s.ensureLease(id), leaseAlive, ttl)
	return true
}

func (s *Store) timeToLive(r kv.LeaseTimeToLiveRequest, seen kv.Response) bool {
	resp, ok := seen.(kv.LeaseTimeToLiveResponse)
	if !ok {
		return seen == nil
	}
	if resp.ID != r.ID {
		return false
	}
	if !resp.Exists() {
		return len(resp.Keys) == 0 && s.observeGone(r.ID)
	}
	if !s.observeAlive(r.ID) || !s.observeTTL(r.ID, resp.Granted) {
		return false
	}
	if !r.Keys {
		return len(resp.Keys) == 0
	}
	cells := s.leases[r.ID].sortedKeys()
	return slices.EqualFunc(cells, resp.Keys, func(c *KeyState, key string) bool { return c.pair.Key == key })
}

// listLeases checks a list of leases: those in it are alive, and all others are gone.
func (s *Store) listLeases(seen kv.Response) bool {
	resp, ok := seen.(kv.LeaseListResponse)
	if !ok {
		return seen == nil
	}
	for _, id := range resp.Leases {
		if !s.observeAlive(id) {
			return false
		}
	}
	for _, id := range s.leaseIDs() {
		if s.leases[id].state == leaseAlive && !slices.Contains(resp.Leases, id) && !s.observeGone(id) {
			return false
		}
	}
	return true
}

func (s *Store) leaseIDs() []kv.LeaseID {
	all := make([]kv.LeaseID, 0, len(s.leases))
	//castaway:unordered they are sorted next
	for id := range s.leases {
		all = append(all, id)
	}
	slices.Sort(all)
	return all
}
