package server

import (
	"context"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/replica"
)

// watchBufferLen is how many responses a stream buffers. A slower reader lags, and later catches up from the store's
// history at no cost in memory.
const watchBufferLen = 16

// nodeStream implements WatchStream for a Node. It is safe for concurrent use.
type nodeStream struct {
	node      *Node
	responses chan watch.Response
	// number is the stream's ID in the replica. Only the node's event loop may access it.
	number uint64
	// open is set once the replica has created the stream. Only the node's event loop may access it.
	open bool
}

// Watch opens a watch stream without watchers. The caller must close it.
func (n *Node) Watch(context.Context) WatchStream {
	s := &nodeStream{node: n, responses: make(chan watch.Response, watchBufferLen)}
	n.locked(func() {
		n.lastStream++
		s.number = n.lastStream
		n.streams[s.number] = s
	})
	return s
}

// Responses returns the stream's responses in order. The reader must call Next after each of them.
func (s *nodeStream) Responses() <-chan watch.Response { return s.responses }

// Err returns ErrStopped, because a stream only ends when the node stops.
func (*nodeStream) Err() error { return ErrStopped }

// Next acknowledges one response, so that the replica may send another.
func (s *nodeStream) Next() {
	s.submit(func() replica.Input { return replica.WatchCredit{Stream: s.number, N: 1} })
}

// Create adds a watcher. The first response about it says that it was created, or why not.
func (s *nodeStream) Create(r watch.CreateRequest) {
	s.node.locked(func() {
		s.node.step(replica.WatchCreate{Stream: s.number, Create: r})
		if !s.open {
			s.open = true // the replica has just created the stream
			s.node.step(replica.WatchCredit{Stream: s.number, N: watchBufferLen})
		}
	})
}

// Cancel removes a watcher. There is a response if the stream has one with that ID.
func (s *nodeStream) Cancel(id watch.ID) {
	s.submit(func() replica.Input { return replica.WatchCancel{Stream: s.number, ID: id} })
}

// RequestProgress requests a notification that all events so far have been sent. There is none while a watcher lags.
func (s *nodeStream) RequestProgress() {
	s.submit(func() replica.Input { return replica.WatchProgress{Stream: s.number} })
}

// Tick sends a progress notification to each watcher that requested them and has had no events since the last one.
func (s *nodeStream) Tick() {
	s.submit(func() replica.Input { return replica.WatchTick{Stream: s.number} })
}

// Close removes all watchers. There are no more responses.
func (s *nodeStream) Close() {
	s.node.locked(func() {
		s.node.step(replica.WatchClose{Stream: s.number})
		delete(s.node.streams, s.number)
	})
}

// submit builds an input and passes it to the replica, both on the node's event loop. The input can't be built
// earlier, because the event loop assigns the stream's ID.
func (s *nodeStream) submit(in func() replica.Input) {
	s.node.locked(func() { s.node.step(in()) })
}
