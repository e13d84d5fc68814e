package level

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

func (n *narrator) describeRequest(e *trace.Event) {
	op := n.world.Record().Op(e.Op)
	if !raftplay.HasCard(op.Name) {
		return
	}

	member := raft.Name(op.Member)
	put, isWrite := op.Request.(kv.PutRequest)
	switch {
	case put == milk:
		if e.Kind == trace.OpInvoked {
			n.add(op.Name + " first adds milk, because a new leader answers only after a write of its own.")
		}
	case e.Kind == trace.OpInvoked && isWrite:
		n.hasWriteNews = true
		n.add(fmt.Sprintf("%s sends %s to %s.", op.Name, put.Value, member)).Beat++
	case e.Kind == trace.OpArrived && !isWrite && n.shows(raftplay.Reads):
		n.describeRead(op.Member)
	case e.Kind == trace.OpCompleted && !isWrite:
		n.describeAnswer(&op)
	case e.Kind == trace.OpRefused:
		n.add(n.formatRefusal(&op)).isDecision = true
	case e.Kind == trace.OpUnknown && isWrite && n.world.Replica(op.Member) != nil:
		n.add(fmt.Sprintf("%s stops waiting for %s.", op.Name, member))
	case e.Kind == trace.OpUnknown && isWrite:
		n.add(fmt.Sprintf("%s gets no response from %s.", op.Name, member))
	case e.Kind == trace.OpUnknown && n.world.Member(op.Member).Role == raft.Leader:
		n.add(fmt.Sprintf("%s hears from too few others, and does not answer %s.", member, op.Name))
	case e.Kind == trace.OpUnknown:
		n.add(fmt.Sprintf("%s gets no go-ahead from a leader, and does not answer %s.", member, op.Name))
	}
}

// describeAnswer says what a read has returned. If that is a write without an OK, it says why nobody is harmed yet.
func (n *narrator) describeAnswer(op *record.Op) {
	pairs := op.Response.(kv.RangeResponse).KVs
	if len(pairs) == 0 {
		n.add(fmt.Sprintf("%s tells %s that there is no lunch.", raft.Name(op.Member), op.Name))
		return
	}

	value := pairs[0].Value
	n.add(fmt.Sprintf("%s tells %s %s.", raft.Name(op.Member), op.Name, value))
	_, isAcknowledged := lastOp(n.world, func(o *record.Op) bool {
		put, _ := o.Request.(kv.PutRequest)
		return put.Value == value && raftplay.HasSucceeded(o)
	})
	if !isAcknowledged && raftplay.FindHarm(n.world) == nil {
		n.add(fmt.Sprintf("That alone proves nothing: the write of %s may just have taken effect late.", value))
	}
}

// describeRead says what member id does with a read that has just arrived.
func (n *narrator) describeRead(id raft.ID) {
	var text string
	switch m := n.world.Member(id); {
	case m.Last != n.members[id].Last:
		text = " can’t tell whether its last entries are committed, so it first commits an empty one."
	case m.Reads > 0:
		text = " asks the others whether it still leads."
	case m.Role == raft.Leader || !n.world.Config().Rules.Host.ConfirmsReads():
		text = " looks at its own copy, and asks nobody."
	default:
		return
	}
	n.add(raft.Name(id) + text).isDecision = true
}

func (n *narrator) formatRefusal(op *record.Op) string {
	member := raft.Name(op.Member)
	redirect, isNotLeader := errors.AsType[*replica.NotLeaderError](op.Err)
	switch {
	case n.world.Replica(op.Member) == nil:
		return fmt.Sprintf("%s is down, so %s can’t connect.", member, op.Name)
	case isNotLeader && redirect.Leader != 0 && n.world.Replica(redirect.Leader) == nil:
		return fmt.Sprintf("%s does not lead, and points %s to %s, which is down.",
			member, op.Name, raft.Name(redirect.Leader))
	case n.world.Leader() == 0:
		return fmt.Sprintf("Nobody leads, so %s turns %s away.", member, op.Name)
	case isNotLeader || errors.Is(op.Err, kv.ErrNoLeader):
		return fmt.Sprintf("%s does not lead, and turns %s away.", member, op.Name)
	}
	return fmt.Sprintf("The leader has changed, so %s tells %s that the request has failed.", member, op.Name)
}

// lastEntryOf returns the newest entry for put in a member's log, or the zero entry. A retry adds another one.
func (n *narrator) lastEntryOf(id raft.ID, put kv.PutRequest) (last raft.Entry) {
	for _, e := range n.logs[id] {
		if logged, _ := state.Put(&e); logged == put {
			last = e
		}
	}
	return last
}

// waitingWrite returns the request of a client with a card that waits at a leader for entry e.
func (n *narrator) waitingWrite(leader raft.ID, e raft.Entry) (record.Op, bool) {
	put, _ := state.Put(&e)
	if n.lastEntryOf(leader, put) != e {
		return record.Op{}, false
	}
	return lastOp(n.world, func(op *record.Op) bool {
		return !op.Ended && op.Member == leader && op.Request == put && put != milk && raftplay.HasCard(op.Name)
	})
}

// countCopies returns how many members have the entry at index i, as far as their leader knows.
func countCopies(leader *raft.State, i raft.Index) int {
	copies := 1
	for _, f := range leader.Followers {
		if f.Match >= i {
			copies++
		}
	}
	return copies
}

// describeCommit says why a leader has committed e, if a client waits for that.
func (n *narrator) describeCommit(leader *raft.State, e raft.Entry) {
	op, isAwaited := n.waitingWrite(leader.ID, e)
	if !isAwaited {
		return
	}

	name, value, copies := raft.Name(leader.ID), raftplay.FormatEntry(&e), countCopies(leader, e.Index)
	last, _ := n.world.Inspector().Entry(leader.ID, leader.Commit)
	text := fmt.Sprintf("%s says OK as soon as it knows that %d of %d have %s.", name, copies, len(n.members), value)
	switch {
	case copies == 1 && n.world.Now()-op.Called > 2*linkLatency:
		text = name + " waits a moment, and says OK, although nobody has replied."
	case copies == 1:
		text = name + " says OK at once."
	case !n.shows(raftplay.Commits):
		text = fmt.Sprintf("%s has given %s the number %d, and says OK.", name, value, e.Index)
	case e.Term < leader.Term && last.Term == leader.Term:
		text = fmt.Sprintf("%s commits an entry of its own term, and %s with it. %s gets OK.", name, value, op.Name)
	case e.Term < leader.Term:
		text = fmt.Sprintf("%s counts %d copies of %s from term %d, and says OK.", name, copies, value, e.Term)
	}
	n.add(text).isDecision = n.shows(raftplay.Leaders)
}

// describeWaitingWrites says why a leader has not committed a write, if this move has brought news about that.
func (n *narrator) describeWaitingWrites() {
	for i := range n.world.Record().NumOps() {
		op := n.world.Record().Op(i)
		put, isWrite := op.Request.(kv.PutRequest)
		m := n.world.Member(op.Member)
		if op.Ended || !isWrite || put == milk || !raftplay.HasCard(op.Name) || m.Role != raft.Leader {
			continue
		}

		var text string
		entry := n.lastEntryOf(m.ID, put)
		switch name, copies := raft.Name(m.ID), countCopies(&m.State, entry.Index); {
		case entry.Index == 0 && n.isNews("erased", i):
			text = fmt.Sprintf("%s has erased %s, so %s gets no OK.", name, put.Value, op.Name)
		case entry.Index == 0 || entry.Index <= m.Commit || !n.hasWriteNews:
			continue
		case n.rules.IsQuorum(copies, len(n.members)):
			text = fmt.Sprintf("%d of %d have %s, but it is from term %d, so %s does not count them. %s keeps waiting.",
				copies, len(n.members), put.Value, entry.Term, name, op.Name)
		default:
			text = fmt.Sprintf("%s knows of only %d %s of %s, so %s gets no OK.",
				name, copies, english.Plural(copies, "copy", "copies"), put.Value, op.Name)
		}
		n.add(text).isDecision = true
	}
}
