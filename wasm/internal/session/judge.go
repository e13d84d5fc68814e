package session

import (
	"iter"
	"math/bits"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// judge computes the verdicts on a branch. A follower judges the run while it continues. As
// long as it has no doubt, the history is correct at every stamp. After the first doubt, the
// whole history must be judged again and again, each time in proportion to its length.
// Therefore that happens only at some stamps.
type judge struct {
	// end is the end of the scenario, where the whole history is judged. endStamp is the last
	// stamp before it, or 0 if it is not known yet.
	end      unit.Time
	endStamp int64
	follower *check.Incremental
	counters counters
	// good is the last stamp up to which the whole history was judged to be correct.
	good int64
	// broken is the first known violation, or nil. undecided contains the undecided verdicts by
	// stamp.
	broken    *violation
	undecided map[int64]check.Verdict
	// next is the verdict that is being computed, or nil. rate is the number of steps per stamp
	// that the previous one took.
	next *pendingVerdict
	rate float64
	// last is the last verdict in a frame. It is valid as long as its verdictKey does not
	// change.
	last       protocol.Verdict
	verdictKey verdictKey
	final      finalCheck
}

func newJudge(s *scenario.Scenario) *judge {
	j := &judge{end: s.Length(), follower: check.NewIncremental()}
	j.follower.OnOpEnd = j.counters.add
	return j
}

// endsWith updates the end after a change of the scenario.
func (j *judge) endsWith(s *scenario.Scenario) {
	j.final.worldStamps = 0 // the history may end at another stamp
	if j.end != s.Length() {
		j.end, j.endStamp = s.Length(), 0
	}
}

// verdictKey contains everything that a verdict in a frame depends on.
type verdictKey struct {
	known   bool
	stamp   int64
	applied int
	broken  *violation
	cluster *trace.Violation
	excuse  string
}

// verdict returns the verdict on the history at the playhead. While the playhead is still
// moving, the last verdict is good enough.
func (j *judge) verdict(w *raftsim.World, onTheWay bool) protocol.Verdict {
	now := w.Stamps()
	if onTheWay && j.verdictKey.known && !j.isKnown(w) {
		return j.last
	}
	j.follower.Advance(w, now)
	j.lookAtInvariants(w)
	j.lookAtLoss(w)
	stamp := j.stampFor(w)
	v := j.known(w, stamp)
	at := verdictKey{known: true, stamp: now, applied: w.Applied(), cluster: w.Violation(), excuse: w.Excuse()}
	if j.broken != nil && j.broken.time <= w.Now() {
		at.broken = j.broken
	} else if stamp > 0 {
		at.stamp = stamp // the rest has not been judged yet
	}
	if at != j.verdictKey {
		j.last, j.verdictKey = j.frameVerdict(w, at.stamp, &v, at.broken), at
	}
	return j.last
}

// gridStep returns the distance between the stamps at which the whole history is judged. Up to
// 1,024 stamps, every stamp is judged; after that, 32 stamps for each doubling of the length.
func gridStep(stamp int64) int64 {
	if stamp < 1024 {
		return 1
	}
	return 1 << (bits.Len64(uint64(stamp)) - 6)
}

// grid returns the last stamp on the grid, up to the given one.
func grid(stamp int64) int64 { return stamp - stamp%gridStep(stamp) }

// stampFor returns the stamp up to which the whole history must be judged: 0 before the first
// doubt, then the stamp of the doubt, and later the last one on the grid or at the end of the
// scenario. A short run is judged completely, and so is one that has ended with a violation of
// the cluster's properties.
func (j *judge) stampFor(w *raftsim.World) int64 {
	doubt, _ := j.follower.SuspectedViolation()
	if doubt == 0 || w.Stamps() < doubt {
		return 0
	}
	now := w.Stamps()
	if w.Violation() != nil || gridStep(now) == 1 {
		return now
	}
	// Using the second to last stamp on the grid leaves time to judge the last one in small
	// steps.
	stamp := max(doubt, grid(now-gridStep(now)))
	if w.Now() < j.end {
		return stamp
	}
	if j.endStamp == 0 {
		j.endStamp = lastStamp(w, w.Ops(), j.end)
	}
	return max(stamp, j.endStamp)
}

// lastStamp returns the last stamp of the first n operations up to a time, or 1.
func lastStamp(w *raftsim.World, n int, until unit.Time) int64 {
	last := int64(1)
	for i := range n {
		op := w.Op(i)
		if op.Called <= until {
			last = max(last, op.Call)
		}
		if op.Ended && op.Returned <= until {
			last = max(last, op.Return)
		}
	}
	return last
}

// known returns the verdict on a stamp. It computes the verdict if necessary.
func (j *judge) known(w *raftsim.World, stamp int64) check.Verdict {
	if stamp <= j.good {
		return check.Verdict{Result: linearize.Linearizable, Violation: w.Violation()}
	}
	if j.broken != nil && j.broken.stamp <= stamp {
		return j.broken.verdict
	}
	if v, ok := j.undecided[stamp]; ok {
		return v
	}
	j.begin(w, stamp)
	v := j.next.finish()
	j.rate = float64(j.next.polls) / float64(max(1, stamp))
	j.stop()
	switch {
	case isWell(&v):
		j.good = stamp
	case broken(&v):
		j.breaks(w, stamp, &v)
	default:
		if j.undecided == nil {
			j.undecided = map[int64]check.Verdict{}
		}
		j.undecided[stamp] = v
	}
	return v
}

// breaks records a violation unless an earlier one is known.
func (j *judge) breaks(w *raftsim.World, stamp int64, v *check.Verdict) {
	if b := violationOf(w, stamp, v); j.broken == nil || b.time < j.broken.time {
		j.broken = b
	}
}

// lookAtInvariants records the first violated invariant of the workloads.
func (j *judge) lookAtInvariants(w *raftsim.World) {
	if j.broken != nil {
		return
	}
	for _, x := range j.follower.Invariants() {
		if x.Result == linearize.Broken {
			j.breaks(w, x.ViolatedAt, &check.Verdict{
				Result: linearize.Violation, Store: linearize.Verdict{Result: linearize.Linearizable}, Guarantees: []linearize.Property{x.Property},
			})
		}
	}
}

// lookAtLoss judges the history right after a new cluster has lost something. So the first violation is the same no matter
// how the playhead came here.
func (j *judge) lookAtLoss(w *raftsim.World) {
	if lost, _ := w.FirstLoss(); lost > 0 && lost < w.Stamps() && j.broken == nil {
		j.known(w, lost+1)
	}
}

// ahead computes a part of the verdict that will be needed next. It is called for each frame,
// so that no frame has to wait.
func (j *judge) ahead(w *raftsim.World) {
	now := w.Stamps()
	stamp, step := grid(now), gridStep(now)
	doubt, _ := j.follower.SuspectedViolation()
	if doubt == 0 || stamp < doubt || step == 1 || stamp <= j.good || j.broken != nil || w.Violation() != nil {
		return
	}
	if _, ok := j.undecided[stamp]; ok {
		return
	}
	j.begin(w, stamp)
	// Finish when half of the distance to the next stamp is covered.
	goal := 1 + 2*(now-stamp)*j.polls(stamp)/step
	for x := j.next; !x.done && x.polls < goal; {
		x.advance()
	}
}

// polls estimates the number of steps for judging a history up to a stamp.
func (j *judge) polls(stamp int64) int64 { return 1 + int64(float64(stamp)*max(j.rate, leastRate)) }

// begin starts the computation of a verdict, unless it is already in progress.
func (j *judge) begin(w *raftsim.World, stamp int64) {
	if j.next == nil || j.next.stamp != stamp {
		j.stop()
		j.next = newPendingVerdict(w, stamp)
	}
}

// leastRate is the minimum estimate of the steps per stamp.
const leastRate = 1.0 / 128

const (
	// slice is the number of steps that a command judges while it waits for a verdict. stride
	// is the number of stamps that the follower processes in one command.
	slice  = 32
	stride = 1 << 13
)

// isKnown reports whether the verdict at the playhead is known or almost free.
func (j *judge) isKnown(w *raftsim.World) bool {
	if w.Stamps() > j.follower.LogicalTime()+stride {
		return false
	}
	j.follower.Advance(w, w.Stamps())
	stamp := j.stampFor(w)
	_, ok := j.undecided[stamp]
	return ok || stamp <= j.good || j.broken != nil && j.broken.stamp <= stamp
}

// isReady continues the computation of the verdict at the playhead. It reports whether the
// verdict is known.
func (j *judge) isReady(w *raftsim.World) bool {
	if j.isKnown(w) {
		return true
	}
	if now := w.Stamps(); j.follower.LogicalTime() < now {
		j.follower.Advance(w, min(now, j.follower.LogicalTime()+stride))
		return false
	}
	j.begin(w, j.stampFor(w))
	for i := 0; i < slice && !j.next.done; i++ {
		j.next.advance()
	}
	return j.next.done
}

// stop abandons the current computation.
func (j *judge) stop() {
	if j.next != nil {
		j.next.stop()
		j.next = nil
	}
}

// pendingVerdict is a verdict that is computed in steps.
type pendingVerdict struct {
	stamp int64
	done  bool
	// polls counts the steps.
	polls int64
	value check.Verdict
	step  func() (struct{}, bool)
	stop  func()
}

func newPendingVerdict(w *raftsim.World, stamp int64) *pendingVerdict {
	x := &pendingVerdict{stamp: stamp}
	x.step, x.stop = iter.Pull(func(yield func(struct{}) bool) {
		more := true
		x.value = check.RunUntil(w, stamp, linearize.Options{Poll: func(int64) bool {
			more = more && yield(struct{}{})
			return more
		}})
	})
	return x
}

// advance runs one step, which takes about a millisecond.
func (x *pendingVerdict) advance() {
	if !x.done {
		_, more := x.step()
		x.done = !more
		x.polls++
	}
}

func (x *pendingVerdict) finish() check.Verdict {
	for !x.done {
		x.advance()
	}
	return x.value
}
