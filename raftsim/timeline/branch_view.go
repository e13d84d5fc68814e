package timeline

import (
	"sort"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// sidePlayhead is a second playhead, on any branch.
type sidePlayhead struct {
	branch *branch
	world  *raftsim.World
}

// WorldOf returns the world of a branch at a given time, without moving the playhead. The
// caller must not change it, and it is valid until the next call. WorldOf simulates at most
// budget new events. It continues from the world of the previous call, so that it is cheap to
// play two branches side by side.
func (t *Timeline) WorldOf(id BranchID, to unit.Time, budget int64) (*raftsim.World, error) {
	b, err := t.branchOf(id)
	if err != nil {
		return nil, err
	}
	s := &t.sidePlayhead
	k := sort.Search(len(b.checkpoints), func(i int) bool { return b.checkpoints[i].world.Now() > to })
	from := &b.checkpoints[max(0, k-1)]
	if s.branch != b || s.world.Now() > to || from.world.Steps() > s.world.Steps() {
		*s = sidePlayhead{b, b.restore(from)}
	}
	for last := b.count + budget; s.world.Steps() < last; {
		if next, ok := s.world.NextStepTime(); !ok || next > to {
			s.world.RunUntil(to)
			if s.world.Steps() == b.count {
				b.head = max(b.head, s.world.Now())
			}
			break
		}
		if s.world.Step(); s.world.Steps() > b.count {
			b.recordStep(s.world)
			b.addCheckpoint(s.world, b.checkpointBudget(t.numBranches))
		}
	}
	return s.world, nil
}

// HashAt returns the hash of the current branch at a time before its head.
func (t *Timeline) HashAt(at unit.Time) uint64 {
	b := t.branch
	k := sort.Search(len(b.checkpoints), func(i int) bool { return b.checkpoints[i].world.Now() > at })
	w := b.restore(&b.checkpoints[max(0, k-1)])
	w.RunUntil(at)
	return w.Hash()
}

// NumLandmarksOf returns the number of landmarks of a branch.
func (t *Timeline) NumLandmarksOf(id BranchID) int {
	if b, err := t.branchOf(id); err == nil {
		return b.landmarks.len()
	}
	return 0
}

// LandmarkOf returns landmark i of a branch, which must exist.
func (t *Timeline) LandmarkOf(id BranchID, i int) Landmark {
	return t.branches[id].landmarks.at(i)
}
