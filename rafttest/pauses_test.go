package rafttest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lockingRaft takes a substituted mutex at two lines.
type lockingRaft struct {
	*mutex.Raft
	mu locks.Mutex
}

func (r *lockingRaft) Start(command any) (index, term int, leader bool) {
	r.first()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Raft.Start(command)
}

func (r *lockingRaft) first() {
	r.mu.Lock()
	defer r.mu.Unlock()
}

// A loop that sleeps until its deadline, and then waits for the clock to pass it, must not stall virtual time.
func TestSpinAtDeadline(t *testing.T) {
	start := Labrpc(func(peers []*labrpc.ClientEnd, me int, p *mutex.Persister, applyCh chan mutex.ApplyMsg) *mutex.Raft {
		r := &lockingRaft{Raft: mutex.Make(peers, me, p, applyCh)}
		for deadline := time.Now(); !time.Now().After(deadline); {
			r.first()
		}
		return r.Raft
	})
	if run, err := simulate(t, start, 0, faults.Plan{Members: 3}, func(*cluster) {}); err != nil || run.Finding != nil {
		t.Errorf("error %v, finding %v", err, run.Finding)
	}
}

// A fault pauses only at its own line, only until the faults end, and in the same way each time.
func TestPauses(t *testing.T) {
	start := Labrpc(func(peers []*labrpc.ClientEnd, me int, p *mutex.Persister, applyCh chan mutex.ApplyMsg) *lockingRaft {
		return &lockingRaft{Raft: mutex.Make(peers, me, p, applyCh)}
	})
	for group, function := range []string{"(*lockingRaft).first", "(*lockingRaft).Start"} {
		plan := faults.Plan{Members: 3, Faults: []faults.Fault{{Number: 1, Action: faults.Pauses, Strength: float64(group)}}}
		run, err := simulate(t, start, 0, plan, func(c *cluster) { c.mayPause = true })
		if err != nil || run.Finding != nil || len(run.Faults) != 1 || !strings.HasSuffix(run.Faults[0].Text, function) {
			t.Fatalf("error %v, finding %v, faults %v; want only pauses in %s", err, run.Finding, run.Faults, function)
		}

		if !slices.ContainsFunc(run.Events, func(e *trace.Event) bool { return e.Kind == trace.Paused }) {
			t.Errorf("no member was paused in %s", function)
		}

		ended := false
		for _, e := range run.Events {
			ended = ended || e.Kind == trace.AllFaultsEnded
			if e.Kind == trace.Paused && (ended || !strings.HasSuffix(e.Code[0], function)) {
				t.Errorf("at %v, member %d %s", e.At, e.Member, e.Code[0])
			}
		}
		if again, _ := simulate(t, start, 0, plan, func(c *cluster) { c.mayPause = true }); again.Hash != run.Hash {
			t.Errorf("the pauses in %s don't repeat", function)
		}
	}
}

// racingRaft starts goroutines that wake at the same instant, and records the order in which they get a lock.
type racingRaft struct {
	*mutex.Raft
	mu    locks.Mutex
	order *[]int
}

func (r *racingRaft) Start(command any) (index, term int, leader bool) {
	index, term, leader = r.Raft.Start(command)
	if !leader || index != 3 {
		return index, term, leader
	}

	for i := range 20 {
		go func() {
			time.Sleep(time.Millisecond)
			r.mu.Lock()
			defer r.mu.Unlock()
			*r.order = append(*r.order, i)
		}()
	}
	return index, term, leader
}

// Pauses must hit the same goroutines in whichever order Go runs them. It fires simultaneous timers in a random one.
func TestPausesIgnoreGoScheduler(t *testing.T) {
	var orders [2][]int
	for i := range orders {
		start := Labrpc(func(peers []*labrpc.ClientEnd, me int, p *mutex.Persister, applyCh chan mutex.ApplyMsg) *racingRaft {
			return &racingRaft{Raft: mutex.Make(peers, me, p, applyCh), order: &orders[i]}
		})
		plan := faults.Plan{Members: 3, Faults: []faults.Fault{{Number: 1, Action: faults.Pauses}}}
		if _, err := simulate(t, start, 0, plan, func(c *cluster) { c.mayPause = true }); err != nil {
			t.Fatal(err)
		}
	}

	if slices.IsSorted(orders[0]) || !slices.Equal(orders[0], orders[1]) {
		t.Errorf("want the same order twice, with some goroutines delayed; got %v", orders)
	}
}

// A loop that polls gets a warning and a verdict, and one that ends gets no warning.
func TestPolling(t *testing.T) {
	lock := func(times int) {
		for r := new(lockingRaft); times > 0; times-- {
			r.first()
		}
	}
	spin := func(times int) {
		for loop := new(locks.Loop); times > 0; loop.Next() {
			times--
		}
	}

	const forever = 1 << 30
	for name, test := range map[string]struct {
		work                    func(*Node)
		warnings                int
		isViolated, isUndecided bool
	}{
		"work":        {work: func(*Node) { lock(2000); spin(100_000) }},
		"mutex":       {work: func(*Node) { go func() { lock(forever) }() }, warnings: 1},
		"no mutex":    {work: func(*Node) { go func() { spin(forever) }() }, warnings: 1},
		"with a bug":  {work: func(n *Node) { spin(270_000); n.Apply(7, 1) }, warnings: 1, isViolated: true},
		"computation": {work: func(*Node) { spin(forever) }, warnings: 1, isUndecided: true},
		"stuck after a burst": {work: func(*Node) {
			for times := 10_010; ; times = 20 {
				lock(times)
				time.Sleep(time.Second)
			}
		}, warnings: 1, isViolated: true},
	} {
		start := func(n *Node) Raft {
			if n.ID() == 0 {
				test.work(n)
			}
			return Labrpc(mutex.Make)(n)
		}
		var c *cluster
		run, err := simulate(t, start, 0, faults.Plan{Members: 3}, func(made *cluster) { c = made })
		if err != nil || run.Finding.IsViolation() != test.isViolated || (c.undecided != "") != test.isUndecided {
			t.Errorf("%s: error %v, finding %v, undecided %q", name, err, run.Finding, c.undecided)
		}

		coverage := c.finalCoverage()
		if text, _ := coverage.Format(trace.Log); strings.Count(text, "Warning: pauses_test.go:") != test.warnings {
			t.Errorf("%s: want %d warnings:\n%s", name, test.warnings, text)
		}
	}
}
