package server

import (
	"context"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/replica"
)

// window is how many responses a stream holds for its reader. A slower reader lags: it then reads what it missed from
// the history of the store, and costs no memory.
const window = 16

// nodeStream is a client's stream of watch responses. It can have many watchers. Its methods can be called from several
// goroutines. Close it when the client is gone.
type nodeStream struct {
	node      *Node
	responses chan watch.Response
	// number and open belong to the goroutine that steps the replica.
	number uint64
	open   bool
}

// Watch opens a stream.
func (n *Node) Watch(context.Context) WatchStream {
	s := &nodeStream{node: n, responses: make(chan watch.Response, window)}
	n.submit(func() {
		n.opened++
		s.number = n.opened
		n.streams[s.number] = s
	})
	return s
}

// Responses returns the stream's responses in order. The reader must call Next after each of them.
func (s *nodeStream) Responses() <-chan watch.Response { return s.responses }

// Err returns ErrStopped: only the end of the node ends a stream.
func (*nodeStream) Err() error { return ErrStopped }

// Next makes room for one more response.
func (s *nodeStream) Next() {
	s.submit(func() replica.Input { return replica.WatchCredit{Stream: s.number, N: 1} })
}

// Create adds a watcher. The first response about it says that it was created, or why not.
func (s *nodeStream) Create(r watch.CreateRequest) {
	s.node.submit(func() {
		s.node.step(replica.WatchCreate{Stream: s.number, Create: r})
		if !s.open {
			s.open = true // only now the replica knows it
			s.node.step(replica.WatchCredit{Stream: s.number, N: window})
		}
	})
}

// Cancel removes a watcher. There is a response if the stream has one with that ID.
func (s *nodeStream) Cancel(id watch.ID) {
	s.submit(func() replica.Input { return replica.WatchCancel{Stream: s.number, ID: id} })
}

// RequestProgress asks for a notification that all events so far have been sent. There is none while a watcher lags.
func (s *nodeStream) RequestProgress() {
	s.submit(func() replica.Input { return replica.WatchProgress{Stream: s.number} })
}

// Tick sends a progress notification to each watcher that asked for them and has had no events since the last one.
func (s *nodeStream) Tick() {
	s.submit(func() replica.Input { return replica.WatchTick{Stream: s.number} })
}

// Close removes all watchers. There are no more responses.
func (s *nodeStream) Close() {
	s.node.submit(func() {
		s.node.step(replica.WatchClose{Stream: s.number})
		delete(s.node.streams, s.number)
	})
}

// submit passes an input to the replica. It is made there, because only then the stream has its number.
func (s *nodeStream) submit(in func() replica.Input) {
	s.node.submit(func() { s.node.step(in()) })
}
