package etcdtest

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// Check judges what the program has seen and done so far, and fails the test if something can't be right:
//   - the answers to its calls are not linearizable;
//   - a resource was touched by somebody who had lost its Lock;
//   - the cluster itself has broken a promise.
func (c *Cluster) Check() {
	c.t.Helper()
	if err := c.judge(); err != nil {
		c.t.Errorf("etcdtest: %v", err)
	}
}

func (c *Cluster) judge() error {
	if err := c.stale(); err != nil {
		return err
	}
	history := c.recorder.record()
	options, err := linearize.Options{}, error(nil)
	c.cluster.Look(func(w *raftsim.World) {
		options.Applied = w.Record().AppliedLog()
		if v := check.Run(w); v.Result != linearize.Linearizable && w.Excuse() == "" {
			err = errors.New(v.Reason())
		}
	})
	if err != nil {
		return fmt.Errorf("the cluster broke a promise: %w", err)
	}
	c.renumber(options.Applied, len(history))
	if v := kvcheck.Check(history, options); v.Result != linearize.Linearizable {
		return fmt.Errorf("what the program saw is %v: %s", v.Result, v.Reason)
	}
	return nil
}

// renumber gives the records of the log the numbers that their operations have in the program's history.
func (c *Cluster) renumber(log []linearize.AppliedEntry, operations int) {
	calls := map[int]int{}
	for i := range operations {
		if op, ok := c.cluster.Op(strconv.Itoa(i)); ok {
			calls[op] = i
		}
	}
	for i := range log {
		if call, ok := calls[log[i].Op]; ok {
			log[i].Op = call
		} else {
			log[i].Op = -1
		}
	}
}

// Hash returns a hash of everything that has happened in the cluster. In a bubble of testing/synctest, the same test has
// the same hash each time, unless the program itself behaves differently.
func (c *Cluster) Hash() (hash uint64) {
	c.cluster.Look(func(w *raftsim.World) { hash = w.Hash() })
	return hash
}
