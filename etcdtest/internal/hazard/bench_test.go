package hazard_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// longRuns holds one round of each program that BenchmarkFind repeats.
var longRuns = []struct {
	name  string
	round func(w *world, key string)
}{
	{"writes under a lock", func(w *world, _ string) {
		w.do(at(1, 10), claim("lock", 1))
		w.do(at(1, 12), put("n", "1"))
		w.do(at(1, 13), kv.Delete("lock"))
	}},
	{"claims of many goroutines", func(w *world, key string) {
		from := at(1, 10)
		from.Goroutine = len(w.Record().Facts)
		w.do(from, claim(key, 1))
		w.do(from, put("n", "1"))
	}},
	{"claims that are deleted by prefix", func(w *world, key string) {
		w.do(at(1, 10), claim(key+"owner", 1))
		w.do(at(1, 13), kv.DeleteRangeRequest{Span: kv.Prefix(key)})
	}},
	{"claims without a response", func(w *world, key string) {
		w.loseResponse(at(1, 10), claim(key, 1))
		w.renew(1)
	}},
	{"a watch for each prefix", func(w *world, key string) {
		w.do(at(1, 30), kv.RangeRequest{Span: kv.Prefix(key)})
		w.do(at(2, 40), put(key+"a", "1"))
		s := w.NewStream(false)
		s.Create(at(1, 31), watch.CreateRequest{Span: kv.Prefix(key)})
		s.Receive(watch.Response{Created: true, Revision: w.store.Store().Revision()})
	}},
	{"reads of many prefixes", func(w *world, key string) {
		if key == "tasks/0/" {
			w.watch(at(1, 31), 0)
		}
		w.do(at(2, 40), put("config/"+key+"a", "1"))
		w.do(at(1, 30), kv.RangeRequest{Span: kv.Prefix("config/" + key)})
	}},
}

// BenchmarkFind analyzes runs that come close to the limits of a Recorder, and runs of a tenth of that length.
func BenchmarkFind(b *testing.B) {
	for _, run := range longRuns {
		for _, rounds := range []int{300, 3000} {
			b.Run(fmt.Sprint(run.name, "/", rounds), func(b *testing.B) {
				w := newWorld()
				w.grant(1)
				for i := range rounds {
					run.round(w, fmt.Sprint("tasks/", i, "/"))
				}
				if w.Record().IsDropped {
					b.Fatal("the run is too long to be analyzed")
				}

				for b.Loop() {
					hazard.Find(w.Record())
				}
			})
		}
	}
}
