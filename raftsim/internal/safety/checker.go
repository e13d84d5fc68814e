package safety

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// Checker checks Raft's safety properties across a cluster, by tracking every member's log, term and vote, and the
// committed log.
type Checker struct {
	// members holds the tracked role, term and log of each member, indexed by member ID minus one.
	members []member
	// leaders lists the leader of each term that had one, ordered by term.
	leaders []termLeader
	// seen holds, for each (index, term) pair, a hash of the first log prefix observed to end in such an entry.
	// Raft's Log Matching property requires every other log with that entry to have the same prefix.
	seen cow.Sequence[[]termDigest]
	// committed[i-1] is a hash of the committed log up to index i.
	committed cow.Sequence[uint64]
	// commits[i-1] says who committed index i. It is only evidence: no check depends on it.
	commits cow.Sequence[Commit]
	// commitTerm is the term in which the cluster's commit index last advanced.
	commitTerm raft.Term
	// applied holds, for each log index, a digest of the applied entry and its result. The digest is 0 if it is
	// unknown, because disaster recovery started from a snapshot that covers the entry.
	applied cow.Sequence[uint64]
	// snapshots lists the checksums of saved snapshots, ordered by index.
	snapshots []snapshotChecksum
	// storesMayDiffer is set once a fault has corrupted a store. Members' apply results and snapshots are then not
	// compared.
	storesMayDiffer bool
	// config is the newest committed configuration, and stableConfig the newest one with no change in progress.
	config, stableConfig raft.Configuration
}

// member is what the safety checker tracks about one Raft member: its role, term and log, and the state that it has
// acknowledged.
type member struct {
	// role and term are the member's Raft role and term as last reported to the checker. A member that is down counts
	// as a follower.
	role raft.Role
	term raft.Term
	// abandoned is set if disaster recovery created a new cluster without this member. It is then no longer checked.
	abandoned bool
	log       hashChain
	acked     ackedState
	// durableIncarnation identifies the member's latest process start (incarnation) that has synced its log, and so
	// may have sent messages.
	durableIncarnation raft.Incarnation
	// lostLog holds the hashes of the log that the member had before it detected a data loss on its disk. The lost
	// entries still count toward a quorum, because the member votes only for candidates that have them.
	lostLog hashChain
	// lostIndex is where the member's log ended before it detected a data loss, or 0 if no entries are missing.
	lostIndex raft.Index
}

// termLeader records which member won the election of a term.
type termLeader struct {
	term   raft.Term
	leader raft.ID
}

// New returns a checker for a cluster whose initial voters are 1 to n. Call AddMember for each of them.
func New(n int) Checker {
	c := Checker{
		seen:      cow.NewPaged(termDigestsCodec{}),
		committed: cow.NewPaged(digestCodec{}),
		commits:   cow.NewPaged(commitCodec{}),
		applied:   cow.NewPaged(digestCodec{}),
	}
	for i := range n {
		c.config.Voters = append(c.config.Voters, raft.ID(i+1))
	}
	c.stableConfig = c.config
	return c
}

// Clone returns an independent copy.
func (c *Checker) Clone() Checker {
	d := *c
	d.members = slices.Clone(c.members)
	d.leaders = slices.Clone(c.leaders)
	d.snapshots = slices.Clone(c.snapshots)

	for i := range d.members {
		d.members[i].log.digests = c.members[i].log.digests.Clone()
		d.members[i].lostLog.digests = c.members[i].lostLog.digests.Clone()
	}

	d.seen = c.seen.Clone()
	d.applied = c.applied.Clone()
	d.committed = c.committed.Clone()
	d.commits = c.commits.Clone()
	return d
}

// AddMember registers a member of the current cluster, with an empty log.
func (c *Checker) AddMember(id raft.ID) {
	for len(c.members) < int(id) {
		c.members = append(c.members, member{})
	}
	c.member(id).abandoned = false
}

// member returns the tracked role, term and log of member id.
func (c *Checker) member(id raft.ID) *member { return &c.members[id-1] }

// newViolation returns a violation of the named property by member id, with a description built from format and args.
func newViolation(property string, id raft.ID, format string, args ...any) *trace.Violation {
	return &trace.Violation{Property: property, Members: []raft.ID{id}, Detail: fmt.Sprintf(format, args...)}
}

// newViolationAt is newViolation for a violation that concerns log index i.
func newViolationAt(property string, id raft.ID, i raft.Index, format string, args ...any) *trace.Violation {
	v := newViolation(property, id, format, args...)
	v.Index = i
	return v
}

// Started records that member id has started with the recovered Raft node n, and checks n's log for LogMatching.
// lostData is true if recovery detected a data loss.
func (c *Checker) Started(id raft.ID, n replica.Core, lostData bool) *trace.Violation {
	m := c.member(id)
	// Remember the log from before the loss, unless the member has yet to recover from an earlier one.
	if lostData && m.lostIndex == 0 {
		m.lostLog = m.log
		m.lostIndex = m.acked.index
	}

	m.role = raft.Follower
	m.term = n.Term()
	m.log = hashChain{base: n.First() - 1}
	return c.LogChanged(id, n, n.First())
}

// Stopped records that a member is down.
func (c *Checker) Stopped(id raft.ID) { c.member(id).role = raft.Follower }

// RoleChanged records the new role and term of member id. It checks MonotonicTerm: the term never falls below one in
// which the member has sent a message other than a pre-vote.
func (c *Checker) RoleChanged(id raft.ID, role raft.Role, term raft.Term) *trace.Violation {
	m := c.member(id)
	m.role = role
	m.term = term
	if role == raft.Leader {
		m.acked.advance(term, id) // record the vote for itself here, because a sole voter sends no RequestVote
	}

	// The fault model does not limit what an abandoned member may lose, so its term can fall.
	if term < m.acked.term && !m.abandoned {
		return newViolation(property.MonotonicTerm, id,
			"%s is in term %d but has sent messages in term %d", raft.Name(id), term, m.acked.term)
	}
	return nil
}

// Elected checks the new leader id for ElectionSafety (at most one leader per term) and LeaderCompleteness. Call
// RoleChanged first.
func (c *Checker) Elected(id raft.ID) *trace.Violation {
	term := c.member(id).term
	i, found := slices.BinarySearchFunc(c.leaders, term, func(l termLeader, t raft.Term) int {
		return cmp.Compare(l.term, t)
	})
	if !found {
		c.leaders = slices.Insert(c.leaders, i, termLeader{term, id})
	} else if other := c.leaders[i].leader; other != id {
		v := newViolation(property.ElectionSafety, id,
			"%s and %s both lead term %d", raft.Name(other), raft.Name(id), term)
		v.Members = append(v.Members, other)
		return v
	}
	return c.checkLeaderCompleteness(id)
}

// checkLeaderCompleteness checks that a leader's log contains all entries that were committed in earlier terms.
func (c *Checker) checkLeaderCompleteness(id raft.ID) *trace.Violation {
	term := c.member(id).term
	last := c.CommitIndex()
	// A leader of an older term may lack the newest committed entries.
	if term <= c.commitTerm || c.HasCommitted(id, last) {
		return nil
	}
	return newViolationAt(property.LeaderCompleteness, id, c.firstMissing(id),
		"%s leads term %d, but its log lacks an entry that was committed, at or before index %d",
		raft.Name(id), term, last)
}

// NewCluster records that disaster recovery has created a cluster with the members in config. Other members are no
// longer checked. The new cluster inherits the committed log up to lastKept, and starts from a snapshot at
// snapshotIndex.
func (c *Checker) NewCluster(config raft.Configuration, lastKept, snapshotIndex raft.Index) {
	for i := range c.members {
		c.members[i].abandoned = true
	}
	for _, id := range config.Voters {
		m := c.member(id)
		m.abandoned = false
		m.acked = ackedState{hasSynced: true}
		m.lostLog = hashChain{}
		m.lostIndex = 0
	}

	c.committed.Truncate(int(lastKept))
	c.commits.Truncate(int(lastKept))
	c.applied.Truncate(min(int(lastKept), c.applied.Len()))
	for c.applied.Len() < int(snapshotIndex) {
		// A digest of 0 means that the entry's result is unknown.
		c.applied.Append(0)
	}

	c.snapshots = slices.DeleteFunc(c.snapshots, func(s snapshotChecksum) bool { return s.index > lastKept })
	c.seen.Truncate(0)
	c.leaders = nil
	c.commitTerm = 0
	c.config, c.stableConfig = config, config
}
