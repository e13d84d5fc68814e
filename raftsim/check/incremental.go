package check

import (
	"cmp"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// Incremental checks a run in progress without processing the whole history again, in nearly constant memory. It can
// only suspect a violation; [RunUntil] confirms or refutes it.
type Incremental struct {
	// OnOpEnd, if set, is called for each finished client operation, in the order in which the operations ended.
	OnOpEnd func(op *record.Op)

	// history checks responses and watch events against the applied log. It is nil once a violation is suspected.
	history *guarantee.Incremental
	// suspicion describes the first suspected violation, or is "" if there is none.
	suspicion string
	// suspectedAt is the number of client events (the logical time) at which a violation was first suspected.
	suspectedAt int64
	// revealedAt is suspectedAt if the event at that time has caused the suspicion, and one more if it came afterward.
	revealedAt int64
	invariants *invariantChecker
	// logicalTime is the number of client events (calls, returns, watch and lock events) checked so far.
	logicalTime int64
	// Each counter says how many of the run's records of one kind have been checked: client operations, applied
	// entries, watch streams, watch responses, lock acquisitions, and ends of operations and streams.
	ops, applied, streams, deliveries, lockHolds, ends int
	counts                                             Counts
}

// Counts records how much an Incremental has checked.
type Counts struct {
	// Coverage counts the finished operations.
	linearize.Coverage
	// Entries counts the applied log entries, including those of lease expirations.
	Entries int
	// Watches counts the watch streams, and Events the events that clients have received on them.
	Watches, Events int
}

// Add adds the counts of another run to c.
func (c *Counts) Add(other Counts) {
	c.Coverage.Add(other.Coverage)
	c.Entries += other.Entries
	c.Watches += other.Watches
	c.Events += other.Events
}

// Counts returns how much has been checked so far. Counting stops at a suspected violation.
func (c *Incremental) Counts() Counts { return c.counts }

// NewIncremental returns a checker that starts at the beginning of a run.
func NewIncremental() *Incremental { return &Incremental{history: guarantee.NewIncremental()} }

// LogicalTime returns how many client events (calls, returns, watch and lock events) have been checked so far.
func (c *Incremental) LogicalTime() int64 { return c.logicalTime }

// SuspectedViolation returns the logical time and a description of the first suspected violation, or 0 if the run is
// consistent so far.
func (c *Incremental) SuspectedViolation() (logicalTime int64, description string) {
	return c.suspectedAt, c.suspicion
}

// Invariants returns the results so far of the lock and lease checks, and of each invariant that a workload declares.
func (c *Incremental) Invariants() []InvariantResult {
	if c.invariants == nil {
		return nil
	}
	return c.invariants.results()
}

// Advance checks w's client events from where the previous call stopped up to logicalTime, and the log entries applied
// before the following client event. Every call must pass the same run.
func (c *Incremental) Advance(w *raftsim.World, logicalTime int64) {
	if c.invariants == nil {
		c.invariants = newInvariantChecker(w)
	}
	if c.history != nil {
		// recorded counts the applied entries from 1.
		c.history.Log = func(recorded int) linearize.AppliedEntry { return w.Record().Applied(recorded - 1) }
	}

	c.processApplied(w)
	for c.logicalTime < logicalTime {
		c.logicalTime++
		c.processClientEvent(w)
		c.processApplied(w)
	}
}

// processApplied checks the log entries that w's cluster applied up to c.logicalTime and that c has not seen yet.
func (c *Incremental) processApplied(w *raftsim.World) {
	wasSuspected := c.history != nil && c.history.SuspectedViolation() != ""
	for ; c.applied < w.Record().NumApplied() && w.Record().AppliedTime(c.applied) <= c.logicalTime; c.applied++ {
		a := w.Record().Applied(c.applied)
		c.invariants.processApplied(w, c.logicalTime+1, &a) // the entry follows the event at c.logicalTime
		if c.history != nil {
			c.history.Apply(&a)
			c.counts.Entries++
		}
	}

	if c.history == nil {
		// A violation is already suspected, or only the invariants are being checked.
		return
	}

	c.suspicion = c.history.SuspectedViolation()
	if lost, _ := w.Record().FirstLoss(); lost > 0 && lost <= c.logicalTime {
		c.suspicion = cmp.Or(c.suspicion, "a new cluster lacks records that were applied")
	}
	if c.suspicion != "" {
		c.suspectedAt = c.logicalTime
		c.revealedAt = c.logicalTime + 1
		if wasSuspected {
			c.revealedAt = c.logicalTime
		}
		c.history = nil
	}
}

// PassedHistory returns the verdict on w for a caller whose [Incremental] checker suspects nothing.
func PassedHistory(w *raftsim.World) Verdict {
	passed := linearize.Verdict{Result: linearize.Linearizable}
	v := Verdict{Result: linearize.Linearizable, Violation: w.Violation(), Store: passed, Commands: passed}
	if v.Violation != nil {
		v.Result = linearize.Violation
	}
	return v
}

// Verdict returns the results so far for w, without a History. It treats a suspected violation as a real violation of
// linearizability, which is correct for the simulator's own store because its members execute requests in log order.
func (c *Incremental) Verdict(w *raftsim.World) Verdict {
	v := PassedHistory(w)
	if c.suspicion != "" {
		v.Store = linearize.Verdict{Result: linearize.Violation, Reason: c.suspicion}
		v.setExcuse(Linearizability, w.ExcuseFor(Linearizability, c.revealedAt))
		v.Result = linearize.Violation
	}

	for _, x := range c.Invariants() {
		v.Add(w, x.Property, x.ViolatedAt)
	}
	return v
}

// processClientEvent processes the call, return, lock acquisition or watch event at the current logical time.
func (c *Incremental) processClientEvent(w *raftsim.World) {
	if ends := w.Record().Ends(); c.ends < ends.Len() && ends.At(c.ends).LogicalTime == c.logicalTime {
		// A negative Op marks the end of a watch stream instead of an operation.
		if end := ends.At(c.ends); end.Op >= 0 {
			c.processReturn(w, int(end.Op), new(w.Record().Op(int(end.Op))))
		} else if c.history != nil {
			c.history.Unwatch(int(end.Stream))
		}
		c.ends++
		return
	}

	if c.ops < w.Record().NumOps() && w.Record().Op(c.ops).Call == c.logicalTime {
		c.processCall(new(w.Record().Op(c.ops)))
		return
	}

	if holds := w.Record().LockHolds(); c.lockHolds < holds.Len() && holds.At(c.lockHolds).From == c.logicalTime {
		x := holds.At(c.lockHolds)
		c.invariants.processLockHold(w, c.logicalTime, &x)
		c.lockHolds++
		return
	}

	if c.history != nil {
		c.processWatchEvent(w)
	}
}

// processCall records the call of op, the next operation of the history.
func (c *Incremental) processCall(op *record.Op) {
	if c.history != nil && isStoreRequest(op.Request) {
		c.history.Call(c.ops, c.logicalTime)
	}
	c.invariants.processCall(op)
	c.ops++
}

// processReturn checks the outcome of op, the finished client operation at history index opIndex, and then calls
// c.OnOpEnd.
func (c *Incremental) processReturn(w *raftsim.World, opIndex int, op *record.Op) {
	if c.history != nil {
		c.counts.Coverage.Add(CoverageOf(op))
	}
	if c.history != nil && isStoreRequest(op.Request) {
		process := guarantee.Process{Member: uint64(op.Member), Incarnation: op.Incarnation}
		c.history.Return(opIndex, &op.Operation, process)
	}

	c.invariants.processReturn(w, c.logicalTime, opIndex, op)
	if c.OnOpEnd != nil {
		c.OnOpEnd(op)
	}
}

// processWatchEvent checks the watch event that w recorded at c.logicalTime, if any: a stream opening, or
// delivering a response.
func (c *Incremental) processWatchEvent(w *raftsim.World) {
	streams := w.Record().Streams()
	if c.streams < streams.Len() && streams.At(c.streams).Opened == c.logicalTime {
		s := streams.At(c.streams)
		c.streams++
		c.counts.Watches++
		// Stream IDs count from 1, so c.streams is now the ID of s.
		if s.Create.Start > 0 {
			c.history.Watch(c.streams, record.WatchRecord(&s))
		}
		return
	}

	deliveries := w.Record().Deliveries()
	if c.deliveries < deliveries.Len() && deliveries.At(c.deliveries).LogicalTime == c.logicalTime {
		d := deliveries.At(c.deliveries)
		c.deliveries++
		c.counts.Events += len(d.Response.Events)

		// A watch without a start revision is checked from the response that reveals its start.
		if s := w.Record().Stream(d.Stream); d.Response.Created && !d.Response.Canceled && s.Create.Start == 0 {
			x := record.WatchRecord(&s)
			x.From = d.Response.Revision + 1
			c.history.Watch(int(d.Stream), x)
		}
		if b, ok := record.WatchBatch(&d.Response); ok {
			c.history.Receive(int(d.Stream), &b)
		}
	}
}
