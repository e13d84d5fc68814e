package monitor

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// disk is the account of a member's writes. They are identified by raft.Write.Number.
type disk struct {
	// written, lost and last are the state that the records so far describe.
	written raft.TermVote
	lost    raft.Position
	last    raft.Position
	// newest is the last write, syncing the last one that the running sync covers, and durable the last synced one.
	newest, syncing, durable uint64
	// termWrite is the write of the current term and vote. baseWrite is a checkpoint that is not durable yet, or 0.
	termWrite, baseWrite uint64
	// index is the last durable entry. pending lists the writes that will advance it.
	index   raft.Index
	pending []entriesWrite
	// isSyncing is set during a sync. started is set after the first one, which covers the record of the start.
	isSyncing, started bool
	// held lists the messages of the Raft node that the replica has not sent yet. The first checked of them
	// are known to wait for the next sync.
	held    []raft.Send
	checked int
}

// entriesWrite is a write that extends the log up to last.
type entriesWrite struct {
	number uint64
	last   raft.Index
}

// checkDisk checks that the records describe the node's state, and that messages wait for what they reveal.
func (m *monitor) checkDisk() {
	d := &m.disk
	a := &m.after
	if in, ok := m.in.(raft.Written); ok {
		m.expect(durability, "is told that write %d is durable, but its sync covered the writes up to %d",
			in.Number, d.syncing)
		d.durable = in.Number
		for len(d.pending) > 0 && d.pending[0].number <= d.durable {
			d.index = d.pending[0].last
			d.pending = d.pending[1:]
		}
	}

	oldTermWrite := d.termWrite
	for _, w := range m.out.Writes {
		m.recordWrite(w)
	}
	m.expect(durability, "has written %+v, but is at %+v", d.written, raft.TermVote{Term: a.Term, Vote: a.Vote})
	m.expect(durability, "has written its log up to %v, but in memory it ends at %v", d.last, a.Last)
	m.expect(durability, "has written that its lost entries ended at %v, but in memory has %v", d.lost, a.Lost)
	m.expect(durability, "takes its log for durable up to index %d, but it is synced up to %d", a.Durable, d.index)
	m.checkRecovery()

	for _, s := range m.out.Sends {
		termWrite := d.termWrite
		if s.Message.MessageTerm() != a.Term || raft.KindOf(s.Message) == raft.KindRequestPreVoteReply {
			termWrite = min(termWrite, oldTermWrite) // it may have been sent before the term changed
		}
		neededWrite := max(termWrite, d.writeOf(acknowledged(s.Message)))
		if neededWrite > max(s.After, d.durable) {
			m.fail(durability, "sends %v %+v before that is durable", raft.KindOf(s.Message), s.Message)
		}
		if s.To == m.ID() || s.To == 0 {
			m.fail(messages, "sends %v to member %d", raft.KindOf(s.Message), s.To)
		}
	}
	d.held = append(d.held, m.out.Sends...)
}

// recordWrite adds w to the account.
func (m *monitor) recordWrite(w raft.Write) {
	d := &m.disk
	d.newest = w.Number
	switch r := w.Record.(type) {
	case raft.TermVote:
		if r == d.written {
			m.fail(durability, "writes its term and vote again")
		}
		d.written = r
		d.termWrite = w.Number
	case *raft.Append:
		m.expect(durability, "writes entries from index %d on, but the next free index is %d",
			r.Entries[0].Index, d.last.Index+1)
		d.last = r.Entries[len(r.Entries)-1].Position()
		d.pending = append(d.pending, entriesWrite{w.Number, d.last.Index})
	case raft.Truncate:
		d.last = r.Last
		d.index = min(d.index, r.Last.Index)
		for i := range d.pending {
			d.pending[i].last = min(d.pending[i].last, r.Last.Index)
		}
	case raft.Loss:
		d.lost = r.Last
	case raft.Base:
		d.written = r.TermVote
		d.lost = r.Lost
		d.last = r.Snapshot.Last
		d.baseWrite = w.Number
		if len(r.Entries) > 0 {
			d.last = r.Entries[len(r.Entries)-1].Position()
		}

		// An installed snapshot replaces the log, so nothing is durable until this write is.
		if m.out.Installed != nil {
			d.index = 0
			d.pending = []entriesWrite{{w.Number, d.last.Index}}
		}
	}
}

// checkRecovery checks that a member that has lost entries knows that until it has them on disk again, and no longer.
func (m *monitor) checkRecovery() {
	lost := m.before.Lost
	e, ok := m.Entry(m.after.Durable)
	if lost == (raft.Position{}) || !ok {
		return
	}
	m.expectAction(durability, "consider its lost entries recovered",
		m.after.Lost == raft.Position{}, !isOlder(e.Position(), lost))
}

// writeOf returns the write that makes the entry at index i durable, or 0 if it is durable.
func (d *disk) writeOf(i raft.Index) uint64 {
	if i <= d.index {
		return 0
	}
	for _, w := range d.pending {
		if w.last >= i {
			return w.number
		}
	}

	// No write has the entry, so return one that is yet to come.
	return d.newest + 1
}

// acknowledged returns the index up to which x tells a leader that the log is durable.
func acknowledged(x raft.Message) raft.Index {
	switch x := x.(type) {
	case *raft.AppendEntriesReply:
		return x.Match
	case *raft.InstallSnapshotReply:
		return x.Match
	}
	return 0
}

// checkSync checks that the replica syncs what it has written, and then at once sends the messages that waited for
// that and deletes the records that are obsolete.
func (m *monitor) checkSync(in replica.Input, e *replica.Effects) {
	d := &m.disk
	_, synced := in.(replica.Synced)
	if synced && d.isSyncing {
		m.expect(durability, "tells Raft that write %d is durable, but has synced write %d", d.durable, d.syncing)
		trims := d.baseWrite > 0 && d.baseWrite <= d.durable
		if trims {
			d.baseWrite = 0
		}
		if d.started { // Open can write a checkpoint too
			m.expectAction(limits, "delete the WAL records before its checkpoint", e.Trim > 0, trims)
		}
		d.isSyncing = false
		d.started = true
	} else if e.Trim > 0 {
		m.fail(durability, "deletes records without a sync")
	}

	// The first sync is due even without a write of Raft, for the record of the start.
	m.expectAction(durability, "start a sync now", e.Sync, !d.isSyncing && (d.newest > d.durable || !d.started))
	if e.Sync {
		d.isSyncing = true
		d.syncing = d.newest
	}
	m.checkSends(e.Sends, synced)
}

// checkSends checks that the replica sends the messages whose writes are durable, in order, and no others.
func (m *monitor) checkSends(sends []replica.Envelope, synced bool) {
	d := &m.disk
	if synced {
		d.checked = 0
	}

	kept := slices.DeleteFunc(d.held[d.checked:], func(s raft.Send) bool {
		if !d.started || s.After > d.durable {
			return false
		}
		if len(sends) == 0 || sends[0] != (replica.Envelope{To: s.To, Message: s.Message, IsHeartbeat: s.IsHeartbeat}) {
			m.fail(messages, "does not send %v to %s, though it may", raft.KindOf(s.Message), raft.Name(s.To))
		} else {
			sends = sends[1:]
		}
		return true
	})
	d.checked += len(kept)
	d.held = d.held[:d.checked]

	if len(sends) > 0 {
		m.fail(durability, "sends %v before its sync has ended", raft.KindOf(sends[0].Message))
	}
}
