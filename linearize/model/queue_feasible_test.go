package model_test

import (
	"math/rand/v2"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// workQueue returns a correct history of n overlapping operations on a queue that holds about backlog distinct jobs,
// along with the positions of its dequeues.
func workQueue(n, backlog int) (h []history.Entry, dequeues []int) {
	r := rand.New(rand.NewPCG(1, 2))
	var jobs []int64
	for i := range n {
		moment := int64(10 * (i + 3))
		e := history.Entry{Line: i + 1}
		e.Client, e.Outcome = i, linearize.Completed
		e.Call, e.Return = moment-r.Int64N(20), moment+r.Int64N(20)

		if len(jobs) < backlog || r.IntN(5) < 2 {
			e.F, e.Value = "enqueue", int64(i)
			jobs = append(jobs, int64(i))
		} else {
			e.F, e.Result = "dequeue", jobs[0]
			jobs = jobs[1:]
			dequeues = append(dequeues, i)
		}
		h = append(h, e)
	}
	return h, dequeues
}

func TestConcurrentQueueGetsAVerdict(t *testing.T) {
	for _, c := range []struct {
		name    string
		backlog int
		corrupt func(first, later *history.Entry)
		want    linearize.Result
	}{
		{"correct", 200, func(_, _ *history.Entry) {}, linearize.Linearizable},
		{"delivered twice", 200, func(a, b *history.Entry) { b.Result = a.Result }, linearize.Violation},
		{"reordered", 10, func(a, b *history.Entry) { a.Result, b.Result = b.Result, a.Result }, linearize.Violation},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, dequeues := workQueue(3000, c.backlog)
			c.corrupt(&h[dequeues[1000]], &h[dequeues[1008]])
			if v := checkQueue(t, h); v.Result != c.want {
				t.Errorf("got %v, want %v", v, c.want)
			}
		})
	}
}

// Dequeues with equal timestamps can take effect in either order, so they rule out no order of the enqueues.
func TestQueueWithACoarseClock(t *testing.T) {
	h, _ := workQueue(100, 3)
	for i := range h {
		h[i].Call, h[i].Return = h[i].Call/50, h[i].Return/50
	}
	if v := checkQueue(t, h); v.Result != linearize.Linearizable {
		t.Errorf("got %v", v)
	}
}

func checkQueue(t *testing.T, h []history.Entry) linearize.Verdict {
	t.Helper()
	m, _ := model.Find("queue")
	prepared, err := m.Prepare(h, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return prepared.Check(linearize.Options{})
}
