// Package backend lets the gRPC and HTTP handlers serve both a real node and a simulated member.
//
// This package is not a supported API, and may change in any release.
package backend

import (
	"context"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Backend is the cluster member on which the handlers execute requests. It authorizes each request and watcher for the
// frontend.Caller of its context.
type Backend interface {
	// Do executes a client request and waits for its response. If ctx ends or the member stops first, the request may
	// still take effect.
	Do(ctx context.Context, request kv.Request) (kv.Response, error)
	// Watch opens a stream of watch responses for the client to which the context belongs.
	Watch(ctx context.Context) frontend.WatchStream
	// State returns a copy-on-write clone of the member's state machine.
	State(ctx context.Context) (*machine.Machine, error)
	// Defragment frees the disk space of deleted and compacted data.
	Defragment(ctx context.Context) error
	Status() server.Status
	Identity() server.Identity
}

// Of returns the backend of a real node.
func Of(n *server.Node) Backend { return node{(*standalone.Node)(n)} }

type node struct{ *standalone.Node }

func (n node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	return n.Execute(ctx, request)
}

func (n node) Watch(ctx context.Context) frontend.WatchStream { return n.OpenStream(ctx) }

func (n node) Status() server.Status { return server.Status(n.Node.Status()) }

func (n node) Identity() server.Identity { return server.Identity(n.Node.Identity()) }
