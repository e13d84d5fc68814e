package raft

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// State is a copy of a member's state, for views and tests.
type State struct {
	ID          ID
	Incarnation Incarnation
	Term        Term
	Vote        ID
	Role        Role
	Leader      ID
	Commit      Index
	// Durable is the index of the last entry on disk.
	Durable Index
	Last    Position
	// TimerFrom and TimerUntil are the start and end of the running timer: the election
	// timeout, or the interval until a leader's next heartbeat.
	TimerFrom, TimerUntil time.Duration
	// First is the first index in the log, and Snapshot the last index that the newest snapshot includes.
	First, Snapshot Index
	// Lost is the last position of the log before the disk lost a part of it, zero if nothing is missing.
	Lost    Position
	Members Configuration
	// MembersAt is the index of the entry that introduced Members, 0 for the initial configuration.
	MembersAt Index
	// TransferTo is the target of a leadership transfer, 0 for none.
	TransferTo ID
	// Followers describes what a leader knows about the other members.
	Followers []FollowerState
	// Granted and Refused list the members that granted or refused this candidate their vote.
	Granted, Refused []ID
	// Reads counts the reads that wait for the leader to confirm them.
	Reads int
	// Round is a leader's latest round of heartbeats for reads.
	Round uint64
}

// FollowerState is what a leader knows about one other member.
type FollowerState struct {
	ID ID
	// Incarnation is the highest start count that the follower has reported, or 0 until it has replied.
	Incarnation Incarnation
	Match       Index
	Next        Index
	// State is "probe", "replicate" or "snapshot".
	State    string
	Inflight int
}

// State returns a copy of the member's state.
func (n *Node) State() State {
	s := State{
		ID: n.config.ID, Incarnation: n.incarnation, Term: n.term, Vote: n.vote, Role: n.role, Leader: n.leader,
		Commit: n.commit, Durable: n.log.durable, Last: n.log.last,
		TimerFrom: n.election.resetAt, TimerUntil: n.election.deadline,
		First: n.log.first(), Snapshot: n.snapshot.Last.Index, Lost: n.lost,
		Members: n.members, MembersAt: n.membersIndex,
		TransferTo: n.lead.transfer.to, Reads: len(n.reads.queue) + len(n.reads.forwarded), Round: n.lead.round,
	}

	if n.role == Candidate || n.role == PreCandidate {
		s.Granted = slices.Clone(n.election.granted)
		s.Refused = slices.Clone(n.election.refused)
	}
	if n.role == Leader {
		s.TimerUntil = n.lead.nextHeartbeat
		s.TimerFrom = s.TimerUntil - n.config.HeartbeatInterval
	}
	if len(n.lead.progress) > 0 {
		s.Followers = make([]FollowerState, 0, len(n.lead.progress))
	}
	for i := range n.lead.progress {
		p := &n.lead.progress[i]
		s.Followers = append(s.Followers,
			FollowerState{p.id, p.incarnation, p.match, p.next, p.state.String(), len(p.inflight)})
	}
	return s
}

func (s State) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "S%d %v term %d vote %d leader %d commit %d durable %d last %v",
		s.ID, s.Role, s.Term, s.Vote, s.Leader, s.Commit, s.Durable, s.Last)
	for _, f := range s.Followers {
		fmt.Fprintf(&b, "; S%d %s match %d next %d inflight %d", f.ID, f.State, f.Match, f.Next, f.Inflight)
	}
	return b.String()
}

// ID returns the member's ID.
func (n *Node) ID() ID { return n.config.ID }

// Term returns the member's current term.
func (n *Node) Term() Term { return n.term }

// Role returns the member's current role.
func (n *Node) Role() Role { return n.role }

// Leader returns the leader of the current term, 0 if unknown.
func (n *Node) Leader() ID { return n.leader }

// Commit returns the highest index known to be committed.
func (n *Node) Commit() Index { return n.commit }

// CommittedBy returns the configuration whose quorum last advanced the commit index. The configuration in force may be
// newer, because a commit can start the next step of a membership change.
func (n *Node) CommittedBy() Configuration {
	if len(n.lead.committedBy.Voters) > 0 {
		return n.lead.committedBy
	}
	return n.members
}

// Last returns the position of the last entry.
func (n *Node) Last() Position { return n.log.last }

// First returns the index of the first entry in the log, or of the next one if the log is empty.
func (n *Node) First() Index { return n.log.first() }

// Entry returns the entry at index i, or false if the log does not contain it.
func (n *Node) Entry(i Index) (Entry, bool) {
	if i < n.log.first() || i > n.log.last.Index {
		return Entry{}, false
	}
	return n.log.at(i), true
}

// Durable returns the index of the last entry on disk.
func (n *Node) Durable() Index { return n.log.durable }

// Snapshot describes the newest snapshot. Its Last is zero if there is none.
func (n *Node) Snapshot() Snapshot { return n.snapshot }

// Members returns the current cluster membership: the newest configuration in the log, committed or not.
func (n *Node) Members() Configuration { return n.members }
