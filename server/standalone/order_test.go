package standalone

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Writes keep the order in which they were started, although a slow disk holds back only the large ones.
func TestStartedWritesKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openGated(t, Config{})
		disk.syncGate <- struct{}{}
		const writes = 2*maxUnsyncedBytes>>20 + 4
		values := []string{strings.Repeat("v", 1<<20), "small"}
		started := make(chan Started, writes)
		go func() {
			for i := range writes {
				started <- n.Start(t.Context(), kv.PutRequest{Key: "k", Value: values[i%2]})
			}
		}()

		synctest.Wait()
		if len(started) < 2 || len(started) == writes {
			t.Errorf("%d of %d writes have started before the first sync, want several", len(started), writes)
		}

		<-disk.syncGate
		for i := range writes {
			response, err := n.Finish(t.Context(), <-started)
			if put, _ := response.(kv.PutResponse); err != nil || put.Revision != kv.Revision(i+2) {
				t.Errorf("write %d has revision %d, want %d; error: %v", i, put.Revision, i+2, err)
			}
		}
	})
}

func TestFinishReturnsTheErrorOfStart(t *testing.T) {
	n := open(t, Config{})
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	check := func(ctx context.Context, request kv.Request, want error) {
		t.Helper()
		if _, err := n.Finish(t.Context(), n.Start(ctx, request)); !errors.Is(err, want) {
			t.Errorf("%+v has the error %v, want %v", request, err, want)
		}
	}

	check(t.Context(), kv.PutRequest{Key: "k"}, nil)
	check(t.Context(), kv.RangeRequest{Span: kv.Prefix("k")}, nil)
	check(t.Context(), kv.PutRequest{}, kv.ErrEmptyKey)
	check(canceled, kv.PutRequest{Key: "k"}, context.Canceled)
	_ = n.Close()
	check(t.Context(), kv.PutRequest{Key: "k"}, ErrStopped)
}

// Behind the alarm, the put would fail. So it waits, and disarms that.
func TestNoWriteEntersBehindAnAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, disk := openGated(t, Config{})
		disk.syncGate <- struct{}{}
		n.locked(func() { n.endSnapshot(nil, files.ErrAborted) })
		time.AfterFunc(time.Millisecond, func() { <-disk.syncGate })

		put(t, n, "k", "")
	})
}

// countingStorage is a gatedStorage that counts how often each append contains the word "counted".
type countingStorage struct {
	gatedStorage
	counts []int
}

func (s *countingStorage) Append(records []wal.Encoded) error {
	count := 0
	for _, r := range records {
		count += bytes.Count(r.Data, []byte("counted"))
	}
	s.counts = append(s.counts, count)
	return nil
}

// Mark waits at the same gate as Sync.
func (s *countingStorage) Mark(files.Marker) error { return s.Sync() }

// With one thread, writes that arrive before a job has begun join it. Each is still written exactly once.
func TestLaterRecordsShareASync(t *testing.T) {
	for wasm, want := range map[bool][]int{false: {1, 2}, true: {3}} {
		synctest.Test(t, func(t *testing.T) {
			disk := &countingStorage{syncGate: make(chan struct{}, 1)}
			n := open(t, Config{wasm: wasm, open: func(string) (storage, error) { return disk, nil }})
			synctest.Wait()
			disk.counts = nil
			disk.syncGate <- struct{}{}
			synctest.Sleep(syncMarkerDelay) // the storage goroutine now waits in Mark
			var clients sync.WaitGroup
			for _, key := range []string{"a", "b", "c"} {
				clients.Go(func() { put(t, n, key, "counted") })
			}

			synctest.Wait()
			if len(disk.counts) > 0 {
				t.Error("a job has begun before all writes have arrived")
			}
			<-disk.syncGate
			clients.Wait()
			synctest.Wait()
			if !slices.Equal(disk.counts, want) {
				t.Errorf("wasm: %t: the appends have %v writes, want %v", wasm, disk.counts, want)
			}
		})
	}
}
