package server

import (
	"cmp"
	"math"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Config says where a node keeps its data, and what it accepts.
type Config struct {
	// Dir is the data directory. Empty means that nothing is kept when the node stops.
	Dir string
	// NoSync answers before a write is synced: after a power failure, acknowledged writes may be missing.
	NoSync bool
	// ElectionTimeout is that of a cluster. Here it only says how short leases can be: one and a half times as long,
	// rounded up to a second. 0 means 1 s, as in etcd.
	ElectionTimeout time.Duration
	// Limits on requests. They are checked before a request enters the log, and never when the log is replayed:
	// so they can be changed between two starts without losing anything.
	Limits Limits

	// OnSync, unless it is nil, is told how many seconds each sync of the log took.
	OnSync func(seconds float64)

	// snapshotBytes, in tests, replaces leastSnapshotBytes.
	snapshotBytes int64
	// noteAfter, in tests, replaces the constant.
	noteAfter time.Duration
	// open, in tests, replaces files.Open.
	open func(dir string) (storage, error)
}

// Limits bound what clients may ask for. Zero fields mean etcd's defaults.
type Limits struct {
	kv.Limits
	// Quota bounds the size of the store in bytes. Less than 0 means no bound.
	Quota int64
}

// unlimited is for requests that are in the log already.
var unlimited = kv.Limits{TxnOps: math.MaxInt, RequestBytes: math.MaxInt}

// fits reports whether the quota has room for a request.
func (n *Node) fits(r kv.Request) bool {
	return n.replica.Machine().FitsQuota(r, cmp.Or(n.config.Limits.Quota, machine.DefaultQuota))
}
