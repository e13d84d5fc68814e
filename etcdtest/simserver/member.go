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

// Member is one simulated member. It implements server.Backend, so that etcd's API can be served from it.
type Member struct {
	cluster *Cluster
	id      raft.ID
	// urls are the advertised client URLs.
	urls []string
	// dialed passes connections from Dial to the Listener.
	dialed chan *serverConn
}

var _ server.ClusterBackend = (*Member)(nil)

// Member returns the member with the given ID. IDs start at 1.
func (c *Cluster) Member(id raft.ID) *Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	if m == nil {
		m = &Member{cluster: c, id: id, dialed: make(chan *serverConn)}
		c.members[id] = m
	}
	return m
}

// Do implements server.Backend. After a connection error or a timeout, the request may or may not have taken effect.
func (m *Member) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	response, err := m.do(ctx, request)
	client, _ := identifyClient(ctx)
	m.cluster.countUnknown(client, request, err)
	return response, err
}

func (m *Member) do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := kv.Validate(request); err != nil {
		return nil, err
	}
	if requiresLeader(ctx) && m.Status().Leader == 0 {
		return nil, kv.ErrNoLeader
	}
	call := &pendingCall{m.cluster, metadataValue(ctx, CallKey), make(chan replica.Reply, 1)}
	client, label := identifyClient(ctx)
	m.cluster.submit(input{
		member: m.id, client: client, label: label, content: string(kv.AppendRequest(nil, request)),
		schedule: func(at unit.Time) {
			if ctx.Err() != nil {
				return // a paused client's request arrived together with its cancellation
			}
			_, err := m.cluster.startInSlot(client, at, call, func(name string) action.Action {
				return action.Invoke{Client: name, Member: action.Target(m.id), Request: request}
			})
			if err != nil {
				call.fail(err)
			}
		},
	})
	select {
	case r := <-call.reply:
		return r.Response, r.Err
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-m.cluster.closing:
		return nil, server.ErrStopped
	}
}

// pendingCall is a request in flight. It turns the simulator's events for that request into a response on reply.
type pendingCall struct {
	cluster *Cluster
	// callID is the ID that the client sent in the request's gRPC metadata under CallKey, or "".
	callID string
	reply  chan replica.Reply
}

// handleEvent delivers the response or error if e ends the request. It reports whether the request is still pending.
func (c *pendingCall) handleEvent(e *trace.Event) bool {
	switch e.Kind {
	case trace.OpInvoked:
		if c.callID != "" {
			c.cluster.opsByCallID[c.callID] = e.Op
		}
		return true
	case trace.OpCompleted:
		c.reply <- replica.Reply{Response: e.Response}
	case trace.OpRefused:
		c.fail(definiteError(e.Err))
	case trace.OpUnknown:
		c.fail(indeterminateError(e.Cause))
	default:
		return true
	}
	return false
}

// fail ends the request with err.
func (c *pendingCall) fail(err error) { c.reply <- replica.Reply{Err: err} }

// definiteError translates the simulator's error for a rejected request into the one that etcd would return.
func definiteError(err error) error {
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

// indeterminateError returns the error for a request whose outcome is unknown.
func indeterminateError(cause trace.Cause) error {
	if cause == trace.CauseTimeout {
		return kv.ErrTimeout
	}
	return status.Error(codes.Unavailable, "connection error: "+cause.Describe("the member"))
}

// State implements server.Backend. It returns a copy of the member's state machine, or server.ErrStopped while the
// member is down.
func (m *Member) State(context.Context) (state *machine.Machine, err error) {
	err = server.ErrStopped
	m.withReplica(func(r *replica.Replica) { state, err = r.Machine().CloneState(), nil })
	return state, err
}

// Status implements server.Backend. It returns the zero value while the member is down.
func (m *Member) Status() (s server.Status) {
	m.withReplica(func(r *replica.Replica) {
		core, state := r.Node(), r.Machine()
		s = server.Status{
			Term: core.Term(), Leader: uint64(core.Leader()), Index: core.Last().Index, Applied: r.Applied(),
			Revision:  state.Store().Revision(),
			Compacted: state.Store().Compacted(),
			Size:      state.Size(),
			Alarms:    state.Alarms(),
		}
	})
	return s
}

// withReplica calls f with the member's replica, unless the member is down.
func (m *Member) withReplica(f func(*replica.Replica)) {
	m.cluster.Observe(func(w *raftsim.World) {
		if r := w.Replica(m.id); r != nil {
			f(r)
		}
	})
}

// Identity implements server.Backend. The ID of member S1 is 1.
func (m *Member) Identity() server.Identity {
	return server.Identity{Cluster: clusterID, Member: uint64(m.id)}
}

// clusterID is the arbitrary cluster ID that simulated members put in etcd's response headers.
const clusterID = 0xca57a3a7

// advertise sets the client URLs that Members reports for this member.
func (m *Member) advertise(urls ...string) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	m.urls = urls
}

// Members implements server.ClusterBackend. It lists all members that have not been removed.
func (m *Member) Members() (list []server.Member) {
	m.cluster.Observe(func(w *raftsim.World) {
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

// MoveLeader implements server.ClusterBackend. It transfers leadership from m to member targetID, and waits until that
// member leads.
func (m *Member) MoveLeader(ctx context.Context, targetID uint64) error {
	if m.Status().Leader != uint64(m.id) {
		return status.Error(codes.FailedPrecondition, "etcdserver: not leader")
	}
	if err := m.cluster.Do(action.Transfer{To: action.Target(targetID)}); err != nil {
		return status.Error(codes.FailedPrecondition, "etcdserver: bad leader transferee")
	}
	return m.cluster.Await(ctx, func(w *raftsim.World) bool { return w.Leader() == raft.ID(targetID) })
}

// Defragment does nothing, because a simulated member takes its snapshots by the number of entries.
func (*Member) Defragment(context.Context) error { return nil }
