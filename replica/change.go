package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// Errors of membership changes. When one is returned, nothing has changed.
var (
	// ErrMemberExists is returned when a member to be added already exists.
	ErrMemberExists = errors.New("etcdserver: member ID already exist")
	// ErrChangePending is returned when the previous membership change is not finished, or the leader has not
	// committed an entry in its term yet. Try again.
	ErrChangePending = errors.New("etcdserver: a configuration change is pending")
	// ErrNoVoter is returned when a membership change would leave no voter.
	ErrNoVoter = errors.New("etcdserver: re-configuration failed due to not enough started members")
)

// Change is a membership change. New members start as learners. When all of them have caught up, they become voters
// in the same step in which the removed voters leave (joint consensus, §6). So the cluster never tolerates fewer
// failures during the change than before or after it.
type Change struct {
	// Add lists new members. They start as learners and become voters when they have caught up (thesis §4.2.1).
	Add []raft.ID
	// AddVoter lists new members that vote at once, as after etcd's `member add`. Until they have
	// started, they count as voters that are down.
	AddVoter []raft.ID
	// AddLearner lists new members that remain learners until they are promoted.
	AddLearner []raft.ID
	// Promote lists learners that become voters when they have caught up.
	Promote []raft.ID
	// Remove lists members that leave the cluster.
	Remove []raft.ID
}

// Target returns the configuration to propose in order to apply c to oldConfig. It returns ErrChangePending while an
// earlier change waits for learners to catch up. Removing one of those learners is allowed, and aborts that change.
func (c Change) Target(oldConfig raft.Configuration) (raft.Configuration, error) {
	isRemoved := func(id raft.ID) bool { return slices.Contains(c.Remove, id) }
	awaitsLearners := len(oldConfig.Promoting) > 0 && !slices.ContainsFunc(oldConfig.Promoting, isRemoved)
	if oldConfig.Joint() || awaitsLearners {
		return raft.Configuration{}, ErrChangePending
	}

	if err := c.validate(oldConfig); err != nil {
		return raft.Configuration{}, err
	}

	to := raft.Configuration{
		Voters:    union(oldConfig.Voters, c.AddVoter),
		Learners:  slices.DeleteFunc(union(oldConfig.Learners, c.Add, c.AddLearner), isRemoved),
		Promoting: slices.DeleteFunc(union(c.Add, c.Promote), isRemoved),
	}
	if len(to.Promoting) > 0 {
		// The removed voters stay until the learners replace them.
		to.Removing = slices.DeleteFunc(slices.Clone(to.Voters), func(id raft.ID) bool { return !isRemoved(id) })
		return to, nil
	}

	to.Voters = slices.DeleteFunc(to.Voters, isRemoved)
	if len(to.Voters) == 0 {
		return to, ErrNoVoter
	}
	return to, nil
}

// validate returns an error if c adds a member that exists, or promotes or removes one that it can't.
func (c Change) validate(oldConfig raft.Configuration) error {
	if slices.ContainsFunc(slices.Concat(c.Add, c.AddVoter, c.AddLearner), oldConfig.IsMember) {
		return ErrMemberExists
	}
	for _, id := range c.Promote {
		switch {
		case !oldConfig.IsMember(id):
			return kv.ErrMemberNotFound
		case oldConfig.IsVoter(id):
			return kv.ErrMemberNotLearner
		}
	}
	for _, id := range c.Remove {
		if !oldConfig.IsMember(id) {
			return kv.ErrMemberNotFound
		}
	}
	return nil
}

// union returns the IDs that are in any of the lists, in ascending order.
func union(lists ...[]raft.ID) []raft.ID {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// reconfigure proposes a membership change.
func (r *Replica) reconfigure(now time.Duration, in Reconfigure) {
	target, err := in.Change.Target(r.node.Members())
	if r.node.Role() == raft.Leader && err != nil { // any other member's Raft refuses the change, and names the leader
		r.refuse(in.Ticket, err)
		return
	}
	r.stepRaft(now, raft.Change{Request: r.trackProposal(in.Ticket), Target: target})
}

// applyConfigChange applies a committed configuration entry and returns the configuration. It replies to the client
// unless the configuration is joint. The reply can't wait for new members, which start only after it.
func (r *Replica) applyConfigChange(e *raft.Entry) *raft.Configuration {
	members, err := raft.DecodeConfiguration(e.Data)
	if err != nil {
		panic(fmt.Sprintf("replica: the core has committed an invalid configuration: %v", err))
	}
	r.setAppliedMembers(members)

	if !members.Joint() {
		r.replyToProposer(e, nil, nil)
		return &members
	}

	// Any later leader completes the change, so it must not be reported as failed.
	for i := range r.pending {
		p := &r.pending[i]
		if e.Request == (raft.RequestID{Member: r.id, Incarnation: r.incarnation, Sequence: p.sequence}) {
			p.maybeApplied = true
		}
	}
	return &members
}

// ErrRemoved is returned when the member was removed from the cluster, and must not start again.
var ErrRemoved = errors.New("it was removed from the cluster")

// setAppliedMembers records the configuration as of the last applied entry. If this member was removed, it sets
// Effects.Removed so that the member stops, as in etcd. Without raft.Options.Forward, a removed member keeps running,
// as in the Raft paper (§6). So does a member that a later entry names again, as that of ForceNewCluster can.
func (r *Replica) setAppliedMembers(members raft.Configuration) {
	isRemoved := r.members.IsMember(r.id) && !members.IsMember(r.id) && !r.node.Members().IsMember(r.id)
	if r.config.Raft.Options.Forward && isRemoved {
		r.out.Removed = true
	}
	r.members = members
}
