package raftsim

import (
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// operator simulates the administrator who applies membership changes, one at a time. It retries each request until
// the leader has accepted it, and then waits until the change is complete.
type operator struct {
	changes []action.Reconfigure
	// running is set while the simulated operator has a wake-up scheduled to work on a membership change.
	running bool
	// The number of membership requests sent so far, and the ID (ticket) of the one in flight, or 0 if there is none.
	requests, ticket uint64
	// retryAt is the time at which the request in flight times out.
	retryAt unit.Time
	// startedAt is when the simulated operator began the current membership change.
	startedAt unit.Time
	// reported is the last reported reason why a membership change is blocked, kept to avoid repeating it.
	reported []obstacle
}

const (
	// operatorTicket is the bit that distinguishes the operator's request IDs (tickets) from those of clients.
	operatorTicket = uint64(1) << 63
	// operatorInterval is how often the simulated operator checks on a pending membership change.
	operatorInterval = 100 * unit.Millisecond
	// operatorTimeout is how long a membership request may take before it is retried and reported as overdue.
	operatorTimeout = unit.Second
)

func (o *operator) clone() operator {
	c := *o
	c.changes = slices.Clone(o.changes)
	return c
}

// hasPendingAdd reports whether a pending membership change adds member id.
func (o *operator) hasPendingAdd(id raft.ID) bool {
	return slices.ContainsFunc(o.changes, func(a action.Reconfigure) bool {
		return slices.Contains(a.NewMembers(), action.Target(id))
	})
}

// hasPendingRemoval reports whether a pending membership change removes member id.
func (o *operator) hasPendingRemoval(id raft.ID) bool {
	return slices.ContainsFunc(o.changes, func(a action.Reconfigure) bool {
		return slices.Contains(a.Remove, action.Target(id))
	})
}

// committedMembers returns the members of the newest committed configuration.
func (w *World) committedMembers() []raft.ID { return w.safety.Config().Members() }

// clusterSizeAfter predicts the number of members if the given membership change ran after all those already queued.
func (w *World) clusterSizeAfter(change action.Reconfigure) int {
	members := w.committedMembers()
	for _, x := range append(slices.Clone(w.operator.changes), change) {
		for _, t := range x.NewMembers() {
			if id := raft.ID(t); !slices.Contains(members, id) {
				members = append(members, id)
			}
		}
		members = slices.DeleteFunc(members, func(id raft.ID) bool {
			return slices.Contains(x.Remove, action.Target(id))
		})
	}
	return len(members)
}

// enqueueChange queues membership change a for the simulated operator, and wakes the operator if it is idle.
func (w *World) enqueueChange(a action.Reconfigure) {
	o := &w.operator
	if len(o.changes) == 0 {
		o.startedAt = w.now
		w.reportIfComplete(a, w.running)
	}

	o.changes = append(o.changes, a)
	if !o.running {
		o.running = true
		w.queue.add(w.now, scheduledEvent{kind: doOperatorStep})
	}
}

// stepOperator polls the oldest pending membership change: it dequeues the change if it is complete, or else submits
// it to the leader if possible. It reschedules itself while changes remain.
func (w *World) stepOperator() {
	o := &w.operator
	o.running = len(o.changes) > 0
	if !o.running {
		return
	}

	w.queue.add(w.now+operatorInterval, scheduledEvent{kind: doOperatorStep})
	w.dropSupersededChange()
	w.traceObstacle()

	leader := w.resolveTarget(action.Leader)
	awaitsReply := o.ticket != 0 && w.now < o.retryAt
	switch {
	case awaitsReply, leader == nil, !leader.isResponsive():
		return
	case w.isChangeComplete(o.changes[0]):
		w.finishChange()
		return
	case w.isChangeBlocked():
		return
	}

	o.requests++
	o.ticket = operatorTicket | o.requests
	o.retryAt = w.now + operatorTimeout
	w.stepMember(leader, replica.Reconfigure{Ticket: o.ticket, Change: o.changes[0].Change()})
}

// isChangeBlocked reports whether the first queued membership change must wait for an earlier one to complete.
func (w *World) isChangeBlocked() bool {
	// Only the error matters here, not the configuration that the change would produce.
	_, err := w.operator.changes[0].Change().Target(w.safety.Config())
	return errors.Is(err, replica.ErrChangePending)
}

// dropSupersededChange keeps the queue of membership changes from getting stuck. If the current change waits to
// promote a learner that a later change removes, the later change takes its place. If the later change also adds a
// member, it takes over the canceled change's removals.
func (w *World) dropSupersededChange() {
	o := &w.operator
	for i, a := range o.changes[1:] {
		isRemoved := func(id raft.ID) bool { return slices.Contains(a.Remove, action.Target(id)) }
		if slices.ContainsFunc(w.safety.Config().Promoting, isRemoved) {
			w.dropChange(o.changes[0], trace.CauseSuperseded, nil)
			if len(a.Add) > 0 {
				a.Remove = slices.Concat(a.Remove, o.changes[0].Remove)
			}
			// The canceled change has already removed its learners.
			a.Remove = lists.Without(a.Remove, func(t action.Target) bool {
				return !w.safety.Config().IsMember(raft.ID(t))
			})
			o.changes[0] = a
			// i counts from the second change, so a was at i+1.
			o.changes = slices.Delete(o.changes, i+1, i+2)
			o.startOver(w.now)
			return
		}
	}
}

// traceObstacle adds a trace event that explains why the current membership change is overdue, once per reason.
func (w *World) traceObstacle() {
	o := &w.operator
	if w.now < o.startedAt+operatorTimeout || w.isChangeComplete(o.changes[0]) {
		return
	}

	// A list that only lacks the last obstacles of the previous one gives no new reason.
	found := w.changeObstacles()
	if !slices.EqualFunc(found, lists.First(o.reported, len(found)), obstacle.equal) {
		o.reported = found
		reason := errors.New(w.describeObstacles(found))
		w.emit(trace.Event{Kind: trace.ReconfigureBlocked, Action: o.changes[0], Err: reason})
	}
}

// changeObstacles returns what the current membership change is waiting for, followed by the faults that delay it.
func (w *World) changeObstacles() []obstacle {
	awaiting := func(kind obstacleKind, members, others []raft.ID) []obstacle {
		return append([]obstacle{{kind, members, others}}, w.hindrances(slices.Concat(members, others))...)
	}

	c := w.newestConfig()
	if leader := w.resolveTarget(action.Leader); leader != nil {
		s := leader.core().State()
		c = s.Members
		switch lagging := laggingLearners(&s); {
		case s.Last.Term < s.Term:
			return []obstacle{{kind: awaitsOwnEntry, members: []raft.ID{s.ID}}}
		case s.Commit < s.MembersAt:
		case len(lagging) > 0:
			return awaiting(awaitsCatchUp, lagging, nil)
		case s.TransferTo != 0:
			return awaiting(awaitsTransfer, []raft.ID{s.TransferTo}, nil)
		}
	}

	if c.Joint() {
		return awaiting(awaitsJointMajority, c.Outgoing, c.Voters)
	}
	return awaiting(awaitsMajority, c.Voters, nil)
}

// laggingLearners returns the learners that hold up their promotion by leader: those that have not acknowledged the
// membership change itself, or else the slowest. Under load, even a healthy one lacks the newest entries.
func laggingLearners(leader *raft.State) (lagging []raft.ID) {
	learners := lists.Without(leader.Followers, func(f raft.FollowerState) bool {
		return !slices.Contains(leader.Members.Promoting, f.ID) || f.Match == leader.Last.Index
	})
	for _, f := range learners {
		isSlower := func(other raft.FollowerState) bool { return other.Match < f.Match }
		if f.Match < leader.MembersAt || !slices.ContainsFunc(learners, isSlower) {
			lagging = append(lagging, f.ID)
		}
	}
	return lagging
}

// newestConfig returns the newest configuration in the log of any member, committed or not.
func (w *World) newestConfig() raft.Configuration {
	newest := raft.State{Members: w.safety.Config()}
	for _, n := range w.currentCores() {
		if s := n.State(); s.MembersAt > newest.MembersAt {
			newest = s
		}
	}
	return newest.Members
}

// isChangeComplete reports whether the committed configuration reflects membership change a, whoever requested it.
func (w *World) isChangeComplete(a action.Reconfigure) bool {
	members := w.safety.Config()
	for _, t := range slices.Concat(a.Add, a.AddVoter, a.Promote) {
		if !members.IsVoter(raft.ID(t)) {
			return false
		}
	}
	for _, t := range a.AddLearner {
		if !members.IsMember(raft.ID(t)) {
			return false
		}
	}
	for _, t := range a.Remove {
		if members.IsMember(raft.ID(t)) {
			return false
		}
	}
	return true
}

// handleOperatorReply handles err, the leader's result for the membership change request whose ID is ticket. After a
// temporary error, the change stays queued and is retried.
func (w *World) handleOperatorReply(ticket uint64, err error) {
	o := &w.operator
	if ticket != o.ticket {
		// The request has since been retried, completed or canceled.
		return
	}
	o.ticket = 0

	if w.isChangeComplete(o.changes[0]) {
		w.finishChange()
		return
	}
	if err == nil {
		// The leader has accepted the change, and stepOperator polls for its completion.
		return
	}

	// The leader may have refused because of a configuration that is not committed yet. The
	// change is impossible only if it contradicts the committed one.
	_, impossible := o.changes[0].Change().Target(w.safety.Config())
	if impossible != nil && !errors.Is(impossible, replica.ErrChangePending) {
		w.dropChange(o.changes[0], trace.CauseRefused, impossible)
		w.finishChange()
	}
}

// finishChange removes the completed or rejected membership change from the queue, so that the next can begin.
func (w *World) finishChange() {
	o := &w.operator
	o.changes = o.changes[1:]
	o.startOver(w.now)
	if len(o.changes) > 0 {
		w.reportIfComplete(o.changes[0], origin{action: o.changes[0], at: w.now})
	}
}

// reportIfComplete reports a change that has nothing to do when its turn comes, such as the promotion of a voter.
func (w *World) reportIfComplete(change action.Reconfigure, o origin) {
	if w.isChangeComplete(change) {
		w.reportSkip(o, withoutEffect(o.action, "those members had already been promoted or removed"))
	}
}

// startOver forgets the work on the previous change, because another one has become the first.
func (o *operator) startOver(now unit.Time) {
	o.ticket = 0
	o.startedAt = now
	o.reported = nil
}

// execReconfigure creates any new members of membership change a, and queues a for the simulated operator.
func (w *World) execReconfigure(a action.Reconfigure) (skipReason trace.Cause) {
	for _, t := range a.NewMembers() {
		if int(t) <= len(w.hosts) && !w.host(raft.ID(t)).absent {
			return w.duplicateMemberCause(raft.ID(t))
		}
	}

	// A canceled change may have left the cluster above MaxMembers, so reject only changes that enlarge it further.
	if n := w.clusterSizeAfter(a); n > action.MaxMembers && n > w.clusterSizeAfter(action.Reconfigure{}) {
		return trace.CauseTooMany
	}

	// Resolve Leader now, so that the change keeps its meaning across elections.
	for _, list := range []*[]action.Target{&a.Promote, &a.Remove} {
		if *list, skipReason = w.resolveTargets(*list); skipReason != trace.NoCause {
			return skipReason
		}
	}

	w.traceAction(a)
	for _, t := range a.NewMembers() {
		w.addHost(raft.ID(t))
		if !a.NotStarted {
			w.startMember(w.host(raft.ID(t)))
		}
	}
	w.enqueueChange(a)
	return trace.NoCause
}

// duplicateMemberCause returns why the already used member id can't be added again.
func (w *World) duplicateMemberCause(id raft.ID) trace.Cause {
	if w.isMember(id) {
		return trace.CauseExists
	}
	if w.host(id).removedAt == 0 {
		return trace.CauseUsedID
	}
	return trace.CauseRemoved
}
