package check

import (
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// Incremental checks a run in progress without processing the whole history again, in nearly constant memory. It can
// only suspect a violation; [RunUntil] confirms or refutes it.
type Incremental struct {
	// OnOpEnd, if set, is called for each operation that ends, in that order.
	OnOpEnd func(op *record.Op)

	// history checks the history. It is set to nil at the first suspected violation, which suspicion describes and
	// suspectedAt dates in logical time.
	history     *guarantee.Incremental
	suspicion   string
	suspectedAt int64
	invariants  *invariantChecker
	// logicalTime is the logical time up to which the run has been processed.
	logicalTime int64
	// These count the processed elements of each list in the world's record.
	ops, applied, streams, deliveries, holdings int
	// pendingOps are the operations in flight, and openStreams the open watch streams.
	pendingOps, openStreams []int
}

// NewIncremental returns a checker that starts at the beginning of a run.
func NewIncremental() *Incremental { return &Incremental{history: guarantee.NewIncremental()} }

// LogicalTime returns the logical time up to which the run has been processed.
func (f *Incremental) LogicalTime() int64 { return f.logicalTime }

// SuspectedViolation returns the logical time and a description of the first suspected violation, or 0 if the run is
// consistent so far.
func (f *Incremental) SuspectedViolation() (logicalTime int64, what string) {
	return f.suspectedAt, f.suspicion
}

// Invariants returns the results so far for LockOwnership, LeaseIsKept and the workloads' own invariants.
func (f *Incremental) Invariants() []InvariantResult {
	if f.invariants == nil {
		return nil
	}
	return f.invariants.results()
}

// Advance processes a run up to a logical time, including the entries applied before the next one. w must continue
// the run of the previous call.
func (f *Incremental) Advance(w *raftsim.World, logicalTime int64) {
	if f.invariants == nil {
		f.invariants = newInvariantChecker(w)
	}
	if f.history != nil {
		f.history.Log = func(recorded int) linearize.AppliedEntry { return w.Record().Applied(recorded - 1) }
	}
	for f.processApplied(w); f.logicalTime < logicalTime; f.processApplied(w) {
		f.logicalTime++
		f.processClientEvent(w)
	}
}

// processApplied processes the log entries that were applied before the next logical time.
func (f *Incremental) processApplied(w *raftsim.World) {
	for ; f.applied < w.Record().NumApplied() && w.Record().AppliedTime(f.applied) <= f.logicalTime; f.applied++ {
		a := w.Record().Applied(f.applied)
		f.invariants.processApplied(w, f.logicalTime, &a)
		if f.history != nil {
			f.history.Apply(&a)
		}
	}
	if f.history != nil && f.history.SuspectedViolation() != "" {
		f.suspectedAt, f.suspicion, f.history = f.logicalTime, f.history.SuspectedViolation(), nil
	}
	if lost, _ := w.Record().FirstLoss(); f.history != nil && lost > 0 && lost <= f.logicalTime {
		f.suspectedAt, f.suspicion, f.history = f.logicalTime, "a new cluster lacks records that were applied", nil
	}
}

// processClientEvent processes the call, return, lock acquisition or watch event at the current logical time.
func (f *Incremental) processClientEvent(w *raftsim.World) {
	if f.ops < w.NumOps() && w.Op(f.ops).Call == f.logicalTime {
		if f.history != nil && !isAlarm(w.Op(f.ops).Request) {
			f.history.Call(f.ops, f.logicalTime)
		}
		f.pendingOps = append(f.pendingOps, f.ops)
		f.ops++
		return
	}
	for i, number := range f.pendingOps {
		if op := w.Op(number); op.Return == f.logicalTime {
			f.pendingOps = slices.Delete(f.pendingOps, i, i+1)
			f.processReturn(w, number, &op)
			return
		}
	}
	if f.holdings < w.Record().LockHolds().Len() && w.Record().LockHolds().At(f.holdings).From == f.logicalTime {
		x := w.Record().LockHolds().At(f.holdings)
		f.invariants.processLockHold(w, f.logicalTime, &x)
		f.holdings++
		return
	}
	if f.history != nil {
		f.processWatchEvent(w)
	}
}

// processReturn processes the end of an operation.
func (f *Incremental) processReturn(w *raftsim.World, number int, op *record.Op) {
	if f.history != nil && !isAlarm(op.Request) {
		process := guarantee.Process{Member: uint64(op.Member), Incarnation: op.Incarnation}
		f.history.Return(number, &op.Operation, process)
	}
	f.invariants.processReturn(w, f.logicalTime, number, op)
	if f.OnOpEnd != nil {
		f.OnOpEnd(op)
	}
}

// processWatchEvent processes an event of a watch stream.
func (f *Incremental) processWatchEvent(w *raftsim.World) {
	if f.streams < w.Record().Streams().Len() && w.Record().Streams().At(f.streams).Opened == f.logicalTime {
		s := w.Record().Streams().At(f.streams)
		f.streams++
		f.openStreams = append(f.openStreams, f.streams)
		if s.Create.Start > 0 {
			f.history.Watch(f.streams, record.WatchRecord(&s))
		}
		return
	}
	deliveries := w.Record().Deliveries()
	if f.deliveries < deliveries.Len() && deliveries.At(f.deliveries).LogicalTime == f.logicalTime {
		d := deliveries.At(f.deliveries)
		f.deliveries++
		if s := w.Record().Streams().At(int(d.Stream - 1)); d.Response.Created && s.Create.Start == 0 {
			x := record.WatchRecord(&s)
			x.From = d.Response.Revision + 1
			f.history.Watch(int(d.Stream), x)
		}
		if b, ok := record.WatchBatch(&d.Response); ok {
			f.history.Receive(int(d.Stream), &b)
		}
		return
	}
	for i, number := range f.openStreams {
		if w.Record().Streams().At(number-1).Closed == f.logicalTime {
			f.history.Unwatch(number)
			f.openStreams = slices.Delete(f.openStreams, i, i+1)
			return
		}
	}
}
