package main

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/wasm/internal/nodewire"
)

// activeWatch is a watch with a stream of its own, so that a slow reader delays no other watch.
type activeWatch struct {
	stream server.WatchStream
	// unacknowledged holds a token for each response that the caller has not acknowledged.
	unacknowledged chan struct{}
	canceled       chan struct{}
	// nextRevision is the first revision whose events may not have been sent yet.
	nextRevision atomic.Int64
	// advanced signals that a response was sent.
	advanced chan struct{}
}

// startWatch creates the watcher before it returns, so that it gets the events of all later calls.
func (s *session) startWatch(id uint32, request watch.CreateRequest) {
	w := &activeWatch{
		stream:         s.node.Watch(context.Background()),
		unacknowledged: make(chan struct{}, nodewire.WatchWindow),
		canceled:       make(chan struct{}),
		advanced:       make(chan struct{}, 1),
	}
	w.nextRevision.Store(int64(cmp.Or(request.Start, s.node.Status().Revision+1)))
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
			w.advance(&r)
		case <-w.canceled:
			return nil
		}
	}
}

// advance notes that r has been sent. A response without events reports progress, except for the first.
func (w *activeWatch) advance(r *watch.Response) {
	if len(r.Events) > 0 {
		w.nextRevision.Store(int64(r.Events[len(r.Events)-1].KV.ModRevision + 1))
	} else if !r.Created {
		w.nextRevision.Store(int64(r.Revision + 1))
	}

	select {
	case w.advanced <- struct{}{}:
	default: // a signal is already pending
	}
}

// awaitWatches waits until the watches have sent their events up to a revision, but only for about a second. A burst of
// large writes can replace the whole history before even the fastest reader gets to run.
func (s *session) awaitWatches(revision kv.Revision) {
	// Ticks are dropped while the thread is blocked, so a pause in which no reader could run counts only once.
	ticksLeft := 10
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()

	compacted := s.node.Status().Compacted
	for _, w := range s.activeWatches() {
		// A watch that has missed an earlier compaction is not waited for again.
		for isOpen := true; isOpen && ticksLeft > 0 && w.isBetween(compacted, revision); {
			w.stream.RequestProgress() // its keys may be quiet
			select {
			case <-w.advanced:
			case <-w.canceled:
				isOpen = false
			case <-ticker.C:
				ticksLeft--
			}
		}
	}
}

// isBetween reports whether the watch's next revision is from first to last.
func (w *activeWatch) isBetween(first, last kv.Revision) bool {
	next := kv.Revision(w.nextRevision.Load())
	return first <= next && next <= last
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
