package standalone

import (
	"cmp"
	"log/slog"
	"math"
	"path/filepath"
	"runtime"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Config mirrors server.Config, which documents the fields that both have.
type Config struct {
	Dir             string
	NoSync          bool
	AllowUnlocked   bool
	Ballast         bool
	ElectionTimeout time.Duration
	KeepDeadlines   bool
	RequestTimeout  time.Duration
	Limits          Limits
	Compaction      Compaction

	Log    *slog.Logger
	OnSync func(seconds float64)

	// EtcdSchedule keeps all the history that etcd would keep with the same Compaction, unless space is short. etcd
	// compacts only at intervals, and its clients rely on the history in between. It also makes KeepAll the
	// default.
	EtcdSchedule bool

	// snapshotBytes lets tests override how many bytes the WAL must grow by before the next snapshot.
	snapshotBytes int64
	// syncMarkerDelay lets tests override how soon after a write the WAL's synced position is saved to synced.json.
	syncMarkerDelay time.Duration
	// wasm is set in WebAssembly, and by tests of what differs there: see addLaterRecords and liveGrowth.
	wasm bool
	// open lets tests replace the function that opens the data directory.
	open func(dir string) (storage, error)
}

// withDefaults returns c with the defaults in place of zero values.
func (c Config) withDefaults() Config {
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, time.Second)
	c.RequestTimeout = cmp.Or(c.RequestTimeout, 7*time.Second)
	c.Limits.Quota = cmp.Or(c.Limits.Quota, machine.DefaultQuota)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	c.snapshotBytes = cmp.Or(c.snapshotBytes, minSnapshotLogBytes)
	c.syncMarkerDelay = cmp.Or(c.syncMarkerDelay, syncMarkerDelay)
	c.wasm = c.wasm || runtime.GOARCH == "wasm"
	return c
}

// resolveDir makes Dir absolute, so that a later os.Chdir does not move it.
func (c *Config) resolveDir() (err error) {
	if c.Dir != "" && runtime.GOOS != "js" { // the host resolves it, and may have other rules, as on Windows
		c.Dir, err = filepath.Abs(c.Dir)
	}
	return err
}

// Limits mirrors server.Limits, which documents the fields.
type Limits struct {
	kv.Limits
	Quota int64
}

// unlimited disables the limits on request size and transaction length, so that logged requests can always be
// replayed.
var unlimited = kv.Limits{TxnOps: math.MaxInt, RequestBytes: math.MaxInt}
