package terminal

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// scriptedNode lets a test see the calls of a Node, and reply to them.
type scriptedNode struct {
	*Node
	t      *testing.T
	calls  []nodewire.Call
	lastID uint32
}

func newScriptedNode(t *testing.T) *scriptedNode {
	s := &scriptedNode{t: t}
	s.Node = NewNode(func(id uint32, data []byte) {
		call, err := nodewire.DecodeCall(data)
		if err != nil {
			t.Error(err)
		}
		s.calls = append(s.calls, call)
		s.lastID = id
	})
	return s
}

// expect checks the calls since the previous check.
func (s *scriptedNode) expect(want ...nodewire.Call) {
	s.t.Helper()
	synctest.Wait()
	if !slices.Equal(s.calls, want) {
		s.t.Errorf("got the calls %+v, want %+v", s.calls, want)
	}
	s.calls = nil
}

func (s *scriptedNode) reply(r nodewire.Reply) { s.Receive(s.lastID, nodewire.AppendReply(nil, r)) }

func TestResetRepeatsWritesOnlyIfOrderly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newScriptedNode(t)
		get := kv.RangeRequest{Key: "a"}
		put := kv.PutRequest{Key: "a"}
		go func() {
			if r, err := n.Do(t.Context(), get); err != nil || r.At() != 7 {
				t.Errorf("get: %v, %v", r, err)
			}
			if _, err := n.Do(t.Context(), put); !errors.Is(err, errOutcomeUnknown) {
				t.Errorf("put: %v", err)
			}
		}()
		n.expect(nodewire.Call{Kind: nodewire.Request, Request: get})

		n.Reset(false)
		n.expect(nodewire.Call{Kind: nodewire.Request, Request: get})
		n.reply(nodewire.Reply{Response: kv.RangeResponse{Header: kv.Header{Revision: 7}}})
		n.expect(nodewire.Call{Kind: nodewire.Request, Request: put})
		n.Reset(true)
		n.expect(nodewire.Call{Kind: nodewire.Request, Request: put})
		n.Reset(false)
		n.expect()
	})
}

func TestWatchResumesWithoutGap(t *testing.T) {
	created := func(at kv.Revision) watch.Response { return watch.Response{Revision: at, Created: true} }
	event := watch.Response{Revision: 9, Events: []kv.Event{{KV: kv.KeyValue{Key: "a", ModRevision: 6}}}}
	for _, c := range []struct {
		start, wantResumed kv.Revision
		responses          []watch.Response
	}{
		{0, 0, nil},
		{0, 5, []watch.Response{created(4)}},
		{2, 2, []watch.Response{created(4)}},
		{2, 7, []watch.Response{created(9), event}}, // it has not caught up with revision 9
		{2, 10, []watch.Response{created(9), event, {Revision: 9}}},
		{20, 20, []watch.Response{created(9), {Revision: 9}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newScriptedNode(t)
			from := func(start kv.Revision) watch.CreateRequest {
				return watch.CreateRequest{Key: "a", Start: start}
			}

			ctx, cancel := context.WithCancel(t.Context())
			received := 0
			go func() { _ = n.Watch(ctx, from(c.start), func(watch.Response) bool { received++; return true }) }()
			n.expect(nodewire.Call{Kind: nodewire.Watch, Watch: from(c.start)})

			for _, r := range c.responses {
				n.reply(nodewire.Reply{Watch: &r})
				n.expect(nodewire.Call{Kind: nodewire.Next})
			}

			n.Reset(false)
			n.expect(nodewire.Call{Kind: nodewire.Watch, Watch: from(c.wantResumed)})
			n.reply(nodewire.Reply{Watch: new(created(9))})
			n.expect(nodewire.Call{Kind: nodewire.Next})

			cancel()
			n.expect(nodewire.Call{Kind: nodewire.Cancel})
			if want := max(1, len(c.responses)); received != want {
				t.Errorf("%+v: got %d responses, want %d", c, received, want)
			}
		})
	}
}
