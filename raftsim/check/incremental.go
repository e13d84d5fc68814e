package check

import (
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// Incremental judges a run while it continues, without processing the whole history again. Its
// memory hardly grows with the run. See linearize.Live, which also explains what a doubt means.
type Incremental struct {
	// OnOpEnd, if set, is called for each operation that ends, in that order.
	OnOpEnd func(op *raftsim.Op)

	// live is nil once there is a doubt.
	live       *linearize.Live
	doubt      string
	doubted    int64
	invariants *invariants
	// stamp is the last one that was processed.
	stamp int64
	// ops, applied, streams, deliveries and holdings are the numbers of those that were
	// processed.
	ops, applied, streams, deliveries, holdings int
	// asked are the operations in progress, listened the open watch streams.
	asked, listened []int
}

// NewIncremental returns a Follower for a run that has not started.
func NewIncremental() *Incremental { return &Incremental{live: linearize.NewLive()} }

// LogicalTime returns the last stamp that was processed.
func (f *Incremental) LogicalTime() int64 { return f.stamp }

// SuspectedViolation returns the first stamp with a doubt and its description, or 0 if everything is
// consistent so far.
func (f *Incremental) SuspectedViolation() (stamp int64, what string) { return f.doubted, f.doubt }

// Invariants returns the results for LockOwnership, LeaseIsKept and the workloads' own
// invariants, up to the last processed stamp.
func (f *Incremental) Invariants() []InvariantResult {
	if f.invariants == nil {
		return nil
	}
	return f.invariants.findings()
}

// Advance processes a run up to a stamp. The world must continue the one of the previous call.
// Follow also processes what was applied between this stamp and the next one.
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

// apply processes the records that the members applied before the next stamp.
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

// take processes whatever has the current stamp.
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
