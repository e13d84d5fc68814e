package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

func do(t *testing.T, n *Node, r kv.Request) kv.Response {
	t.Helper()
	response, err := n.Do(t.Context(), r)
	if err != nil {
		t.Fatalf("%.80v: %v", r, err)
	}
	return response
}

// fill puts the keys k00000, k00001, …, a hundred per transaction.
func fill(t *testing.T, n *Node, keys int) {
	t.Helper()
	for i := 0; i < keys; i += 100 {
		var txn kv.TxnRequest
		for j := range 100 {
			txn.Success = append(txn.Success, kv.PutRequest{Key: fmt.Sprintf("k%05d", i+j)})
		}
		do(t, n, txn)
	}
}

// allocatedBy returns how many bytes f allocates.
func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Nobody waits for the responses of replayed transactions, so their ranges are not computed.
func TestReplaySkipsLongReads(t *testing.T) {
	c := Config{Dir: t.TempDir(), NoSync: true}
	n := open(t, c)
	fill(t, n, 10_000)
	served := allocatedBy(func() {
		for range 200 {
			do(t, n, kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "a"}, kv.RangeRequest{Span: kv.Prefix("k")}}})
		}
	})

	_ = n.Close()
	verified := allocatedBy(func() { _, _ = Verify(c.Dir) })
	replayed := allocatedBy(func() { n = open(t, c) })
	if max(replayed, verified) > served/10 || n.Status().Revision != 301 {
		t.Errorf("serving allocated %d bytes, replay %d, Verify %d; revision %d", served, replayed, verified, n.Status().Revision)
	}
}

// While a long read waits for its turn, other requests are served, and it does not see them.
func TestLongReadBlocksNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{})
		fill(t, n, 2*machine.DefaultBudget/100*100)
		want := count(t, n, "k")
		for range cap(n.longReads) {
			n.longReads <- struct{}{}
		}

		got := make(chan int64, 1)
		go func() { got <- count(t, n, "k") }()
		synctest.Wait()
		deleted := do(t, n, kv.DeleteRangeRequest{Span: kv.Prefix("k")})
		do(t, n, kv.CompactRequest{Revision: deleted.At()})
		do(t, n, kv.RangeRequest{Key: "k00000"})
		synctest.Wait()
		if len(got) > 0 {
			t.Fatal("the long read did not wait for its turn")
		}

		<-n.longReads
		if got := <-got; got != want {
			t.Errorf("the long read found %d keys, want %d", got, want)
		}
	})
}

func TestResponseLimit(t *testing.T) {
	n := open(t, Config{})
	for i := range 4 {
		put(t, n, fmt.Sprint("k", i), strings.Repeat("v", 1<<20))
	}

	ranges := func(times int) []kv.Request {
		return slices.Repeat([]kv.Request{kv.RangeRequest{Span: kv.Prefix("k")}}, times)
	}
	do(t, n, kv.TxnRequest{Success: ranges(16)})
	_, err := n.Do(t.Context(), kv.TxnRequest{Success: ranges(100)})
	if !errors.Is(err, kv.ErrResponseTooLarge) || MayHaveApplied(err) {
		t.Errorf("a response of 100 times the store: %v", err)
	}

	_, err = n.Do(t.Context(), kv.TxnRequest{Success: append(ranges(100), kv.PutRequest{Key: "a"})})
	if !errors.Is(err, kv.ErrResponseLost) || !MayHaveApplied(err) || count(t, n, "a") != 1 {
		t.Errorf("the same with a put: %v", err)
	}
}

// A write can't scan the store without limit. Costly ones take turns, and bring the next snapshot closer, so that a
// restart does not repeat them all.
func TestCostlyWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openGated(t, Config{})
		fill(t, n, 10_000)
		scans := kv.TxnRequest{Compare: slices.Repeat([]kv.Compare{{Key: "k", End: "l", Operator: kv.NotEqual}}, 64)}
		txn := func(times int) kv.Request { return kv.TxnRequest{Success: slices.Repeat([]kv.Request{scans}, times)} }
		if _, err := n.Do(t.Context(), txn(64)); !errors.Is(err, kv.ErrTooExpensive) || MayHaveApplied(err) {
			t.Errorf("4,096 scans: %v", err)
		}

		disk.syncGate <- struct{}{}
		var clients sync.WaitGroup
		for range 4 {
			clients.Go(func() { do(t, n, txn(8)) })
		}

		clients.Go(func() { put(t, n, "a", "") })
		synctest.Wait()
		if n.Status().Index-n.Status().Applied != 2 {
			t.Errorf("%+v: want one costly write and the put in the log", n.Status())
		}

		<-disk.syncGate
		clients.Wait()
		awaitIdle(t, n)
		if disk.saves.Load() == 0 {
			t.Error("no snapshot after 20 million keys were scanned")
		}
	})
}

// The cost of a write includes the keys that are not in the store yet: its own, and those of the writes ahead of it.
func TestCostOfKeysToCome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openGated(t, Config{Limits: Limits{Limits: kv.Limits{TxnOps: 10_000}}})
		var puts, deletes kv.TxnRequest
		for i := range 4000 {
			puts.Success = append(puts.Success, kv.PutRequest{Key: fmt.Sprint("k", i)})
			deletes.Success = append(deletes.Success, kv.DeleteRangeRequest{Span: kv.Prefix("k")})
		}
		if _, err := n.Do(t.Context(), kv.TxnRequest{Success: []kv.Request{puts, deletes}}); !errors.Is(err, kv.ErrTooExpensive) {
			t.Errorf("in one transaction: %v", err)
		}

		reads := slices.Repeat([]kv.Request{kv.RangeRequest{Span: kv.Prefix("k")}}, 5000)
		if _, err := n.Do(t.Context(), kv.TxnRequest{Success: append(reads, puts)}); !errors.Is(err, kv.ErrTooExpensive) {
			t.Errorf("a clone for each of many reads: %v", err)
		}

		disk.syncGate <- struct{}{}
		go func() { _, _ = n.Do(t.Context(), puts) }()
		synctest.Wait()
		time.AfterFunc(time.Second, func() { <-disk.syncGate })
		if _, err := n.Do(t.Context(), deletes); !errors.Is(err, kv.ErrTooExpensive) {
			t.Errorf("behind the puts: %v", err)
		}
	})
}

// Close does not wait for a snapshot to be written, and giving it up is no error.
func TestCloseDuringSnapshot(t *testing.T) {
	closing := make(chan *Node, 1)
	c := Config{Dir: t.TempDir(), MarkerDelay: time.Hour, open: func(path string) (storage, error) {
		return files.OpenWith(path, files.Options{Disk: osdisk.Disk{}, Hook: func(name string, do func() error) error {
			if name == "save" {
				<-(<-closing).Stopped()
			}
			return do()
		}})
	}}

	n := open(t, c)
	closing <- n
	for i := range 3 {
		put(t, n, fmt.Sprint("k", i), strings.Repeat("v", 1<<20))
	}

	startSnapshot(n)
	put(t, n, "after the split", "") // so the snapshot is being written
	err := n.Close()
	if left, _ := os.ReadDir(filepath.Join(c.Dir, "snapshot")); err != nil || len(left) > 0 {
		t.Errorf("Close: %v; snapshot files: %v", err, left)
	}
}

// A transaction that the log's decoder would reject is never logged, however high the limit on operations is.
func TestNestingWithRaisedLimit(t *testing.T) {
	n := open(t, Config{Limits: Limits{Limits: kv.Limits{TxnOps: 1000}}})
	var r kv.Request = kv.PutRequest{Key: "a"}
	for depth := 1; depth < 200; depth++ {
		r = kv.TxnRequest{Success: []kv.Request{r}}
		if _, err := n.Do(t.Context(), r); err != nil && (depth <= kv.MaxTxnOps || !errors.Is(err, kv.ErrTooManyOps)) {
			t.Fatalf("depth %d: %v", depth, err)
		}
	}
}

func TestStatusIncludesAcknowledgedWrites(t *testing.T) {
	n := open(t, Config{})
	var clients sync.WaitGroup
	for range 16 {
		clients.Go(func() {
			for range 500 {
				r, err := n.Do(t.Context(), kv.PutRequest{Key: "a"})
				if err != nil || n.Status().Revision < r.At() {
					t.Errorf("the status is at revision %d after the response %v (%v)", n.Status().Revision, r, err)
					return
				}
			}
		})
	}
	clients.Wait()
}

// gatedStorage keeps nothing. Its syncs and snapshots wait while the test holds their gate.
type gatedStorage struct {
	NopStorage
	syncGate, snapshotGate chan struct{}
	saves                  atomic.Int64
}

func newGatedStorage() *gatedStorage {
	return &gatedStorage{syncGate: make(chan struct{}, 1), snapshotGate: make(chan struct{}, 1)}
}

func (s *gatedStorage) Sync() error {
	s.syncGate <- struct{}{}
	<-s.syncGate
	return nil
}

func (s *gatedStorage) SaveSnapshot(save func(io.Writer) (string, error)) error {
	s.snapshotGate <- struct{}{}
	<-s.snapshotGate
	s.saves.Add(1)
	return s.NopStorage.SaveSnapshot(save)
}

func openGated(t *testing.T, c Config) (*Node, *gatedStorage) {
	t.Helper()
	s := newGatedStorage()
	c.open = func(string) (storage, error) { return s, nil }
	return open(t, c), s
}

// logBuffer collects a node's log.
type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) contains(text string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Contains(b.text.String(), text)
}

func TestHungSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logBuffer
		n, disk := openGated(t, Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
		grant(t, n, 7)
		disk.syncGate <- struct{}{}
		if _, err := n.Do(t.Context(), kv.PutRequest{Key: "a"}); !errors.Is(err, kv.ErrTimeout) || !MayHaveApplied(err) {
			t.Errorf("a put on a hung disk: %v", err)
		}
		if !n.Status().DiskStalled || !log.contains("the disk does not respond") || count(t, n, "a") != 0 {
			t.Errorf("status %+v, %d keys, log %s", n.Status(), count(t, n, "a"), &log.text)
		}

		do(t, n, kv.LeaseKeepAliveRequest{ID: 7})
		<-disk.syncGate
		synctest.Wait()
		if n.Status().DiskStalled || !log.contains("slow disk") || count(t, n, "a") != 1 {
			t.Errorf("afterwards: status %+v, %d keys, log %s", n.Status(), count(t, n, "a"), &log.text)
		}
	})
}

// Clients that give up at once and send again can't pile up writes behind a slow disk, nor displace reads.
func TestBackpressure(t *testing.T) {
	for valueBytes, wantAtMost := range map[int]int{1: maxWaitingForWrite, 1 << 20: maxUnsyncedBytes>>20 + 1} {
		synctest.Test(t, func(t *testing.T) {
			n, disk := openGated(t, Config{})
			disk.syncGate <- struct{}{}
			request := kv.PutRequest{Key: "a", Value: strings.Repeat("v", valueBytes)}
			for range 2 * wantAtMost {
				ctx, cancel := context.WithTimeout(t.Context(), time.Microsecond)
				_, _ = n.Do(ctx, request)
				cancel()
			}

			s := n.Status()
			if pending := int(s.Index - s.Applied); pending > wantAtMost || count(t, n, "a") != 0 {
				t.Errorf("%d puts of %d bytes are in the log, want at most %d", pending, valueBytes, wantAtMost)
			}
			time.AfterFunc(time.Second, func() { <-disk.syncGate })
			do(t, n, request)
		})
	}
}

func TestTooManyAlarms(t *testing.T) {
	n := open(t, Config{})
	alarm := kv.AlarmRequest{Action: kv.RaiseAlarm, Alarm: kv.NoSpace}
	for ; alarm.Member < maxAlarms; alarm.Member++ {
		do(t, n, alarm)
	}
	if _, err := n.Do(t.Context(), alarm); !errors.Is(err, kv.ErrTooManyAlarms) {
		t.Error(err)
	}
	do(t, n, kv.AlarmRequest{Action: kv.DisarmAlarm, Alarm: kv.NoSpace})
	do(t, n, alarm)
}

func TestDefragmentErasesDeletedValues(t *testing.T) {
	c := Config{Dir: t.TempDir()}
	n := open(t, c)
	put(t, n, "kept", "value")
	put(t, n, "deleted", "a secret")
	do(t, n, kv.CompactRequest{Revision: do(t, n, kv.DeleteRangeRequest{Key: "deleted"}).At()})
	for range 2 {
		if err := n.Defragment(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	hasKeptKey := false
	walkFiles(c.Dir, func(path string, info fs.FileInfo) {
		data, err := os.ReadFile(path)
		if err != nil && !info.IsDir() && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		hasKeptKey = hasKeptKey || bytes.Contains(data, []byte("kept"))
		if bytes.Contains(data, []byte("a secret")) {
			t.Errorf("%s still has the deleted value", path)
		}
	})
	if !hasKeptKey {
		t.Error("no file has the other key either, so the search proves nothing")
	}

	_ = n.Close()
	if count(t, open(t, c), "kept") != 1 {
		t.Error("the other key is lost")
	}
}

func TestStartsDoNotAddUp(t *testing.T) {
	useTmpfs(t)
	c := Config{Dir: t.TempDir()}
	for i := range 80 {
		n := open(t, c)
		if got := count(t, n, "k"); got != int64(i) {
			t.Fatalf("start %d finds %d keys", i, got)
		}
		put(t, n, fmt.Sprint("k", i), "")
		_ = n.Close()
		if log, err := filepath.Glob(filepath.Join(c.Dir, "log/*/*")); err != nil || len(log) == 0 || len(log) > 26 {
			t.Fatalf("after %d starts, the log has %d files (%v)", i, len(log), err)
		}
	}
}

// A lease outlasts a stall of the node by the time that it had left, and then expires.
func TestStallDoesNotExpireLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock skewedClock
		n := open(t, Config{Now: clock.now})
		for id, key := range []string{"renewed", "abandoned"} {
			do(t, n, kv.LeaseGrantRequest{ID: kv.LeaseID(1 + id), TTL: 5})
			do(t, n, kv.PutRequest{Key: key, Lease: kv.LeaseID(1 + id)})
		}

		synctest.Sleep(3 * time.Second)
		clock.jump(time.Minute) // a minute passes without an input
		time.Sleep(time.Second)
		if r := do(t, n, kv.LeaseKeepAliveRequest{ID: 1}).(kv.LeaseKeepAliveResponse); r.TTL != 5 {
			t.Errorf("the keep-alive after the stall returned the TTL %d", r.TTL)
		}

		synctest.Sleep(5*time.Second - 1)
		if count(t, n, "renewed") != 1 || count(t, n, "abandoned") != 0 {
			t.Error("only the abandoned lease should have expired")
		}

		synctest.Sleep(2 * time.Nanosecond)
		if count(t, n, "renewed") != 0 {
			t.Error("the renewed lease did not expire on time")
		}
	})
}

// Committed writes can take many steps to apply, which together may last longer than a lease.
func TestKeepAliveOvertakesCommittedWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openGated(t, Config{})
		do(t, n, kv.LeaseGrantRequest{ID: 1, TTL: 5})
		disk.syncGate <- struct{}{}
		var clients sync.WaitGroup
		for range 4 { // the first has a sync of its own, and each uses up the budget of a step
			clients.Go(func() { put(t, n, "k", strings.Repeat("v", 1<<20)) })
		}

		synctest.Wait()
		n.input(func(*core.Core) {
			n.timer.Stop() // nothing applies the rest
			n.wakeAt = time.Now().Add(-time.Hour)
		})

		<-disk.syncGate
		synctest.Wait()
		do(t, n, kv.LeaseKeepAliveRequest{ID: 1})
		if n.Status().Applied == n.Status().Index {
			t.Errorf("%+v: want writes that are not applied", n.Status())
		}
		n.timer.Reset(0)
		clients.Wait()
	})
}

// The quota counts the writes in progress and the values that they copy, but refuses nothing that fits.
func TestConcurrentWritesKeepTheQuota(t *testing.T) {
	const valueBytes = 100 << 10
	large := kv.PutRequest{Key: "k", Value: strings.Repeat("v", valueBytes)}
	copying := kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "k", IgnoreValue: true}}}
	failing := kv.TxnRequest{Failure: []kv.Request{large}}
	for name, c := range map[string]struct {
		stored            string
		then              kv.Request
		accepted, refused int64
	}{
		"puts":                      {"", large, 9, 11},
		"copies":                    {large.Value, copying, 8, 12},
		"copies of a value to come": {"", copying, 9, 11},
		"puts that don't happen":    {"", failing, 20, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			n, disk := openGated(t, Config{Limits: Limits{Quota: 10*valueBytes + valueBytes/2}, Compaction: Compaction{KeepAll: true}})
			put(t, n, "k", c.stored)
			disk.syncGate <- struct{}{}
			var clients sync.WaitGroup
			var accepted, refused atomic.Int64
			clients.Go(func() { do(t, n, large) })
			synctest.Wait()
			for range 20 {
				clients.Go(func() {
					if _, err := n.Do(t.Context(), c.then); err == nil {
						accepted.Add(1)
					} else if errors.Is(err, kv.ErrNoSpace) {
						refused.Add(1)
					}
				})
			}

			synctest.Wait()
			<-disk.syncGate
			clients.Wait()
			if accepted.Load() != c.accepted || refused.Load() != c.refused {
				t.Errorf("%s: %d accepted and %d refused, want %d and %d", name, accepted.Load(), refused.Load(), c.accepted, c.refused)
			}
		})
	}
}
