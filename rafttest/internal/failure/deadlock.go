package failure

import (
	"cmp"
	"runtime"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/stacks"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lockWait describes a goroutine that can't acquire a lock.
type lockWait struct {
	cause deadlockCause
	// lines are where the holder is blocked, where it took the lock, and where the waiter is blocked.
	lines [3]stacks.Frame
}

// Deadlock explains why the goroutines in waits don't get their locks, given the stacks of all goroutines. It returns
// nil if no holder is known. certain is true if the holders wait for each other or have exited.
func Deadlock(stackDump []byte, waits []locks.Wait) (f *trace.Finding, certain bool) {
	goroutines, holders := map[int]*stacks.Goroutine{}, map[int]*locks.Call{}
	for _, g := range stacks.Parse(stackDump) {
		goroutines[g.ID] = &g
	}
	for _, w := range waits {
		holders[w.Waiter.Goroutine] = w.Holder
	}
	var found []lockWait
	for _, w := range waits {
		if w.Holder == nil {
			continue
		}
		taken := userFrame(stackOf(w.Holder.Stack))
		b := lockWait{notReleased, [3]stacks.Frame{taken, taken, userFrame(stackOf(w.Waiter.Stack))}}
		holder := goroutines[w.Holder.Goroutine]
		if holder != nil {
			b.cause, b.lines[0] = blockedOn(holder, goroutines[w.Waiter.Goroutine]), userFrame(holder)
		}
		next := w.Holder
		for range waits { // follow the wait-for graph, which may lead back to the waiter
			if next != nil && next.Goroutine != w.Waiter.Goroutine {
				next = holders[next.Goroutine]
			}
		}
		_, holderWaits := holders[w.Holder.Goroutine]
		cycle := next != nil && next.Goroutine == w.Waiter.Goroutine
		switch {
		case cycle && inApply(holder) && !inApply(stackOf(w.Holder.Stack)):
			b.cause = heldDuringApply
		case w.Holder.Goroutine == w.Waiter.Goroutine:
			b.cause = takenTwice
		case cycle:
			b.cause = lockOrderInversion
		case holderWaits:
			continue // the cause is further down the chain
		}
		certain = certain || holder == nil || cycle
		found = append(found, b)
	}
	if len(found) == 0 {
		return nil, false
	}
	return slices.MinFunc(found, func(a, b lockWait) int {
		return cmp.Or(cmp.Compare(a.cause, b.cause), slices.Compare(a.locations(), b.locations()))
	}).explain(), certain
}

// blockedOn returns what g does while it holds a lock that waiter wants.
func blockedOn(g, waiter *stacks.Goroutine) deadlockCause {
	inCall := func(f stacks.Frame) bool { return !isUserCode(f) && strings.HasSuffix(f.Function, ").Call") }
	state, _, _ := strings.Cut(g.State, " (")
	switch {
	case inCall(g.Frames[max(0, slices.IndexFunc(g.Frames, isUserCode)-1)]):
		return heldDuringRPC
	case state == "sleep":
		return heldDuringSleep
	case state == "sync.WaitGroup.Wait":
		return heldDuringWaitGroup
	case state == "chan send" && (inApply(waiter) ||
		strings.Contains(strings.ToLower(sourceText(userFrame(g))), "apply")):
		return heldDuringApply
	default:
		return heldDuringChannelOp
	}
}

// inApply reports whether g is in a call that the state machine made back into the Raft.
func inApply(g *stacks.Goroutine) bool {
	return slices.ContainsFunc(g.Frames, func(f stacks.Frame) bool {
		return strings.HasPrefix(f.Function, rafttestPath+".(*Node).Apply")
	})
}

// locations formats the source lines of the wait.
func (b lockWait) locations() (list []string) {
	for _, f := range b.lines {
		if !slices.Contains(list, f.String()) {
			list = append(list, f.String())
		}
	}
	return list
}

// CallingLine returns the innermost line of the code under test in stack: "raft.go:214 in (*Raft).ticker".
func CallingLine(stack locks.Stack) string { return userFrame(stackOf(stack)).String() }

// stackOf resolves the program counters of stack.
func stackOf(stack locks.Stack) *stacks.Goroutine {
	var g stacks.Goroutine
	for frames, more := runtime.CallersFrames(stack[:]), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); f.Function != "" {
			g.Frames = append(g.Frames, stacks.Frame{Function: f.Function, File: f.File, Line: f.Line})
		}
	}
	return &g
}
