package guarantee

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch records that a client opens watch x, which Receive and Unwatch refer to by id. x.From must be set.
func (inc *Incremental) Watch(id int, x Watch) {
	if len(inc.watches) == 0 {
		inc.watchLog.firstRevision, inc.watchLog.events = inc.store.Revision()+1, nil
	}
	needed := x.From
	if x.FirstUnseen > 0 {
		needed = min(needed, x.FirstUnseen)
	}
	if needed < inc.watchLog.firstRevision {
		inc.rebuildEvents(max(2, needed))
	}
	w := newWatchChecker(&x, &inc.watchLog, &inc.watchResult)
	inc.watches[id] = w
	if !w.checkStart() {
		inc.suspectf("%s", inc.watchResult.Reason)
	}
}

// Receive checks the response b that a client received on watch id against the events of the applied log.
func (inc *Incremental) Receive(id int, b *Batch) {
	w := inc.watches[id]
	if w == nil {
		return
	}
	if !w.checkBatch(b) {
		delete(inc.watches, id)
	}
	if inc.watchResult.Result == linearize.Violated {
		inc.suspectf("%s", inc.watchResult.Reason)
	}
}

// Unwatch records that a client closes watch id.
func (inc *Incremental) Unwatch(id int) { delete(inc.watches, id) }

// retainEvents saves the watch events of the log entry just applied, whose changes start at journalPos in the store's
// undo journal. It periodically drops the events that no open watch needs.
func (inc *Incremental) retainEvents(journalPos int) {
	log := &inc.watchLog
	if len(inc.watches) == 0 {
		log.firstRevision, log.events = inc.store.Revision()+1, nil
		return
	}
	log.events = append(log.events, inc.store.EventsSince(journalPos))
	if len(log.events)%minRecentEntries != 0 {
		return
	}
	needed := log.lastRevision() + 1
	//castaway:unordered the loop computes a minimum, which does not depend on iteration order
	for _, w := range inc.watches {
		w.skipUnmatched()
		needed = min(needed, w.next)
	}
	log.events = append([][]kv.Event(nil), log.events[needed-log.firstRevision:]...)
	log.firstRevision = needed
}

// rebuildEvents replays the log to restore the watch events since startRevision, which were dropped from memory.
func (inc *Incremental) rebuildEvents(startRevision kv.Revision) {
	s := spec.New(spec.Options{Journal: true})
	var events [][]kv.Event
	for k := 1; s.Revision() < inc.watchLog.firstRevision-1; k++ {
		s.ClearJournal()
		before := s.Revision()
		s.ApplyLogged(inc.Log(k).Request) //nolint:errcheck // a replay has the same result as the first time
		if s.Revision() != before && s.Revision() >= startRevision {
			events = append(events, s.EventsSince(0))
		}
	}
	inc.watchLog.firstRevision, inc.watchLog.events = startRevision, append(events, inc.watchLog.events...)
}
