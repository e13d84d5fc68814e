package guarantee

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch records that a client opens a stream, identified by number. From must be known.
func (l *Incremental) Watch(number int, x Watch) {
	if len(l.watches) == 0 {
		l.watchLog.firstRevision, l.watchLog.events = l.store.Revision()+1, nil
	}
	needed := x.From
	if x.FirstUnseen > 0 {
		needed = min(needed, x.FirstUnseen)
	}
	if needed < l.watchLog.firstRevision {
		l.rebuildEvents(max(2, needed))
	}
	w := newWatchChecker(&x, &l.watchLog, &l.watchResult)
	l.watches[number] = w
	if !w.checkStart() {
		l.suspectf("%s", l.watchResult.Reason)
	}
}

// Receive checks a batch that a client received on a watch stream.
func (l *Incremental) Receive(number int, b *Batch) {
	w := l.watches[number]
	if w == nil {
		return
	}
	if !w.checkBatch(b) {
		delete(l.watches, number)
	}
	if l.watchResult.Result == linearize.Violated {
		l.suspectf("%s", l.watchResult.Reason)
	}
}

// Unwatch records that a client closes a stream.
func (l *Incremental) Unwatch(number int) { delete(l.watches, number) }

// retainEvents keeps the events of the last revision as long as a watch may need them.
func (l *Incremental) retainEvents(mark int) {
	t := &l.watchLog
	if len(l.watches) == 0 {
		t.firstRevision, t.events = l.store.Revision()+1, nil
		return
	}
	t.events = append(t.events, l.store.EventsSince(mark))
	if len(t.events)%minRecentEntries != 0 {
		return
	}
	needed := t.lastRevision() + 1
	//castaway:unordered a minimum
	for _, w := range l.watches {
		w.skipUnmatched()
		needed = min(needed, w.next)
	}
	t.events = append([][]kv.Event(nil), t.events[needed-t.firstRevision:]...)
	t.firstRevision = needed
}

// rebuildEvents rebuilds dropped events from the log, starting at a revision.
func (l *Incremental) rebuildEvents(from kv.Revision) {
	s := spec.New(spec.Options{Journal: true})
	var events [][]kv.Event
	for k := 1; s.Revision() < l.watchLog.firstRevision-1; k++ {
		s.ClearJournal()
		before := s.Revision()
		s.ApplyLogged(l.Log(k).Request) //nolint:errcheck // a replay has the same result as the first time
		if s.Revision() != before && s.Revision() >= from {
			events = append(events, s.EventsSince(0))
		}
	}
	l.watchLog.firstRevision, l.watchLog.events = from, append(events, l.watchLog.events...)
}
