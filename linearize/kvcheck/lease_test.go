package kvcheck

import (
	"math"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// bruteForceLeases tries every order with every subset of the operations with an unknown outcome, and lets leases
// with keys expire at any time.
func bruteForceLeases(h linearize.History, done []bool, s *spec.Store) bool {
	pending, soonest := false, int64(math.MaxInt64)
	for i, op := range h {
		if !done[i] && op.Outcome == linearize.Completed {
			pending, soonest = true, min(soonest, op.Return)
		}
	}
	if !pending {
		return true
	}
	for i, op := range h {
		if done[i] || op.Outcome == linearize.Refused || op.Call > soonest {
			continue
		}
		mark := s.Mark()
		s.SetGrantDeadline(soonest)
		if s.Step(op.Request, op.Response) {
			done[i] = true
			if bruteForceLeases(h, done, s) {
				return true
			}
			done[i] = false
		}
		s.Undo(mark)
	}
	for _, id := range s.LeasesWithKeys() {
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
		choose := kvtest.Seeded(seed)
		corrupt := seed%2 == 0
		h := kvtest.LeaseHistory(choose, 1+choose(6), corrupt)
		s := spec.New(spec.Options{KeepPast: true, Journal: true})
		for i := range h {
			addIfUnknownGrant(s, &h[i])
		}
		want := linearize.Violation
		if bruteForceLeases(h, make([]bool, len(h)), s) {
			want = linearize.Linearizable
		}
		wantFromPorcupine(t, crosscheck.ForStore, h, want)
		verifyFallback(t, h, want)
		v := Check(h, linearize.Options{})
		if v.Result != want && v.Result != linearize.Undecided || !corrupt && v.Result != linearize.Linearizable {
			t.Fatalf("seed %d: brute force says %v, the check %v\n%s", seed, want, v, kvtest.Format(h))
		}
		results[v.Result]++
	}
	t.Logf("%d linearizable, %d violations, %d undecided",
		results[linearize.Linearizable], results[linearize.Violation], results[linearize.Undecided])
	if results[linearize.Violation] < 100 || results[linearize.Undecided] > 40 {
		t.Error(results)
	}
}

// The list must be linearized before the concurrent grant of lease 2. Otherwise it would prove that lease 2 had
// expired, and the later put would be impossible.
func TestListBeforeGrant(t *testing.T) {
	h := linearize.History{
		kvtest.Unknown(1, 1, kv.LeaseGrantRequest{ID: 1, TTL: 5}),
		kvtest.Completed(2, 2, 5, kv.LeaseGrantRequest{ID: 2, TTL: 5}, kv.LeaseGrantResponse{
			Header: kvtest.Header(1), ID: 2, TTL: 5,
		}),
		kvtest.Completed(3, 3, 4, kv.LeaseListRequest{}, kv.LeaseListResponse{Header: kvtest.Header(1), Leases: []kv.LeaseID{1}}),
		kvtest.Completed(2, 6, 7, kv.PutRequest{Key: "a", Lease: 2}, kvtest.PutOK(2)),
		kvtest.Completed(3, 8, 9, kv.PutRequest{Key: "b", Lease: 1}, kvtest.PutOK(3)),
	}
	log := []linearize.AppliedEntry{{Index: 7, Revision: 1, Op: 1, Request: h[1].Request}}
	for _, opts := range []linearize.Options{{}, {Applied: log}} {
		if v := Check(h, opts); v.Result != linearize.Linearizable {
			t.Error(v)
		}
	}
}

// A grant with an unknown outcome can't explain a response that preceded its call, even through a concurrent request.
func TestGrantTooLate(t *testing.T) {
	h := linearize.History{
		kvtest.Completed(1, 1, 3, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{
			Header: kvtest.Header(1), ID: 1, TTL: 5,
		}),
		kvtest.Unknown(2, 4, kv.LeaseGrantRequest{ID: 1, TTL: 5}),
		kvtest.Completed(3, 2, 5, kv.LeaseTimeToLiveRequest{ID: 1}, kv.LeaseTimeToLiveResponse{
			Header: kvtest.Header(1), ID: 1, TTL: 5, Granted: 5,
		}),
	}
	if v := Check(h, linearize.Options{}); v.Result != linearize.Violation {
		t.Error(v)
	}
}

// A response reveals the TTL of a timed-out grant, which then can't change while the lease has keys.
func TestTTLOfUnknownGrant(t *testing.T) {
	observers := []func(at int64, r kv.Revision, ttl kv.TTL) linearize.Operation{
		func(at int64, r kv.Revision, ttl kv.TTL) linearize.Operation {
			return kvtest.Completed(2, at, at+1, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{Header: kvtest.Header(r), ID: 1, TTL: ttl})
		},
		func(at int64, r kv.Revision, ttl kv.TTL) linearize.Operation {
			return kvtest.Completed(2, at, at+1, kv.LeaseTimeToLiveRequest{ID: 1}, kv.LeaseTimeToLiveResponse{Header: kvtest.Header(r), ID: 1, Granted: ttl})
		},
	}
	for i := range 4 {
		for change, want := range []linearize.Result{linearize.Linearizable, linearize.Violation} {
			h := linearize.History{
				kvtest.Unknown(1, 1, kv.LeaseGrantRequest{ID: 1, TTL: 5}),
				observers[i/2](2, 1, 5),
				kvtest.Completed(2, 4, 5, kv.PutRequest{Key: "a", Lease: 1}, kvtest.PutOK(2)),
				observers[i%2](6, 2, kv.TTL(5+change)),
			}
			if v := Check(h, linearize.Options{}); v.Result != want {
				t.Errorf("%v\n%s", v, kvtest.Format(h))
			}
		}
	}
}

// An expired lease may be granted again with another TTL, by a grant with an unknown outcome.
func TestRegrantWithUnknownOutcome(t *testing.T) {
	h := linearize.History{
		kvtest.Completed(1, 1, 2, kv.LeaseGrantRequest{ID: 1, TTL: 5}, kv.LeaseGrantResponse{
			Header: kvtest.Header(1), ID: 1, TTL: 5,
		}),
		kvtest.Unknown(2, 3, kv.LeaseGrantRequest{ID: 1, TTL: 7}),
		kvtest.Completed(3, 4, 5, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{
			Header: kvtest.Header(1), ID: 1, TTL: 7,
		}),
	}
	if v := Check(h, linearize.Options{}); v.Result != linearize.Linearizable {
		t.Error(v)
	}
	h[1] = kvtest.Completed(2, 3, 6, kvtest.Get("a"), kvtest.NotFound(1))
	if v := Check(h, linearize.Options{}); v.Result != linearize.Violation {
		t.Error(v)
	}
}

// Longer valid histories are never violations, and are rarely undecided because of ambiguous lease expiries.
func TestValidLeaseHistories(t *testing.T) {
	undecided := 0
	for seed := range uint64(300) {
		h := sortedByCall(kvtest.LeaseHistory(kvtest.Seeded(seed), 60, false))
		wantFromPorcupine(t, crosscheck.ForStore, h, linearize.Linearizable)
		v := Check(h, linearize.Options{})
		if v.Result == linearize.Violation {
			t.Fatalf("seed %d: %v\n%s", seed, v, kvtest.Format(h))
		}
		if v.Result == linearize.Undecided {
			undecided++
		}
		if v, err := checkAsStream(h, 16); err != nil || v.Result == linearize.Violation {
			t.Fatalf("seed %d: %v, %v", seed, v, err)
		}
	}
	t.Logf("%d of 300 undecided", undecided)
	if undecided > 15 {
		t.Errorf("%d of 300 are undecided", undecided)
	}
}

func TestLeaseExpiry(t *testing.T) {
	grant := kvtest.Granted(1, 1, 2, 1, 5)
	attach := kvtest.Completed(1, 3, 4, kv.PutRequest{Key: "a", Lease: 1}, kvtest.PutOK(2))
	gone := kvtest.Completed(1, 5, 6, kvtest.Get("a"), kvtest.NotFound(3))
	renew := kvtest.Completed(1, 7, 8, kv.LeaseKeepAliveRequest{ID: 1}, kv.LeaseKeepAliveResponse{
		Header: kvtest.Header(3), ID: 1, TTL: 5,
	})
	for _, test := range []struct {
		name         string
		h            linearize.History
		want, values linearize.Result
	}{
		{"deletes keys", linearize.History{grant, attach, gone}, linearize.Linearizable, linearize.Linearizable},
		{
			"creates a revision",
			linearize.History{grant, attach, kvtest.Completed(1, 5, 6, kvtest.Get("a"), kvtest.NotFound(2))},
			linearize.Violation,
			linearize.Linearizable,
		},
		{
			"makes only one",
			linearize.History{grant, attach, kvtest.Completed(1, 5, 6, kvtest.Get("a"), kvtest.NotFound(4))},
			linearize.Violation,
			linearize.Linearizable,
		},
		{
			"spares other keys",
			linearize.History{grant, kvtest.Completed(1, 3, 4, kvtest.Put("a", ""), kvtest.PutOK(2)), gone},
			linearize.Violation,
			linearize.Violation,
		},
		{"is final", linearize.History{grant, attach, gone, renew}, linearize.Violation, linearize.Violation},
		{
			"unknown grant",
			linearize.History{kvtest.Unknown(2, 4, grant.Request), attach, gone},
			linearize.Linearizable,
			linearize.Linearizable,
		},
		{
			"unknown grant too late",
			linearize.History{kvtest.Unknown(2, 5, grant.Request), attach, gone},
			linearize.Violation,
			linearize.Violation,
		},
		{"TTL is state", linearize.History{
			kvtest.Granted(2, 0, 2, 1, 5), kvtest.Granted(1, 1, 2, 1, 9), attach, kvtest.Completed(1, 5, 6, kvtest.Put("b", ""), kvtest.PutOK(3)), renew,
		}, linearize.Linearizable, linearize.Linearizable},
	} {
		t.Run(test.name, func(t *testing.T) {
			wantFromPorcupine(t, crosscheck.ForStore, test.h, test.want)
			if v := CheckValues(test.h, linearize.Options{}); v.Result != test.values {
				t.Errorf("values alone: %v, want %v", v, test.values)
			}
		})
	}
}

// A revoke can't have created a revision that a read saw before the revoke was called.
func TestRevokeRespectsRealTime(t *testing.T) {
	for call, want := range map[int64]linearize.Result{5: linearize.Linearizable, 7: linearize.Violation} {
		h := linearize.History{
			kvtest.Granted(1, 1, 2, 1, 5), kvtest.Completed(1, 3, 4, kv.PutRequest{Key: "a", Lease: 1}, kvtest.PutOK(2)),
			kvtest.Completed(1, 5, 6, kvtest.Get("a"), kvtest.NotFound(3)),
			kvtest.Completed(2, call, 8, kv.LeaseRevokeRequest{ID: 1}, kv.LeaseRevokeResponse{Header: kvtest.Header(3)}),
		}
		wantFromPorcupine(t, crosscheck.ForStore, h, want)
		if v := Check(h, linearize.Options{}); v.Result != want {
			t.Errorf("called at %d: %v, want %v", call, v, want)
		}
	}
}

// Lease requests with only one possible order must not turn a violation into an undecided result.
func TestSequentialLeaseRequestsAreDecided(t *testing.T) {
	revoke := kvtest.Completed(1, 3, 4, kv.LeaseRevokeRequest{ID: 1}, kv.LeaseRevokeResponse{Header: kvtest.Header(1)})
	h := linearize.History{kvtest.Granted(1, 1, 2, 1, 5), revoke, kvtest.Completed(1, 5, 6, kvtest.Get("a"), kvtest.NotFound(2))}
	if v := Check(h, linearize.Options{}); v.Result != linearize.Violation {
		t.Error(v)
	}
}
