package record

import (
	"bytes"
	"errors"
	"iter"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// appliedEntry is the stored form of a log entry that the cluster has applied. To save memory, Request is nil if it
// equals the request of the client operation that proposed the entry.
type appliedEntry struct {
	linearize.AppliedEntry
	// logicalTime orders this entry relative to client calls and returns.
	logicalTime int64
}

// lostRange is a range of applied log entries that were discarded by disaster recovery, such as restoring an older
// snapshot.
type lostRange struct {
	// The discarded entries are Log.applied[from:to].
	from, to int
	// logicalTime is the number of client events recorded before disaster recovery discarded the entries.
	logicalTime int64
	// at is the simulated time of the disaster recovery.
	at unit.Time
}

// FirstLoss returns when disaster recovery, such as a snapshot restore, first discarded applied entries: as a count of
// client events (logicalTime) and in simulated time. Both are 0 if that never happened.
func (l *Log) FirstLoss() (logicalTime int64, at unit.Time) {
	if len(l.losses) == 0 {
		return 0, 0
	}
	return l.losses[0].logicalTime, l.losses[0].at
}

// lastSurviving returns the highest index below n in l.applied whose entry survived every disaster recovery, such as a
// snapshot restore. It returns −1 if there is none.
func (l *Log) lastSurviving(n int) int {
	i := n - 1
	for k := len(l.losses) - 1; k >= 0; k-- {
		if x := &l.losses[k]; x.from <= i && i < x.to {
			i = x.from - 1
		}
	}
	return i
}

// DiscardAfter records that disaster recovery has discarded all log entries after index lastKept. lostOps are the
// history indexes of the acknowledged writes among those entries.
func (l *Log) DiscardAfter(lastKept raft.Index, now unit.Time) (lostOps []int) {
	n := l.applied.Len()
	from := n
	for i := l.lastSurviving(n); i >= 0 && raft.Index(l.applied.At(i).Index) > lastKept; i = l.lastSurviving(i) {
		from = i
	}
	if from < n {
		// Clip forces a copy, because clones of the log share the slice.
		l.losses = append(slices.Clip(l.losses), lostRange{from, n, l.logicalTime, now})
	}

	for i := range l.ops.Len() {
		op := l.ops.At(i)
		if !op.Effect.Applied || op.Effect.Lost || op.Effect.Index <= lastKept {
			continue
		}

		if op.Outcome == linearize.Completed && kv.Wrote(op.Response) {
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
	// At is the time at which the first member applied the revocation.
	At unit.Time
}

// LeaseExpiries returns the expirations of leases, in log order.
func (l *Log) LeaseExpiries() List[LeaseExpiry] { return List[LeaseExpiry]{l.expiries} }

// Apply records log entry a when the first member applies it, at the given time and simulation step. op is the history
// index of the client operation that proposed the entry, or −1 if no client did.
func (l *Log) Apply(a *replica.AppliedEntry, op int, now unit.Time, step int64) {
	l.appendApplied(a, op, now)
	if op >= 0 {
		l.setEffect(a, op, now, step)
	}
}

// appendApplied records a, an applied Raft entry that client operation op proposed, for the checkers. It skips what
// they do not model: alarms, users and roles, commands for a custom state machine, and requests that an alarm, the
// quota or a missing permission rejected. If one changed the store, later responses would contradict the log.
func (l *Log) appendApplied(a *replica.AppliedEntry, op int, now unit.Time) {
	if errors.Is(a.Err, kv.ErrNoSpace) || errors.Is(a.Err, kv.ErrCorrupt) ||
		(a.Err != nil && slices.Contains(auth.Denials(), a.Err)) {
		return
	}
	switch a.Request.(type) {
	case nil, kv.CommandRequest, kv.AlarmRequest, kv.AuthRequest:
		return
	}

	// An empty store is at revision 1.
	before := kv.Revision(1)
	if last := l.lastSurviving(l.applied.Len()); last >= 0 {
		before = l.applied.At(last).Revision
	}

	x := appliedEntry{
		Index:       uint64(a.Position.Index),
		Revision:    a.Revision,
		Op:          op,
		Request:     a.Request,
		Changed:     a.Revision != before,
		logicalTime: l.logicalTime,
	}
	if l.isRequestOf(op, a.Request) {
		// Log.Applied takes the request from the operation instead.
		x.Request = nil
	}
	l.applied.Append(x)

	// Ticket 0 means that no client requested the revocation, so the lease has expired.
	if r, ok := a.Request.(kv.LeaseRevokeRequest); ok && a.Ticket == 0 && a.Err == nil {
		l.expiries.Append(LeaseExpiry{r.ID, a.Position.Index, now})
	}
}

// isRequestOf reports whether r equals the request of the client operation at opIndex, so that r need not be stored
// twice.
func (l *Log) isRequestOf(opIndex int, r kv.Request) bool {
	if opIndex < 0 || opIndex >= l.ops.Len() {
		return false
	}

	// Compare the encodings, because == does not work on requests that contain slices.
	b := kv.AppendRequest(make([]byte, 0, 128), l.ops.At(opIndex).Request)
	n := len(b)
	b = kv.AppendRequest(b, r)
	return bytes.Equal(b[:n], b[n:])
}

// Applied returns the i-th key-value request that the cluster applied. i counts from 0, and is not a Raft index.
func (l *Log) Applied(i int) linearize.AppliedEntry {
	a := l.applied.At(i).AppliedEntry
	// The request is not stored if it equals that of its client operation.
	if a.Request == nil {
		a.Request = l.ops.At(a.Op).Request
	}
	return a
}

// AppliedLog returns all applied entries, even if their clients never got a response. It omits those that disaster
// recovery has discarded.
func (l *Log) AppliedLog() []linearize.AppliedEntry { return l.appliedBefore(l.logicalTime + 1) }

// appliedBefore returns the entries applied before logicalTime, except those that disaster recovery had discarded by
// then.
func (l *Log) appliedBefore(logicalTime int64) []linearize.AppliedEntry {
	log := make([]linearize.AppliedEntry, 0, l.numAppliedBefore(logicalTime))
	return slices.AppendSeq(log, l.entriesBefore(logicalTime))
}

// SurvivingEntries iterates over the entries of AppliedLog, without holding all of them in memory.
func (l *Log) SurvivingEntries() iter.Seq[linearize.AppliedEntry] {
	return l.entriesBefore(l.logicalTime + 1)
}

// entriesBefore iterates over the entries of appliedBefore.
func (l *Log) entriesBefore(logicalTime int64) iter.Seq[linearize.AppliedEntry] {
	return func(yield func(linearize.AppliedEntry) bool) {
		for i := range l.numAppliedBefore(logicalTime) {
			discards := func(x lostRange) bool { return x.from <= i && i < x.to && x.logicalTime < logicalTime }
			if !slices.ContainsFunc(l.losses, discards) && !yield(l.Applied(i)) {
				return
			}
		}
	}
}

// NumApplied returns how many requests the cluster has applied, excluding those that the checkers do not model.
func (l *Log) NumApplied() int { return l.applied.Len() }

// HasApplied reports whether the cluster applied any entry before logicalTime.
func (l *Log) HasApplied(logicalTime int64) bool {
	return l.applied.Len() > 0 && l.applied.At(0).logicalTime < logicalTime
}

// AppliedTime returns when the cluster applied its i-th request, as the number of client events recorded until then
// (logical time).
func (l *Log) AppliedTime(i int) int64 { return l.applied.At(i).logicalTime }

// RevisionBefore returns the store's revision after the last entry applied before logicalTime, ignoring entries that
// disaster recovery has discarded. It returns false if there is no such entry.
func (l *Log) RevisionBefore(logicalTime int64) (kv.Revision, bool) {
	last := l.lastSurviving(l.numAppliedBefore(logicalTime))
	if last < 0 {
		return 0, false
	}
	return l.applied.At(last).Revision, true
}

// numAppliedBefore returns the number of entries applied before logicalTime, including any that were discarded later.
func (l *Log) numAppliedBefore(logicalTime int64) int {
	return sort.Search(l.applied.Len(), func(i int) bool { return l.applied.At(i).logicalTime >= logicalTime })
}
