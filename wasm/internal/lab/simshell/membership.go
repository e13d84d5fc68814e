package simshell

import (
	"context"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/reconfig"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// changeRequest is a client's request to change the members.
type changeRequest struct {
	// endpoint is the member that gets the request.
	endpoint raft.ID
	change   ctl.Change
	// member is the one to change. For an addition, it is only known once the change has been submitted.
	member raft.ID
	// deadline is when the client gives up.
	deadline unit.Time
}

// Change implements ctl.Cluster. It has three phases. As in etcd, the endpoint first checks on its own that the change
// keeps a quorum. Then the change is submitted, which needs a leader. Finally, Change waits until it is committed, and
// returns the member's ID. All phases share one deadline.
func (t *terminal) Change(ctx context.Context, endpoint uint64, change ctl.Change, member uint64) (uint64, error) {
	r := changeRequest{
		endpoint: raft.ID(endpoint),
		change:   change,
		member:   raft.ID(min(member, action.MaxIDs+1)), // no member has an ID above MaxIDs
		deadline: t.now + unit.Time(ctl.DefaultTimeout),
	}
	q := query{order: fmt.Sprint(change, member), wakeAt: r.deadline}

	_, err := t.await(ctx, q, func(w *raftsim.World) (struct{}, error) { return struct{}{}, r.precheck(w) })
	if err != nil {
		return 0, err
	}
	id, err := t.await(ctx, q, func(w *raftsim.World) (raft.ID, error) { return t.submitChange(w, r) })
	if err != nil {
		return 0, err
	}

	return t.await(ctx, query{wakeAt: r.deadline}, func(w *raftsim.World) (uint64, error) {
		switch {
		case hasChanged(w, change, id):
			return uint64(id), nil
		case w.Now() >= r.deadline:
			return 0, context.DeadlineExceeded
		}
		return 0, errNotYet
	})
}

// submitChange validates the change, schedules it as an action of the simulator, and returns the ID of the member to
// change. Such an action would reach any leader, but a real request goes through its endpoint. So submitChange returns
// errNotYet until the endpoint can reach a leader that has a quorum. It fails if the endpoint is down, or at the
// deadline.
func (t *terminal) submitChange(w *raftsim.World, r changeRequest) (raft.ID, error) {
	canReachLeader := w.Inspector().HasWorkingLeader() && w.Inspector().IsReachable(w.Leader(), r.endpoint)
	switch {
	case w.Replica(r.endpoint) == nil:
		return 0, errConnectionLost
	case w.Now() >= r.deadline:
		reason := raft.Name(r.endpoint) + " can’t reach a leader with a quorum, so nothing has changed"
		if r.endpoint == w.Leader() {
			reason = raft.Name(r.endpoint) + " is the leader but has no quorum, so nothing has changed"
		}
		return 0, &reconfig.Refusal{Err: context.DeadlineExceeded, Reason: reason}
	case !canReachLeader:
		return 0, errNotYet
	}

	if r.isAddition() {
		r.member = NextMember(w)
	}
	if err := r.validate(w); err != nil {
		return 0, err
	}

	_, err := t.host.Send(r.action())
	return r.member, err
}

// action returns the simulator's action that makes the change.
func (r changeRequest) action() action.Action {
	member := action.Target(r.member)
	switch r.change {
	case ctl.AddVoter:
		return action.Reconfigure{Add: []action.Target{member}}
	case ctl.AddLearner:
		return action.Reconfigure{AddLearner: []action.Target{member}}
	case ctl.Promote:
		return action.Reconfigure{Promote: []action.Target{member}}
	case ctl.Remove:
		return action.Reconfigure{Remove: []action.Target{member}}
	case ctl.MakeLeader:
		return action.Transfer{To: member}
	}
	panic(fmt.Sprint("simshell: unknown change ", r.change))
}

func (r changeRequest) isAddition() bool {
	return r.change == ctl.AddVoter || r.change == ctl.AddLearner
}

// precheck returns the error with which the endpoint refuses the request without asking the leader, or nil.
func (r changeRequest) precheck(w *raftsim.World) error {
	view := viewOf(w, r.endpoint)
	switch {
	case r.change == ctl.MakeLeader: // etcdctl sends this request to the leader
		return nil
	case slices.Contains(view.Config.Learners, r.endpoint):
		return kv.ErrNotSupportedForLearner
	case r.isAddition():
		return view.MayAdd(r.change == ctl.AddLearner)
	case r.change == ctl.Remove:
		return view.MayRemove(r.member)
	}
	return nil
}

// validate returns the error with which the leader refuses the request, or nil. There must be a leader.
func (r changeRequest) validate(w *raftsim.World) error {
	view := viewOf(w, w.Leader())
	config := view.Config
	switch {
	case r.isAddition():
		// The lab's new voters are learners until they have caught up. In etcd, they would be voters already.
		size := reconfig.Size{Members: len(config.Members()), Learners: len(config.Learners) - len(config.Promoting)}
		return size.HasRoom(r.member, r.change == ctl.AddLearner)
	case !config.IsMember(r.member):
		return kv.ErrMemberNotFound
	case r.change == ctl.MakeLeader:
		return view.MayLead(r.member)
	case r.change == ctl.Promote:
		// The leader's state says how far the learner has got. Leave it empty if the leader can't reach the learner.
		var leader raft.State
		if view.IsConnected(r.member, 0) {
			leader = w.Member(w.Leader()).State
		}
		return view.MayPromote(r.member, leader)
	}
	return nil
}

// viewOf returns what the member self knows about the others. The simulator does not record since when two members are
// connected. So they count as connected for a duration if they can reach each other now, and both have run for that
// long.
func viewOf(w *raftsim.World, self raft.ID) reconfig.View {
	hasStarted := func(id raft.ID) bool {
		_, ok := w.Inspector().StartedAt(id)
		return ok
	}
	// The members with which the run begins count as old, so that a visitor need not wait before the first change.
	hasRunFor := func(id raft.ID, duration unit.Time) bool {
		startedAt, _ := w.Inspector().StartedAt(id)
		return startedAt == 0 || startedAt+duration <= w.Now()
	}
	isConnected := func(id raft.ID, duration unit.Time) bool {
		if id == self {
			return true
		}
		return w.Inspector().IsReachable(self, id) && hasRunFor(self, duration) && hasRunFor(id, duration)
	}
	return reconfig.View{Self: self, Config: w.Member(self).Members, HasStarted: hasStarted, IsConnected: isConnected}
}

// NextMember returns the ID for a new member: one more than that of any member so far, including those that an executed
// action has asked to add.
func NextMember(w *raftsim.World) raft.ID {
	last := slices.Max(w.MemberIDs())
	for _, t := range action.NewMembers(w.Config().Schedule[:w.Driver().ActionsDone()]) {
		last = max(last, raft.ID(t))
	}
	return last + 1
}

// hasChanged reports whether the leader's configuration is committed, and the change to member id is complete in it.
// For ctl.MakeLeader, that member must be the leader.
func hasChanged(w *raftsim.World, change ctl.Change, id raft.ID) bool {
	if w.Leader() == 0 {
		return false
	}
	leader := w.Member(w.Leader())
	if isCommitted := leader.MembersAt <= leader.Commit; !isCommitted {
		return false
	}

	switch change {
	case ctl.AddVoter, ctl.Promote:
		return leader.Members.IsVoter(id)
	case ctl.AddLearner:
		return leader.Members.IsMember(id)
	case ctl.Remove:
		return !leader.Members.IsMember(id)
	case ctl.MakeLeader:
		return leader.ID == id
	}
	panic(fmt.Sprint("simshell: unknown change ", change))
}
