package raftsim_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Worker is a workload that takes jobs: it reads the number of the next job, and writes the
// following number. With Careless it has a bug: it does not compare, so that two workers can
// take the same job.
type Worker struct {
	Careless bool
	Jobs     int
	taken    int
}

// Next implements raftsim.Workload.
func (k *Worker) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil {
		if next, ok := t.Last.Response.(kv.RangeResponse); ok {
			return k.take(next.KVs), true
		}
	}
	return kv.RangeRequest{Key: "next"}, k.taken < k.Jobs
}

// take takes the next job.
func (k *Worker) take(next []kv.KeyValue) kv.Request {
	k.taken++
	job := 0
	compare := kv.Compare{Key: "next", Target: kv.TargetMod}
	if len(next) > 0 {
		_, _ = fmt.Sscan(next[0].Value, &job)
		compare.Number = int64(next[0].ModRevision)
	}
	txn := kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "next", Value: fmt.Sprint(job + 1)}}}
	if !k.Careless {
		txn.Compare = []kv.Compare{compare}
	}
	return txn
}

// Clone implements raftsim.Workload.
func (k *Worker) Clone() raftsim.Workload {
	c := *k
	return &c
}

// Invariant implements raftsim.CheckedWorkload: no job is taken twice.
func (k *Worker) Invariant() raftsim.Invariant {
	taken := map[string]bool{}
	return raftsim.Invariant{Name: "JobIsTakenOnce", Observe: func(r kv.Request, response kv.Response) string {
		if txn, ok := response.(kv.TxnResponse); !ok || !txn.Succeeded {
			return ""
		}
		next := r.(kv.TxnRequest).Success[0].(kv.PutRequest).Value
		if taken[next] {
			return "takes the job before " + next + ", which is taken"
		}
		taken[next] = true
		return ""
	}}
}

// A workload's invariant is checked with the run. Here the history is linearizable, but a job
// is taken twice.
func ExampleInvariant() {
	for _, careless := range []bool{false, true} {
		config := raftsim.DefaultConfig(3)
		for _, name := range []string{"ann", "bob"} {
			config.Clients = append(config.Clients, raftsim.Client{
				Name: name, Timeout: unit.Second, Workload: &Worker{Careless: careless, Jobs: 20},
			})
		}
		w, err := raftsim.New(config)
		must(err)
		w.RunUntil(10 * unit.Second)
		v := check.Run(w)
		fmt.Println(v.Store.Result == linearize.Linearizable, v)
	}
	// Output:
	// true linearizable (80 operations)
	// true violation (80 operations): JobIsTakenOnce: violated (4 checked): operation 3 of ann takes the job before 1, which is taken
}
