package standalone

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
	"github.com/castaway-kv/castaway/server/internal/throttle"
)

// ErrStopped is documented in package server.
var ErrStopped = errors.New("etcdserver: server stopped")

// These errors are documented in package server.
var (
	ErrLocked         = files.ErrLocked
	ErrNoLock         = files.ErrNoLock
	ErrUnknownVersion = mvcc.ErrUnknownVersion
)

// memberID is the Raft ID of the only member. Clients see Identity.Member instead.
const memberID raft.ID = 1

// Node is a cluster of one member. Its methods can be called from several goroutines.
type Node struct {
	config    Config
	identity  Identity
	storage   storage
	startTime time.Time

	// mu guards the replica and this group of fields. It is held for one step at a time, never during I/O.
	mu      sync.Mutex
	replica *replica.Replica
	// waiting holds the requests that wait for a later step, by their ID (ticket). ahead is the sum of their loads.
	waiting    map[uint64]waiter
	ahead      load
	lastTicket uint64
	// costlyTicket is the ticket of the last write that visits many keys.
	costlyTicket uint64
	streams      map[uint64]*nodeStream
	lastStream   uint64
	holds        holdTable
	// unwritten holds the WAL records to write with the next sync.
	unwritten []wal.Encoded
	// clock is the replica's time at the last step: the time since startTime, less the time that the node was stalled.
	clock, stalled time.Duration
	// wallElapsed is how far the wall clock has moved forward between startTime and its last reading, lastWall.
	wallElapsed time.Duration
	lastWall    time.Time
	// expiryIndex is the end of the log after the last step in which a lease has expired.
	expiryIndex raft.Index
	// timer fires at wakeAt, which is no later than the replica's next deadline.
	timer  *time.Timer
	wakeAt time.Duration
	// logBytes counts the WAL bytes since the last snapshot began, and unsyncedBytes those that are not synced yet.
	logBytes, unsyncedBytes int64
	snapshot                snapshotState
	alarm                   ownAlarm
	// progress, unless it is nil, is closed when a caller of Node.when may be able to continue.
	progress chan struct{}

	// freeBytes is the free space on the disk when it was last measured. measuring keeps an older measurement from
	// replacing a newer one.
	freeBytes atomic.Int64
	measuring sync.Mutex
	// idleTimers holds stopped timers for the timeouts of requests. A new one for each put would be a fifth of its
	// garbage.
	idleTimers sync.Pool
	// longReads holds a token for each long read that is running. Its capacity leaves a CPU for other requests.
	longReads chan struct{}
	// storageBusySince is when the storage goroutine began its current job, as time since startTime, or 0 if it is
	// idle.
	storageBusySince atomic.Int64

	interceptor atomic.Pointer[Interceptor]
	retention   atomic.Pointer[retention]
	// isHistoryUnsaved is set while the directory has yet to remember the retention.
	isHistoryUnsaved atomic.Bool
	compactor        compactor
	ages             ageTable
	updates          turns

	jobs chan []wal.Encoded
	// lastSynced is the marker for the last synced WAL record. lastMarked is the value of lastSynced that was last
	// saved to synced.json. Only the storage goroutine may access them.
	lastSynced, lastMarked files.Marker
	// logMu lets one goroutine at a time use the log.
	logMu sync.Mutex

	workers sync.WaitGroup
	status  atomic.Pointer[Status]
	// ready is closed once the node can serve clients: it has become leader and applied its recovered log.
	ready chan struct{}

	// stopped is closed when the node stops.
	stopped chan struct{}
	stop    sync.Once
	// err is the failure that stopped the node, or nil after a clean shutdown.
	err error
}

// Open implements server.Open.
func Open(config Config) (*Node, error) {
	if err := cmp.Or(config.Compaction.validate(), config.resolveDir()); err != nil {
		return nil, err
	}

	n := &Node{
		config:    config.withDefaults(),
		startTime: time.Now(),
		lastWall:  time.Now(),
		waiting:   map[uint64]waiter{},
		streams:   map[uint64]*nodeStream{},
		holds:     holdTable{},
		jobs:      make(chan []wal.Encoded, 1),
		longReads: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)-1)),
		ready:     make(chan struct{}),
		stopped:   make(chan struct{}),
	}
	n.compactor = compactor{
		log: throttle.New(n.config.Log), idleCheck: make(chan struct{}, 1), busy: make(chan struct{}, 1),
	}

	logFiles, err := n.open()
	if err != nil {
		if n.storage != nil {
			_ = n.storage.Close() // report the first error
		}
		return nil, err
	}

	n.timer = time.NewTimer(maxSleep)
	n.wakeAt = maxSleep
	n.workers.Go(n.runStorage)
	n.workers.Go(n.runTimer)

	if err := cmp.Or(n.campaign(), n.mergeLogFiles(logFiles)); err != nil {
		_ = n.Close() // report the first error
		return nil, err
	}

	n.workers.Go(n.checkWhenIdle)
	n.startCompactionTimer()
	for _, a := range n.Status().Alarms {
		if a.Alarm == kv.NoSpace && !n.KeepsAllHistory() { // the first write that fits disarms it
			continue
		}
		n.config.Log.Warn("an alarm is still raised: writes fail until etcdctl alarm disarm", "alarm", a.Alarm.String())
	}
	return n, nil
}

// open recovers the node's state from its WAL and snapshot, and truncates a torn WAL tail if there is one. It returns
// the number of WAL files.
func (n *Node) open() (logFiles int, err error) {
	if n.storage, err = n.openStorage(); err != nil {
		return 0, err
	}

	var report replica.OpenReport
	isNew := false
	if err := n.storage.Load(func(log files.Log) (err error) {
		logFiles = len(log.Files)
		if n.config.Dir != "" {
			if n.identity, err = checkSmallFiles(n.config.Dir, &log); err != nil {
				return err
			}
		}
		if isNew = n.identity == (Identity{}); isNew {
			n.identity = newIdentity()
		}

		report, err = n.openReplica(log)
		return err
	}); err != nil {
		return 0, err
	}

	if err := n.removeLeftovers(report); err != nil {
		return 0, err
	}
	n.chooseHistory(isNew) // before the identity, so that a crash can't leave a new store without its setting
	if !isNew {
		return logFiles, nil
	}
	return 0, writeSmallFiles(n.storage, n.identity)
}

// openReplica recovers the replica from its log, without changing any file.
func (n *Node) openReplica(log files.Log) (replica.OpenReport, error) {
	r, report, err := recoverReplica(n.replicaConfig(), log, n.storage)
	if err != nil {
		return report, asDamagedError(n.config.Dir, log, err)
	}
	if err := findDamage(n.config.Dir, log, report); err != nil {
		return report, err
	}
	// The replica would skip an entry that it can't decode, and so lose a write.
	for _, e := range r.Node().Base().Entries {
		if _, err := decodeEntry(n.config.Dir, &e); err != nil {
			return report, err
		}
	}

	n.replica = r
	n.logBytes = log.Size()
	n.snapshot.noteStore(r.Store())
	n.snapshot.newest = r.Node().Snapshot()
	n.freeBytes.Store(math.MaxInt64) // until the first sync
	return report, nil
}

// removeLeftovers removes the torn tail and the obsolete files that a crash may have left.
func (n *Node) removeLeftovers(report replica.OpenReport) error {
	if report.Torn {
		if err := n.storage.Truncate(report.End); err != nil {
			return err
		}
	}

	// A crash may have interrupted replaceLog.
	if err := n.tolerateRefusal(n.storage.Trim(baseNumber(report))); err != nil {
		return err
	}
	// A crash can leave a snapshot that the log does not refer to. If it was being imported, a repair must not use it.
	return removeSnapshotsUpTo(n.storage, report.Last, snapshotName(&n.snapshot.newest))
}

// mergeLogFiles replaces the log by a snapshot if it has more files than the size of the data explains. Each start adds
// one, so otherwise starts would get ever slower.
func (n *Node) mergeLogFiles(logFiles int) error {
	maxFiles := 0
	// The allowance of 8 files keeps a small store from taking a snapshot at every start.
	n.locked(func() { maxFiles = 8 + int((n.logBytes+int64(n.snapshot.newest.Size))/files.SegmentSize) })
	if logFiles <= maxFiles {
		return nil
	}

	if err := n.Defragment(context.Background()); errors.Is(err, ErrStopped) {
		return n.err
	}
	return nil // without space or time for a snapshot, the node can still serve
}

// openStorage opens the data directory. If none is configured, it returns a storage that discards all writes.
func (n *Node) openStorage() (storage, error) {
	switch {
	case n.config.open != nil:
		return n.config.open(n.config.Dir)
	case n.config.Dir == "":
		return nopStorage{}, nil
	}

	options := files.Options{Disk: osdisk.Disk{}, AllowUnlocked: n.config.AllowUnlocked, Ballast: n.config.Ballast}
	dir, err := files.OpenWith(n.config.Dir, options)
	if err != nil {
		return nil, err // a nil *files.Dir is not a nil storage
	}
	return dir, nil
}

// newLeaseID returns an odd ID with 47 random bits. A client that outlives the node's data, or talks to a copy of it,
// must not hit on another client's lease, so the ID can't be derived from anything in the directory.
func newLeaseID() kv.LeaseID { return frontend.LeaseIDPrefix<<48 | rand.N[kv.LeaseID](1<<48) | 1 }

// replicaConfig returns the configuration for running the node as a single-member Raft cluster.
func (n *Node) replicaConfig() replica.Config {
	c := replica.DefaultConfig(memberID, memberID)
	c.FirstStart = true    // findDamage notices a log that is missing
	c.SnapshotEvery = 0    // the node triggers snapshots itself
	c.Raft.KeepEntries = 0 // there are no followers that need them
	c.DeferReads = true    // Do finishes them; during replay nobody does
	c.Standalone = true
	c.NewLeaseID = newLeaseID
	c.LogSeed = n.identity.checksum()

	c.Machine = machine.DefaultConfig(n.identity.Member)
	c.Machine.Lease.MinTTL = lease.MinTTL(n.config.ElectionTimeout)
	c.Machine.Quota = -1
	c.Machine.Limits = unlimited // see Config.Limits
	return c
}

// campaign makes the node the leader of its single-member cluster, waits until it has applied its log, and resumes
// its leases.
func (n *Node) campaign() error {
	n.locked(func() { n.step(replica.Campaign{}) })
	select {
	case <-n.ready:
		if err := n.resumeLeases(); !errors.Is(err, ErrStopped) {
			return err
		}
	case <-n.stopped:
	}
	return n.err
}

// Identity implements server.Node.Identity.
func (n *Node) Identity() Identity { return n.identity }

// Stopped implements server.Node.Stopped.
func (n *Node) Stopped() <-chan struct{} { return n.stopped }

// fail stops the node with err as the cause, or nil for a clean shutdown. Only the first call has an effect.
func (n *Node) fail(err error) {
	n.stop.Do(func() {
		n.err = err
		close(n.stopped)
	})
}

// Close implements server.Node.Close.
func (n *Node) Close() error {
	n.mu.Lock() // no step starts a worker after this
	n.fail(nil)
	n.mu.Unlock()
	n.workers.Wait()
	n.compactor.wait()
	n.compactor.log.Flush()

	err := n.err
	if err == nil {
		err = n.updateSyncMarker()
	}
	return cmp.Or(err, n.storage.Close())
}
