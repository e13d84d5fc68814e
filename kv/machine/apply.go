package machine

import (
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// Authorize returns an error if caller isn't currently allowed to make request r; see auth.State.Authorize. Call it
// right before applying a client's request.
func (m *Machine) Authorize(caller auth.Caller, r kv.Request) error {
	if timed, isTimed := r.(kv.TimedRequest); isTimed {
		r = timed.Request
	}
	return m.auth.Authorize(caller, r, m.leases)
}

// Apply applies a request atomically and returns the corresponding type of response. now is the current time on this
// member's clock. If Apply returns an error, the keys, leases, and alarms are unchanged.
//
// The possible errors depend on the request:
//
//   - Requests on keys return the errors from mvcc.Store.Execute.
//   - Requests on leases return the errors from lease.Lessor's methods. As in etcd, a missing lease isn't an error for
//     a keep-alive, which returns a TTL of 0, or for a time-to-live request, which returns -1.
//   - Requests on users and roles return the errors from auth.State.Apply.
//   - A request fails with kv.ErrNoSpace or kv.ErrCorrupt if an alarm forbids it or the store has no room for it.
func (m *Machine) Apply(now time.Duration, r kv.Request) (kv.Response, error) {
	return m.ApplyWithin(now, r, nil)
}

// ApplyWithin is like Apply but charges its work to budget, as mvcc.Store.ExecuteValid does. The caller must pass the
// response to mvcc.Finisher.Finish and keep calling Work while the machine is Busy.
func (m *Machine) ApplyWithin(now time.Duration, r kv.Request, budget *mvcc.Budget) (kv.Response, error) {
	if err := m.admit(now, r); err != nil {
		return nil, err
	}

	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		return m.grant(now, r, 0)
	case kv.TimedRequest:
		return m.applyTimed(now, r, budget)
	case kv.LeaseRevokeRequest:
		return m.revoke(r, budget)
	case kv.LeaseKeepAliveRequest:
		return m.keepAlive(now, r)
	case kv.LeaseCheckpointRequest:
		m.leases.Checkpoint(r)
		return kv.LeaseKeepAliveResponse{Header: m.header()}, nil
	case kv.LeaseTimeToLiveRequest:
		return m.timeToLive(now, r, budget)
	case kv.LeaseListRequest:
		// The list is built now if the budget covers all leases, and is deferred otherwise.
		return m.readLeases(budget.TrySpend(m.leases.Len()), func(m *Machine) kv.Response {
			return kv.LeaseListResponse{Header: m.header(), Leases: m.leases.List()}
		}), nil
	case kv.AlarmRequest:
		return m.applyAlarm(r)
	case kv.AuthRequest:
		return m.applyAuth(r)
	case kv.CommandRequest:
		return m.applyCommand(r)
	default:
		if err := m.config.Limits.Validate(r); err != nil {
			return nil, err
		}

		before := m.store.Revision()
		response, err := m.store.ExecuteValid(r, m.leases, budget)
		m.publish(before)
		return response, err
	}
}

// applyAuth reads or changes users and roles.
func (m *Machine) applyAuth(r kv.AuthRequest) (kv.Response, error) {
	next, response, err := m.auth.Apply(r)
	if err != nil {
		return nil, err
	}
	m.auth = next

	onlyAddsAccess := r.Action == kv.UserAdd || r.Action == kv.RoleAdd || r.Action == kv.UserGrantRole
	if !kv.ReadOnly(r) && !onlyAddsAccess {
		m.watches.CancelDenied()
	}

	response.Header = m.header()
	return response, nil
}

// readLeases returns the result of read if it is short. Otherwise it defers read to a clone of the machine.
func (m *Machine) readLeases(short bool, read func(*Machine) kv.Response) kv.Response {
	if short {
		return read(m)
	}
	clone := m.CloneState()
	return mvcc.Defer(func() (kv.Response, error) { return read(clone), nil })
}

// header returns a response header with the current revision.
func (m *Machine) header() kv.Header { return kv.Header{Revision: m.store.Revision()} }

// publish passes the events of the newest revision to the lessor and the watchers. It does nothing if the store is
// still at prevRevision.
func (m *Machine) publish(prevRevision kv.Revision) {
	if m.store.Revision() == prevRevision {
		return
	}
	if m.leases.Len() == 0 && m.watches.TrySkip(m.store.Revision()) { // nobody needs the events
		return
	}

	events := m.store.LatestEvents()
	for i := range events {
		m.leases.Observe(&events[i])
	}
	// A lease can lose one key and gain another in the same revision, so this needs a second pass.
	for i := range events {
		if before := events[i].Prev; before != nil && before.Lease != 0 {
			m.leases.EndIfUnused(before.Lease)
		}
	}
	m.watches.Notify(events)
}

// applyTimed applies a request together with its leases.
func (m *Machine) applyTimed(now time.Duration, r kv.TimedRequest, budget *mvcc.Budget) (kv.Response, error) {
	if grant, isGrant := r.Request.(kv.LeaseGrantRequest); isGrant {
		if err := m.admit(now, grant); err != nil {
			return nil, err
		}
		return m.grant(now, grant, r.Time)
	}

	for _, grant := range r.Leases {
		terms := lease.Terms{TTL: grant.TTL, RenewedAt: r.Time, IsImplicit: true}
		if _, err := m.leases.GrantWith(now, grant.ID, terms); err != nil {
			return nil, err
		}
		defer m.leases.EndIfUnused(grant.ID) // the request may fail, or take another branch
	}
	return m.ApplyWithin(now, r.Request, budget)
}

// grant creates the lease that r requests, and responds with the TTL that was granted. at is as in kv.TimedRequest.
func (m *Machine) grant(now time.Duration, r kv.LeaseGrantRequest, at kv.WallTime) (kv.Response, error) {
	ttl, err := m.leases.GrantWith(now, r.ID, lease.Terms{TTL: r.TTL, RenewedAt: at})
	if err != nil {
		return nil, err
	}
	return kv.LeaseGrantResponse{Header: m.header(), ID: r.ID, TTL: ttl}, nil
}

// revoke removes a lease and deletes its keys in one revision.
func (m *Machine) revoke(r kv.LeaseRevokeRequest, budget *mvcc.Budget) (kv.Response, error) {
	keys, err := m.leases.Revoke(r.ID)
	if err != nil {
		return nil, err
	}

	before := m.store.Revision()
	budget.Spend(len(keys))
	m.store.Delete(keys)
	m.publish(before)
	return kv.LeaseRevokeResponse{Header: m.header()}, nil
}

// keepAlive renews lease r.ID. As in etcd, the response has TTL 0 if the lease does not exist.
func (m *Machine) keepAlive(now time.Duration, r kv.LeaseKeepAliveRequest) (kv.Response, error) {
	ttl, err := m.leases.Renew(now, r.ID)
	if err != nil && !errors.Is(err, kv.ErrLeaseNotFound) {
		return nil, err
	}
	return kv.LeaseKeepAliveResponse{Header: m.header(), ID: r.ID, TTL: ttl}, nil
}

// timeToLive responds with the remaining time of lease r.ID. As in etcd, that is -1 if the lease does not exist.
func (m *Machine) timeToLive(now time.Duration, r kv.LeaseTimeToLiveRequest, budget *mvcc.Budget) (kv.Response, error) {
	response := kv.LeaseTimeToLiveResponse{Header: m.header(), ID: r.ID}
	remaining, err := m.leases.Remaining(now, r.ID)
	switch {
	case errors.Is(err, kv.ErrLeaseNotFound):
		response.TTL = -1
		return response, nil
	case err != nil:
		return nil, err
	}

	response.TTL = remaining
	response.Granted = m.leases.TTL(r.ID)
	if !r.Keys {
		return response, nil
	}

	// List the keys now only if the budget covers all of them.
	short := true
	for range m.leases.Keys(r.ID) {
		if short = budget.TrySpend(1); !short {
			break
		}
	}
	return m.readLeases(short, func(m *Machine) kv.Response {
		withKeys := response // a deferred read may run several times, concurrently
		withKeys.Keys = slices.Collect(m.leases.Keys(r.ID))
		return withKeys
	}), nil
}
