package simserver

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
)

// Member is a member of the cluster, as its clients reach it.
type Member struct {
	cluster *Cluster
	id      raft.ID
	// urls are the addresses that clients are told.
	urls []string
	// dialed are connections within the process.
	dialed chan *conn
}

var _ server.ClusterBackend = (*Member)(nil)

// Member returns a member by its number, from 1.
func (c *Cluster) Member(id raft.ID) *Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	if m == nil {
		m = &Member{cluster: c, id: id, dialed: make(chan *conn)}
		c.members[id] = m
	}
	return m
}

// Do implements server.Backend. An error that says that the connection broke or that time ran out leaves open whether the
// request has taken effect.
func (m *Member) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := kv.Validate(request); err != nil {
		return nil, err
	}
	if requiresLeader(ctx) && m.Status().Leader == 0 {
		return nil, kv.ErrNoLeader
	}
	answer := &call{m.cluster, first(ctx, CallKey), make(chan replica.Reply, 1)}
	client, label := identify(ctx)
	m.cluster.submit(arrival{
		member: m.id, client: client, label: label, content: string(kv.AppendRequest(nil, request)),
		take: func(at unit.Time) {
			if ctx.Err() != nil {
				return // a client that was paused has sent the request and its cancellation at once
			}
			_, err := m.cluster.begin(client, at, answer, func(name string) action.Action {
				return action.Invoke{Client: name, Member: action.Target(m.id), Request: request}
			})
			if err != nil {
				answer.fail(err)
			}
		},
	})
	select {
	case r := <-answer.reply:
		return r.Response, r.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-m.cluster.ended:
		return nil, server.ErrStopped
	}
}

// call waits for the answer to a request.
type call struct {
	cluster *Cluster
	// name is what the client calls the request, "" if it does not say; see CallKey.
	name  string
	reply chan replica.Reply
}

func (c *call) hear(e *trace.Event) bool {
	switch e.Kind {
	case trace.OpInvoked:
		if c.name != "" {
			c.cluster.ops[c.name] = e.Op
		}
		return true
	case trace.OpCompleted:
		c.reply <- replica.Reply{Response: e.Response}
	case trace.OpRefused:
		c.fail(refusal(e.Err))
	case trace.OpUnknown:
		c.fail(unknown(e.Cause))
	default:
		return true
	}
	return false
}

func (c *call) fail(err error) { c.reply <- replica.Reply{Err: err} }

// refusal returns the error that etcd's clients know for one of the simulation.
func refusal(err error) error {
	switch {
	case errors.Is(err, raftsim.ErrConnectionRefused):
		return status.Error(codes.Unavailable, err.Error())
	case errors.Is(err, replica.ErrTooManyRequests):
		return status.Error(codes.ResourceExhausted, err.Error())
	case errors.Is(err, replica.ErrTransferring):
		return kv.ErrLeaderChanged
	}
	if _, notLeader := errors.AsType[*replica.NotLeaderError](err); notLeader {
		return kv.ErrNoLeader
	}
	return err
}

// unknown returns the error for a request whose outcome nobody can tell.
func unknown(why trace.Cause) error {
	if why == trace.CauseTimeout {
		return kv.ErrTimeout
	}
	return status.Error(codes.Unavailable, "connection error: "+why.Describe("the member"))
}

// State implements server.Backend.
func (m *Member) State(context.Context) (state *machine.Machine, err error) {
	err = server.ErrStopped
	m.look(func(r *replica.Replica) { state, err = r.Machine().Clone(), nil })
	return state, err
}

// Status implements server.Backend. That of a member that is down is empty.
func (m *Member) Status() (s server.Status) {
	m.look(func(r *replica.Replica) {
		core, state := r.Node(), r.Machine()
		s = server.Status{
			Term: core.Term(), Leader: uint64(core.Leader()), Index: core.Last().Index, Applied: r.Applied(),
			Revision: state.Store().Revision(), Compacted: state.Store().Compacted(), Size: state.Size(), Alarms: state.Alarms(),
		}
	})
	return s
}

// look calls a function with the member's replica, unless it is down.
func (m *Member) look(at func(*replica.Replica)) {
	m.cluster.Look(func(w *raftsim.World) {
		if r := w.Replica(m.id); r != nil {
			at(r)
		}
	})
}

// Identity implements server.Backend. The ID of member S1 is 1.
func (m *Member) Identity() server.Identity {
	return server.Identity{Cluster: clusterID, Member: uint64(m.id)}
}

const clusterID = 0xca57a3a7

// advertise sets the addresses under which clients are told to reach the member.
func (m *Member) advertise(urls ...string) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	m.urls = urls
}

// Members implements server.Peer.
func (m *Member) Members() (list []server.Member) {
	m.cluster.Look(func(w *raftsim.World) {
		for _, id := range w.MemberIDs() {
			if v := w.Member(id); !v.Removed {
				x := server.Member{ID: uint64(id), Name: raft.Name(id), Learner: !v.Members.IsVoter(id)}
				if other := m.cluster.members[id]; other != nil {
					x.ClientURLs = other.urls
				}
				list = append(list, x)
			}
		}
	})
	return list
}

// MoveLeader implements server.Peer.
func (m *Member) MoveLeader(ctx context.Context, to uint64) error {
	if m.Status().Leader != uint64(m.id) {
		return status.Error(codes.FailedPrecondition, "etcdserver: not leader")
	}
	if err := m.cluster.Do(action.Transfer{To: action.Target(to)}); err != nil {
		return status.Error(codes.FailedPrecondition, "etcdserver: bad leader transferee")
	}
	return m.cluster.Await(ctx, func(w *raftsim.World) bool { return w.Leader() == raft.ID(to) })
}
