package core

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Measuring the free space prevents most failed commits, but another program can take it at any moment, and inodes,
// file descriptors, and disk quotas aren't measured at all. After such a shortage, the node cuts the log back to its
// last synced record, and refuses the writes beyond that. There is no mode to leave: the next write just tries again.

// shortageReportTime is how long the status shows a failed commit if no other follows. Only a write would find out that
// the shortage is over, and a server that looks unhealthy might not get any.
const shortageReportTime = 10 * time.Second

// shortage is what the log needs to continue after a failed commit.
type shortage struct {
	// committed is the writer as of the last successful commit. Until there is one, it is the writer after the records
	// that begin the term, and those are in firstRecords.
	committed    wal.Writer
	firstRecords []wal.Encoded
	// needsCutBack is set while the files may still hold the records of a failed commit.
	needsCutBack bool
	// retryAt is when the node will try again to revoke expired leases without a request, on the clock for leases.
	// It is 0 unless the last commit has failed.
	retryAt time.Duration
}

// hasJustFailed reports whether the last commit has failed, and the next attempt isn't due yet.
func (c *Core) hasJustFailed() bool { return c.clock.lease < c.log.retryAt }

// showsShortage reports whether the last commit has failed, and recently enough for the status to show it.
func (c *Core) showsShortage() bool {
	return c.log.retryAt != 0 && c.clock.lease < c.log.retryAt+shortageReportTime
}

// commitJob writes records to the log.
type commitJob struct {
	storage  Storage
	records  []wal.Encoded
	mustSync bool
	// needsCutBack is as in shortage, and run updates it. hasAppended is set once the records may be in the files.
	needsCutBack, hasAppended bool
}

func (j *commitJob) run() error {
	if j.needsCutBack {
		if err := j.storage.CutBack(); err != nil {
			return err
		}
	}

	j.needsCutBack, j.hasAppended = false, true
	err := j.storage.Append(j.records)
	if err == nil && j.mustSync {
		err = j.storage.Sync()
	} else if err == nil {
		err = j.storage.Flush()
	}
	if !files.IsShortage(err) {
		return err
	}

	cutErr := j.storage.CutBack()
	j.needsCutBack = cutErr != nil
	return cmp.Or(cutErr, err)
}

// dropUncommitted returns the log to its last durable entry after a shortage, and fails the calls that needed more.
func (c *Core) dropUncommitted(job *commitJob, cause error) {
	l := &c.log
	if c.IsStopping() {
		return
	}
	if l.retryAt == 0 {
		c.noteFrequent(errorLevel, "writes fail until there are space, inodes, and file descriptors for the log again",
			"data-dir", c.config.Dir, "error", cause)
	}
	for l.applied.Index < l.durable {
		c.applyDurable()
	}

	refusal := kv.ErrNoSpace
	if !c.config.EtcdSchedule { // etcd's clients compare the text
		refusal = say.Errorf("%w: %v", refusal, cause)
	}
	outcome := refusal
	if job.needsCutBack && job.hasAppended {
		outcome = kv.ErrTimeout // a restart may find these writes
	}
	c.failLogged(outcome)
	l.rewind(c.termVote())
	l.needsCutBack = job.needsCutBack

	// A read that needs a revocation gets a second attempt, because the first one has released the ballast.
	isRepeated := c.hasJustFailed()
	l.retryAt = c.clock.lease + measurementInterval
	for _, x := range c.waiting {
		x.after = 0
		if isRepeated && x.request != nil && replica.IsRead(x.request) && c.showsExpired(x.request) {
			c.answer(x, nil, refusal)
		}
	}
}

// failLogged answers the calls whose entries are about to be dropped, and undoes what they did to the leases' timers.
func (c *Core) failLogged(err error) {
	for _, x := range c.log.calls {
		switch r := x.request.(type) {
		case kv.LeaseCheckpointRequest:
			c.machine.Leases().Reschedule(r.ID, x.unrenewedEnd)
		case kv.LeaseRevokeRequest:
			c.machine.Leases().Reschedule(r.ID, Never)
		}
		c.answer(x, nil, err)
	}
}

// rewind forgets all that follows the last successful commit, whose entries must have been applied.
func (l *log) rewind(current raft.TermVote) {
	l.calls, l.encoded = nil, l.durable
	l.ahead, l.unsyncedBytes = load{}, 0
	l.isAwaited = false

	l.writer = l.committed
	l.writer.Synced(l.synced.Record)
	// The next volume must begin with a tiny record, or files.Log.FindCheckpoint could mistake its second file.
	l.unwritten = append(slices.Clip(l.firstRecords), l.writer.Append(current))
}
