package watch

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// maxBatchRevisions limits how many revisions with matching events lagging watchers catch up on at a time, as in etcd.
const maxBatchRevisions = 1000

// catchUp reads the next batch of history for all watchers of the stream that lag, and adds the events to the queue.
// Watchers that have reached the newest revision are up to date again.
func (s *Stream) catchUp() {
	s.cancelCompacted()
	if len(s.lagging) == 0 {
		s.full = false
		return
	}
	from := s.lagging[0].next
	for _, w := range s.lagging {
		from = min(from, w.next)
	}
	s.hub.ensureIndexes()
	b := catchUpBatch{stream: s, reached: s.hub.revision}
	b.read(from)
	for _, w := range b.watchers {
		s.push(w, Response{ID: w.id, Revision: s.hub.revision, Events: w.batch})
		w.batch = nil
	}
	s.advance(b.reached)
}

// cancelCompacted cancels the watchers whose next events have been compacted.
func (s *Stream) cancelCompacted() {
	compacted := s.hub.history.Compacted()
	var lost []*watcher
	for _, w := range s.lagging {
		if s.hub.config.Rules.IsCompacted(w.next, compacted) {
			lost = append(lost, w)
		}
	}
	for _, w := range lost {
		s.drop(w)
		s.push(nil, Response{ID: w.id, Canceled: true, CompactRevision: compacted})
	}
}

// advance moves all lagging watchers past lastReadRev, and marks them up to date if that is the newest revision.
func (s *Stream) advance(lastReadRev kv.Revision) {
	still := s.lagging[:0]
	for _, w := range s.lagging {
		w.next = max(w.next, lastReadRev+1)
		w.lagging = lastReadRev < s.hub.revision
		if w.lagging {
			still = append(still, w)
		}
	}
	clear(s.lagging[len(still):])
	s.lagging = still
	if len(still) == 0 {
		s.full = false
	}
}

// catchUpBatch collects one bounded batch of past events for the lagging watchers of a stream.
type catchUpBatch struct {
	stream *Stream
	// watchers lists the lagging watchers that have at least one event in this batch.
	watchers []*watcher
	// revisions counts the store revisions that have contributed events to this batch.
	revisions int
	// last is the revision of the newest event in this batch.
	last kv.Revision
	// size is the size of the batch's events in bytes, counted once for each watcher that receives them.
	size int
	// reached is the last store revision that was scanned for this batch, whether or not it had matching events.
	reached kv.Revision
}

// read collects the store's events, starting at startRev, until the batch is full or history ends.
func (b *catchUpBatch) read(startRev kv.Revision) {
	store := b.stream.hub.history
	history, err := store.Events(max(startRev, store.Compacted()))
	if err != nil {
		panic(fmt.Sprintf("watch: the events from revision %d on: %v", startRev, err))
	}
	last := startRev - 1
	for revision, events := range history {
		for _, e := range events {
			if b.isFull() && b.stream.hub.config.Rules.MayEndBatch(last, revision) {
				b.reached = last
				return
			}
			b.stream.index.find(e.KV.Key, func(w *watcher) { b.add(w, e) })
			last = revision
		}
	}
}

// isFull reports whether the batch has reached its limit on revisions or on bytes.
func (b *catchUpBatch) isFull() bool {
	return b.revisions >= maxBatchRevisions || b.size >= b.stream.hub.config.Buffer
}

// add adds e to w's next response, if w is lagging and e passes its filters.
func (b *catchUpBatch) add(w *watcher, e kv.Event) {
	if !w.lagging || !w.wantsEvent(&e) {
		return
	}
	if len(w.batch) == 0 {
		b.watchers = append(b.watchers, w)
	}
	w.addToBatch(e)
	b.size += eventSize(&e)
	if b.last != e.KV.ModRevision {
		b.last = e.KV.ModRevision
		b.revisions++
	}
}
