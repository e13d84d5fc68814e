package raftplay

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// holdTime is how long a held message is delayed: beyond the end of every lesson.
const holdTime = 600 * unit.Second

// isHeld reports whether the learner has held m back.
func isHeld(m raftsim.MessageView) bool { return m.Arrives-m.Sent >= holdTime }

// flight is a message of a turn, as it is once it has been delivered or lost.
type flight struct {
	view.Message
	sent, ended unit.Time
}

// recordFlight remembers the message of e, which has just been delivered or dropped, unless it is routine.
func (n *narrator) recordFlight(w *raftsim.World, e *trace.Event) {
	before := n.members[e.Peer]
	f := flight{describeMessage(e.Message, e.Member, &before, n.logs[e.Peer]), e.Sent, n.now}
	f.State = view.Delivered
	if e.Kind == trace.MessageDropped {
		f.State = view.Lost
	}

	// A leader repeats a message with every heartbeat until it gets a reply.
	isRepeated := slices.ContainsFunc(n.flights, func(earlier flight) bool {
		earlier.ID = 0
		return reflect.DeepEqual(earlier.Message, f.Message)
	})
	if !n.shows(view.Terms) || !f.Reply && isRepeated || !n.matters(w, e, &f) {
		return
	}
	f.ID = int64(e.N)
	n.flights = append(n.flights, f)
}

// matters reports whether a message is more than a heartbeat that changes nothing, or the reply to one.
func (n *narrator) matters(w *raftsim.World, e *trace.Event, f *flight) bool {
	switch {
	case f.sent < n.start: // the learner has seen it in flight, or has held it
		return true
	case f.Reply:
		for _, last := range slices.Backward(n.flights) {
			if last.From == f.To && last.To == f.From || last.From == f.From && last.To == f.To {
				return !last.Reply && last.State == view.Delivered && last.ended <= f.sent
			}
		}
		return false
	case raft.KindOf(e.Message) != raft.KindAppendEntries || len(f.Entries) > 0:
		return true
	}

	before, after := n.members[e.Peer], w.Member(e.Peer)
	commits := before.Commit != after.Commit && n.shows(view.CommitIndex)
	isNews := commits || before.Leader != after.Leader || before.Term != after.Term
	confirmsRead := n.members[e.Member].Reads > 0
	return confirmsRead || f.State == view.Delivered && (isNews || !f.Check.Passes)
}

// messagesAt returns the flights that have begun by the time of w, and the messages that are held in w.
func messagesAt(w *raftsim.World, flights []flight) (list []view.Message) {
	for _, f := range flights {
		if f.ended > w.Now() {
			f.State = view.InFlight
		}
		if f.sent <= w.Now() {
			list = append(list, f.Message)
		}
	}

	for _, m := range filter(w.InFlight(), isHeld) {
		held := describeMessage(m.Message, m.From, new(w.Member(m.To)), state.Log(w, m.To))
		held.ID = m.ID
		held.State = view.Held
		list = append(list, held)
	}
	slices.SortFunc(list, func(a, b view.Message) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// describeMessage returns the card of a message to a receiver with the given log.
func describeMessage(message raft.Message, from raft.ID, receiver *raftsim.MemberView, log []raft.Entry) view.Message {
	card := view.Message{
		From: int(from), To: int(receiver.ID),
		Title: raft.KindOf(message).String(), Fields: []string{fmt.Sprint("term ", message.MessageTerm())},
	}
	reply := func(accepted bool, yes, no string) {
		card.Reply, card.Accepted = true, accepted
		card.Title = no
		if accepted {
			card.Title = yes
		}
	}

	switch m := message.(type) {
	case *raft.AppendEntries:
		card.Fields = append(card.Fields, fmt.Sprint("leaderCommit ", m.Commit))
		card.Check = checkPrev(m.Prev, receiver, log)
		for _, e := range m.Entries {
			card.Entries = append(card.Entries, view.Entry{
				Index: uint64(e.Index), Term: uint64(e.Term), Label: abbreviate(&e), Committed: e.Index <= m.Commit,
			})
		}
	case *raft.RequestVote:
		card.Check = checkLast(m.Last, receiver.Last)
		if m.Term == receiver.Term && receiver.Vote != 0 && receiver.Vote != from {
			overrule(card.Check, "already voted for "+raft.Name(receiver.Vote))
		}
	case *raft.RequestPreVote:
		card.Check = checkLast(m.Last, receiver.Last)
	case *raft.InstallSnapshot:
		card.Check = newCheck("lastIncluded", m.Snapshot.Last)
	case *raft.AppendEntriesReply:
		reply(m.Success, "Success", "Rejected")
	case *raft.RequestVoteReply:
		reply(m.Granted, "Granted", "Refused")
	case *raft.RequestPreVoteReply:
		reply(m.Granted, "Granted", "Refused")
	case *raft.InstallSnapshotReply:
		reply(true, "Success", "")
	}

	switch term := message.MessageTerm(); {
	case card.Check == nil:
	case !receiver.Up:
		overrule(card.Check, "")
	case term < receiver.Term: // Figure 2 compares the terms before anything else
		overrule(card.Check, fmt.Sprintf("term %d < currentTerm %d", term, receiver.Term))
	}
	return card
}

// abbreviate returns the label of an entry in the figure.
func abbreviate(e *raft.Entry) string {
	switch put, ok := state.Put(e); {
	case ok:
		return put.Key + "=" + put.Value
	case e.Kind == raft.NoOp:
		return "∅"
	case e.Kind == raft.ConfigChange:
		return "cfg"
	}
	return "request"
}

func newCheck(prefix string, p raft.Position) *view.Check {
	return &view.Check{Prefix: prefix, Index: uint64(p.Index), Term: uint64(p.Term), Passes: true}
}

// overrule fails c for a reason that has nothing to do with the logs.
func overrule(c *view.Check, reason string) {
	c.Against = 0
	c.Comparison = reason
	c.Passes = false
}

// checkPrev is the consistency check of AppendEntries (§5.3).
func checkPrev(prev raft.Position, receiver *raftsim.MemberView, log []raft.Entry) *view.Check {
	c := newCheck("prevLog", prev)
	i := slices.IndexFunc(log, func(e raft.Entry) bool { return e.Index == prev.Index })
	switch {
	case i >= 0:
		c.Passes = prev.Term == log[i].Term
		sign := map[bool]string{true: "=", false: "≠"}[c.Passes]
		c.Comparison = fmt.Sprintf("term %d %s term %d", prev.Term, sign, log[i].Term)
	case prev.Index > receiver.Last.Index:
		c.Passes = false
		c.Comparison = fmt.Sprint("no entry at index ", prev.Index)
	default: // the start of the log, or a part of a snapshot
		return c
	}
	c.Against = c.Index
	return c
}

// checkLast is the election restriction (§5.4.1).
func checkLast(candidate, own raft.Position) *view.Check {
	sign := func(order int) string { return [...]string{"<", "=", ">"}[order+1] }
	c := newCheck("lastLog", candidate)
	c.Against = uint64(own.Index)
	c.Passes = raft.UpToDate(candidate, own)

	switch byTerm := cmp.Compare(candidate.Term, own.Term); {
	case byTerm != 0:
		c.Comparison = fmt.Sprintf("term %d %s term %d", candidate.Term, sign(byTerm), own.Term)
	case own.Index > 0:
		byIndex := cmp.Compare(candidate.Index, own.Index)
		c.Comparison = fmt.Sprintf("same term, index %d %s index %d", candidate.Index, sign(byIndex), own.Index)
	}
	return c
}
