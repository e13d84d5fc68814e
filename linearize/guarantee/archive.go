package guarantee

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// archive replays the log on demand, for reads and watches of revisions that have left an Incremental's window. Like a
// member, it keeps old revisions only until they are compacted, so that its memory does not grow with the run.
type archive struct {
	store *spec.Store
	// entries is the number of log entries that have been applied to store.
	entries int
	// oldest is the first revision that can be read. It is that of the last compaction but one, because a response can
	// arrive after the compaction of its revision.
	oldest kv.Revision
	// history holds the events from revision oldest on.
	history replayedLog
}

func newArchive() *archive {
	store := spec.New(spec.Options{KeepPast: true, Journal: true})
	// An empty store is at revision 1, so the first events have revision 2.
	return &archive{store: store, history: replayedLog{firstRevision: 2}}
}

// advance applies entries of log until the archive has revision r, which the log must contain.
func (a *archive) advance(r kv.Revision, log func(n int) linearize.AppliedEntry) {
	for a.store.Revision() < r {
		a.entries++
		a.store.ClearJournal()
		revision, compacted := a.store.Revision(), a.store.Compacted()
		a.store.ApplyLogged(log(a.entries).Request) //nolint:errcheck // a replay has the same result as the first time

		switch {
		case a.store.Revision() != revision:
			a.history.events = append(a.history.events, a.store.EventsSince(0))
		case a.store.Compacted() != compacted:
			// Stay one compaction behind, because a response can arrive after the compaction of its revision.
			a.oldest = compacted
			a.store.ForgetBefore(a.oldest)
			a.store.ForgetLeases()
			a.history.dropEventsBefore(a.oldest)
		}
	}
}

// archiveAt returns an archive that has revision r, which member has served. All members share one archive. Only one
// that has missed compactions, for example behind a partition, gets its own, which then advances along with it.
func (inc *Incremental) archiveAt(r kv.Revision, member uint64) *archive {
	a := inc.archive
	if r < a.oldest {
		if a = inc.staleArchives[member]; a == nil || r < a.oldest {
			a = newArchive()
			inc.staleArchives[member] = a
		}
	}
	a.advance(r, inc.Log)
	return a
}

// dropEventsBefore frees the events of the revisions below r.
func (log *replayedLog) dropEventsBefore(r kv.Revision) {
	if r > log.firstRevision {
		log.events = slices.Delete(log.events, 0, int(r-log.firstRevision))
		log.firstRevision = r
	}
}
