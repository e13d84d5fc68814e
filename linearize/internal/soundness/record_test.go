package soundness

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

const ms = unit.Millisecond

// simulate returns a finished run with few operations. The seed's bits select leases, faults and locks.
func simulate(t *testing.T, seed uint64) *raftsim.World {
	t.Helper()
	c := raftsim.DefaultConfig(3)
	c.Seed = seed
	for _, name := range []string{"a", "b", "c"} {
		mixed := &workload.Mixed{Keys: 2, Prefix: "k", Serializable: unit.Always / 3, Compact: unit.Always / 12, Requests: 16}
		if seed&1 != 0 {
			mixed.Leases = unit.Always / 2
			mixed.TTL = 1
		}
		client := raftsim.Client{Name: name, Timeout: 500 * ms, Think: unit.Range{Min: ms, Max: 60 * ms}, Workload: mixed}
		if seed%8 == 5 {
			client.Workload = &workload.Lock{Key: "klock", Resource: "k", Fenced: true, TTL: 1, Work: client.Think, Rounds: 1}
		}
		c.Clients = append(c.Clients, client)
	}

	c.Clients = append(c.Clients,
		raftsim.Client{Name: "all", Timeout: unit.Second, Watch: &action.Watch{Span: kv.Prefix("k"), PrevKV: true, Start: 1}},
		raftsim.Client{Name: "one", Timeout: 2 * unit.Second, Watch: &action.Watch{Key: "k0", Progress: true}})
	if seed&2 != 0 {
		c.Schedule = []action.Scheduled{
			{At: 700 * ms, Action: action.Crash{Member: action.Leader}}, {At: 1200 * ms, Action: action.Restart{}},
		}
	}

	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(6 * unit.Second)
	return w
}

// record is a guarantee.Record, and the time at which each entry was applied, by its Index.
type record struct {
	guarantee.Record
	appliedAt map[uint64]int64
}

// tick is the distance between two logical times of a record, which leaves room to move an operation between them.
const tick = 8

// recordUntil returns what w had recorded at a logical time.
func recordUntil(w *raftsim.World, end int64) *record {
	r := &record{*w.Record().GuaranteeInput(end), map[uint64]int64{}}
	for i := range r.History {
		r.History[i].Call *= tick
		r.History[i].Return *= tick
	}
	for k, a := range r.Applied {
		r.appliedAt[a.Index] = w.Record().AppliedTime(k)*tick + tick/2
	}
	return r
}

// clone returns a copy whose lists can be changed. Responses and events are still shared.
func (r *record) clone() *record {
	c := *r
	c.History = slices.Clone(r.History)
	c.Applied = slices.Clone(r.Applied)
	c.ServedBy = slices.Clone(r.ServedBy)
	c.Watches = slices.Clone(r.Watches)
	for i := range c.Watches {
		c.Watches[i].Batches = slices.Clone(c.Watches[i].Batches)
	}
	return &c
}

// swap exchanges two operations in the history, whose order has no meaning.
func (r *record) swap(i, j int) {
	r.History[i], r.History[j], r.ServedBy[i], r.ServedBy[j] = r.History[j], r.History[i], r.ServedBy[j], r.ServedBy[i]
	for k := range r.Applied {
		if a := &r.Applied[k]; a.Op == i || a.Op == j {
			a.Op = i + j - a.Op
		}
	}
}

// withTimeouts returns a copy in which some responses, other than that of operation keep, are lost. It stays valid.
func (r *record) withTimeouts(rng *rand.Rand, keep int) *record {
	c := r.clone()
	for i := range c.History {
		if op := &c.History[i]; i != keep && op.Outcome == linearize.Completed && rng.IntN(6) == 0 {
			op.Outcome = linearize.Unknown
			op.Response = nil
		}
	}
	return c
}

// events returns the events that the watches have received.
func (r *record) events() (events []kv.Event) {
	for _, w := range r.Watches {
		for _, b := range w.Batches {
			events = append(events, b.Events...)
		}
	}
	return events
}

// maxSteps keeps the rare hard search short.
const maxSteps = 5000

const withHints = "Check with the log and the watches"

// linearizability returns the verdicts of all ways to run kvcheck on a history with revisions.
func (r *record) linearizability() map[string]linearize.Verdict {
	h := r.History
	return map[string]linearize.Verdict{
		"Check":   kvcheck.Check(h, linearize.Options{Steps: maxSteps}),
		withHints: kvcheck.Check(h, linearize.Options{Steps: maxSteps, Applied: r.Applied, WatchEvents: r.events()}),
	}
}

// suspicion reports r to an Incremental in the order of time, the watches last, and returns what it suspects.
func (r *record) suspicion() string {
	inc := guarantee.NewIncremental()
	inc.Log = func(n int) linearize.AppliedEntry { return r.Applied[n-1] }
	type step struct {
		at  int64
		run func()
	}
	var steps []step
	for i := range r.History {
		op := &r.History[i]
		steps = append(steps, step{op.Call, func() { inc.Call(i, op.Call) }})
		if op.Return >= op.Call {
			steps = append(steps, step{op.Return, func() { inc.Return(i, op, r.ServedBy[i]) }})
		}
	}

	for _, a := range r.Applied {
		steps = append(steps, step{r.appliedAt[a.Index], func() { inc.Apply(&a) }})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	for _, s := range steps {
		if inc.SuspectedViolation() == "" {
			s.run()
		}
	}

	for id, w := range r.Watches {
		if w.From > 0 && inc.SuspectedViolation() == "" {
			inc.Watch(id, w)
			for _, b := range w.Batches {
				inc.Receive(id, &b)
			}
		}
	}
	return inc.SuspectedViolation()
}
