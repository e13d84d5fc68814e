package main

import (
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/codec"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// testHost drives a session with a store in memory. The tests of the npm package cover those with files.
type testHost struct {
	*session
	t       *testing.T
	replies map[uint32][]nodewire.Reply
}

func newTestHost(t *testing.T) *testHost {
	// These are the options of a store in memory that keeps all history.
	c := codec.NewEncoder(nil)
	c.Text(new(""))
	for _, field := range []int{0, 0, 1 << 20, 0, 1, 0, 0} {
		c.Int(&field)
	}

	h := &testHost{t: t, replies: map[uint32][]nodewire.Reply{}}
	h.session = newSession(h, decodeOptions(c.Bytes()))
	h.settle()
	if r := h.take(lifecycleID, 1)[0]; r.Err != nil {
		t.Fatal(r.Err)
	}
	return h
}

func (h *testHost) reply(id uint32, message []byte) {
	r, err := nodewire.DecodeReply(message)
	if err != nil {
		h.t.Fatal(err)
	}
	h.replies[id] = append(h.replies[id], r)
}

func (h *testHost) operate(core.Lane, []byte) { h.t.Fatal("a store in memory has used the disk") }

func (h *testHost) call(id uint32, c nodewire.Call) { h.receive(id, nodewire.AppendCall(nil, c)) }

func (h *testHost) request(id uint32, r kv.Request) {
	h.call(id, nodewire.Call{Kind: nodewire.Request, Request: r})
}

// settle does all that the session asks for without a delay.
func (h *testHost) settle() {
	for {
		switch {
		case h.canStartJob():
			h.startJobs()
		case h.wakeDelay == 0:
			h.wake()
		default:
			return
		}
	}
}

// take returns the new replies to a call, and checks their number.
func (h *testHost) take(id uint32, want int) []nodewire.Reply {
	h.t.Helper()
	replies := h.replies[id]
	delete(h.replies, id)
	if len(replies) != want {
		h.t.Fatalf("call %d has %d replies, want %d: %+v", id, len(replies), want, replies)
	}
	return replies
}

func TestReadsAreImmediateAndWritesShareACommit(t *testing.T) {
	h := newTestHost(t)
	h.request(1, kv.PutRequest{Key: "a"})
	h.request(2, kv.PutRequest{Key: "b"})
	h.request(3, kv.RangeRequest{Key: "a"})
	if r := h.take(3, 1)[0]; r.Response.At() != 1 {
		t.Errorf("a read has seen a write before its commit: %+v", r)
	}

	h.take(1, 0)
	h.startJobs()
	if a, b := h.take(1, 1)[0].Response.At(), h.take(2, 1)[0].Response.At(); a != 2 || b != 3 {
		t.Errorf("the writes have the revisions %d and %d", a, b)
	}
}

func TestWatchStaysWithinItsWindow(t *testing.T) {
	h := newTestHost(t)
	h.call(1, nodewire.Call{Kind: nodewire.Watch, Watch: watch.CreateRequest{Key: "a"}})
	h.take(1, 1)
	for range 3 { // two more than there are responses
		h.call(1, nodewire.Call{Kind: nodewire.Next})
	}

	for i := range 2 * nodewire.WatchWindow {
		h.request(2, kv.PutRequest{Key: "a", Value: strconv.Itoa(i)})
		h.settle()
	}
	h.take(1, nodewire.WatchWindow)
	h.call(1, nodewire.Call{Kind: nodewire.Next})
	h.take(1, 1)

	h.call(1, nodewire.Call{Kind: nodewire.Cancel})
	h.call(1, nodewire.Call{Kind: nodewire.Next})
	if r := h.take(1, 1)[0]; r != (nodewire.Reply{}) {
		t.Errorf("a canceled watch ends with %+v", r)
	}
}

func TestQuietWatchHearsOfProgressBeforeACompaction(t *testing.T) {
	h := newTestHost(t)
	h.call(1, nodewire.Call{Kind: nodewire.Watch, Watch: watch.CreateRequest{Key: "quiet"}})
	h.request(2, kv.PutRequest{Key: "a"})
	h.request(3, kv.PutRequest{Key: "a"})
	h.settle()
	h.take(1, 1)

	h.request(4, kv.CompactRequest{Revision: 3})
	if r := h.take(1, 1)[0].Watch; r.Revision != 3 || len(r.Events) > 0 {
		t.Errorf("got %v, want progress up to revision 3", r)
	}
	h.settle()

	h.call(5, nodewire.Call{Kind: nodewire.Watch, Watch: watch.CreateRequest{Key: "a", Start: 2}})
	h.settle()
	if e := h.take(5, 2)[1].Err; e == nil || e.Code != nodewire.Compacted || e.Compacted != 3 {
		t.Errorf("a watch of compacted events ends with %+v", e)
	}
}

// A client resumes after the revision of a response without events, so that mustn't pass those that it has yet to get.
func TestWatchOfOldEventsSkipsOnlyLocks(t *testing.T) {
	h := newTestHost(t)
	const numLocks = 2000 // more than fit in one response
	for i := range numLocks {
		h.request(1, kv.PutRequest{Key: lockPrefix + strconv.Itoa(i)})
	}
	h.request(1, kv.PutRequest{Key: "data"})
	h.settle()

	h.call(2, nodewire.Call{Kind: nodewire.Watch, Watch: watch.CreateRequest{Span: kv.Prefix(""), Start: 1}})
	h.settle()
	responses := h.replies[2][1:]
	first, last := responses[0].Watch, responses[len(responses)-1].Watch
	if len(first.Events) > 0 || first.Revision >= last.Revision || len(last.Events) != 1 {
		t.Errorf("the first response is %v, and the last %v", first, last)
	}
}

func TestRefusalsAndClose(t *testing.T) {
	h := newTestHost(t)
	h.receive(1, []byte{0xff})
	h.request(2, kv.PutRequest{Key: "a", Lease: 7})
	h.request(3, kv.PutRequest{Key: "a", Value: strings.Repeat("x", 1<<20)})
	h.settle()
	for id, want := range map[uint32]nodewire.Code{1: nodewire.Refused, 2: nodewire.LeaseNotFound, 3: nodewire.NoSpace} {
		if e := h.take(id, 1)[0].Err; e == nil || e.Code != want {
			t.Errorf("call %d: got %+v, want the code %d", id, e, want)
		}
	}

	h.request(4, kv.DeleteRangeRequest{Key: "a"})
	h.call(lifecycleID, nodewire.Call{Kind: nodewire.Close})
	h.settle()
	h.take(4, 0)
	if r := h.take(lifecycleID, 1)[0]; r.Err != nil {
		t.Error(r.Err)
	}
}
