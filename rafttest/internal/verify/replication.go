package verify

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// RequestSent checks that request r, which member senderID is sending now, is consistent with that member's inferred
// term, vote and log.
func (c *Checker) RequestSent(senderID int, r *message.Message) {
	c.lastActivity = c.now.at
	if !r.Readable {
		// The logs can't be followed if this request may change one, or is a response that was sent on its own.
		c.logsUnreadable = c.logsUnreadable || r.Detached || (r.Class != trace.OtherRPC && r.Class != trace.RequestVote)
		return
	}

	m := c.begin(senderID, trace.RequestSent)
	// Check the term that m gives for the last entry of its snapshot. A term of 0 means that r gives none.
	known, committed := c.committed[r.Index]
	endsSnapshot := committed && r.Index == m.log.snapshotIndex && c.hasApplied(m, r.Index)
	wrongTerm := r.EntryTerm > 0 && r.EntryTerm != known.term
	if endsSnapshot && wrongTerm && r.Term >= known.maxCommitTerm && c.showsCurrentLog(m, r) {
		c.deviate(WrongSnapshotTerm, scope{terms: between(r.Term, r.Term), entries: between(r.Index, r.Index+1)},
			"A member has the wrong term for the last entry of its snapshot.",
			c.now.step("says that entry %d is of term %d, not %d", r.Index, r.EntryTerm, known.term))
	}

	switch r.Class {
	case trace.RequestVote:
		c.checkVoteRequest(m, r)
	case trace.AppendEntries, trace.Heartbeat:
		c.lastLeaderRequest = c.now.at
		c.checkLeader(m, r.Term)
		c.checkSentEntries(m, r)
		if m.term == r.Term && c.logIsKnown(m) {
			c.checkCommit(m, r.Commit)
		}
	case trace.InstallSnapshot:
		c.checkLeader(m, r.Term)
	case trace.OtherRPC:
	}
}

// showsCurrentLog reports whether no other leader can have changed m's log since m began to build its request r. A
// member may send or repeat a request long after building it.
func (c *Checker) showsCurrentLog(m *memberModel, r *message.Message) bool {
	leader, led := c.leaders[r.Term]
	return r.Term >= m.term && (!led || leader.member == m.id) && !c.logsUnreadable && len(m.pendingRequests) == 0
}

// Proposed records that leader id has accepted command, and returned index and term for it. It checks that no
// committed entry and no other command of that term has this index.
func (c *Checker) Proposed(id, index, term int, command string) {
	m := c.begin(id, trace.Proposed)
	p := &proposal{c.now, position{index, term}, command, noIndex}

	// The returned term may be wrong or late. It counts only if m's vote requests confirm it, or can't be read.
	switch {
	case len(m.campaigns) == 0, m.campaigns[term] && term >= m.term:
		c.checkLeader(m, term)
	case m.campaigns[m.ledTerm] && !m.campaigns[term]:
		c.violateBy(WrongProposalTerm, "Index", electionScope(m.ledTerm), fmt.Sprintf(
			"Propose has returned term %d, but member %d has last sent AppendEntries in term %d.", term, id, m.ledTerm),
			p.step("accepts “%s” as leader of term %d, in which it has requested no votes", command, term))
	}

	if old := c.assigned[p.position]; old != nil {
		c.violate("Index", scope{between(term, term), between(term, term), between(index, index)},
			fmt.Sprintf("Member %d has returned index %d and term %d for two commands.", id, index, term),
			old.step("accepts “%s” as entry %d", old.command, index), p.step("gives “%s” the same index", command))
	}
	c.proposals[command] = p
	c.assigned[p.position] = p

	leader, led := c.leaders[term]
	if known, ok := c.applied[index]; ok && led && leader.member == id && c.committedBefore(known, term) {
		c.reportIncompleteLeader(m, term, known, "a new command")
	}
}

// checkSentEntries checks the entries in leader m's AppendEntries r for Log Matching and Leader Completeness, and adds
// them to the checker's model of m's log. Heartbeats prove nothing: some Rafts don't fill in their prevLogTerm.
func (c *Checker) checkSentEntries(m *memberModel, r *message.Message) {
	c.locateCommands(r)
	if c.logsUnreadable || len(r.Entries) == 0 {
		return
	}

	prev, ok := c.committed[r.Index]
	// An EntryTerm of 0 or less means that r gives no term for the preceding entry.
	if ok && c.committedBefore(prev, r.Term) && r.EntryTerm > 0 && prev.term != r.EntryTerm {
		c.reportIncompleteLeader(m, r.Term, prev, fmt.Sprint("an entry of term ", r.EntryTerm))
	}
	// A deposed leader may have read its log while that was overwritten. Then only an acceptance in r's term counts.
	if c.showsCurrentLog(m, r) {
		c.checkLogMatching(r, "sends")
	}

	for i, e := range r.Entries {
		p := position{r.Index + 1 + i, e.Term}
		if e.Term > r.Term {
			c.deviate(EntryOfLaterTerm, entryScope(r.Index, p.index), "A request has an entry of a later term.",
				c.now.step("sends entry %d of term %d in a request of term %d", p.index, e.Term, r.Term))
		}
		if known, ok := c.committed[p.index]; ok && c.committedBefore(known, r.Term) && known.command != e.Command {
			c.reportIncompleteLeader(m, r.Term, known, fmt.Sprint("another entry of term ", e.Term))
		}
		if m.term == r.Term {
			m.log.set(p.index, logEntry{e, c.now, true})
		}
	}
}

// locateCommands records the positions of the commands in r. If a proposed command has moved, the fields of r may not
// mean what they do in the paper, so that from then on only what members apply is evidence.
func (c *Checker) locateCommands(r *message.Message) {
	for i, e := range r.Entries {
		p := position{r.Index + 1 + i, e.Term}
		old, seen := c.positions[e.Command]
		if !seen {
			c.positions[e.Command] = p
		}

		moved := seen && old != p && c.isProposed(e.Command)
		c.commandsSeen = c.commandsSeen || c.isProposed(e.Command)
		c.logsUnreadable = c.logsUnreadable || e.Term <= 0 || moved
	}
}

// checkLogMatching checks that entries with the same index and term have the same command and the same predecessor.
// The member of the current event claims that its log matches r, by sending or accepting it, as verb says.
func (c *Checker) checkLogMatching(r *message.Message, verb string) {
	prevTerm := r.EntryTerm
	for i, entry := range r.Entries {
		p := position{r.Index + 1 + i, entry.Term}
		e := seenEntry{c.now, verb, entry.Command, prevTerm}
		switch old, ok := c.seen[p]; {
		case !ok:
			c.seen[p] = e
		case old.command != e.command:
			c.violate("LogMatching", scope{terms: between(p.term, p.term), entries: between(p.index, p.index)},
				fmt.Sprintf("Entry %d of term %d is “%s” in one log and “%s” in that of member %d.",
					p.index, p.term, old.command, e.command, e.member),
				old.step("%s “%s” as entry %d", old.verb, old.command, p.index),
				e.step("%s “%s” instead", verb, e.command))
		case old.prevTerm != e.prevTerm && min(old.prevTerm, e.prevTerm) > 0:
			// Terms start at 1. A lower prevTerm means that the request gave none, which contradicts nothing.
			c.violate("LogMatching", entryScope(p.index-1, p.index),
				fmt.Sprintf("Two logs have the same entry %d of term %d, but different ones before it.",
					p.index, p.term),
				old.step("%s entry %d after an entry of term %d", old.verb, p.index, old.prevTerm),
				e.step("%s entry %d after an entry of term %d", verb, p.index, e.prevTerm))
		}
		prevTerm = entry.Term
	}
}

// reportIncompleteLeader records a violation of Leader Completeness: m leads term, but lacks the committed entry lost.
// other is a phrase for what m has in its place.
func (c *Checker) reportIncompleteLeader(m *memberModel, term int, lost committedEntry, other string) {
	c.violate("LeaderCompleteness", c.scopeOf(lost, lost, term),
		fmt.Sprintf("Member %d leads term %d without entry %d, which was committed.", m.id, term, lost.applyIndex),
		lost.applyStep(),
		c.now.step("is leader of term %d, and has %s in place of entry %d", term, other, lost.applyIndex))
}

// committedBefore reports whether e was certainly committed before term. Unless the leaders' messages can be read, a
// later leader may have gone unnoticed.
func (c *Checker) committedBefore(e committedEntry, term int) bool {
	return c.followsLogs() && e.maxCommitTerm < term
}
