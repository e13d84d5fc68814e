package simserver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/reconfig"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// view returns what m knows about the members. It must be up.
func (m *Member) view() memberView {
	known := m.cluster.roster.directory
	return memberView{directory: known, View: reconfig.View{
		Self:        m.id,
		Config:      m.cluster.world.Replica(m.id).Members(),
		HasStarted:  known.isPublished,
		IsConnected: m.isConnected,
	}}
}

// Members implements api.ClusterBackend. It lists the members as far as m has applied their changes.
func (m *Member) Members(ctx context.Context, linearizable bool) (list []api.Member, err error) {
	if linearizable {
		if err := m.confirmState(ctx); err != nil {
			return nil, err
		}
	}

	err = m.orLeader(ctx).withReplica(func(r *replica.Replica) {
		list = m.cluster.roster.directory.Describe(r.Members())
	})
	return list, err
}

// confirmState waits until the member has applied all that was committed before the call. It does so with a read.
func (m *Member) confirmState(ctx context.Context) error {
	read := kv.RangeRequest{Key: "~castaway/member-list", CountOnly: true}
	_, err := m.Do(server.WithFullAccess(ctx), read)
	return err
}

// memberID converts the ID in a request. It returns 0 if no member can have that ID.
func memberID(id uint64) raft.ID {
	if id > action.MaxIDs {
		return 0
	}
	return raft.ID(id)
}

// AddMember implements api.ClusterBackend. Unlike in etcd, the new member starts by itself.
func (m *Member) AddMember(ctx context.Context, peerURLs []string, learner bool) (uint64, []api.Member, error) {
	urls, err := types.NewURLs(peerURLs)
	if err != nil {
		return 0, nil, rpctypes.ErrGRPCMemberBadURLs
	}

	var id raft.ID
	list, err := m.changeMembers(ctx, memberChange{
		name:     fmt.Sprint("add ", urls),
		precheck: func(v memberView) error { return v.MayAdd(learner) },
		plan: func(v memberView) (a action.Action, err error) {
			id, a, err = v.Add(slices.Max(m.cluster.world.MemberIDs()), urls.StringSlice(), learner)
			return a, err
		},
		isDone: func(config raft.Configuration) bool { return config.IsMember(id) },
	})
	if err != nil {
		return 0, nil, err
	}
	return uint64(id), list, nil
}

// RemoveMember implements api.ClusterBackend.
func (m *Member) RemoveMember(ctx context.Context, member uint64) ([]api.Member, error) {
	id := memberID(member)
	return m.changeMembers(ctx, memberChange{
		name:     fmt.Sprint("remove ", id),
		precheck: func(v memberView) error { return v.MayRemove(id) },
		plan: func(v memberView) (action.Action, error) {
			if !v.Config.IsMember(id) {
				return nil, kv.ErrMemberNotFound
			}
			return action.Reconfigure{Remove: targets(id)}, nil
		},
		isDone: func(config raft.Configuration) bool { return !config.IsMember(id) },
	})
}

// PromoteMember implements api.ClusterBackend.
func (m *Member) PromoteMember(ctx context.Context, member uint64) ([]api.Member, error) {
	c := m.cluster
	id := memberID(member)
	return m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("promote ", id),
		plan: func(v memberView) (action.Action, error) {
			var state raft.State // stays zero unless there is a leader that can reach the learner
			if leader := c.world.Leader(); leader != 0 && v.Config.IsMember(id) && c.member(leader).isConnected(id, 0) {
				state = c.world.Replica(leader).Node().State()
			}
			if err := v.MayPromote(id, state); err != nil {
				return nil, err
			}
			return action.Reconfigure{Promote: targets(id)}, nil
		},
		isDone: func(config raft.Configuration) bool { return config.IsVoter(id) || !config.IsMember(id) },
	})
}

// UpdateMember implements api.ClusterBackend. Peer URLs are only names, so no member becomes unreachable.
func (m *Member) UpdateMember(ctx context.Context, member uint64, peerURLs []string) ([]api.Member, error) {
	id := memberID(member)
	return m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("update ", member, peerURLs),
		plan: func(v memberView) (action.Action, error) {
			switch {
			case !v.Config.IsMember(id):
				return nil, kv.ErrMemberNotFound
			case v.isPeerURLTaken(id, peerURLs):
				return nil, rpctypes.ErrGRPCPeerURLExist
			}
			v.Entry(id).PeerURLs = peerURLs
			return nil, nil // the simulation has nothing to change
		},
		isDone: func(raft.Configuration) bool { return true },
	})
}

// memberChange is a client's request to change the members. Its functions are called with Cluster.mu held.
type memberChange struct {
	// name orders simultaneous requests.
	name string
	// precheck, unless it is nil, refuses a change that would cost the cluster its quorum. It needs no quorum itself.
	precheck func(memberView) error
	// plan validates the change when the member is known to be up to date, and returns the action for it, if any.
	plan func(memberView) (action.Action, error)
	// isDone reports whether the member has applied the change.
	isDone func(raft.Configuration) bool
}

// changeMembers executes a change, and returns the members after it. As in etcd, only ctx limits its time.
func (m *Member) changeMembers(ctx context.Context, change memberChange) (list []api.Member, err error) {
	if change.precheck != nil {
		err = m.act(ctx, change.name, func(v memberView) (action.Action, error) { return nil, change.precheck(v) })
		if err != nil {
			return nil, err
		}
	}

	// Retry until the member is up to date. The initial error only starts the loop.
	for err = kv.ErrTimeout; errors.Is(err, kv.ErrTimeout) || errors.Is(err, kv.ErrLeaderChanged); {
		err = m.confirmState(ctx)
	}
	if err != nil {
		return nil, err
	}

	var config raft.Configuration
	err = m.act(ctx, change.name, func(v memberView) (action.Action, error) {
		config = v.Config
		return change.plan(v)
	})
	if err != nil {
		return nil, err
	}

	var members []api.Member // ctx may end while it is being set
	err = m.await(ctx, func(r *replica.Replica) bool {
		if r != nil {
			config = r.Members()
		} else { // the member has been removed
			config.Voters = lists.Without(config.Voters, func(id raft.ID) bool { return id == m.id })
		}
		if !change.isDone(config) {
			return false
		}
		members = m.cluster.roster.directory.Describe(config)
		return true
	})
	if err != nil {
		return nil, err
	}
	return members, nil
}

// MoveLeader implements api.ClusterBackend. It transfers leadership from m to another member, and waits until m
// knows that member as its leader. As in etcd, only ctx limits the time.
func (m *Member) MoveLeader(ctx context.Context, member uint64) error {
	id := memberID(member)
	err := m.act(ctx, fmt.Sprint("transfer ", id), func(v memberView) (a action.Action, err error) {
		if m.leader != m.id {
			return nil, rpctypes.ErrGRPCNotLeader
		}
		if err := v.MayLead(id); err != nil {
			return nil, err
		}
		if id != m.id && m.cluster.world.Leader() == m.id { // a deposed leader has nothing to transfer
			a = action.Transfer{To: action.Target(id)}
		}
		return a, nil
	})
	if err != nil {
		return err
	}
	return m.await(ctx, func(*replica.Replica) bool { return m.leader == id })
}

// act calls decide with the member's view, in the order of the cluster's inputs, and executes the action that it
// returns, if any. name orders simultaneous calls.
func (m *Member) act(ctx context.Context, name string, decide func(memberView) (action.Action, error)) error {
	client, label := identifyClient(ctx)
	in := input{member: m.id, client: client, label: label, content: name}
	return m.cluster.submitAndWait(in, func(at unit.Time) error {
		if !m.up {
			return server.ErrStopped
		}
		a, err := decide(m.view())
		if a == nil {
			return translateRefusal(err)
		}
		return m.cluster.world.Schedule(action.Scheduled{At: at, Action: a})
	})
}

// await blocks until condition is true. It passes the member's replica, which is nil while a removed member lingers. It
// returns an error if the member stops, or ctx or the cluster ends first.
func (m *Member) await(ctx context.Context, condition func(*replica.Replica) bool) error {
	met := false
	err := m.cluster.Await(ctx, func(w *raftsim.World) bool {
		met = m.isListening() && condition(w.Replica(m.id))
		return met || !m.up || ctx.Err() != nil
	})
	switch {
	case err != nil || met:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return server.ErrStopped
}
