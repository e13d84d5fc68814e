package standalone

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"sync/atomic"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/frontend"
)

// Event mirrors server.Event, which documents the fields.
type Event struct {
	kv.Event
	EndsRevision bool
}

// Watch implements server.Node.Watch.
func (n *Node) Watch(ctx context.Context, r watch.CreateRequest) iter.Seq2[Event, error] {
	r.Start = cmp.Or(r.Start, n.Status().Revision+1)
	r.Fragment = false // so each response has whole revisions

	return func(yield func(Event, error) bool) {
		s := n.openStream(ctx)
		defer s.Close()
		s.Create(r)

		for {
			events, err := s.nextEvents()
			if err != nil {
				yield(Event{}, err)
				return
			}

			for i, e := range events {
				endsRevision := i == len(events)-1 || events[i+1].KV.ModRevision != e.KV.ModRevision
				if !yield(Event{e, endsRevision}, nil) {
					return
				}
				if endsRevision && s.endError() != nil {
					break // nextEvents returns the error
				}
			}
		}
	}
}

// nextEvents waits for the next response of a stream with one watcher.
func (s *nodeStream) nextEvents() ([]kv.Event, error) {
	var r watch.Response
	select {
	case r = <-s.responses:
	case <-s.ctx.Done():
	}

	switch err := s.endError(); {
	case err != nil:
		return nil, err
	case r.CompactRevision != 0:
		return nil, kv.ErrCompacted
	case r.Canceled && r.Created:
		return nil, fmt.Errorf("server: the watch was refused: %w", r.Err())
	case r.Canceled:
		return nil, fmt.Errorf("server: the watch was canceled: %w", r.Err())
	}
	s.Next()
	return r.Events, nil
}

// endError returns an error once the stream's context has ended, or the node has stopped.
func (s *nodeStream) endError() error {
	if s.ctx.Err() == nil && isClosed(s.node.stopping) {
		return core.ErrStopped
	}
	return s.ctx.Err()
}

// watchBufferLen is how many responses a stream's channel holds. Further ones wait in the core, or in the store's
// history.
const watchBufferLen = 16

// nodeStream implements frontend.WatchStream for a Node. It is safe for concurrent use.
type nodeStream struct {
	node *Node
	// stream is the core's side, or nil once the stream has ended. Node.mu guards it.
	stream    *watch.Stream
	ctx       context.Context // it identifies the caller of each new watcher
	responses chan watch.Response
	// numSent counts the calls of Next for which the core has not been given credit yet.
	numSent atomic.Int64
	// credited signals AwaitCapacity that the core has been given credit, or that the stream has ended.
	credited chan struct{}
}

// openStream opens a watch stream without watchers. The caller must close it.
func (n *Node) openStream(ctx context.Context) *nodeStream {
	s := &nodeStream{node: n, responses: make(chan watch.Response, watchBufferLen), credited: make(chan struct{}, 1)}
	s.ctx = ctx

	n.input(func(c *core.Core) {
		if !c.IsOpen() {
			close(s.responses)
			return
		}
		n.lastID++
		s.stream = c.Watches().OpenAs(watch.StreamID(n.lastID), frontend.ClientID(ctx))
		s.stream.Grant(watchBufferLen)
		n.streams[s.stream.ID()] = s
	})
	return s
}

// endStreams ends all watch streams of a node that has stopped. The caller must hold n.mu.
func (n *Node) endStreams() {
	for _, s := range n.streams {
		s.stream = nil
		close(s.responses)
	}
	clear(n.streams)
}

// Responses returns the stream's responses in order. The reader must call Next after each of them.
func (s *nodeStream) Responses() <-chan watch.Response { return s.responses }

// Err returns ErrStopped, because a stream only ends when the node stops.
func (*nodeStream) Err() error { return core.ErrStopped }

// Next acknowledges one response. The core is told once the channel is empty, which saves an input for each of the
// other responses.
func (s *nodeStream) Next() {
	s.numSent.Add(1)
	if len(s.responses) > 0 {
		return
	}

	s.input(func(stream *watch.Stream) { stream.Grant(int(s.numSent.Swap(0))) })
	signal(s.credited)
}

// AwaitCapacity blocks while the reader has left many responses to its requests unread, and the stream is open. It
// returns ErrStopped or the context's error. Only one goroutine may call it at a time.
func (s *nodeStream) AwaitCapacity(ctx context.Context) error {
	for !isClosed(s.node.stopping) {
		isCongested := false
		s.input(func(stream *watch.Stream) { isCongested = stream.Congested() })
		if !isCongested {
			return nil
		}

		select {
		case <-s.credited:
		case <-s.node.stopping:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return core.ErrStopped
}

// Create adds a watcher. The first response about it says that it was created, or why not.
func (s *nodeStream) Create(r watch.CreateRequest) {
	caller := frontend.Caller(s.ctx)
	s.input(func(stream *watch.Stream) { s.node.core.Watch(stream, caller, r) })
}

// Cancel removes a watcher. There is a response if the stream has one with that ID.
func (s *nodeStream) Cancel(id watch.ID) { s.input(func(stream *watch.Stream) { stream.Cancel(id) }) }

// RequestProgress requests a notification that all events so far have been sent. There is none while a watcher lags.
func (s *nodeStream) RequestProgress() { s.input((*watch.Stream).RequestProgress) }

// Tick sends a progress notification to each watcher that requested them and has had no events since the last one.
func (s *nodeStream) Tick() { s.input((*watch.Stream).Tick) }

// Close removes all watchers. There are no more responses.
func (s *nodeStream) Close() {
	s.input(func(stream *watch.Stream) {
		delete(s.node.streams, stream.ID())
		stream.Close()
		s.stream = nil
	})
	signal(s.credited)
}

// input calls f with the core's side of the stream, unless that has ended.
func (s *nodeStream) input(f func(*watch.Stream)) {
	s.node.input(func(*core.Core) {
		if s.stream != nil {
			f(s.stream)
		}
	})
}
