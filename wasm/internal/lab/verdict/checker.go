package verdict

import (
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Checker checks the client history of one run for linearizability and other guarantees, up to any
// playback position. Every raftsim.World passed to its methods must be a state of that run.
type Checker struct {
	// end is the simulated time at which the scenario ends.
	end unit.Time
	// sourceChecks are about the scenario's text, and so don't change during the run.
	sourceChecks check.List
	// endLogicalTime caches the logical time of the scenario's last client call or return. It is 0 until computed.
	endLogicalTime int64
	incremental    *check.Incremental
	coverage       coverage
	// passedUntil is the logical time up to which the full (non-incremental) checker has found the history correct.
	passedUntil int64
	// violation is the earliest violation without an excuse in the client history, or nil if there is none. It ends
	// the checking. excused is the earliest one with an excuse, after which checking continues.
	violation, excused *violation
	// excusedUntil is the logical time up to which the full checker has found only excused violations.
	excusedUntil int64
	// failedInvariants holds the invariants whose violations have been recorded.
	failedInvariants []linearize.PropertyName
	// undecided caches inconclusive verdicts, keyed by the logical time up to which the history was checked.
	undecided map[int64]check.Verdict
	// pending is the non-incremental history check in progress, or nil if there is none.
	pending *pendingCheck
	// stepRate predicts the cost of the next non-incremental history check. It is the previous check's number of work
	// slices, divided by the history's length in logical time.
	stepRate float64
	// last caches the result of Checker.Verdict, and lastKey holds the inputs from which it was computed.
	last    protocol.Verdict
	lastKey verdictKey
	// crossCheck is the latest cross-check by porcupine, or nil if there is none.
	crossCheck *cachedCrossCheck
}

// NewChecker returns a history checker for a run whose scenario ends at the given simulated time. Each verdict
// includes sourceChecks, which are about the scenario's text.
func NewChecker(end unit.Time, sourceChecks ...check.Check) *Checker {
	c := &Checker{
		end: end, sourceChecks: sourceChecks, incremental: check.NewIncremental(), undecided: map[int64]check.Verdict{},
	}
	c.incremental.OnOpEnd = c.coverage.add
	return c
}

// verdictKey holds everything that the result of Checker.Verdict depends on. While it is unchanged, that result is
// reused.
type verdictKey struct {
	valid           bool
	logicalTime     int64
	applied         int
	clientViolation *violation
	safetyViolation *trace.Violation
	skips           int
}

// Verdict reports whether w's run so far is linearizable and satisfies the other checked properties.
func (c *Checker) Verdict(w *raftsim.World) protocol.Verdict {
	now := w.Record().LogicalTime()
	c.incremental.Advance(w, now)
	c.checkInvariants(w)
	c.checkAfterDataLoss(w)
	logicalTime := c.fullCheckHorizon(w)
	v := c.fullCheck(w, logicalTime)

	key := verdictKey{
		valid:           true,
		logicalTime:     now,
		applied:         w.Record().NumApplied(),
		safetyViolation: w.Violation(),
		skips:           len(c.skips(w)),
		clientViolation: c.worstViolationBy(w.Now()),
	}
	if key.clientViolation == nil && logicalTime > 0 {
		key.logicalTime = logicalTime // later operations have not been checked yet
	}

	if key != c.lastKey {
		// The first violation is reused for all later times. A short history also shows a worse one that follows.
		if now < maxShortHistory && clientChecksFailed(&v) {
			v = check.RunUntil(w, now, linearize.Options{})
		}
		c.last = c.buildVerdict(w, key.logicalTime, &v, key.clientViolation)
		c.lastKey = key
	}
	return c.last
}

// worstViolationBy returns the violation to show at a simulated time, or nil if clients couldn't have seen one yet.
func (c *Checker) worstViolationBy(now unit.Time) *violation {
	for _, x := range []*violation{c.violation, c.excused} {
		if x != nil && x.time <= now {
			return x
		}
	}
	return nil
}

// maxShortHistory is a logical time that a visitor rarely reaches by hand.
const maxShortHistory = 400

// gridStep returns the interval between non-incremental checks of a history that has reached logicalTime. The interval
// is 1 below 1,024. After that, it grows so that 32 checks run each time the history doubles.
func gridStep(logicalTime int64) int64 {
	if logicalTime < 1024 {
		return 1
	}
	// This is 1/32 of the largest power of two that does not exceed logicalTime.
	return 1 << (bits.Len64(uint64(logicalTime)) - 6)
}

// roundToGrid rounds logicalTime down to a multiple of gridStep, the interval at which full history checks run.
func roundToGrid(logicalTime int64) int64 { return logicalTime - logicalTime%gridStep(logicalTime) }

// fullCheckHorizon returns the logical time up to which w's history must be rechecked from scratch, or 0 if the
// incremental checker suspects no violation. In a long run, the time is rounded down so that results can be reused. A
// short run, or one stopped by a safety violation, is checked completely.
func (c *Checker) fullCheckHorizon(w *raftsim.World) int64 {
	suspectedAt, _ := c.incremental.SuspectedViolation()
	now := w.Record().LogicalTime()
	if suspectedAt == 0 || now < suspectedAt {
		return 0
	}
	if w.Violation() != nil || gridStep(now) == 1 {
		return now
	}

	// Full checks cover the history up to a multiple of gridStep. Stay one step behind the latest multiple, so that
	// the check for that one can be computed gradually without blocking the UI.
	logicalTime := max(suspectedAt, roundToGrid(now-gridStep(now)))
	// Once the scenario has ended, the check must cover all of its operations.
	if w.Now() < c.end {
		return logicalTime
	}
	if c.endLogicalTime == 0 {
		c.endLogicalTime = lastLogicalTime(w, c.end)
	}
	return max(logicalTime, c.endLogicalTime)
}

// lastLogicalTime returns the logical time of w's last call or return up to endTime, a simulated time. The result is at
// least 1.
func lastLogicalTime(w *raftsim.World, endTime unit.Time) int64 {
	last := int64(1)
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		if op.Called <= endTime {
			last = max(last, op.Call)
		}
		if op.Ended && op.Returned <= endTime {
			last = max(last, op.Return)
		}
	}
	return last
}

// fullCheck returns the full (non-incremental) checker's verdict on w's history up to logicalTime. It caches results.
func (c *Checker) fullCheck(w *raftsim.World, logicalTime int64) check.Verdict {
	if v, ok := c.cachedVerdict(w, logicalTime); ok {
		return v
	}

	c.startFullCheck(w, logicalTime)
	c.pending.runUntil(math.MaxInt64)
	v := c.pending.value
	c.stepRate = float64(c.pending.steps) / float64(max(1, logicalTime))
	c.Stop()

	switch {
	case clientChecksPassed(&v):
		c.passedUntil = logicalTime
	case clientChecksFailed(&v):
		c.recordViolation(w, logicalTime, &v)
	default:
		c.undecided[logicalTime] = v
	}
	if isExcused(&v) {
		c.excusedUntil = max(c.excusedUntil, logicalTime)
	}
	return v
}

// cachedVerdict returns the result of fullCheck, if earlier checks have determined it.
func (c *Checker) cachedVerdict(w *raftsim.World, logicalTime int64) (v check.Verdict, ok bool) {
	switch {
	case logicalTime <= c.passedUntil: // this includes 0, which means that no full check is needed
		return check.PassedHistory(w), true
	case c.violation != nil && c.violation.logicalTime <= logicalTime:
		return c.violation.verdict, true
	case c.excused != nil && c.excused.logicalTime <= logicalTime && logicalTime <= c.excusedUntil:
		return c.excused.verdict, true
	}
	v, ok = c.undecided[logicalTime]
	return v, ok
}

// recordViolation stores the failed verdict v on the history up to logicalTime, unless an earlier violation of the same
// kind is known.
func (c *Checker) recordViolation(w *raftsim.World, logicalTime int64, v *check.Verdict) {
	earliest := &c.violation
	if isExcused(v) {
		earliest = &c.excused
	}
	if found := newViolation(w, logicalTime, v); *earliest == nil || found.time < (*earliest).time {
		*earliest = found
	}
}

// checkInvariants records new violations of the workloads' invariants, such as the bank's constant total. It does
// nothing if a violation without an excuse is already known.
func (c *Checker) checkInvariants(w *raftsim.World) {
	if c.violation != nil {
		return
	}
	for _, x := range c.incremental.Invariants() {
		if x.Result == linearize.Violated && !slices.Contains(c.failedInvariants, x.Name) {
			c.failedInvariants = append(c.failedInvariants, x.Name)
			v := check.PassedHistory(w)
			v.Add(w, x.Property, x.ViolatedAt)
			c.recordViolation(w, x.ViolatedAt, &v)
		}
	}
}

// checkAfterDataLoss handles runs in which disaster recovery has discarded data: it checks w's history up to the first
// such loss. This makes the first reported violation independent of how the user moved through the run.
func (c *Checker) checkAfterDataLoss(w *raftsim.World) {
	// lost is the logical time of the first loss, or 0 if there is none.
	lost, _ := w.Record().FirstLoss()
	if lost > 0 && lost < w.Record().LogicalTime() && c.violation == nil && c.excused == nil {
		c.fullCheck(w, lost+1)
	}
}

// Prefetch does a little of the next non-incremental check of w's history before its result is needed. Call it once
// per UI frame, so that no single frame has to do all the work.
func (c *Checker) Prefetch(w *raftsim.World) {
	now := w.Record().LogicalTime()
	logicalTime := roundToGrid(now)
	step := gridStep(now)
	suspectedAt, _ := c.incremental.SuspectedViolation()
	needsFullCheck := suspectedAt != 0 && logicalTime >= suspectedAt
	// With a step of 1, the history is short enough to check on demand.
	if !needsFullCheck || step == 1 || c.violation != nil || w.Violation() != nil {
		return
	}
	if _, ok := c.cachedVerdict(w, logicalTime); ok {
		return
	}

	c.startFullCheck(w, logicalTime)
	// Pace the background history check so that it finishes halfway through the interval before the next check.
	estimatedSteps := 1 + int64(float64(logicalTime)*max(c.stepRate, minStepRate))
	elapsed := now - logicalTime
	c.pending.runUntil(1 + 2*elapsed*estimatedSteps/step)
}

// startFullCheck starts a non-incremental check of w's history up to logicalTime, and stores it in c.pending. It does
// nothing if the same check is already pending.
func (c *Checker) startFullCheck(w *raftsim.World, logicalTime int64) {
	if c.pending == nil || c.pending.logicalTime != logicalTime {
		c.Stop()
		c.pending = newPendingCheck(w, logicalTime)
	}
}

// minStepRate is the lowest assumed cost of a full history check, in coroutine steps per unit of logical time.
const minStepRate = 1.0 / 128

const (
	// maxStepsPerCall limits how many slices of history checking, about a millisecond each, one Prepare call runs.
	maxStepsPerCall = 32
	// maxCatchUp limits how far one Prepare call advances the incremental checker, in logical time.
	maxCatchUp = 1 << 13
)

// isCheap reports whether w's client history can be checked quickly: the incremental checker has nearly caught up, and
// any check from scratch that it requires is already cached.
func (c *Checker) isCheap(w *raftsim.World) bool {
	if w.Record().LogicalTime() > c.incremental.LogicalTime()+maxCatchUp {
		return false
	}
	c.incremental.Advance(w, w.Record().LogicalTime())
	_, ok := c.cachedVerdict(w, c.fullCheckHorizon(w))
	return ok
}

// Prepare does a bounded part of checking w's client history, so that the UI stays responsive. It returns true once
// enough is done for Checker.Verdict to return quickly.
func (c *Checker) Prepare(w *raftsim.World) bool {
	if c.isCheap(w) {
		return true
	}

	if now := w.Record().LogicalTime(); c.incremental.LogicalTime() < now {
		c.incremental.Advance(w, min(now, c.incremental.LogicalTime()+maxCatchUp))
		return false
	}

	c.startFullCheck(w, c.fullCheckHorizon(w))
	c.pending.runUntil(c.pending.steps + maxStepsPerCall)
	return c.pending.done
}

// Stop cancels any unfinished history check and releases its coroutine. The Checker remains usable.
func (c *Checker) Stop() {
	if c.pending != nil {
		c.pending.stop()
		c.pending = nil
	}
}

// pendingCheck is a history check in progress. It runs as a coroutine, so that its work can be spread over UI frames.
type pendingCheck struct {
	logicalTime int64
	done        bool
	// steps counts how often the check's coroutine has been resumed.
	steps int64
	value check.Verdict
	step  func() (struct{}, bool)
	stop  func()
}

// newPendingCheck returns a suspended check of w's history up to logicalTime.
func newPendingCheck(w *raftsim.World, logicalTime int64) *pendingCheck {
	x := &pendingCheck{logicalTime: logicalTime}
	x.step, x.stop = iter.Pull(func(yield func(struct{}) bool) {
		more := true
		x.value = check.RunUntil(w, logicalTime, linearize.Options{Poll: func(int64) bool {
			more = more && yield(struct{}{})
			return more
		}})
	})
	return x
}

// runUntil resumes the check until it is done, or has had that many slices of work in all. A slice takes about a
// millisecond.
func (x *pendingCheck) runUntil(steps int64) {
	for !x.done && x.steps < steps {
		_, more := x.step()
		x.done = !more
		x.steps++
	}
}
