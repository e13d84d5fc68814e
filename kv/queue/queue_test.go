package queue_test

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
)

func TestKeyAndHead(t *testing.T) {
	if key := queue.NewWaiter("printer", 0x2a).Key; key != "printer/2a" {
		t.Errorf("the key is %q", key)
	}
	if head := queue.Head("printer").String(); head != "get --prefix printer/ --limit=1 --order=ASCEND --sort-by=CREATE" {
		t.Errorf("the request for the head is %q", head)
	}
}

func TestJoined(t *testing.T) {
	createdAt := func(r kv.Revision) kv.Response { return kv.RangeResponse{KVs: []kv.KeyValue{{CreateRevision: r}}} }
	for _, c := range []struct {
		own, head   kv.Response
		wantCreated kv.Revision
		wantFirst   bool
	}{
		{kv.PutResponse{}, createdAt(9), 9, true},
		{kv.PutResponse{}, createdAt(3), 9, false},
		{createdAt(3), createdAt(3), 3, true},
		{createdAt(5), createdAt(3), 5, false},
	} {
		_, isNew := c.own.(kv.PutResponse)
		w := queue.NewWaiter("q", 1)
		existing := w.Joined(kv.TxnResponse{
			Revision: 9, Succeeded: isNew, Responses: []kv.Response{c.own, c.head},
		})
		if w.Created != c.wantCreated || w.First != c.wantFirst || w.Enqueued != 9 || (existing == nil) != isNew {
			t.Errorf("%+v: got %+v and %v", c, w, existing)
		}
	}
}
