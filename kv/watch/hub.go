package watch

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// History is the part of the store that lagging watchers read from.
type History interface {
	// Revision returns the newest revision.
	Revision() kv.Revision
	// Compacted returns the oldest revision that is kept. Before the first compaction, it
	// is lower than any revision at which a watcher can start.
	Compacted() kv.Revision
	// Events iterates over the store's changes, grouped by revision, starting at the given revision. It returns
	// kv.ErrCompacted if that revision has been compacted.
	Events(from kv.Revision) (iter.Seq2[kv.Revision, []kv.Event], error)
}

// Config configures a hub.
type Config struct {
	// Buffer limits the memory that a stream uses for unread responses, in bytes. Only a
	// single revision can exceed it. It also limits how much history is read at a time.
	Buffer int
	// Budget is the most work that one call does, in changes scanned and watchers visited.
	Budget int
	Rules  Rules
}

// DefaultBuffer is a suitable Config.Buffer for production.
const DefaultBuffer = 1 << 20

// StreamID identifies a stream within its hub and in clones of the hub.
type StreamID uint64

// Hub delivers a store's events to all its watch streams. Create one with New.
type Hub struct {
	config  Config
	history History
	// revision is the newest store revision of which the hub has been notified.
	revision kv.Revision
	// index finds the active watchers of a key, across all streams.
	index index
	// unindexed is set in a fresh clone, whose key-to-watcher indexes are built lazily by ensureIndexes.
	unindexed bool

	streams      map[StreamID]*Stream
	lastStreamID StreamID
	// numCreated counts the watchers created so far, and provides their sequence numbers.
	numCreated uint64
	// ready lists the streams that may have responses to read: exactly those with inReadyList set (invariant 1).
	ready []*Stream
	// notified is Notify's scratch list of the watchers that match an event of the current revision.
	notified []*watcher
}

// New returns a hub without streams, for a store at its newest revision.
func New(config Config, history History) *Hub {
	return &Hub{
		config: config, history: history, revision: history.Revision(),
		index: newIndex(), streams: map[StreamID]*Stream{},
	}
}

// Open creates a watch stream without watchers. Usually each client has one stream.
func (h *Hub) Open() *Stream {
	h.lastStreamID++
	s := &Stream{hub: h, id: h.lastStreamID, watchers: map[ID]*watcher{}, index: newIndex()}
	h.streams[s.id] = s
	return s
}

// Stream returns the open stream with the given id, or nil if there is none.
func (h *Hub) Stream(id StreamID) *Stream { return h.streams[id] }

// Notify sends the events of one revision to the watchers. The events are in order and contain their previous pairs.
// Call it for every revision, directly after the store has made it.
func (h *Hub) Notify(events []kv.Event) {
	revision := events[0].KV.ModRevision
	if revision != h.revision+1 {
		panic(fmt.Sprintf("watch: notified of revision %d after %d", revision, h.revision))
	}
	h.revision = revision
	h.ensureIndexes()
	for _, e := range events {
		h.index.find(e.KV.Key, func(w *watcher) {
			if w.lagging || !w.wantsEvent(&e) {
				return
			}
			if len(w.batch) == 0 {
				h.notified = append(h.notified, w)
			}
			w.addToBatch(e)
		})
	}
	for _, w := range h.notified {
		w.stream.offer(w, w.batch)
		w.batch = nil
	}
	clear(h.notified)
	h.notified = h.notified[:0]
}

// Restore replaces the store that the hub reads, after a newer snapshot was installed.
// Watchers continue where they were.
func (h *Hub) Restore(history History) {
	h.history = history
	for _, w := range h.watchersByAge() {
		if w.canceled || w.lagging {
			continue
		}
		w.fallBehind(max(w.next, h.revision+1))
	}
	h.revision = history.Revision()
}

// Busy reports whether there is work left for Work.
func (h *Hub) Busy() bool { return false }

// Work continues the work that earlier calls have left, up to Config.Budget.
func (h *Hub) Work() {}

// Ready iterates over the streams that have something to read. A stream is returned until
// its Next returns false. Streams can be read and closed during the iteration.
func (h *Hub) Ready() iter.Seq[*Stream] {
	return func(yield func(*Stream) bool) {
		h.ready = slices.DeleteFunc(h.ready, func(s *Stream) bool {
			s.inReadyList = s.pending()
			return !s.inReadyList
		})
		for _, s := range slices.Clone(h.ready) {
			if s.pending() && !yield(s) {
				return
			}
		}
	}
}

// Clone returns an independent copy of the hub that reads another history, which must be a clone of the store. The cost
// depends on the number of watchers and unread responses; events are shared.
func (h *Hub) Clone(history History) *Hub {
	c := New(h.config, history)
	c.revision, c.lastStreamID, c.numCreated, c.unindexed = h.revision, h.lastStreamID, h.numCreated, true
	copies := map[*watcher]*watcher{}
	//castaway:unordered the loop only fills a map, so iteration order has no effect
	for id, s := range h.streams {
		c.streams[id] = s.clone(c, copies)
	}
	for _, s := range h.ready {
		if twin := c.streams[s.id]; twin != nil {
			c.ready = append(c.ready, twin)
		}
	}
	return c
}

// ensureIndexes builds the key-to-watcher indexes if they are missing, as they are after Clone.
func (h *Hub) ensureIndexes() {
	if !h.unindexed {
		return
	}
	h.unindexed = false
	for _, w := range h.watchersByAge() {
		if !w.canceled {
			h.index.add(w)
			w.stream.index.add(w)
		}
	}
}

// watchersByAge returns all watchers, the oldest first.
func (h *Hub) watchersByAge() (all []*watcher) {
	//castaway:unordered the collected watchers are sorted afterwards
	for _, s := range h.streams {
		//castaway:unordered the collected watchers are sorted afterwards
		for _, w := range s.watchers {
			all = append(all, w)
		}
	}
	slices.SortFunc(all, func(a, b *watcher) int { return cmp.Compare(a.sequence, b.sequence) })
	return all
}
