package standalone

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"sync/atomic"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/replica"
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
	if s.ctx.Err() == nil && s.node.isStopped() {
		return ErrStopped
	}
	return s.ctx.Err()
}

// watchBufferLen is how many responses a stream's channel holds. Further ones wait in the replica, or in the store's
// history.
const watchBufferLen = 16

// nodeStream implements frontend.WatchStream for a Node. It is safe for concurrent use.
type nodeStream struct {
	node *Node
	// number is the stream's ID in the replica.
	number    uint64
	client    watch.ClientID
	ctx       context.Context // it identifies the caller of each new watcher
	responses chan watch.Response
	// numSent counts the calls of Next for which the replica has not been given credit yet.
	numSent atomic.Int64
	// credited signals AwaitCapacity that the replica has been given credit, or that the stream has ended.
	credited chan struct{}
	// open is set once the replica has created the stream. Node.mu guards it.
	open bool
}

// openStream opens a watch stream without watchers. The caller must close it.
func (n *Node) openStream(ctx context.Context) *nodeStream {
	s := &nodeStream{node: n, responses: make(chan watch.Response, watchBufferLen), credited: make(chan struct{}, 1)}
	s.ctx = ctx
	s.client = frontend.ClientID(ctx)

	if !n.locked(func() {
		n.lastStream++
		s.number = n.lastStream
		n.streams[s.number] = s
	}) {
		// The node has stopped, so the stream ends at once.
		close(s.responses)
	}
	return s
}

// endStreams ends all watch streams of a node that has stopped.
func (n *Node) endStreams() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, s := range n.streams {
		close(s.responses)
	}
	clear(n.streams)
}

// Responses returns the stream's responses in order. The reader must call Next after each of them.
func (s *nodeStream) Responses() <-chan watch.Response { return s.responses }

// Err returns ErrStopped, because a stream only ends when the node stops.
func (*nodeStream) Err() error { return ErrStopped }

// Next acknowledges one response. The replica is told once the channel is empty, which saves a step for each of the
// other responses.
func (s *nodeStream) Next() {
	s.numSent.Add(1)
	if len(s.responses) > 0 {
		return
	}

	s.step(replica.WatchCredit{Stream: s.number, N: int(s.numSent.Swap(0))})
	s.signalCredit()
}

// signalCredit makes AwaitCapacity look at the stream again.
func (s *nodeStream) signalCredit() {
	select {
	case s.credited <- struct{}{}:
	default: // a signal is already pending
	}
}

// AwaitCapacity blocks while the reader has left many responses to its requests unread, and the stream is open. It
// returns ErrStopped or the context's error. Only one goroutine may call it at a time.
func (s *nodeStream) AwaitCapacity(ctx context.Context) error {
	// locked returns false once the node has stopped.
	for congested := false; s.node.locked(func() { congested = s.node.replica.WatchCongested(s.number) }); {
		if !congested {
			return nil
		}

		select {
		case <-s.credited:
		case <-s.node.stopped:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ErrStopped
}

// Create adds a watcher. The first response about it says that it was created, or why not.
func (s *nodeStream) Create(r watch.CreateRequest) {
	caller := frontend.Caller(s.ctx)
	s.node.locked(func() {
		if s.node.streams[s.number] == nil {
			return // the replica would open the closed stream again, and nobody would close it
		}

		s.node.step(replica.WatchCreate{Stream: s.number, Client: s.client, Create: r, Caller: caller})
		if !s.open {
			s.open = true // the replica has just created the stream
			s.node.step(replica.WatchCredit{Stream: s.number, N: watchBufferLen})
		}
	})
}

// Cancel removes a watcher. There is a response if the stream has one with that ID.
func (s *nodeStream) Cancel(id watch.ID) { s.step(replica.WatchCancel{Stream: s.number, ID: id}) }

// RequestProgress requests a notification that all events so far have been sent. There is none while a watcher lags.
func (s *nodeStream) RequestProgress() { s.step(replica.WatchProgress{Stream: s.number}) }

// Tick sends a progress notification to each watcher that requested them and has had no events since the last one.
func (s *nodeStream) Tick() { s.step(replica.WatchTick{Stream: s.number}) }

// Close removes all watchers. There are no more responses.
func (s *nodeStream) Close() {
	s.node.locked(func() {
		s.node.step(replica.WatchClose{Stream: s.number})
		delete(s.node.streams, s.number)
	})
	s.signalCredit()
}

// step passes an input to the replica, unless the node has stopped.
func (s *nodeStream) step(in replica.Input) { s.node.locked(func() { s.node.step(in) }) }
