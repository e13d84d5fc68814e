package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

func TestNextRevision(t *testing.T) {
	event := func(r kv.Revision) []kv.Event {
		return []kv.Event{{KV: kv.KeyValue{ModRevision: 2}}, {KV: kv.KeyValue{ModRevision: r}}}
	}
	for _, test := range []struct {
		next kv.Revision
		r    watch.Response
		want kv.Revision
	}{
		{0, watch.Response{Created: true, Revision: 7}, 8},
		{3, watch.Response{Created: true, Revision: 7}, 3},
		{3, watch.Response{Revision: 9, Events: event(5)}, 6},
		{3, watch.Response{Revision: 9, Events: event(5), Fragment: true}, 5},
		{6, watch.Response{Revision: 9}, 10},
		{20, watch.Response{Revision: 9}, 20},
		{6, watch.Response{Canceled: true, CompactRevision: 9}, 6},
		{6, watch.Response{Canceled: true, Revision: 9}, 6},
	} {
		if got := nextRevision(test.next, &test.r); got != test.want {
			t.Errorf("after %v, %d is next and not %d", test.r, got, test.want)
		}
	}
}
