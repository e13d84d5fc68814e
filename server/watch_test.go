package server

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// A client that sends requests and reads no responses has to wait, until it reads them.
func TestUnreadResponsesStopRequests(t *testing.T) { synctest.Test(t, testUnreadResponsesStopRequests) }

func testUnreadResponsesStopRequests(t *testing.T) {
	const requests = 1000
	for name, send := range map[string]func(WatchStream){
		"refused":  func(w WatchStream) { w.Create(watch.CreateRequest{Span: kv.Span{Key: "b", End: "a"}}) },
		"created":  func(w WatchStream) { w.Create(watch.CreateRequest{Span: kv.Span{Key: "a"}}) },
		"progress": WatchStream.RequestProgress,
	} {
		w := open(t, Config{}).Watch(t.Context())
		w.Create(watch.CreateRequest{Span: kv.Span{Key: "a"}})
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
	idle, congested := n.Watch(t.Context()), n.Watch(t.Context())
	result := make(chan error)
	go func() {
		var err error
		for ; err == nil; err = congested.AwaitCapacity(t.Context()) {
			congested.Create(watch.CreateRequest{Span: kv.Span{Key: "a"}})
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

	for _, w := range []WatchStream{idle, congested, n.Watch(t.Context())} {
		for range w.Responses() {
			w.Next()
		}
		w.Close()
	}
}

// A request that races with Close leaves no watcher behind.
func TestCreateAfterClose(t *testing.T) {
	n := open(t, Config{})
	w := n.Watch(t.Context())
	w.Close()
	w.Create(watch.CreateRequest{Span: kv.Span{Key: "a"}})
	n.locked(func() {
		if n.replica.Machine().Watches().Stream(1) != nil {
			t.Error("the replica has a stream")
		}
	})
}
