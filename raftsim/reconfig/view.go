package reconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

const (
	// healthInterval is how long a member must have been connected to count towards the quorum after a change. It is
	// etcd's HealthInterval.
	healthInterval = 5 * unit.Second
	// maxLearners is the default of etcd's --max-learners.
	maxLearners = 1
	// minCaughtUpPercent is the share of the leader's log that a learner needs for its promotion. It is etcd's
	// readyPercentThreshold.
	minCaughtUpPercent = 90
)

// View is what a member knows when it gets a request to change the cluster. Its methods return etcd's errors. Where
// such an error does not give the reason, they wrap it in a [*Refusal] that does.
type View struct {
	// Self is the member that gets the request, and Config is its configuration.
	Self   raft.ID
	Config raft.Configuration
	// HasStarted reports whether a member has ever joined the cluster.
	HasStarted func(id raft.ID) bool
	// IsConnected reports whether Self has been able to reach a member, or itself, for the given time.
	IsConnected func(id raft.ID, duration unit.Time) bool
}

func quorum(voters int) int { return voters/2 + 1 }

// connectedVoters counts the voters to which Self has been connected for the given time.
func (v View) connectedVoters(duration unit.Time) int {
	return len(lists.Filter(v.Config.Voters, func(id raft.ID) bool { return v.IsConnected(id, duration) }))
}

// HasQuorum reports whether Self has been connected to a majority of the voters for the given time.
func (v View) HasQuorum(duration unit.Time) bool {
	return v.connectedVoters(duration) >= quorum(len(v.Config.Voters))
}

// MayAdd returns [replica.ErrNoVoter] or [ErrUnhealthy] if the cluster would have no quorum until a new member has
// started.
func (v View) MayAdd(isLearner bool) error {
	voters := v.Config.Voters
	if len(voters) == 1 { // the cluster could never grow otherwise
		return nil
	}

	needed := quorum(len(voters) + 1)
	premise := fmt.Sprintf("with one more voter, a quorum is %d of %d", needed, len(voters)+1)

	// etcd checks that enough voters have started, and then that enough are connected. A learner does not raise the
	// quorum, but etcd exempts it only from the first check.
	if !isLearner && len(lists.Filter(voters, v.HasStarted)) < needed {
		return v.refuseAsNotStarted(premise, voters)
	}
	if v.connectedVoters(healthInterval) >= needed {
		return nil
	}
	if isLearner {
		premise = "etcd counts a new learner like a voter here: " + premise
	}
	return v.refuseAsUnhealthy(premise + ", and the new member does not count yet")
}

// MayRemove returns [replica.ErrNoVoter] or [ErrUnhealthy] if the cluster would have no quorum without a member. It
// accepts an unknown ID, because Self may not have heard of that member yet.
func (v View) MayRemove(id raft.ID) error {
	rest := lists.Filter(v.Config.Voters, func(other raft.ID) bool { return other != id })
	needed := quorum(len(rest))
	premise := fmt.Sprintf("without %s, a quorum is %d of %d", raft.Name(id), needed, len(rest))

	switch {
	case slices.Contains(v.Config.Learners, id): // a learner is not part of any quorum
		return nil
	case len(rest) == 0:
		return refuse(replica.ErrNoVoter, "a cluster needs at least one voter")
	case len(lists.Filter(rest, v.HasStarted)) < needed:
		return v.refuseAsNotStarted(premise, rest)
	case !v.Config.IsMember(id) || !v.IsConnected(id, 0): // the current quorum does not rely on that member
		return nil
	case v.connectedVoters(healthInterval)-1 < needed:
		// The member to remove is connected, so it is taken to be one of the healthy ones.
		return v.refuseAsUnhealthy(premise)
	}
	return nil
}

// refuseAsNotStarted names the voters that have never started. premise says which quorum the change would need.
func (v View) refuseAsNotStarted(premise string, voters []raft.ID) error {
	missing := lists.Filter(voters, func(id raft.ID) bool { return !v.HasStarted(id) })
	return refuse(replica.ErrNoVoter, "%s; %s never started", premise, formatNames(missing))
}

// refuseAsUnhealthy names the voters that don't count as healthy. premise says which quorum the change would need.
func (v View) refuseAsUnhealthy(premise string) error {
	var unreachable, recent []raft.ID
	for _, id := range v.Config.Voters {
		if !v.IsConnected(id, 0) {
			unreachable = append(unreachable, id)
		} else if !v.IsConnected(id, healthInterval) {
			recent = append(recent, id)
		}
	}

	self := raft.Name(v.Self)
	clauses := []string{premise}
	if len(unreachable) > 0 {
		clauses = append(clauses, fmt.Sprintf("%s can’t reach %s", self, formatNames(unreachable)))
	}
	if len(recent) > 0 {
		clauses = append(clauses, fmt.Sprintf("%s has been connected to %s for less than the %d s that etcd requires",
			self, formatNames(recent), healthInterval/unit.Second))
	}
	return refuse(ErrUnhealthy, "%s", strings.Join(clauses, "; "))
}

// formatNames returns a list such as "S1, S2, and S3".
func formatNames(members []raft.ID) string {
	return english.List(lists.Map(members, raft.Name))
}

// MayPromote returns [kv.ErrMemberNotFound], [kv.ErrMemberNotLearner] or [ErrLearnerNotReady] unless id is a learner
// that has caught up. leader is the state of a leader that can reach it, or zero.
func (v View) MayPromote(id raft.ID, leader raft.State) error {
	switch {
	case !v.Config.IsMember(id):
		return kv.ErrMemberNotFound
	case v.Config.IsVoter(id):
		return kv.ErrMemberNotLearner
	}

	i := slices.IndexFunc(leader.Followers, func(f raft.FollowerState) bool { return f.ID == id })
	if i < 0 {
		return refuse(ErrLearnerNotReady, "the leader can’t reach %s", raft.Name(id))
	}
	if match := leader.Followers[i].Match; 100*match < minCaughtUpPercent*leader.Last.Index {
		return refuse(ErrLearnerNotReady, "%s has confirmed %d of the leader’s %d entries, and etcd requires %d%%",
			raft.Name(id), match, leader.Last.Index, minCaughtUpPercent)
	}
	return nil
}

// MayLead returns [ErrBadTransferee] unless the leadership can be transferred to id.
func (v View) MayLead(id raft.ID) error {
	if !v.Config.IsVoter(id) {
		return refuse(ErrBadTransferee, "only a voter can lead")
	}
	return nil
}

// Size counts the members of a cluster, including those whose addition is in progress.
type Size struct {
	// Members includes Learners.
	Members, Learners int
}

// HasRoom returns [ErrTooManyLearners] or [ErrTooManyMembers] if the cluster can't take a new member with that ID.
func (s Size) HasRoom(id raft.ID, isLearner bool) error {
	switch {
	case isLearner && s.Learners >= maxLearners:
		return refuse(ErrTooManyLearners, "etcd allows one learner at a time: promote or remove the other one first")
	case id > action.MaxIDs || s.Members >= action.MaxMembers:
		return ErrTooManyMembers
	}
	return nil
}
