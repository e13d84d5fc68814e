package check

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// mixedConfig returns a run with all kinds of observations by clients.
func mixedConfig(seed uint64) raftsim.Config {
	c := raftsim.DefaultConfig(3)
	c.Seed = seed
	for _, name := range []string{"a", "b", "c"} {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: name, Timeout: 300 * unit.Millisecond, Think: unit.Range{Min: unit.Millisecond, Max: 20 * unit.Millisecond},
			Workload: &workload.Mixed{Keys: 3, Prefix: "k", Serializable: unit.Always / 4, Compact: unit.Always / 40, Leases: unit.Always / 6, TTL: 1},
		})
	}
	c.Clients = append(c.Clients, raftsim.Client{Name: "ear", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix("k"), PrevKV: true, Start: 1}})
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Partition{A: []action.Target{action.Leader}}}, {At: 2 * unit.Second, Action: action.Heal{}}}
	return c
}

// Incremental suspects every violation that the full check finds in a corrupted record.
func TestIncrementalSuspectsEveryViolation(t *testing.T) {
	wrong, missed := 0, 0
	for seed := range depth.Seeds(40, 300) {
		w := simtestutil.NewWorld(t, mixedConfig(seed/10))
		w.RunUntil(3 * unit.Second)
		corrupt(w, mix.NewSource(seed))
		f := NewIncremental()
		f.Advance(w, w.Record().LogicalTime())
		v := RunUntil(w, w.Record().LogicalTime(), linearize.Options{})
		violated := v.Store.Result != linearize.Linearizable || linearize.FirstViolated(v.Guarantees) != nil
		if violated {
			wrong++
		}

		suspectedAt, _ := f.SuspectedViolation()
		if violated && suspectedAt == 0 {
			t.Errorf("seed %d: nothing is suspected, but the full check says %q", seed, v.Reason())
		}
		if !violated && suspectedAt > 0 {
			missed++
		}
	}

	t.Logf("%d are wrong; %d others raise a false suspicion", wrong, missed)
	if wrong < depth.Count(10, 100) {
		t.Errorf("only %d corrupted runs are wrong: that proves little", wrong)
	}
}

// A run records data for every guarantee.
func TestEveryCheckIsMade(t *testing.T) {
	w := simtestutil.NewWorld(t, mixedConfig(1))
	w.RunUntil(10 * unit.Second)
	for _, p := range guarantee.Check(w.Record().GuaranteeInput(w.Record().LogicalTime() + 1)) {
		if p.Result != linearize.Holds {
			t.Error(p)
		}
	}
}

// Reads and watches of very old revisions raise no suspicion, even at a member that has long been isolated.
func TestIncrementalAcceptsOldRevisions(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	for _, name := range []string{"a", "b", "c"} {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: name, Timeout: unit.Second, Endpoint: 1, Think: unit.Range{Min: unit.Millisecond, Max: 2 * unit.Millisecond}, Workload: &workload.Mixed{Keys: 3, Prefix: "k"},
		})
	}

	c.Clients = append(c.Clients, raftsim.Client{Name: "you", Timeout: unit.Second, Manual: true}, raftsim.Client{Name: "ear", Timeout: unit.Second, Manual: true})
	read := kv.RangeRequest{Span: kv.Prefix("k"), Serializable: true}
	long := read
	long.Revision = 9
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Partition{A: []action.Target{3}}},
		{At: 50 * unit.Second, Action: action.Invoke{Client: "you", Member: 3, Request: read}},
		{At: 51 * unit.Second, Action: action.Invoke{Client: "you", Member: 1, Request: long}},
		{At: 52 * unit.Second, Action: action.StartWatch{Client: "ear", Member: 1, Watch: action.Watch{Span: kv.Prefix("k"), Start: 7}}},
	}

	w := simtestutil.NewWorld(t, c)
	f := NewIncremental()
	for at := unit.Second; at <= 54*unit.Second; at += unit.Second {
		w.RunUntil(at)
		f.Advance(w, w.Record().LogicalTime())
		if logicalTime, what := f.SuspectedViolation(); logicalTime > 0 {
			t.Fatalf("after %v: %s", at, what)
		}
	}
	if w.Record().NumApplied() < 3000 || w.Record().Deliveries().Slice()[1].Response.Events[0].KV.ModRevision != 7 {
		t.Errorf("%d records are too few, or the watch missed the old ones: %v", w.Record().NumApplied(), w.Record().Deliveries().Slice()[:2])
	}

	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); op.Name == "you" && op.Outcome != linearize.Completed {
			t.Errorf("%v has the outcome %v", op.Request, op.Outcome)
		}
	}
}

// corrupt changes one observation of a client.
func corrupt(w *raftsim.World, rng mix.Source) {
	if deliveries := w.Record().Deliveries().Slice(); rng("watch", 5) == 0 && len(deliveries) > 1 {
		i, c := rng("delivery", len(deliveries)), rng("delivery", len(deliveries))
		deliveries[i].Response = deliveries[c].Response
		w.Record().SetDelivery(i, deliveries[i])
		return
	}

	i, c := rng("operation", w.Record().NumOps()), rng("operation", w.Record().NumOps())
	op, other := w.Record().Op(i), w.Record().Op(c)
	switch how := rng("how", 4); {
	case how == 0 && op.Outcome == linearize.Completed:
		op.Outcome = linearize.Refused
		op.Response = nil
		op.Err = kv.ErrKeyNotFound
	case how == 1 && op.Outcome == linearize.Refused:
		op.Outcome = linearize.Unknown
		op.Err = nil
	case op.Response != nil && other.Response != nil:
		op.Response = wrongResponse(op.Response, other.Response)
	}
	w.Record().SetOp(i, op)
}

// wrongResponse returns another response to the same kind of request, or the first one with another
// revision.
func wrongResponse(a, b kv.Response) kv.Response {
	switch a := a.(type) {
	case kv.RangeResponse:
		if b, ok := b.(kv.RangeResponse); ok {
			return b
		}
		a.Revision++
		return a
	case kv.PutResponse:
		a.Revision--
		return a
	case kv.DeleteRangeResponse:
		a.Deleted++
		return a
	case kv.TxnResponse:
		a.Revision++
		return a
	}
	return a
}

// A watcher that does not re-read its keys after a compaction misses revisions. Both the full and the incremental
// check detect that.
func TestWatchCompactedWithoutRead(t *testing.T) {
	c := simtestutil.CompactedWatchConfig()
	c.Rules.Client.MustRead = func(kv.Revision, kv.Revision) bool { return false }
	w := simtestutil.NewWorld(t, c)
	incremental := NewIncremental()
	for at := unit.Time(0); at <= 10*unit.Second; at += 100 * unit.Millisecond {
		w.RunUntil(at)
		incremental.Advance(w, w.Record().LogicalTime())
	}

	const want = "never learns of revision"
	p := linearize.FirstViolated(RunWithOptions(w, linearize.Options{}).Guarantees)
	if p == nil || p.Name != guarantee.WatchIsComplete || !strings.Contains(p.Reason, want) {
		t.Errorf("found %v", p)
	}
	if _, suspicion := incremental.SuspectedViolation(); !strings.Contains(suspicion, want) {
		t.Errorf("suspected violation: %q", suspicion)
	}
}
