package machine

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
)

// DefaultQuota is the default limit on the store's size: 2 GiB, as in etcd.
const DefaultQuota int64 = 2 << 30

// The estimated cost of requests in addition to their keys and values, in bytes, as in etcd.
const (
	leaseCost = 64
	putCost   = 256
)

// Size returns the bytes that count against the storage quota: the store's size plus a fixed amount per lease.
func (m *Machine) Size() int64 { return m.store.Size() + leaseCost*int64(m.leases.Len()) }

// Alarms returns the active alarms, sorted by member and kind.
func (m *Machine) Alarms() []kv.MemberAlarm { return slices.Clone(m.alarms) }

// admit returns an error if the storage quota or an alarm forbids r. If r exceeds the quota, admit schedules the
// NoSpace alarm for the leader to propose. Unlike in etcd, a request that gets ErrNoSpace never takes effect.
func (m *Machine) admit(now time.Duration, r kv.Request) error {
	if !m.fitsQuota(r, cmp.Or(m.config.Quota, DefaultQuota)) {
		// lease.Never means that the alarm is not scheduled yet.
		if m.proposeAlarmAt == lease.Never && !m.isRaised(kv.NoSpace) {
			m.proposeAlarmAt = now
		}
		return kv.ErrNoSpace
	}

	if err := m.CheckAlarms(r); err != nil {
		return cmp.Or(m.config.Limits.Validate(r), err) // an invalid request gets its own error
	}
	return nil
}

// CheckAlarms returns kv.ErrCorrupt or kv.ErrNoSpace if an alarm forbids a request.
func (m *Machine) CheckAlarms(r kv.Request) error {
	if len(m.alarms) == 0 {
		return nil
	}
	if m.isRaised(kv.Corrupt) && isMutation(r) {
		return kv.ErrCorrupt
	}
	if m.isRaised(kv.NoSpace) && kv.Grows(r) {
		return kv.ErrNoSpace
	}
	return nil
}

// isMutation reports whether a request can change keys or leases.
func isMutation(r kv.Request) bool {
	switch r.(type) {
	case kv.AlarmRequest, kv.AuthRequest, kv.LeaseKeepAliveRequest, kv.LeaseCheckpointRequest:
		// The last two change only a deadline.
		return false
	default:
		return !kv.ReadOnly(r)
	}
}

// fitsQuota reports whether the store stays within quota bytes if r is applied. A negative quota means no limit.
func (m *Machine) fitsQuota(r kv.Request, quota int64) bool {
	if quota < 0 {
		return true
	}
	need := quotaCost(r)
	// A request that adds nothing, such as a deletion, is allowed even if the store is over its quota.
	return need == 0 || m.Size()+need < quota
}

// Growth returns an upper estimate of how many bytes r would add to Size if it were applied now. It also returns the
// number of puts in r that set IgnoreValue. Because such a put copies the key's current value, it can exceed the
// estimate if another write makes that value longer before r is applied.
func (m *Machine) Growth(r kv.Request) (bytes, copies int64) {
	bytes, copies = m.copiedValues(r)
	return bytes + quotaCost(r), copies
}

// copiedValues returns the size and the number of the values that r's puts with IgnoreValue take from the store.
func (m *Machine) copiedValues(r kv.Request) (bytes, copies int64) {
	switch r := r.(type) {
	case kv.PutRequest:
		if !r.IgnoreValue {
			return 0, 0
		}
		if found, err := m.store.Range(kv.Get(r.Key)); err == nil && len(found.KVs) > 0 {
			bytes = int64(len(found.KVs[0].Value))
		}
		return bytes, 1
	case kv.TxnRequest:
		// Only one branch runs, so the larger one counts.
		for _, ops := range [...][]kv.Request{r.Success, r.Failure} {
			var branchBytes, branchCopies int64
			for _, op := range ops {
				b, c := m.copiedValues(op)
				branchBytes += b
				branchCopies += c
			}
			bytes = max(bytes, branchBytes)
			copies = max(copies, branchCopies)
		}
	}
	return bytes, copies
}

// quotaCost returns the bytes that a request adds to the store by etcd's estimate, which leaves out copied values.
func quotaCost(r kv.Request) (bytes int64) {
	switch r := r.(type) {
	case kv.PutRequest:
		return putCost + int64(len(r.Key)+len(r.Value))
	case kv.LeaseGrantRequest:
		return leaseCost
	case kv.TxnRequest:
		return max(totalQuotaCost(r.Success), totalQuotaCost(r.Failure))
	default:
		return 0
	}
}

// totalQuotaCost returns an upper estimate of the bytes that a transaction's ops add to the store.
func totalQuotaCost(ops []kv.Request) (bytes int64) {
	for _, op := range ops {
		bytes += quotaCost(op)
	}
	return bytes
}

// isRaised reports whether alarm is active for any member.
func (m *Machine) isRaised(alarm kv.Alarm) bool {
	return slices.ContainsFunc(m.alarms, func(a kv.MemberAlarm) bool { return a.Alarm == alarm })
}

// applyAlarm lists, raises or disarms alarms. As in etcd, a list includes all members, but a disarm request only
// affects the alarm that it names. To disarm all, a client lists them first.
func (m *Machine) applyAlarm(r kv.AlarmRequest) (kv.Response, error) {
	if err := kv.Validate(r); err != nil {
		return nil, err
	}

	alarm := kv.MemberAlarm{Member: r.Member, Alarm: r.Alarm}
	response := kv.AlarmResponse{Header: m.header()}
	switch r.Action {
	case kv.RaiseAlarm:
		response.Alarms = m.raise(alarm)
	case kv.DisarmAlarm:
		response.Alarms = m.disarm(alarm)
	default:
		for _, a := range m.alarms {
			// In a request that lists alarms, NoAlarm means all of them.
			if r.Alarm == kv.NoAlarm || r.Alarm == a.Alarm {
				response.Alarms = append(response.Alarms, a)
			}
		}
	}
	return response, nil
}

// disarm clears an alarm. It returns a one-element list for AlarmResponse, or nil if the alarm was not active.
func (m *Machine) disarm(alarm kv.MemberAlarm) []kv.MemberAlarm {
	i := slices.Index(m.alarms, alarm)
	if i < 0 {
		return nil
	}
	// Clones of the machine share the slice.
	m.alarms = slices.Delete(slices.Clone(m.alarms), i, i+1)
	return []kv.MemberAlarm{alarm}
}

// raise activates the alarm a. It returns that alarm as a list for the response, or nil for NoAlarm.
func (m *Machine) raise(a kv.MemberAlarm) []kv.MemberAlarm {
	if a.Alarm == kv.NoAlarm {
		return nil
	}

	i, found := slices.BinarySearchFunc(m.alarms, a, func(a, b kv.MemberAlarm) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Alarm, b.Alarm))
	})
	if !found {
		// Clones of the machine share the slice.
		m.alarms = slices.Insert(slices.Clone(m.alarms), i, a)
	}
	if a.Alarm == kv.NoSpace {
		// The alarm is raised, so the leader need not propose it any more.
		m.proposeAlarmAt = lease.Never
	}
	return []kv.MemberAlarm{a}
}
