package machine

import (
	"iter"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
)

// retryInterval is how long the leader waits before it proposes the NoSpace alarm again.
const retryInterval = 3 * time.Second

// Promote makes this member the leader. Call it when all entries of earlier terms have been
// applied. Every lease has its full time to live again, plus extend.
func (m *Machine) Promote(now, extend time.Duration) { m.leases.Promote(now, extend) }

// Demote ends this member's leadership.
func (m *Machine) Demote() { m.leases.Demote() }

// DueProposals iterates over the requests that the leader must propose now: revocations of expired leases, and the
// alarm if the store is full. They must only be valid in the leader's own term, so that a deposed leader can't commit
// them. A request that has not been applied after three seconds is returned again. If the caller stops early, the
// next call returns the rest. On other members the sequence is empty.
func (m *Machine) DueProposals(now time.Duration) iter.Seq[kv.Request] {
	return func(yield func(kv.Request) bool) {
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

// Wake returns the time at which DueProposals may return something new, or lease.Never.
func (m *Machine) Wake() time.Duration {
	if !m.leases.Primary() {
		return lease.Never
	}
	return min(m.proposeAlarmAt, m.leases.Wake())
}
