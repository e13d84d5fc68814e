package linearize

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Watch is one stream of events as a client received it. If a watch resumes after a lost connection, record it as one
// Watch if the client sees one stream; otherwise record one Watch for each connection, with From set to where it
// resumed.
type Watch struct {
	// Name identifies the watch in messages.
	Name string
	Span kv.Span
	// From is the first revision that was requested. For a watch that starts at the current
	// state, it is the revision after the one in the answer that created the watch.
	From kv.Revision
	// Next, if not 0, is the first revision that the client does not know yet, from an earlier
	// connection or a read. If From is later, the watch must not miss any event in between.
	Next kv.Revision
	// PrevKV reports whether events contain the previous pair.
	PrevKV bool
	// NoPut and NoDelete are the requested filters.
	NoPut, NoDelete bool
	// Batches holds the responses in order of arrival.
	Batches []Batch
	// AtRest reports whether the watch was still open at the end of the run, and had enough time without faults to
	// deliver everything. It must then have reached the end of the log.
	AtRest bool
}

// Batch is one response on a watch stream.
type Batch struct {
	// Revision is the revision in the response header.
	Revision kv.Revision
	// Events is empty in a progress notification.
	Events []kv.Event
	// Progress means that everything up to Revision has been delivered.
	Progress bool
	// Fragment means that the last revision continues in the next batch. Clients get
	// fragments only on request.
	Fragment bool
	// Compacted, if not 0, is the oldest available revision: the watch was canceled because it needed an older one.
	Compacted kv.Revision
}

// PropertyWatches is the property that checkWatches checks.
const PropertyWatches PropertyName = "watches"

// checkWatches checks that each watch received the matching events of the log in order, exactly once, and in whole
// revisions. A resumed watch misses nothing in between. A progress notification never overtakes an event, a watch is
// canceled by compaction only if it needs a compacted revision, and a drained watch has reached the end of the log.
func checkWatches(r *Record, t *timeline) Property {
	p := Property{Name: PropertyWatches, Checked: len(r.Watches)}
	if len(r.Watches) == 0 {
		return p.done("")
	}
	if t.applied != nil {
		for i := range r.Watches {
			newWatchCheck(&r.Watches[i], t, &p).run()
		}
	}
	return p.done(t.missing())
}

// watchCheck compares the batches of one watch with the events of the log.
type watchCheck struct {
	*Watch
	*timeline
	property *Property
	// next is the revision of the next expected event, and offset is that event's position within the revision.
	next   kv.Revision
	offset int
	// progress is the revision of the last progress notification. deliveredThrough is the last revision that the
	// client knows to be complete.
	progress, told kv.Revision
}

func newWatchCheck(x *Watch, t *timeline, p *Property) *watchCheck {
	return &watchCheck{Watch: x, timeline: t, property: p, next: max(2, x.From), told: max(0, x.From-1)}
}

func (w *watchCheck) run() {
	if !w.begin() {
		return
	}
	for k := range w.Batches {
		if !w.batch(&w.Batches[k]) {
			return
		}
	}
	w.skip()
	if w.AtRest && w.next <= w.head() {
		w.breaks(w.next, "watch %s never got revision %d, although the run ended quietly", w.Name, w.next)
	}
}

// begin checks that the watch misses no event before its first revision.
func (w *watchCheck) begin() bool {
	for r := max(w.Next, w.first); w.Next > 0 && r < w.From && r <= w.head(); r++ {
		if len(w.wanted(r)) > 0 {
			w.breaks(r, "watch %s continues with revision %d, and its client never learns of revision %d", w.Name, w.From, r)
			return false
		}
	}
	return true
}

// batch checks the next batch. It reports whether more may follow.
func (w *watchCheck) batch(b *Batch) bool {
	for n := range b.Events {
		if !w.event(&b.Events[n]) {
			return false
		}
	}
	if w.offset > 0 && !b.Fragment {
		w.breaks(w.next, "watch %s gets only a part of revision %d", w.Name, w.next)
		return false
	}
	if b.Compacted != 0 {
		w.ended(b.Compacted)
		return false
	}
	return !b.Progress || w.notice(b.Revision)
}

func (w *watchCheck) breaks(r kv.Revision, format string, args ...any) {
	w.property.breaks(nil, r, format, args...)
}

// wanted returns the events of a revision that match the watch's filters.
func (w *watchCheck) wanted(r kv.Revision) []kv.Event {
	if r > w.head() || r < w.first {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(w.events[r-w.first]), func(e kv.Event) bool {
		return !contains(w.Span, e.KV.Key) || w.NoPut && e.Kind == kv.EventPut || w.NoDelete && e.Kind == kv.EventDelete
	})
}

// skip moves past revisions without a matching event.
func (w *watchCheck) skip() {
	for w.offset == 0 && w.next <= w.head() && len(w.wanted(w.next)) == 0 {
		w.next++
	}
}

// event compares an event with the expected one.
func (w *watchCheck) event(e *kv.Event) bool {
	w.skip()
	r := e.KV.ModRevision
	wanted := w.wanted(w.next)
	switch {
	case r < w.next:
		w.breaks(r, "watch %s gets an event of revision %d twice or too late: it expects revision %d", w.Name, r, w.next)
		return false
	case r > w.next || len(wanted) == 0:
		w.breaks(r, "watch %s gets an event of revision %d: %s", w.Name, r, w.instead())
		return false
	case r <= w.progress:
		w.breaks(r, "watch %s gets an event of revision %d after a progress notice of %d", w.Name, r, w.progress)
		return false
	}
	want := wanted[w.offset]
	if e.Kind != want.Kind || e.KV != want.KV {
		w.breaks(r, "watch %s gets a wrong event at revision %d: %s, but the log contains %s", w.Name, r, eventWords(e), eventWords(&want))
		return false
	}
	if !w.prevFits(e, &want) {
		w.breaks(r, "watch %s gets a wrong previous pair in the event of revision %d for %s", w.Name, r, e.KV.Key)
		return false
	}
	w.offset++
	if w.offset == len(wanted) {
		w.next, w.offset, w.told = w.next+1, 0, r
	}
	return true
}

func (w *watchCheck) instead() string {
	if w.next > w.head() {
		return "the log has no more events for it"
	}
	return "it missed the events before"
}

func eventWords(e *kv.Event) string {
	if e.Kind == kv.EventDelete {
		return "delete " + shorten(e.KV.Key)
	}
	return "put " + pairWords(e.KV)
}

// prevFits checks the previous pair. It may be absent if its revision is compacted.
func (w *watchCheck) prevFits(e, want *kv.Event) bool {
	if !w.PrevKV {
		return e.Prev == nil
	}
	if e.Prev == nil || want.Prev == nil {
		return e.Prev == nil && (want.Prev == nil || w.givenUp(e.KV.ModRevision-1))
	}
	return *e.Prev == *want.Prev
}

// givenUp reports whether revision r has been compacted.
func (w *watchCheck) givenUp(r kv.Revision) bool {
	return slices.ContainsFunc(w.compactions, func(c appliedCompaction) bool { return c.revision > r })
}

// notice checks a progress notification: everything up to its revision must have been
// delivered.
func (w *watchCheck) notice(r kv.Revision) bool {
	w.skip()
	w.progress, w.told = max(w.progress, r), max(w.told, r)
	if w.next <= min(r, w.head()) {
		w.breaks(w.next, "watch %s gets a progress notice of revision %d before the events of %d", w.Name, r, w.next)
		return false
	}
	return true
}

// ended checks a watch that was canceled by compaction: the next revision that it needed must have been compacted. It
// is irrelevant whether that revision had a matching event, because the member can no longer know.
func (w *watchCheck) ended(compacted kv.Revision) {
	if needed := w.told + 1; needed >= compacted || !w.givenUp(compacted-1) {
		w.breaks(compacted, "watch %s was canceled because of a compaction at %d, although it only needed revisions from %d on", w.Name, compacted, needed)
	}
}
