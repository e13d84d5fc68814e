package server

import (
	"log/slog"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Config configures a Node, including its data directory and its limits on client requests.
type Config struct {
	// Dir is the data directory. If it is empty, the data stays in memory and is lost when the node stops.
	Dir string
	// NoSync acknowledges writes before they are synced, so a power failure can lose acknowledged writes.
	NoSync bool
	// AllowUnlocked opens Dir even if the host doesn't support file locks, as under WASI. The caller must then ensure
	// that nothing else opens it, because two nodes sharing a directory will destroy its data. Locks are still used
	// where they are available.
	AllowUnlocked bool
	// Ballast reserves 8 MiB in Dir on Linux, so that the node can expire leases and, after a restart, delete keys even
	// if the disk has filled up. Reserving the space takes a few milliseconds, which adds up in tests with many
	// short-lived nodes.
	Ballast bool
	// ElectionTimeout is only used to derive the minimum lease TTL, which is 1.5 times as long, rounded up to whole
	// seconds. The default is 1 s, as in etcd.
	ElectionTimeout time.Duration
	// NoDeadlines grants leases that start over with their full TTL after a restart, as in etcd, which saves one sync
	// per renewal. Such a lease will never expire if your program always exits sooner than that. By default, a lease
	// expires at its deadline on the system clock, even if the node was closed or suspended in the meantime.
	NoDeadlines bool
	// KeepDeadlines has no effect.
	//
	// Deprecated: Leases have deadlines unless NoDeadlines is set.
	KeepDeadlines bool
	// RequestTimeout is how long a request waits for the disk before failing with kv.ErrTimeout. The default is 7 s, as
	// in etcd.
	RequestTimeout time.Duration
	// Limits restricts the size of requests and of the store. Because the limits aren't checked when replaying the log,
	// you can lower them across a restart without losing data.
	Limits Limits
	// Compaction controls how much history the node keeps. By default, an existing store keeps its setting, and a
	// new one keeps only recent history.
	Compaction Compaction

	// Log, if not nil, receives warnings about a slow or full disk, as well as changes to alarms, users, and roles.
	Log *slog.Logger
	// OnSync, if not nil, is called with the duration of each log sync.
	OnSync func(seconds float64)
}

// Limits restricts the size of requests and of the store. Fields that are zero use etcd's defaults:
//
//   - RequestBytes: a write, including all of its keys and values, can be up to 1.5 MiB (kv.ErrTooLarge).
//   - TxnOps: a transaction can contain 128 comparisons and 128 operations per branch (kv.ErrTooManyOps).
//   - Quota: the store can grow to 2 GiB (kv.ErrNoSpace).
//
// In addition, a transaction can change each key only once, and a lease lasts at least 2 seconds by default. Only
// unusual requests reach the [remaining limits].
//
// [remaining limits]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/server.md#limits-on-clients
type Limits struct {
	kv.Limits
	// Quota is the maximum size of the store in bytes, including its history and 128 bytes per version. A negative
	// value means no limit.
	//
	// When you overwrite a key, the quota must have room for both the old and the new value. Deleted keys count as
	// history, so if your Compaction setting keeps them, send a kv.CompactRequest at the current revision to free their
	// space.
	Quota int64
}

// Compaction controls how much history a node keeps. Current values are never discarded, however old they are. Set at
// most one field.
//
// A store keeps the setting it was created with until you pass another one, and its backups carry that setting too. The
// zero value therefore leaves an existing store as it is. For a new store, it selects Recent in [Open], and KeepAll in
// castaway serve and embed.Start.
//
// A node discards nothing before its first write (unless it's a server with a retention setting), which makes it safe
// to open any directory just to read it. After that, it compacts during writes and one second after the last write, so
// short-lived programs don't need any special setting.
//
// # Optional history
//
// Any history that your setting doesn't guarantee is optional. Its budget is 8 MiB or twice the size of the current
// values, whichever is larger. When it exceeds the budget, the node trims it to half the budget within about a second.
//
// The node also discards optional history when the quota or the disk runs short. To free disk space, however, it must
// first write a snapshot, so follow the [rule for disk space]. On a smaller disk, even overwriting keys can fail with
// kv.ErrNoSpace until you enlarge it. A write that fits is accepted, whatever was refused before.
//
// # Slow readers
//
// As long as the quota has room, the node keeps up to 128 MiB of history beyond the budget for two kinds of readers:
//
//   - A watch that has fallen behind. If it needs even more history, it ends with kv.ErrCompacted. With Recent, writes
//     first wait up to a second for it to catch up.
//   - A loop that reads a range in pages, passing a Limit and the same Revision in each request. The loop can rewrite
//     or delete keys as it goes, and its budget never drops below what it started with. It can spend five minutes on
//     each page, but only five seconds on the last page or on one requested without a Revision, so start with Revision:
//     node.Status().Revision. Loops over the same range at the same revision count as one, and an abandoned loop holds
//     on to its history for those five minutes.
//
// Any other read at a Revision protects that revision for five seconds, but only within the budget at the time of the
// read. The node tracks up to 256 such revisions and 1,024 loops.
//
// [rule for disk space]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/server.md#disk-space
type Compaction struct {
	// Age keeps all history newer than this, like etcd's --auto-compaction-mode=periodic. Time is counted across
	// restarts. Because the node only records the time every tenth of Age, or every six minutes if that is shorter, it
	// might keep that much more.
	Age time.Duration
	// Revisions keeps at least this many recent revisions, like etcd's --auto-compaction-mode=revision.
	Revisions int64
	// KeepAll keeps everything, as etcd does by default. It's then up to your program to compact with a
	// kv.CompactRequest. In castaway serve and embed.Start, exceeding the quota also raises the NOSPACE alarm, which
	// stays until a client disarms it.
	KeepAll bool
	// Recent keeps only optional history.
	Recent bool
}

func (c *Config) convert() standalone.Config {
	return standalone.Config{
		Dir: c.Dir, NoSync: c.NoSync, AllowUnlocked: c.AllowUnlocked, Ballast: c.Ballast,
		ElectionTimeout: c.ElectionTimeout, KeepDeadlines: !c.NoDeadlines, RequestTimeout: c.RequestTimeout,
		Limits: core.Limits(c.Limits), Compaction: core.Compaction(c.Compaction),
		Log: c.Log, OnSync: c.OnSync,
	}
}
