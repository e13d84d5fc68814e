package check

import (
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// Incremental checks a run in progress without processing the whole history again, in nearly constant memory. It can
// only suspect a violation; [RunUntil] confirms or refutes it.
type Incremental struct {
	// OnOpEnd, if set, is called for each operation that ends, in that order.
	OnOpEnd func(op *raftsim.Op)

	// live checks the history. It is set to nil at the first suspected violation, which suspicion describes and
	// suspectedAt dates in logical time.
	live       *linearize.Live
	doubt      string
	doubted    int64
	invariants *invariants
	// stamp is the logical time up to which the run has been processed.
	stamp int64
	// These count the processed elements of each list in the world's record.
	ops, applied, streams, deliveries, holdings int
	// pendingOps are the operations in flight, and openStreams the open watch streams.
	asked, listened []int
}

// NewIncremental returns a checker that starts at the beginning of a run.
func NewIncremental() *Incremental { return &Incremental{live: linearize.NewLive()} }

// LogicalTime returns the logical time up to which the run has been processed.
func (f *Incremental) LogicalTime() int64 { return f.stamp }

// SuspectedViolation returns the logical time and a description of the first suspected violation, or 0 if the run is
// consistent so far.
func (f *Incremental) SuspectedViolation() (stamp int64, what string) { return f.doubted, f.doubt }

// Invariants returns the results so far for LockOwnership, LeaseIsKept and the workloads' own invariants.
func (f *Incremental) Invariants() []InvariantResult {
	if f.invariants == nil {
		return nil
	}
	return f.invariants.findings()
}

// Advance processes a run up to a logical time, including the entries applied before the next one. w must continue
// the run of the previous call.
func (f *Incremental) Advance(w *raftsim.World, stamp int64) {
	if f.invariants == nil {
		f.invariants = newInvariants(w)
	}
	if f.live != nil {
		f.live.Log = func(record int) linearize.Applied { return w.AppliedAt(record - 1) }
	}
	for f.apply(w); f.stamp < stamp; f.apply(w) {
		f.stamp++
		f.take(w)
	}
}

// apply processes the log entries that were applied before the next logical time.
func (f *Incremental) apply(w *raftsim.World) {
	for ; f.applied < w.Applied() && w.AppliedStamp(f.applied) <= f.stamp; f.applied++ {
		a := w.AppliedAt(f.applied)
		f.invariants.apply(w, f.stamp, &a)
		if f.live != nil {
			f.live.Apply(&a)
		}
	}
	if f.live != nil && f.live.Doubt() != "" {
		f.doubted, f.doubt, f.live = f.stamp, f.live.Doubt(), nil
	}
	if lost, _ := w.FirstLoss(); f.live != nil && lost > 0 && lost <= f.stamp {
		f.doubted, f.doubt, f.live = f.stamp, "a new cluster lacks records that were applied", nil
	}
}

// take processes the call, return, lock acquisition or watch event at the current logical time.
func (f *Incremental) take(w *raftsim.World) {
	if f.ops < w.Ops() && w.Op(f.ops).Call == f.stamp {
		if f.live != nil && !isAlarm(w.Op(f.ops).Request) {
			f.live.Call(f.ops, f.stamp)
		}
		f.asked = append(f.asked, f.ops)
		f.ops++
		return
	}
	for i, number := range f.asked {
		if op := w.Op(number); op.Return == f.stamp {
			f.asked = slices.Delete(f.asked, i, i+1)
			f.end(w, number, &op)
			return
		}
	}
	if f.holdings < w.Recording().Holdings.Len() && w.Recording().Holdings.At(f.holdings).From == f.stamp {
		x := w.Recording().Holdings.At(f.holdings)
		f.invariants.hold(w, f.stamp, &x)
		f.holdings++
		return
	}
	if f.live != nil {
		f.listen(w)
	}
}

// end processes the end of an operation.
func (f *Incremental) end(w *raftsim.World, number int, op *raftsim.Op) {
	if f.live != nil && !isAlarm(op.Request) {
		f.live.Return(number, &op.Operation, linearize.Served{Member: uint64(op.Member), Life: op.Incarnation})
	}
	f.invariants.end(w, f.stamp, number, op)
	if f.OnOpEnd != nil {
		f.OnOpEnd(op)
	}
}

// listen processes an event of a watch stream.
func (f *Incremental) listen(w *raftsim.World) {
	if f.streams < w.Recording().Streams.Len() && w.Recording().Streams.At(f.streams).Opened == f.stamp {
		s := w.Recording().Streams.At(f.streams)
		f.streams++
		f.listened = append(f.listened, f.streams)
		if s.Create.Start > 0 {
			f.live.Watch(f.streams, raftsim.WatchRecord(&s))
		}
		return
	}
	if f.deliveries < w.Recording().Deliveries.Len() && w.Recording().Deliveries.At(f.deliveries).Stamp == f.stamp {
		d := w.Recording().Deliveries.At(f.deliveries)
		f.deliveries++
		if s := w.Recording().Streams.At(int(d.Stream - 1)); d.Response.Created && s.Create.Start == 0 {
			x := raftsim.WatchRecord(&s)
			x.From = d.Response.Revision + 1
			f.live.Watch(int(d.Stream), x)
		}
		if b, ok := raftsim.WatchBatch(&d.Response); ok {
			f.live.Hear(int(d.Stream), &b)
		}
		return
	}
	for i, number := range f.listened {
		if w.Recording().Streams.At(number-1).Closed == f.stamp {
			f.live.Unwatch(number)
			f.listened = slices.Delete(f.listened, i, i+1)
			return
		}
	}
}
