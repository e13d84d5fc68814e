package standalone

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/frontend"
)

// A client that sends requests and reads no responses has to wait, until it reads them.
func TestUnreadResponsesStopRequests(t *testing.T) { synctest.Test(t, testUnreadResponsesStopRequests) }

func testUnreadResponsesStopRequests(t *testing.T) {
	const requests = 1000
	for name, send := range map[string]func(frontend.WatchStream){
		"refused":  func(w frontend.WatchStream) { w.Create(watch.CreateRequest{Key: "b", End: "a"}) },
		"created":  func(w frontend.WatchStream) { w.Create(watch.CreateRequest{Key: "a"}) },
		"progress": frontend.WatchStream.RequestProgress,
	} {
		w := open(t, Config{}).openStream(t.Context())
		w.Create(watch.CreateRequest{Key: "a"})
		sent := make(chan struct{}, requests)
		go func() {
			for len(sent) < requests && w.AwaitCapacity(t.Context()) == nil {
				sent <- struct{}{}
				send(w)
			}
		}()

		synctest.Wait()
		if len(sent) > 200 {
			t.Errorf("%s: %d requests were accepted", name, len(sent))
		}

		for range 1 + requests {
			<-w.Responses()
			w.Next()
		}
		w.Close()
	}
}

// Closing the node ends its streams, and those opened later.
func TestCloseEndsWatches(t *testing.T) { synctest.Test(t, testCloseEndsWatches) }

func testCloseEndsWatches(t *testing.T) {
	n := open(t, Config{})
	idle, congested := n.OpenStream(t.Context()), n.OpenStream(t.Context())
	result := make(chan error)
	go func() {
		var err error
		for ; err == nil; err = congested.AwaitCapacity(t.Context()) {
			congested.Create(watch.CreateRequest{Key: "a"})
		}
		result <- err
	}()

	synctest.Wait()
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-result; !errors.Is(err, ErrStopped) {
		t.Errorf("AwaitCapacity returned %v", err)
	}

	for _, w := range []frontend.WatchStream{idle, congested, n.OpenStream(t.Context())} {
		for range w.Responses() {
			w.Next()
		}
		w.Close()
	}
}

// A request that races with Close leaves no watcher behind.
func TestCreateAfterClose(t *testing.T) {
	n := open(t, Config{})
	w := n.OpenStream(t.Context())
	w.Close()
	w.Create(watch.CreateRequest{Key: "a"})
	n.input(func(c *core.Core) {
		if c.Watches().Stream(1) != nil {
			t.Error("the core has a stream")
		}
	})
}

func TestWatchEnds(t *testing.T) {
	for _, want := range []error{context.DeadlineExceeded, ErrStopped} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if errors.Is(want, ErrStopped) {
				time.AfterFunc(time.Second, func() { _ = n.Close() })
			}
			events := n.Watch(ctx, watch.CreateRequest{Span: kv.Prefix("")})
			put(t, n, "k", "")

			var errs []error
			for _, err := range events {
				if errs = append(errs, err); len(errs) < 100 {
					put(t, n, "k", "")
				}
			}
			if len(errs) != 101 || !errors.Is(errs[100], want) || len(n.streams) > 0 {
				t.Errorf("the loop got %v, and has left %d streams", errs, len(n.streams))
			}
		})
	}
}

// Each transaction changes two watched keys, which don't fit into one fragment, and then a key that is not watched. The
// watch is ended at the first event of the second revision.
func TestWatchEndsBetweenRevisions(t *testing.T) {
	for _, want := range []error{context.Canceled, ErrStopped} {
		n := open(t, Config{Limits: Limits{Limits: kv.Limits{RequestBytes: 4 << 20}}})
		large := strings.Repeat("v", watch.FragmentBytes*2/3)
		for _, value := range []string{"", large, ""} {
			mustDo(t, n, kv.TxnRequest{Success: []kv.Request{
				kv.PutRequest{Key: "a1", Value: value}, kv.PutRequest{Key: "a2", Value: value}, kv.PutRequest{Key: "b"},
			}})
		}

		ctx, cancel := context.WithCancel(t.Context())
		end := map[error]func(){context.Canceled: cancel, ErrStopped: func() { _ = n.Close() }}[want]
		var got []string
		for e, err := range n.Watch(ctx, watch.CreateRequest{Span: kv.Prefix("a"), Start: 2, Fragment: true}) {
			if err != nil {
				got = append(got, err.Error())
				continue
			}
			got = append(got, fmt.Sprintf("%s@%d %t", e.KV.Key, e.KV.ModRevision, e.EndsRevision))
			if e.KV.ModRevision == 3 {
				end()
			}
		}
		cancel()

		if !slices.Equal(got, []string{"a1@2 false", "a2@2 true", "a1@3 false", "a2@3 true", want.Error()}) {
			t.Errorf("the loop got %q", got)
		}
	}
}
