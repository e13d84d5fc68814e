package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// diskState tracks which WAL records are written and synced, and the messages that wait for them.
type diskState struct {
	writer wal.Writer
	// started is set by the first Step, which returns the WAL records that Open created.
	started bool
	// offset converts a raft.Write.Number, which restarts at 1 with each Open, to a WAL record number.
	offset uint64
	// durable is the number of the last synced WAL record.
	durable uint64
	// syncing is the number of the last WAL record that the sync in progress covers, or 0 if no sync is in progress.
	syncing uint64
	// base is the number of the newest checkpoint record (raft.Base) that is not yet synced, or 0 if there is none.
	// Once it is synced, all earlier WAL records can be deleted.
	base uint64
	// split is the number of the record from splitLog until it is synced, and otherwise 0.
	split uint64
	// full is the last DiskSpace.Full.
	full bool
	// waiting holds outgoing messages, in order, until the WAL records that they depend on (Send.After) are synced.
	waiting []raft.Send
}

// writeAll encodes the Raft node's writes as WAL records, and adds them to Effects.Write.
func (r *Replica) writeAll(list []raft.Write) {
	if !r.config.Rules.TermFirst() { // only with an injected bug
		list = slices.Clone(list)
		slices.SortStableFunc(list, func(a, b raft.Write) int {
			return cmp.Compare(termVoteRank(a.Record), termVoteRank(b.Record))
		})
	}

	for i := range list {
		r.write(list[i].Record)
	}
}

// write encodes record for the WAL, and adds it to Effects.Write for the driver to persist.
func (r *Replica) write(record raft.Record) {
	encoded := r.disk.writer.Append(record)
	r.out.Write = append(r.out.Write, encoded)

	switch x := record.(type) {
	case raft.Base:
		r.disk.base = encoded.Number
	case *raft.Append:
		if first := x.Entries[0].Index; r.out.Appended == 0 || first < r.out.Appended {
			r.out.Appended = first
		}
	}
}

// splitLog starts a new WAL segment, and returns the checkpoint for a snapshot of the current state.
func (r *Replica) splitLog() *wal.Checkpoint {
	var unapplied []raft.Entry
	for i := r.applied.Index + 1; i <= r.node.Last().Index; i++ {
		entry, _ := r.node.Entry(i)
		unapplied = append(unapplied, entry)
	}

	first, checkpoint := r.disk.writer.Split(raft.Snapshot{Last: r.applied, Members: r.members}, unapplied)
	r.out.Write = append(r.out.Write, first)
	r.disk.split = first.Number
	return checkpoint
}

// requestSync sets Effects.Sync if there are unsynced WAL records and no sync is in flight (group commit).
func (r *Replica) requestSync() {
	if d := &r.disk; d.syncing == 0 && d.writer.Number() > d.durable {
		d.syncing = d.writer.Number()
		r.out.Sync = true
		if r.config.Raft.CheckInvariants && r.raftNode != nil {
			d.writer.CheckState(new(r.raftNode.State()), d.durable)
		}
	}
}

// handleSynced tells Raft which writes the completed WAL sync made durable, which releases the waiting messages.
func (r *Replica) handleSynced(now time.Duration) {
	d := &r.disk
	if d.syncing == 0 { // no Sync was requested, so nothing more is durable
		return
	}

	d.durable = d.syncing
	d.syncing = 0
	d.writer.Synced(d.durable)
	if d.base != 0 && d.base <= d.durable {
		r.out.Trim = d.base
		d.base = 0
	}
	if d.split != 0 && d.split <= d.durable {
		d.offset++ // Raft doesn't count that record
		d.split = 0
	}

	r.stepRaft(now, raft.Written{Number: d.durable - d.offset})
}

// holdUntilDurable queues outgoing Raft messages until the WAL records that they depend on are synced.
func (d *diskState) holdUntilDurable(sends []raft.Send) {
	for _, s := range sends {
		s.After += d.offset
		d.waiting = append(d.waiting, s)
	}
}

// releaseSends sends the Raft messages that were held back for WAL writes that are now durable.
func (r *Replica) releaseSends() {
	r.disk.waiting = slices.DeleteFunc(r.disk.waiting, func(s raft.Send) bool {
		isDurable := s.After <= r.disk.durable
		if isDurable {
			r.out.Sends = append(r.out.Sends, Envelope{s.To, s.Message, s.IsHeartbeat})
		}
		return isDurable
	})
}

// termVoteRank is a sort key that puts raft.TermVote records last. Only an injected bug that persists the term too
// late uses it; see Rules.TermFirst.
func termVoteRank(r raft.Record) int {
	if _, ok := r.(raft.TermVote); ok {
		return 1
	}
	return 0
}
