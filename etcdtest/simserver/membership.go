package simserver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
)

// etcd's conditions for membership changes, with its default flags.
const (
	// healthInterval is how long a member must have been connected to count towards the quorum after a change.
	healthInterval = 5 * unit.Second
	maxLearners    = 1
	// minCaughtUpPercent is the share of the leader's log that a learner needs for its promotion.
	minCaughtUpPercent = 90
)

// Members implements server.ClusterBackend. It lists the members as far as m has applied their changes.
func (m *Member) Members(ctx context.Context, linearizable bool) (list []server.Member, err error) {
	if linearizable {
		if err := m.confirmState(ctx); err != nil {
			return nil, err
		}
	}
	err = server.ErrStopped
	m.withReplica(func(r *replica.Replica) { list, err = m.cluster.describeMembers(r.Members()), nil })
	return list, err
}

// confirmState waits until the member has applied all that was committed before the call. It does so with a read.
func (m *Member) confirmState(ctx context.Context) error {
	_, err := m.Do(ctx, kv.RangeRequest{Span: kv.Span{Key: "members"}, CountOnly: true})
	return err
}

// describeMembers returns the members of a configuration as clients know them.
func (c *Cluster) describeMembers(config raft.Configuration) (list []server.Member) {
	for _, id := range config.Members() {
		m := c.member(id)
		x := server.Member{ID: uint64(id), PeerURLs: m.peerURLs, Learner: !config.IsVoter(id)}
		if m.published {
			x.Name, x.ClientURLs = raft.Name(id), m.clientURLs
		}
		list = append(list, x)
	}
	return list
}

// memberID converts the ID in a request. It returns 0 if no member can have that ID.
func memberID(id uint64) raft.ID {
	if id > action.MaxIDs {
		return 0
	}
	return raft.ID(id)
}

// AddMember implements server.ClusterBackend. Unlike in etcd, the new member starts by itself.
func (m *Member) AddMember(ctx context.Context, peerURLs []string, learner bool) (uint64, []server.Member, error) {
	urls, err := types.NewURLs(peerURLs)
	if err != nil {
		return 0, nil, rpctypes.ErrGRPCMemberBadURLs
	}
	c := m.cluster
	var id raft.ID
	list, err := m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("add ", urls),
		precheck: func(config raft.Configuration) error {
			n := len(config.Voters)
			switch {
			case !learner && n > 1 && c.countPublished(config.Voters) < quorum(n+1):
				return replica.ErrNoVoter
			case n > 1 && m.countConnected(config.Voters, c.world.Now()-healthInterval) < quorum(n+1):
				return rpctypes.ErrGRPCUnhealthy
			}
			return nil
		},
		plan: func(config raft.Configuration) (action.Action, error) {
			id = max(c.roster.lastAdded, c.roster.list[len(c.roster.list)-1].id) + 1
			if err := c.checkNewMember(config, id, urls.StringSlice(), learner); err != nil {
				return nil, err
			}
			c.roster.lastAdded, c.member(id).peerURLs, c.member(id).addedAsLearner = id, urls.StringSlice(), learner
			if learner {
				return action.Reconfigure{AddLearner: []action.Target{action.Target(id)}}, nil
			}
			return action.Reconfigure{AddVoter: []action.Target{action.Target(id)}}, nil
		},
		isDone: func(config raft.Configuration) bool { return config.IsMember(id) },
	})
	if err != nil {
		return 0, nil, err
	}
	return uint64(id), list, nil
}

// checkNewMember returns an error if member id can't be added to config.
func (c *Cluster) checkNewMember(config raft.Configuration, id raft.ID, peerURLs []string, learner bool) error {
	members, learners := c.withNewcomers(config), len(config.Learners)
	learners += count(members, func(id raft.ID) bool { return !config.IsMember(id) && c.member(id).addedAsLearner })
	switch {
	case c.isPeerURLTaken(members, id, peerURLs):
		return rpctypes.ErrGRPCPeerURLExist
	case learner && learners >= maxLearners:
		return rpctypes.ErrGRPCTooManyLearners
	case id > action.MaxIDs || len(members) >= action.MaxMembers:
		return status.Errorf(codes.FailedPrecondition,
			"castaway: a simulated cluster has at most %d members at a time, and %d in all",
			action.MaxMembers, action.MaxIDs)
	}
	return nil
}

// withNewcomers returns the members of config, and those whose addition is still in progress.
func (c *Cluster) withNewcomers(config raft.Configuration) []raft.ID {
	list := slices.Clone(config.Members())
	for id := raft.ID(1); id <= c.roster.lastAdded; id++ {
		if m := c.members[id]; m != nil && !m.committed && !config.IsMember(id) {
			list = append(list, id)
		}
	}
	return list
}

// isPeerURLTaken reports whether one of members, other than self, has one of urls.
func (c *Cluster) isPeerURLTaken(members []raft.ID, self raft.ID, urls []string) bool {
	return slices.ContainsFunc(members, func(id raft.ID) bool {
		return id != self && slices.ContainsFunc(c.member(id).peerURLs, func(url string) bool {
			return slices.Contains(urls, url)
		})
	})
}

// countPublished returns how many of members have ever joined the cluster.
func (c *Cluster) countPublished(members []raft.ID) int {
	return count(members, func(id raft.ID) bool { return c.member(id).published })
}

// RemoveMember implements server.ClusterBackend.
func (m *Member) RemoveMember(ctx context.Context, member uint64) ([]server.Member, error) {
	c, id := m.cluster, memberID(member)
	return m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("remove ", id),
		precheck: func(config raft.Configuration) error {
			now := c.world.Now()
			rest := without(config.Voters, id)
			switch {
			case slices.Contains(config.Learners, id):
			case c.countPublished(rest) < quorum(len(rest)):
				return replica.ErrNoVoter
			case !config.IsMember(id) || !m.isConnected(id, now): // its removal can't do harm
			case m.countConnected(config.Voters, now-healthInterval)-1 < quorum(len(rest)):
				return rpctypes.ErrGRPCUnhealthy
			}
			return nil
		},
		plan: func(config raft.Configuration) (action.Action, error) {
			if !config.IsMember(id) {
				return nil, kv.ErrMemberNotFound
			}
			return action.Reconfigure{Remove: []action.Target{action.Target(id)}}, nil
		},
		isDone: func(config raft.Configuration) bool { return !config.IsMember(id) },
	})
}

// without returns a copy of members that lacks id.
func without(members []raft.ID, id raft.ID) []raft.ID {
	return slices.DeleteFunc(slices.Clone(members), func(other raft.ID) bool { return other == id })
}

// PromoteMember implements server.ClusterBackend.
func (m *Member) PromoteMember(ctx context.Context, member uint64) ([]server.Member, error) {
	c, id := m.cluster, memberID(member)
	return m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("promote ", id),
		plan: func(config raft.Configuration) (action.Action, error) {
			switch {
			case !config.IsMember(id):
				return nil, kv.ErrMemberNotFound
			case config.IsVoter(id):
				return nil, kv.ErrMemberNotLearner
			case !c.isLearnerReady(id):
				return nil, rpctypes.ErrGRPCLearnerNotReady
			}
			return action.Reconfigure{Promote: []action.Target{action.Target(id)}}, nil
		},
		isDone: func(config raft.Configuration) bool { return config.IsVoter(id) || !config.IsMember(id) },
	})
}

// isLearnerReady reports whether the leader can reach a learner, and knows that it has nearly all of the log.
func (c *Cluster) isLearnerReady(id raft.ID) bool {
	leader := c.world.Leader()
	if leader == 0 || !c.member(leader).isConnected(id, c.world.Now()) {
		return false
	}
	state := c.world.Replica(leader).Node().State()
	return slices.ContainsFunc(state.Followers, func(f raft.FollowerState) bool {
		return f.ID == id && 100*f.Match >= minCaughtUpPercent*state.Last.Index
	})
}

// UpdateMember implements server.ClusterBackend. Peer URLs are only names here, so no member becomes unreachable.
func (m *Member) UpdateMember(ctx context.Context, member uint64, peerURLs []string) ([]server.Member, error) {
	c, id := m.cluster, memberID(member)
	return m.changeMembers(ctx, memberChange{
		name: fmt.Sprint("update ", id, peerURLs),
		plan: func(config raft.Configuration) (action.Action, error) {
			switch {
			case !config.IsMember(id):
				return nil, kv.ErrMemberNotFound
			case c.isPeerURLTaken(c.withNewcomers(config), id, peerURLs):
				return nil, rpctypes.ErrGRPCPeerURLExist
			}
			c.member(id).peerURLs = peerURLs
			return nil, nil //nolint:nilnil // there is nothing to simulate
		},
		isDone: func(raft.Configuration) bool { return true },
	})
}

// memberChange is a client's request to change the members. Its functions are called with Cluster.mu held, and get the
// configuration that the member has applied.
type memberChange struct {
	// name orders simultaneous requests.
	name string
	// precheck, unless it is nil, refuses a change that would cost the cluster its quorum. It needs no quorum itself.
	precheck func(raft.Configuration) error
	// plan validates the change when the member is known to be up to date, and returns the action for it, if any.
	plan   func(raft.Configuration) (action.Action, error)
	isDone func(raft.Configuration) bool
}

// changeMembers executes a change, and returns the members after it. As in etcd, only ctx limits its time.
func (m *Member) changeMembers(ctx context.Context, change memberChange) (list []server.Member, err error) {
	if change.precheck != nil {
		err = m.act(ctx, change.name, func(r *replica.Replica) (action.Action, error) {
			return nil, change.precheck(r.Members())
		})
		if err != nil {
			return nil, err
		}
	}
	for err = kv.ErrTimeout; errors.Is(err, kv.ErrTimeout) || errors.Is(err, kv.ErrLeaderChanged); {
		err = m.confirmState(ctx)
	}
	if err != nil {
		return nil, err
	}
	var config raft.Configuration
	err = m.act(ctx, change.name, func(r *replica.Replica) (action.Action, error) {
		config = r.Members()
		return change.plan(config)
	})
	if err != nil {
		return nil, err
	}
	var members []server.Member // ctx may end while it is being set
	err = m.await(ctx, func(r *replica.Replica) bool {
		if r != nil {
			config = r.Members()
		} else { // the member has been removed
			config.Voters = without(config.Voters, m.id)
		}
		if !change.isDone(config) {
			return false
		}
		members = m.cluster.describeMembers(config)
		return true
	})
	if err != nil {
		return nil, err
	}
	return members, nil
}

// MoveLeader implements server.ClusterBackend. It transfers leadership from m to another member, and waits until m
// knows that member as its leader. As in etcd, only ctx limits the time.
func (m *Member) MoveLeader(ctx context.Context, member uint64) error {
	id := memberID(member)
	err := m.act(ctx, fmt.Sprint("transfer ", id), func(r *replica.Replica) (a action.Action, err error) {
		switch {
		case m.leader != m.id:
			err = rpctypes.ErrGRPCNotLeader
		case !r.Members().IsVoter(id):
			err = rpctypes.ErrGRPCBadLeaderTransferee
		case id != m.id && m.cluster.world.Leader() == m.id: // a deposed leader has nothing to transfer
			a = action.Transfer{To: action.Target(id)}
		}
		return a, err
	})
	if err != nil {
		return err
	}
	return m.await(ctx, func(*replica.Replica) bool { return m.leader == id })
}

// act calls decide with the member's replica, in the order of the cluster's inputs, and executes the action that it
// returns, if any. name orders simultaneous calls.
func (m *Member) act(ctx context.Context, name string, decide func(*replica.Replica) (action.Action, error)) error {
	c, done := m.cluster, make(chan error, 1)
	client, label := identifyClient(ctx)
	c.submit(input{member: m.id, client: client, label: label, content: name, schedule: func(at unit.Time) {
		if !m.up {
			done <- server.ErrStopped
			return
		}
		a, err := decide(c.world.Replica(m.id))
		if a != nil {
			err = c.world.Schedule(action.Scheduled{At: at, Action: a})
		}
		done <- err
	}})
	select {
	case err := <-done:
		return err
	case <-c.closing:
		return server.ErrStopped
	}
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
