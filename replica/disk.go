package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// diskState tracks the records that are being written, by record number.
type diskState struct {
	writer wal.Writer
	// started is set once the records written by Open have been returned to the driver.
	started bool
	// offset is the number of the last record before the core's first write in this
	// incarnation.
	offset uint64
	// durable is the last record known to be synced. syncing is the last record that the
	// current Sync includes, 0 if there is none.
	durable, syncing uint64
	// base is the newest Base that is not known to be durable, 0 if there is none. Once it is
	// durable, all earlier records can be deleted.
	base uint64
	// waiting lists messages whose After is not durable yet, in order.
	waiting []raft.Send
}

// writeAll writes the records that the core returned.
func (r *Replica) writeAll(list []raft.Write) {
	if !r.config.Rules.TermFirst() {
		list = slices.Clone(list)
		slices.SortStableFunc(list, func(a, b raft.Write) int {
			return cmp.Compare(termVoteRank(a.Record), termVoteRank(b.Record))
		})
	}
	for i := range list {
		r.write(list[i].Record)
	}
}

// write adds a record to the effects.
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

// requestSync requests a Sync for all written records, unless one is in progress. The next one then
// includes them.
func (r *Replica) requestSync() {
	if d := &r.disk; d.syncing == 0 && d.writer.Number() > d.durable {
		d.syncing = d.writer.Number()
		r.out.Sync = true
	}
}

// handleSynced processes the end of a Sync.
func (r *Replica) handleSynced(now time.Duration) {
	d := &r.disk
	if d.syncing == 0 { // no Sync was requested, so nothing more is durable
		r.stepCore(now, raft.Wake{})
		return
	}
	d.durable, d.syncing = d.syncing, 0
	d.writer.Synced(d.durable)
	if d.base != 0 && d.base <= d.durable {
		r.out.Trim, d.base = d.base, 0
	}
	r.stepCore(now, raft.Written{Number: d.durable - d.offset})
}

// holdUntilDurable queues messages until the records that they depend on are durable.
func (d *diskState) holdUntilDurable(sends []raft.Send) {
	for _, s := range sends {
		s.After += d.offset
		d.waiting = append(d.waiting, s)
	}
}

// releaseSends sends the messages whose records are durable.
func (r *Replica) releaseSends() {
	d := &r.disk
	if len(d.waiting) == 0 {
		return
	}
	kept := d.waiting[:0]
	for _, s := range d.waiting {
		if s.After > d.durable {
			kept = append(kept, s)
			continue
		}
		r.out.Sends = append(r.out.Sends, Envelope{s.To, s.Message})
	}
	clear(d.waiting[len(kept):])
	d.waiting = kept
}

// termVoteRank returns 1 for a record of term and vote, and 0 for others.
func termVoteRank(r raft.Record) int {
	if _, ok := r.(raft.TermVote); ok {
		return 1
	}
	return 0
}
