package core

import (
	"cmp"
	"math"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Config configures a Core. server.Config documents the fields that both have.
type Config struct {
	Dir             string
	NoSync          bool
	AllowUnlocked   bool
	Ballast         bool
	ElectionTimeout time.Duration
	RequestTimeout  time.Duration
	Limits          Limits
	Compaction      Compaction

	// KeepDeadlines gives the leases that this node grants a deadline on the wall clock. A node respects the deadlines
	// of other leases either way.
	KeepDeadlines bool
	// AbandonedLeases, if not nil, returns the leases of the recovered state that end at the start.
	AbandonedLeases func(*machine.Machine) []kv.LeaseID
	// EtcdSchedule keeps all the history that etcd would keep with the same Compaction, unless space is short. etcd
	// compacts only at intervals, and its clients rely on the history in between. It also makes KeepAll the
	// default, and exceeding the quota raises etcd's alarm NOSPACE.
	EtcdSchedule bool
	// InOrder makes writes, Defragment, Reclaim, and Import take effect in the order of their calls. Otherwise, a write
	// that has to wait lets later ones pass.
	InOrder bool
	// InWasm adapts the node to WebAssembly, where a replay is costly and an idle page should stay idle.
	InWasm bool

	// Disk holds Dir. Only jobs use it.
	Disk files.Disk
	// Pause, if not nil, is called by a job that computes for long, so that a host with one thread can do other work.
	Pause func()
	// Now and Random are the only sources of time and chance.
	Now    func() time.Time
	Random func() uint64
	// OnCompact, if not nil, is told of each compaction that the node starts by itself. Its result gets the outcome.
	OnCompact func(kv.Request) func(kv.Response, error)

	// SnapshotBytes lets tests override how many bytes the log must grow by before the next snapshot.
	SnapshotBytes int64
	// MarkerDelay lets tests override how soon after a write the log's synced position is saved to synced.json.
	MarkerDelay time.Duration
	// OpenStorage, if not nil, replaces Open, so that a host can wrap the directory. A job calls it.
	OpenStorage func() (Storage, error)
}

// Limits mirrors server.Limits, which documents the fields.
type Limits struct {
	kv.Limits
	Quota int64
}

// WithDefaults returns c with the defaults in place of zero values.
func (c Config) WithDefaults() Config {
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, time.Second)
	c.RequestTimeout = cmp.Or(c.RequestTimeout, 7*time.Second)
	c.Limits.Quota = cmp.Or(c.Limits.Quota, machine.DefaultQuota)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, minSnapshotLogBytes)
	c.MarkerDelay = cmp.Or(c.MarkerDelay, time.Second)
	return c
}

// MachineConfig returns the configuration of a node's state machine. It has no quota and no limits, because the node
// checks those before it logs a request, and must be able to replay the log under any settings.
func MachineConfig(member uint64, electionTimeout time.Duration) machine.Config {
	config := machine.DefaultConfig(member)
	config.Lease.MinTTL = lease.MinTTL(electionTimeout)
	config.Quota = -1
	config.Limits = kv.Limits{TxnOps: math.MaxInt, RequestBytes: math.MaxInt}
	return config
}
