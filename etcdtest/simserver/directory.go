package simserver

import (
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/api"
)

const (
	// healthInterval is how long a member must have been connected to count towards the quorum after a change.
	healthInterval = 5 * unit.Second
	maxLearners    = 1
	// minCaughtUpPercent is the share of the leader's log that a learner needs for its promotion.
	minCaughtUpPercent = 90
)

// memberEntry describes one member.
type memberEntry struct {
	ClientURLs, PeerURLs []string
	// Published is set once the member has joined for the first time. Until then, it has no name in member lists.
	Published bool
	// Committed is set once the member's addition is committed, and Removed once its removal is.
	Committed, Removed bool
	// joining is set if a client has asked to add the member, and joinsAsLearner if so as a learner.
	joining, joinsAsLearner bool
}

// directory has an entry for each past, present and future member.
type directory map[raft.ID]*memberEntry

// Entry returns the entry of a member, and creates it if necessary.
func (d directory) Entry(id raft.ID) *memberEntry {
	if d[id] == nil {
		host := "http://" + raft.Name(id)
		d[id] = &memberEntry{ClientURLs: []string{host + ":2379"}, PeerURLs: []string{host + ":2380"}}
	}
	return d[id]
}

// Commit notes that a configuration has been committed.
func (d directory) Commit(config raft.Configuration) {
	for id, e := range d {
		// A member that was never committed is still joining, not removed.
		e.Removed = e.Committed && !config.IsMember(id)
		e.Committed = e.Committed || config.IsMember(id)
	}
}

// Describe returns the members of a configuration as clients know them.
func (d directory) Describe(config raft.Configuration) (list []api.Member) {
	for _, id := range config.Members() {
		e := d.Entry(id)
		m := api.Member{ID: uint64(id), PeerURLs: e.PeerURLs, Learner: !config.IsVoter(id)}
		if e.Published {
			m.Name, m.ClientURLs = raft.Name(id), e.ClientURLs
		}
		list = append(list, m)
	}
	return list
}

// memberView is what the member that gets a request knows. It applies etcd's conditions for membership changes, with
// its default flags, and returns the errors that etcd sends.
type memberView struct {
	directory
	// Config is the configuration that the member has applied.
	Config raft.Configuration
	// IsConnected reports whether the member has been able to reach another, or itself, for the given time.
	IsConnected func(id raft.ID, duration unit.Time) bool
}

func quorum(voters int) int { return voters/2 + 1 }

func count(members []raft.ID, condition func(raft.ID) bool) int {
	return len(slices.DeleteFunc(slices.Clone(members), func(id raft.ID) bool { return !condition(id) }))
}

// without returns a copy of members that lacks id.
func without(members []raft.ID, id raft.ID) []raft.ID {
	return slices.DeleteFunc(slices.Clone(members), func(other raft.ID) bool { return other == id })
}

func (v memberView) isPublished(id raft.ID) bool { return v.Entry(id).Published }
func (v memberView) isHealthy(id raft.ID) bool   { return v.IsConnected(id, healthInterval) }

// HasQuorum reports whether the member has been connected to a majority of the voters for the given time.
func (v memberView) HasQuorum(duration unit.Time) bool {
	return count(v.Config.Voters, func(id raft.ID) bool { return v.IsConnected(id, duration) }) >=
		quorum(len(v.Config.Voters))
}

// MayAdd returns an error if the cluster would have no quorum until a new member has started.
func (v memberView) MayAdd(learner bool) error {
	switch voters := v.Config.Voters; {
	case len(voters) == 1: // it could never grow otherwise
	case !learner && count(voters, v.isPublished) < quorum(len(voters)+1):
		// Too few voters have ever started. A learner is exempt, because it does not raise the quorum.
		return replica.ErrNoVoter
	case count(voters, v.isHealthy) < quorum(len(voters)+1):
		return rpctypes.ErrGRPCUnhealthy
	}
	return nil
}

// MayRemove returns an error if the cluster would have no quorum without a member.
func (v memberView) MayRemove(id raft.ID) error {
	switch rest := without(v.Config.Voters, id); {
	case slices.Contains(v.Config.Learners, id):
		// A learner is not part of any quorum.
	case count(rest, v.isPublished) < quorum(len(rest)):
		return replica.ErrNoVoter
	case !v.Config.IsMember(id) || !v.IsConnected(id, 0): // its removal can't do harm
	case count(v.Config.Voters, v.isHealthy)-1 < quorum(len(rest)):
		// The member to remove is connected, so it is taken to be one of the healthy ones.
		return rpctypes.ErrGRPCUnhealthy
	}
	return nil
}

// Add enters a new member with an ID above lastID, and returns the action that adds it to the cluster.
func (v memberView) Add(lastID raft.ID, peerURLs []string, learner bool) (raft.ID, action.Action, error) {
	// Additions that are not yet committed count too.
	id := lastID + 1
	members, learners := len(v.Config.Members()), len(v.Config.Learners)
	for other, e := range v.directory {
		if e.joining && !e.Committed {
			id = max(id, other+1)
			members++
			if e.joinsAsLearner {
				learners++
			}
		}
	}

	switch {
	case v.isPeerURLTaken(id, peerURLs):
		return 0, nil, rpctypes.ErrGRPCPeerURLExist
	case learner && learners >= maxLearners:
		return 0, nil, rpctypes.ErrGRPCTooManyLearners
	case id > action.MaxIDs || members >= action.MaxMembers:
		return 0, nil, status.Errorf(codes.FailedPrecondition,
			"castaway: a simulated cluster has at most %d members at a time, and %d in all",
			action.MaxMembers, action.MaxIDs)
	}

	e := v.Entry(id)
	e.PeerURLs = peerURLs
	e.joining, e.joinsAsLearner = true, learner
	if learner {
		return id, action.Reconfigure{AddLearner: targets(id)}, nil
	}
	return id, action.Reconfigure{AddVoter: targets(id)}, nil
}

func targets(id raft.ID) []action.Target { return []action.Target{action.Target(id)} }

// isPeerURLTaken reports whether a present or joining member other than self has one of urls.
func (v memberView) isPeerURLTaken(self raft.ID, urls []string) bool {
	for id, e := range v.directory {
		isPresent := v.Config.IsMember(id) || (e.joining && !e.Committed)
		hasURL := slices.ContainsFunc(e.PeerURLs, func(url string) bool { return slices.Contains(urls, url) })
		if id != self && isPresent && hasURL {
			return true
		}
	}
	return false
}

// Remove returns the action that removes a member.
func (v memberView) Remove(id raft.ID) (action.Action, error) {
	if !v.Config.IsMember(id) {
		return nil, kv.ErrMemberNotFound
	}
	return action.Reconfigure{Remove: targets(id)}, nil
}

// Promote returns the action that promotes a learner. leader is the state of a leader that can reach it, or zero.
func (v memberView) Promote(id raft.ID, leader raft.State) (action.Action, error) {
	switch {
	case !v.Config.IsMember(id):
		return nil, kv.ErrMemberNotFound
	case v.Config.IsVoter(id):
		return nil, kv.ErrMemberNotLearner
	case !slices.ContainsFunc(leader.Followers, func(f raft.FollowerState) bool {
		return f.ID == id && 100*f.Match >= minCaughtUpPercent*leader.Last.Index
	}):
		return nil, rpctypes.ErrGRPCLearnerNotReady
	}
	return action.Reconfigure{Promote: targets(id)}, nil
}

// Update changes the peer URLs of a member. They are only names, so no member becomes unreachable.
func (v memberView) Update(id raft.ID, peerURLs []string) error {
	switch {
	case !v.Config.IsMember(id):
		return kv.ErrMemberNotFound
	case v.isPeerURLTaken(id, peerURLs):
		return rpctypes.ErrGRPCPeerURLExist
	}
	v.Entry(id).PeerURLs = peerURLs
	return nil
}
