package kvcheck

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Watch events reveal the order of forty writes with an unknown outcome, which no response shows.
func TestWatchedEventsFillGaps(t *testing.T) {
	var h linearize.History
	var watched []kv.Event
	for i := range 40 {
		key := string(rune('a' + i%26))
		h = append(h, kvtest.Unknown(1, int64(i), kvtest.Put(key, string(rune('A'+i)))))
	}

	s := spec.New(spec.Options{Journal: true})
	for _, op := range slices.Backward(h) {
		s.ClearJournal()
		if err := s.Apply(op.Request); err != nil {
			t.Fatal(err)
		}
		watched = append(watched, s.EventsSince(0)...)
	}

	h = append(h, kvtest.Completed(2, 50, 51, kvtest.Delete("a", ""), kvtest.Deleted(42, 1)))
	v := Check(h, linearize.Options{WatchEvents: watched, Steps: 200})
	if v.Result != linearize.Linearizable || v.Order[0] != 39 || v.Order[39] != 0 {
		t.Error(v, v.Order)
	}

	// An event that no request explains fits no order.
	watched[3].KV.Value = "?"
	if v := Check(h, linearize.Options{WatchEvents: watched}); v.Result != linearize.Violation {
		t.Error(v)
	}
}

// A linearizable history stays linearizable when the watch events of its linearization are added.
func TestWatchedEventsChangeNoVerdict(t *testing.T) {
	for f := range kvtest.NumFaults {
		for seed := range uint64(300) {
			choose := kvtest.Seeded(seed<<8 | uint64(f))
			h := kvtest.Generate(choose, kvtest.Params{
				Operations:     1 + choose(12),
				Clients:        1 + choose(4),
				Keys:           1 + choose(3),
				UnknownPercent: 15 * choose(3),
				Fault:          f,
			})

			v := Check(h, linearize.Options{})
			if v.Result != linearize.Linearizable {
				continue
			}

			s := spec.New(spec.Options{Journal: true})
			var watched []kv.Event
			for _, i := range v.Order {
				s.ClearJournal()
				if s.Apply(h[i].Request) == nil {
					watched = append(watched, s.EventsSince(0)...)
				}
			}
			if w := Check(h, linearize.Options{WatchEvents: watched}); w.Result != linearize.Linearizable {
				t.Fatalf("%v, seed %d: %v\n%s", f, seed, w, kvtest.Format(h))
			}
		}
	}
}

// Watch events can be ahead of all responses, and a transaction can both put and delete, even the same key.
func TestUnusualEvidence(t *testing.T) {
	put, deleteAll := kvtest.Put("a", ""), kvtest.Delete("a", "\x00")
	created := func(r kv.Revision) kv.Event {
		return kv.Event{KV: kv.KeyValue{Key: "a", CreateRevision: r, ModRevision: r, Version: 1}}
	}

	deleted := func(r kv.Revision) kv.Event {
		return kv.Event{Kind: kv.EventDelete, KV: kv.KeyValue{Key: "a", ModRevision: r}}
	}
	for name, test := range map[string]struct {
		second kv.Request
		events []kv.Event
		read   kv.Response
	}{
		"deleted after the last response": {kvtest.Delete("a", ""), []kv.Event{deleted(3)}, kvtest.Found(2, "a", "", 2, 1)},
		"recreated":                       {kvtest.Txn(deleteAll, put), nil, kvtest.Found(3, "a", "", 3, 1)},
		"recreated, with events":          {kvtest.Txn(deleteAll, put), []kv.Event{deleted(3), created(3)}, kvtest.Found(3, "a", "", 3, 1)},
		"one key deleted, another put": {kvtest.Txn(kvtest.Delete("a", ""), kvtest.Put("b", "")), []kv.Event{
			deleted(3), {KV: kv.KeyValue{Key: "b", CreateRevision: 3, ModRevision: 3, Version: 1}},
		}, kvtest.NotFound(3)},
		"put and deleted": {kvtest.Txn(put, deleteAll), []kv.Event{created(2), deleted(2)}, kvtest.NotFound(2)},
	} {
		h := linearize.History{kvtest.Unknown(1, 1, put), kvtest.Unknown(2, 1, test.second), kvtest.Completed(3, 2, 3, kvtest.Get("a"), test.read)}
		if v := Check(h, linearize.Options{WatchEvents: test.events}); v.Result != linearize.Linearizable {
			t.Errorf("%s: %v", name, v)
		}
	}
}
