package failure

import (
	"cmp"
	"runtime"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lockWait describes a goroutine that can't acquire a lock.
type lockWait struct {
	cause deadlockCause
	// holder and waiter are where these goroutines are blocked, and lockedAt is where the holder took the lock.
	holder, lockedAt, waiter goruntime.Frame
}

func (b lockWait) locations() []string { return locations(b.holder, b.lockedAt, b.waiter) }

// Deadlock explains why the goroutines in waits don't get their locks. all has every goroutine of the process, or none
// if their stacks can't be read. It returns nil if no holder is known. certain is true if the holders wait for each
// other or have exited.
func Deadlock(all []goruntime.Goroutine, waits []locks.Wait) (f *trace.Finding, certain bool) {
	goroutines := map[int]goruntime.Goroutine{}
	for _, g := range all {
		goroutines[g.ID] = g
	}
	graph := waitGraph{}
	for _, w := range waits {
		graph[w.Waiter.Goroutine] = w.Holder
	}
	delete(graph, 0) // unknown goroutines must not look like a single one that waits for itself

	var found []lockWait
	for _, w := range waits {
		if w.Holder == nil {
			continue
		}
		cycle := graph.inCycle(w.Waiter.Goroutine)
		if _, holderWaits := graph[w.Holder.Goroutine]; holderWaits && !cycle {
			continue // the cause is further down the chain
		}
		b := classify(w, cycle, goroutines)
		certain = certain || cycle || b.cause == notReleased
		found = append(found, b)
	}
	if len(found) == 0 {
		return nil, false
	}

	// The lowest cause is the most certain one. Locations break ties, so that the report is reproducible.
	return slices.MinFunc(found, func(a, b lockWait) int {
		return cmp.Or(cmp.Compare(a.cause, b.cause), slices.Compare(a.locations(), b.locations()))
	}).explain(), certain
}

// waitGraph maps each waiting goroutine to the holder of its lock, which is nil if it is unknown.
type waitGraph map[int]*locks.Call

// inCycle reports whether a goroutine waits, directly or through others, for itself.
func (g waitGraph) inCycle(goroutine int) bool {
	holder := g[goroutine]
	// The limit ends the walk in a cycle that goroutine is not part of.
	for steps := 0; holder != nil && steps < len(g); steps++ {
		if holder.Goroutine == goroutine {
			return true
		}
		holder = g[holder.Goroutine]
	}
	return false
}

// classify finds the cause of w, given whether it is part of a cycle, and all goroutines by their IDs.
func classify(w locks.Wait, cycle bool, goroutines map[int]goruntime.Goroutine) lockWait {
	waiter, readable := goroutines[w.Waiter.Goroutine]
	holder, alive := goroutines[w.Holder.Goroutine]
	atLock := stackOf(w.Holder.Stack)
	b := lockWait{holder: userFrame(atLock), lockedAt: userFrame(atLock), waiter: userFrame(stackOf(w.Waiter.Stack))}
	if alive {
		b.holder = userFrame(holder)
	}

	switch {
	case !readable || w.Holder.Goroutine == 0: // then the holder's absence does not mean that it has exited
		b.cause = unknownCause
	case !alive:
		b.cause = notReleased
	case !cycle:
		b.cause = blockedOn(holder, waiter)
	case inApply(holder) && !inApply(atLock):
		// The holder took the lock before it called Apply, and the state machine has called back.
		b.cause = heldDuringApply
	case holder.ID == waiter.ID:
		b.cause = takenTwice
	default:
		b.cause = lockOrderInversion
	}
	return b
}

// blockedOn returns what g does while it holds a lock that waiter wants.
func blockedOn(g, waiter goruntime.Goroutine) deadlockCause {
	callee := slices.IndexFunc(g.Frames, isUserCode) - 1 // what the code under test has called
	switch {
	case callee >= 0 && strings.HasSuffix(g.Frames[callee].Function, ").Call"):
		return heldDuringRPC
	case g.State == goruntime.OnSleep:
		return heldDuringSleep
	case g.State == goruntime.OnWaitGroup:
		return heldDuringWaitGroup
	case g.State == goruntime.OnSend && inApply(waiter):
		return heldDuringApply
	default:
		return heldDuringChannelOp
	}
}

// inApply reports whether g is in a call that the state machine made back into the Raft.
func inApply(g goruntime.Goroutine) bool { return g.Calls(rafttestPath + ".(*Node).Apply") }

// locations formats frames, without repetitions.
func locations(frames ...goruntime.Frame) (list []string) {
	for _, f := range frames {
		if !slices.Contains(list, f.String()) {
			list = append(list, f.String())
		}
	}
	return list
}

// CallingLine returns the innermost line of the code under test in stack: "raft.go:214 in (*Raft).ticker".
func CallingLine(stack locks.Stack) string { return userFrame(stackOf(stack)).String() }

// stackOf resolves the program counters of stack.
func stackOf(stack locks.Stack) (g goruntime.Goroutine) {
	for frames, more := runtime.CallersFrames(stack[:]), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); f.Function != "" {
			g.Frames = append(g.Frames, goruntime.Frame{Function: f.Function, File: f.File, Line: f.Line})
		}
	}
	return g
}
