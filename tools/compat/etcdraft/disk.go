package etcdraft

import (
	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// durabilityTracker records up to which index a sequence of writes is durable.
type durabilityTracker struct {
	durable raft.Index
	pending []pendingWrite
}

// pendingWrite is a numbered write that covers the indexes up to last.
type pendingWrite struct {
	number uint64
	last   raft.Index
}

func (t *durabilityTracker) addWrite(number uint64, last raft.Index) {
	t.pending = append(t.pending, pendingWrite{number, last})
}

// truncate records that the entries after last will be overwritten.
func (t *durabilityTracker) truncate(last raft.Index) {
	t.durable = min(t.durable, last)
	for i := range t.pending {
		t.pending[i].last = min(t.pending[i].last, last)
	}
}

func (t *durabilityTracker) markDurable(number uint64) {
	k := 0
	for ; k < len(t.pending) && t.pending[k].number <= number; k++ {
		t.durable = max(t.durable, t.pending[k].last)
	}
	t.pending = t.pending[k:]
}

// hardState is etcd's HardState. Our log records have no field for the commit index, so it is stored in the upper
// bits of the vote.
type hardState struct {
	term   raft.Term
	vote   raft.ID
	commit raft.Index
}

const voteBits = 8

func (h hardState) record() raft.TermVote {
	return raft.TermVote{Term: h.term, Vote: h.vote | raft.ID(h.commit)<<voteBits}
}

func toHardState(r raft.TermVote) hardState {
	return hardState{r.Term, r.Vote & (1<<voteBits - 1), raft.Index(r.Vote >> voteBits)}
}

func (c *Core) write(r raft.Record) {
	c.lastWrite++
	c.out.Writes = append(c.out.Writes, raft.Write{Number: c.lastWrite, Record: r})
}

func (c *Core) writeHard(h hardState) {
	if h != c.hard {
		c.hard = h
		c.write(h.record())
	}
}

// store writes the contents of a MsgStorageAppend in the order term and vote, entries, commit index, so that every
// prefix is a valid state. It returns the write that messages of the same Ready wait for. That write covers the hard
// state and the entries of earlier Readys (go.etcd.io/raft/v3/doc.go, step 2).
func (c *Core) store(m *pb.Message) (first uint64) {
	hard := c.hard
	if m.GetTerm() != 0 {
		hard = hardState{raft.Term(m.GetTerm()), raft.ID(m.GetVote()), raft.Index(m.GetCommit())}
	}
	c.writeHard(hardState{hard.term, hard.vote, c.hard.commit})
	first = c.lastWrite
	if s := m.GetSnapshot(); !etcd.IsEmptySnap(s) {
		c.install(s)
	}
	if len(m.GetEntries()) > 0 {
		c.storeEntries(m.GetEntries())
	}
	if hard.commit > c.hard.commit {
		c.writeHard(hard)
		c.commits.addWrite(c.lastWrite, hard.commit)
	}
	return first
}

func (c *Core) storeEntries(list []*pb.Entry) {
	entries := toEntries(list)
	before := entries[0].Index - 1
	if before < c.Last().Index {
		c.write(raft.Truncate{Last: c.position(before)})
		c.log.truncate(before)
	}
	must(c.storage.Append(list))
	c.write(&raft.Append{Entries: entries})
	c.log.addWrite(c.lastWrite, entries[len(entries)-1].Index)
}

// markDurable records that the writes up to number are durable.
func (c *Core) markDurable(number uint64) {
	c.durableWrite = max(c.durableWrite, number)
	c.log.markDurable(number)
	c.commits.markDurable(number)
	c.deliverStorageResponses()
}

// deliverStorageResponses passes RawNode the storage responses whose writes are durable.
func (c *Core) deliverStorageResponses() {
	for len(c.storageResponses) > 0 && c.storageResponses[0].after <= c.durableWrite {
		m := c.storageResponses[0].message
		c.storageResponses = c.storageResponses[1:]
		_ = c.node.Step(m)
	}
}

// Base implements replica.Core.
func (c *Core) Base() raft.Base {
	return raft.Base{
		TermVote: c.hard.record(), Snapshot: c.snapshot, Entries: c.entries(c.snapshot.Last.Index+1, c.Last().Index),
	}
}
