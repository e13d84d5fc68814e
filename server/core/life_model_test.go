package core

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// model is what a store should contain. It knows nothing of revisions, logs, or files.
type model struct {
	keys   map[string]modelKey
	leases map[kv.LeaseID]modelLease
	users  map[string]bool
}

type modelKey struct {
	// value is different in each write.
	value string
	lease kv.LeaseID
}

type modelLease struct {
	ttl time.Duration
	// isImplicit is set if a write's ttl has made the lease.
	isImplicit bool
	// deadline is a time on the system clock, or zero if the lease has none. runningSince is a true time.
	deadline, runningSince time.Time
	// slack is how long the grant or the renewal took, so how much later the lease may end.
	slack time.Duration
	// mayEnd is set once the lease has been due, even if the clock is set back afterward.
	mayEnd bool
}

// moment is a reading of the true time and of the system clock.
type moment struct{ now, wall time.Time }

// isDue reports whether the lease has reached its deadline, or has run for its TTL, by at least margin.
func (l modelLease) isDue(at moment, margin time.Duration) bool {
	isPastDeadline := !l.deadline.IsZero() && at.wall.Sub(l.deadline) >= margin
	return isPastDeadline || at.now.Sub(l.runningSince) >= l.ttl+margin
}

func (l modelLease) mustEnd(at moment) bool {
	if l.deadline.IsZero() { // as in etcd, a restart adds a second
		return l.isDue(at, l.slack+time.Second)
	}
	return l.isDue(at, l.slack)
}

// renewed returns the lease after a grant or a renewal that took from began until now.
func (l modelLease) renewed(hasDeadline bool, began moment, now time.Time) modelLease {
	l.runningSince, l.slack, l.mayEnd = began.now, now.Sub(began.now), false
	if hasDeadline {
		l.deadline = began.wall.Add(l.ttl)
	}
	return l
}

func newModel() model {
	return model{map[string]modelKey{}, map[kv.LeaseID]modelLease{}, map[string]bool{}}
}

// modelOf returns what a store really contains, without the details of its leases.
func modelOf(state *machine.Machine) model {
	m := newModel()
	for pair := range state.Store().All() {
		m.keys[pair.Key] = modelKey{pair.Value, pair.Lease}
	}
	for id, ttl := range state.Leases().All() {
		m.leases[id] = modelLease{ttl: ttl.Duration()}
	}
	for _, user := range new(state.Auth()).Users() {
		m.users[user.Name] = true
	}
	return m
}

func (m model) clone() model {
	return model{maps.Clone(m.keys), maps.Clone(m.leases), maps.Clone(m.users)}
}

func (m model) delete(span kv.Span) {
	maps.DeleteFunc(m.keys, func(key string, _ modelKey) bool { return span.Contains(key) })
}

func (m model) revoke(id kv.LeaseID) {
	delete(m.leases, id)
	maps.DeleteFunc(m.keys, func(_ string, k modelKey) bool { return k.lease == id })
}

// endUnusedLeases ends the implicit leases that have no keys.
func (m model) endUnusedLeases() {
	isUsed := map[kv.LeaseID]bool{}
	for _, k := range m.keys {
		isUsed[k.lease] = true
	}
	maps.DeleteFunc(m.leases, func(id kv.LeaseID, l modelLease) bool { return l.isImplicit && !isUsed[id] })
}

func (m model) noteTime(at moment) {
	for id, l := range m.leases {
		l.mayEnd = l.mayEnd || l.isDue(at, 0)
		m.leases[id] = l
	}
}

// restart lets the leases run anew, which leaves their deadlines alone.
func (m model) restart(now time.Time) {
	for id, l := range m.leases {
		l.runningSince, l.mayEnd = now, false
		m.leases[id] = l
	}
}

// follow ends the leases that have ended in the store, and returns an error unless the two are equal then.
func (m model) follow(store model) error {
	for _, id := range slices.Sorted(maps.Keys(m.leases)) {
		switch found, exists := store.leases[id]; {
		case exists && found.ttl != m.leases[id].ttl:
			return fmt.Errorf("expiry: lease %v has a TTL of %v instead of %v", id, found.ttl, m.leases[id].ttl)
		case !exists && !m.leases[id].mayEnd:
			return fmt.Errorf("expiry: lease %v has ended early", id)
		case !exists:
			m.revoke(id)
		}
	}

	switch {
	case !maps.Equal(m.keys, store.keys):
		return fmt.Errorf("contents: the store has %s instead of %s", store, m)
	case !maps.Equal(m.users, store.users):
		return fmt.Errorf("contents: the users are %v instead of %v", store.users, m.users)
	case len(store.leases) > len(m.leases):
		return fmt.Errorf("space: the store has %d leases instead of %d", len(store.leases), len(m.leases))
	}
	return nil
}

// The documented sizes: 128 bytes per version, and etcd's estimates for a lease and for a write.
const versionBytes, leaseBytes, putEstimate = 128, 64, 256

func versionSize(key, value string) int64 { return int64(versionBytes + len(key) + len(value)) }

// size returns how much of the quota the current keys and leases take.
func (m model) size() int64 {
	size := int64(leaseBytes * len(m.leases))
	for key, k := range m.keys {
		size += versionSize(key, k.value)
	}
	return size
}

// historyUntil returns how much history the changes from m to later leave.
func (m model) historyUntil(later model) (size int64) {
	for key, k := range m.keys {
		if next, exists := later.keys[key]; !exists {
			size += versionSize(key, k.value) + versionSize(key, "")
		} else if next != k {
			size += versionSize(key, k.value)
		}
	}
	return size
}

func (m model) String() (text string) {
	for _, key := range slices.Sorted(maps.Keys(m.keys)) {
		text += fmt.Sprintf("%s=%.8q(%v) ", key, m.keys[key].value, m.keys[key].lease)
	}
	return fmt.Sprintf("{%.300s}", text)
}
