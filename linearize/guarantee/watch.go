package guarantee

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch is one stream of events as a client received it. If a watch resumes after a lost connection, record it as one
// Watch if the client sees one stream; otherwise record one Watch for each connection, with From set to where it
// resumed.
type Watch struct {
	// Name identifies the watch in messages.
	Name string
	// Member is the ID of the member that served the watch, or 0 if that is not known.
	Member uint64
	Span   kv.Span
	// From is the first revision that was requested. For a watch that starts at the current
	// state, it is the revision after the one in the response that created the watch.
	From kv.Revision
	// FirstUnseen, if not 0, is the first revision that the client has not learned of from an earlier connection or a
	// read. A matching event at or after FirstUnseen but before From counts as lost.
	FirstUnseen kv.Revision
	// PrevKV is set if the watch requested the previous key-value pair in each event.
	PrevKV bool
	// NoPut and NoDelete are set if the watch asked to omit put events and delete events, respectively.
	NoPut, NoDelete bool
	// Batches holds the responses in order of arrival.
	Batches []Batch
	// Drained reports whether the watch was still open at the end of the run, and had enough time without faults to
	// deliver everything. It must then have reached the end of the log. Simulated runs don't set it; the fuzzer's audit
	// looks for silent watches instead.
	Drained bool
}

// Batch is one response on a watch stream.
type Batch struct {
	// Revision is the revision in the response header.
	Revision kv.Revision
	// Events holds the key changes that this response delivers. It is empty in a progress notification.
	Events []kv.Event
	// Progress marks a progress notification, which claims that all events up to Revision have been delivered.
	Progress bool
	// Fragment is set if the events of this response's last revision continue in the next response. That happens only
	// if the client has enabled fragmentation.
	Fragment bool
	// Compacted, if not 0, is the oldest available revision: the watch was canceled because it needed an older one.
	Compacted kv.Revision
}

// checkWatches checks that each watch received the matching events of the log in order, exactly once, and in whole
// revisions. A resumed watch misses nothing in between. A progress notification never overtakes an event, a watch is
// canceled by compaction only if it needs a compacted revision, and a drained watch has reached the end of the log.
func (c *checker) checkWatches() {
	c.Checked = len(c.Watches)
	if c.Checked > 0 && c.requireLog() {
		for i := range c.Watches {
			newWatchChecker(&c.Watches[i], c.log, &c.result).run()
		}
	}
}

// watchChecker compares the responses of one watch with the events that the applied log should have produced.
type watchChecker struct {
	*Watch
	*replayedLog
	property *result
	// olderEvents, if set, returns the events of a revision that the log no longer holds.
	olderEvents func(kv.Revision) []kv.Event
	// next is the revision of the next expected event, and offset is that event's position within the revision.
	next   kv.Revision
	offset int
	// wanted holds the matching events of revision next, while offset is not 0. If the watch has skipped some that a
	// compaction has discarded, it holds only the others.
	wanted []kv.Event
	// progress is the revision of the last progress notification. deliveredThrough is the last revision that the
	// client knows to be complete.
	progress, deliveredThrough kv.Revision
}

// newWatchChecker returns a checker that compares watch x with log, and records violations in p.
func newWatchChecker(x *Watch, log *replayedLog, p *result) *watchChecker {
	// An empty store is at revision 1, so no event has a revision below 2.
	return &watchChecker{
		Watch: x, replayedLog: log, property: p, next: max(2, x.From), deliveredThrough: max(0, x.From-1),
	}
}

// run checks all recorded responses of the watch and, if it had time to catch up, that it reached the end of the log.
func (w *watchChecker) run() {
	if !w.checkStart() {
		return
	}
	for k := range w.Batches {
		if !w.checkBatch(&w.Batches[k]) {
			return
		}
	}

	w.skipComplete(w.lastRevision())
	if w.Drained && w.next <= w.lastRevision() {
		w.violatef(w.next, "watch %s never got revision %d, although it had time to catch up", w.Name, w.next)
	}
}

// checkStart reports whether the watch starts early enough to deliver every matching event that its client has not
// seen yet, for example after a reconnect. If not, it records a violation.
func (w *watchChecker) checkStart() bool {
	// FirstUnseen is 0 if the watch does not continue from an earlier connection or read.
	for r := w.FirstUnseen; w.FirstUnseen > 0 && r < w.From && r <= w.lastRevision(); r++ {
		if w.hasMatchingEvent(r) {
			w.violatef(r, "watch %s continues with revision %d, and its client never learns of revision %d",
				w.Name, w.From, r)
			return false
		}
	}
	return true
}

// checkBatch checks the watch's next response b. It returns false after a violation, or if b cancels the watch.
func (w *watchChecker) checkBatch(b *Batch) bool {
	for n := range b.Events {
		if !w.checkEvent(&b.Events[n]) {
			return false
		}
	}

	// A nonzero offset means that b ended in the middle of a revision.
	if w.offset > 0 && !b.Fragment && !w.finishIfCompacted() {
		w.violatef(w.next, "watch %s gets only part of revision %d", w.Name, w.next)
		return false
	}
	if b.Compacted != 0 {
		w.checkCanceled(b.Compacted)
		return false
	}
	return !b.Progress || w.checkProgress(b.Revision)
}

// violatef records that the watch violated its guarantee at revision r.
func (w *watchChecker) violatef(r kv.Revision, message string, args ...any) {
	w.property.violatef(nil, r, message, args...)
}

// allEvents returns the events of revision r, which the caller must not change.
func (w *watchChecker) allEvents(r kv.Revision) []kv.Event {
	// Revisions below 2 have no events, and those below firstRevision are no longer in memory.
	if r >= 2 && r < w.firstRevision {
		return w.olderEvents(r)
	}
	return w.eventsOf(r)
}

// matches reports whether e is in the watch's key range and passes its filters.
func (w *watchChecker) matches(e *kv.Event) bool {
	filtered := (w.NoPut && e.Kind == kv.EventPut) || (w.NoDelete && e.Kind == kv.EventDelete)
	return !filtered && spec.SpanContains(w.Span, e.KV.Key)
}

// matchingEvents returns the events of revision r that the watch must receive.
func (w *watchChecker) matchingEvents(r kv.Revision) []kv.Event {
	return lists.Filter(w.allEvents(r), func(e kv.Event) bool { return w.matches(&e) })
}

// hasMatchingEvent reports whether the watch must receive any event of revision r.
func (w *watchChecker) hasMatchingEvent(r kv.Revision) bool {
	events := w.allEvents(r)
	for i := range events {
		if w.matches(&events[i]) {
			return true
		}
	}
	return false
}

// skipUnmatched advances w.next, the next expected revision, past those up to last that have no events for this watch.
func (w *watchChecker) skipUnmatched(last kv.Revision) {
	for w.offset == 0 && w.next <= last && !w.hasMatchingEvent(w.next) {
		w.next++
	}
}

// skipComplete is like skipUnmatched, but also passes a revision whose remaining events a compaction has discarded.
// The watch may still get those, so call it only when its responses have left revision last behind.
func (w *watchChecker) skipComplete(last kv.Revision) {
	last = min(last, w.lastRevision())
	w.skipUnmatched(last)
	for w.next <= last && w.finishIfCompacted() {
		w.skipUnmatched(last)
	}
}

// finishIfCompacted finishes revision w.next if the watch has received just what a compaction has kept of it.
func (w *watchChecker) finishIfCompacted() bool {
	kept, ok := w.keptEvents()
	if !ok || len(kept) != w.offset {
		return false
	}
	w.finishRevision()
	return true
}

// finishRevision records that the watch has received all of revision w.next.
func (w *watchChecker) finishRevision() {
	w.deliveredThrough = w.next
	w.next++
	w.offset = 0
	w.wanted = nil
}

// keptEvents returns the matching events of revision w.next that survive a compaction at that revision: the last one of
// each key. It returns false if there was no such compaction, or if the watch has already received other events. A
// later compaction is no excuse, because it would have canceled the watch.
func (w *watchChecker) keptEvents() (kept []kv.Event, ok bool) {
	if w.compactedBefore(func(c compaction) bool { return c.revision > w.next }) != w.next {
		return nil, false
	}

	events := w.allEvents(w.next)
	last := map[string]int{}
	for i := range events {
		last[events[i].KV.Key] = i
	}

	for i := range events {
		if last[events[i].KV.Key] == i && w.matches(&events[i]) {
			kept = append(kept, events[i])
		}
	}

	// The first w.offset events are the ones that the watch has received.
	return kept, len(kept) >= w.offset && slices.EqualFunc(kept[:w.offset], w.wanted[:w.offset], sameChange)
}

// sameChange reports whether two events are equal, apart from their previous key-value pairs.
func sameChange(a, b kv.Event) bool { return a.Kind == b.Kind && a.KV == b.KV }

// checkEvent reports whether e is the next event that the watch should receive, and records a violation if not.
func (w *watchChecker) checkEvent(e *kv.Event) bool {
	r := e.KV.ModRevision
	w.skipComplete(r - 1)
	w.skipUnmatched(w.lastRevision())
	if w.offset == 0 {
		w.wanted = w.matchingEvents(w.next)
	}
	if len(w.wanted) > 0 && !sameChange(*e, w.wanted[w.offset]) {
		// A compaction at this revision may have discarded the expected event.
		if kept, ok := w.keptEvents(); ok && len(kept) > w.offset {
			w.wanted = kept
		}
	}

	switch {
	case r < w.next:
		w.violatef(r, "watch %s gets an event of revision %d twice or too late: it expects revision %d",
			w.Name, r, w.next)
	case w.next > w.lastRevision():
		w.violatef(r, "watch %s gets an event of revision %d: the log has no more events for it", w.Name, r)
	case r > w.next || len(w.wanted) == 0:
		w.violatef(r, "watch %s gets an event of revision %d: it missed earlier events", w.Name, r)
	case r <= w.progress:
		w.violatef(r, "watch %s gets an event of revision %d after a progress notification of %d",
			w.Name, r, w.progress)
	case !sameChange(*e, w.wanted[w.offset]):
		w.violatef(r, "watch %s gets a wrong event at revision %d: %s, but the log contains %s",
			w.Name, r, formatEvent(e), formatEvent(&w.wanted[w.offset]))
	case !w.prevKVMatches(e, &w.wanted[w.offset]):
		w.violatef(r, "watch %s gets a wrong previous pair in the event of revision %d for %s", w.Name, r, e.KV.Key)
	default:
		w.offset++
		if w.offset == len(w.wanted) {
			w.finishRevision()
		}
		return true
	}
	return false
}

// formatEvent formats a watch event as "put …" or "delete …", for a violation's message.
func formatEvent(e *kv.Event) string {
	if e.Kind == kv.EventDelete {
		return "delete " + format.Shorten(e.KV.Key)
	}
	return "put " + format.KeyValue(e.KV)
}

// prevKVMatches reports whether e has the same previous key-value pair as want, if the watch requested it, and none
// otherwise. The pair may be missing if its revision is compacted.
func (w *watchChecker) prevKVMatches(e, want *kv.Event) bool {
	if !w.PrevKV {
		return e.Prev == nil
	}
	if e.Prev == nil || want.Prev == nil {
		return e.Prev == nil && (want.Prev == nil || w.isCompacted(e.KV.ModRevision-1))
	}
	return *e.Prev == *want.Prev
}

// isCompacted reports whether revision r has been compacted.
func (w *watchChecker) isCompacted(r kv.Revision) bool {
	return len(w.compactions) > 0 && w.compactions[len(w.compactions)-1].revision > r
}

// checkProgress reports whether all events up to revision r were delivered before a progress notification for r, and
// records a violation if not.
func (w *watchChecker) checkProgress(r kv.Revision) bool {
	w.skipComplete(r)
	w.progress = max(w.progress, r)
	w.deliveredThrough = max(w.deliveredThrough, r)
	if w.next <= min(r, w.lastRevision()) {
		w.violatef(w.next, "watch %s gets a progress notification of revision %d before the events of %d",
			w.Name, r, w.next)
		return false
	}
	return true
}

// checkCanceled examines a watch that was canceled because of a compaction at compactRevision. It records a violation
// unless the watch still needed an older revision, with or without a matching event.
func (w *watchChecker) checkCanceled(compactRevision kv.Revision) {
	// It is also a violation if the log has no compaction that reaches compactRevision.
	if needed := w.deliveredThrough + 1; needed >= compactRevision || !w.isCompacted(compactRevision-1) {
		w.violatef(compactRevision,
			"watch %s was canceled because of a compaction at %d, although it only needed revisions from %d on",
			w.Name, compactRevision, needed)
	}
}
