package raftsim

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// watching adds clients that watch: all keys from the start; one key from then on, slowly; and
// all keys with their previous values.
func watching(c Config, timeout unit.Time) Config {
	for _, x := range []Client{
		{Name: "all", Watch: &action.Watch{Span: kv.Prefix(""), Start: 1, RequireLeader: true}},
		{Name: "slow", Watch: &action.Watch{Span: kv.Span{Key: "k0"}, Window: 1}, Think: unit.Range{Min: 50 * unit.Millisecond, Max: 300 * unit.Millisecond}},
		{Name: "prev", Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1, PrevKV: true, Progress: true}},
	} {
		x.Timeout = timeout
		c.Clients = append(c.Clients, x)
	}
	return c
}

// heard returns what a client has received on all its streams.
func heard(w *World, client int) (events []kv.Event, compactions int) {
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

// words returns events as text, for comparisons.
func words(events []kv.Event) (all []string) {
	for _, e := range events {
		all = append(all, watch.Response{Events: []kv.Event{e}}.String())
	}
	return all
}

// firstHeard returns the first revision whose events a client must receive: the one after the
// revision at which its first stream was created.
func firstHeard(w *World, client int, x *action.Watch) kv.Revision {
	for _, d := range w.Record().Deliveries().Slice() {
		if d.Client == client && x.Start == 0 {
			return d.Response.Revision + 1
		}
	}
	return x.Start
}

func checkWatchers(t interface {
	Fatal(...any)
	Errorf(string, ...any)
}, w *World,
) {
	for i := range w.config.Clients {
		x := w.config.Clients[i].Watch
		if x == nil {
			continue
		}
		got, _ := heard(w, i)
		store := w.CommittedStore()
		want := words(eventsOf(t, store, x, firstHeard(w, i, x), store.Revision()))
		if !slices.Equal(words(got), want) {
			t.Errorf("client %s heard\n%v\nwant\n%v", w.config.Clients[i].Name, words(got), want)
		}
	}
}

// Watching clients always receive all events, in order, once. Their streams break, and clones
// behave the same.
func TestWatchers(t *testing.T) {
	streams := map[trace.Cause]int{}
	rapid.Check(t, func(t *rapid.T) {
		c := watching(roughConfig(rapidDice(t)), 700*unit.Millisecond)
		c.Options.NoOp = true // the last events must come without another request
		w := newWorld(t, c)
		half := unit.Time(rapid.Int64Range(0, int64(rough)).Draw(t, "half"))
		w.RunUntil(half)
		clone := w.Clone()
		missing := "?"
		for at := rough; at <= rough+60*unit.Second && missing != "" && w.violation == nil; at += unit.Second {
			w.RunUntil(at)
			missing = unsettled(w)
		}
		if w.violation != nil || missing != "" {
			t.Fatal(w.violation, missing)
		}
		w.RunUntil(w.Now() + 20*unit.Second) // the slow client
		checkWatchers(t, w)
		clone.RunUntil(w.Now())
		if clone.Hash() != w.Hash() || clone.Record().Deliveries().Len() != w.Record().Deliveries().Len() {
			t.Errorf("the clone of %d ns went another way", half)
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
func TestSilence(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{
		{Name: "waits", Endpoint: 2, Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix("")}},
		{Name: "asks", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix(""), Progress: true}},
	}
	w := newWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if n := w.Record().Streams().Len(); n != 2 {
		t.Errorf("%d streams", n)
	}
	if n := w.Record().Deliveries().Len(); n < 15 {
		t.Errorf("%d responses are heard", n)
	}
	asked := w.Client(1).Member
	if err := w.Do(action.Pause{Member: action.Target(asked)}); err != nil {
		t.Fatal(err)
	}
	if err := w.Do(action.Pause{Member: 2}); err != nil {
		t.Fatal(err)
	}
	w.Run(3 * unit.Second)
	for _, s := range w.Record().Streams().Slice()[:2] {
		if closed := s.Closed != 0; closed != (s.Name == "asks") || closed && s.Cause != trace.CauseTimeout {
			t.Errorf("%+v", s)
		}
	}
}

// A client that was asleep processes what has arrived before it gives up its stream.
func TestSilenceAfterSleep(t *testing.T) {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "w", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix(""), Progress: true}}}
	c.Schedule = []action.Scheduled{{At: 1200 * unit.Millisecond, Action: action.PauseClient{Client: "w", For: 5 * unit.Second}}}
	w := newWorld(t, c)
	w.RunUntil(10 * unit.Second)
	if n := w.Record().Streams().Len(); n != 1 {
		t.Errorf("%d streams", n)
	}
}

// missesRevisions returns a run in which a client is away while the revisions that it needs are
// compacted.
func missesRevisions() Config {
	c := DefaultConfig(3)
	c.Clients = []Client{
		{Name: "you", Manual: true, Timeout: unit.Second},
		{Name: "w", Timeout: 5 * unit.Second, Endpoint: 1, Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1}},
	}
	by := func(at unit.Time, r kv.Request) {
		c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Invoke{Client: "you", Member: action.Leader, Request: r, Then: nil, Ranged: false, JSON: false}})
	}
	for i := range 10 {
		by(unit.Second+unit.Time(i)*100*unit.Millisecond, put("k", fmt.Sprint(i)))
	}
	c.Schedule = append(c.Schedule, action.Scheduled{At: 1250 * unit.Millisecond, Action: action.PauseClient{Client: "w", For: 4 * unit.Second}},
		action.Scheduled{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}}, action.Scheduled{At: 2600 * unit.Millisecond, Action: action.Restart{Member: 1}})
	for i := range 20 {
		by(2*unit.Second+unit.Time(i)*10*unit.Millisecond, put("k", fmt.Sprint(10+i)))
	}
	by(4*unit.Second, kv.CompactRequest{Revision: 25})
	by(8*unit.Second, put("k", "last"))
	return c
}

// A client that is told of a compaction reads the keys, and continues right after the answer.
func TestWatchCompacted(t *testing.T) {
	w := newWorld(t, missesRevisions())
	w.RunUntil(10 * unit.Second)
	events, compactions := heard(w, 1)
	if compactions != 1 {
		t.Fatalf("%d compactions are heard of", compactions)
	}
	var read record.Op
	for i := range w.NumOps() {
		if op := w.Op(i); op.Client == 1 {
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

func TestAfter(t *testing.T) {
	event := func(r kv.Revision) []kv.Event {
		return []kv.Event{{KV: kv.KeyValue{ModRevision: 2}}, {KV: kv.KeyValue{ModRevision: r}}}
	}
	for _, test := range []struct {
		next kv.Revision
		r    watch.Response
		want kv.Revision
	}{
		{0, watch.Response{Created: true, Revision: 7}, 8},
		{3, watch.Response{Created: true, Revision: 7}, 3},
		{3, watch.Response{Revision: 9, Events: event(5)}, 6},
		{3, watch.Response{Revision: 9, Events: event(5), Fragment: true}, 5},
		{6, watch.Response{Revision: 9}, 10},
		{20, watch.Response{Revision: 9}, 20},
		{6, watch.Response{Canceled: true, CompactRevision: 9}, 6},
		{6, watch.Response{Canceled: true, Revision: 9}, 6},
	} {
		if got := after(test.next, &test.r); got != test.want {
			t.Errorf("after %v, %d is next and not %d", test.r, got, test.want)
		}
	}
}

// The messages of watch streams are visible in flight.
func TestStreamsInFlight(t *testing.T) {
	w := newWorld(t, watching(storyConfig(), 700*unit.Millisecond))
	var there, back int
	for w.Now() < 4*unit.Second {
		w.Step()
		seen := map[int64]bool{}
		for _, f := range w.InFlight() {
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
