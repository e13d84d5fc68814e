package core

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

func (h *host) export() []byte {
	var b bytes.Buffer
	if err := h.State().Save(&b); err != nil {
		h.t.Fatalf("%v", err)
	}
	return b.Bytes()
}

func (h *host) load(export []byte) *machine.Machine {
	state, err := h.LoadExport(FullAccess, bytes.NewReader(export))
	if err != nil {
		h.t.Fatalf("%v", err)
	}
	return state
}

// contents lists the keys and values, and the revision.
func (h *host) contents() (pairs string, revision kv.Revision) {
	for pair := range h.machine.Store().All() {
		pairs += pair.Key + "=" + pair.Value + " "
	}
	return pairs, h.machine.Store().Revision()
}

// Whatever happens to the disk during Replace, the store afterward has either all the old data or all the new.
func TestReplaceWithFaultAtEveryOperation(t *testing.T) {
	config := Config{InOrder: true, KeepDeadlines: true}
	source := open(t, config)
	source.do(kv.PutRequest{Key: "a", Value: "new"})
	source.do(kv.PutRequest{Key: "c", Value: "new"})
	export := source.export()

	const before, after = "a=old b=old ", "a=new c=new "
	for name, inject := range map[string]func(*trial){
		"error":     func(r *trial) { r.failAt, r.isFaulty = len(r.operations)+1, true },
		"full disk": func(r *trial) { r.fill(0) },
		"power":     loseEverything,
		"kill":      func(r *trial) { r.losePower(func(n int) int { return n - 1 }); r.restart() },
	} {
		outcomes := map[string]int{}
		for delay, isInjected := 0, true; isInjected; delay++ {
			r := newTrial(located{t, fmt.Sprintf("%s after %d operations", name, delay)}, config)
			r.settle()
			r.do(kv.PutRequest{Key: "a", Value: "old"})
			r.do(kv.PutRequest{Key: "b", Value: "old"})

			result, at := ErrStopped, len(r.operations)+delay
			r.call(func(id uint64) { r.Import(id, r.load(export), ReplaceStore) }, func(_ kv.Response, err error) { result = err })
			r.runUntil(func() bool { return len(r.operations) == at || len(r.pending) == 0 })
			if isInjected = len(r.pending) > 0; isInjected {
				inject(r)
			}
			r.settle()

			r.disk.Capacity, r.failAt = 0, 0
			loseEverything(r)
			r.settle()
			got, _ := r.contents()
			mayBeOld, mayBeNew := result != nil, result == nil || MayHaveApplied(result)
			if (got != before || !mayBeOld) && (got != after || !mayBeNew) {
				r.t.Fatalf("the result is %v, and the store has %s", result, got)
			}
			outcomes[got]++
			r.abandon()
		}
		if outcomes[before] < 5 || outcomes[after] < 2 {
			t.Errorf("%s has only caused %v", name, outcomes)
		}
	}
}

// The old store and its backup share a lease. Whenever that expires, a restart must find what the clients have seen.
func TestLeaseExpiresDuringReplace(t *testing.T) {
	for delay, isDuring := 0, true; isDuring; delay++ {
		h := open(t, Config{InOrder: true, KeepDeadlines: true})
		h.do(kv.LeaseGrantRequest{ID: 7, TTL: 2})
		h.do(kv.PutRequest{Key: "leased", Lease: 7})
		h.do(kv.PutRequest{Key: "k", Value: "saved"})
		state := h.load(h.export())
		seen := h.do(kv.PutRequest{Key: "k", Value: "later"}).At()

		at := len(h.operations) + delay
		h.call(func(id uint64) { h.Import(id, state, ReplaceStore) }, func(_ kv.Response, err error) {
			if err != nil {
				t.Fatal(err)
			}
		})
		h.runUntil(func() bool { return len(h.operations) == at || len(h.pending) == 0 })
		isDuring = len(h.pending) > 0
		h.sleep(3 * time.Second)
		h.submit(kv.Get("k"), func(kv.Response, error) {})
		h.settle()
		h.do(kv.PutRequest{Key: "z"})
		want, revision := h.contents()

		h.losePower(func(int) int { return 0 })
		h.start()
		h.settle()
		if got, again := h.contents(); got != want || again != revision || got != "k=saved z= " {
			t.Fatalf("delay %d: %s at revision %d became %s at %d", delay, want, revision, got, again)
		}
		if err := mvcc.CheckInvariants(h.machine.Store()); err != nil || h.Status().Compacted <= seen+1 {
			t.Fatalf("delay %d: compacted at %d after revision %d; %v", delay, h.Status().Compacted, seen, err)
		}
	}
}
