package machine

import (
	"iter"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
)

// retryInterval is how long the leader waits before it proposes the NoSpace alarm again.
const retryInterval = 3 * time.Second

// Promote tells the machine that its member is now the leader and therefore responsible for expiring leases. Call it
// once all entries from earlier terms have been applied. It resets every lease to its TTL plus gracePeriod.
func (m *Machine) Promote(now, gracePeriod time.Duration) { m.leases.Promote(now, gracePeriod) }

// Demote tells the machine that its member is no longer the leader and should stop expiring leases.
func (m *Machine) Demote() { m.leases.Demote() }

// DueProposals yields the requests that the leader needs to propose now: revocations of expired leases and the NoSpace
// alarm. On a follower, it yields nothing. The leader must only propose these requests during its own term.
//
// A request that hasn't been applied within three seconds is yielded again. If the caller stops iterating early, the
// next call yields the rest.
func (m *Machine) DueProposals(now time.Duration) iter.Seq[kv.Request] {
	return func(yield func(kv.Request) bool) {
		// The lessor is primary only on the leader.
		if m.leases.Primary() && m.proposeAlarmAt <= now {
			m.proposeAlarmAt = now + retryInterval
			if !yield(kv.AlarmRequest{Action: kv.RaiseAlarm, Member: m.config.Member, Alarm: kv.NoSpace}) {
				return
			}
		}

		for id := range m.leases.Expired(now) {
			if !yield(kv.LeaseRevokeRequest{ID: id}) {
				return
			}
		}
	}
}

// Wake returns when the leader must next propose a lease revocation or an alarm (see DueProposals). It returns
// lease.Never if neither is scheduled.
func (m *Machine) Wake() time.Duration {
	if !m.leases.Primary() {
		return lease.Never
	}
	return min(m.proposeAlarmAt, m.leases.Wake())
}
