package server

import (
	"context"
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// ClientKey is the metadata in which the JSON gateway passes on who has sent a request.
const ClientKey = "castaway-client"

// Backend is a member that clients talk to. A Node is one.
type Backend interface {
	// Do carries out a request. The errors are documented at Node.Do.
	Do(ctx context.Context, request kv.Request) (kv.Response, error)
	// Watch opens a stream of watch responses for the client to which the context belongs.
	Watch(ctx context.Context) WatchStream
	// State returns an independent copy of the member's state. It costs the same whatever the state holds.
	State(ctx context.Context) (*machine.Machine, error)
	Status() Status
	Identity() Identity
}

// WatchStream is a client's stream of watch responses; see Stream.
type WatchStream interface {
	// Responses is closed when the member ends the stream. Err then says why.
	Responses() <-chan watch.Response
	Err() error
	Next()
	Create(watch.CreateRequest)
	Cancel(watch.ID)
	RequestProgress()
	Tick()
	Close()
}

// PeerURL is in lists of members, because clients expect one. Nothing listens there.
const PeerURL = "http://localhost:2380"

// ErrSingleMember refuses changes of the members.
var ErrSingleMember = errors.New("castaway: this server is a cluster of one member, which can't change")

// Member is a member of a cluster, as clients know it.
type Member struct {
	ID         uint64
	Name       string
	ClientURLs []string
	Learner    bool
}

// ClusterBackend is a Backend that belongs to a cluster of several members.
type ClusterBackend interface {
	Backend
	// Members returns all members of the cluster.
	Members() []Member
	// MoveLeader makes another member lead. It returns as soon as that one does.
	MoveLeader(ctx context.Context, to uint64) error
}

var _ Backend = (*Node)(nil)
