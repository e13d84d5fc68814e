package server

import (
	"context"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Backend is the cluster member on which the gRPC and HTTP handlers execute requests. Node implements it, and so do
// simulated members. It authorizes each request and watcher for the Caller of its context.
type Backend interface {
	// Do executes a client request and waits for its response. If ctx ends or the member stops first, the request may
	// still take effect.
	Do(ctx context.Context, request kv.Request) (kv.Response, error)
	// Watch opens a stream of watch responses for the client to which the context belongs.
	Watch(ctx context.Context) WatchStream
	// State returns a copy-on-write clone of the member's state machine.
	State(ctx context.Context) (*machine.Machine, error)
	// Defragment frees the disk space of deleted and compacted data.
	Defragment(ctx context.Context) error
	Status() Status
	Identity() Identity
}

// MayHaveApplied reports whether the outcome of a request is unknown after [Node.Do] returned err. If the result is
// true, the request may have taken effect, or may still do so. If it is false, the failed request had no effect, and is
// safe to retry.
func MayHaveApplied(err error) bool {
	return slices.ContainsFunc(
		[]error{ErrStopped, kv.ErrTimeout, kv.ErrResponseLost, context.Canceled, context.DeadlineExceeded},
		func(ambiguous error) bool { return errors.Is(err, ambiguous) })
}

// WatchStream is a client's stream of watch responses. It can have many watchers.
type WatchStream interface {
	// Responses is closed when the member ends the stream. Err then returns the reason.
	Responses() <-chan watch.Response
	Err() error
	// Next acknowledges one response, so that the member may send another. Call it after each response.
	Next()

	// AwaitCapacity provides backpressure: it blocks while many responses to requests such as Create and Cancel are
	// unread. A server calls it before reading the client's next request. It returns ctx's error if ctx ends first. The
	// goroutine that reads Responses must not call AwaitCapacity, because it would wait for itself.
	AwaitCapacity(ctx context.Context) error
	// Create adds a watcher to the stream. The watcher's first response says whether it was created.
	Create(watch.CreateRequest)
	// Cancel removes the watcher with the given ID.
	Cancel(watch.ID)
	// RequestProgress requests a notification that all events up to the current revision have been sent.
	RequestProgress()
	// Tick sends a periodic progress notification to each idle watcher that requested them.
	Tick()
	Close()
}

var _ Backend = (*Node)(nil)
