package simserver

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/frontend"
)

// expectResponses waits a second, and compares the stream's new responses with want, in any order.
func expectResponses(t *testing.T, stream frontend.WatchStream, want ...string) {
	t.Helper()
	time.Sleep(time.Second)
	var got []string
	for len(stream.Responses()) > 0 {
		switch r := <-stream.Responses(); {
		case r.Created && r.Canceled:
			got = append(got, r.Reason)
		case r.Created:
			got = append(got, fmt.Sprint(r.ID, " created"))
		case r.Canceled:
			got = append(got, fmt.Sprint(r.ID, " canceled"))
		case len(r.Events) == 0:
			got = append(got, fmt.Sprint(r.ID, " progress ", r.Revision))
		default:
			got = append(got, fmt.Sprint(r.ID, " event ", r.Revision))
		}
		stream.Next()
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("responses = %q, want %q", got, want)
	}
}

var watchedKey = kv.Span{Key: "k"}

func TestWatchersShareStream(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		stream := c.Member(2).Watch(c.clientContext())
		stream.Create(watch.CreateRequest{Span: watchedKey})
		stream.Create(watch.CreateRequest{Span: watchedKey, ID: 7, NoPut: true})
		expectResponses(t, stream, "0 created", "7 created")

		stream.Create(watch.CreateRequest{Span: watchedKey, ID: 7})
		stream.Create(watch.CreateRequest{Key: "b", End: "a"})
		expectResponses(t, stream, watch.ErrDuplicateID.Error(), watch.ErrEmptyRange.Error())

		must(t, c.put(1, "k"))
		expectResponses(t, stream, "0 event 2")

		stream.Cancel(0)
		must(t, c.put(1, "k"))
		expectResponses(t, stream, "0 canceled")

		stream.Close()
		if _, open := <-stream.Responses(); open || stream.Err() != nil {
			t.Errorf("after Close: open = %t, error = %v", open, stream.Err())
		}
	})
}

func TestWatchProgress(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		stream := c.Member(2).Watch(c.clientContext())
		stream.Create(watch.CreateRequest{Span: watchedKey, ID: 1})
		stream.Create(watch.CreateRequest{Span: watchedKey, ID: 2, ProgressNotify: true})
		must(t, c.put(1, "unwatched"))
		expectResponses(t, stream, "1 created", "2 created")

		stream.RequestProgress()
		expectResponses(t, stream, "-1 progress 2")

		// A watcher is notified only after a whole interval without events.
		stream.Tick()
		expectResponses(t, stream)
		stream.Tick()
		expectResponses(t, stream, "2 progress 2")
	})
}

func TestSlowReaderMissesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		stream := c.Member(2).Watch(c.clientContext())
		stream.Create(watch.CreateRequest{Span: watchedKey})
		expectResponses(t, stream, "0 created")
		const last = 48 // more than the channel holds
		for range last - 1 {
			must(t, c.put(1, "k"))
			time.Sleep(time.Second)
		}

		for want := kv.Revision(2); want <= last; want++ {
			if r := <-stream.Responses(); r.Revision != want || len(r.Events) != 1 {
				t.Fatalf("response = %+v, want the event of revision %d", r, want)
			}
			stream.Next()
		}
	})
}

// receive returns the stream's next response.
func receive(stream frontend.WatchStream) watch.Response {
	defer stream.Next()
	return <-stream.Responses()
}

// Clients that choose no IDs can match responses to their requests only by the order.
func TestWatchersAreAnnouncedInOrder(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		stream := c.Member(2).Watch(c.clientContext())
		const keys = "zyx-wvu-tsrqponm"
		for _, key := range keys {
			r := watch.CreateRequest{Key: string(key)}
			if key == '-' {
				r.End = "!" // invalid
			}
			stream.Create(r)
		}

		stream.Cancel(0)
		stream.RequestProgress()
		var others []string
		for next, i := watch.ID(0), 0; i < len(keys) || len(others) < 2; {
			switch r := receive(stream); {
			case !r.Created:
				others = append(others, fmt.Sprint(r.ID, r.Canceled, next > 0))
			case r.Canceled != (keys[i] == '-') || (!r.Canceled && r.ID != next):
				t.Fatalf("response %d is %+v", i, r)
			default:
				i++
				if !r.Canceled {
					next++
				}
			}
		}
		if want := []string{"0 true true", "-1 false true"}; !slices.Equal(others, want) {
			t.Errorf("other responses: %q, want %q", others, want)
		}

		must(t, c.put(1, "y"))
		if r := receive(stream); r.ID != 1 || len(r.Events) != 1 {
			t.Errorf("response = %+v, want an event for watcher 1", r)
		}
	})
}

// Revisions never decrease on a stream whose watchers are up to date. That includes progress notifications, from which
// clients resume.
func TestStreamKeepsOrderOfRevisions(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		stream := c.Member(2).Watch(c.clientContext())
		const keys, rounds = "abcde", 20
		for _, key := range keys {
			stream.Create(watch.CreateRequest{Key: string(key)})
			receive(stream)
		}

		var writer sync.WaitGroup
		defer writer.Wait()
		writer.Go(func() {
			for range rounds {
				for _, key := range keys {
					c.start(1, kv.PutRequest{Key: string(key)})
					time.Sleep(2 * time.Millisecond)
				}
				stream.RequestProgress()
				time.Sleep(3 * time.Millisecond)
			}
		})

		for last, done := kv.Revision(1), false; !done; {
			r := receive(stream)
			for _, e := range r.Events {
				if last++; e.KV.ModRevision != last {
					t.Fatalf("revision %d follows %d", e.KV.ModRevision, last-1)
				}
			}
			if len(r.Events) == 0 && r.Revision != last {
				t.Fatalf("progress %d follows revision %d", r.Revision, last)
			}
			if last == kv.Revision(1+rounds*len(keys)) {
				done = len(r.Events) == 0
				stream.RequestProgress()
			}
		}
	})
}

func TestWatchFragments(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		all := kv.Span{Key: "a", End: "z"}
		for _, key := range "abc" {
			<-c.start(1, kv.PutRequest{Key: string(key), Value: strings.Repeat("x", 900_000)})
		}

		for fragment, want := range map[bool]string{false: "3 false ", true: "2 true 1 false "} {
			stream := c.Member(1).Watch(c.clientContext())
			stream.Create(watch.CreateRequest{Span: all, PrevKV: true, Fragment: fragment})
			receive(stream)
			defer func() {
				got := ""
				for more := true; more; {
					r := receive(stream)
					got += fmt.Sprint(len(r.Events), r.Fragment, " ")
					more = r.Fragment
				}
				if got != want {
					t.Errorf("fragment %t: %q, want %q", fragment, got, want)
				}
			}()
		}
		<-c.start(1, kv.DeleteRangeRequest{Span: all})
	})
}

// The goroutines that wait for one event must not wake in the same instant, because their order would be random.
func TestWatchersOfOneEventWakeApart(t *testing.T) {
	withEtcdTiming(t, func(t *testing.T, c testCluster) {
		times := make(chan time.Time, 4)
		for range 2 {
			stream := c.Member(2).Watch(c.clientContext())
			for range 2 {
				stream.Create(watch.CreateRequest{Span: watchedKey})
				receive(stream)
			}
			go func() {
				for range 2 {
					receive(stream)
					times <- time.Now()
				}
			}()
		}

		must(t, c.put(1, "k"))
		if seen := (map[time.Time]bool{<-times: true, <-times: true, <-times: true, <-times: true}); len(seen) != 4 {
			t.Errorf("four responses arrived at %v", seen)
		}
	})
}
