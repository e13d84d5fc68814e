package standalone

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// Config configures a Node. server.Config documents the fields that both have.
type Config struct {
	core.Config
	Log    *slog.Logger
	OnSync func(seconds float64)

	// open lets tests replace the function that opens the data directory.
	open func(dir string) (core.Storage, error)
}

// Node is a cluster of one member. Its methods can be called from several goroutines.
type Node struct {
	config    Config
	storage   core.Storage
	frequent  *throttle.Log
	startTime time.Time

	// mu guards the core and this group of fields. It is held for one input at a time, never during I/O.
	mu   sync.Mutex
	core *core.Core
	// waiting has a channel for the reply to each call, by its ID.
	waiting map[uint64]chan core.Reply
	streams map[watch.StreamID]*nodeStream
	lastID  uint64
	// timer fires at wakeAt, which is no later than the core wants, or zero if the timer isn't running.
	timer  *time.Timer
	wakeAt time.Time

	// hasJob holds a token for each lane whose goroutine should ask for a job.
	hasJob [2]chan struct{}
	// busySince is when the current job of the log began, as time since startTime, or 0 if there is none.
	busySince atomic.Int64
	// idleChannels holds empty channels for waiting.
	idleChannels sync.Pool
	// longReads holds a token for each long read that is running. Its capacity leaves a CPU for other requests.
	longReads   chan struct{}
	status      atomic.Pointer[core.Status]
	interceptor atomic.Pointer[Interceptor]
	updates     turns

	// These are closed when the core reaches that stage.
	opened, stopping, stopped chan struct{}
	workers                   sync.WaitGroup
}

// Open implements server.Open.
func Open(config Config) (_ *Node, err error) {
	// A later os.Chdir must not move the directory. A JavaScript host resolves it itself, and may have other rules.
	if config.Dir != "" && runtime.GOOS != "js" {
		if config.Dir, err = filepath.Abs(config.Dir); err != nil {
			return nil, err
		}
	}
	config.Config = config.WithDefaults()
	config.Log = cmp.Or(config.Log, slog.New(slog.DiscardHandler))
	config.Disk, config.Random = osdisk.Disk{}, rand.Uint64
	if config.Now == nil {
		config.Now = time.Now
	}

	n := &Node{
		config: config, frequent: throttle.New(config.Log), startTime: time.Now(), timer: time.NewTimer(0),
		waiting: map[uint64]chan core.Reply{}, streams: map[watch.StreamID]*nodeStream{},
		hasJob:    [...]chan struct{}{make(chan struct{}, 1), make(chan struct{}, 1)},
		longReads: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)-1)),
		opened:    make(chan struct{}), stopping: make(chan struct{}), stopped: make(chan struct{}),
	}
	config.OpenStorage, config.OnCompact = n.openStorage, n.interceptCompaction
	n.core = core.New(config.Config)
	n.workers.Go(n.runTimer)
	n.workers.Go(func() { n.runJobs(core.LogLane) })
	n.workers.Go(func() { n.runJobs(core.SnapshotLane) })

	select {
	case <-n.opened:
		return n, nil
	case <-n.stopping:
		return nil, n.Close()
	}
}

// input calls f with the core, and carries out the effects.
func (n *Node) input(f func(*core.Core)) {
	n.mu.Lock()
	f(n.core)
	n.dispatchAndUnlock(0)
}

// dispatchAndUnlock carries out the core's effects. If they include the reply to the call with the given ID, it returns
// that instead of sending it. The caller must hold n.mu.
func (n *Node) dispatchAndUnlock(id uint64) (own core.Reply, later chan core.Reply) {
	e := n.core.Drain()
	n.publishStatus() // before any reply, so that the status is never behind an acknowledged write
	for i := range e.Replies {
		r := &e.Replies[i]
		if r.ID == id {
			own = *r
		} else if waiter := n.waiting[r.ID]; waiter != nil {
			delete(n.waiting, r.ID)
			waiter <- *r
		}
	}
	if id != own.ID {
		if later, _ = n.idleChannels.Get().(chan core.Reply); later == nil {
			later = make(chan core.Reply, 1)
		}
		n.waiting[id] = later
	}

	for i := range e.WatchResponses {
		// This never blocks, because a stream has credit for only as many responses as its channel holds.
		n.streams[e.WatchResponses[i].Stream].responses <- e.WatchResponses[i].Response
	}
	for lane, hasJob := range n.hasJob {
		if n.core.HasJob(core.Lane(lane)) {
			signal(hasJob)
		}
	}
	n.wakeIn(e.Wake)
	n.announceStage()

	notes := e.Notes
	n.mu.Unlock()
	for _, note := range notes {
		n.log(note)
	}
	return own, later
}

// signal puts a token into c, unless it holds one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func isClosed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// announceStage closes the channels for the stages that the core has reached.
func (n *Node) announceStage() {
	if n.core.IsStopping() && !isClosed(n.stopping) {
		close(n.stopping)
		n.endStreams()
	}
	if n.core.IsStopped() && !isClosed(n.stopped) {
		close(n.stopped)
	}
}

// publishStatus makes the status visible without the lock. The first one ends Open.
func (n *Node) publishStatus() {
	if !n.core.IsOpen() {
		return
	}

	s, last := n.core.Status(), n.status.Load()
	// Only Import changes the state without a log entry.
	if last == nil || s.Index != last.Index || s.Applied != last.Applied || s.Size != last.Size ||
		s.Revision != last.Revision || s.DiskFull != last.DiskFull {
		n.status.Store(new(s))
	}
	if last == nil {
		close(n.opened)
	}
}

func (n *Node) log(note core.Note) {
	level := slog.Level(note.Level)
	if note.IsFrequent {
		n.frequent.Add(level, note.Message, note.Args)
	} else {
		n.config.Log.Log(context.Background(), level, note.Message, note.Args...)
	}
}

// wakeIn makes the timer fire after delay at the latest.
func (n *Node) wakeIn(delay time.Duration) {
	if delay == core.Never {
		return
	}

	// The core's last reading of the clock is older than this one, and the slack keeps that from restarting the timer.
	const slack = time.Millisecond
	if at := time.Now().Add(delay); n.wakeAt.IsZero() || at.Add(min(delay, slack)).Before(n.wakeAt) {
		n.wakeAt = at
		n.timer.Reset(delay)
	}
}

// runTimer wakes the core for its deadlines and its background work, until it has stopped.
func (n *Node) runTimer() {
	defer n.timer.Stop()
	for {
		select {
		case <-n.stopped:
			return
		case <-n.timer.C:
		}

		n.input(func(c *core.Core) {
			n.wakeAt = time.Time{}
			c.Wake()
		})
		// With a backlog, the timer has fired again already, so this loop would keep its CPU from the requests.
		runtime.Gosched()
	}
}

// Status implements server.Node.Status.
func (n *Node) Status() core.Status {
	s := *n.status.Load()
	since := time.Duration(n.busySince.Load())
	s.DiskStalled = since != 0 && time.Since(n.startTime)-since >= n.stallTime()
	return s
}

// Identity implements server.Node.Identity.
func (n *Node) Identity() core.Identity { return n.core.Identity() }

// KeepsAllHistory reports whether the node never compacts by itself.
func (n *Node) KeepsAllHistory() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.core.KeepsAllHistory()
}

// Stopped implements server.Node.Stopped.
func (n *Node) Stopped() <-chan struct{} { return n.stopping }

// Close implements server.Node.Close.
func (n *Node) Close() error {
	n.input((*core.Core).Close)
	n.workers.Wait()
	n.frequent.Flush()
	return n.core.Err()
}
