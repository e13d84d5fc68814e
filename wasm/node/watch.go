package main

import (
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
)

// activeWatch is a watch that hasn't ended.
type activeWatch struct {
	unacknowledged int
	skipsLocks     bool
}

// startWatch creates a watcher, which gets the events of all later calls.
func (s *session) startWatch(id uint32, request watch.CreateRequest) {
	s.watches[id] = &activeWatch{skipsLocks: skippedPrefix(request.Span) != ""}
	stream := s.core.Watches().OpenAs(watch.StreamID(id), 0)
	stream.Create(request)
	stream.Grant(nodewire.WatchWindow)
}

// forward sends a response of a watch, unless that has ended.
func (s *session) forward(id uint32, r watch.Response) {
	switch w := s.watches[id]; {
	case w == nil:
	case r.CompactRevision != 0:
		s.endWatch(id, kv.ErrCompacted)
	case r.Canceled:
		s.endWatch(id, errors.New(r.Reason))
	default:
		if w.skipsLocks && len(r.Events) > 0 {
			// If no event is left, the response reports progress up to its revision.
			r.Revision, r.Events = r.Events[len(r.Events)-1].KV.ModRevision, withoutLocks(r.Events)
		}
		w.unacknowledged++
		s.send(id, nodewire.Reply{Watch: new(r)})
	}
}

// acknowledge makes room for another response of a watch. A client that has resumed the watch also acknowledges the
// responses of the previous node, which must not widen the window.
func (s *session) acknowledge(id uint32) {
	if w := s.watches[id]; w != nil && w.unacknowledged > 0 {
		w.unacknowledged--
		s.stream(id).Grant(1)
	}
}

// endWatch sends the last reply of a watch, unless it has ended. err is nil if the caller has canceled it.
func (s *session) endWatch(id uint32, err error) {
	if _, isActive := s.watches[id]; !isActive {
		return
	}

	delete(s.watches, id)
	s.stream(id).Close()
	if err != nil {
		s.sendError(id, err, false)
	} else {
		s.send(id, nodewire.Reply{})
	}
}

// requestProgress tells each watch that is up to date the current revision. A watch of quiet keys can then resume at
// another tab from there, and not from its last event, which a compaction is about to discard.
func (s *session) requestProgress() {
	for id := range s.watches {
		s.stream(id).RequestProgress()
	}
}

func (s *session) stream(id uint32) *watch.Stream { return s.core.Watches().Stream(watch.StreamID(id)) }
