package core

import (
	"cmp"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// log tracks the writes between their admission and their application. Each is an entry of the current term:
//
//	… applied | durable | being written | not in a record yet
//	        ▲           ▲               ▲                     ▲
//	     applied     durable         encoded                last()
type log struct {
	applied          raft.Position
	durable, encoded raft.Index
	// calls has the entries after applied.
	calls []*call
	// ahead is the sum of their loads, and unsyncedBytes the size of those after durable.
	ahead         load
	unsyncedBytes int64
	// costlyIndex is the index of the last write that visits many keys.
	costlyIndex raft.Index
	// barrier is the index of the last entry that changes alarms, users, or roles. Writes wait until it is applied, so
	// none is logged only to be denied, which a salvage couldn't tell if that entry were lost.
	barrier raft.Index
	// bytes counts the entries since the last snapshot began, each with entryOverhead.
	bytes int64

	writer wal.Writer
	// unwritten holds the records for the next commit, which precede those for the entries after encoded.
	// They wait for a write to come along unless isAwaited is set, so that a failed commit isn't repeated at once.
	unwritten []wal.Encoded
	isAwaited bool
	// isPaused keeps the next commit from starting.
	isPaused bool
	shortage
	// synced describes the last durable record, and marked the last one that files.MarkerFile has noted.
	synced, marked files.Marker
	// buffer is reused for encoding entries.
	buffer []byte
}

// entryOverhead is the most that an entry takes in the log beyond its data. That is in a record of its own.
const entryOverhead = 112

// maxRecordBytes ends a record. Damage to a record loses all its entries, and its header adds only 0.3% at this size.
const maxRecordBytes = 32 << 10

func (l *log) last() raft.Index { return l.applied.Index + raft.Index(len(l.calls)) }

// hasApplied reports whether an entry has been applied, or else has been dropped by a failed commit.
func (l *log) hasApplied(index raft.Index) bool { return l.applied.Index >= min(index, l.last()) }

func (l *log) hasUnwritten() bool {
	return !l.isPaused && (l.encoded < l.last() || (l.isAwaited && len(l.unwritten) > 0))
}

// entries returns those after the index from, up to the index to.
func (l *log) entries(from, to raft.Index) []raft.Entry {
	entries := make([]raft.Entry, 0, to-from)
	for index := from + 1; index <= to; index++ {
		x := l.calls[index-l.applied.Index-1]
		entries = append(entries, raft.Entry{Term: l.applied.Term, Index: index, Kind: raft.Normal, Data: x.data})
	}
	return entries
}

// load is what writes will add to the store: their puts, their encoded size, and their maxGrowth.
type load struct{ puts, bytes, growth int64 }

// add adds other to l, or subtracts it if sign is -1.
func (l *load) add(other load, sign int64) {
	l.puts += sign * other.puts
	l.bytes += sign * other.bytes
	l.growth += sign * other.growth
}

// checkedTicket tells a salvage that an entry's alarms and permissions were checked before it was logged. With the
// ticket 1, they weren't, and 0 would ignore the caller.
const checkedTicket = 2

// ticketOf returns the ticket of a request's entry. For a change to users and roles, it adds their revision, from which
// a salvage can tell whether it has seen all earlier changes.
func ticketOf(request kv.Request, state *machine.Machine) uint64 {
	if _, isChange := request.(kv.AuthRequest); isChange {
		return checkedTicket + new(state.Auth()).Revision()
	}
	return checkedTicket
}

// appendToLog gives x an entry, without any checks.
func (c *Core) appendToLog(x *call) {
	l := &c.log
	switch x.request.(type) {
	case kv.AlarmRequest, kv.AuthRequest:
		l.barrier = l.last() + 1
	case kv.CompactRequest:
		c.out.Compacting = true
	}

	in := replica.Request{Ticket: ticketOf(x.request, c.machine), Caller: x.caller, Request: c.requestToLog(x)}
	l.buffer = replica.AppendEntry(l.buffer[:0], in)
	x.data, x.since = string(l.buffer), c.clock.now
	if len(l.buffer) > 2*kv.MaxRequestBytes {
		l.buffer = nil
	}

	l.calls = append(l.calls, x)
	l.ahead.add(x.load, 1)
	l.bytes += x.logSize()
	l.unsyncedBytes += x.logSize()
	c.watchTimeout(x)
	c.noteSnapshotProgress()
}

func (x *call) logSize() int64 { return int64(len(x.data)) + entryOverhead }

// queueCommit makes a job of everything that hasn't been written.
func (c *Core) queueCommit() {
	l := &c.log
	records, bytes := l.unwritten, int64(0)
	for entries := l.entries(l.encoded, l.last()); len(entries) > 0; {
		n := 0
		for limit := bytes + maxRecordBytes; n < len(entries) && bytes < limit; n++ {
			bytes += int64(len(entries[n].Data)) + entryOverhead
		}
		records = append(records, l.writer.Append(&raft.Append{Entries: entries[:n]}))
		entries = entries[n:]
	}
	l.unwritten, l.encoded = nil, l.last()

	// A snapshot that is ahead of the log counts as damage, so its split is synced even with NoSync.
	mustSync := !c.config.NoSync || slices.ContainsFunc(records, func(r wal.Encoded) bool { return r.Split })
	job := &commitJob{storage: c.storage, records: records, mustSync: mustSync, needsCutBack: l.needsCutBack}
	end, writer := l.encoded, l.writer
	c.queue(LogLane, job.run, func(err error) {
		switch {
		case files.IsShortage(err):
			c.dropUncommitted(job, err)
		case err != nil:
			c.Fail(err)
		default:
			l.durable, l.synced = end, c.identity.Marker(records[len(records)-1])
			l.unsyncedBytes -= bytes
			l.writer.Synced(l.synced.Record)
			if l.retryAt != 0 {
				c.noteFrequent(infoLevel, "the log accepts writes again", "data-dir", c.config.Dir)
			}
			l.shortage = shortage{committed: writer}
			c.progressAt = c.clock.now
		}
	})
}

// commitRecords waits until the records in log.unwritten are durable. It returns kv.ErrNoSpace after a shortage.
func (c *Core) commitRecords(t *task) error {
	l := &c.log
	number := l.writer.Number()
	l.isAwaited = true
	err := t.until(func() bool { return l.synced.Record >= number || !l.isAwaited })
	if err == nil && !l.isAwaited {
		return kv.ErrNoSpace
	}
	return err
}

// Fail stops the node without another write, as after a failed job. err counts even if that was during Close.
func (c *Core) Fail(err error) {
	c.stop(err)
	c.err = cmp.Or(c.err, err)
}

// applyDurable applies durable entries and answers their calls, until the budget of one input is spent.
func (c *Core) applyDurable() {
	l := &c.log
	if l.applied.Index == l.durable {
		return
	}

	for c.budget = c.machine.Budget(); c.budget > 0 && l.applied.Index < l.durable; {
		x := l.calls[0]
		l.calls[0] = nil
		l.calls = l.calls[1:]
		l.applied.Index++
		l.ahead.add(x.load, -1)

		// The caller may have changed its request by now, and what counts is what a restart would apply.
		in, _ := replica.DecodeEntry(x.data) // this node has encoded it
		response, err := replica.Execute(c.machine, c.clock.lease, in.Caller, in.Request, &c.budget)
		c.budget.Spend(replica.EntryCost(x.data))
		c.noteIfSensitive(in, err)
		c.answer(x, response, err)
	}
	c.progressAt = c.clock.now
	c.compactor.noteChange(c.machine.Store())
}

// isCostly reports whether a write that visits this many keys takes longer than the budget of an input.
func isCostly(keys int64) bool { return keys > machine.DefaultBudget }

// markRegularly is the task that saves in files.MarkerFile how far the log was synced, soon after that has changed.
func (c *Core) markRegularly(t *task) {
	isBehind := func() bool { return c.log.marked != c.log.synced && !c.isDiskFull() }
	for t.until(isBehind) == nil && t.sleep(c.config.MarkerDelay) == nil {
		c.saveHistory(t) // an earlier attempt may have failed

		marker := c.log.synced
		err := t.do(LogLane, c.markerJob())
		if err == nil && !c.isDiskFull() {
			c.log.marked = marker
		} else if c.noteRefusal(err) != nil {
			c.stop(err)
		}
	}
}

// markerJob returns the job that updates files.MarkerFile.
func (c *Core) markerJob() func() error {
	storage, marker, mustSync := c.storage, c.log.synced, c.config.NoSync
	isCurrent := marker == c.log.marked
	marker.HadAuth = new(c.machine.Auth()).Enabled()

	return func() error {
		if isCurrent || storage.Free() < minFreeToShrink { // an older marker is still a lower bound
			return nil
		}
		if mustSync {
			if err := storage.Sync(); err != nil {
				return err
			}
		}
		return storage.Mark(marker)
	}
}

// ignoreRefusal returns err unless that is files.ErrRefused or a shortage. It's for work that a later job will repeat.
func ignoreRefusal(err error) error {
	if errors.Is(err, files.ErrRefused) || files.IsShortage(err) {
		return nil
	}
	return err
}

// noteRefusal is like ignoreRefusal, but tells the operator.
func (c *Core) noteRefusal(err error) error {
	if err != nil && ignoreRefusal(err) == nil {
		c.noteFrequent(warnLevel, "the node will try to change a file again later", "error", err)
	}
	return ignoreRefusal(err)
}
