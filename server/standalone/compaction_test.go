package standalone

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

var document = strings.Repeat("x", 100_000)

func TestShortRunsCanWriteForever(t *testing.T) {
	for _, c := range []Compaction{{}, {Revisions: 10}, {Age: time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			config := Config{Dir: t.TempDir(), NoSync: true, Limits: Limits{Quota: 2 << 20}, Compaction: c}
			for range 15 {
				n := open(t, config)
				for range 4 {
					put(t, n, "doc", document)
				}
				if s := n.Status(); c != (Compaction{}) && s.Compacted > max(0, s.Revision-10) {
					t.Errorf("%+v: only revisions %d to %d are kept", c, s.Compacted, s.Revision)
				}
				_ = n.Close()
				time.Sleep(25 * time.Minute)
			}
		})
	}
}

func TestRetainedHistoryIsKept(t *testing.T) {
	for _, c := range []Compaction{{KeepAll: true}, {Revisions: 100}, {Age: time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Limits: Limits{Quota: 1 << 20}, Compaction: c})
			var err error
			for range 20 {
				_, err = n.Do(t.Context(), kv.PutRequest{Key: "doc", Value: document})
			}
			if s := n.Status(); !errors.Is(err, kv.ErrNoSpace) || s.Compacted > 0 {
				t.Errorf("%+v: the error is %v, and the status %+v", c, err, s)
			}

			time.Sleep(2 * time.Hour)
			if _, err := n.Do(t.Context(), kv.PutRequest{Key: "doc", Value: document}); (err == nil) != (c.Age > 0) {
				t.Errorf("%+v: two hours later, the error is %v", c, err)
			}
		})
	}
}

// One writer keeps raising the alarm with a value that can never fit.
func TestHistoryFailsNoConcurrentWrite(t *testing.T) {
	n := open(t, Config{Limits: Limits{Quota: 500_000}})
	var writers sync.WaitGroup
	for _, copies := range []int{1, 1, 1, 1, 1, 1, 2, 6} {
		writers.Go(func() {
			request := kv.PutRequest{Key: "doc", Value: strings.Repeat(document, copies)}
			for range 50 {
				if _, err := n.Do(t.Context(), request); errors.Is(err, kv.ErrNoSpace) != (copies == 6) {
					t.Errorf("a put of %d documents has the error %v", copies, err)
				}
			}
		})
	}
	writers.Wait()
}

func TestHistoryIsLimitedByBytes(t *testing.T) {
	for _, c := range []Compaction{{}, {Revisions: 10}} {
		n := open(t, Config{Limits: Limits{Quota: -1}, Compaction: c})
		for range 25_000 {
			put(t, n, "k", "")
		}
		if s := n.Status(); s.Compacted > 0 {
			t.Errorf("%+v: a store of %d bytes is compacted at revision %d", c, s.Size, s.Compacted)
		}

		for range 200 {
			put(t, n, "doc", document)
		}
		if size := n.Status().Size; size < minHistoryBytes/2 || size > minHistoryBytes+2<<20 {
			t.Errorf("%+v: the store has %d bytes", c, size)
		}
	}
}

// putDocuments writes keys with the prefix "doc/" and values of 100 kB, and attaches them to a lease unless that is 0.
func putDocuments(t *testing.T, n *Node, count int, lease kv.LeaseID) {
	t.Helper()
	for i := range count {
		mustDo(t, n, kv.PutRequest{Key: fmt.Sprintf("doc/%04d", i), Value: document, Lease: lease})
	}
}

func mustDo(t *testing.T, n *Node, request kv.Request) kv.Response {
	t.Helper()
	response, err := n.Do(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func TestDeletedDataIsFreed(t *testing.T) {
	deleteAll := kv.DeleteRangeRequest{Span: kv.Prefix("doc/")}
	for name, remove := range map[string]func(*testing.T, *Node) *Node{
		"by the next write": func(t *testing.T, n *Node) *Node {
			mustDo(t, n, deleteAll)
			put(t, n, "k", "")
			return n
		},
		"without a write": func(t *testing.T, n *Node) *Node {
			mustDo(t, n, deleteAll)
			time.Sleep(2 * idleCheckDelay)
			return n
		},
		"after a lease has expired": func(_ *testing.T, n *Node) *Node {
			time.Sleep(10*time.Second + 2*idleCheckDelay)
			return n
		},
		"by the first write after a restart": func(t *testing.T, n *Node) *Node {
			mustDo(t, n, deleteAll)
			_ = n.Close()
			n = open(t, n.config)
			put(t, n, "k", "")
			return n
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Dir: t.TempDir(), NoSync: true})
			mustDo(t, n, kv.LeaseGrantRequest{ID: 1, TTL: 10})
			putDocuments(t, n, 200, 1)

			n = remove(t, n)
			synctest.Wait()
			if size, onDisk := n.Status().Size, bytesIn(n.config.Dir); max(size, onDisk) > minHistoryBytes {
				t.Errorf("%s: the store has %d bytes, and its directory %d", name, size, onDisk)
			}
		})
	}
}

// The history is far above the budget of other nodes, but etcd would still have it after the time isKept.
func TestEtcdSchedule(t *testing.T) {
	for c, after := range map[Compaction]struct{ isKept, isGone time.Duration }{
		{Revisions: 1}:        {299 * time.Second, 301 * time.Second},
		{Age: time.Minute}:    {125 * time.Second, 140 * time.Second},
		{Age: 10 * time.Hour}: {11 * time.Hour, 12 * time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Compaction: c, EtcdSchedule: true})
			for range 200 {
				put(t, n, "doc", document)
			}

			time.Sleep(after.isKept)
			put(t, n, "doc", document)
			if compacted := n.Status().Compacted; compacted > 0 {
				t.Errorf("%+v: the history is compacted at revision %d after %v", c, compacted, after.isKept)
			}
			time.Sleep(after.isGone - after.isKept)
			if size := n.Status().Size; size > 1<<20 {
				t.Errorf("%+v: the store has %d bytes after %v", c, size, after.isGone)
			}
		})
	}
}

func TestEtcdScheduleYieldsToQuota(t *testing.T) {
	n := open(t, Config{Limits: Limits{Quota: 2_100_000}, Compaction: Compaction{Revisions: 1}, EtcdSchedule: true})
	for i := range 100 {
		put(t, n, "doc", document)
		if s := n.Status(); (s.Compacted > 0) != (i >= 20) || len(s.Alarms) > 0 {
			t.Fatalf("after put %d, the status is %+v", i, s)
		}
	}
}

// The history must not grow until the disk has no room for the snapshot that would free it.
func TestEtcdScheduleYieldsToDisk(t *testing.T) {
	config := Config{Dir: t.TempDir(), NoSync: true, Compaction: Compaction{Revisions: 1}, EtcdSchedule: true}
	config.open = func(path string) (storage, error) {
		dir, err := files.OpenWith(path, files.Options{Disk: osdisk.Disk{}})
		return smallDisk{Dir: dir, path: path, capacity: 100 << 20}, err
	}

	var log logBuffer
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	n := open(t, config)
	value := strings.Repeat("v", 1<<20)
	for i := range 110 {
		put(t, n, fmt.Sprint(i%10), value)
		awaitIdle(t, n)
	}
	if log.contains("no space for a snapshot") {
		t.Error("a snapshot did not fit")
	}
}

// The loop over a watch falls behind by 20 MB, and gets all events if the quota has room for them.
func TestWatchHoldsBackHistory(t *testing.T) {
	for quota, want := range map[int64]error{0: nil, 8 << 20: kv.ErrCompacted} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Limits: Limits{Quota: quota}})
			next, stop := iter.Pull2(n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix("")}))
			defer stop()
			put(t, n, "doc", "")
			e, err, _ := next()
			for range 200 {
				put(t, n, "doc", document)
			}

			for version := int64(1); err == nil && version < 201; version++ {
				if e.KV.Version != version {
					t.Fatalf("got version %d, want %d", e.KV.Version, version)
				}
				e, err, _ = next()
			}
			if !errors.Is(err, want) {
				t.Errorf("with a quota of %d, the error is %v", quota, err)
			}
		})
	}
}

// A compaction waits a second for a stalled watch. It still happens if no writer waits that long.
func TestImpatientWritersGetSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{Limits: Limits{Quota: 2 << 20}})
		next, stop := iter.Pull2(n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix("")}))
		defer stop()
		put(t, n, "doc", "")
		_, _, _ = next() // the loop stalls after its first event

		failures := 0
		for range 100 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
			if _, err := n.Do(ctx, kv.PutRequest{Key: "doc", Value: document}); err != nil {
				failures++
			}
			cancel()
		}
		if failures > 5 {
			t.Errorf("%d of 100 puts have failed", failures)
		}
	})
}

// The health checks recover without a write, although there is nothing to compact.
func TestTimerDisarmsAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{Limits: Limits{Quota: 50_000}, Compaction: Compaction{Revisions: 100}, EtcdSchedule: true})
		_, err := n.Do(t.Context(), kv.PutRequest{Key: "doc", Value: document})
		if len(n.Status().Alarms) != 1 {
			t.Fatalf("no alarm after the error %v", err)
		}
		time.Sleep(6 * time.Minute)
		if alarms := n.Status().Alarms; len(alarms) > 0 {
			t.Errorf("the alarms are %v", alarms)
		}
	})
}

func TestInvalidCompaction(t *testing.T) {
	for _, c := range []Compaction{{Revisions: -1}, {Age: -1}, {Age: 1, Revisions: 1}, {Revisions: 1, KeepAll: true}} {
		if _, err := Open(Config{Compaction: c}); err == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
}
