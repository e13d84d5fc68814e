package etcdraft

import (
	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// durabilityTracker tracks the highest log index that is durable, given the disk writes that are still pending.
type durabilityTracker struct {
	durable raft.Index
	pending []pendingWrite
}

// pendingWrite is a disk write that is not synced yet. It holds the write's sequence number and the last log index
// that the write covers.
type pendingWrite struct {
	number uint64
	last   raft.Index
}

// addWrite records that the pending disk write with sequence number writeSeq covers the log up to lastIndex.
func (t *durabilityTracker) addWrite(writeSeq uint64, lastIndex raft.Index) {
	t.pending = append(t.pending, pendingWrite{writeSeq, lastIndex})
}

// truncate records that the log entries after lastIndex will be overwritten.
func (t *durabilityTracker) truncate(lastIndex raft.Index) {
	t.durable = min(t.durable, lastIndex)
	for i := range t.pending {
		t.pending[i].last = min(t.pending[i].last, lastIndex)
	}
}

// markDurable advances the durable log index, given that all disk writes up to sequence number writeSeq are synced.
func (t *durabilityTracker) markDurable(writeSeq uint64) {
	k := 0
	for ; k < len(t.pending) && t.pending[k].number <= writeSeq; k++ {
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

// voteBits is the number of low bits of a persisted TermVote.Vote that hold the vote. The higher bits hold the commit
// index.
const voteBits = 8

// record encodes h as a WAL record, packing the commit index into the upper bits of the vote.
func (h hardState) record() raft.TermVote {
	return raft.TermVote{Term: h.term, Vote: h.vote | raft.ID(h.commit)<<voteBits}
}

// toHardState decodes the term, vote and commit index from WAL record r, whose Vote field holds the latter two.
func toHardState(r raft.TermVote) hardState {
	return hardState{r.Term, r.Vote & (1<<voteBits - 1), raft.Index(r.Vote >> voteBits)}
}

// write adds r to the disk writes that the current Step returns, with the next write sequence number.
func (c *Core) write(r raft.Record) {
	c.lastWrite++
	c.out.Writes = append(c.out.Writes, raft.Write{Number: c.lastWrite, Record: r})
}

// writeHardState writes the HardState h to disk if it has changed.
func (c *Core) writeHardState(h hardState) {
	if h != c.hard {
		c.hard = h
		c.write(h.record())
	}
}

// store writes the MsgStorageAppend m to disk: term and vote, then entries, then the commit index, so that every
// prefix is a valid state. Messages of the same Ready must wait for the write numbered sendAfter, which covers the
// term, the vote and the entries of earlier Readys (go.etcd.io/raft/v3/doc.go, step 2).
func (c *Core) store(m *pb.Message) (sendAfter uint64) {
	hard := c.hard
	// Term 0 means that the HardState has not changed.
	if m.GetTerm() != 0 {
		hard = hardState{raft.Term(m.GetTerm()), raft.ID(m.GetVote()), raft.Index(m.GetCommit())}
	}
	c.writeHardState(hardState{hard.term, hard.vote, c.hard.commit})
	sendAfter = c.lastWrite

	if s := m.GetSnapshot(); !etcd.IsEmptySnap(s) {
		c.install(s)
	}
	if len(m.GetEntries()) > 0 {
		c.storeEntries(m.GetEntries())
	}

	if hard.commit > c.hard.commit {
		c.writeHardState(hard)
		c.commits.addWrite(c.lastWrite, hard.commit)
	}
	return sendAfter
}

// storeEntries appends list to the in-memory log and writes it to disk, first truncating any entries that it
// overwrites.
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

// markDurable records that all disk writes up to sequence number writeSeq are synced, and notifies RawNode.
func (c *Core) markDurable(writeSeq uint64) {
	c.durableWrite = max(c.durableWrite, writeSeq)
	c.log.markDurable(writeSeq)
	c.commits.markDurable(writeSeq)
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

// Base implements replica.Core. It returns a checkpoint of the persistent state: the HardState, the snapshot metadata
// and all later entries.
func (c *Core) Base() raft.Base {
	return raft.Base{
		TermVote: c.hard.record(), Snapshot: c.snapshot, Entries: c.entries(c.snapshot.Last.Index+1, c.Last().Index),
	}
}
