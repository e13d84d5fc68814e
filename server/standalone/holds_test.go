package standalone

import (
	"iter"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// forEachPage reads the keys of putDocuments in pages at one revision, until it gets an empty page. It returns how many
// keys it has visited.
func forEachPage(t *testing.T, n *Node, r kv.RangeRequest, visit func(key string)) (visited int, err error) {
	for r.Span = kv.Prefix("doc/"); ; {
		response, err := n.Do(t.Context(), r)
		page, _ := response.(kv.RangeResponse)
		if len(page.KVs) == 0 {
			return visited, err
		}
		if r.Revision == 0 {
			r.Revision = page.Revision
		}

		for _, found := range page.KVs {
			visit(found.Key)
			visited++
			if r.Order == kv.SortDescend {
				r.End = found.Key
			} else {
				r.Key = found.Key + "\x00"
			}
		}
	}
}

func TestLoopsOverAllKeysFinish(t *testing.T) {
	const keys = 200
	remove := func(key string) []kv.Request { return []kv.Request{kv.DeleteRangeRequest{Key: key}} }
	write := func(values ...string) func(string) []kv.Request {
		return func(key string) (puts []kv.Request) {
			for _, value := range values {
				puts = append(puts, kv.PutRequest{Key: key, Value: value})
			}
			return puts
		}
	}
	rename := func(key string) []kv.Request { return append(write(document)("new/"+key), remove(key)...) }

	for name, c := range map[string]struct {
		writes func(key string) []kv.Request
		read   kv.RangeRequest
		config Config
		pause  time.Duration
	}{
		"delete":              {writes: remove, read: kv.RangeRequest{Limit: 7}},
		"delete backward":     {writes: remove, read: kv.RangeRequest{Limit: 7, Order: kv.SortDescend}},
		"delete in two pages": {writes: remove, read: kv.RangeRequest{Limit: keys - 1}},
		"delete slowly":       {writes: remove, read: kv.RangeRequest{Limit: 199, Revision: 401}, pause: time.Second},
		"delete beyond the timer": {
			writes: remove, read: kv.RangeRequest{Limit: 1}, pause: 4 * time.Second,
			config: Config{Compaction: Compaction{Revisions: 1}},
		},
		"rename":            {writes: rename, read: kv.RangeRequest{Limit: 7}},
		"shrink":            {writes: write(""), read: kv.RangeRequest{Limit: 7}},
		"write three times": {writes: write(document, document, document), read: kv.RangeRequest{Limit: 7}},
		"nearly fill the quota": {
			writes: write(document), read: kv.RangeRequest{Limit: 7}, config: Config{Limits: Limits{Quota: 41_000_000}},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, c.config)
			putDocuments(t, n, keys, 0)
			putDocuments(t, n, keys, 0) // the loop begins with history

			visited, err := forEachPage(t, n, c.read, func(key string) {
				for _, request := range c.writes(key) {
					mustDo(t, n, request)
				}
				time.Sleep(c.pause)
			})
			if visited != keys || err != nil {
				t.Errorf("%s: the loop has ended after %d keys, with the error %v", name, visited, err)
			}

			time.Sleep(shortHold + 2*idleCheckDelay)
			current := int64(0)
			for _, found := range mustDo(t, n, kv.RangeRequest{Span: kv.Prefix("")}).(kv.RangeResponse).KVs {
				current += int64(len(found.Value))
			}
			if size := n.Status().Size; size > current+historyBudget(current) {
				t.Errorf("%s: the store has %d bytes after the loop", name, size)
			}
		})
	}
}

// Other readers look at newer revisions meanwhile, which must not end the hold of the loop.
func TestLoopWithoutPagesFinishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{})
		putDocuments(t, n, 200, 0)
		list := mustDo(t, n, kv.RangeRequest{Span: kv.Prefix("doc/"), KeysOnly: true}).(kv.RangeResponse)
		for _, found := range list.KVs {
			mustDo(t, n, kv.RangeRequest{Key: found.Key, Revision: list.Revision})
			mustDo(t, n, kv.DeleteRangeRequest{Key: found.Key})
			mustDo(t, n, kv.RangeRequest{Key: "other", Revision: n.Status().Revision})
			time.Sleep(time.Second)
		}
	})
}

func TestFirstPageIsHeldBesideOtherReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{})
		putDocuments(t, n, 200, 0)
		visited, err := forEachPage(t, n, kv.RangeRequest{Limit: 199}, func(key string) {
			mustDo(t, n, kv.DeleteRangeRequest{Key: key})
			mustDo(t, n, kv.RangeRequest{Span: kv.Prefix("doc/"), Limit: 1})
			time.Sleep(20 * time.Millisecond)
		})
		if visited != 200 || err != nil {
			t.Errorf("the loop has ended after %d keys, with the error %v", visited, err)
		}
	})
}

// With etcd's schedule, no write compacts before the quota is reached. So the timer must limit what readers hold back.
func TestTimerLimitsReaders(t *testing.T) {
	for name, stall := range map[string]func(*testing.T, *Node){
		"watch": func(t *testing.T, n *Node) {
			next, stop := iter.Pull2(n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix(""), Start: 2}))
			t.Cleanup(stop)
			if _, err, _ := next(); err != nil {
				t.Fatal(err)
			}
		},
		"read": func(t *testing.T, n *Node) {
			go func() {
				for err := error(nil); err == nil; time.Sleep(time.Second) {
					_, err = n.Do(t.Context(), kv.RangeRequest{Key: "doc", Revision: 2})
				}
			}()
			t.Cleanup(func() { time.Sleep(2 * time.Second) })
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Compaction: Compaction{Revisions: 1}, EtcdSchedule: true})
			put(t, n, "doc", "")
			stall(t, n)
			for n.Status().Size < 2*maxReaderBytes {
				put(t, n, "doc", document)
			}

			time.Sleep(301 * time.Second)
			if size := n.Status().Size; size > maxReaderBytes {
				t.Errorf("%s: the store has %d bytes after the timer's compaction", name, size)
			}
		})
	}
}

// A reader takes one page, and does not come back. A document is then overwritten until the revision is gone.
func TestHoldsAreLimitedInBytes(t *testing.T) {
	for name, c := range map[string]struct {
		revision        kv.Revision
		quota, maxBytes int64
	}{
		"a first page":  {maxBytes: minHistoryBytes},
		"a later page":  {revision: 3, maxBytes: minHistoryBytes + maxReaderBytes},
		"a small quota": {revision: 3, quota: 20 << 20, maxBytes: 20 << 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{Limits: Limits{Quota: c.quota}})
			putDocuments(t, n, 2, 0)
			mustDo(t, n, kv.RangeRequest{Span: kv.Prefix(""), Limit: 1, Revision: c.revision})

			size := int64(0)
			for n.Status().Compacted <= 3 && size < 2*c.maxBytes {
				size = n.Status().Size
				put(t, n, "doc", document)
			}
			if size < c.maxBytes*7/8 || size > c.maxBytes*9/8 {
				t.Errorf("%s: the store has grown to %d bytes, want about %d", name, size, c.maxBytes)
			}
		})
	}
}

func TestHoldsEnd(t *testing.T) {
	for name, end := range map[string]func(*Node){
		"released":  func(n *Node) { n.Release(1) },
		"abandoned": func(*Node) { time.Sleep(time.Minute) },
	} {
		synctest.Test(t, func(t *testing.T) {
			n := open(t, Config{})
			putDocuments(t, n, 100, 0)
			n.Hold(1, 0)
			mustDo(t, n, kv.DeleteRangeRequest{Span: kv.Prefix("")})

			time.Sleep(longHold - time.Minute)
			if compacted := n.Status().Compacted; compacted > 101 {
				t.Errorf("%s: the held revision is gone after a compaction at %d", name, compacted)
			}
			end(n)
			time.Sleep(2 * idleCheckDelay)
			if size := n.Status().Size; size > minHistoryBytes {
				t.Errorf("%s: the store still has %d bytes", name, size)
			}
		})
	}
}

func TestHoldCoversTheHistoryThatItFinds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := open(t, Config{Limits: Limits{Quota: -1}})
		putDocuments(t, n, (maxReaderBytes+2*minHistoryBytes)/len(document), 0)
		revision := n.Status().Revision
		mustDo(t, n, kv.CompactRequest{Revision: revision})
		n.Hold(1, 0)
		mustDo(t, n, kv.DeleteRangeRequest{Span: kv.Prefix("")})

		// The second reader arrives when the store is empty, and asks for a revision that is already gone.
		n.Hold(2, 1)
		n.Release(1)
		put(t, n, "k", "v")
		if compacted := n.Status().Compacted; compacted != revision {
			t.Errorf("the store was compacted at %d, want revision %d to be held", compacted, revision)
		}

		n.Release(2)
		put(t, n, "k", "v")
		if compacted := n.Status().Compacted; compacted == revision {
			t.Errorf("revision %d is still there after its hold was released", revision)
		}
	})
}
