package peer

import (
	"cmp"
	"slices"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/raft"
	compat "github.com/castaway-kv/castaway/tools/compat/raft"
)

// placed is a configuration that was applied, and the entry that brought it.
type placed struct {
	index   raft.Index
	request raft.RequestID
	raft.Configuration
}

// other is how far another member has applied.
type other struct {
	id      raft.ID
	applied raft.Index
}

// newest is the configuration in force.
func (c *Core) newest() *placed { return &c.configurations[len(c.configurations)-1] }

// at is the configuration at an index that was applied.
func (c *Core) at(i raft.Index) int {
	k := len(c.configurations) - 1
	for k > 0 && c.configurations[k].index > i {
		k--
	}
	return k
}

// change starts a change of the members.
func (c *Core) change(in raft.Change) {
	if !c.leads(in.Request) {
		return
	}
	now := c.newest().Configuration
	switch {
	case in.Target.Validate() != nil || in.Target.Joint() || in.Target.Equal(now):
		c.refuse(in.Request, raft.BadChange)
	case now.Joint() || !c.mayChange():
		c.refuse(in.Request, raft.ChangePending)
	case !in.Target.IsVoter(c.config.ID) && !c.options.Resigns:
		c.transfer(in.Target.Voters[0])
		c.refuse(in.Request, raft.ChangePending)
	default:
		c.enter(in.Request, enter(now, in.Target))
	}
}

// reconfigure does what a leader owes the configuration in force: it leaves a joint one,
// hands over if it is to be no voter any more, and gives votes to the learners that wait for
// them when all have caught up. It reports whether there was something to do.
func (c *Core) reconfigure() bool {
	newest := c.newest()
	voter := newest.IsVoter(c.config.ID)
	if c.Role() != raft.Leader || voter && !newest.Joint() && len(newest.Promoting) == 0 || !c.mayChange() {
		return false
	}
	switch {
	case newest.Joint() && !slices.Contains(newest.Voters, c.config.ID) && !c.options.Resigns:
		c.transfer(c.furthest(newest.Voters))
	case newest.Joint():
		c.enter(newest.request, leave(newest.Configuration))
	case !voter:
		c.transfer(0)
	case c.haveCaughtUp(newest.Promoting):
		c.enter(raft.RequestID{}, enter(newest.Configuration, promote(newest.Configuration)))
	default:
		return false
	}
	return true
}

// haveCaughtUp reports whether learners have all that is committed.
func (c *Core) haveCaughtUp(learners []raft.ID) bool {
	for _, f := range c.followers() {
		if slices.Contains(learners, f.ID) && f.Match < c.commit {
			return false
		}
	}
	return true
}

// mayChange reports whether another change may begin: this leader has applied an entry of
// its own term, there is no change behind it, and everybody in the configuration in force
// is known to go by it. The last is not asked for by etcd's core; but who goes by a
// configuration of two changes ago waits for votes that nobody gives any more, or takes
// itself for a learner that it is no more (etcd-io/etcd#11284).
func (c *Core) mayChange() bool {
	if c.position(c.applied).Term != c.hard.term {
		return false
	}
	for _, e := range c.entries(c.applied+1, c.Last().Index) {
		if e.Kind == raft.ConfigChange {
			return false
		}
	}
	if c.options.Hasty {
		return true
	}
	newest := c.newest()
	for _, id := range newest.Members() {
		i := slices.IndexFunc(c.others, func(o other) bool { return o.id == id })
		if id != c.config.ID && (i < 0 || c.others[i].applied < newest.index) {
			return false
		}
	}
	return true
}

// hear notes how far a member has applied: it says so when it answers a heartbeat.
func (c *Core) hear(from raft.ID, m *raft.AppendEntriesReply) {
	if m.Sent != heartbeatMark || m.Term != c.Term() {
		return
	}
	i := slices.IndexFunc(c.others, func(o other) bool { return o.id == from })
	if i < 0 {
		i = len(c.others)
		c.others = append(c.others, other{id: from})
	}
	c.others[i].applied = max(c.others[i].applied, m.Match)
}

// settled is how far this member has applied, and will have after a crash.
func (c *Core) settled() raft.Index { return min(c.applied, c.commits.durable) }

// enter proposes a configuration.
func (c *Core) enter(request raft.RequestID, to raft.Configuration) {
	change := steps(c.newest().Configuration, to)
	change.Context = encodeCommand(request, to.Encode())
	data, err := proto.Marshal(change)
	must(err)
	c.append(request, &pb.Entry{Type: pb.EntryConfChangeV2.Enum(), Data: data})
}

// applyChange puts a configuration in force.
func (c *Core) applyChange(e *raft.Entry) {
	to, err := raft.DecodeConfiguration(e.Data)
	must(err)
	c.node.ApplyConfChange(steps(c.newest().Configuration, to))
	c.configurations = append(c.configurations, placed{e.Index, e.Request, to})
}

// steps are what to do to get from one configuration to the next.
func steps(from, to raft.Configuration) *pb.ConfChangeV2 {
	if from.Joint() {
		return &pb.ConfChangeV2{}
	}
	change := compat.Difference(from, leave(to))
	if len(change.Changes) == 0 { // only who is to be promoted: for etcd's core nothing
		learner := pb.ConfChangeAddLearnerNode.Enum()
		change.Changes = []*pb.ConfChangeSingle{{Type: learner, NodeId: new(uint64(to.Learners[0]))}}
	}
	return change
}

// enter is the first step from a configuration to another: a joint one, if there is more
// than one change.
func enter(from, to raft.Configuration) raft.Configuration {
	if len(compat.Difference(from, to).Changes) <= 1 {
		return to
	}
	joint := raft.Configuration{Voters: to.Voters, Outgoing: from.Voters}
	for _, id := range to.Learners {
		if slices.Contains(from.Voters, id) {
			joint.Demoting = append(joint.Demoting, id)
		} else {
			joint.Learners = append(joint.Learners, id)
		}
	}
	joint.Promoting = without(to.Promoting, joint.Demoting)
	return joint
}

// leave is what a configuration ends in.
func leave(c raft.Configuration) raft.Configuration {
	learners := slices.Concat(c.Learners, c.Demoting)
	slices.Sort(learners)
	return raft.Configuration{Voters: c.Voters, Learners: learners, Promoting: c.Promoting, Removing: c.Removing}
}

// promote gives all learners their votes that wait for them, in the place of those that leave.
func promote(c raft.Configuration) raft.Configuration {
	voters := slices.Concat(c.Voters, c.Promoting)
	slices.Sort(voters)
	return raft.Configuration{Voters: without(voters, c.Removing), Learners: without(c.Learners, c.Promoting)}
}

func without(list, remove []raft.ID) []raft.ID {
	return slices.DeleteFunc(slices.Clone(list), func(id raft.ID) bool { return slices.Contains(remove, id) })
}

// followers are the others as a leader sees them, by their numbers.
func (c *Core) followers() (list []raft.FollowerState) {
	c.node.WithProgress(func(id uint64, _ etcd.ProgressType, p progress) {
		if raft.ID(id) != c.config.ID {
			list = append(list, raft.FollowerState{
				ID: raft.ID(id), Match: raft.Index(p.Match), Next: raft.Index(p.Next), State: stateNames[p.State],
			})
		}
	})
	slices.SortFunc(list, func(a, b raft.FollowerState) int { return cmp.Compare(a.ID, b.ID) })
	return list
}
