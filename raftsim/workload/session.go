package workload

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// session manages a client's lease: it requests one, keeps it alive, and detects its loss.
//
//	none ─ grant ─► granted ─┬─ keep-alive ─► granted, for longer
//	                         ├─ it expires by the client's own clock ───┐
//	                         ├─ a response says that it is gone ────────┼─► lost
//	                         └─ revoke ─────────────────────────────────┘
//
// The client computes the expiration from the time when it sent the request. Therefore the
// store keeps the lease at least as long as the client believes.
type session struct {
	// id is the ID of the client's lease, or 0 if it has none.
	id kv.LeaseID
	// requestedAt is when the client first requested this lease. Retries of the grant don't change it.
	requestedAt unit.Time
	// granted is set if the lease is known to exist, at least until validUntil.
	granted    bool
	validUntil unit.Time
}

// grantOrKeepAlive returns a grant if the client has no lease, or a keep-alive if less than two thirds of ttl remain.
// Otherwise it returns nil.
func (s *session) grantOrKeepAlive(t *raftsim.Turn, ttl kv.TTL) kv.Request {
	if s.id == 0 {
		s.id = kv.LeaseID(t.ID())
		s.requestedAt = t.Now
	}

	switch {
	case !s.granted:
		return kv.LeaseGrantRequest{ID: s.id, TTL: ttl}
	case s.validUntil-t.Now < ttlDuration(ttl)*2/3:
		return kv.LeaseKeepAliveRequest{ID: s.id}
	default:
		return nil
	}
}

// handleResult updates the session from the result of the client's last request.
func (s *session) handleResult(e *raftsim.LastResult) {
	if e == nil || s.id == 0 {
		return
	}

	switch r := e.Request.(type) {
	case kv.LeaseGrantRequest:
		s.handleGrant(r, e)
	case kv.LeaseKeepAliveRequest:
		if response, ok := e.Response.(kv.LeaseKeepAliveResponse); ok && r.ID == s.id {
			s.validUntil = max(s.validUntil, e.Called+ttlDuration(response.TTL))
			// A TTL of 0 means that the lease no longer exists.
			if response.TTL == 0 {
				s.reset()
			}
		}
	case kv.PutRequest, kv.TxnRequest:
		if errors.Is(e.Err, kv.ErrLeaseNotFound) {
			s.reset()
		}
	}
}

// handleGrant processes the result of a grant. If the lease already exists, it was created by an earlier attempt whose
// response was lost.
func (s *session) handleGrant(r kv.LeaseGrantRequest, e *raftsim.LastResult) {
	switch response, ok := e.Response.(kv.LeaseGrantResponse); {
	case r.ID != s.id:
	case ok:
		s.granted = true
		s.validUntil = e.Called + ttlDuration(response.TTL)
	case errors.Is(e.Err, kv.ErrLeaseExists):
		s.granted = true
		// Any attempt may have created the lease, so count from the first.
		s.validUntil = s.requestedAt + ttlDuration(r.TTL)
	}
}

// resetIfExpired forgets the lease if it may have expired by clientNow, the current time on the client's clock.
func (s *session) resetIfExpired(clientNow unit.Time) {
	if s.granted && clientNow >= s.validUntil {
		s.reset()
	}
}

// revoke returns the request that revokes the lease, and forgets the lease. If the request
// fails, the lease expires.
func (s *session) revoke() kv.Request {
	defer s.reset()
	return kv.LeaseRevokeRequest{ID: s.id}
}

// close returns a request that revokes the lease, or false if no lease is left and the client is done.
func (s *session) close() (kv.Request, bool) {
	if s.id == 0 {
		return nil, false
	}
	return s.revoke(), true
}

// ownToken returns the create revision of the key of a createOrGet, or 0 if another client owns it. A key that already
// exists with this lease is the client's own: an earlier attempt succeeded, but the response was lost.
func (s *session) ownToken(response kv.TxnResponse) kv.Revision {
	if response.Succeeded {
		return response.Revision
	}

	if len(response.Responses) == 1 {
		found, _ := response.Responses[0].(kv.RangeResponse)
		if len(found.KVs) == 1 && found.KVs[0].Lease == s.id {
			return found.KVs[0].CreateRevision
		}
	}
	return 0
}

// giveUp returns a request that removes the key that the client created at revision token: at random, it revokes the
// lease or deletes the key.
func (s *session) giveUp(t *raftsim.Turn, key string, token kv.Revision) kv.Request {
	if t.Choose(2) == 0 {
		return s.revoke()
	}
	return ifCreatedAt(key, token, kv.Delete(key))
}

// reset forgets the client's lease without revoking it.
func (s *session) reset() { *s = session{} }

func (s *session) String() string {
	if !s.granted {
		return "no lease"
	}
	return fmt.Sprintf("lease %v", s.id)
}

// ttlDuration converts a lease's TTL from seconds to a simulated duration.
func ttlDuration(ttl kv.TTL) unit.Time { return unit.Time(ttl) * unit.Second }

// maxTTL limits the TTL of workloads' leases to one hour.
const maxTTL = kv.TTL(unit.MaxDuration / unit.Second)

// checkTTL returns an error unless ttl is between 1 and maxTTL seconds.
func checkTTL(ttl kv.TTL) error {
	return validate.That(1 <= ttl && ttl <= maxTTL, "ttl: %d s is not between 1 and %d", ttl, maxTTL)
}
