package standalone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

func open(t testing.TB, c Config) *Node {
	t.Helper()
	n, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

func put(t *testing.T, n *Node, key, value string) {
	t.Helper()
	if _, err := n.Do(t.Context(), kv.PutRequest{Key: key, Value: value}); err != nil {
		t.Fatal(err)
	}
}

// count returns how many keys begin with a prefix.
func count(t *testing.T, n *Node, prefix string) int64 {
	t.Helper()
	resp, err := n.Do(t.Context(), kv.RangeRequest{Span: kv.Prefix(prefix), CountOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(kv.RangeResponse).Count
}

// Acknowledged writes survive a restart.
func TestRestart(t *testing.T) {
	c := Config{Dir: t.TempDir()}
	var id Identity
	for incarnation := range 3 {
		n := open(t, c)
		if incarnation == 0 {
			id = n.Identity()
		} else if n.Identity() != id {
			t.Errorf("the node is %v now, and was %v", n.Identity(), id)
		}
		if got := count(t, n, "k"); got != int64(100*incarnation) {
			t.Errorf("start %d: %d keys, want %d", incarnation, got, 100*incarnation)
		}

		var all sync.WaitGroup
		for i := range 100 {
			all.Go(func() { put(t, n, fmt.Sprint("k", incarnation, "/", i), "v") })
		}

		all.Wait()
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Do(t.Context(), kv.PutRequest{Key: "late"}); !errors.Is(err, ErrStopped) {
			t.Errorf("a put after Close: %v", err)
		}
	}
}

// Limits are for new requests only: what was acknowledged under higher ones stays.
func TestLimitsAndRestart(t *testing.T) {
	c := Config{Dir: t.TempDir(), Limits: Limits{Limits: kv.Limits{TxnOps: 1000, RequestBytes: 4 << 20}, Quota: 1 << 30}}
	n := open(t, c)
	put(t, n, "large", strings.Repeat("v", 3<<20))
	many := kv.TxnRequest{}
	for i := range 500 {
		many.Success = append(many.Success, kv.PutRequest{Key: fmt.Sprint("k", i)})
	}
	if _, err := n.Do(t.Context(), many); err != nil {
		t.Fatal(err)
	}

	for _, limits := range []Limits{
		{TxnOps: 1, RequestBytes: 100, Quota: 1000}, {}, c.Limits,
	} {
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		c.Limits = limits
		n = open(t, c)
		if got := count(t, n, ""); got != 501 {
			t.Errorf("with the limits %+v there are %d keys", limits, got)
		}
		_, err := n.Do(t.Context(), many)
		if want := map[int]error{1: kv.ErrTooManyOps, 0: kv.ErrTooManyOps}[limits.TxnOps]; !errors.Is(err, want) {
			t.Errorf("a large transaction with the limits %+v: %v, want %v", limits, err, want)
		}
	}

	c.Limits, c.EtcdSchedule = Limits{Quota: 1000}, true
	_ = n.Close()
	n = open(t, c)
	if _, err := n.Do(t.Context(), kv.PutRequest{Key: "one more"}); !errors.Is(err, kv.ErrNoSpace) {
		t.Errorf("a put into a full store: %v", err)
	}

	_ = n.Close() // the status is published after the response
	if alarms := n.Status().Alarms; len(alarms) != 1 {
		t.Errorf("the alarms are %v", alarms)
	}
}

// One stream has many watchers, and a slow reader misses nothing.
func TestWatch(t *testing.T) { synctest.Test(t, testWatch) }

func testWatch(t *testing.T) {
	n := open(t, Config{})
	w := n.OpenStream(t.Context())
	defer w.Close()
	w.Create(watch.CreateRequest{Span: kv.Prefix("a")})
	w.Create(watch.CreateRequest{Span: kv.Prefix("b")})
	for i := range 100 {
		put(t, n, fmt.Sprintf("%c%d", "ab"[i%2], i), "v")
	}

	received := map[watch.ID]int{}
	for received[0]+received[1] < 100 {
		r := <-w.Responses()
		received[r.ID] += len(r.Events)
		w.Next()
	}
	if received[0] != 50 || received[1] != 50 {
		t.Errorf("received %v, want 50 each", received)
	}
}

// A lease expires, and its keys are deleted.
func TestLease(t *testing.T) { synctest.Test(t, testLease) }

func testLease(t *testing.T) {
	n := open(t, Config{})
	resp, err := n.Do(t.Context(), kv.LeaseGrantRequest{TTL: 1})
	if err != nil {
		t.Fatal(err)
	}

	granted := resp.(kv.LeaseGrantResponse)
	w := n.OpenStream(t.Context())
	defer w.Close()
	w.Create(watch.CreateRequest{Key: "k", NoPut: true})
	if _, err := n.Do(t.Context(), kv.PutRequest{Key: "k", Lease: granted.ID}); err != nil {
		t.Fatal(err)
	}

	began := time.Now()
	for r := range w.Responses() {
		w.Next()
		if len(r.Events) > 0 {
			break
		}
	}
	if lived := time.Since(began); lived < time.Duration(granted.TTL)*time.Second {
		t.Errorf("the lease of %d s lived for %v", granted.TTL, lived)
	}
}

// A request whose context has ended returns at once.
func TestContext(t *testing.T) {
	n := open(t, Config{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := n.Do(ctx, kv.PutRequest{Key: "k"}); err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// Verify finds what a start would find, and says where something is damaged.
func TestVerify(t *testing.T) {
	dir := t.TempDir()
	n := open(t, Config{Dir: dir})
	if _, err := Verify(dir); !errors.Is(err, files.ErrLocked) {
		t.Errorf("while the node runs: %v", err)
	}

	for i := range 10 {
		put(t, n, fmt.Sprint("k", i), strings.Repeat("v", 100))
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if r, err := Verify(dir); err != nil || r.Keys != 10 || r.Revision != 11 {
		t.Fatalf("%+v, %v", r, err)
	}

	logs, err := filepath.Glob(filepath.Join(dir, "log", "*", "*"))
	if err != nil || len(logs) == 0 {
		t.Fatal("there is no log", err)
	}

	data, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}

	data[len(data)/2] ^= 1
	if err := os.WriteFile(logs[0], data, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(dir); err == nil || !strings.Contains(err.Error(), logs[0]) {
		t.Errorf("a flipped bit: %v", err)
	}
	if _, err := Open(Config{Dir: dir}); !errors.As(err, new(*DamagedError)) {
		t.Errorf("a node on a damaged log: %v", err)
	}
}

// Large values are not written again while the store only grows, not even after a restart. Once half of them are
// compacted, the rest is.
func TestSnapshotsOnlyIfTheyFreeSpace(t *testing.T) {
	useTmpfs(t)
	const keys, valueBytes = 40, 100_000
	c := Config{Dir: t.TempDir(), SnapshotBytes: 2 * valueBytes}
	n := open(t, c)
	for i := range keys {
		put(t, n, fmt.Sprintf("k%02d", i), strings.Repeat("v", valueBytes))
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	n = open(t, c)
	for _, step := range []struct{ deleted, onDisk int }{{0, 40}, {15, 40}, {25, 15}, {30, 15}, {35, 5}} {
		do(t, n, kv.DeleteRangeRequest{Key: "k", End: fmt.Sprintf("k%02d", step.deleted)})
		put(t, n, "later", "v")
		do(t, n, kv.CompactRequest{Revision: n.Status().Revision})
		awaitIdle(t, n)

		snapshots := bytesIn(filepath.Join(c.Dir, "snapshot"))
		logs := writtenLogBytes(t, c.Dir)
		if got := int((snapshots + logs) / valueBytes); got != step.onDisk || (snapshots > valueBytes) != (got < keys) {
			t.Errorf("%+v: %d bytes of snapshots and %d of log", step, snapshots, logs)
		}
	}
}

// writtenLogBytes returns the size of a directory's log, without the zeros that were only allocated.
func writtenLogBytes(t *testing.T, dir string) (size int64) {
	for name, data := range readImage(t, dir) {
		if strings.HasPrefix(name, "log") {
			size += int64(len(strings.TrimRight(string(data), "\x00")))
		}
	}
	return size
}

// In WebAssembly, even large values load faster from a snapshot than from the log.
func TestSnapshotsOfGrowthInWasm(t *testing.T) {
	const valueBytes = 100_000
	for _, wasm := range []bool{false, true} {
		c := Config{Dir: t.TempDir(), SnapshotBytes: 2 * valueBytes, InWasm: wasm}
		n := open(t, c)
		for i := range 5 {
			put(t, n, fmt.Sprint(i), strings.Repeat("v", valueBytes))
			awaitIdle(t, n)
		}

		if size := bytesIn(filepath.Join(c.Dir, "snapshot")); (size > valueBytes) != wasm {
			t.Errorf("wasm: %t: %d bytes of snapshots", wasm, size)
		}
	}
}

// Small values load faster from a snapshot than from the log, even if they came in large transactions.
func TestSnapshotsOfSmallValues(t *testing.T) {
	n, disk := openGated(t, Config{SnapshotBytes: 10_000})
	var txn kv.TxnRequest
	for i := range 100 {
		txn.Success = append(txn.Success, kv.PutRequest{Key: fmt.Sprint(i), Value: strings.Repeat("v", 256)})
	}
	for range 3 {
		do(t, n, txn)
		awaitIdle(t, n)
	}

	if saves := disk.saves.Load(); saves < 2 {
		t.Errorf("3 transactions led to %d snapshots", saves)
	}
}

// Snapshots replace the start of the log while the node serves, and a restart uses the newest one.
func TestSnapshots(t *testing.T) {
	c := Config{Dir: t.TempDir(), SnapshotBytes: 10_000}
	const incarnations, keys = 3, 200
	for incarnation := range incarnations {
		n := open(t, c)
		if got := count(t, n, ""); got != int64(min(incarnation, 1)*keys) {
			t.Errorf("start %d: %d keys", incarnation, got)
		}

		for i := range 5 * keys {
			put(t, n, fmt.Sprint("k", i%keys), strings.Repeat("v", 100))
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}

		r, err := Verify(c.Dir)
		if err != nil || r.Keys != keys || r.Revision != kv.Revision(1+5*keys*(incarnation+1)) {
			t.Errorf("%+v, %v", r, err)
		}

		snapshots, err := os.ReadDir(filepath.Join(c.Dir, "snapshot"))
		if err != nil || len(snapshots) == 0 || len(snapshots) > 2 || r.Entries >= 5*keys*(incarnation+1) {
			t.Errorf("%d snapshots and a log of %d entries, %v", len(snapshots), r.Entries, err)
		}
	}
}

// BenchmarkDo measures a request without a network and a disk.
func BenchmarkDo(b *testing.B) {
	for _, request := range []kv.Request{kv.PutRequest{Key: "k", Value: "v"}, kv.RangeRequest{Key: "k"}} {
		b.Run(fmt.Sprintf("%T", request), func(b *testing.B) {
			n := open(b, Config{})
			for b.Loop() {
				if _, err := n.Do(b.Context(), request); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestIgnoredOperands(t *testing.T) {
	n := open(t, Config{})
	for c, want := range map[kv.Compare]error{
		{Key: "k"}:                                    nil,
		{Key: "k", Target: kv.TargetValue}:            nil,
		{Key: "k", Value: "ann"}:                      ErrInvalidCompare,
		{Key: "k", Target: kv.TargetValue, Number: 1}: ErrInvalidCompare,
		{Key: "k", Operator: '='}:                     ErrInvalidCompare,
	} {
		nested := kv.TxnRequest{Failure: []kv.Request{kv.TxnRequest{Compare: []kv.Compare{c}}}}
		_, err := n.Do(t.Context(), nested)
		if _, errWire := n.Execute(t.Context(), nested); !errors.Is(err, want) || errWire != nil {
			t.Errorf("%#v has the error %v, and over the wire %v", c, err, errWire)
		}
	}
}

// The errors of the library give the limit. Those for the network keep etcd's texts.
func TestErrorsGiveLimits(t *testing.T) {
	n := open(t, Config{Limits: Limits{Limits: kv.Limits{RequestBytes: 200_000}, Quota: 50_000}})
	for _, c := range []struct {
		request kv.Request
		want    error
		limit   string
	}{
		{kv.TxnRequest{Compare: make([]kv.Compare, 129)}, kv.ErrTooManyOps, " 128 "},
		{kv.PutRequest{Key: document, Value: document}, kv.ErrTooLarge, " 200000 "},
		{kv.LeaseGrantRequest{TTL: kv.MaxTTL + 1}, kv.ErrTTLTooLarge, " 9000000000 "},
		{kv.PutRequest{Key: "k", Value: document}, kv.ErrNoSpace, " 50000;"},
	} {
		if _, err := n.Do(t.Context(), c.request); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.limit) {
			t.Errorf("got the error %v, want %v with%s", err, c.want, c.limit)
		}
		if _, err := n.Execute(t.Context(), c.request); err == nil || err.Error() != c.want.Error() {
			t.Errorf("the error for the network is %v, want %v", err, c.want)
		}
	}
}

func TestChdir(t *testing.T) {
	t.Chdir(t.TempDir())
	n := open(t, Config{Dir: "data"})
	t.Chdir("..")
	put(t, n, "k", "")
	if err := n.Defragment(t.Context()); err != nil {
		t.Error(err)
	}
}

// Puts continue while a deletion hangs. After a crash at that point, the next start finishes it.
func TestSlowDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dir *files.Dir
		var isTrimming atomic.Bool
		hang := func(name string, do func() error) error {
			if name == "remove" && isTrimming.Load() {
				time.Sleep(time.Minute)
			}
			return do()
		}
		n := open(t, Config{Dir: t.TempDir(), RequestTimeout: time.Hour, open: func(path string) (_ storage, err error) {
			dir, err = files.OpenWith(path, files.Options{Disk: osdisk.Disk{}, Hook: hang})
			return trimNotifier{dir, &isTrimming}, err
		}})
		put(t, n, "old", document)
		put(t, n, "old", "")
		done := make(chan error, 1)
		go func() { done <- n.ReclaimSpace(t.Context()) }()
		synctest.Wait()

		put(t, n, "new", "")
		image := crashImage(t, n, false)
		if len(done) > 0 || bytesIn(image) < int64(len(document)) {
			t.Error("the put has waited for the deletion, or ReclaimSpace has not")
		}
		restarted := open(t, Config{Dir: image})
		keys := count(t, restarted, "")
		if err := errors.Join(restarted.Close(), <-done); err != nil || keys != 2 || bytesIn(image) > int64(len(document)) {
			t.Errorf("after a crash, %d keys take %d bytes: %v", keys, bytesIn(image), err)
		}
	})
}

// trimNotifier is a directory that says when it is in Trim.
type trimNotifier struct {
	*files.Dir
	isTrimming *atomic.Bool
}

func (d trimNotifier) Trim(number uint64) error {
	d.isTrimming.Store(true)
	defer d.isTrimming.Store(false)
	return d.Dir.Trim(number)
}
