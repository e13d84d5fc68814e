package failure

import (
	"cmp"
	"runtime"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lockWait describes a goroutine that can't acquire a lock.
type lockWait struct {
	cause deadlockCause
	// lines are where the holder is blocked, where it took the lock, and where the waiter is blocked.
	lines [3]stackFrame
}

// Deadlock explains why the goroutines in waits don't get their locks, given the stacks of all goroutines. It returns
// nil if no holder is known. certain is true if the holders wait for each other or have exited.
func Deadlock(stackDump []byte, waits []locks.Wait) (f *trace.Finding, certain bool) {
	goroutines, holders := map[int]*goroutine{}, map[int]*locks.Call{}
	for _, g := range parseStacks(stackDump) {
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
		taken := stackOf(w.Holder.Stack).userFrame()
		b := lockWait{notReleased, [3]stackFrame{taken, taken, stackOf(w.Waiter.Stack).userFrame()}}
		holder := goroutines[w.Holder.Goroutine]
		if holder != nil {
			b.cause, b.lines[0] = holder.blockedOn(goroutines[w.Waiter.Goroutine]), holder.userFrame()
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
		case cycle && holder.inApply() && !stackOf(w.Holder.Stack).inApply():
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
func (g *goroutine) blockedOn(waiter *goroutine) deadlockCause {
	inCall := func(f stackFrame) bool { return !f.isUserCode() && strings.HasSuffix(f.Function, ").Call") }
	state, _, _ := strings.Cut(g.State, " (")
	switch {
	case inCall(g.Frames[max(0, slices.IndexFunc(g.Frames, stackFrame.isUserCode)-1)]):
		return heldDuringRPC
	case state == "sleep":
		return heldDuringSleep
	case state == "sync.WaitGroup.Wait":
		return heldDuringWaitGroup
	case state == "chan send" && (waiter.inApply() ||
		strings.Contains(strings.ToLower(g.userFrame().sourceText()), "apply")):
		return heldDuringApply
	default:
		return heldDuringChannelOp
	}
}

// inApply reports whether g is in a call that the state machine made back into the Raft.
func (g *goroutine) inApply() bool {
	return slices.ContainsFunc(g.Frames, func(f stackFrame) bool {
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
func CallingLine(stack locks.Stack) string { return stackOf(stack).userFrame().String() }

// stackOf resolves the program counters of stack.
func stackOf(stack locks.Stack) *goroutine {
	var g goroutine
	for frames, more := runtime.CallersFrames(stack[:]), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); f.Function != "" {
			g.Frames = append(g.Frames, stackFrame{Function: f.Function, File: f.File, Line: f.Line})
		}
	}
	return &g
}
