package queue_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/internal/kv/queue"
	"github.com/castaway-kv/castaway/kv"
)

func Example() {
	w := queue.NewWaiter("printer", 0x2a)
	fmt.Println(w.Key)
	fmt.Println(queue.Head("printer"))
	// Output:
	// printer/2a
	// get --prefix printer/ --limit=1 --order=ASCEND --sort-by=CREATE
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
			Header: kv.Header{Revision: 9}, Succeeded: isNew, Responses: []kv.Response{c.own, c.head},
		})
		if w.Created != c.wantCreated || w.First != c.wantFirst || w.Enqueued != 9 || (existing == nil) != isNew {
			t.Errorf("%+v: got %+v and %v", c, w, existing)
		}
	}
}
