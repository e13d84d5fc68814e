// Package frontend declares what Castaway's own front ends, such as gRPC and WebAssembly, share with real and simulated
// members. It is separate from package backend because the real node imports it.
//
// This package is not a supported API, and may change in any release.
package frontend

import (
	"context"

	"github.com/castaway-kv/castaway/kv/watch"
)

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

// LeaseIDPrefix is the top 16 bits of the lease IDs that real clients get, as from an etcd with default flags. Such an
// ID does not fit a float64, so a program that converts it to one fails here as it would in production.
const LeaseIDPrefix = 0x694d
