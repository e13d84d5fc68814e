package guarantee

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

// A read of the old value is valid only if it was called before the write returned.
func TestIncrementalSuspectsStaleRead(t *testing.T) {
	put := kvtest.Completed(1, 1, 3, kvtest.Put("x", "1"), kvtest.PutOK(2))
	concurrent := kvtest.Completed(2, 2, 5, kvtest.Get("x"), kvtest.NotFound(1))
	stale := kvtest.Completed(3, 4, 6, kvtest.Get("x"), kvtest.NotFound(1))

	inc := NewIncremental()
	inc.Call(0, put.Call)
	inc.Apply(&linearize.AppliedEntry{Index: 1, Revision: 2, Op: 0, Request: put.Request, Changed: true})
	inc.Call(1, concurrent.Call)
	inc.Return(0, &put, Process{})
	inc.Call(2, stale.Call)
	inc.Return(1, &concurrent, Process{})
	if got := inc.SuspectedViolation(); got != "" {
		t.Fatalf("after the concurrent read: %s", got)
	}

	inc.Return(2, &stale, Process{})
	if got := inc.SuspectedViolation(); !strings.HasPrefix(got, "operation 2 ") {
		t.Errorf("after the stale read: %q, want operation 2", got)
	}
}

// counterRun is a run in which revision r puts the value r, and every thousandth is compacted when it is 500 old.
type counterRun struct {
	*Incremental
	log []linearize.AppliedEntry
	// ops counts the operations, and replayed the entries that the checker has read again.
	ops, replayed int
}

func newCounterRun() *counterRun {
	r := &counterRun{Incremental: NewIncremental()}
	r.Log = func(n int) linearize.AppliedEntry {
		r.replayed++
		return r.log[n-1]
	}
	return r
}

// call calls an operation, and returns a function with which it returns from the given member.
func (r *counterRun) call(request kv.Request) func(member uint64, response kv.Response) {
	op := r.ops
	r.ops++
	r.Call(op, int64(2*op))
	return func(member uint64, response kv.Response) {
		r.Return(op, new(kvtest.Completed(op, int64(2*op), int64(2*r.ops-1), request, response)), Process{Member: member})
	}
}

// write calls and applies a request, and returns the function of call.
func (r *counterRun) write(request kv.Request, changes bool) func(uint64, kv.Response) {
	done := r.call(request)
	r.log = append(r.log, linearize.AppliedEntry{Op: r.ops - 1, Request: request, Changed: changes})
	r.Apply(&r.log[len(r.log)-1])
	return done
}

func (r *counterRun) runTo(last kv.Revision) {
	for revision := r.store.Revision() + 1; revision <= last; revision++ {
		r.write(kvtest.Put("x", fmt.Sprint(revision)), true)(1, kvtest.PutOK(revision))
		if revision%1000 == 500 && revision > 500 {
			r.write(kv.CompactRequest{Revision: revision - 500}, false)(1, kv.CompactResponse{Header: kvtest.Header(revision)})
		}
	}
}

// counterAt is the response of a member at revision header to a read of revision r.
func counterAt(header, r kv.Revision) kv.Response {
	response := kvtest.Found(r, "x", fmt.Sprint(r), 2, int64(r-1)).(kv.RangeResponse)
	response.Revision = header
	return response
}

// Responses are checked exactly, even if they arrive or look back thousands of entries and several compactions later.
func TestIncrementalBeyondItsWindow(t *testing.T) {
	stale := kv.RangeRequest{Key: "x", Serializable: true}
	for name, test := range map[string]func(r *counterRun, mistake kv.Revision){
		"late write": func(r *counterRun, mistake kv.Revision) {
			done := r.write(kvtest.Put("x", "2"), true)
			r.runTo(9000)
			done(1, kvtest.PutOK(2+mistake))
		},
		"late read": func(r *counterRun, mistake kv.Revision) {
			r.runTo(10)
			done := r.call(kvtest.Get("x"))
			r.runTo(9000)
			done(1, counterAt(10-mistake, 10-mistake))
		},
		"stale transaction": func(r *counterRun, mistake kv.Revision) {
			r.runTo(9000)
			txn := kvtest.Txn(stale)
			txn.Compare = []kv.Compare{{Key: "x", Target: kv.TargetMod, Number: int64(7 + mistake)}}
			r.call(txn)(2, kv.TxnResponse{Header: kvtest.Header(7), Succeeded: true, Responses: []kv.Response{counterAt(7, 7)}})
		},
		"compacted revision": func(r *counterRun, mistake kv.Revision) {
			r.runTo(9000)
			get := stale
			get.Revision = 1000 - mistake
			r.call(get)(2, counterAt(1600, get.Revision))
		},
		"old watch": func(r *counterRun, mistake kv.Revision) {
			r.runTo(9000)
			r.Watch(1, Watch{Span: stale.Span, From: 5, Member: 2})
			pair := counterAt(0, 5+mistake).(kv.RangeResponse).KVs[0]
			r.Receive(1, &Batch{Events: []kv.Event{{KV: pair}}})
		},
	} {
		for mistake := range kv.Revision(2) {
			r := newCounterRun()
			test(r, mistake)
			if (r.SuspectedViolation() != "") != (mistake > 0) {
				t.Errorf("%s, off by %d: suspicion %q", name, mistake, r.SuspectedViolation())
			}
		}
	}
}

// Two members that lag by different amounts neither make the checker replay the log again and again, nor keep it.
func TestIncrementalReplaysLogOncePerMember(t *testing.T) {
	const last = 20_000
	r := newCounterRun()
	for now := kv.Revision(10_000); now <= last; now += 100 {
		r.runTo(now)
		r.call(kv.RangeRequest{Key: "x", Serializable: true})(2, counterAt(now-3000, now-3000))
		r.call(kv.RangeRequest{Key: "x", Serializable: true})(3, counterAt(now-9000, now-9000))
	}
	if r.SuspectedViolation() != "" || r.replayed > 2*last || len(r.archive.history.events) > 3000 {
		t.Errorf("suspicion %q, %d entries replayed, %d kept", r.SuspectedViolation(), r.replayed, len(r.archive.history.events))
	}
}

// Every response must have the TTL with which its lease was granted, however long ago that was.
func TestIncrementalChecksTTL(t *testing.T) {
	grant := func(r *counterRun, requested kv.TTL) func(kv.TTL) {
		done := r.write(kv.LeaseGrantRequest{ID: 7, TTL: requested}, false)
		header := kvtest.Header(r.store.Revision())
		return func(ttl kv.TTL) { done(1, kv.LeaseGrantResponse{Header: header, ID: 7, TTL: ttl}) }
	}

	renew := func(r *counterRun) func(kv.TTL) {
		done := r.call(kv.LeaseKeepAliveRequest{ID: 7})
		header := kvtest.Header(r.store.Revision())
		return func(ttl kv.TTL) { done(1, kv.LeaseKeepAliveResponse{Header: header, ID: 7, TTL: ttl}) }
	}

	revoke := func(r *counterRun) { r.write(kv.LeaseRevokeRequest{ID: 7}, false) }
	for name, test := range map[string]struct {
		// run returns the function that completes the last operation.
		run          func(*counterRun) func(kv.TTL)
		right, wrong []kv.TTL
	}{
		"raised to the minimum": {func(r *counterRun) func(kv.TTL) {
			grant(r, 1)(2)
			return renew(r)
		}, []kv.TTL{2}, []kv.TTL{1, 3}},
		"time to live": {func(r *counterRun) func(kv.TTL) {
			grant(r, 5)(5)
			done := r.call(kv.LeaseTimeToLiveRequest{ID: 7})
			return func(ttl kv.TTL) {
				done(1, kv.LeaseTimeToLiveResponse{Header: kvtest.Header(1), ID: 7, TTL: 1, Granted: ttl})
			}
		}, []kv.TTL{5}, []kv.TTL{4, 6}},
		"the grant has no response": {func(r *counterRun) func(kv.TTL) {
			grant(r, 5)
			return renew(r)
		}, []kv.TTL{5, 6}, []kv.TTL{4}},
		"the grant responds last": {func(r *counterRun) func(kv.TTL) {
			done := grant(r, 5)
			renew(r)(6)
			return done
		}, []kv.TTL{6}, []kv.TTL{5, 7}},
		"concurrent with the reuse of its ID": {func(r *counterRun) func(kv.TTL) {
			grant(r, 5)(5)
			done := renew(r)
			revoke(r)
			grant(r, 9)(9)
			return done
		}, []kv.TTL{5, 9}, []kv.TTL{7}},
		"long after the reuse of its ID": {func(r *counterRun) func(kv.TTL) {
			grant(r, 5)(5)
			r.write(kv.LeaseRevokeRequest{ID: 7}, false)(1, kv.LeaseRevokeResponse{Header: kvtest.Header(1)})
			grant(r, 9)(9)
			r.runTo(3 * minRecentEntries)
			if len(r.grants[7]) != 1 {
				t.Errorf("the checker still keeps %v", r.grants)
			}
			return renew(r)
		}, []kv.TTL{9}, []kv.TTL{5}},
	} {
		for _, ttl := range slices.Concat(test.right, test.wrong) {
			r := newCounterRun()
			done := test.run(r)
			if got := r.SuspectedViolation(); got != "" {
				t.Fatalf("%s: before the last response: %s", name, got)
			}
			done(ttl)
			if (r.SuspectedViolation() == "") != slices.Contains(test.right, ttl) {
				t.Errorf("%s: TTL %d: the suspicion is %q", name, ttl, r.SuspectedViolation())
			}
		}
	}
}

// Once a read has shown the effect of a lease request in flight, no later read may miss it.
func TestIncrementalOrdersLeaseReads(t *testing.T) {
	header := kvtest.Header(1)
	for _, read := range []struct {
		request      kv.Request
		gone, exists kv.Response
	}{
		{kv.LeaseKeepAliveRequest{ID: 7}, kv.LeaseKeepAliveResponse{Header: header, ID: 7}, kv.LeaseKeepAliveResponse{Header: header, ID: 7, TTL: 5}},
		{kv.LeaseListRequest{}, kv.LeaseListResponse{Header: header}, kv.LeaseListResponse{Header: header, Leases: []kv.LeaseID{7}}},
	} {
		for _, revokes := range []bool{false, true} {
			r := newCounterRun()
			before := read.gone
			after := read.exists
			done := r.write(kv.LeaseGrantRequest{ID: 7, TTL: 5}, false)
			if revokes {
				done(1, kv.LeaseGrantResponse{Header: header, ID: 7, TTL: 5})
				r.write(kv.LeaseRevokeRequest{ID: 7}, false)
				before, after = after, before
			}

			for i, response := range []kv.Response{before, before, after, after, before} {
				r.call(read.request)(1, response)
				if (r.SuspectedViolation() != "") != (i == 4) {
					t.Errorf("%v, revoked %v, read %d: the suspicion is %q", read.request, revokes, i, r.SuspectedViolation())
				}
			}
		}
	}
}

// A watch that stays open while its next event leaves the window must still get exactly that event.
func TestIncrementalKeepsOpenWatches(t *testing.T) {
	for _, at := range []kv.Revision{1, minRecentEntries + 1, 2 * minRecentEntries, 3 * minRecentEntries} {
		for skipped := range kv.Revision(2) {
			r := newCounterRun()
			r.Watch(1, Watch{Span: kv.Span{Key: "w"}, From: 2})
			r.runTo(at)
			r.write(kvtest.Put("w", ""), true)(1, kvtest.PutOK(at+1))
			r.runTo(5 * minRecentEntries)
			if skipped == 0 {
				pair := kv.KeyValue{Key: "w", CreateRevision: at + 1, ModRevision: at + 1, Version: 1}
				r.Receive(1, &Batch{Events: []kv.Event{{KV: pair}}})
			}

			r.Receive(1, &Batch{Revision: r.store.Revision(), Progress: true})
			if (r.SuspectedViolation() != "") != (skipped > 0) {
				t.Errorf("event after revision %d, %d skipped: the suspicion is %q", at, skipped, r.SuspectedViolation())
			}
		}
	}
}
