package raftsim

import (
	"bytes"
	"errors"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// noteApplied records an applied entry. It skips alarms and user state machine commands, which
// the judge does not model, and requests that had no effect because of an alarm or the quota.
func (w *World) noteApplied(a *replica.AppliedEntry) {
	if errors.Is(a.Err, kv.ErrNoSpace) || errors.Is(a.Err, kv.ErrCorrupt) {
		return
	}
	before := kv.Revision(1)
	if last := w.lastKept(w.log.Len()); last >= 0 {
		before = w.log.At(last).Revision
	}
	switch a.Request.(type) {
	case nil, kv.CommandRequest, kv.AlarmRequest:
		return
	}
	op := -1
	if a.Ticket != 0 && a.Ticket < operatorTicket {
		op = attempt(a.Ticket - 1).op()
	}
	x := appliedEntry{
		AppliedEntry: linearize.AppliedEntry{Index: uint64(a.Position.Index), Revision: a.Revision, Op: op, Request: a.Request, Changed: a.Revision != before},
		stamp:        w.stamps,
	}
	if w.isAsked(op, a.Request) {
		x.Request = nil
	}
	w.log.Append(x)
	if r, ok := a.Request.(kv.LeaseRevokeRequest); ok && a.Ticket == 0 && a.Err == nil {
		w.leaseEnds.Append(LeaseEnd{r.ID, a.Position.Index, w.now, w.stamps})
	}
}

// LeaseEnd is the expiration of a lease: a revocation in the log that no client requested.
type LeaseEnd struct {
	Lease kv.LeaseID
	Index raft.Index
	// At is the time at which the first member applied it, stamp the number of stamps at that
	// time.
	At    unit.Time
	stamp int64
}

// isAsked reports whether r equals the request of an operation, so that it need not be stored
// twice.
func (w *World) isAsked(op int, r kv.Request) bool {
	if op < 0 || op >= w.ops.Len() {
		return false
	}
	b := kv.AppendRequest(make([]byte, 0, 128), w.ops.At(op).Request)
	n := len(b)
	b = kv.AppendRequest(b, r)
	return bytes.Equal(b[:n], b[n:])
}

// AppliedAt returns record i of the applied log.
func (w *World) AppliedAt(i int) linearize.AppliedEntry {
	a := w.log.At(i).AppliedEntry
	if a.Request == nil {
		a.Request = w.ops.At(a.Op).Request
	}
	return a
}

// AppliedLog returns all records that the members have applied, including those whose clients
// do not know that. It leaves out those that a new cluster has lost.
func (w *World) AppliedLog() []linearize.AppliedEntry { return w.appliedBefore(w.stamps + 1) }

// appliedBefore returns the records that were applied before a stamp, and not lost before it.
func (w *World) appliedBefore(stamp int64) []linearize.AppliedEntry {
	n := sort.Search(w.log.Len(), func(i int) bool { return w.log.At(i).stamp >= stamp })
	log := make([]linearize.AppliedEntry, 0, n)
	for i := range n {
		if !slices.ContainsFunc(w.losses, func(x loss) bool { return x.from <= i && i < x.to && x.stamp < stamp }) {
			log = append(log, w.AppliedAt(i))
		}
	}
	return log
}

// Applied returns the number of applied records, without alarms and user state machine
// commands.
func (w *World) Applied() int { return w.log.Len() }

// HasApplied reports whether any record was applied before a stamp.
func (w *World) HasApplied(stamp int64) bool {
	return w.log.Len() > 0 && w.log.At(0).stamp < stamp
}

// HasWatched reports whether a client had opened a watch stream at a stamp.
func (w *World) HasWatched(stamp int64) bool {
	return w.streams.Len() > 0 && w.streams.At(0).Opened <= stamp
}

// Record returns the data of the run for the checks beyond linearizability, see
// guarantee.Check.
func (w *World) Record() *guarantee.Record { return w.RecordUntil(w.stamps + 1) }

// RecordUntil returns the record as it was at a stamp.
func (w *World) RecordUntil(stamp int64) *guarantee.Record {
	r := &guarantee.Record{History: w.HistoryUntil(stamp), Applied: w.appliedBefore(stamp)}
	r.ServedBy = make([]guarantee.Process, 0, len(r.History))
	for i := range r.History {
		op := w.ops.At(i)
		r.ServedBy = append(r.ServedBy, guarantee.Process{Member: uint64(op.Member), Incarnation: op.Incarnation})
	}
	for i := range w.streams.Len() {
		s := w.streams.At(i)
		if s.Opened <= stamp {
			r.Watches = append(r.Watches, WatchRecord(&s))
		}
	}
	for i := range w.deliveries.Len() {
		d := w.deliveries.At(i)
		if d.Stamp > stamp {
			break
		}
		hear(&r.Watches[d.Stream-1], &d)
	}
	return r
}

// WatchRecord returns the record of a watch stream without any responses.
func WatchRecord(s *WatchStream) guarantee.Watch {
	return guarantee.Watch{
		Name: s.Name, Span: s.Create.Span, FirstUnseen: s.Next, From: s.Create.Start, PrevKV: s.Create.PrevKV,
		NoPut: s.Create.NoPut, NoDelete: s.Create.NoDelete,
	}
}

// hear adds a response to the record of a watch stream.
func hear(x *guarantee.Watch, d *Delivery) {
	if d.Response.Created && x.From == 0 {
		x.From = d.Response.Revision + 1
	}
	if b, ok := WatchBatch(&d.Response); ok {
		x.Batches = append(x.Batches, b)
	}
}

// WatchBatch converts a response. It returns false if the response says nothing about the log.
func WatchBatch(r *watch.Response) (guarantee.Batch, bool) {
	progress := !r.Created && !r.Canceled && len(r.Events) == 0
	return guarantee.Batch{
		Revision: r.Revision, Events: r.Events, Progress: progress, Fragment: r.Fragment, Compacted: r.CompactRevision,
	}, progress || len(r.Events) > 0 || r.CompactRevision != 0
}
