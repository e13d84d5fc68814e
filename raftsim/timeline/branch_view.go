package timeline

import (
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// sidePlayhead is a second position in a timeline, used to view another branch without moving the main position. See
// Timeline.WorldOf.
type sidePlayhead struct {
	branch *branch
	world  *raftsim.World
}

// WorldOf returns the simulation of branch id at targetTime, without changing the timeline's position. It stops early
// after maxNewSteps steps that were never simulated before. The result is read-only, and valid until the next call,
// which reuses it.
func (t *Timeline) WorldOf(id BranchID, targetTime unit.Time, maxNewSteps int64) (*raftsim.World, error) {
	b, err := t.branchOf(id)
	if err != nil {
		return nil, err
	}

	s := &t.sidePlayhead
	from := b.lastCheckpoint(func(w *raftsim.World) bool { return w.Now() <= targetTime })
	// Continue from the previous result, unless it is on another branch, past the target or behind the checkpoint.
	if s.branch != b || s.world.Now() > targetTime || from.world.Steps() > s.world.Steps() {
		*s = sidePlayhead{b, b.restore(from)}
	}

	for last := b.Events + maxNewSteps; s.world.Steps() < last; {
		if !s.world.HasStepBy(targetTime) {
			s.world.RunUntil(targetTime)
			if s.world.Steps() == b.Events {
				b.Head = max(b.Head, s.world.Now())
			}
			break
		}

		s.world.Step()
		// b.Events counts the steps simulated before, so this one is new.
		if s.world.Steps() > b.Events {
			b.recordStep(s.world)
			b.addCheckpoint(s.world, b.checkpointBudget(t.numBranches))
		}
	}
	return s.world, nil
}

// HashAt returns the hash of the current branch's trace events up to targetTime, which must already have been
// simulated.
func (t *Timeline) HashAt(targetTime unit.Time) uint64 {
	b := t.branch
	w := b.restore(b.lastCheckpoint(func(w *raftsim.World) bool { return w.Now() <= targetTime }))
	w.RunUntil(targetTime)
	return w.Hash()
}

// NumLandmarksOf returns the number of notable events (landmarks) recorded for branch id, or 0 if it does not exist.
func (t *Timeline) NumLandmarksOf(id BranchID) int {
	if b, err := t.branchOf(id); err == nil {
		return b.landmarks.len()
	}
	return 0
}

// LandmarkOf returns the i-th notable event (landmark) of branch id. Both must exist.
func (t *Timeline) LandmarkOf(id BranchID, i int) Landmark {
	return t.branches[id].landmarks.at(i)
}
