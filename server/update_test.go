package server_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/standalone"
)

// updateFixture is a node in memory, for tests of Update on the key "k".
type updateFixture struct {
	*server.Node
	t *testing.T
}

func newUpdateFixture(t *testing.T) updateFixture {
	t.Helper()
	node, err := server.Open(server.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Close() }) // nothing is kept
	return updateFixture{node, t}
}

func (f updateFixture) mustDo(request kv.Request) kv.Response {
	f.t.Helper()
	response, err := f.Do(f.t.Context(), request)
	if err != nil {
		f.t.Fatal(err)
	}
	return response
}

func (f updateFixture) get() kv.KeyValue {
	f.t.Helper()
	return f.mustDo(kv.RangeRequest{Key: "k"}).(kv.RangeResponse).KVs[0]
}

// afterTxn calls hook after each transaction, whose response is lost if that returns an error.
func (f updateFixture) afterTxn(hook func() error) {
	(*standalone.Node)(f.Node).Intercept(func(_ context.Context, r kv.Request, do func() (kv.Response, error)) (kv.Response, error) {
		response, err := do()
		if _, isTxn := r.(kv.TxnRequest); isTxn {
			if err := hook(); err != nil {
				return nil, err
			}
		}
		return response, err
	})
}

func appendX(value string, _ bool) (string, error) { return value + "x", nil }

func TestUpdatesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newUpdateFixture(t)
		var txns atomic.Int64
		f.afterTxn(func() error { txns.Add(1); return nil })
		slowly := func(value string, _ bool) (string, error) { time.Sleep(time.Second / 2); return value + "x", nil }
		impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()

		var writers sync.WaitGroup
		for range 400 {
			writers.Go(func() { _, _ = f.Update(t.Context(), "k", slowly) })
			writers.Go(func() { _, _ = f.Update(impatient, "k", slowly) })
		}
		writers.Wait()
		if got := len(f.get().Value); got != 400 || txns.Load() > 401 {
			t.Errorf("%d of 400 changes took effect, in %d transactions", got, txns.Load())
		}
	})
}

func TestUpdateCannotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newUpdateFixture(t)
		update := func(first func()) {
			first = sync.OnceFunc(first)
			_, _ = f.Update(t.Context(), "k", func(value string, _ bool) (string, error) { first(); return value + "x", nil })
		}

		go update(func() { <-t.Context().Done() })
		go func() {
			defer func() { _ = recover() }()
			update(func() { panic("on purpose") })
		}()
		synctest.Wait()
		update(func() { update(func() {}) })
		if got := f.get().Value; got != "xx" {
			t.Errorf("the value is %q", got)
		}
	})
}

// A function that takes longer than a first turn is overtaken, but not in every attempt.
func TestSlowUpdateFinishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newUpdateFixture(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		go func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				_, _ = f.Update(ctx, "k", appendX)
			}
		}()

		attempts := 0
		_, err := f.Update(ctx, "k", func(value string, _ bool) (string, error) {
			attempts++
			time.Sleep(3 * time.Second)
			return value, nil
		})
		if err != nil || attempts != 3 { // with turns of 1, 2 and 4 seconds
			t.Errorf("after %d attempts: %v", attempts, err)
		}
		cancel()
		time.Sleep(time.Second)
	})
}

// Another writer creates, deletes and again creates the key between Update's read and its write.
func TestUpdateRetriesAfterConflict(t *testing.T) {
	f := newUpdateFixture(t)
	f.mustDo(kv.LeaseGrantRequest{ID: 7, TTL: 3600})
	rivals := []kv.Request{
		kv.PutRequest{Key: "k"},
		kv.DeleteRangeRequest{Key: "k"},
		kv.PutRequest{Key: "k", Value: "rival", Lease: 7},
	}
	var seen []string
	revision, err := f.Update(t.Context(), "k", func(value string, exists bool) (string, error) {
		if len(seen) < len(rivals) {
			f.mustDo(rivals[len(seen)])
		}
		if !exists {
			value = "missing"
		}
		seen = append(seen, value)
		return value + "x", nil
	})
	if got := strings.Join(seen, ","); err != nil || got != "missing,,missing,rival" {
		t.Errorf("change received %s, and the error is %v", got, err)
	}
	if got := f.get(); got.Value != "rivalx" || got.Lease != 7 || got.ModRevision != revision {
		t.Errorf("the key is %+v after a write at revision %d", got, revision)
	}
}

func TestUpdateStopsAtErrors(t *testing.T) {
	f := newUpdateFixture(t)
	for i, unknown := range []error{kv.ErrTimeout, server.ErrStopped, context.DeadlineExceeded} {
		f.afterTxn(func() error { return unknown })
		_, err := f.Update(t.Context(), "k", appendX)
		if got := f.get().Value; !errors.Is(err, unknown) || len(got) != i+1 {
			t.Errorf("after %v: the value is %q, and the error is %v", unknown, got, err)
		}
	}
	before := f.get()
	refusal := errors.New("no")
	_, err := f.Update(t.Context(), "k", func(string, bool) (string, error) { return "", refusal })
	if !errors.Is(err, refusal) || f.get() != before {
		t.Errorf("after an error from change: the key is %+v, and the error is %v", f.get(), err)
	}
}

// The lease is for a key that Update creates, also if the old key expires while the function runs.
func TestUpdateWithLease(t *testing.T) {
	f := newUpdateFixture(t)
	for _, id := range []kv.LeaseID{1, 2, 3} {
		f.mustDo(kv.LeaseGrantRequest{ID: id, TTL: 1000})
	}
	expect := func(lease kv.LeaseID, change func(string, bool) (string, error), value string, wantLease kv.LeaseID) {
		t.Helper()
		_, err := f.Update(t.Context(), "k", change, server.WithLease(lease))
		if got := f.get(); err != nil || got.Value != value || got.Lease != wantLease {
			t.Errorf("with lease %d, the key has the value %q and lease %d: %v", lease, got.Value, got.Lease, err)
		}
	}

	expect(1, appendX, "x", 1)
	expect(2, appendX, "xx", 1)
	expect(2, func(value string, exists bool) (string, error) {
		if exists {
			f.mustDo(kv.LeaseRevokeRequest{ID: 1})
		}
		return value + "y", nil
	}, "y", 2)
	f.mustDo(kv.PutRequest{Key: "k"})
	expect(3, appendX, "x", 0)

	if _, err := f.Update(t.Context(), "new", appendX, server.WithLease(1)); !errors.Is(err, kv.ErrLeaseNotFound) {
		t.Errorf("with a revoked lease, the error is %v", err)
	}
}
