package mvcc

import (
	"iter"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Events iterates over all changes from a revision on, that one included. The revisions are in ascending order, each
// with its events in the order of the changes. The KV of a deletion has only Key and ModRevision. Prev is set if the
// key existed before the revision and that state is still kept. The error is kv.ErrCompacted for a revision below the
// compacted one. At the compacted revision itself, the events that the compaction kept are returned. A future revision
// has no events. The store must not be changed during the iteration, but a clone may be.
func (s *Store) Events(since kv.Revision) (iter.Seq2[kv.Revision, []kv.Event], error) {
	if since < s.compacted {
		return nil, kv.ErrCompacted
	}

	return func(yield func(kv.Revision, []kv.Event) bool) {
		var events []kv.Event
		for v := range s.changes(since) {
			// A change of the next revision completes the events so far.
			if last := len(events) - 1; last >= 0 && events[last].KV.ModRevision != v.mod {
				if !yield(events[last].KV.ModRevision, events) {
					return
				}
				events = nil
			}
			events = append(events, s.event(v))
		}
		if len(events) > 0 {
			yield(events[0].KV.ModRevision, events)
		}
	}, nil
}

// LatestEvents returns the puts and deletions of the newest revision, in the order in which they were made.
func (s *Store) LatestEvents() (events []kv.Event) {
	events = slices.Grow(events, s.log.len()-s.log.search(s.revision))
	for v := range s.changes(s.revision) {
		events = append(events, s.event(v))
	}
	return events
}

// changes iterates over the key versions written at or after startRev that are not compacted, in revision order.
func (s *Store) changes(startRev kv.Revision) iter.Seq[*version] {
	return func(yield func(*version) bool) {
		for v := range s.log.from(s.log.search(max(startRev, s.compacted))) {
			// A compaction keeps only the last change of each key at the compacted revision.
			isSuperseded := v.mod == s.compacted && s.superseded[v.sub]
			if !isSuperseded && !yield(v) {
				return
			}
		}
	}
}

// event returns the watch event for the put or deletion that created v.
func (s *Store) event(v *version) kv.Event {
	e := kv.Event{Kind: kv.EventPut, KV: v.keyValue()}
	if !v.live() {
		e.Kind = kv.EventDelete
	}

	// At the compacted revision, the previous version is gone, even if its memory has not been reclaimed yet.
	if before := v.older.liveAt(v.mod - 1); before != nil && v.mod > s.compacted {
		e.Prev = new(before.keyValue())
	}
	return e
}
