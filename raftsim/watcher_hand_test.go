package raftsim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A manual client watches the requested keys at the requested member until the next request. It
// stays with a member that has no events.
func TestWatchByHand(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: 500 * unit.Millisecond}}
	watch := func(member action.Target, key string, start kv.Revision) action.Action {
		return action.StartWatch{Client: "you", Member: member, Watch: action.Watch{Span: kv.Span{Key: key}, Start: start}}
	}
	put := func(key string) action.Action {
		return action.Invoke{Client: "you", Member: action.Leader, Request: kv.PutRequest{Key: key, Value: "v"}}
	}
	for i, a := range []action.Action{put("a"), watch(2, "a", 1), put("a"), watch(3, "b", 0), put("a"), put("b")} {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Second * unit.Time(i+1), Action: a})
	}
	w := newWorld(t, c)
	w.RunUntil(10 * unit.Second)
	var heard []string
	for _, d := range w.Record().Deliveries().Slice() {
		for _, e := range d.Response.Events {
			heard = append(heard, raft.Name(d.Member)+" "+e.KV.Key)
		}
	}
	if got := strings.Join(heard, ", "); got != "S2 a, S2 a, S3 b" || w.Record().Streams().Len() != 2 {
		t.Errorf("heard %s on %d streams", got, w.Record().Streams().Len())
	}
	if s := w.Record().Streams().Slice()[0]; s.Cause != trace.CauseReplaced {
		t.Errorf("the first one ends because of %v", s.Cause)
	}
}

func TestStartWatchValidates(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}, {Name: "a", Workload: &putter{key: "n"}, Timeout: unit.Second}}
	for _, test := range []struct {
		a    action.StartWatch
		want string
	}{
		{action.StartWatch{Client: "me", Member: 1, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "does not exist"},
		{action.StartWatch{Client: "a", Member: 1, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "only a manual client can start or end a watch"},
		{action.StartWatch{Client: "you", Member: 4, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "S4 does not exist"},
		{action.StartWatch{Client: "you", Member: 1}, "contains no key"},
	} {
		c.Schedule = []action.Scheduled{{At: 1, Action: test.a}}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v: %v; want %s", test.a, err, test.want)
		}
	}
}

// A client that requires a leader leaves a member that is cut off. Another one hears nothing there
// until the cut heals.
func TestRequireLeader(t *testing.T) {
	c := DefaultConfig(3)
	keys := kv.Span{Key: "k"}
	c.Clients = []Client{
		{Name: "you", Manual: true, Timeout: unit.Second},
		{Name: "careful", Watch: &action.Watch{Span: keys, RequireLeader: true}, Timeout: unit.Second},
	}
	w := newWorld(t, c)
	w.RunUntil(unit.Second)
	cut := w.Record().Streams().Slice()[w.clients[1].watcher.stream-1].Member
	do := func(a action.Action) {
		if err := w.Do(a); err != nil {
			t.Fatal(err)
		}
		w.Run(2 * unit.Second)
	}
	heard := func() (at []string) {
		for _, d := range w.Record().Deliveries().Slice() {
			if len(d.Response.Events) > 0 {
				at = append(at, fmt.Sprintf("%s from S%d", w.Config().Clients[d.Client].Name, d.Member))
			}
		}
		return at
	}
	do(action.StartWatch{Client: "you", Member: action.Target(cut), Watch: action.Watch{Span: keys}})
	do(action.Partition{A: []action.Target{action.Target(cut)}})
	do(action.Invoke{Client: "you", Member: action.Leader, Request: kv.PutRequest{Key: "k"}})
	if at := heard(); len(at) != 1 || at[0] == fmt.Sprintf("careful from S%d", cut) || !strings.HasPrefix(at[0], "careful") {
		t.Errorf("while S%d is cut off: %v", cut, at)
	}
	do(action.Heal{})
	if at := heard(); len(at) != 2 || at[1] != fmt.Sprintf("you from S%d", cut) {
		t.Errorf("after that: %v", at)
	}
}
