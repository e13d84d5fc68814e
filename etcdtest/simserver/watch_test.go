package simserver

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
)

// expectResponses waits a second, and compares the stream's new responses with want, in any order.
func expectResponses(t *testing.T, stream server.WatchStream, want ...string) {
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
		stream.Create(watch.CreateRequest{Span: kv.Span{Key: "b", End: "a"}})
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
