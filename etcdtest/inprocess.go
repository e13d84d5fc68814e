package etcdtest

import (
	"context"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// runInThisProcess runs the seeds without child processes.
func (r *runner) runInThisProcess() {
	r.runSuite(gotest.Workers(), false, func(t *testing.T, seed uint64) {
		if !r.runHere(t, task{Seed: seed}, r.suite.Add) {
			r.suite.Stop()
		}
	})
}

// aimInThisProcess runs the aimed faults without child processes, one at a time, until one fails.
func (r *runner) aimInThisProcess() {
	var running sync.Mutex
	r.aimFaults(func(parent *testing.T, own task) *result {
		running.Lock()
		defer running.Unlock()
		return r.runAimedHere(parent, own)
	})
}

// runAimedHere runs an aimed task as a subtest of parent, and returns its result. An undecided run fails parent. If
// parent has failed already, or go test -run excludes the subtest, nothing runs, and the verdict is NotRun.
func (r *runner) runAimedHere(parent *testing.T, own task) *result {
	notRun := newResult(own)
	if parent.Failed() {
		return notRun
	}

	// runHere passes the result to a callback, because a failing test may end with t.FailNow.
	x := notRun
	setResult := func(ended *result) { x = ended }
	parent.Run("run", func(t *testing.T) { r.runHere(t, own, setResult) })

	if x.Verdict == seedtest.Undecided {
		parent.Error("etcdtest: there is no verdict: " + x.Reason)
	}
	return x
}

// runHere runs a task, and calls add with its result. It returns false if it had to abandon the run.
func (r *runner) runHere(t *testing.T, own task, add func(*result)) bool {
	text := runOrAbandon(func(abandon func(string)) {
		runInBubble(t, func(t *testing.T) { r.runInOwnBubble(t, own, add, abandon) })
	})
	if text != "" {
		add(interruptedResult(own, stop{undecided, text}))
		t.Fail()
	}
	return text == ""
}

func (r *runner) runInOwnBubble(t *testing.T, own task, add func(*result), abandon func(string)) {
	s := r.settings
	s.applyTask(&own)
	skipToStartDate()
	cluster := startCluster(t, &s, inject.Config{})

	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(func() {
		cancel()
		x := &result{Result: cluster.result(), task: own, aimed: cluster.aimTrace()}
		x.warnings = cluster.hazardWarnings()
		add(x)
		if x.Verdict.IsFailure() && x.Reason != "" {
			t.Errorf("etcdtest: %s", x.Reason)
		}
		cluster.finish(gotest.Command(r.t.Name(), gotest.SeedFlag(own.Seed)))
	})

	go awaitHang(ctx, cluster, s.timeout, abandon)
	callTest(t, r.test, cluster)
}

// runOrAbandon waits for run and returns "". If run calls abandon, it leaves the bubble behind and returns the reason,
// so that the other tests of this process can continue. Nothing watches the clock, because a breakpoint would look like
// a stall.
func runOrAbandon(run func(abandon func(text string))) string {
	ended := make(chan string, 2)
	never := make(chan bool)
	go func() {
		defer func() { ended <- "" }() // also after t.FailNow
		run(func(text string) {
			ended <- text
			<-never // a channel from outside stops the clock
		})
	}()
	return <-ended
}
