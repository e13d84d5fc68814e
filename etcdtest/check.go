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

// Check fails the test if, in the run so far:
//   - the history of the program's calls is not linearizable;
//   - a client has accessed a [Lock] after losing it; or
//   - the cluster itself has violated a guarantee.
func (c *Cluster) Check() {
	c.t.Helper()
	if err := c.findViolation(); err != nil {
		c.t.Errorf("etcdtest: %v", err)
	}
}

// findViolation returns an error if a Lock was used with a stale token, the cluster violated a guarantee, or the
// program's history is not shown to be linearizable.
func (c *Cluster) findViolation() error {
	if err := c.firstLockViolation(); err != nil {
		return err
	}
	history := c.recorder.snapshot()
	options, err := linearize.Options{}, error(nil)
	c.sim.Observe(func(w *raftsim.World) {
		options.Applied = w.Record().AppliedLog()
		if v := check.Run(w); v.Result != linearize.Linearizable && w.Excuse() == "" {
			err = errors.New(v.Reason())
		}
	})
	if err != nil {
		return fmt.Errorf("the cluster violated a guarantee: %w", err)
	}
	c.renumberOps(options.Applied, len(history))
	if v := kvcheck.Check(history, options); v.Result != linearize.Linearizable {
		return fmt.Errorf("the program's history: %v: %s", v.Result, v.Reason)
	}
	return nil
}

// renumberOps rewrites the operation numbers in appliedLog from the simulator's numbering to indexes into the tested
// program's history, which has historyLen operations. Entries that the program did not request get -1.
func (c *Cluster) renumberOps(appliedLog []linearize.AppliedEntry, historyLen int) {
	calls := map[int]int{}
	for i := range historyLen {
		if op, ok := c.sim.OpForCall(strconv.Itoa(i)); ok {
			calls[op] = i
		}
	}
	for i := range appliedLog {
		if call, ok := calls[appliedLog[i].Op]; ok {
			appliedLog[i].Op = call
		} else {
			appliedLog[i].Op = -1
		}
	}
}

// Hash returns a hash of everything that has happened in the cluster. In a bubble of testing/synctest, the same test
// has the same hash each time, unless the program itself behaves differently.
func (c *Cluster) Hash() (hash uint64) {
	c.sim.Observe(func(w *raftsim.World) { hash = w.Hash() })
	return hash
}
