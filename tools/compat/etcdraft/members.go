package etcdraft

import (
	"cmp"
	"slices"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/raft"
)

// appliedConfiguration is a configuration with the index and request ID of its entry.
type appliedConfiguration struct {
	index   raft.Index
	request raft.RequestID
	raft.Configuration
}

// currentConfiguration returns the most recently applied membership configuration.
func (c *Core) currentConfiguration() *appliedConfiguration {
	return &c.configurations[len(c.configurations)-1]
}

// changeMembership proposes the first configuration on the way to in.Target. It refuses the request if this member is
// not the leader, the target is invalid, or the change must wait.
func (c *Core) changeMembership(in raft.Change) {
	if !c.requireLeader(in.Request) {
		return
	}

	current := c.Members()
	switch {
	case in.Target.Validate() != nil || in.Target.Joint() || in.Target.Equal(current):
		c.refuse(in.Request, raft.BadChange)
	case current.Joint() || !c.mayChange():
		c.refuse(in.Request, raft.ChangePending)
	case !in.Target.IsVoter(c.config.ID) && !c.options.LeaderRemovesItself:
		// A leader that would lose its vote transfers leadership first, and leaves the change to its successor.
		c.transfer(in.Target.Voters[0])
		c.refuse(in.Request, raft.ChangePending)
	default:
		c.proposeConfiguration(in.Request, nextConfiguration(current, in.Target))
	}
}

// reconfigure takes the leader's next step in a membership change: it leaves a joint configuration, transfers
// leadership if it is losing its vote, or promotes learners that have caught up. It reports whether it did anything.
func (c *Core) reconfigure() bool {
	newest := c.currentConfiguration()
	voter := newest.IsVoter(c.config.ID)
	isSettled := voter && !newest.Joint() && len(newest.Promoting) == 0
	if c.Role() != raft.Leader || isSettled || !c.mayChange() {
		return false
	}

	switch {
	case newest.Joint() && !slices.Contains(newest.Voters, c.config.ID) && !c.options.LeaderRemovesItself:
		c.transfer(c.mostUpToDate(newest.Voters))
	case newest.Joint():
		c.proposeConfiguration(newest.request, leaveJoint(newest.Configuration))
	case !voter:
		// 0 selects the most up-to-date voter.
		c.transfer(0)
	case c.haveCaughtUp(newest.Promoting):
		// No client has requested this step, so it has no request ID.
		c.proposeConfiguration(raft.RequestID{},
			nextConfiguration(newest.Configuration, promoteLearners(newest.Configuration)))
	default:
		return false
	}
	return true
}

// haveCaughtUp reports whether the learners have all committed entries.
func (c *Core) haveCaughtUp(learners []raft.ID) bool {
	for _, f := range c.followers() {
		if slices.Contains(learners, f.ID) && f.Match < c.commit {
			return false
		}
	}
	return true
}

// mayChange reports whether another membership change may start: this leader has applied an entry of its own term, no
// change is pending, and every member has applied the current configuration. etcd's Raft does not require the last
// condition. But a member that is two configurations behind waits for votes from removed members, or still considers
// itself a learner (etcd-io/etcd#11284).
func (c *Core) mayChange() bool {
	if c.position(c.applied).Term != c.hard.term {
		return false
	}
	for _, e := range c.entries(c.applied+1, c.Last().Index) {
		if e.Kind == raft.ConfigChange {
			return false
		}
	}
	if c.options.OverlapChanges {
		return true
	}

	newest := c.currentConfiguration()
	for _, id := range newest.Members() {
		applied, hasReported := c.followersApplied[id]
		if id != c.config.ID && (!hasReported || applied < newest.index) {
			return false
		}
	}
	return true
}

// recordFollowerApplied records the applied index that a follower includes in its heartbeat responses.
func (c *Core) recordFollowerApplied(from raft.ID, m *raft.AppendEntriesReply) {
	// In a heartbeat response, Match carries the applied index.
	if m.Sent == heartbeatMark && m.Term == c.Term() {
		c.followersApplied[from] = max(c.followersApplied[from], m.Match)
	}
}

// durableApplied returns the applied index that this member will reach again after a crash.
func (c *Core) durableApplied() raft.Index { return min(c.applied, c.commits.durable) }

// proposeConfiguration proposes a ConfChangeV2 from the current configuration to newConfig, tagged with the request's
// ID.
func (c *Core) proposeConfiguration(request raft.RequestID, newConfig raft.Configuration) {
	change := confChangeBetween(c.Members(), newConfig)
	change.Context = encodeCommand(request, newConfig.Encode())
	data, err := proto.Marshal(change)
	must(err)
	c.append(request, &pb.Entry{Type: pb.EntryConfChangeV2.Enum(), Data: data})
}

// applyChange applies the committed configuration entry e to RawNode, and makes it the current configuration.
func (c *Core) applyChange(e *raft.Entry) {
	to, err := raft.DecodeConfiguration(e.Data)
	must(err)
	c.node.ApplyConfChange(confChangeBetween(c.Members(), to))
	c.configurations = append(c.configurations, appliedConfiguration{e.Index, e.Request, to})
}

// confChangeBetween returns the ConfChangeV2 that leads from one configuration to the next.
func confChangeBetween(from, to raft.Configuration) *pb.ConfChangeV2 {
	if from.Joint() {
		// An empty change tells etcd's Raft to leave the joint configuration.
		return &pb.ConfChangeV2{}
	}

	change := diffConfigurations(from, leaveJoint(to))
	if len(change.Changes) == 0 { // etcd's Raft does not track Promoting, so propose a no-op change
		learner := pb.ConfChangeAddLearnerNode.Enum()
		change.Changes = []*pb.ConfChangeSingle{{Type: learner, NodeId: new(uint64(to.Learners[0]))}}
	}
	return change
}

// nextConfiguration returns newConfig if it differs from oldConfig in at most one member, and otherwise the joint
// configuration of the two.
func nextConfiguration(oldConfig, newConfig raft.Configuration) raft.Configuration {
	if len(diffConfigurations(oldConfig, newConfig).Changes) <= 1 {
		return newConfig
	}

	joint := raft.Configuration{Voters: newConfig.Voters, Outgoing: oldConfig.Voters}
	for _, id := range newConfig.Learners {
		if slices.Contains(oldConfig.Voters, id) {
			joint.Demoting = append(joint.Demoting, id)
		} else {
			joint.Learners = append(joint.Learners, id)
		}
	}
	joint.Promoting = without(newConfig.Promoting, joint.Demoting)
	return joint
}

// leaveJoint returns the configuration that follows a joint one.
func leaveJoint(c raft.Configuration) raft.Configuration {
	learners := slices.Concat(c.Learners, c.Demoting)
	slices.Sort(learners)
	return raft.Configuration{Voters: c.Voters, Learners: learners, Promoting: c.Promoting, Removing: c.Removing}
}

// promoteLearners returns the configuration in which the Promoting learners have replaced the Removing voters.
func promoteLearners(c raft.Configuration) raft.Configuration {
	voters := slices.Concat(c.Voters, c.Promoting)
	slices.Sort(voters)
	return raft.Configuration{Voters: without(voters, c.Removing), Learners: without(c.Learners, c.Promoting)}
}

// without returns a copy of ids that omits excludedIDs.
func without(ids, excludedIDs []raft.ID) []raft.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id raft.ID) bool { return slices.Contains(excludedIDs, id) })
}

// followers returns the leader's progress for each other member, sorted by ID.
func (c *Core) followers() (list []raft.FollowerState) {
	c.node.WithProgress(func(id uint64, _ etcd.ProgressType, p tracker.Progress) {
		if raft.ID(id) != c.config.ID {
			list = append(list, raft.FollowerState{
				ID: raft.ID(id), Match: raft.Index(p.Match), Next: raft.Index(p.Next), State: stateNames[p.State],
			})
		}
	})
	slices.SortFunc(list, func(a, b raft.FollowerState) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// diffConfigurations returns the changes that turn one configuration into another.
func diffConfigurations(now, target raft.Configuration) *pb.ConfChangeV2 {
	change := &pb.ConfChangeV2{}
	add := func(kind pb.ConfChangeType, ids, except []raft.ID) {
		for _, id := range without(ids, except) {
			change.Changes = append(change.Changes, &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(uint64(id))})
		}
	}

	add(pb.ConfChangeAddNode, target.Voters, now.Voters)
	add(pb.ConfChangeAddLearnerNode, target.Learners, now.Learners)
	add(pb.ConfChangeRemoveNode, now.Members(), target.Members())
	if len(change.Changes) > 1 {
		// Explicit, because reconfigure decides when to leave the joint configuration.
		change.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
	}
	return change
}

// toConfState converts a membership configuration to etcd's format.
func toConfState(c raft.Configuration) *pb.ConfState {
	return &pb.ConfState{
		Voters: toUint64s(c.Voters), VotersOutgoing: toUint64s(c.Outgoing),
		Learners: toUint64s(c.Learners), LearnersNext: toUint64s(c.Demoting),
	}
}

func toUint64s(ids []raft.ID) (numbers []uint64) {
	for _, id := range ids {
		numbers = append(numbers, uint64(id))
	}
	return numbers
}
