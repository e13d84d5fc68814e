package core

import (
	"cmp"
	"errors"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// These errors are documented in package server.
var (
	ErrStopped        = errors.New("etcdserver: server stopped")
	ErrLocked         = files.ErrLocked
	ErrUnknownVersion = mvcc.ErrUnknownVersion
)

// Core is the state of one node. It is not safe for concurrent use.
//
// Call only NextJob, Finish, Wake, Close, and Drain until IsOpen. Wake and Finish resume coroutines, so they must not
// be called from a goroutine that is locked to its thread.
type Core struct {
	config   Config
	phase    phase
	err      error
	identity Identity
	storage  Storage
	machine  *machine.Machine
	clock    clock
	// budget is the work that the current input may still do.
	budget mvcc.Budget

	// waiting holds the calls that can't be served or logged yet, in the order of their arrival. Those that
	// Config.InOrder concerns are in ordered instead, where only the first can continue.
	waiting, ordered []*call
	// timeoutAt is no later than the first timeout of a call. progressAt is when the disk last got something done.
	timeoutAt, progressAt time.Duration
	log                   log
	// expiryIndex is the end of the log after the last revocation of an expired lease.
	expiryIndex raft.Index

	disk      diskSpace
	snapshot  snapshotState
	history   retention
	compactor compactor
	ages      ageTable
	holds     holdTable
	numHolds  int

	tasks []*task
	lanes [numLanes]jobQueue

	// out collects the effects since the last Drain, and drained holds those that it has returned.
	out, drained Effects
}

// phase is a stage in the life of a Core.
type phase int

const (
	opening phase = iota
	serving
	// stopping refuses all calls, and waits for the jobs that have begun.
	stopping
	// closing waits for the last job, which closes the directory.
	closing
	stopped
)

// Effects is what the host must do after some inputs, apart from jobs.
type Effects struct {
	Replies        []Reply
	WatchResponses []WatchResponse
	Notes          []Note
	// Compacting is set if a compaction has entered the log.
	Compacting bool
	// Wake is the time until the host must call Core.Wake, or Never.
	Wake time.Duration
}

// Reply is the outcome of a call. Request and Response are nil unless that was Submit.
type Reply struct {
	ID       uint64
	Request  kv.Request
	Response kv.Response
	Err      error
}

// WatchResponse is a response on a stream of Core.Watches.
type WatchResponse struct {
	Stream   watch.StreamID
	Response watch.Response
}

// Note is a message for the operator, with the levels and arguments of package slog.
type Note struct {
	Level   int
	Message string
	Args    []any
	// IsFrequent is set if the host should limit how often it logs the message.
	IsFrequent bool
}

const infoLevel, warnLevel, errorLevel = 0, 4, 8

func (c *Core) note(level int, message string, args ...any) {
	c.out.Notes = append(c.out.Notes, Note{Level: level, Message: message, Args: args})
}

func (c *Core) noteFrequent(level int, message string, args ...any) {
	c.out.Notes = append(c.out.Notes, Note{level, message, args, true})
}

// New returns a core that has begun to open its store. It serves calls once IsOpen, or else it stops with an error.
func New(config Config) *Core {
	c := &Core{config: config.WithDefaults(), holds: holdTable{}, timeoutAt: Never, disk: diskSpace{free: unknownSpace}}
	c.clock.start = c.config.Now()
	c.clock.wall = c.clock.start

	c.spawn(func(t *task) {
		if err := c.open(t); err != nil {
			c.stop(err)
		}
	})
	return c
}

// IsOpen reports whether the node serves calls.
func (c *Core) IsOpen() bool { return c.phase == serving }

// IsStopping reports whether the node has been closed or has failed. It may still have jobs.
func (c *Core) IsStopping() bool { return c.phase >= stopping }

// IsStopped reports whether the node has released its directory, and needs no more inputs.
func (c *Core) IsStopped() bool { return c.phase == stopped }

// Err returns the failure that has stopped the node, if any.
func (c *Core) Err() error { return c.err }

// Identity returns the IDs of the cluster and the member.
func (c *Core) Identity() Identity { return c.identity }

// Watches returns the hub in which the host opens streams. Their responses appear in the effects.
func (c *Core) Watches() *watch.Hub { return c.machine.Watches() }

// Watch adds a watcher to a stream, unless caller may not read its keys.
func (c *Core) Watch(stream *watch.Stream, caller auth.Caller, r watch.CreateRequest) {
	replica.CreateWatcher(c.machine, stream, caller, r)
}

// Wake fires the timers, and continues the work that didn't fit into the budget of earlier inputs.
func (c *Core) Wake() {
	c.readClock()
	if c.machine != nil {
		c.machine.Work()
	}
	c.advance()
	c.expireCalls()
}

// advance does all that has become possible, within one budget of work.
func (c *Core) advance() {
	if c.machine != nil && !c.IsStopping() {
		c.applyDurable()
		if c.nextExpiry() <= c.clock.lease {
			c.revokeExpired()
		}
		c.noteSnapshotProgress()
	}

	// Each of these can unblock the others.
	for c.resumeTasks(); c.IsOpen(); {
		c.retryWaiting()
		if c.wantsSnapshot() {
			c.startSnapshot()
		}
		if !c.resumeTasks() {
			break
		}
	}

	if c.phase == stopping {
		c.closeWhenIdle()
	}
}

// Drain returns the effects of the inputs since its last call. They are valid until the next one.
func (c *Core) Drain() *Effects {
	if c.IsOpen() {
		c.machine.Watches().Flush(func(id watch.StreamID, response watch.Response) {
			c.out.WatchResponses = append(c.out.WatchResponses, WatchResponse{id, response})
		})
	}
	c.out.Wake = c.untilWake()

	// The slices are reused, and must not keep large responses alive.
	old := &c.drained
	clear(old.Replies)
	clear(old.WatchResponses)
	c.drained, c.out = c.out, Effects{Replies: old.Replies[:0], WatchResponses: old.WatchResponses[:0]}
	return &c.drained
}

// Close stops the node. Calls that have no reply yet fail with ErrStopped.
func (c *Core) Close() { c.stop(nil) }

// stop is Close with a cause. Only the first call has an effect.
func (c *Core) stop(cause error) {
	if c.IsStopping() {
		return
	}

	c.phase, c.err = stopping, cause
	c.snapshot.progress.isCanceled.Store(true)
	for lane := range c.lanes {
		c.lanes[lane].queued = nil
	}
	c.failCalls(func(*call) error { return ErrStopped })
}

// closeWhenIdle ends the tasks, and starts the last job once the others have finished.
func (c *Core) closeWhenIdle() {
	c.endTasks()
	if c.hasBusyLane() {
		return
	}
	if c.storage == nil {
		c.phase = stopped
		return
	}

	storage, lastWrites := c.storage, func() error { return nil }
	if c.err == nil && c.log.synced.Record > 0 {
		saveAges, mark, history := c.noteAge(), c.markerJob(), c.history
		lastWrites = func() error {
			if saveAges != nil {
				_ = saveAges() // the older file is still true
			}
			if history.isUnsaved {
				_ = storage.WriteOptional(historyFile, []byte(history.saved)) // the operator has been warned
			}
			return ignoreRefusal(mark())
		}
	}

	c.phase = closing
	c.queue(LogLane, func() error { return cmp.Or(lastWrites(), storage.Close()) }, func(err error) {
		c.phase, c.err = stopped, cmp.Or(c.err, err)
	})
}
