package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// withWatchers adds clients that watch: all keys from the start; one key from then on, slowly; and
// all keys with their previous values.
func withWatchers(c Config, timeout unit.Time) Config {
	for _, x := range []Client{
		{Name: "all", Watch: &action.Watch{Span: kv.Prefix(""), Start: 1, RequireLeader: true}},
		{Name: "slow", Watch: &action.Watch{Key: "k0", Window: 1}, Think: unit.Range{Min: 50 * unit.Millisecond, Max: 300 * unit.Millisecond}},
		{Name: "prev", Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1, PrevKV: true, Progress: true}},
	} {
		x.Timeout = timeout
		c.Clients = append(c.Clients, x)
	}
	return c
}

// receivedEvents returns what a client has received on all its streams.
func receivedEvents(w *World, client int) (events []kv.Event, compactions int) {
	for _, d := range w.Record().Deliveries().Slice() {
		if d.Client == client {
			events = append(events, d.Response.Events...)
		}
		if d.Client == client && d.Response.CompactRevision != 0 {
			compactions++
		}
	}
	return events, compactions
}

// eventsOf returns the events that a watch covers, from one revision until another.
func eventsOf(t interface{ Fatal(...any) }, store *mvcc.Store, x *action.Watch, from, until kv.Revision) (events []kv.Event) {
	revisions, err := store.Events(max(from, 1))
	if err != nil {
		t.Fatal(err)
	}

	for revision, list := range revisions {
		if revision > until {
			break
		}
		for _, e := range list {
			if !x.Contains(e.KV.Key) {
				continue
			}
			if !x.PrevKV {
				e.Prev = nil
			}
			events = append(events, e)
		}
	}
	return events
}

// formatEvents returns events as text, for comparisons.
func formatEvents(events []kv.Event) (all []string) {
	for _, e := range events {
		all = append(all, watch.Response{Events: []kv.Event{e}}.String())
	}
	return all
}

// firstWatchedRevision returns the first revision whose events a client must receive: the one after the
// revision at which its first stream was created.
func firstWatchedRevision(w *World, client int, x *action.Watch) kv.Revision {
	for _, d := range w.Record().Deliveries().Slice() {
		if d.Client == client && x.Start == 0 {
			return d.Response.Revision + 1
		}
	}
	return x.Start
}

func checkWatchers(t simtestutil.T, w *World) {
	for i := range w.Config().Clients {
		x := w.Config().Clients[i].Watch
		if x == nil {
			continue
		}
		got, _ := receivedEvents(w, i)
		store := w.CommittedStore()
		want := formatEvents(eventsOf(t, store, x, firstWatchedRevision(w, i, x), store.Revision()))
		if !slices.Equal(formatEvents(got), want) {
			t.Errorf("client %s received\n%v\nwant\n%v", w.Config().Clients[i].Name, formatEvents(got), want)
		}
	}
}

// Watching clients always receive all events, in order, once. Their streams break, and clones
// behave the same.
func TestWatchers(t *testing.T) {
	streams := map[trace.Cause]int{}
	rapid.Check(t, func(t *rapid.T) {
		c := withWatchers(generate.CrashConfig(simtestutil.RapidRand(t)), 700*unit.Millisecond)
		c.Options.NoOp = true // the last events must come without another request
		w := simtestutil.NewWorld(t, c)
		half := unit.Time(rapid.Int64Range(0, int64(generate.FaultPeriod)).Draw(t, "half"))
		w.RunUntil(half)
		clone := w.Clone()
		missing := "?"
		for at := generate.FaultPeriod; at <= generate.FaultPeriod+60*unit.Second && missing != "" && w.Violation() == nil; at += unit.Second {
			w.RunUntil(at)
			missing = whyNotConverged(w)
		}
		if w.Violation() != nil || missing != "" {
			t.Fatal(w.Violation(), missing)
		}

		w.RunUntil(w.Now() + 20*unit.Second) // the slow client
		checkWatchers(t, w)
		clone.RunUntil(w.Now())
		if clone.Hash() != w.Hash() || clone.Record().Deliveries().Len() != w.Record().Deliveries().Len() {
			t.Errorf("the clone of %d ns diverged", half)
		}

		for _, s := range w.Record().Streams().Slice() {
			streams[s.Cause]++
		}
	})

	for _, cause := range []trace.Cause{trace.NoCause, trace.CauseDown, trace.CauseConnection} {
		if streams[cause] == 0 {
			t.Errorf("no stream ended because %s", cause.Describe("S1"))
		}
	}
}

// A stream without events stays open. Only a client that requests progress notifications notices
// that its member has hung.
func TestIdleStream(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{
		{Name: "waits", Endpoint: 2, Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix("")}},
		{Name: "polls", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix(""), Progress: true}},
	}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if n := w.Record().Streams().Len(); n != 2 {
		t.Errorf("%d streams", n)
	}
	if n := w.Record().Deliveries().Len(); n < 15 {
		t.Errorf("%d responses are received", n)
	}

	member := w.Inspector().Client(1).Member
	if err := w.Do(action.Pause{Member: action.Target(member)}); err != nil {
		t.Fatal(err)
	}
	if err := w.Do(action.Pause{Member: 2}); err != nil {
		t.Fatal(err)
	}

	w.Run(3 * unit.Second)
	for _, s := range w.Record().Streams().Slice()[:2] {
		if closed := s.Closed != 0; closed != (s.Name == "polls") || (closed && s.Cause != trace.CauseTimeout) {
			t.Errorf("%+v", s)
		}
	}
}

// A client that resumes after a pause processes the responses that have arrived before it times out its stream.
func TestIdleStreamAfterPause(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "w", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix(""), Progress: true}}}
	c.Schedule = []action.Scheduled{{At: 1200 * unit.Millisecond, Action: action.PauseClient{Client: "w", For: 5 * unit.Second}}}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if n := w.Record().Streams().Len(); n != 1 {
		t.Errorf("%d streams", n)
	}
}

// After a compaction error, a client reads the keys and resumes its watch right after the revision of that read.
func TestWatchCompacted(t *testing.T) {
	w := simtestutil.NewWorld(t, simtestutil.CompactedWatchConfig())
	w.RunUntil(10 * unit.Second)
	events, compactions := receivedEvents(w, 1)
	if compactions != 1 {
		t.Fatalf("%d compactions were reported", compactions)
	}

	var read record.Op
	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); op.Client == 1 {
			read = op
		}
	}

	last := w.Record().Streams().Slice()[w.Record().Streams().Len()-1]
	if read.Response == nil || last.Create.Start != read.Response.At()+1 || last.Next != last.Create.Start {
		t.Errorf("it reads %+v, and continues with %+v", read, last)
	}
	if end := events[len(events)-1]; end.KV.Value != "last" {
		t.Errorf("the last event is %v", end)
	}
	if p := linearize.FirstViolated(guarantee.Check(w.Record().GuaranteeInput(w.Record().LogicalTime() + 1))); p != nil {
		t.Error(p)
	}
}

// The messages of watch streams are visible in flight.
func TestStreamsInFlight(t *testing.T) {
	w := simtestutil.NewWorld(t, withWatchers(goldenConfig(), 700*unit.Millisecond))
	var there, back int
	for w.Now() < 4*unit.Second {
		w.Step()
		seen := map[int64]bool{}
		for _, f := range w.Inspector().InFlight() {
			if seen[f.ID] {
				t.Fatalf("two messages with id %d", f.ID)
			}
			seen[f.ID] = true
			if (f.Stream != 0) != (f.Message == nil && f.Op < 0) {
				t.Fatalf("%+v", f)
			}

			switch {
			case f.Stream == 0:
			case f.From == 0:
				there++
			default:
				back++
			}
		}
	}
	if there == 0 || back == 0 {
		t.Errorf("%d messages to members, %d to clients", there, back)
	}
}

// A manual client watches the requested keys at the requested member until the next request. It
// stays with a member that has no events.
func TestManualWatch(t *testing.T) {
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

	w := simtestutil.NewWorld(t, c)
	w.RunUntil(10 * unit.Second)
	var received []string
	for _, d := range w.Record().Deliveries().Slice() {
		for _, e := range d.Response.Events {
			received = append(received, raft.Name(d.Member)+" "+e.KV.Key)
		}
	}
	if got := strings.Join(received, ", "); got != "S2 a, S2 a, S3 b" || w.Record().Streams().Len() != 2 {
		t.Errorf("received %s on %d streams", got, w.Record().Streams().Len())
	}
	if s := w.Record().Streams().At(0); s.Cause != trace.CauseReplaced {
		t.Errorf("the first one ends because of %v", s.Cause)
	}
}

// A client that requires a leader leaves an isolated member. Other clients receive nothing there until the partition
// heals.
func TestRequireLeader(t *testing.T) {
	c := DefaultConfig(3)
	keys := kv.Span{Key: "k"}
	c.Clients = []Client{
		{Name: "you", Manual: true, Timeout: unit.Second},
		{Name: "careful", Watch: &action.Watch{Span: keys, RequireLeader: true}, Timeout: unit.Second},
	}
	w := simtestutil.NewWorld(t, c)
	w.RunUntil(unit.Second)
	isolated := w.Record().Streams().Slice()[w.Inspector().Client(1).Stream-1].Member
	do := func(a action.Action) {
		if err := w.Do(a); err != nil {
			t.Fatal(err)
		}
		w.Run(2 * unit.Second)
	}

	received := func() (at []string) {
		for _, d := range w.Record().Deliveries().Slice() {
			if len(d.Response.Events) > 0 {
				at = append(at, fmt.Sprintf("%s from S%d", w.Config().Clients[d.Client].Name, d.Member))
			}
		}
		return at
	}

	do(action.StartWatch{Client: "you", Member: action.Target(isolated), Watch: action.Watch{Span: keys}})
	do(action.Partition{A: []action.Target{action.Target(isolated)}})
	do(action.Invoke{Client: "you", Member: action.Leader, Request: kv.PutRequest{Key: "k"}})
	if at := received(); len(at) != 1 || at[0] == fmt.Sprintf("careful from S%d", isolated) || !strings.HasPrefix(at[0], "careful") {
		t.Errorf("while S%d is isolated: %v", isolated, at)
	}

	do(action.Heal{})
	if at := received(); len(at) != 2 || at[1] != fmt.Sprintf("you from S%d", isolated) {
		t.Errorf("after that: %v", at)
	}
}
