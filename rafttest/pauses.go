package rafttest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// beforeLock is called by a goroutine of n that is about to take a substituted mutex.
func (n *Node) beforeLock() {
	n.cluster.locked.Store(true)
	if n.lockCount.Add(1)%10_000 == 0 { // a loop may spin until the clock moves, as a real one soon does
		time.Sleep(time.Microsecond)
	}
	n.pause(faults.Pauses)
}

// pause may delay the calling goroutine of n, if the run has a fault with the given action.
func (n *Node) pause(action faults.Action) {
	c := n.cluster
	schedule := c.schedule.Load()
	if schedule == nil || c.now() >= schedule.End {
		return
	}
	c.mu.Lock()
	running := n.raft != nil && !n.crashed
	c.mu.Unlock()
	p := schedule.Choose(c.now(), n.id, action)
	if p.For > 0 && running && (!n.savesInTwoSteps || !strings.Contains(p.Line, "(*Persister).")) {
		c.post(n.id, func() {
			if !slices.ContainsFunc(c.recorder.faults, func(f trace.Fault) bool { return f.Text == p.Fault.Text }) {
				c.recorder.addFault(p.Fault)
			}
			text := fmt.Sprintf("pauses until %.4f s at %s", (c.now() + p.For).Seconds(), p.Line)
			c.record(trace.Event{Kind: trace.Paused, Member: n.id, Peer: -1, RPC: p.Fault.Number, Text: text})
			c.checker.Paused(n.id, c.now()+p.For)
			c.pauseEnds[c.now()+p.For] = trace.Step{At: c.now(), Member: n.id, Kind: trace.Paused, Text: text}
		})
		time.Sleep(p.For)
	}
}

// explainLocks adds what locks contribute to f, with which the run ends: a pause that ends at this very moment, or a
// lock that a running member has not released for seconds. A deadlock fails even a run in which the others progress.
func (c *cluster) explainLocks(f *trace.Finding) *trace.Finding {
	if step, ok := c.pauseEnds[c.now()]; ok && f != nil {
		f.Steps = append(f.Steps, step)
	}
	waits := slices.DeleteFunc(locks.Stuck(5*time.Second), func(w locks.Wait) bool {
		running := func(m *member) bool { return m.node != nil && m.node.goroutines == w.Waiter.Member }
		return !slices.ContainsFunc(c.members, running)
	})
	if len(waits) > 0 && (f == nil || f.Property == "Liveness") {
		all, _ := goruntime.Goroutines() // Deadlock can do without
		if found, certain := failure.Deadlock(all, waits); certain || f != nil && found != nil {
			return found
		}
	}
	return f
}

// isReportable reports whether f is a violation or a reliable warning. The model of Figure 2 assumes that handlers
// take no time, so after a pause a deviation is only a lead for the search.
func (c *cluster) isReportable(f *trace.Finding) bool {
	return f != nil && (!f.DeviationOnly || len(c.pauseEnds) == 0)
}
