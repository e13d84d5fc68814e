package server

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrStopped: the node has stopped. A request that it was working on may have taken effect.
var ErrStopped = errors.New("etcdserver: server stopped")

// member is the number of the only member in the log. Clients see Identity.Member instead.
const member raft.ID = 1

// Node is a cluster of one member. Its methods can be called from several goroutines.
type Node struct {
	config   Config
	identity Identity
	storage  storage
	replica  *replica.Replica
	began    time.Time

	// queue holds what the replica has to process; arrived has a value while there is something new.
	mu      sync.Mutex
	queue   []task
	arrived chan struct{}

	// What follows belongs to the goroutine that steps the replica. calls are those who wait for an answer, by ticket.
	calls   map[uint64]func(replica.Reply)
	tickets uint64
	streams map[uint64]*nodeStream
	opened  uint64
	// records are not yet given to the storage, and wake is when the replica wants to be woken.
	records []wal.Encoded
	wake    time.Duration
	// logged counts the bytes of the log since the last snapshot, and saved is the size of that one. saving says that
	// another one is being written.
	logged, saved int64
	saving        bool

	jobs chan job
	// written is the number of the last record that is synced, and noted that in the file about it. They belong to the
	// goroutine that owns the storage.
	written, noted uint64
	working        sync.WaitGroup
	status         atomic.Pointer[Status]
	// leading is closed when the replica leads and has applied everything that was committed before.
	leading chan struct{}

	// stopped is closed when the node stops; err then says why, nil if Close has stopped it.
	stopped chan struct{}
	stop    sync.Once
	err     error
}

// Open starts a node and returns when it can serve. Close it to release its directory. It returns the errors of
// files.Open and replica.Open, and a *DamagedError if acknowledged data is missing.
func Open(config Config) (*Node, error) {
	n := &Node{
		config: config, began: time.Now(), arrived: make(chan struct{}, 1), calls: map[uint64]func(replica.Reply){},
		streams: map[uint64]*nodeStream{}, jobs: make(chan job, 4), leading: make(chan struct{}), stopped: make(chan struct{}),
	}
	if err := n.open(); err != nil {
		if n.storage != nil {
			_ = n.storage.Close() // the first error counts
		}
		return nil, err
	}
	n.working.Add(2)
	go n.persist()
	go n.run()
	if err := n.lead(); err != nil {
		_ = n.Close() // the first error counts
		return nil, err
	}
	return n, nil
}

// open reads the storage and starts the replica.
func (n *Node) open() (err error) {
	if n.storage, err = n.openStorage(); err != nil {
		return err
	}
	if n.config.Dir == "" {
		n.identity = newIdentity()
	} else if n.identity, err = loadIdentity(n.config.Dir, n.storage); err != nil {
		return err
	}
	log, err := n.storage.Load()
	if err != nil {
		return err
	}
	r, opening, err := replica.Open(n.replicaConfig(), replica.DiskContents{Log: log.Segments, Snapshot: snapshots(n.storage)})
	if err != nil {
		return damaged(n.config.Dir, log, err)
	}
	if err := findDamage(n.config.Dir, log, opening); err != nil {
		return err
	}
	if opening.Torn {
		if err := n.storage.Truncate(opening.End); err != nil {
			return err
		}
	}
	for _, segment := range log.Segments {
		n.logged += int64(len(segment))
	}
	n.saved = int64(r.Node().Snapshot().Size) //nolint:gosec // no file is that large
	n.replica = r
	return nil
}

func (n *Node) openStorage() (storage, error) {
	switch {
	case n.config.open != nil:
		return n.config.open(n.config.Dir)
	case n.config.Dir == "":
		return forgetful{}, nil
	}
	dir, err := files.Open(n.config.Dir)
	if err != nil {
		return nil, err // a nil *files.Dir is not a nil storage
	}
	return dir, nil
}

func (n *Node) replicaConfig() replica.Config {
	c := replica.DefaultConfig(member, member)
	c.FirstStart = true    // findDamage notices a log that is missing
	c.SnapshotEvery = 0    // the node asks for snapshots itself
	c.Raft.KeepEntries = 0 // nobody else needs them
	c.Machine = machine.DefaultConfig(n.identity.Member)
	c.Machine.Lease.MinTTL = lease.MinTTL(cmp.Or(n.config.ElectionTimeout, time.Second))
	c.Machine.Quota, c.Machine.Limits = -1, unlimited // see Config.Limits
	return c
}

// lead makes the only member lead at once, and waits until it has applied its log.
func (n *Node) lead() error {
	n.submit(func() { n.step(replica.Campaign{}) })
	select {
	case <-n.leading:
		return nil
	case <-n.stopped:
		return n.err
	}
}

// State returns an independent copy of the node's state.
func (n *Node) State(ctx context.Context) (*machine.Machine, error) {
	copied := make(chan *machine.Machine, 1)
	n.submit(func() { copied <- n.replica.Machine().Clone() })
	select {
	case m := <-copied:
		return m, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-n.stopped:
		return nil, ErrStopped
	}
}

// Identity returns the names under which clients know the node.
func (n *Node) Identity() Identity { return n.identity }

// Stopped is closed when the node stops, by Close or because of its disk.
func (n *Node) Stopped() <-chan struct{} { return n.stopped }

// fail stops the node because of an error.
func (n *Node) fail(err error) {
	n.stop.Do(func() {
		n.err = err
		close(n.stopped)
	})
}

// Close stops the node and releases its directory. What was acknowledged is on the disk already. It returns the first
// error since the start.
func (n *Node) Close() error {
	n.fail(nil)
	n.working.Wait()
	err := n.err
	if err == nil {
		err = n.noteSynced()
	}
	return cmp.Or(err, n.storage.Close())
}
