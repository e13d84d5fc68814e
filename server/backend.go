package server

import (
	"context"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// ClientKey is the gRPC metadata key under which the JSON gateway forwards the client's address.
const ClientKey = "castaway-client"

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

// MayHaveApplied reports whether a request for which Node.Do returned err may have taken effect nevertheless, or may
// still do so. After other errors it has not, and never will.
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

	// AwaitCapacity blocks while the reader has left many responses to its requests unread, so that a server can stop
	// reading the client's requests. It returns the context's error if that ends first. The reader itself must not call
	// it.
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

// PeerURL is a placeholder for member lists, where clients expect one. Nothing listens on it.
const PeerURL = "http://localhost:2380"

// ErrSingleMember is the error for all membership changes.
var ErrSingleMember = errors.New("castaway: this server is a cluster of one member, which can't change")

// Member is a member of a cluster, as clients know it. Name and ClientURLs are empty until it has started.
type Member struct {
	ID                   uint64
	Name                 string
	ClientURLs, PeerURLs []string
	Learner              bool
}

// Call describes a call of etcd's API.
type Call struct {
	// Stream is set for a streaming method.
	Stream bool
	// ServedByLearner is set for the few calls that a learner serves, such as serializable reads.
	ServedByLearner bool
}

// ClusterBackend is a Backend that belongs to a cluster of several members. Its methods return etcd's errors.
type ClusterBackend interface {
	Backend
	// Intercept surrounds each call: it refuses the call, or runs handle, perhaps with a context that ends earlier.
	Intercept(ctx context.Context, call Call, handle func(context.Context) error) error
	// KeepAlive serves a stream of lease renewals, until receive returns io.EOF or something fails. It responds in the
	// order of the requests. receive may still be running when it returns.
	KeepAlive(ctx context.Context, receive func() (kv.LeaseID, error), send func(kv.LeaseKeepAliveResponse) error) error
	// Members returns all members of the cluster. Unless the list is linearizable, it may be out of date.
	Members(ctx context.Context, linearizable bool) ([]Member, error)
	// AddMember, RemoveMember, PromoteMember and UpdateMember return the members after the change.
	AddMember(ctx context.Context, peerURLs []string, learner bool) (id uint64, members []Member, err error)
	RemoveMember(ctx context.Context, id uint64) ([]Member, error)
	PromoteMember(ctx context.Context, id uint64) ([]Member, error)
	UpdateMember(ctx context.Context, id uint64, peerURLs []string) ([]Member, error)
	// MoveLeader transfers leadership, and returns when the target has become leader.
	MoveLeader(ctx context.Context, to uint64) error
}

var _ Backend = (*Node)(nil)
