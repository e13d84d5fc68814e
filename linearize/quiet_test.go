package linearize

import (
	"math"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// randomLeaseRequest returns one on leases and compactions, and on what depends on them.
func randomLeaseRequest(choose Chooser, s *Store) kv.Request {
	id := kv.LeaseID(1 + choose(2))
	switch choose(9) {
	case 0:
		return kv.LeaseGrantRequest{ID: id, TTL: 5}
	case 1:
		return kv.LeaseRevokeRequest{ID: id}
	case 2:
		return kv.LeaseKeepAliveRequest{ID: id}
	case 3:
		return kv.LeaseTimeToLiveRequest{ID: id, Keys: true}
	case 4:
		return kv.LeaseListRequest{}
	case 5:
		return kv.CompactRequest{Revision: s.revision - kv.Revision(choose(2))}
	case 6:
		return kv.RangeRequest{Span: kv.Span{Key: "a"}, Revision: kv.Revision(1 + choose(int(s.revision)))}
	}
	return kv.PutRequest{Key: string(rune('a' + choose(2))), Value: "v", Lease: kv.LeaseID(choose(3))}
}

// respond carries a request out and answers it as a store does; nil if it is
// refused.
func respond(s *Store, r kv.Request) kv.Response {
	here := func(id kv.LeaseID) bool { return s.leases[id] != nil && s.leases[id].state == leaseAlive }
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		if here(r.ID) || !s.ApplyLease(r, nil) {
			return nil
		}
		return kv.LeaseGrantResponse{Header: kv.Header{Revision: s.revision}, ID: r.ID, TTL: r.TTL}
	case kv.LeaseRevokeRequest:
		if !s.ApplyLease(r, nil) {
			return nil
		}
		return kv.LeaseRevokeResponse{Header: kv.Header{Revision: s.revision}}
	case kv.LeaseKeepAliveRequest:
		resp := kv.LeaseKeepAliveResponse{Header: kv.Header{Revision: s.revision}, ID: r.ID}
		if here(r.ID) {
			resp.TTL = s.leases[r.ID].ttl
		}
		return resp
	case kv.LeaseTimeToLiveRequest:
		resp := kv.LeaseTimeToLiveResponse{Header: kv.Header{Revision: s.revision}, ID: r.ID, TTL: -1}
		if here(r.ID) {
			resp.TTL, resp.Granted = 3, s.leases[r.ID].ttl
			for _, c := range s.leases[r.ID].sortedKeys() {
				resp.Keys = append(resp.Keys, c.pair.Key)
			}
		}
		return resp
	case kv.LeaseListRequest:
		resp := kv.LeaseListResponse{Header: kv.Header{Revision: s.revision}}
		for _, id := range s.leaseIDs() {
			if here(id) {
				resp.Leases = append(resp.Leases, id)
			}
		}
		return resp
	}
	if s.Apply(r) != nil {
		return nil
	}
	return s.out.response(r)
}

// LeaseHistory returns a history of leases and compactions with overlapping calls, in
// which leases end by themselves; spoilt changes an answer.
func LeaseHistory(choose Chooser, operations int, corrupt bool) History {
	s := newStore()
	s.keepPast = true
	s.grantDeadline = math.MaxInt64
	var h History
	for i := range operations {
		if id := kv.LeaseID(1 + choose(2)); choose(6) == 0 && s.leases[id] != nil && s.leases[id].state == leaseAlive && !s.Expire(id) {
			s.setLease(s.leases[id], leaseAbsent, 0)
		}
		r := randomLeaseRequest(choose, s)
		resp := respond(s, r)
		moment := int64(10*i + 50)
		op := Operation{Client: i, Call: moment - int64(choose(30)), Return: moment + int64(choose(30)), Request: r, Response: resp, Outcome: Answered}
		switch {
		case resp == nil:
			op.Outcome, op.Err = Refused, kv.ErrLeaseNotFound
		case choose(8) == 0:
			op.Outcome, op.Response = Unknown, nil
		}
		h = append(h, op)
	}
	if corrupt {
		corruptLeaseHistory(choose, h)
	}
	return h
}

func corruptLeaseHistory(choose Chooser, h History) {
	op := &h[choose(len(h))]
	switch resp := op.Response.(type) {
	case kv.LeaseKeepAliveResponse:
		resp.TTL = 5 - resp.TTL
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

// bruteForceLeases tries every order with every subset of what has no answer, and lets
// leases with keys end at any time.
func bruteForceLeases(h History, done []bool, s *Store) bool {
	pending, soonest := false, int64(math.MaxInt64)
	for i, op := range h {
		if !done[i] && op.Outcome == Answered {
			pending, soonest = true, min(soonest, op.Return)
		}
	}
	if !pending {
		return true
	}
	for i, op := range h {
		if done[i] || op.Outcome == Refused || op.Call > soonest {
			continue
		}
		mark := s.Mark()
		s.grantDeadline = soonest
		fits := false
		if IsLeaseRequest(op.Request) {
			fits = s.ApplyLease(op.Request, op.Response)
		} else if s.Apply(op.Request) == nil {
			fits = op.Outcome == Unknown || s.out.matches(op.Request, op.Response, matchOptions{})
		}
		if fits {
			done[i] = true
			if bruteForceLeases(h, done, s) {
				return true
			}
			done[i] = false
		}
		s.Undo(mark)
	}
	for _, id := range s.leaseIDs() {
		mark := s.Mark()
		if s.Expire(id) {
			if bruteForceLeases(h, done, s) {
				return true
			}
			s.Undo(mark)
		}
	}
	return false
}

// Histories of leases and compactions get the verdict of brute force.
func TestLeasesAgainstBruteForce(t *testing.T) {
	results := [3]int{}
	for seed := range uint64(4000) {
		choose := Seeded(seed)
		corrupt := seed%2 == 0
		h := LeaseHistory(choose, 1+choose(6), corrupt)
		s := newStore()
		s.keepPast, s.journaling = true, true
		for i := range h {
			s.offerGrant(&h[i])
		}
		want := Violation
		if bruteForceLeases(h, make([]bool, len(h)), s) {
			want = Linearizable
		}
		wantFromPorcupine(t, NewPorcupine, h, want)
		v := Check(h, Options{})
		if v.Result != want && v.Result != Undecided || !corrupt && v.Result != Linearizable {
			t.Fatalf("seed %d: brute force says %v, the check %v\n%s", seed, want, v, Format(h))
		}
		results[v.Result]++
	}
	t.Logf("%d linearizable, %d violations, %d undecided", results[Linearizable], results[Violation], results[Undecided])
	if results[Violation] < 100 || results[Undecided] > 40 {
		t.Error(results)
	}
}

// A list shows a lease whose grant had no answer; it must stand before the grant
// of another one that overlaps it, or that one's put would find it gone.
func TestListBeforeGrant(t *testing.T) {
	h := History{
		UnknownOp(1, 1, kv.LeaseGrantRequest{ID: 1, TTL: 5}),
		AnsweredOp(2, 2, 5, kv.LeaseGrantRequest{ID: 2, TTL: 5}, kv.LeaseGrantResponse{Header: Header(1), ID: 2, TTL: 5}),
		AnsweredOp(3, 3, 4, kv.LeaseListRequest{}, kv.LeaseListResponse{Header: Header(1), Leases: []kv.LeaseID{1}}),
		AnsweredOp(2, 6, 7, kv.PutRequest{Key: "a", Lease: 2}, PutOK(2)),
		AnsweredOp(3, 8, 9, kv.PutRequest{Key: "b", Lease: 1}, PutOK(3)),
	}
	log := []Applied{{Index: 7, Revision: 1, Op: 1, Request: h[1].Request}}
	for _, opts := range []Options{{}, {Applied: log}} {
		if v := Check(h, opts); v.Result != Linearizable {
			t.Error(v)
		}
	}
}

// A grant without an answer was called too late for an answer that depends on it,
// whatever shows the lease before.
func TestGrantTooLate(t *testing.T) {
	h := History{
		AnsweredOp(1, 1, 3, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{Header: Header(1), ID: 1, TTL: 5}),
		UnknownOp(2, 4, kv.LeaseGrantRequest{ID: 1, TTL: 5}),
		AnsweredOp(3, 2, 5, kv.LeaseTimeToLiveRequest{ID: 1}, kv.LeaseTimeToLiveResponse{Header: Header(1), ID: 1, TTL: 5, Granted: 5}),
	}
	if v := Check(h, Options{}); v.Result != Violation {
		t.Error(v)
	}
}

// A lease that ended may be granted anew, with another TTL, without an answer.
func TestRegrantWithUnknownOutcome(t *testing.T) {
	h := History{
		AnsweredOp(1, 1, 2, kv.LeaseGrantRequest{ID: 1, TTL: 5}, kv.LeaseGrantResponse{Header: Header(1), ID: 1, TTL: 5}),
		UnknownOp(2, 3, kv.LeaseGrantRequest{ID: 1, TTL: 7}),
		AnsweredOp(3, 4, 5, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{Header: Header(1), ID: 1, TTL: 7}),
	}
	if v := Check(h, Options{}); v.Result != Linearizable {
		t.Error(v)
	}
	h[1] = AnsweredOp(2, 3, 6, Get("a"), NotFound(1))
	if v := Check(h, Options{}); v.Result != Violation {
		t.Error(v)
	}
}

// Longer ones without a fault are never violations, whole or streamed, and seldom
// undecided: which of several leases ended is not always told.
func TestValidLeaseHistories(t *testing.T) {
	undecided := 0
	for seed := range uint64(300) {
		h := sortedByCall(LeaseHistory(Seeded(seed), 60, false))
		wantFromPorcupine(t, NewPorcupine, h, Linearizable)
		v := Check(h, Options{})
		if v.Result == Violation {
			t.Fatalf("seed %d: %v\n%s", seed, v, Format(h))
		}
		if v.Result == Undecided {
			undecided++
		}
		if v, err := checkAsStream(h, 16); err != nil || v.Result == Violation {
			t.Fatalf("seed %d: %v, %v", seed, v, err)
		}
	}
	t.Logf("%d of 300 undecided", undecided)
	if undecided > 15 {
		t.Errorf("%d of 300 are undecided", undecided)
	}
}

// The values alone: brute force on the naive store, revisions left out.
func TestValuesAgainstBruteForce(t *testing.T) {
	results := [3]int{}
	for f := NoFault; f < NumFaults; f++ {
		for seed := range uint64(400) {
			choose := Seeded(seed<<8 | uint64(f))
			h := Generate(choose, Params{Operations: 1 + choose(6), Clients: 1 + choose(4), Keys: 1 + choose(2), UnknownPercent: 30 * choose(2), Fault: f})
			want := Violation
			if bruteForceValues(h, make([]bool, len(h)), NewNaiveStore()) {
				want = Linearizable
			}
			wantFromPorcupine(t, NewPorcupineValues, h, want)
			v := CheckValues(h, Options{})
			if v.Result != want {
				t.Fatalf("%v, seed %d: brute force says %v, the check %v\n%s", f, seed, want, v, Format(h))
			}
			results[v.Result]++
			if v.Result != Violation {
				continue
			}
			core := Core(h, v, Options{})
			if rest := (&coreMinimizer{history: h}).relaxedHistory(core.Operations); len(core.Operations) == 0 || core.Minimal && bruteForceValues(rest, make([]bool, len(rest)), NewNaiveStore()) {
				t.Fatalf("%v, seed %d: %v is no contradiction\n%s", f, seed, core, Format(h))
			}
		}
	}
	if results[Violation] < 50 {
		t.Error(results)
	}
}

func bruteForceValues(h History, done []bool, s *NaiveStore) bool {
	pending, soonest := false, int64(math.MaxInt64)
	for i, op := range h {
		if !done[i] && op.Outcome == Answered {
			pending, soonest = true, min(soonest, op.Return)
		}
	}
	if !pending {
		return true
	}
	for i, op := range h {
		if done[i] || op.Outcome == Refused || op.Call > soonest {
			continue
		}
		next := s.Clone()
		resp := next.Apply(op.Request)
		if op.Outcome == Answered {
			var out responseBuffer
			if resp == nil {
				continue
			}
			out.fill(resp)
			if !out.matches(op.Request, op.Response, matchOptions{valuesOnly: true}) {
				continue
			}
		}
		done[i] = true
		if bruteForceValues(h, done, next) {
			return true
		}
		done[i] = false
	}
	return false
}
