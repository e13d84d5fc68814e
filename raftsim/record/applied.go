package record

import (
	"bytes"
	"errors"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// appliedEntry is an applied record of the log. Its request is nil if it equals that of its
// operation.
type appliedEntry struct {
	linearize.AppliedEntry
	// logicalTime is the number of stamps at that time.
	logicalTime int64
}

// This file is about operators who start a new cluster from the remains of an old one. From then
// on, the world checks the new cluster. The other members are left behind: they can still run,
// and even elect a leader among themselves, but no message passes between the two clusters.

// lostRange is a part of the applied log that a new cluster does not have.
type lostRange struct {
	// from and to are the first lost record and the one after the last.
	from, to int
	// logicalTime is the number of stamps at that time.
	logicalTime int64
	at          unit.Time
}

// FirstLoss returns the stamp and the time at which a new cluster first lost a part of the applied log, or 0.
func (l *Log) FirstLoss() (logicalTime int64, at unit.Time) {
	if len(l.losses) == 0 {
		return 0, 0
	}
	return l.losses[0].logicalTime, l.losses[0].at
}

// lastSurviving returns the last record of the applied log before record n that no new cluster has lost, or
// −1.
func (l *Log) lastSurviving(n int) int {
	i := n - 1
	for k := len(l.losses) - 1; k >= 0; k-- {
		if x := &l.losses[k]; x.from <= i && i < x.to {
			i = x.from - 1
		}
	}
	return i
}

// DiscardAfter marks the effects of all entries after kept as lost. It returns the operations whose
// changes had been acknowledged.
func (l *Log) DiscardAfter(kept raft.Index, now unit.Time) (lostOps []int) {
	n := l.applied.Len()
	from := n
	for i := l.lastSurviving(n); i >= 0 && raft.Index(l.applied.At(i).Index) > kept; i = l.lastSurviving(i) {
		from = i
	}
	if from < n {
		l.losses = append(slices.Clip(l.losses), lostRange{from, n, l.logicalTime, now})
	}
	for i := range l.ops.Len() {
		op := l.ops.At(i)
		if !op.Effect.Applied || op.Effect.Lost || op.Effect.Index <= kept {
			continue
		}
		if op.Outcome == linearize.Answered && linearize.Wrote(op.Response) {
			lostOps = append(lostOps, i)
		}
		op.Effect.Lost = true
		l.ops.Set(i, op)
	}
	return lostOps
}

// LeaseExpiry is the expiration of a lease: a revocation in the log that no client requested.
type LeaseExpiry struct {
	Lease kv.LeaseID
	Index raft.Index
	// At is the time at which the first member applied it, stamp the number of stamps at that
	// time.
	At unit.Time
}

// LeaseExpiries returns the expirations of leases, in log order.
func (l *Log) LeaseExpiries() List[LeaseExpiry] { return List[LeaseExpiry]{&l.expiries} }

// Apply records that an entry was applied for the first time, at the given time and step of the simulation. op is the
// index of the operation that proposed the entry, or −1 if no client did.
func (l *Log) Apply(a *replica.AppliedEntry, op int, now unit.Time, step int64) {
	l.appendApplied(a, op, now)
	if op >= 0 {
		l.setEffect(a, op, now, step)
	}
}

// appendApplied records an applied entry. It skips alarms and user state machine commands, which
// the judge does not model, and requests that had no effect because of an alarm or the quota.
func (l *Log) appendApplied(a *replica.AppliedEntry, op int, now unit.Time) {
	if errors.Is(a.Err, kv.ErrNoSpace) || errors.Is(a.Err, kv.ErrCorrupt) {
		return
	}
	before := kv.Revision(1)
	if last := l.lastSurviving(l.applied.Len()); last >= 0 {
		before = l.applied.At(last).Revision
	}
	switch a.Request.(type) {
	case nil, kv.CommandRequest, kv.AlarmRequest:
		return
	}
	x := appliedEntry{
		AppliedEntry: linearize.AppliedEntry{Index: uint64(a.Position.Index), Revision: a.Revision, Op: op, Request: a.Request, Changed: a.Revision != before},
		logicalTime:  l.logicalTime,
	}
	if l.isRequestOf(op, a.Request) {
		x.Request = nil
	}
	l.applied.Append(x)
	if r, ok := a.Request.(kv.LeaseRevokeRequest); ok && a.Ticket == 0 && a.Err == nil {
		l.expiries.Append(LeaseExpiry{r.ID, a.Position.Index, now})
	}
}

// isRequestOf reports whether r equals the request of an operation, so that it need not be stored
// twice.
func (l *Log) isRequestOf(op int, r kv.Request) bool {
	if op < 0 || op >= l.ops.Len() {
		return false
	}
	b := kv.AppendRequest(make([]byte, 0, 128), l.ops.At(op).Request)
	n := len(b)
	b = kv.AppendRequest(b, r)
	return bytes.Equal(b[:n], b[n:])
}

// Applied returns record i of the applied log.
func (l *Log) Applied(i int) linearize.AppliedEntry {
	a := l.applied.At(i).AppliedEntry
	if a.Request == nil {
		a.Request = l.ops.At(a.Op).Request
	}
	return a
}

// AppliedLog returns all records that the members have applied, including those whose clients
// do not know that. It leaves out those that a new cluster has lost.
func (l *Log) AppliedLog() []linearize.AppliedEntry { return l.appliedBefore(l.logicalTime + 1) }

// appliedBefore returns the records that were applied before a stamp, and not lost before it.
func (l *Log) appliedBefore(logicalTime int64) []linearize.AppliedEntry {
	n := l.numAppliedBefore(logicalTime)
	log := make([]linearize.AppliedEntry, 0, n)
	for i := range n {
		if !slices.ContainsFunc(l.losses, func(x lostRange) bool { return x.from <= i && i < x.to && x.logicalTime < logicalTime }) {
			log = append(log, l.Applied(i))
		}
	}
	return log
}

// NumApplied returns the number of applied records, without alarms and user state machine
// commands.
func (l *Log) NumApplied() int { return l.applied.Len() }

// HasApplied reports whether any record was applied before a stamp.
func (l *Log) HasApplied(logicalTime int64) bool {
	return l.applied.Len() > 0 && l.applied.At(0).logicalTime < logicalTime
}

// AppliedTime returns the logical time at which record i of the applied log was first applied.
func (l *Log) AppliedTime(i int) int64 { return l.applied.At(i).logicalTime }

// RevisionBefore returns the revision of the last entry that was applied before a logical time and has not been
// discarded. It returns false if there is none.
func (l *Log) RevisionBefore(logicalTime int64) (kv.Revision, bool) {
	last := l.lastSurviving(l.numAppliedBefore(logicalTime))
	if last < 0 {
		return 0, false
	}
	return l.applied.At(last).Revision, true
}

func (l *Log) numAppliedBefore(logicalTime int64) int {
	return sort.Search(l.applied.Len(), func(i int) bool { return l.applied.At(i).logicalTime >= logicalTime })
}
