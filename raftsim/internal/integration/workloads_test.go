package integration

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// leaseConfig returns a run with faults in which clients hold leases, and both clients and leaders are paused. After
// the faults, the cluster must settle. The run is long enough for leases to expire.
func leaseConfig(rng mix.Source, make func(i int) Workload) Config {
	c := generate.CrashConfig(rng)
	c.Clocks = Clocks{Offset: unit.Second, Drift: 1000}
	c.Clients = nil
	for i := range 3 {
		c.Clients = append(c.Clients, Client{
			Name: string(rune('a' + i)), Timeout: 400 * unit.Millisecond, Think: unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond}, Workload: make(i),
		})
	}

	for at := unit.Time(0); at < 3*generate.FaultPeriod; at += unit.Time(1+rng("interval", 3000)) * unit.Millisecond {
		pause := unit.Time(1+rng("pause", 4000)) * unit.Millisecond
		c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.PauseClient{Client: c.Clients[rng("client", 3)].Name, For: pause}})
		if rng("pause leader", 3) == 0 {
			c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Pause{Member: action.Leader}}, action.Scheduled{At: at + pause/2, Action: action.Resume{}})
		}
	}
	c.Schedule = append(c.Schedule, action.Scheduled{At: 3 * generate.FaultPeriod, Action: action.Settle{Within: 60 * unit.Second, DrainAfter: unit.Millisecond}})
	return c
}

// runLeases runs until the cluster has settled.
func runLeases(t *rapid.T, c Config) *World {
	w := simtestutil.NewWorld(t, c)
	half := unit.Time(rapid.Int64Range(0, int64(3*generate.FaultPeriod)).Draw(t, "half"))
	w.RunUntil(half)
	clone := w.Clone()
	if !untilSettled(w, func() {}) {
		t.Fatal(w.Violation())
	}

	w.RunUntil(w.Now())
	clone.RunUntil(w.Now())
	if clone.Hash() != w.Hash() || clone.Record().LockHolds().Len() != w.Record().LockHolds().Len() {
		t.Fatalf("the clone of %d ns diverged", half)
	}
	return w
}

// untilSettled continues until the cluster has settled, and reports whether it has.
func untilSettled(w *World, afterStep func()) (settled bool) {
	for !settled {
		if _, ok := w.NextStepTime(); !ok {
			return false
		}
		w.Step()
		afterStep()
		settled = slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.Settled })
	}
	return true
}

// overlaps returns how many pairs of holds of the same lock overlap in time, and whether two have the same token.
func overlaps(holds []record.LockHold) (n int, same bool) {
	for i, a := range holds {
		for _, b := range holds[:i] {
			if a.Key != b.Key || a.Client == b.Client {
				continue
			}
			same = same || a.Token == b.Token
			if a.Until == 0 || (a.Until > b.From && (b.Until == 0 || b.Until > a.From)) {
				n++
			}
		}
	}
	return n, same
}

// Locks in a cluster with faults: holders have different tokens, and with fencing no client
// writes after it has lost the lock.
func TestLockRuns(t *testing.T) {
	depth.FewerChecks(t)
	for _, fenced := range []bool{true, false} {
		t.Run(fmt.Sprint("fenced ", fenced), func(t *testing.T) {
			stale, overlapping, holds := 0, 0, 0
			rapid.Check(t, func(t *rapid.T) {
				lock := workload.Lock{Key: "lock", Resource: "precious", Fenced: fenced, TTL: 1, Work: unit.Range{Min: 0, Max: 500 * unit.Millisecond}, Writes: 3}
				w := runLeases(t, leaseConfig(simtestutil.RapidRand(t), func(int) Workload { return lock.Clone() }))
				n, same := overlaps(w.Record().LockHolds().Slice())
				if same {
					t.Fatalf("two have the same token: %+v", w.Record().LockHolds().Slice())
				}
				overlapping += n
				holds += w.Record().LockHolds().Len()
				stale += len(lock.StaleWrites(w))
			})
			if fenced && stale > 0 {
				t.Errorf("%d stale writes despite fencing", stale)
			}
			if depth.Complete() && ((!fenced && stale == 0) || overlapping == 0 || holds < 500) {
				t.Errorf("%d lock holds, %d overlap, %d stale writes", holds, overlapping, stale)
			}
		})
	}
}

// Elections in a cluster with faults: leaders have different tokens, and a proclamation takes
// effect only while its leader has the oldest key.
func TestElectionRuns(t *testing.T) {
	depth.FewerChecks(t)
	overlapping, terms := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		w := runLeases(t, leaseConfig(simtestutil.RapidRand(t), func(int) Workload {
			return &workload.Election{Prefix: "e/", TTL: 1, Term: unit.Range{Min: 0, Max: 2 * unit.Second}, Pause: unit.Range{Min: 0, Max: 300 * unit.Millisecond}}
		}))
		n, same := overlaps(w.Record().LockHolds().Slice())
		if same {
			t.Fatalf("two have the same token: %+v", w.Record().LockHolds().Slice())
		}
		overlapping += n
		terms += w.Record().LockHolds().Len()
		simtestutil.CheckEffects(t, w)
	})
	if depth.Complete() && (overlapping == 0 || terms < 300) {
		t.Errorf("%d terms, %d overlap", terms, overlapping)
	}
}

// Registrations in a cluster with faults: leases are revoked or expire, and after the last one
// no key is left.
func TestLeaseRuns(t *testing.T) {
	depth.FewerChecks(t)
	registered, revoked, gone := 0, 0, 0
	rapid.Check(t, func(t *rapid.T) {
		w := runLeases(t, leaseConfig(simtestutil.RapidRand(t), func(int) Workload {
			return &workload.Lease{Prefix: "s/", TTL: 1, Lifetime: unit.Range{Min: 0, Max: 3 * unit.Second}, Expire: unit.Always / 2}
		}))
		w.RunUntil(w.Now() + 60*unit.Second)
		if left, _ := w.CommittedStore().Range(kv.RangeRequest{Span: kv.Prefix("s/")}); left.Count != 0 {
			t.Errorf("a minute after the last keep-alive there are %v", left.KVs)
		}
		simtestutil.CheckEffects(t, w)

		for i := range w.Record().NumOps() {
			op := w.Record().Op(i)
			found, ok := op.Response.(kv.RangeResponse)
			switch op.Request.(type) {
			case kv.PutRequest:
				registered++
			case kv.LeaseRevokeRequest:
				revoked++
			case kv.RangeRequest:
				if ok && len(found.KVs) == 0 {
					gone++
				}
			}
		}
	})
	if depth.Complete() && (registered < 300 || revoked < 50 || gone < 50) {
		t.Errorf("%d registrations, %d are revoked, %d found to have expired", registered, revoked, gone)
	}
}

// A bank in a cluster with faults keeps its money, and all clients finish.
func TestBankRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := generate.CrashConfig(simtestutil.RapidRand(t))
		bank := workload.Bank{Prefix: "b/", Accounts: 2 + rapid.IntRange(0, 3).Draw(t, "accounts"), Balance: 100, Transfers: 10}
		for i := range c.Clients {
			b := bank
			c.Clients[i].Workload = &b
		}

		w := simtestutil.NewWorld(t, c)
		missing := "?"
		for at := generate.FaultPeriod; at <= generate.FaultPeriod+60*unit.Second && missing != ""; at += unit.Second {
			w.RunUntil(at)
			missing = whyNotConverged(w)
		}
		if missing != "" || w.Violation() != nil {
			t.Fatal(missing, w.Violation())
		}
		simtestutil.CheckHistory(t, w)
		if _, err := bank.Check(w.History()); err != nil {
			t.Error(err)
		}
	})
}

// referenceStore applies what the cluster applies, but never compacts.
type referenceStore struct {
	machine *machine.Machine
	applied raft.Index
}

// observe processes one step of a world.
func (m *referenceStore) observe(w *World) {
	for _, e := range w.Events() {
		if e.Kind != trace.EntryApplied || e.Index <= m.applied {
			continue
		}
		m.applied = e.Index
		if _, compacts := e.Request.(kv.CompactRequest); e.Request != nil && e.Err == nil && !compacts {
			_, _ = m.machine.Apply(0, e.Request)
		}
	}
}

// All kinds of requests in a cluster with faults, including compactions, with watching clients:
// each stream continues where the previous one ended, with all events, in order, once.
func TestMixedRuns(t *testing.T) {
	depth.FewerChecks(t)
	kinds := map[string]int{}
	compactions := 0
	streams := 0
	rapid.Check(t, func(t *rapid.T) {
		c := leaseConfig(simtestutil.RapidRand(t), func(int) Workload {
			return &workload.Mixed{Keys: 4, Prefix: "k", Serializable: unit.Always / 5, Compact: unit.Always / 40, Leases: unit.Always / 5, TTL: 1}
		})
		c.Snapshots.Every, c.Snapshots.Keep = 50, 10
		w := simtestutil.NewWorld(t, withWatchers(c, 700*unit.Millisecond))
		m := &referenceStore{machine: machine.New(machine.DefaultConfig(1))}
		if !untilSettled(w, func() { m.observe(w) }) {
			t.Fatal(w.Violation())
		}

		for until := w.Now() + 20*unit.Second; w.Now() < until; {
			w.Step()
			m.observe(w)
		}
		simtestutil.CheckEffects(t, w)

		for i := range w.Record().NumOps() {
			kinds[fmt.Sprintf("%T", w.Record().Op(i).Request)]++
		}
		for i := range w.Config().Clients {
			if w.Config().Clients[i].Watch != nil {
				compactions += checkStreams(t, w, i, m.machine.Store())
			}
		}
		streams += w.Record().Streams().Len()
	})
	if depth.Complete() && (len(kinds) != 10 || compactions == 0 || streams < 500) {
		t.Errorf("%d streams, %d compactions, kinds of requests: %v", streams, compactions, kinds)
	}
}

// checkStreams checks all streams of a client against a store with the whole history. It
// returns the number of streams that ended with a compaction.
func checkStreams(t simtestutil.T, w *World, client int, store *mvcc.Store) (compactions int) {
	x := w.Config().Clients[client].Watch
	next := x.Start
	responses := map[uint64][]watch.Response{}
	for _, d := range w.Record().Deliveries().Slice() {
		responses[d.Stream] = append(responses[d.Stream], d.Response)
	}

	for i, s := range w.Record().Streams().Slice() {
		if s.Client != client {
			continue
		}
		if next > 0 {
			next = max(next, lastRead(w, client, s.Opened)+1)
		}
		if s.Create.Start != next {
			t.Fatalf("client %s resumes at %d, want %d", s.Name, s.Create.Start, next)
		}

		for _, r := range responses[uint64(i+1)] {
			next = checkResponse(t, &r, x, next, store)
		}
		if s.Cause == trace.CauseCompacted {
			compactions++
		}
	}

	if last := w.Inspector().Client(client).Member; w.Member(last).Removed {
		return compactions // the member was removed, and receives no new events
	}
	if rest := eventsOf(t, store, x, next, store.Revision()); len(rest) > 0 {
		t.Errorf("client %s never receives %v", w.Config().Clients[client].Name, formatEvents(rest))
	}
	return compactions
}

// lastRead returns the revision of the last response that a client received before a logical time, or 0. A watching
// client only reads after a compaction.
func lastRead(w *World, client int, logicalTime int64) (revision kv.Revision) {
	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); op.Client == client && op.Ended && op.Return < logicalTime && op.Response != nil {
			revision = op.Response.At()
		}
	}
	return revision
}

// checkResponse checks a response and returns the next revision.
func checkResponse(t simtestutil.T, r *watch.Response, x *action.Watch, next kv.Revision, store *mvcc.Store) kv.Revision {
	until := r.Revision
	switch {
	case r.Canceled: // a learner refuses a watch with the response that creates it
		return next
	case r.Created && next == 0:
		return r.Revision + 1
	case r.Created:
		return next
	case len(r.Events) > 0:
		until = r.Events[len(r.Events)-1].KV.ModRevision
	}

	want := eventsOf(t, store, x, next, until)
	for i := range min(len(want), len(r.Events)) {
		if r.Events[i].Prev == nil {
			want[i].Prev = nil // compacted
		}
	}
	if !slices.Equal(formatEvents(want), formatEvents(r.Events)) {
		t.Fatalf("received %v, want %v", r, formatEvents(want))
	}
	return max(next, until+1)
}

// Without fencing, a lock holder is paused during its work, another client acquires the lock
// and writes, and then the first one overwrites that. With fencing, the last write is refused.
func TestPauseTheHolder(t *testing.T) {
	for _, fenced := range []bool{false, true} {
		c := DefaultConfig(3)
		lock := workload.Lock{Key: "lock", Resource: "precious", Fenced: fenced, TTL: 2, Work: unit.Range{Min: 500 * unit.Millisecond, Max: 500 * unit.Millisecond}, Rounds: 1}
		c.Clients = []Client{
			{Name: "ann", Timeout: unit.Second, Workload: lock.Clone()},
			{Name: "bob", Timeout: unit.Second, Think: unit.Range{Min: 100 * unit.Millisecond, Max: 500 * unit.Millisecond}, Workload: lock.Clone()},
		}
		var pausedAt unit.Time
		w := simtestutil.NewWorld(t, c)
		for pausedAt == 0 {
			w.Step()
			if held := w.Record().LockHolds().Slice(); len(held) > 0 {
				pausedAt = w.Now() + 100*unit.Millisecond
				w.Driver().Reschedule([]action.Scheduled{{At: pausedAt, Action: action.PauseClient{Client: held[0].Name, For: 10 * unit.Second}}})
			}
		}

		w.RunUntil(20 * unit.Second)
		held := w.Record().LockHolds().Slice()
		stale := lock.StaleWrites(w)
		if len(held) != 2 || held[0].Name == held[1].Name {
			t.Fatalf("fenced %v: %+v", fenced, held)
		}
		if n, _ := overlaps(held); n != 1 || held[1].Since > pausedAt+5*unit.Second {
			t.Errorf("fenced %v: the second holder does not acquire the lock while the first one is paused: %+v", fenced, held)
		}

		last, _ := w.CommittedStore().Range(kv.RangeRequest{Key: "precious"})
		staleValue := fmt.Sprintf("%d %s.1", held[0].Token, held[0].Name)
		if over := last.KVs[0].Value == staleValue; over == fenced || (len(stale) == 1) == fenced {
			t.Errorf("fenced %v: in the end there is %q, stale writes: %v", fenced, last.KVs[0].Value, stale)
		}
		simtestutil.CheckEffects(t, w)
	}
}
