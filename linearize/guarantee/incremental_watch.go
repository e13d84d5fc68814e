package guarantee

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch records that a client opens a stream, identified by number. From must be known.
func (inc *Incremental) Watch(number int, x Watch) {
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
	inc.watches[number] = w
	if !w.checkStart() {
		inc.suspectf("%s", inc.watchResult.Reason)
	}
}

// Receive checks a batch that a client received on a watch stream.
func (inc *Incremental) Receive(number int, b *Batch) {
	w := inc.watches[number]
	if w == nil {
		return
	}
	if !w.checkBatch(b) {
		delete(inc.watches, number)
	}
	if inc.watchResult.Result == linearize.Violated {
		inc.suspectf("%s", inc.watchResult.Reason)
	}
}

// Unwatch records that a client closes a stream.
func (inc *Incremental) Unwatch(number int) { delete(inc.watches, number) }

// retainEvents keeps the events of the last revision as long as a watch may need them.
func (inc *Incremental) retainEvents(mark int) {
	log := &inc.watchLog
	if len(inc.watches) == 0 {
		log.firstRevision, log.events = inc.store.Revision()+1, nil
		return
	}
	log.events = append(log.events, inc.store.EventsSince(mark))
	if len(log.events)%minRecentEntries != 0 {
		return
	}
	needed := log.lastRevision() + 1
	//castaway:unordered a minimum
	for _, w := range inc.watches {
		w.skipUnmatched()
		needed = min(needed, w.next)
	}
	log.events = append([][]kv.Event(nil), log.events[needed-log.firstRevision:]...)
	log.firstRevision = needed
}

// rebuildEvents rebuilds dropped events from the log, starting at a revision.
func (inc *Incremental) rebuildEvents(from kv.Revision) {
	s := spec.New(spec.Options{Journal: true})
	var events [][]kv.Event
	for k := 1; s.Revision() < inc.watchLog.firstRevision-1; k++ {
		s.ClearJournal()
		before := s.Revision()
		s.ApplyLogged(inc.Log(k).Request) //nolint:errcheck // a replay has the same result as the first time
		if s.Revision() != before && s.Revision() >= from {
			events = append(events, s.EventsSince(0))
		}
	}
	inc.watchLog.firstRevision, inc.watchLog.events = from, append(events, inc.watchLog.events...)
}
