package core

import (
	"cmp"
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// loaded is the result of a node's first job.
type loaded struct {
	Recovered
	isNew   bool
	machine *machine.Machine
	// snapshotSize and snapshotChanges describe the store before the replay.
	snapshotSize, snapshotChanges int64
	// logFiles and logBytes describe the files of the log, and entryBytes its entries, as in log.bytes.
	logFiles             int
	logBytes, entryBytes int64
	// history, historyErr, and ages are the results of reading those files.
	history, ages []byte
	historyErr    error
}

// open is the task that recovers the store, and starts the other tasks.
func (c *Core) open(t *task) error {
	if err := c.config.Compaction.Validate(); err != nil {
		return err
	}

	found := new(loaded)
	if err := c.load(t, found); err != nil {
		return err
	}
	c.identity, c.machine = found.Identity, found.machine
	c.snapshot.newest = found.Base.Snapshot
	c.snapshot.storeSize, c.snapshot.storeChanges = found.snapshotSize, found.snapshotChanges
	c.log.bytes = found.entryBytes
	c.loadAges(found.ages)

	// The setting comes before the identity, so that a crash can't leave a new store without it.
	c.chooseHistory(found.isNew, found.history, found.historyErr)
	c.saveHistory(t)

	var err error
	if found.isNew {
		storage := c.storage
		err = t.do(LogLane, func() error { return WriteSmallFiles(storage, found.Identity) })
	} else {
		err = c.removeLeftovers(t, replica.ReportLog(found.Log))
	}
	if err != nil {
		return err
	}

	// Neither of these steps has to succeed, so a store opens on a full disk.
	c.beginTerm(found)
	if err := c.commitRecords(t); errors.Is(err, ErrStopped) {
		return err
	}
	c.startLeases(raft.DefaultConfig(MemberID).MinElectionTimeout)
	c.expireAbandoned()
	if err := t.awaitApplied(c.revokeOverdue()); err != nil {
		return err
	}

	// Each start adds a file to the log, so starts would get ever slower. The allowance of 8 files keeps a small store
	// from taking a snapshot each time.
	maxFiles := 8 + int((found.logBytes+int64(c.snapshot.newest.Size))/files.SegmentSize)
	if found.logFiles > maxFiles && errors.Is(c.defragment(t), ErrStopped) { // without a snapshot, it can still serve
		return ErrStopped
	}

	c.serve()
	return nil
}

// load locks and reads the directory.
func (c *Core) load(t *task, found *loaded) error {
	config, identity := c.config, NewIdentity(c.config.Random)
	open := config.OpenStorage
	if open == nil {
		open = config.Open
	}

	var storage Storage
	var result error
	isDone := false
	c.queue(LogLane, func() (err error) {
		if storage, err = open(); err != nil {
			return err
		}
		return storage.Load(func(log files.Log) error { return found.read(&config, storage, log, identity) })
	}, func(err error) {
		c.storage, result, isDone = storage, err, true // even after Close, which has to unlock it
	})
	return cmp.Or(t.until(func() bool { return isDone }), result)
}

// read recovers the state. identity is for a new directory.
func (l *loaded) read(config *Config, storage Storage, log files.Log, identity Identity) (err error) {
	l.logFiles, l.logBytes = len(log.Files), log.Size()
	if l.Recovered, err = Recover(config.Dir, storage, log); err != nil {
		return err
	}
	if l.isNew = l.Identity == (Identity{}); l.isNew {
		l.Identity = identity
	} else {
		l.history, l.historyErr = storage.ReadOptional(historyFile)
		l.ages, _ = storage.ReadOptional(agesFile) // without it, the history counts as new
	}

	// The entries must be the only references to their data, or a replay would need memory for the whole log as well.
	clear(log.Segments)
	l.Log.Tail = nil
	for _, e := range l.Base.Entries {
		l.entryBytes += int64(len(e.Data)) + entryOverhead
	}

	machineConfig := MachineConfig(l.Identity.Member, config.ElectionTimeout)
	if l.machine, err = LoadSnapshot(config.Dir, machineConfig, l.Base.Snapshot, storage.OpenSnapshot); err != nil {
		return err
	}
	l.snapshotSize, l.snapshotChanges = l.machine.Store().Size(), l.machine.Store().Changes()
	return Replay(config.Dir, l.machine, l.Base.Entries, config.Pause)
}

// removeLeftovers removes the torn tail and the obsolete files that a crash may have left.
func (c *Core) removeLeftovers(t *task, report replica.OpenReport) error {
	storage := c.storage
	if report.Torn {
		if err := t.do(LogLane, func() error { return storage.Truncate(report.End) }); err != nil {
			return err
		}
	}

	// A crash may have interrupted removeReplaced.
	if err := c.noteRefusal(t.do(LogLane, func() error { return storage.Trim(baseNumber(report)) })); err != nil {
		return err
	}

	// A crash can leave a snapshot that the log does not refer to. If it was being imported, a repair must not use it.
	return t.do(LogLane, c.removeUnusedSnapshots(report.Last))
}

// beginTerm encodes the records with which the only member of a cluster would start and elect itself.
func (c *Core) beginTerm(found *loaded) {
	l := &c.log
	l.writer = found.Log.Writer
	if found.Log.Base == nil {
		l.writer = wal.NewWriter(c.identity.Checksum())
		l.unwritten = append(l.unwritten, l.writer.Append(found.Base))
	}

	l.applied = raft.Position{Term: found.Base.Term + 1, Index: l.writer.Last() + 1}
	l.durable, l.encoded = l.applied.Index, l.applied.Index
	noOp := raft.Entry{Term: l.applied.Term, Index: l.applied.Index, Kind: raft.NoOp}
	l.unwritten = append(l.unwritten,
		l.writer.AppendStart(found.Log.Incarnation+1),
		l.writer.Append(c.termVote()),
		l.writer.Append(&raft.Append{Entries: []raft.Entry{noOp}}))
	l.committed, l.firstRecords = l.writer, l.unwritten

	// The marker may be behind the log that was loaded, and has to catch up even if these records don't fit.
	first := l.unwritten[0]
	l.synced = c.identity.Marker(wal.Encoded{Number: first.Number - 1, CRC: first.PreviousCRC})
}

func (c *Core) termVote() raft.TermVote {
	return raft.TermVote{Term: c.log.applied.Term, Vote: MemberID}
}

// serve ends the start.
func (c *Core) serve() {
	c.phase = serving
	c.compactor.noteChange(c.machine.Store())
	c.spawn(c.markRegularly)
	c.spawn(c.checkWhenIdle)
	c.spawn(c.compactRegularly)
	if c.config.Dir != "" {
		c.spawn(c.measureRegularly)
	}

	for _, a := range c.machine.Alarms() {
		if a.Alarm != kv.NoSpace || c.keepsAlarm() { // otherwise the first write that fits disarms it
			c.note(warnLevel, "an alarm is still raised: writes fail until etcdctl alarm disarm",
				"alarm", a.Alarm.String())
		}
	}
}
