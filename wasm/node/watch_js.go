package main

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/wasm/internal/nodewire"
)

// activeWatch is a watch with a stream of its own, so that a slow reader delays no other watch.
type activeWatch struct {
	stream frontend.WatchStream
	// unacknowledged holds a token for each response that the caller has not acknowledged.
	unacknowledged chan struct{}
	canceled       chan struct{}
}

// startWatch creates the watcher before it returns, so that it gets the events of all later calls.
func (s *session) startWatch(id uint32, request watch.CreateRequest) {
	w := &activeWatch{
		stream:         s.node.OpenStream(context.Background()),
		unacknowledged: make(chan struct{}, nodewire.WatchWindow),
		canceled:       make(chan struct{}),
	}
	s.mu.Lock()
	s.watches[id] = w
	s.mu.Unlock()

	w.stream.Create(request)
	go func() {
		err := s.forward(id, w)
		// Unregister the watch, in case it has ended by itself.
		s.signalWatch(id, nodewire.Cancel)
		w.stream.Close()
		s.reply(id, nil, err, false)
	}()
}

// forward sends the responses of a watch until it fails, or returns nil when it is canceled.
func (s *session) forward(id uint32, w *activeWatch) error {
	for {
		// Wait until the window has room for another unacknowledged response.
		select {
		case w.unacknowledged <- struct{}{}:
		case <-w.canceled:
			return nil
		}

		select {
		case r, ok := <-w.stream.Responses():
			switch {
			case !ok:
				return w.stream.Err()
			case r.CompactRevision != 0:
				return kv.ErrCompacted
			case r.Canceled:
				return errors.New(r.Reason)
			}
			s.send(id, nodewire.Reply{Watch: &r})
			w.stream.Next()
		case <-w.canceled:
			return nil
		}
	}
}

// signalWatch passes Cancel or Next to a watch, unless it has ended.
func (s *session) signalWatch(id uint32, kind nodewire.Kind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch w := s.watches[id]; {
	case w == nil:
	case kind == nodewire.Cancel:
		delete(s.watches, id)
		close(w.canceled)
	case len(w.unacknowledged) > 0:
		<-w.unacknowledged
	}
}

// requestProgress tells each watch that is up to date the current revision. A watch of quiet keys can then resume at
// another tab from there, and not from its last event, which a compaction is about to discard.
func (s *session) requestProgress() {
	for _, w := range s.activeWatches() {
		w.stream.RequestProgress()
	}
}

func (s *session) activeWatches() []*activeWatch {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.watches))
}
