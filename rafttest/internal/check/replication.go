package check

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// RequestSent judges a request at the moment when a member sends it.
func (j *Checker) RequestSent(from int, r *message.Message) {
	if !r.Readable {
		j.blind = j.blind || r.Class != trace.OtherRPC && r.Class != trace.RequestVote
		return
	}
	m := j.members[from]
	j.align(r)
	switch r.Class {
	case trace.RequestVote:
		j.voteRequested(m, r)
	case trace.AppendEntries, trace.Heartbeat:
		j.leads(m, r.Term)
		j.seesEntries(m, r)
		if m.term == r.Term && j.knows(m) {
			j.commits(m, r.Commit)
		}
	case trace.InstallSnapshot:
		j.leads(m, r.Term)
	case trace.OtherRPC:
	}
}

// align gives the indices of a message the same origin as those of Propose and Apply, as soon as a command shows it.
func (j *Checker) align(r *message.Message) {
	for i, e := range r.Entries {
		if c, ok := j.commands[e.Command]; ok && !j.aligned {
			j.origin, j.aligned = c.given-(r.Index+1+i), true
			j.shift()
		}
	}
	if !j.aligned || r.Aligned {
		return
	}
	r.Aligned = true
	r.Index += j.origin
	if r.Class != trace.RequestVote {
		r.Commit += j.origin
	}
}

// shift corrects what was noted before the origin was known.
func (j *Checker) shift() {
	if j.origin == 0 {
		return
	}
	clear(j.entries)
	clear(j.chain)
	for _, m := range j.members {
		old := m.log
		m.log, m.commit = newLog(), m.commit+j.origin
		for index, e := range old.entries {
			m.log.entries[index+j.origin] = e
		}
		if old.last != none {
			m.log.last = old.last + j.origin
		}
	}
}

// Proposed judges the place that a leader gives a command.
func (j *Checker) Proposed(id, index, term int, text string) {
	m := j.members[id]
	j.leads(m, term)
	if term < m.term {
		return
	}
	if e, ok := m.log.entries[index]; ok && index <= m.log.last && e.Term == term && j.isProposed(e.Command) && e.Command != text {
		j.fail("LeaderAppendOnly", sentence("Member %d has replaced entry %d of its own term %d.", id, index, term),
			step(e.at, id, "has “%s” as entry %d", e.Command, index), step(j.now, id, "puts “%s” there", text))
	}
	j.commands[text] = &command{given: index, applied: none}
	if c, ok := j.committed[index]; ok && c.under < term {
		j.lacks(m, index, term, c, "puts a new command there")
	}
	if j.aligned {
		m.log.set(index, logged{message.Entry{Term: term, Command: text}, j.now, true})
	}
}

// seesEntries judges the entries that a leader sends, and learns from them.
func (j *Checker) seesEntries(m *member, r *message.Message) {
	before := position{r.Index, r.EntryTerm}
	if c, ok := j.committed[r.Index]; ok && j.aligned && c.Term != 0 && r.EntryTerm > 0 && c.under < r.Term && c.Term != r.EntryTerm {
		j.lacks(m, r.Index, r.Term, c, fmt.Sprintf("has an entry of term %d there", r.EntryTerm))
	}
	for i, e := range r.Entries {
		if e.Term <= 0 {
			j.blind = true // its term can't be read
			return
		}
		p := position{r.Index + 1 + i, e.Term}
		j.matches(m, p, e.Command, before.term)
		if c, ok := j.committed[p.index]; ok && j.aligned && c.under < r.Term && j.another(c.Entry, e) {
			j.lacks(m, p.index, r.Term, c, fmt.Sprintf("sends another entry of term %d there", e.Term))
		}
		if m.term == r.Term {
			m.log.set(p.index, logged{e, j.now, true})
		}
		before = p
	}
}

// another reports whether an entry is certainly not the committed one.
func (j *Checker) another(committed, e message.Entry) bool {
	return committed.Term != 0 && committed.Term != e.Term ||
		committed.Command != e.Command && j.isProposed(committed.Command) && j.isProposed(e.Command)
}

// matches judges LogMatching: an entry with the same index and term is the same, and so is everything before it.
func (j *Checker) matches(m *member, p position, command string, before int) {
	old, ok := j.entries[p]
	if !ok {
		j.entries[p], j.chain[p] = command, before
		return
	}
	if old != command {
		j.fail("LogMatching", sentence("Entry %d of term %d is “%s” in one log and “%s” in that of member %d.", p.index, p.term, old, command, m.id))
	} else if j.chain[p] != before && before > 0 && j.chain[p] > 0 {
		j.fail("LogMatching", sentence("Two logs have the same entry %d of term %d, but different ones before it.", p.index, p.term))
	}
}

// lacks reports a leader without a committed entry.
func (j *Checker) lacks(m *member, index, term int, c applied, instead string) {
	if e, ok := m.log.entries[index]; ok && index <= m.log.last && e.Term == c.Term && e.Term != 0 && m.restart > e.at {
		j.differ(LogNotSaved, "A member has forgotten entries.",
			step(e.at, m.id, "has entry %d of term %d", index, e.Term), step(m.restart, m.id, "restarts with what it has saved"))
	}
	j.fail("LeaderCompleteness", sentence("Member %d leads term %d without entry %d, which was committed.", m.id, term, index),
		step(c.at, c.member, "applies entry %d: “%s”", index, c.Command),
		step(j.now, m.id, "leads term %d, and %s", term, instead))
}
