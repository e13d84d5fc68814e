package hazard

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
)

// subscription holds the watchers that one client has had for the same keys.
type subscription struct {
	client   *client
	watchers []*watcher
}

// findMissedChanges finds changes to watched keys that a client learned of neither from an event nor from a read.
func (h *history) findMissedChanges() {
	changes := h.watchedChanges()
	readRevisions := map[*client]*readIndex{}
	for _, s := range h.subscriptions() {
		if readRevisions[s.client] == nil {
			readRevisions[s.client] = newReadIndex(s.client)
		}

		// The latest misses are the most telling, since later events can't have made up for them.
		const maxMisses = 1000
		misses := 0
		for _, x := range slices.Backward(*changes.at(s.watchers[0].Create.Span)) {
			_, hasEvent := s.client.events[x.version()]
			isOwn := x.by != nil && x.by.client == s.client
			if hasEvent || isOwn || !s.watchers[0].wants(x) || readRevisions[s.client].includes(x) {
				continue
			}

			h.explainMiss(s, x)
			misses++
			if misses == maxMisses {
				break
			}
		}
	}
}

func (h *history) subscriptions() (list []*subscription) {
	type subject struct {
		client          *client
		span            kv.Span
		noPut, noDelete bool
	}
	bySubject := map[subject]*subscription{}
	for _, w := range h.watchers {
		id := subject{w.client, w.Create.Span, w.Create.NoPut, w.Create.NoDelete}
		if bySubject[id] == nil {
			bySubject[id] = &subscription{client: w.client}
			list = append(list, bySubject[id])
		}
		bySubject[id].watchers = append(bySubject[id].watchers, w)
	}
	return slices.DeleteFunc(list, func(s *subscription) bool { return !s.client.isProgram() })
}

// watchedChanges returns the changes in the span of each watcher.
func (h *history) watchedChanges() spanMap[[]*change] {
	watched := newSpanMap[[]*change]()
	for _, w := range h.watchers {
		watched.at(w.Create.Span)
	}

	for _, x := range h.changes {
		for list := range watched.containing(x.key()) {
			*list = append(*list, x)
		}
	}
	return watched
}

// wants reports whether x matches the keys and the filters of the watcher.
func (w *watcher) wants(x *change) bool {
	isFiltered := (x.isPut() && w.Create.NoPut) || (!x.isPut() && w.Create.NoDelete)
	return w.Create.Contains(x.key()) && !isFiltered
}

// readIndex holds the highest revision at which a client has read each key and range.
type readIndex struct{ spanMap[kv.Revision] }

func newReadIndex(x *client) *readIndex {
	index := &readIndex{newSpanMap[kv.Revision]()}
	for _, c := range x.calls {
		for _, span := range c.seenSpans() {
			highest := index.at(span)
			*highest = max(*highest, c.revision())
		}
	}
	return index
}

// includes reports whether a read might have shown the client x or a later state of its key.
func (index *readIndex) includes(x *change) bool {
	for revision := range index.containing(x.key()) {
		if *revision >= x.revision() {
			return true
		}
	}
	return false
}

// explainMiss adds a finding for a change that the client never saw, provided that there's a clear reason.
func (h *history) explainMiss(s *subscription, x *change) {
	// covering is the last watcher that starts at or before x, and beyond the first one after it that starts later.
	var covering, beyond *watcher
	for _, w := range s.watchers {
		if w.start != 0 && w.start <= x.revision() {
			covering, beyond = w, nil
		} else if w.created != never && beyond == nil {
			beyond = w
		}
	}

	switch {
	case beyond != nil && (covering == nil || covering.ended < beyond.created):
		h.explainGap(x, covering, beyond)
	case covering == nil || beyond != nil:
	case covering.problem != "":
		h.explainEndedWatch(s, x, covering)
	default:
		h.explainSilentWatch(x, covering)
	}
}

// isRecovering reports whether the client has tried to read the key or to reopen a stream since m, without success. The
// outage then explains more than the watch does.
func (x *client) isRecovering(key string, m moment) bool {
	return slices.ContainsFunc(x.callsAfter(m), func(c *call) bool {
		_, isForStore := c.Body.(kv.Request)
		return (!isForStore && c.returned == never) || (!c.hasSucceeded() && c.reads(key))
	})
}

func (h *history) explainGap(x *change, previous, next *watcher) {
	var read *call
	for _, c := range slices.Backward(next.client.callsBefore(next.requested)) {
		if c.hasSucceeded() && c.reads(x.key()) {
			read = c
			break
		}
	}
	if (read == nil && previous == nil) || next.client.isRecovering(x.key(), next.requested) {
		return // the client never knew the key, or it watches first and is about to read
	}
	mayDeliver := func(w *watcher) bool {
		return w.wants(x) && w.start != 0 && w.start <= x.revision() && w.ended == never
	}
	if slices.ContainsFunc(next.client.watchers, mayDeliver) { // with other keys or filters
		return
	}

	f := finding{kind: watchGap, site: next.site(), subject: next.client, strength: ordinary}
	for later := x.next; later != nil && f.strength != weak; later = later.next {
		if _, hasEvent := next.client.events[later.version()]; hasEvent {
			f.strength = weak
		}
	}

	f.describe = func() (string, []citation) {
		cited := []citation{h.citeChange(x), h.citeWatch(next)}
		if previous != nil && (read == nil || read.returned < previous.ended) {
			cited = append(cited, h.citeWatchEnd(previous))
		} else {
			cited = append(cited, h.citeCall(read))
		}
		return fmt.Sprintf("%s never saw the change to %s at revision %d: its watch started at revision %d.",
			next.Client, h.key(x), x.revision(), next.start), cited
	}
	h.add(f)
}

func (h *history) explainEndedWatch(s *subscription, x *change, last *watcher) {
	// A program can retry a hopeless watch forever, so go back to the first in the series of errors.
	first := last
	for _, w := range slices.Backward(s.watchers[:slices.Index(s.watchers, last)]) {
		if w.problem != last.problem {
			break
		}
		first = w
	}

	isReplacement := func(w *watcher) bool { return w.requested > last.requested && w.wants(x) }
	isFromRecipe := func(c *call) bool { return c.Recipe != "" && c.Source != "" && c.Source == last.source() }
	switch client := s.client; {
	case h.between(max(x.at, first.ended), client.lastAlive()) < patience:
		return
	case slices.ContainsFunc(client.watchers, isReplacement) || client.isRecovering(x.key(), last.ended):
		return
	case slices.ContainsFunc(client.calls, isFromRecipe): // the recipe has passed the error to the program
		return
	}

	h.add(finding{deadWatch, last.site(), s.client, ordinary, func() (string, []citation) {
		outcome := "its watch ended with an error and wasn't replaced"
		cited := []citation{h.citeWatch(s.watchers[0]), h.citeWatchEnd(first), h.citeChange(x)}
		if first != last {
			outcome = "its watch ended with an error, and so did every later one"
			cited = append(cited, h.citeWatchEnd(last))
		}
		cited = append(cited, h.citeEnd(s.client, "is still running and hasn't seen that change"))
		return fmt.Sprintf("%s never saw the change to %s at revision %d: %s.",
			last.Client, h.key(x), x.revision(), outcome), cited
	}})
}

// explainSilentWatch adds a weak finding, because every client that's cut off has silent watches.
func (h *history) explainSilentWatch(x *change, w *watcher) {
	if w.created == never {
		return
	}
	end := min(w.ended, w.client.lastAlive())
	silence := h.between(max(x.at, w.created), end)
	if silence < patience {
		return
	}

	h.add(finding{deadWatch, w.site(), w.client, weak, func() (string, []citation) {
		last := h.citeEnd(w.client, "has received no event for that change")
		last.at = end
		opening := h.citeWatch(w)
		if !w.RequiresLeader {
			opening.Text += ", without requiring a leader"
		}
		return fmt.Sprintf("%s never saw the change to %s at revision %d: its watch stayed open but silent for %.0fs.",
				w.Client, h.key(x), x.revision(), silence.Seconds()),
			[]citation{opening, h.citeChange(x), last}
	}})
}

// source is the same for a watcher and its resumptions.
func (w *watcher) source() string { return strings.TrimPrefix(w.Source, steps.ResumedPrefix) }

// site identifies the code that created a watcher. Without line numbers, its keys are the best we have.
func (w *watcher) site() string {
	if w.Source == "" {
		return fmt.Sprint(w.Create.Span)
	}
	return w.source()
}
