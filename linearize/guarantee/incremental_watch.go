package guarantee

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch records that a client opens watch x, which Receive and Unwatch refer to by id. x.From must be set.
func (inc *Incremental) Watch(id int, x Watch) {
	w := newWatchChecker(&x, &inc.replayed, &inc.replayed.result)
	w.olderEvents = func(r kv.Revision) []kv.Event { return inc.archiveAt(r, x.Member).history.eventsOf(r) }
	inc.watches[id] = w
	w.checkStart()
	inc.skipAhead(w)
}

// Receive checks the response b that a client received on watch id against the events of the applied log.
func (inc *Incremental) Receive(id int, b *Batch) {
	w := inc.watches[id]
	if w == nil {
		// The watch was closed or canceled, or has already failed a check.
		return
	}

	switch {
	case !w.checkBatch(b):
		// b canceled the watch, or is a violation.
		delete(inc.watches, id)
	case w.next < inc.replayed.firstRevision:
		// The watch is still catching up on revisions that are only in the archive.
		inc.skipAhead(w)
	}
}

// Unwatch records that a client closes watch id.
func (inc *Incremental) Unwatch(id int) { delete(inc.watches, id) }

// skipAhead advances w to its next matching event while the revisions in between are cheap to get, so that an idle
// watch never needs those that have been compacted since.
func (inc *Incremental) skipAhead(w *watchChecker) {
	if w.next >= min(inc.replayed.firstRevision, inc.store.Compacted()) {
		w.skipUnmatched(w.lastRevision())
	}
}

// dropOldEvents frees the events that have left the window, after all watches have had the chance to skip them.
func (inc *Incremental) dropOldEvents() {
	log := &inc.replayed
	// Collect the changed keys, unless there is no watch to compare them with.
	var keys []string
	for i := 0; len(inc.watches) > 0 && i < len(log.events); i++ {
		for k := range log.events[i] {
			keys = append(keys, log.events[i][k].KV.Key)
		}
	}
	slices.Sort(keys)

	//castaway:unordered each watch is handled independently of the others
	for _, w := range inc.watches {
		i, _ := slices.BinarySearch(keys, w.Span.Key)
		if w.next < log.firstRevision || (i < len(keys) && spec.SpanContains(w.Span, keys[i])) {
			inc.skipAhead(w)
		} else { // none of its keys has changed, which is the usual case among thousands of watches
			w.next = max(w.next, log.lastRevision()+1)
		}
	}

	log.dropEventsBefore(inc.baseRevision + 1)
}
