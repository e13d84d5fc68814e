package kvtest

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// leaseTTL is the TTL of all generated leases, in seconds.
const leaseTTL = 5

// randomLeaseRequest returns a lease request, a compaction, a put that may use a lease, or a read at a past revision.
func randomLeaseRequest(choose Chooser, s *spec.Store) kv.Request {
	id := kv.LeaseID(1 + choose(2))
	switch choose(9) {
	case 0:
		return kv.LeaseGrantRequest{ID: id, TTL: leaseTTL}
	case 1:
		return kv.LeaseRevokeRequest{ID: id}
	case 2:
		return kv.LeaseKeepAliveRequest{ID: id}
	case 3:
		return kv.LeaseTimeToLiveRequest{ID: id, Keys: true}
	case 4:
		return kv.LeaseListRequest{}
	case 5:
		return kv.CompactRequest{Revision: s.Revision() - kv.Revision(choose(2))}
	case 6:
		return kv.RangeRequest{Key: "a", Revision: kv.Revision(1 + choose(int(s.Revision())))}
	}
	return kv.PutRequest{Key: string(rune('a' + choose(2))), Value: "v", Lease: kv.LeaseID(choose(3))}
}

// respond executes r on s and returns the response, or nil if s rejects r.
func respond(s *spec.Store, r kv.Request) kv.Response {
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		if s.IsLeaseAlive(r.ID) || !s.ApplyLease(r, nil) {
			return nil
		}
		return kv.LeaseGrantResponse{Revision: s.Revision(), ID: r.ID, TTL: r.TTL}
	case kv.LeaseRevokeRequest:
		if !s.ApplyLease(r, nil) {
			return nil
		}
		return kv.LeaseRevokeResponse{Revision: s.Revision()}
	case kv.LeaseKeepAliveRequest:
		resp := kv.LeaseKeepAliveResponse{Revision: s.Revision(), ID: r.ID}
		if s.IsLeaseAlive(r.ID) {
			resp.TTL = leaseTTL
		}
		return resp
	case kv.LeaseTimeToLiveRequest:
		// A TTL of −1 means that the lease does not exist. For a live one, the checkers accept any remaining TTL.
		resp := kv.LeaseTimeToLiveResponse{Revision: s.Revision(), ID: r.ID, TTL: -1}
		if s.IsLeaseAlive(r.ID) {
			resp.TTL, resp.Granted = 3, leaseTTL
			for pair := range s.Pairs() {
				if pair.Lease == r.ID {
					resp.Keys = append(resp.Keys, pair.Key)
				}
			}
		}
		return resp
	case kv.LeaseListRequest:
		return kv.LeaseListResponse{Revision: s.Revision(), Leases: s.LiveLeases()}
	}

	if s.Apply(r) != nil {
		return nil
	}
	return s.Response(r)
}

// LeaseHistory returns a random linearizable history with leases, expiries and compactions. If corrupt is set, it
// alters one operation, which may cause a violation.
func LeaseHistory(choose Chooser, operations int, corrupt bool) linearize.History {
	s := spec.New(spec.Options{KeepPast: true})
	var h linearize.History
	for i := range operations {
		id := kv.LeaseID(1 + choose(2))
		if choose(6) == 0 {
			s.ApplyLease(kv.LeaseRevokeRequest{ID: id}, nil) // the lease expires, if it exists
		}

		r := randomLeaseRequest(choose, s)
		resp := respond(s, r)

		// Requests execute 10 time units apart. The offset keeps all call times positive.
		moment := int64(10*i + 50)
		op := Completed(i, moment-int64(choose(30)), moment+int64(choose(30)), r, resp)
		switch {
		case resp == nil:
			op.Outcome = linearize.Refused
			op.Err = kv.ErrLeaseNotFound
		case choose(8) == 0:
			op.Outcome = linearize.Unknown
			op.Response = nil
		}
		h = append(h, op)
	}

	if corrupt {
		corruptLeaseHistory(choose, h)
	}
	return h
}

// corruptLeaseHistory alters the request, response or times of a random operation in h, which may cause a violation.
func corruptLeaseHistory(choose Chooser, h linearize.History) {
	op := &h[choose(len(h))]
	switch resp := op.Response.(type) {
	case kv.LeaseKeepAliveResponse:
		// Turn a renewal into "lease not found" (TTL 0), or the other way around.
		resp.TTL = leaseTTL - resp.TTL
		op.Response = resp
	case kv.LeaseTimeToLiveResponse:
		resp.Keys = append(resp.Keys, "z")
		op.Response = resp
	case kv.LeaseListResponse:
		resp.Leases = nil
		op.Response = resp
	case kv.CompactResponse:
		op.Request = kv.CompactRequest{Revision: resp.Revision + 1}
	case kv.LeaseGrantResponse:
		op.Call, op.Return = op.Call+40, op.Return+60
	case kv.PutResponse:
		op.Request = kv.PutRequest{Key: "a", Value: "v", Lease: 1}
	}
}
