package timeline

import (
	"math"
	"sort"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Timeline is a tree of runs with a playhead that can move to any event. Head, Landmark and similar methods refer to
// the playhead's branch.
type Timeline struct {
	// world is the world at the playhead.
	world *raftsim.World
	// branch is the playhead's branch. branches contains all branches by ID, with nil for
	// dropped ones.
	branch   *branch
	branches []*branch
	// numBranches is the number of existing branches.
	numBranches int
	// near contains at most maxNearClones clones between the last checkpoint and the playhead. They make single steps
	// back fast.
	near []*raftsim.World
	// nearCost is the cost of the events since the last clone in near.
	nearCost int64
	// sidePlayhead is the position of WorldOf.
	sidePlayhead sidePlayhead
	// observer, if set, is called for every step of the playhead.
	observer Observer
}

// Observer observes the steps of a playhead. When the playhead jumps, it skips events.
type Observer interface {
	// Before is called before a step, After after it.
	Before(w *raftsim.World)
	After(w *raftsim.World)
}

// SetObserver sets the observer for all following steps of the playhead; nil removes it.
func (t *Timeline) SetObserver(o Observer) { t.observer = o }

// WorldAt returns the world of the current branch right after an event before the head. It is a
// clone that the caller can keep.
func (t *Timeline) WorldAt(count int64) *raftsim.World {
	return t.branch.worldAt(min(max(0, count), t.branch.count))
}

// New returns a timeline that takes ownership of w, which must not have been stepped yet. It returns nil if w can't
// be cloned, because Config.Core is set.
func New(w *raftsim.World) *Timeline {
	if w.Config().Core != nil {
		return nil
	}
	b := newBranch(w)
	return &Timeline{world: w, branch: b, branches: []*branch{b}, numBranches: 1}
}

// World returns the world at the playhead. The caller must not change it.
func (t *Timeline) World() *raftsim.World { return t.world }

// Head returns the time up to which the branch was simulated.
func (t *Timeline) Head() unit.Time { return t.branch.head }

// NumLandmarks returns the number of landmarks up to the head.
func (t *Timeline) NumLandmarks() int { return t.branch.landmarks.len() }

// NumLandmarksUntil returns the number of landmarks up to an event.
func (t *Timeline) NumLandmarksUntil(count int64) int { return t.branch.landmarks.countUntil(count) }

// Landmark returns landmark i, in order of time.
func (t *Timeline) Landmark(i int) Landmark { return t.branch.landmarks.at(i) }

// NumEvents returns the number of events up to the head.
func (t *Timeline) NumEvents() int64 { return t.branch.count }

// Seek moves the playhead to a time, after all events of that time. It simulates at most budget
// new events, and stops early if they are not enough.
func (t *Timeline) Seek(to unit.Time, budget int64) {
	t.restore(func(w *raftsim.World) bool { return w.Now() <= to }, to < t.world.Now())
	for last := t.eventLimit(budget); t.world.Steps() < last; {
		if !t.hasEventUntil(to) {
			t.world.RunUntil(to)
			t.branch.head = max(t.branch.head, t.world.Now())
			return
		}
		t.advance()
	}
}

// SeekEvent moves the playhead right after event number count; 0 is the start. The budget is as
// in Seek. The playhead also stops if the run ends earlier.
func (t *Timeline) SeekEvent(count, budget int64) {
	count = max(0, count)
	t.restore(func(w *raftsim.World) bool { return w.Steps() <= count }, count < t.world.Steps())
	for last := min(count, t.eventLimit(budget)); t.world.Steps() < last && t.hasEventUntil(math.MaxInt64); {
		t.advance()
	}
}

// Step moves the playhead forward by n events, or backward if n is negative.
func (t *Timeline) Step(n int64) { t.SeekEvent(t.world.Steps()+n, max(0, n)) }

// eventLimit returns the number of the last event that the budget of new events allows.
func (t *Timeline) eventLimit(budget int64) int64 { return t.branch.count + budget }

// hasEventUntil reports whether there is another event up to the given time.
func (t *Timeline) hasEventUntil(until unit.Time) bool {
	next, ok := t.world.NextStepTime()
	return ok && next <= until
}

// restore replaces the world by the last clone before a target if the playhead has to go back,
// or if that clone is ahead of it. before reports whether a world is before the target.
func (t *Timeline) restore(before func(*raftsim.World) bool, back bool) {
	b := t.branch
	k := sort.Search(len(b.checkpoints), func(i int) bool { return !before(b.checkpoints[i].world) })
	from := &b.checkpoints[max(0, k-1)]
	near := t.near[:sort.Search(len(t.near), func(i int) bool { return !before(t.near[i]) })]
	switch {
	case back && len(near) > 0 && near[len(near)-1].Steps() > from.world.Steps():
		t.world, t.near, t.nearCost = near[len(near)-1].Clone(), near, 0
	case back || from.world.Steps() > t.world.Steps():
		t.world, t.near, t.nearCost = b.restore(from), nil, 0
	}
}

// advance runs one event and records it if it is new.
func (t *Timeline) advance() {
	b := t.branch
	if t.observer != nil {
		t.observer.Before(t.world)
	}
	t.world.Step()
	if t.observer != nil {
		t.observer.After(t.world)
	}
	if t.world.Steps() <= b.count {
		t.cloneNearby()
		return
	}
	b.recordStep(t.world)
	if b.addCheckpoint(t.world, b.checkpointBudget(t.numBranches)) {
		t.near = nil
	}
}

// maxNearClones is the maximum number of clones between the last checkpoint and the playhead.
const maxNearClones = 8

// cloneNearby adds a clone to near if the last one is far enough away.
func (t *Timeline) cloneNearby() {
	t.nearCost += t.world.StepCost()
	if t.nearCost < t.branch.spacing/maxNearClones {
		return
	}
	t.nearCost = 0
	if len(t.near) == maxNearClones {
		t.near = append(t.near[:0], t.near[1:]...)
	}
	t.near = append(t.near, t.world.Clone())
}
