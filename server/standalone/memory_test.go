package standalone

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// reachableBytes returns the size of the live heap.
func reachableBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // a sync.Pool keeps its contents for one more cycle
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// Once values are deleted and compacted, neither the Raft log nor a reused buffer keeps them in memory.
func TestDeletedValuesAreFreed(t *testing.T) {
	// A node may keep a few buffers for requests and WAL records.
	const totalBytes, maxKeptBytes = 100_000_000, 15_000_000
	for name, test := range map[string]struct {
		requests, keysPerRequest               int
		hasDir, isConcurrent, watches, reopens bool
	}{
		"in memory":        {requests: 100, keysPerRequest: 1},
		"in a directory":   {requests: 120, keysPerRequest: 1, hasDir: true},
		"one huge request": {requests: 1, keysPerRequest: 1, hasDir: true},
		"small rows":       {requests: 100, keysPerRequest: 100},
		"concurrent":       {requests: 140, keysPerRequest: 1, hasDir: true, isConcurrent: true},
		"watched":          {requests: 100, keysPerRequest: 1, watches: true},
		"reopened":         {requests: 100, keysPerRequest: 1, hasDir: true, reopens: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				before := reachableBytes()
				config := Config{NoSync: true, Limits: Limits{Limits: kv.Limits{RequestBytes: 2 * totalBytes}}}
				if test.hasDir {
					config.Dir = t.TempDir()
				}
				n := open(t, config)
				if test.watches {
					events := n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix("file/"), PrevKV: true})
					go events(func(Event, error) bool { return true })
				}
				do := func(r kv.Request) {
					if _, err := n.Do(t.Context(), r); err != nil {
						t.Error(err)
					}
				}

				var writers sync.WaitGroup
				for i := range test.requests {
					var txn kv.TxnRequest
					for j := range test.keysPerRequest {
						value := strings.Repeat("x", totalBytes/test.requests/test.keysPerRequest)
						txn.Success = append(txn.Success, kv.PutRequest{Key: fmt.Sprint("file/", i, "/", j), Value: value})
					}
					writers.Go(func() { do(txn) })
					if !test.isConcurrent {
						writers.Wait()
					}
				}
				writers.Wait()

				if test.reopens {
					if err := n.Close(); err != nil {
						t.Fatal(err)
					}
					before = reachableBytes() // the test's cleanup still refers to the closed node
					n = open(t, config)
				}
				do(kv.DeleteRangeRequest{Span: kv.Prefix("file/")})
				synctest.Wait()
				do(kv.CompactRequest{Revision: n.Status().Revision})
				synctest.Wait()
				if kept := reachableBytes() - before; kept > maxKeptBytes {
					t.Errorf("%d bytes are still in memory", kept)
				}
			})
		})
	}
}
