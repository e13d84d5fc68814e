package api

import (
	"bytes"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Events that are encoded directly give the same bytes as etcd's messages.
func TestWatchResponseEncoding(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := watch.Response{ID: rapid.Make[watch.ID]().Draw(t, "id"), Fragment: rapid.Bool().Draw(t, "fragment")}
		head := WatchToWire(r)
		r.Events = rapid.SliceOf(rapid.Make[kv.Event]()).Draw(t, "events")
		for i := range r.Events {
			r.Events[i].Kind = rapid.SampledFrom([]kv.EventKind{kv.EventPut, kv.EventDelete}).Draw(t, "kind")
		}

		encode := func(message any) []byte {
			r := newResponse(message)
			data := make([]byte, r.size)
			if err := r.marshalTo(data); err != nil {
				t.Fatal(err)
			}
			return data
		}

		direct := watchResponse{new(sync.Mutex), encode(head), r.Events}
		if got, want := encode(direct), encode(WatchToWire(r)); !bytes.Equal(got, want) {
			t.Fatalf("got  %x\nwant %x", got, want)
		}
	})
}
