package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// RequestSent checks that request r, which member senderID is sending now, is consistent with that member's inferred
// term, vote and log.
func (c *Checker) RequestSent(senderID int, r *message.Message) {
	if !r.Readable {
		c.logsUnreadable = c.logsUnreadable || r.Class != trace.OtherRPC && r.Class != trace.RequestVote
		return
	}
	m := c.members[senderID]
	c.alignIndices(r)
	switch r.Class {
	case trace.RequestVote:
		c.checkVoteRequest(m, r)
	case trace.AppendEntries, trace.Heartbeat:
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

// alignIndices converts the log indices in message r to those that the tested Raft reports through Propose and Apply.
// The two may differ by a constant, which is learned from the first proposed command in a message.
func (c *Checker) alignIndices(r *message.Message) {
	for i, e := range r.Entries {
		if known, ok := c.proposals[e.Command]; ok && !c.offsetKnown {
			c.indexOffset, c.offsetKnown = known.assignedIndex-(r.Index+1+i), true
			c.shiftIndices()
		}
	}
	if !c.offsetKnown || r.Aligned {
		return
	}
	r.Aligned = true
	r.Index += c.indexOffset
	if r.Class != trace.RequestVote {
		r.Commit += c.indexOffset
	}
}

// shiftIndices adds c.indexOffset to all log and commit indices recorded so far. The offset converts the log indices
// in the tested Raft's messages to those that it reports through Propose and Apply.
func (c *Checker) shiftIndices() {
	if c.indexOffset == 0 {
		return
	}
	clear(c.entryCommands)
	clear(c.prevTerms)
	for _, m := range c.members {
		old := m.log
		m.log, m.commit = newLog(), m.commit+c.indexOffset
		for index, e := range old.entries {
			m.log.entries[index+c.indexOffset] = e
		}
		if old.last != noIndex {
			m.log.last = old.last + c.indexOffset
		}
	}
}

// Proposed records that leader id has appended the command text at index in term, and checks that it overwrites no
// committed entry and no entry of that term.
func (c *Checker) Proposed(id, index, term int, text string) {
	m := c.members[id]
	c.checkLeader(m, term)
	if term < m.term {
		return
	}
	e, ok := m.log.entries[index]
	if ok && index <= m.log.last && e.Term == term && c.isProposed(e.Command) && e.Command != text {
		c.violate("LeaderAppendOnly", fmt.Sprintf("Member %d has replaced entry %d of its own term %d.",
			id, index, term),
			step(e.at, id, "has “%s” as entry %d", e.Command, index), step(c.now, id, "puts “%s” there", text))
	}
	c.proposals[text] = &proposal{assignedIndex: index, appliedIndex: noIndex}
	if known, ok := c.committed[index]; ok && known.maxCommitTerm < term {
		c.reportIncompleteLeader(m, index, term, known, "puts a new command there")
	}
	if c.offsetKnown {
		m.log.set(index, logEntry{message.Entry{Term: term, Command: text}, c.now, true})
	}
}

// checkSentEntries checks the entries in leader m's AppendEntries r for Log Matching and Leader Completeness, and adds
// them to the checker's model of m's log.
func (c *Checker) checkSentEntries(m *memberModel, r *message.Message) {
	before := position{r.Index, r.EntryTerm}
	if known, ok := c.committedBefore(r.Index, r.Term); ok &&
		known.Term != 0 && r.EntryTerm > 0 && known.Term != r.EntryTerm {
		c.reportIncompleteLeader(m, r.Index, r.Term, known, fmt.Sprintf("has an entry of term %d there", r.EntryTerm))
	}
	for i, e := range r.Entries {
		if e.Term <= 0 {
			c.logsUnreadable = true // the entry has no readable term
			return
		}
		p := position{r.Index + 1 + i, e.Term}
		c.checkLogMatching(m, p, e.Command, before.term)
		if known, ok := c.committedBefore(p.index, r.Term); ok && c.conflictsWithCommitted(known.Entry, e) {
			c.reportIncompleteLeader(m, p.index, r.Term, known,
				fmt.Sprintf("sends another entry of term %d there", e.Term))
		}
		if m.term == r.Term {
			m.log.set(p.index, logEntry{e, c.now, true})
		}
		before = p
	}
}

// conflictsWithCommitted reports whether e certainly differs from the committed entry at its index.
func (c *Checker) conflictsWithCommitted(committed, e message.Entry) bool {
	return committed.Term != 0 && committed.Term != e.Term ||
		committed.Command != e.Command && c.isProposed(committed.Command) && c.isProposed(e.Command)
}

// checkLogMatching checks that entries with the same index and term have the same command and the same predecessor.
func (c *Checker) checkLogMatching(m *memberModel, p position, command string, prevTerm int) {
	old, ok := c.entryCommands[p]
	if !ok {
		c.entryCommands[p], c.prevTerms[p] = command, prevTerm
		return
	}
	if old != command {
		c.violate("LogMatching",
			fmt.Sprintf("Entry %d of term %d is “%s” in one log and “%s” in that of member %d.",
				p.index, p.term, old, command, m.id))
	} else if c.prevTerms[p] != prevTerm && prevTerm > 0 && c.prevTerms[p] > 0 {
		c.violate("LogMatching",
			fmt.Sprintf("Two logs have the same entry %d of term %d, but different ones before it.", p.index, p.term))
	}
}

// reportIncompleteLeader records a violation of Leader Completeness: m leads the given term but lacks lostEntry, which
// was committed at index. evidence is a phrase for what m has at that index instead.
func (c *Checker) reportIncompleteLeader(m *memberModel, index, term int, lostEntry committedEntry, evidence string) {
	e, ok := m.log.entries[index]
	if ok && index <= m.log.last && e.Term == lostEntry.Term && e.Term != 0 && m.restartedAt > e.at {
		c.deviate(LogNotSaved, "A member has forgotten entries.",
			step(e.at, m.id, "has entry %d of term %d",
				index, e.Term), step(m.restartedAt, m.id, "restarts with what it has saved"))
	}
	c.violate("LeaderCompleteness", fmt.Sprintf("Member %d leads term %d without entry %d, which was committed.",
		m.id, term, index),
		step(lostEntry.at, lostEntry.member, "applies entry %d: “%s”", index, lostEntry.Command),
		step(c.now, m.id, "leads term %d, and %s", term, evidence))
}

// committedBefore returns the committed entry at index, and whether it is known to have been committed before term.
func (c *Checker) committedBefore(index, term int) (committedEntry, bool) {
	known, ok := c.committed[index]
	return known, ok && c.offsetKnown && known.maxCommitTerm < term
}
