package guarantee

import (
	"fmt"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/budget"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// replayedLog holds the revisions and watch events that result from replaying a run's applied Raft log on the
// reference store.
type replayedLog struct {
	applied []linearize.AppliedEntry
	// entryOfRevision holds, for each revision from 2 on, the index in replayedLog.applied of the log entry that
	// created the revision.
	entryOfRevision []int
	// firstRevision is the oldest revision whose watch events are still in memory.
	firstRevision kv.Revision
	// events[i] holds the watch events of revision firstRevision+i.
	events [][]kv.Event
	// compactions lists the compactions that succeeded, oldest first. Their revisions increase.
	compactions []compaction
	// effective lists the indices in replayedLog.applied of the entries that changed keys or leases, or compacted.
	effective []int
	// result is the outcome of the guarantee AppliedLog: each applied entry had the same effect on the cluster's
	// revision as it has on the reference store.
	result result
	poll   func()
}

// compaction is a successful compaction up to revision, which was applied while the store was at storeRevision. entry
// is its index in the applied log.
type compaction struct {
	entry                   int
	storeRevision, revision kv.Revision
}

// newReplayedLog replays appliedLog on the reference store, and indexes its revisions, events and compactions. If poll
// is not nil, it is called periodically so that the caller can do other work.
func newReplayedLog(appliedLog []linearize.AppliedEntry, poll func()) *replayedLog {
	log := &replayedLog{
		applied: appliedLog, firstRevision: 2, poll: poll, result: result{Checked: len(appliedLog)},
	}
	log.replay(log.indexEntry)
	return log
}

// replay applies the log to a new store, and returns it. After each entry, it calls visit with the entry's index in
// log.applied and its error.
func (log *replayedLog) replay(visit func(k int, s *spec.Store, err error)) *spec.Store {
	s := spec.New(spec.Options{KeepPast: true, Journal: true})

	for k := range log.applied {
		if log.poll != nil && k%budget.YieldInterval == budget.YieldInterval-1 {
			log.poll()
		}

		s.ClearJournal()
		err := s.ApplyLogged(log.applied[k].Request)
		visit(k, s, err)
	}
	return s
}

// indexEntry records log.applied[k], which s has just applied with the result err.
func (log *replayedLog) indexEntry(k int, s *spec.Store, err error) {
	a := &log.applied[k]
	if log.record(k, a, s, 0, err) {
		log.entryOfRevision = append(log.entryOfRevision, k)
	}

	// Grants, revokes and compactions can have an effect without creating a revision.
	revisionless := spec.IsRevisionless(a.Request) && !isUnlogged(a.Request)
	if a.Changed || (revisionless && err == nil) {
		log.effective = append(log.effective, k)
	}
}

// record adds the events or the compaction of a, the entry with index k, and checks the revision that it claims. s has
// just applied a with the result err, and its journal was at mark before. record reports whether a created a revision.
func (log *replayedLog) record(k int, a *linearize.AppliedEntry, s *spec.Store, mark int, err error) (changed bool) {
	before := log.lastRevision()
	changed = s.Revision() != before
	if changed {
		log.events = append(log.events, s.EventsSince(mark))
	}
	if c, ok := a.Request.(kv.CompactRequest); ok && err == nil {
		log.compactions = append(log.compactions, compaction{k, before, c.Revision})
	}

	// A Revision of 0 was not recorded, and contradicts nothing.
	if a.Changed != changed || (changed && a.Revision != 0 && a.Revision != s.Revision()) {
		created := "none"
		if changed {
			created = fmt.Sprintf("revision %d", s.Revision())
		}
		log.result.violatef(opsOf(a), s.Revision(),
			"log entry %d (%s) claims to have created revision %d, but by the specification it creates %s",
			a.Index, format.Shorten(a.Request.String()), a.Revision, created)
	}
	return changed
}

// opsOf returns a slice with the history index of the client operation that caused entry, or nil if none did.
func opsOf(entry *linearize.AppliedEntry) []int {
	if entry.Op < 0 {
		return nil
	}
	return []int{entry.Op}
}

// lastRevision returns the store's revision at the end of the log.
func (log *replayedLog) lastRevision() kv.Revision {
	return log.firstRevision + kv.Revision(len(log.events)) - 1
}

// eventsOf returns the watch events of revision r, or nil if the log does not hold that revision.
func (log *replayedLog) eventsOf(r kv.Revision) []kv.Event {
	if r < log.firstRevision || r > log.lastRevision() {
		return nil
	}
	return log.events[r-log.firstRevision]
}

// compactedBefore returns the revision of the last compaction for which isLater is false, or −1 if there is none.
func (log *replayedLog) compactedBefore(isLater func(compaction) bool) kv.Revision {
	if n := sort.Search(len(log.compactions), func(i int) bool { return isLater(log.compactions[i]) }); n > 0 {
		return log.compactions[n-1].revision
	}
	return -1
}
