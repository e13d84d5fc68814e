package spec

import (
	"maps"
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
	// keys holds the attached keys. It needs no undo records, because Undo reattaches each key that it restores.
	keys map[*KeyState]struct{}
}

// leaseState says whether a lease currently exists.
type leaseState uint8

const (
	// leaseAbsent means that the lease was never granted, or has ended.
	leaseAbsent leaseState = iota
	leaseAlive
	// leaseMaybeRegranted is like leaseAlive, but the TTL is in doubt: just before the lease got its keys, it may have
	// expired, and a timed-out grant may have created it again.
	leaseMaybeRegranted
)

// ensureLease returns the record for lease id. If there is none, it creates one in state leaseAbsent.
func (s *Store) ensureLease(id kv.LeaseID) *lease {
	l := s.leases[id]
	if l == nil {
		l = &lease{id: id}
		s.leases[id] = l
	}
	return l
}

// setLease sets l's state and granted TTL (0 if unknown), and updates the undo journal and the store's hash.
func (s *Store) setLease(l *lease, state leaseState, ttl kv.TTL) {
	if s.journaling {
		s.journalStart()
		s.journal = append(s.journal, undoRecord{lease: l, state: l.state, ttl: l.ttl})
	}

	s.toggleLeaseDigest(l)
	s.assignLease(l, state, ttl)
	s.toggleLeaseDigest(l)
}

// assignLease sets l's state and granted TTL, and keeps count of the live leases.
func (s *Store) assignLease(l *lease, state leaseState, ttl kv.TTL) {
	if l.state != leaseAbsent {
		s.numLiveLeases--
	}
	if state != leaseAbsent {
		s.numLiveLeases++
	}
	l.state, l.ttl = state, ttl
}

// toggleLeaseDigest XORs the hash of l, if it is alive, into the store's digest. A second call removes it again.
func (s *Store) toggleLeaseDigest(l *lease) {
	if s.digesting && l.state != leaseAbsent {
		var h mix.Hash
		h.Word(uint64(l.id))
		h.Word(uint64(l.ttl))
		h.Word(uint64(l.state))
		s.digest.a ^= h.Sum()
		s.digest.b ^= mix.Bits(h.Sum())
	}
}

// attachToLease adds key c to its lease's set of keys, if c has a lease.
func (s *Store) attachToLease(c *KeyState) {
	if c.Pair.Lease == 0 {
		return
	}
	l := s.ensureLease(c.Pair.Lease)
	if l.keys == nil {
		l.keys = map[*KeyState]struct{}{}
	}
	l.keys[c] = struct{}{}

	if i, isListed := slices.BinarySearch(s.leasesWithKeys, l.id); !isListed {
		s.leasesWithKeys = slices.Insert(s.leasesWithKeys, i, l.id)
	}
}

// detachFromLease removes key c from its lease's set of keys, if c has a lease.
func (s *Store) detachFromLease(c *KeyState) {
	if c.Pair.Lease == 0 {
		return
	}
	l := s.ensureLease(c.Pair.Lease)
	delete(l.keys, c)

	if i, isListed := slices.BinarySearch(s.leasesWithKeys, l.id); isListed && len(l.keys) == 0 {
		s.leasesWithKeys = slices.Delete(s.leasesWithKeys, i, i+1)
	}
}

// unknownGrant is a lease grant with an unknown outcome. id is 0 if the client let the store choose it.
type unknownGrant struct {
	id   kv.LeaseID
	call int64
	// used is set once the grant has created a lease, which it can do only once.
	used bool
}

// AddUnknownGrant records the lease grant r, which was sent at callTime and has an unknown outcome. The store creates
// the lease lazily, when another request needs it.
func (s *Store) AddUnknownGrant(r kv.LeaseGrantRequest, callTime int64) {
	s.unknownGrants = append(s.unknownGrants, &unknownGrant{id: r.ID, call: callTime})
}

// SetGrantDeadline limits which timed-out lease grants can explain a lease that later requests use. Only grants that
// were called by time t may have taken effect.
func (s *Store) SetGrantDeadline(t int64) { s.grantDeadline = t }

// UsesLeases reports whether the store has held any lease, even one that has since ended or been undone.
func (s *Store) UsesLeases() bool { return len(s.leases) > 0 }

// IsLeaseAlive reports whether LiveLeases includes id.
func (s *Store) IsLeaseAlive(id kv.LeaseID) bool {
	l := s.leases[id]
	return l != nil && l.state != leaseAbsent
}

// NumLiveLeases returns the number of LiveLeases.
func (s *Store) NumLiveLeases() int { return s.numLiveLeases }

// LiveLeases returns the leases that are alive, in ascending order.
func (s *Store) LiveLeases() (ids []kv.LeaseID) {
	//castaway:unordered the IDs are sorted below
	for id, l := range s.leases {
		if l.state != leaseAbsent {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// LeasesWithKeys returns the leases whose expiry would create a revision, in ascending order. The list is valid only
// until the store changes, and the caller must not modify it.
func (s *Store) LeasesWithKeys() []kv.LeaseID { return s.leasesWithKeys }

// observeAlive reports whether lease id can be alive now. If only a grant with an unknown outcome can explain that,
// it creates the lease.
func (s *Store) observeAlive(id kv.LeaseID) bool {
	return s.IsLeaseAlive(id) || s.useUnknownGrant(id, 0)
}

// findUnknownGrant returns the index of an unused timed-out grant that was called by the deadline and can create lease
// id, or −1. It prefers a grant of this ID to one that could create any lease. The choice does not matter otherwise,
// because a grant that is early enough now remains so for all later requests.
func (s *Store) findUnknownGrant(id kv.LeaseID) int {
	// A grant with ID 0 left the choice to the store, so it can have created any lease.
	for _, requested := range [...]kv.LeaseID{id, 0} {
		for i, grant := range s.unknownGrants {
			if grant.id == requested && !grant.used && grant.call <= s.grantDeadline {
				return i
			}
		}
	}
	return -1
}

// useUnknownGrant creates lease id with a timed-out grant, and reports whether there is one.
func (s *Store) useUnknownGrant(id kv.LeaseID, ttl kv.TTL) bool {
	i := s.findUnknownGrant(id)
	if i < 0 {
		return false
	}

	s.setLease(s.ensureLease(id), leaseAlive, ttl)
	s.unknownGrants[i].used = true
	if s.journaling {
		// Extend the undo record that setLease has just added, so that Undo frees the grant too.
		s.journal[len(s.journal)-1].grant = s.unknownGrants[i]
	}
	if s.digesting {
		// Stores that have used different grants must differ. Each grant gets two distinct nonzero numbers.
		s.digest.a ^= mix.Bits(uint64(2*i + 1))
		s.digest.b ^= mix.Bits(uint64(2*i + 2))
	}
	return true
}

// UsedGrants returns how many timed-out grants have created a lease. One that left the ID to the store counts twice,
// because it could have created any other lease instead.
func (s *Store) UsedGrants() (n int) {
	for _, grant := range s.unknownGrants {
		switch {
		case grant.used && grant.id == 0:
			n += 2
		case grant.used:
			n++
		}
	}
	return n
}

// observeAttach reports whether a key can be attached to lease id now.
func (s *Store) observeAttach(id kv.LeaseID) bool {
	if !s.observeAlive(id) {
		return false
	}

	// Without keys, the lease may have expired unnoticed, and a timed-out grant may have recreated it with another TTL.
	// That matters only if a TTL is known (not 0).
	if l := s.leases[id]; len(l.keys) == 0 && l.ttl != 0 && s.findUnknownGrant(id) >= 0 {
		s.setLease(l, leaseMaybeRegranted, l.ttl)
	}
	return true
}

// observeTTL reports whether lease id can have been granted with ttl, and if so records that TTL. Any TTL is possible
// if none is known yet, or if a timed-out grant may have recreated the lease while it had no keys.
func (s *Store) observeTTL(id kv.LeaseID, ttl kv.TTL) bool {
	l := s.leases[id]
	inDoubt := l.state == leaseMaybeRegranted
	if l.ttl == 0 || (l.ttl == ttl && inDoubt) {
		s.setLease(l, leaseAlive, ttl)
	}
	mayBeRegranted := len(l.keys) == 0 || inDoubt
	return l.ttl == ttl || (mayBeRegranted && s.useUnknownGrant(id, ttl))
}

// observeGone reports whether a response may claim that lease id does not exist. It may if the lease is absent, or has
// no keys and so can have expired unnoticed. In the second case, the lease is removed.
func (s *Store) observeGone(id kv.LeaseID) bool {
	l := s.leases[id]
	if l == nil || l.state == leaseAbsent {
		return true
	}
	if len(l.keys) > 0 || s.explicitExpiries {
		return false
	}
	s.setLease(l, leaseAbsent, 0)
	return true
}

// Expire ends lease id and deletes its keys in one revision. It does nothing and returns false unless the lease is
// alive and has keys.
func (s *Store) Expire(id kv.LeaseID) bool {
	l := s.leases[id]
	if l == nil || l.state == leaseAbsent || len(l.keys) == 0 {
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

// ForgetLeases frees the records of ended leases that Undo can no longer restore.
func (s *Store) ForgetLeases() {
	journaled := map[*lease]bool{}
	for i := range s.journal {
		journaled[s.journal[i].lease] = true
	}

	//castaway:unordered each lease is handled independently of the others
	for id, l := range s.leases {
		if l.state == leaseAbsent && len(l.keys) == 0 && !journaled[l] {
			delete(s.leases, id)
		}
	}
}

// sortedKeys returns the lease's keys in order.
func (l *lease) sortedKeys() []*KeyState {
	return slices.SortedFunc(maps.Keys(l.keys), func(a, b *KeyState) int {
		return strings.Compare(a.Pair.Key, b.Pair.Key)
	})
}

// ApplyLease executes the lease request r, and reports whether clientResp is a valid response. clientResp is nil if
// the outcome is unknown. Any remaining TTL is accepted, because a history does not show clocks and elections.
func (s *Store) ApplyLease(r kv.Request, clientResp kv.Response) bool {
	s.beginRequest()
	ok := s.executeLease(r, clientResp)
	if ok {
		s.commitRequest()
		ok = clientResp == nil || s.valuesOnly || clientResp.At() == s.revision
	}
	return ok
}

// executeLease executes the lease request r, and reports whether clientResp (nil if unknown) is a valid response. It
// does not check the header revision.
func (s *Store) executeLease(r kv.Request, clientResp kv.Response) bool {
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		return s.grant(r, clientResp)
	case kv.LeaseRevokeRequest:
		if !s.observeAlive(r.ID) {
			return false
		}
		s.revoke(s.leases[r.ID])
		return true
	case kv.LeaseKeepAliveRequest:
		if resp, ok := clientResp.(kv.LeaseKeepAliveResponse); ok {
			if resp.ID != r.ID {
				return false
			}
			if resp.TTL > 0 {
				return s.observeAlive(r.ID) && s.observeTTL(r.ID, resp.TTL)
			}
			// A TTL of 0 claims that the lease is gone.
			return s.observeGone(r.ID)
		}
		return clientResp == nil
	case kv.LeaseTimeToLiveRequest:
		return s.timeToLive(r, clientResp)
	case kv.LeaseListRequest:
		return s.listLeases(clientResp)
	}
	return false
}

// grant creates the lease that r requests, and reports whether clientResp (nil if unknown) is a valid response. It
// takes the lease's ID from the response, because r may leave the choice to the store.
func (s *Store) grant(r kv.LeaseGrantRequest, clientResp kv.Response) bool {
	id := r.ID
	ttl := r.TTL
	if resp, ok := clientResp.(kv.LeaseGrantResponse); ok {
		validID := resp.ID != 0 && (r.ID == 0 || resp.ID == r.ID)
		// The store may grant a longer TTL than was requested, but not a shorter one.
		if !validID || resp.TTL < r.TTL {
			return false
		}
		id = resp.ID
		ttl = resp.TTL
	}

	// id is still 0 if the store chose it and no response reveals it.
	if id == 0 || r.TTL > kv.MaxTTL || !s.observeGone(id) {
		return false
	}
	s.setLease(s.ensureLease(id), leaseAlive, ttl)
	return true
}

// timeToLive reports whether clientResp (nil if unknown) is a valid response to r. It updates the lease with what the
// response reveals, such as the granted TTL.
func (s *Store) timeToLive(r kv.LeaseTimeToLiveRequest, clientResp kv.Response) bool {
	resp, ok := clientResp.(kv.LeaseTimeToLiveResponse)
	if !ok {
		return clientResp == nil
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
	keys := s.leases[r.ID].sortedKeys()
	return slices.EqualFunc(keys, resp.Keys, func(c *KeyState, key string) bool { return c.Pair.Key == key })
}

// listLeases reports whether clientResp is a valid LeaseList response: the listed leases can be alive, and all others
// can be gone. It updates the leases accordingly.
func (s *Store) listLeases(clientResp kv.Response) bool {
	resp, ok := clientResp.(kv.LeaseListResponse)
	if !ok {
		return clientResp == nil
	}

	for _, id := range resp.Leases {
		if !s.observeAlive(id) {
			return false
		}
	}

	listed := slices.Sorted(slices.Values(resp.Leases))
	for _, id := range s.LiveLeases() {
		if _, ok := slices.BinarySearch(listed, id); !ok && !s.observeGone(id) {
			return false
		}
	}
	return true
}
