package server_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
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
	return f.mustDo(kv.RangeRequest{Span: kv.Span{Key: "k"}}).(kv.RangeResponse).KVs[0]
}

func appendX(value string, _ bool) (string, error) { return value + "x", nil }

func TestUpdateLosesNoChange(t *testing.T) {
	f := newUpdateFixture(t)
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for range 25 {
				if _, err := server.Update(t.Context(), f, "k", appendX); err != nil {
					t.Error(err)
				}
			}
		})
	}

	writers.Wait()
	if got := f.get().Value; got != strings.Repeat("x", 200) {
		t.Errorf("%d of 200 changes took effect", len(got))
	}
}

// Another writer creates, deletes and again creates the key between Update's read and its write.
func TestUpdateRetriesAfterConflict(t *testing.T) {
	f := newUpdateFixture(t)
	f.mustDo(kv.LeaseGrantRequest{ID: 7, TTL: 3600})
	rivals := []kv.Request{
		kv.PutRequest{Key: "k"},
		kv.DeleteRangeRequest{Span: kv.Span{Key: "k"}},
		kv.PutRequest{Key: "k", Value: "rival", Lease: 7},
	}
	var seen []string
	revision, err := server.Update(t.Context(), f, "k", func(value string, exists bool) (string, error) {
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

// lostResponse is a backend whose first transaction takes effect, but fails with err.
type lostResponse struct {
	server.Backend
	err error
}

func (b *lostResponse) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	response, err := b.Backend.Do(ctx, request)
	if _, isTxn := request.(kv.TxnRequest); isTxn && b.err != nil {
		response, err, b.err = nil, b.err, nil
	}
	return response, err
}

func TestUpdateStopsAtErrors(t *testing.T) {
	f := newUpdateFixture(t)
	for i, unknown := range []error{kv.ErrTimeout, server.ErrStopped, context.DeadlineExceeded} {
		_, err := server.Update(t.Context(), &lostResponse{f, unknown}, "k", appendX)
		if got := f.get().Value; !errors.Is(err, unknown) || len(got) != i+1 {
			t.Errorf("after %v: the value is %q, and the error is %v", unknown, got, err)
		}
	}
	before, refusal := f.get(), errors.New("no")
	_, err := server.Update(t.Context(), f, "k", func(string, bool) (string, error) { return "", refusal })
	if !errors.Is(err, refusal) || f.get() != before {
		t.Errorf("after an error from change: the key is %+v, and the error is %v", f.get(), err)
	}
}
