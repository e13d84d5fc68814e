package safety

import (
	"cmp"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// hashChain holds a cumulative hash (digest) for each entry of a Raft log, so that two logs can be compared up to any
// index in constant time.
type hashChain struct {
	// base is the last compacted log index. Entries up to it are committed, and only later ones have a hash here.
	base    raft.Index
	digests cow.Vector[uint64]
}

// lastIndex returns the index of the last log entry that has been hashed.
func (h *hashChain) lastIndex() raft.Index { return h.base + raft.Index(h.digests.Len()) }

// termDigest is the digest of a log up to some entry, together with that entry's term.
type termDigest struct {
	term   raft.Term
	digest uint64
}

// Commit says which member first counted an entry as committed, in which term, and when.
type Commit struct {
	Member raft.ID
	Term   raft.Term
	Time   unit.Time
	// EntryTerm is the term of the entry, or 0 if it was not in the member's log.
	EntryTerm raft.Term
}

// CommitOf returns how index i was committed, or false if it was not.
func (c *Checker) CommitOf(i raft.Index) (Commit, bool) {
	if i == 0 || i > c.CommitIndex() {
		return Commit{}, false
	}
	return c.commits.At(int(i - 1)), true
}

// CommitIndex returns the highest index that any member knows to be committed.
func (c *Checker) CommitIndex() raft.Index { return raft.Index(c.committed.Len()) }

// CommitTerm returns the term in which CommitIndex was committed.
func (c *Checker) CommitTerm() raft.Term { return c.commitTerm }

// CommittedDigest returns the digest of the committed log up to i, or 0 if i is not committed.
func (c *Checker) CommittedDigest(i raft.Index) uint64 {
	if i == 0 || int(i) > c.committed.Len() {
		return 0
	}
	return c.committed.At(int(i - 1))
}

// HasCommitted reports whether the log of member id equals the committed log up to index i.
func (c *Checker) HasCommitted(id raft.ID, i raft.Index) bool {
	return c.digestAt(&c.member(id).log, i) == c.CommittedDigest(i)
}

// firstMissing returns the index of the first committed entry that the log of member id lacks.
func (c *Checker) firstMissing(id raft.ID) raft.Index {
	return raft.Index(sort.Search(c.committed.Len(), func(i int) bool { return !c.HasCommitted(id, raft.Index(i)) }))
}

// digestAt returns the cumulative hash of a member's log entries up to index i, or 0 if the log ends before i.
func (c *Checker) digestAt(log *hashChain, i raft.Index) uint64 {
	switch {
	case i <= log.base:
		// Compacted entries are committed, so their digests are those of the committed log.
		return c.CommittedDigest(i)
	case i > log.lastIndex():
		return 0
	}
	return log.digests.At(int(i - log.base - 1))
}

// computeDigest hashes the log of Raft node n up to index i, without using cached digests for its entries. It returns
// 0 if the log ends before i.
func (c *Checker) computeDigest(n replica.Core, i raft.Index) uint64 {
	// Start from the compacted entries, which are committed.
	digest := c.CommittedDigest(min(i, n.First()-1))
	for k := n.First(); k <= i; k++ {
		e, ok := n.Entry(k)
		if !ok {
			return 0
		}
		digest = e.Hash(digest)
	}
	return digest
}

// CommittedPrefix returns the last index, at most limit, up to which the log of n equals the committed log.
func (c *Checker) CommittedPrefix(n replica.Core, limit raft.Index) raft.Index {
	// Compacted entries can't be compared, and are assumed to match.
	i := min(limit, n.First()-1)
	for ; i < limit; i++ {
		if e, ok := n.Entry(i + 1); !ok || e.Hash(c.CommittedDigest(i)) != c.CommittedDigest(i+1) {
			break
		}
	}
	return i
}

// LogChanged must be called after each step of member id, whose Raft node is n. firstWritten is the first log index
// that the step wrote, or 0. It checks LeaderAppendOnly, and LogMatching: two logs that have an entry with the same
// index and term are equal up to that entry.
func (c *Checker) LogChanged(id raft.ID, n replica.Core, firstWritten raft.Index) (v *trace.Violation) {
	m := c.member(id)
	if m.abandoned {
		return nil
	}

	log := &m.log
	if firstWritten > 0 {
		if firstWritten <= log.lastIndex() && m.role == raft.Leader && n.Role() == raft.Leader {
			v = newViolationAt(property.LeaderAppendOnly, id, firstWritten,
				"%s leads term %d and replaces index %d of its own log", raft.Name(id), m.term, firstWritten)
		}
		log.digests.Truncate(int(max(firstWritten-1, log.base) - log.base))
		v = cmp.Or(v, c.extendChain(id, log, n))
	}

	c.compactChain(log, n.First()-1)
	if m.lostIndex > 0 && n.State().Lost == (raft.Position{}) {
		// The member has recovered the entries that its disk had lost.
		m.lostLog = hashChain{}
		m.lostIndex = 0
	}

	m.acked.index = min(n.Durable(), log.lastIndex())
	m.acked.digest = c.digestAt(log, m.acked.index)
	return v
}

// compactChain mirrors a log compaction: it drops log's per-entry digests up to compactedIndex, provided that they
// match the committed log.
func (c *Checker) compactChain(log *hashChain, compactedIndex raft.Index) {
	if compactedIndex > log.base && compactedIndex <= log.lastIndex() &&
		c.digestAt(log, compactedIndex) == c.CommittedDigest(compactedIndex) {
		log.digests.Discard(int(compactedIndex - log.base))
		log.base = compactedIndex
	}
}

// extendChain hashes the entries that n, member id's Raft node, has beyond the end of chain, and appends the hashes to
// chain. It returns a violation if an entry breaks the Log Matching property.
func (c *Checker) extendChain(id raft.ID, chain *hashChain, n replica.Core) (v *trace.Violation) {
	for i := chain.lastIndex() + 1; i <= n.Last().Index; i++ {
		e, _ := n.Entry(i)
		digest := e.Hash(c.digestAt(chain, i-1))
		chain.digests.Append(digest)
		if !c.recordDigest(i, e.Term, digest) && v == nil {
			v = newViolationAt(property.LogMatching, id, i,
				"the log of %s shares index %d of term %d with an earlier log, "+
					"but differs from it at or before that index",
				raft.Name(id), i, e.Term)
		}
	}
	return v
}

// recordDigest records the digest of a log up to its entry with index i and the given term. It returns false if
// another log had a different digest for that index and term, which violates LogMatching.
func (c *Checker) recordDigest(i raft.Index, term raft.Term, digest uint64) bool {
	for int(i) > c.seen.Len() {
		c.seen.Append(nil)
	}

	list := c.seen.At(int(i - 1))
	for _, d := range list {
		if d.term == term {
			return d.digest == digest
		}
	}

	// Clip forces a copy, because clones of the checker share the list.
	c.seen.Set(int(i-1), append(slices.Clip(list), termDigest{term, digest}))
	return true
}

// AdvanceCommit extends the committed log up to a member's commit index. It checks CommittedLogAppendOnly,
// LeaderCompleteness, and CommittedIsDurable: an entry is on the disks of a quorum when it is committed.
func (c *Checker) AdvanceCommit(id raft.ID, n replica.Core, now unit.Time) (v *trace.Violation) {
	m := c.member(id)
	commit := n.Commit()
	before := c.CommitIndex()
	if commit <= before || m.abandoned {
		return nil
	}

	if !c.HasCommitted(id, before) {
		v = newViolationAt(property.CommittedLogAppendOnly, id, c.firstMissing(id),
			"%s considers index %d committed, but its log differs from what was committed up to %d",
			raft.Name(id), commit, before)
	}

	for i := before + 1; i <= commit; i++ {
		c.committed.Append(c.digestAt(&m.log, i))
		e, _ := n.Entry(i)
		c.commits.Append(Commit{Member: id, Term: m.term, Time: now, EntryTerm: e.Term})
	}
	c.commitTerm = m.term

	var holders []raft.ID
	for i := range c.members {
		other := &c.members[i]
		otherID := raft.ID(i + 1)
		if c.hasDurable(other, commit) {
			holders = append(holders, otherID)
		}
		if v == nil && other.role == raft.Leader && !other.abandoned {
			v = c.checkLeaderCompleteness(otherID)
		}
	}

	if config := n.CommittedBy(); v == nil && !IsQuorum(holders, config) {
		v = newViolationAt(property.CommittedIsDurable, id, commit,
			"%s considers index %d committed, but only %d of the %d voters have it on disk",
			raft.Name(id), commit, len(holders), len(config.Voters))
	}
	return v
}

// hasDurable reports whether member m has the committed log up to index i on disk. A member that has lost those
// entries but detected the loss also counts, because it votes as if it still had them.
func (c *Checker) hasDurable(m *member, i raft.Index) bool {
	return (m.acked.index >= i && c.digestAt(&m.log, i) == c.CommittedDigest(i)) ||
		(m.lostIndex >= i && c.digestAt(&m.lostLog, i) == c.CommittedDigest(i))
}
