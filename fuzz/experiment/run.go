package experiment

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Run is the result of one seed of one variant.
type Run struct {
	Seed uint64
	// Failure names the violated property or the unmet expectation. If it is set, all values are empty.
	Failure string
	// Expected names the violation with which the run has passed because its scenario expects it, or is "".
	Expected string
	// Coverage says which of the clients' operations were checked.
	Coverage linearize.Coverage
	// HasSettled is set if the run has shown liveness.
	HasSettled bool
	// Status is the result that a single run of this seed has, and Gaps lists the checks that it hasn't made.
	Status check.Status
	Gaps   []check.Gap
	Values [NumMeasures]Value
}

// Execute runs s with a seed. It checks Raft's properties, the history and the expectations, but omits the tests of
// Castaway itself that fuzz.RunScenario adds, which would take most of the time. It is safe for concurrent use.
func Execute(s *scenario.Scenario, p Period, seed uint64) (r Run) {
	// A panic is the failure of one seed, whose single run then shows the stack.
	defer func() {
		if recover() != nil {
			r = Run{Seed: seed, Status: check.Failed, Failure: "Castaway panics, which is a bug"}
		}
	}()

	m := NewMeter(p)
	result, err := scenario.Run(s.WithSeed(seed), scenario.Options{AfterStep: m.AfterStep})
	if err != nil {
		return Run{Seed: seed, Status: check.Failed, Failure: err.Error()}
	}

	r = Run{Seed: seed, Coverage: result.Coverage(), HasSettled: result.SettledAt > 0}
	checks := result.Checks()
	r.Status = checks.Status()
	r.Gaps = checks.Gaps()
	if r.Status == check.Failed {
		r.Failure = checks.Deciding().Summary
		if checks.Deciding().Excuse != nil {
			r.Failure += " (excused)"
		}
		return r
	}

	r.Values = m.Values(result.World)
	if r.Status == check.Passed {
		r.Expected = checks.Deciding().Summary
	}
	return r
}

// Meter measures one run.
type Meter struct {
	start, outageStart unit.Time
	// noLeader has the intervals without a leader. The last one is open unless hasLeader is set.
	noLeader  gaps
	hasLeader bool
	// term is the highest term so far, and termAtStart the highest before the start.
	term, termAtStart raft.Term
	leaderChanges     int64
	maxLag            raft.Index
	tenures           []raftsim.Tenure
}

// NewMeter returns a meter for one run.
func NewMeter(p Period) *Meter {
	return &Meter{start: p.Start, outageStart: p.OutageStart, noLeader: gaps{since: p.Start}}
}

// AfterStep must be called after each step of the run.
func (m *Meter) AfterStep(w *raftsim.World) {
	if !m.hasLeader && w.Leader() != 0 {
		m.hasLeader = true
		m.noLeader.end(w.Now())
	} else if m.hasLeader && w.Leader() == 0 {
		m.hasLeader = false
		m.noLeader.since = max(m.start, w.Now())
	}

	for i := range w.Events() {
		e := &w.Events()[i]
		if e.Kind == trace.RoleChanged {
			m.term = max(m.term, e.Term)
		}
		if e.Kind == trace.RoleChanged && e.Role == raft.Leader && w.Now() >= m.start {
			m.leaderChanges++
		}
	}
	if w.Now() < m.start {
		m.termAtStart = m.term
	} else {
		m.maxLag = max(m.maxLag, w.Inspector().MaxLag())
	}

	m.tenures = w.Inspector().AppendTenure(m.tenures)
}

// Values returns the measurements at the end of the run.
func (m *Meter) Values(w *raftsim.World) (v [NumMeasures]Value) {
	// An expected violation ends a run early.
	if w.Now() <= m.start {
		return v
	}

	ops := make([]record.Op, w.Record().NumOps())
	for i := range ops {
		ops[i] = w.Record().Op(i)
	}
	v = MeasureRequests(ops, m.start, w.Now())

	for measure, d := range definitions {
		if d.source.fromMeter != nil {
			v[measure] = d.source.fromMeter(m, w.Now())
		}
	}
	return v
}

func (m *Meter) noLeaderTime(end unit.Time) Value {
	if !m.hasLeader {
		return m.noLeader.openUntil(end)
	}
	return Value{Exact, int64(m.noLeader.longest)}
}

// outages returns how much of each outage lies between start and end. An outage that outlasts the run is a lower bound.
func (m *Meter) outages(start, end unit.Time) (lengths []Value) {
	for i, t := range m.tenures {
		length := Value{LowerBound, int64(end - max(t.From, start))}
		if i+1 < len(m.tenures) {
			length = Value{Exact, int64(m.tenures[i+1].From - max(t.From, start))}
		}
		if t.Leader == 0 && length.N >= 0 {
			lengths = append(lengths, length)
		}
	}
	return lengths
}

func (m *Meter) totalDowntime(end unit.Time) Value {
	total := Value{Kind: Exact}
	for _, length := range m.outages(m.start, end) {
		total = Value{length.Kind, total.N + length.N} // only the last one can be a lower bound
	}
	return total
}

func (m *Meter) longestOutage(end unit.Time) Value {
	return slices.MaxFunc(append(m.outages(m.outageStart, end), Value{Kind: Exact}), compareValues)
}

func (m *Meter) newTerms(unit.Time) Value { return exactCount(int64(m.term - m.termAtStart)) }

func (m *Meter) wonElections(unit.Time) Value { return exactCount(m.leaderChanges) }

func (m *Meter) largestLag(unit.Time) Value { return exactCount(int64(m.maxLag)) }

// exactCount returns n as a value of the unit Count.
func exactCount(n int64) Value { return Value{Exact, n * million} }

// MeasureRequests returns the measures that clients can observe, from start to end. ops must be in the order of their
// calls. The other measures are empty.
func MeasureRequests(ops []record.Op, start, end unit.Time) (v [NumMeasures]Value) {
	t := tally{start: start, end: end, writers: map[string]bool{}}
	for _, op := range ops {
		t.add(op)
	}
	slices.SortFunc(t.latencies, compareValues)
	slices.SortFunc(t.waits, compareValues)

	for measure, d := range definitions {
		if d.source.fromRequests != nil {
			v[measure] = d.source.fromRequests(&t)
		}
	}
	return v
}

// gaps finds the longest of a series of intervals.
type gaps struct {
	// since is the beginning of the current interval.
	since, longest unit.Time
}

// end ends the current interval, and begins the next.
func (g *gaps) end(at unit.Time) {
	g.longest = max(g.longest, at-g.since)
	g.since = max(g.since, at)
}

// openUntil returns the longest interval, given that the current one is still open at the end.
func (g *gaps) openUntil(end unit.Time) Value {
	if end-g.since > g.longest {
		return Value{LowerBound, int64(end - g.since)}
	}
	return Value{Exact, int64(g.longest)}
}

// tally counts the operations that had not ended by the start.
type tally struct {
	start, end unit.Time
	// writes holds the times of the acknowledged writes.
	writes []unit.Time
	// writers has the clients that have sent a write. Until lastSetback, one of them waited or was turned down.
	writers     map[string]bool
	lastSetback unit.Time
	// latencies are those of the ended operations, and waits those of the pending ones.
	latencies, waits                  []Value
	errors, failedTxns, succeededTxns int
}

func (t *tally) add(op record.Op) {
	if !op.Ended {
		op.Returned = t.end
	}
	txn, isTxn := op.Response.(kv.TxnResponse)
	lostRace := isTxn && !txn.Succeeded

	// A writer's reads count too, because it may be stuck at the read before its next write.
	t.writers[op.Name] = t.writers[op.Name] || isWrite(op.Request)
	if t.writers[op.Name] && (!op.Ended || op.Outcome != linearize.Completed || lostRace) {
		t.lastSetback = max(t.lastSetback, op.Returned)
	}

	switch {
	case !op.Ended:
		t.waits = append(t.waits, Value{LowerBound, int64(t.end - op.Called)})
		return
	case op.Returned < t.start:
		return
	case op.Outcome != linearize.Completed:
		t.errors++
		t.latencies = append(t.latencies, errorLatency)
		return
	}

	t.latencies = append(t.latencies, Value{Exact, int64(op.Returned - op.Called)})
	if lostRace {
		t.failedTxns++
		return
	}
	if isTxn {
		t.succeededTxns++
	}
	if isWrite(op.Request) {
		t.writes = append(t.writes, op.Returned)
	}
}

func isWrite(request kv.Request) bool {
	switch request.(type) {
	case kv.PutRequest, kv.DeleteRangeRequest, kv.TxnRequest:
		return !kv.ReadOnly(request)
	}
	return false
}

func (t *tally) writeGap() Value {
	if t.writes == nil && t.lastSetback <= t.start {
		return Value{}
	}

	g := gaps{since: t.start}
	slices.Sort(t.writes)
	for _, at := range t.writes {
		g.end(at)
	}
	// Once the writers have stopped, the lack of writes is no outage.
	return g.openUntil(t.lastSetback)
}

// medianLatency returns the median of the latencies, or of the pending requests' waits if no request has ended.
func (t *tally) medianLatency() Value {
	return cmp.Or(percentile(t.latencies, 50), percentile(t.waits, 50))
}

func (t *tally) errorShare() Value { return ratio(t.errors, len(t.latencies)) }

func (t *tally) failedComparesPerSuccess() Value { return ratio(t.failedTxns, t.succeededTxns) }

// tailLatency returns the 99th percentile of the latencies. Most runs end with some young requests pending, which say
// nothing. But one that has already waited longer than the tail of the others belongs to the tail.
func (t *tally) tailLatency() Value {
	tail := percentile(t.latencies, 99)
	all := slices.Clone(t.latencies)
	for _, wait := range t.waits {
		if wait.N > tail.N {
			all = append(all, wait)
		}
	}
	slices.SortFunc(all, compareValues)
	return percentile(all, 99)
}

// ratio returns n for each of per. If per is 0, the ratio would be at least n once the first of them came.
func ratio(n, per int) Value {
	switch {
	case per > 0:
		return Value{Exact, int64(n) * million / int64(per)}
	case n > 0:
		return Value{LowerBound, int64(n) * million}
	default:
		return Value{}
	}
}
