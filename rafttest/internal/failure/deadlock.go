package failure

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// waiter is a blocked goroutine, with the locks that it holds and wants.
type waiter struct {
	goroutine
	// userFrame is the index in Frames of the innermost stack frame of the code under test, or -1 if there is none.
	userFrame int
	held      []lockRef
	// wanted identifies the lock that the goroutine waits for.
	wanted lockRef
	// wantedAddress is the memory address of the lock that the goroutine waits for, or 0 if it is unknown.
	wantedAddress uint64
}

// Deadlock searches stackDump for a lock wait that has stalled virtual time, and diagnoses it. It returns nil if no
// goroutine waits for a lock. certain is true if all goroutines of the synctest bubble are blocked, so that the stall
// is permanent.
func Deadlock(stackDump []byte) (f *trace.Finding, certain bool) {
	certain = true
	src := newSourceCache()
	var all []*waiter
	for _, g := range inNewestBubble(parseStacks(stackDump)) {
		w := src.newWaiter(g)
		certain = certain && (w.waitsForLock() || strings.HasSuffix(g.State, "(durable)"))
		all = append(all, w)
	}
	slices.SortStableFunc(all, func(a, b *waiter) int { return cmp.Compare(a.sortKey(), b.sortKey()) })
	var found []lockWait
	for _, w := range all {
		if w.waitsForLock() {
			found = append(found, src.followWaitChain(w, all))
		}
	}
	if len(found) == 0 {
		return nil, false
	}
	return slices.MinFunc(found, compareLockWaits).explain(src), certain
}

// newWaiter infers from g's stack and source code which locks g holds and which lock it waits for.
func (s *sourceCache) newWaiter(g goroutine) *waiter {
	w := &waiter{goroutine: g, userFrame: g.firstUserFrame()}
	if w.userFrame < 0 {
		return w
	}
	if g.State != "sync.Cond.Wait (durable)" { // Wait releases the lock
		w.held = s.heldLocks(&g)
	}
	if s.file(g.Frames[w.userFrame].File) == nil {
		w.held = s.guessHeldLocks(w)
	}
	if w.waitsForLock() {
		w.wanted = s.wantedLock(g.Frames[slices.IndexFunc(g.Frames, stackFrame.isUserCode)])
		for _, f := range g.Frames {
			if f.Function == "internal/sync.(*Mutex).lockSlow" {
				w.wantedAddress = f.receiverAddress()
			}
		}
	}
	return w
}

// guessHeldLocks guesses which locks goroutine w holds when its source code is unavailable. It assumes that a
// goroutine that is blocked in an RPC or in Node.Apply holds one.
func (s *sourceCache) guessHeldLocks(w *waiter) []lockRef {
	l := lockRef{frame: w.userFrame, line: w.Frames[w.userFrame].Line}
	if r := s.classifyHolder(w, l); r == heldDuringRPC || r == heldDuringApply {
		return []lockRef{l}
	}
	return nil
}

// waitsForLock reports whether w waits for a lock of the code under test, rather than of the standard library.
func (w *waiter) waitsForLock() bool {
	if w.userFrame < 0 || !strings.HasPrefix(w.State, "sync.Mutex.") && !strings.HasPrefix(w.State, "sync.RWMutex.") {
		return false
	}
	i := slices.IndexFunc(w.Frames, func(f stackFrame) bool {
		return !strings.HasPrefix(f.Function, "sync.") && !strings.HasPrefix(f.Function, "internal/sync.")
	})
	return i >= 0 && w.Frames[i].isUserCode()
}

// ownerAddress returns the address of the struct that contains lock l, taken from a method receiver on w's stack, or 0
// if unknown.
func (w *waiter) ownerAddress(l lockRef) uint64 {
	for _, f := range w.Frames {
		if l.typ != "" && f.isUserCode() && strings.Contains(f.Function, "(*"+l.typ+").") && f.receiverAddress() != 0 {
			return f.receiverAddress()
		}
	}
	return 0
}

// findHolder returns the goroutine among waiters that most likely holds the lock that w waits for, and its acquisition
// of that lock. holder is nil if there is none.
func (w *waiter) findHolder(waiters []*waiter) (holder *waiter, held lockRef) {
	best := uint64(math.MaxUint64)
	for _, h := range waiters {
		for _, l := range h.held {
			if d := w.holderDistance(h, l); d < best {
				best, holder, held = d, h, l
			}
		}
	}
	return holder, held
}

// holderDistance scores whether lock l, held by h, is the lock that w waits for: lower is more likely, and MaxUint64
// is impossible. All members' locks have the same name, so the score is based on the distance from the address of l's
// struct to the address of the wanted lock.
func (w *waiter) holderDistance(h *waiter, l lockRef) uint64 {
	const far = math.MaxUint64 / 4
	own, owner := w.ownerAddress(w.wanted), h.ownerAddress(l)
	if !l.mayAlias(w.wanted) || own != 0 && owner != 0 && own != owner {
		return math.MaxUint64
	}
	if h == w && w.calledFromApply() {
		return 0 // the state machine was called with the lock that it needs
	}
	d := uint64(far)
	if owner != 0 && w.wantedAddress != 0 {
		if owner > w.wantedAddress {
			return math.MaxUint64
		}
		d = w.wantedAddress - owner
	}
	if l.conditional {
		d += far
	}
	// If w is a state machine that calls back into its Raft, the lock's holder is typically blocked sending on applyCh,
	// and otherwise it is not. Prefer a candidate h that fits this pattern.
	if w.calledFromApply() != strings.HasPrefix(h.State, "chan send") {
		d++ // too small to do more than break ties within one member
	}
	return d
}

// calledFromApply reports whether w is blocked in a call that the state machine made back into the Raft, from
// Node.Apply.
func (w *waiter) calledFromApply() bool {
	return slices.ContainsFunc(w.Frames, func(f stackFrame) bool {
		return strings.HasPrefix(f.Function, rafttestPath+".(*Node).Apply")
	})
}

// lockWait describes a goroutine that can't acquire a lock.
type lockWait struct {
	cause deadlockCause
	// waiter is a goroutine that is blocked on a lock.
	waiter *waiter
	// holder is the goroutine that holds the contended lock, or nil if none appears to.
	holder *waiter
	held   lockRef
}

// followWaitChain follows the wait-for graph from w, until it finds a cycle or a holder that is not waiting for a
// lock.
func (s *sourceCache) followWaitChain(w *waiter, all []*waiter) lockWait {
	seen := []*waiter{w}
	for {
		holder, held := w.findHolder(all)
		if holder == nil {
			return lockWait{cause: notReleased, waiter: w}
		}
		b := lockWait{waiter: w, holder: holder, held: held, cause: s.classifyHolder(holder, held)}
		if holder == w || b.cause != takenTwice {
			return b
		}
		if slices.Contains(seen, holder) {
			b.cause = lockOrderInversion
			return b
		}
		seen = append(seen, holder)
		w = holder
	}
}

// classifyHolder returns what goroutine w is blocked on while it holds heldLock, such as an RPC or a sleep. If w waits
// for any lock, the result is takenTwice.
func (s *sourceCache) classifyHolder(w *waiter, heldLock lockRef) deadlockCause {
	for _, f := range w.Frames[:heldLock.frame] {
		switch {
		case strings.HasPrefix(f.Function, rafttestPath+".(*Node).Apply"):
			return heldDuringApply
		case !f.isUserCode() && strings.HasSuffix(f.Function, ").Call"):
			return heldDuringRPC
		}
	}
	state, _, _ := strings.Cut(w.State, " (")
	switch {
	case w.waitsForLock():
		return takenTwice
	case state == "sleep":
		return heldDuringSleep
	case state == "sync.WaitGroup.Wait":
		return heldDuringWaitGroup
	case state == "chan send" && strings.Contains(strings.ToLower(s.lineText(w.Frames[w.userFrame])), "apply"):
		return heldDuringApply
	default:
		return heldDuringChannelOp
	}
}

// sortKey returns the goroutine's stack as text. Sorting by it makes the diagnosis independent of goroutine IDs.
func (w *waiter) sortKey() string { return fmt.Sprint(w.Frames) }

// compareLockWaits orders candidate diagnoses of a deadlock, best first: by certainty of the cause, then by number of
// source locations.
func compareLockWaits(a, b lockWait) int {
	return cmp.Or(cmp.Compare(a.cause, b.cause), cmp.Compare(len(b.locations()), len(a.locations())),
		slices.Compare(a.locations(), b.locations()))
}

// locations returns the source lines at which the lock's holder is blocked, at which it acquired the lock, and at
// which the waiter is blocked.
func (b lockWait) locations() []string {
	var code []string
	if b.holder != nil {
		taken := b.holder.Frames[b.held.frame]
		taken.Line = b.held.line
		code = append(code, b.holder.Frames[b.holder.userFrame].String(), taken.String())
	}
	if b.waiter != b.holder {
		code = append(code, b.waiter.Frames[b.waiter.userFrame].String())
	}
	return slices.Compact(code)
}
