package server

import (
	"log/slog"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Config configures a Node, including its data directory and its limits on client requests.
type Config struct {
	// Dir is the data directory. Empty means that nothing is kept when the node stops.
	Dir string
	// NoSync responds before a write is synced: after a power failure, acknowledged writes may be missing.
	NoSync bool
	// AllowUnlocked opens Dir even if the host has no file locks, as under WASI. The caller must then make sure that
	// nobody else opens it, because two nodes on one directory destroy its data. Where there are locks, they are used.
	AllowUnlocked bool
	// Ballast reserves 8 MiB in Dir, on Linux, so that the node can start and delete keys even if the disk has filled
	// up. That takes some milliseconds, which tests with many short-lived nodes would notice.
	Ballast bool
	// ElectionTimeout only determines the minimum lease TTL, which is 1.5 times as long, rounded up to whole seconds.
	// 0 means 1 s, as in etcd.
	ElectionTimeout time.Duration
	// KeepDeadlines ends a lease at its deadline on the wall clock, even if the node was closed or suspended meanwhile.
	// That costs a sync for each renewal. Otherwise, as in etcd, a restart gives every lease its full TTL.
	KeepDeadlines bool
	// RequestTimeout is how long a request waits for the disk before it fails with kv.ErrTimeout. 0 means 7 s, as in
	// etcd.
	RequestTimeout time.Duration
	// Limits bounds request sizes and the store's size. They are not checked when the log is replayed, so lowering
	// them across a restart loses no data.
	Limits Limits
	// Compaction says how much history the node keeps. The zero value selects the setting that Dir remembers, or else
	// only recent history.
	Compaction Compaction

	// Log, if not nil, receives warnings about a slow or full disk, and the changes of alarms, users and roles.
	Log *slog.Logger
	// OnSync, if not nil, is called with the duration of each log sync.
	OnSync func(seconds float64)
}

// Limits restricts client requests. Zero fields mean etcd's defaults.
type Limits struct {
	kv.Limits
	// Quota bounds the size of the store in bytes. Less than 0 means no bound.
	Quota int64
}

// Compaction says how much history a node keeps. Current values always stay, however old they are. Set one field at
// most. The data directory remembers the setting, and the zero value selects whatever it remembers, or else Recent.
// Unless it's a server that was given a retention, a node discards nothing until it has been written to.
//
// History that no field guarantees is optional, and is limited by its size: when it exceeds both 8 MiB and twice the
// size of the current values, it is cut to half of that.
//
// Two kinds of readers can hold back 128 MiB more: a watch that lags, and a loop that reads a range in pages, with a
// Limit and a fixed Revision. Such a loop may rewrite or delete the keys as it goes, and take five minutes per page.
// It has only five seconds for the last page, and for a first page without a Revision.
//
// The node compacts as it is written to, and a second after the last write, so short-lived programs need no other
// setting. Optional history gives way when the quota or the disk runs short, and the node then disarms the alarm
// NOSPACE.
type Compaction struct {
	// Age keeps at least the history of that time, as etcd's --auto-compaction-mode=periodic does. The node notes the
	// time ten times per Age, or per hour, so it may have to keep that much more.
	Age time.Duration
	// Revisions keeps at least that many revisions, as etcd's --auto-compaction-mode=revision does.
	Revisions int64
	// KeepAll leaves compactions and the alarm NOSPACE to the program, as etcd does by default.
	KeepAll bool
	// Recent keeps only optional history. Use it to return a directory to the default.
	Recent bool
}

func (c *Config) convert() standalone.Config {
	return standalone.Config{
		Dir: c.Dir, NoSync: c.NoSync, AllowUnlocked: c.AllowUnlocked, Ballast: c.Ballast,
		ElectionTimeout: c.ElectionTimeout, KeepDeadlines: c.KeepDeadlines, RequestTimeout: c.RequestTimeout,
		Limits: standalone.Limits(c.Limits), Compaction: standalone.Compaction(c.Compaction),
		Log: c.Log, OnSync: c.OnSync,
	}
}
