package safety

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// ackedState is the term, vote and log that a member has acknowledged, and must not lose because other members rely
// on them.
type ackedState struct {
	// hasSynced reports whether any part of the log was ever durable.
	hasSynced bool
	// term is the highest term in which the member has sent a message other than a pre-vote.
	term raft.Term
	// vote is the candidate that the member voted for in its latest acknowledged term, or 0 if there is none.
	vote raft.ID
	// previousVoteTerm is the latest earlier term in which the member voted, or 0 if there is none.
	previousVoteTerm raft.Term
	// index is the last log index that the member has reported as durable.
	index raft.Index
	// digest is a hash of the log entries that the member has reported as durable.
	digest uint64
}

// advance records that the member has told its peers about newTerm and, unless votedFor is 0, about its vote. The
// recorded term never decreases.
func (a *ackedState) advance(newTerm raft.Term, votedFor raft.ID) {
	if newTerm > a.term {
		if a.vote != 0 {
			a.previousVoteTerm = a.term
		}
		a.term = newTerm
		a.vote = 0
	}
	if votedFor != 0 {
		a.vote = votedFor
	}
}

// keepsTermAndVote reports whether the recovered state s still has the acknowledged term and vote, or has a later
// term.
func (a *ackedState) keepsTermAndVote(s *raft.State) bool {
	return s.Term > a.term || (s.Term == a.term && (a.vote == 0 || s.Vote == a.vote))
}

// Sent records the term and any vote that message reveals. The sender must still know both after a restart.
func (c *Checker) Sent(sender, receiver raft.ID, message raft.Message) {
	vote := raft.ID(0)
	switch m := message.(type) {
	case *raft.RequestPreVote, *raft.RequestPreVoteReply:
		return // pre-votes are not binding
	case *raft.RequestVote:
		vote = sender
	case *raft.RequestVoteReply:
		if m.Granted {
			vote = receiver
		}
	}
	c.member(sender).acked.advance(message.MessageTerm(), vote)
}

// Synced records that member id has synced its log during the given process lifetime (incarnation).
func (c *Checker) Synced(id raft.ID, incarnation raft.Incarnation) {
	m := c.member(id)
	m.acked.hasSynced = true
	m.durableIncarnation = incarnation
}

// HasSynced reports whether a member has ever synced its log.
func (c *Checker) HasSynced(id raft.ID) bool { return c.member(id).acked.hasSynced }

// CheckCleanRecovery returns a violation of SyncedIsKept if member id, whose disk never had a fault, failed to recover
// or lost data. report and err are the results of replica.Open.
func CheckCleanRecovery(id raft.ID, report *replica.OpenReport, err error) *trace.Violation {
	var problem string
	switch {
	case err != nil:
		problem = fmt.Sprintf("it can't start: %v", err)
	case report.SnapshotErr != nil:
		problem = fmt.Sprintf("it can't read its snapshot: %v", report.SnapshotErr)
	case report.Loss != nil:
		problem = "it finds that records of its log are missing"
	default:
		return nil
	}
	return newViolation(property.SyncedIsKept, id, "%s's disk never had a fault, but %s", raft.Name(id), problem)
}

// HasLostState reports whether n, the Raft node recovered from member id's disk, lacks an acknowledged term, vote or
// entry. Reusing a start counter (incarnation) also counts, because peers could mistake new messages for old ones.
func (c *Checker) HasLostState(id raft.ID, n replica.Core) bool {
	m := c.member(id)
	s := n.State()
	return !m.acked.keepsTermAndVote(&s) || c.hasLostEntries(m, n) || s.Incarnation <= m.durableIncarnation
}

// hasLostEntries reports whether the log of the recovered Raft node n lacks entries that member m had reported as
// durable.
func (c *Checker) hasLostEntries(m *member, n replica.Core) bool {
	return m.acked.index > 0 && c.computeDigest(n, m.acked.index) != m.acked.digest
}

// KnowsExtentOfLoss reports whether member id, which has detected that it lost log entries up to lostIndex, still
// knows its term, its vote and how long its log was. n is its recovered Raft node. Corruption in several places can
// make a member underestimate what it lost.
func (c *Checker) KnowsExtentOfLoss(id raft.ID, n replica.Core, lostIndex raft.Index) bool {
	acked := &c.member(id).acked
	s := n.State()
	return acked.keepsTermAndVote(&s) && max(lostIndex, s.Lost.Index, n.Last().Index) >= acked.index
}

// ToleratesLoss reports whether Raft stays safe if member id restarts as node n, having silently lost a term, vote or
// entries. That requires a quorum of other members to still have that state, in the committed configuration and in
// each of configs. In doubtful cases, it returns false.
func (c *Checker) ToleratesLoss(id raft.ID, n replica.Core, configs []raft.Configuration) bool {
	m := c.member(id)
	s := n.State()
	acked := &m.acked
	hasEntries := func(x *member) bool {
		return x.acked.index >= acked.index && c.digestAt(&x.log, acked.index) == acked.digest
	}
	hasTerm := func(x *member) bool { return x.acked.term >= acked.term }

	lostTerm := s.Term < acked.term
	lostVote := acked.vote != 0 && (lostTerm || s.Vote != acked.vote)
	// Only the term of the previous vote is known, not its candidate, so losing that vote is never tolerated.
	lostPreviousVote := s.Term < acked.previousVoteTerm ||
		(s.Term > 0 && s.Term == acked.previousVoteTerm && s.Vote == 0)

	switch {
	// With a reused start count (incarnation), peers could confuse the member's old and new messages.
	case s.Incarnation <= m.durableIncarnation, lostPreviousVote,
		c.hasLostEntries(m, n) && !c.hasQuorumWithout(id, configs, hasEntries),
		lostTerm && !c.hasQuorumWithout(id, configs, hasTerm):
		return false
	}
	return !lostVote || c.mayVoteAgain(id, configs)
}

// mayVoteAgain reports whether it is safe for member id to forget its vote and vote again in the same term: the
// candidate that it voted for has stopped campaigning, or has a quorum in all of configs without that vote.
func (c *Checker) mayVoteAgain(id raft.ID, configs []raft.Configuration) bool {
	term := c.member(id).acked.term
	vote := c.member(id).acked.vote
	if vote == id {
		return false // the member could win the same term again, with votes cast for its former log
	}

	if slices.Contains(c.leaders, termLeader{term, vote}) {
		hasSameVote := func(x *member) bool { return x.acked.term == term && x.acked.vote == vote }
		return c.hasQuorumWithout(id, configs, hasSameVote)
	}

	candidate := c.member(vote)
	return candidate.term != term || candidate.role != raft.Candidate
}

// hasQuorumWithout reports whether the members other than id that satisfy a condition are a quorum in the committed
// configuration and in all of configs.
func (c *Checker) hasQuorumWithout(id raft.ID, configs []raft.Configuration, condition func(*member) bool) bool {
	var ids []raft.ID
	for i := range c.members {
		if other := raft.ID(i + 1); other != id && condition(&c.members[i]) {
			ids = append(ids, other)
		}
	}

	lacksQuorum := func(config raft.Configuration) bool { return !IsQuorum(ids, config) }
	return !lacksQuorum(c.config) && !slices.ContainsFunc(configs, lacksQuorum)
}

// AcceptLoss resets what member id must remember to the state of its recovered Raft node n, after a data loss that
// the cluster tolerates. It returns the term and log index that the member had acknowledged before.
func (c *Checker) AcceptLoss(id raft.ID, n replica.Core) (raft.Term, raft.Index) {
	m := c.member(id)
	s := n.State()
	old := m.acked
	m.acked = ackedState{hasSynced: true, term: s.Term, vote: s.Vote, previousVoteTerm: old.previousVoteTerm}
	return old.term, old.index
}

// ResetAcked forgets the term, vote and log that member id has acknowledged, after a data loss outside the fault
// model.
func (c *Checker) ResetAcked(id raft.ID) { c.member(id).acked = ackedState{hasSynced: true} }
