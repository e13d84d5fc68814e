package etcdraft

import (
	etcd "go.etcd.io/raft/v3"

	"github.com/castaway-kv/castaway/raft"
)

// Term implements replica.Core.
func (c *Core) Term() raft.Term { return raft.Term(c.node.BasicStatus().GetTerm()) }

// roles maps etcd's node states to the roles of package raft.
var roles = map[etcd.StateType]raft.Role{
	etcd.StateFollower: raft.Follower, etcd.StatePreCandidate: raft.PreCandidate,
	etcd.StateCandidate: raft.Candidate, etcd.StateLeader: raft.Leader,
}

// Role implements replica.Core.
func (c *Core) Role() raft.Role { return roles[c.node.BasicStatus().RaftState] }

// Leader implements replica.Core.
func (c *Core) Leader() raft.ID { return raft.ID(c.node.BasicStatus().Lead) }

// Members implements replica.Core: etcd's configurations take effect when they are applied.
func (c *Core) Members() raft.Configuration { return c.currentConfiguration().Configuration }

// CommittedBy implements replica.Core. It returns the configuration that was in effect when the commit index last
// advanced.
func (c *Core) CommittedBy() raft.Configuration { return c.committedBy }

// First implements replica.Core. It returns the first log index that has not been compacted.
func (c *Core) First() raft.Index {
	first, err := c.storage.FirstIndex()
	must(err)
	return raft.Index(first)
}

// Last implements replica.Core. It returns the term and index of the last log entry.
func (c *Core) Last() raft.Position {
	last, err := c.storage.LastIndex()
	must(err)
	return c.position(raft.Index(last))
}

// position returns the term and index of a log entry.
func (c *Core) position(i raft.Index) raft.Position {
	term, err := c.storage.Term(uint64(i))
	must(err)
	return raft.Position{Term: raft.Term(term), Index: i}
}

// Entry implements replica.Core. It returns the entry at index i, or false if i is not in the log.
func (c *Core) Entry(i raft.Index) (raft.Entry, bool) {
	// The range is empty if i is outside the log.
	if list := c.entries(max(i, c.First()), min(i, c.Last().Index)); len(list) == 1 {
		return list[0], true
	}
	return raft.Entry{}, false
}

// entries returns the log entries from first to last, inclusive.
func (c *Core) entries(first, last raft.Index) []raft.Entry {
	if last < first {
		return nil
	}
	// The last argument is a size limit, here in effect none.
	list, err := c.storage.Entries(uint64(first), uint64(last+1), 1<<62)
	must(err)
	return toEntries(list)
}

// Durable implements replica.Core. It returns the last log index that is synced to disk.
func (c *Core) Durable() raft.Index { return c.log.durable }

// Commit implements replica.Core. It returns the commit index.
func (c *Core) Commit() raft.Index { return c.commit }

// Snapshot implements replica.Core. It returns the metadata of the member's latest snapshot.
func (c *Core) Snapshot() raft.Snapshot { return c.snapshot }

// Snapshots implements replica.Core. It returns the snapshots whose files must be kept: only the newest, because a
// transfer takes a single message.
func (c *Core) Snapshots() []raft.Snapshot { return []raft.Snapshot{c.snapshot} }

// State implements replica.Core. It returns the member's Raft state for display, with the next tick in place of the
// election timer.
func (c *Core) State() raft.State {
	s := raft.State{
		ID: c.config.ID, Incarnation: c.incarnation, Term: c.Term(),
		Vote: raft.ID(c.node.BasicStatus().GetVote()), Role: c.Role(),
		Leader: c.Leader(), Commit: c.commit, Durable: c.log.durable, Last: c.Last(), First: c.First(),
		TimerFrom: c.ticker.next - tick, TimerUntil: c.ticker.next, Snapshot: c.snapshot.Last.Index,
		Members:    c.Members(),
		TransferTo: raft.ID(c.node.BasicStatus().LeadTransferee),
	}
	if s.Role == raft.Leader {
		s.Followers = c.followers()
	}
	return s
}
