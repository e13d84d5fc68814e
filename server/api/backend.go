package api

import (
	"context"
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/backend"
)

// ClientKey is the gRPC metadata key under which the JSON gateway forwards the client's address.
const ClientKey = "castaway-client"

// DefaultPeerURL is etcd's default for --initial-advertise-peer-urls.
const DefaultPeerURL = "http://localhost:2380"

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
	// Method is the name of the gRPC method, or "" for other calls. Request is the message of a unary one.
	Method  string
	Request any
	// Stream is set for a streaming method.
	Stream bool
	// ServedByLearner is set for the few calls that a learner serves, such as serializable reads.
	ServedByLearner bool
}

// ClusterBackend is a backend.Backend that belongs to a cluster of several members. Its methods return etcd's errors.
type ClusterBackend interface {
	backend.Backend
	// Intercept surrounds each call: it refuses the call, or runs handle, perhaps with a context that ends earlier.
	Intercept(ctx context.Context, call Call, handle func(context.Context) error) error
	// KeepAlive serves a stream of lease renewals, until receive returns io.EOF or something fails. It responds in the
	// order of the requests. receive may still be running when it returns.
	KeepAlive(ctx context.Context, receive func() (kv.LeaseID, error), send func(kv.LeaseKeepAliveResponse) error) error
	// ContinueRange is called after the first message of a RangeStream that has more. An error ends the stream.
	ContinueRange(ctx context.Context, request kv.RangeRequest) error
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
