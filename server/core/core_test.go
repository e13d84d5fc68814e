package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

func open(t *testing.T, config Config) *host {
	h := newHost(t, config)
	t.Cleanup(h.abandon)
	h.settle()
	return h
}

// A slow disk holds back only the large writes, so the small ones pass them unless the order is kept.
func TestOrderOfWrites(t *testing.T) {
	for _, inOrder := range []bool{false, true} {
		h := open(t, Config{InOrder: inOrder})
		values := []string{strings.Repeat("v", 1<<20), "small"}
		revisions := make([]kv.Revision, 2*maxUnsyncedBytes>>20+4)
		for i := range revisions {
			h.submit(kv.PutRequest{Key: "k", Value: values[i%2]}, func(r kv.Response, _ error) { revisions[i] = r.At() })
		}
		h.settle()
		if slices.IsSorted(revisions) != inOrder {
			t.Errorf("InOrder %t: the revisions are %v", inOrder, revisions)
		}
	}
}

// The writes that arrive before the host asks for a job share a record and a sync, and nobody sees them before that.
func TestGroupCommit(t *testing.T) {
	h := open(t, Config{})
	records, before := h.log.writer.Number(), len(h.operations)
	for i := range 64 {
		h.submit(kv.PutRequest{Key: fmt.Sprint(i)}, func(kv.Response, error) {})
	}

	for len(h.pending) == 64 {
		h.submit(kv.RangeRequest{Span: kv.Prefix("")}, func(r kv.Response, _ error) {
			if r.At() != 1 {
				t.Errorf("a read sees revision %d before the sync has ended", r.At())
			}
		})
		h.step(LogLane)
	}

	syncs := strings.Count(strings.Join(h.operations[before:], "\n"), "sync ")
	if records = h.log.writer.Number() - records; len(h.pending) > 0 || records != 1 || syncs != 1 {
		t.Errorf("%d records and %d syncs leave %d puts", records, syncs, len(h.pending))
	}
}

// raiseAlarm starts to raise the alarm NOSPACE.
func (h *host) raiseAlarm() {
	h.submit(kv.AlarmRequest{Action: kv.RaiseAlarm, Alarm: kv.NoSpace}, func(kv.Response, error) {})
}

// Behind the alarm, the put would fail. So it waits, and disarms that.
func TestNoWriteEntersBehindAnAlarm(t *testing.T) {
	h := open(t, Config{})
	h.raiseAlarm()
	h.do(kv.PutRequest{Key: "k"})
}

// A write that is canceled while it waits never takes effect, and gets no reply.
func TestCancel(t *testing.T) {
	h := open(t, Config{})
	h.raiseAlarm()
	h.submit(kv.PutRequest{Key: "canceled"}, nil)
	h.Cancel(h.lastID)
	delete(h.pending, h.lastID)

	if revision := h.do(kv.PutRequest{Key: "k"}).At(); revision != 2 {
		t.Errorf("the next put has revision %d", revision)
	}
}

// After an idle time, a write learns that another program has filled the disk instead of failing the node.
func TestIdleNodeMeasuresBeforeAWrite(t *testing.T) {
	r := newTrial(t, Config{InWasm: true})
	defer r.abandon()
	r.runUntil(func() bool { return r.IsOpen() && r.Drain().Wake == Never })
	r.fill(0)
	r.sleep(3 * measurementInterval)

	var result error
	r.submit(kv.PutRequest{Key: "k", Value: strings.Repeat("v", 1<<20)}, func(_ kv.Response, err error) { result = err })
	r.settle()
	if !errors.Is(result, kv.ErrNoSpace) || !r.IsOpen() {
		t.Errorf("the put has returned %v, and the node %v", result, r.Err())
	}
}

func TestHoldsAreLimitedInNumber(t *testing.T) {
	h := open(t, Config{})
	h.do(kv.PutRequest{Key: "a"})
	h.do(kv.PutRequest{Key: "b"})
	readPages := func(count int) (holds int) {
		for i := range count {
			h.do(kv.RangeRequest{Key: "a", End: fmt.Sprint("z", count, i), Limit: 1, Revision: 3})
		}
		return len(h.holds)
	}

	for range maxHolds {
		revision := h.do(kv.PutRequest{Key: "k"}).At()
		h.do(kv.RangeRequest{Key: "k", Revision: revision})
		h.do(kv.RangeRequest{Span: kv.Prefix("k"), Limit: 10, Revision: revision}) // like a last page
	}
	if holds := readPages(1); holds != maxHoldsForSingleReads+1 {
		t.Errorf("there are %d holds after many short reads and one page", holds)
	}
	if holds := readPages(maxHolds); holds != maxHolds {
		t.Errorf("there are %d holds after many pages", holds)
	}
	h.sleep(longHold)
	if holds := readPages(1); holds != 1 {
		t.Errorf("there are %d holds after the others have expired", holds)
	}
}

// A request waits only for the leases that had expired when it arrived, even if more expire during every sync.
func TestExpiringLeasesBlockNobody(t *testing.T) {
	h := open(t, Config{KeepDeadlines: true})
	for range 100 {
		lease := h.do(kv.LeaseGrantRequest{TTL: 2}).(kv.LeaseGrantResponse).ID
		h.do(kv.PutRequest{Key: lease.String(), Lease: lease})
		h.now = h.now.Add(10 * time.Millisecond)
	}
	h.sleep(time.Second)

	isAnswered := false
	h.submit(kv.RangeRequest{Span: kv.Prefix("")}, func(kv.Response, error) { isAnswered = true })
	if isAnswered {
		t.Fatal("the read has overtaken a revocation")
	}
	for !isAnswered {
		h.now = h.now.Add(3 * time.Millisecond)
		h.step(LogLane)
	}
	if left := h.machine.Leases().Len(); left < 50 {
		t.Errorf("the read has waited until only %d leases were left", left)
	}
}

// Commits get their turn even if the node's regular jobs take longer than their intervals.
func TestSlowJobsLeaveRoomForCommits(t *testing.T) {
	h := open(t, Config{Compaction: Compaction{Age: 10 * time.Millisecond}})
	result := errors.New("no reply")
	h.sleep(time.Millisecond)
	h.submit(kv.PutRequest{Key: "k"}, func(_ kv.Response, err error) { result = err })
	for len(h.pending) > 0 {
		h.sleep(3 * time.Millisecond)
		h.step(LogLane)
	}
	if result != nil {
		t.Error(result)
	}
}
