package timeline

import (
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// branch is one run of a timeline, from the start to the head.
type branch struct {
	Branch
	version *scheduleVersion
	// checkpoints are ordered by event count. The first one is the start of the run. Those
	// before the fork are shared with the parent.
	checkpoints []checkpoint
	// spacing is the replay cost between two checkpoints, and cost the replay cost since the last one, both in the
	// units of World.StepCost.
	spacing, cost int64
	// count and head are the event count and the time at the head: the furthest point that was
	// simulated.
	count int64
	head  unit.Time
	// landmarks of the run, and for each mark the event counts at which it occurred.
	landmarks landmarkList
	marks     [numMarks]cow.Vector[int64]
	// committed is the highest index known to be committed at the head.
	committed int
}

// scheduleVersion identifies a schedule by pointer. A checkpoint whose version differs from that of its branch is
// rescheduled when it is restored.
type scheduleVersion struct{ schedule []action.Scheduled }

// checkpoint is a clone of the world, with the schedule that the clone contains.
type checkpoint struct {
	world   *raftsim.World
	version *scheduleVersion
	// logEntries is the total number of entries in all members' logs, and lastIndexSum the sum of their last indexes.
	logEntries, lastIndexSum int
	// members is the number of members that exist.
	members int
	// snapshot is the newest snapshot of any member. Members share equal snapshots.
	snapshot raft.Snapshot
}

func newCheckpoint(w *raftsim.World, e *scheduleVersion) checkpoint {
	c := checkpoint{world: w.Clone(), version: e}
	for _, id := range w.MemberIDs() {
		c.members++
		if r := w.Replica(id); r != nil {
			last := r.Node().Last().Index
			c.logEntries += int(last - r.Node().First())
			c.lastIndexSum += int(last)
			if x := r.Node().Snapshot(); x.Last.Index > c.snapshot.Last.Index {
				c.snapshot = x
			}
		}
	}
	return c
}

// size estimates the memory that a checkpoint needs in addition to the previous one, in bytes.
// The two share all log entries except new ones, and the snapshot if it is the same.
func (c *checkpoint) size(before *checkpoint) int {
	const member, entry = 23 << 10, 250
	size := member*c.members + entry*min(c.logEntries, max(0, c.lastIndexSum-before.lastIndexSum))
	if c.snapshot.Last != before.snapshot.Last {
		size += int(c.snapshot.Size)
	}
	return size
}

const (
	initialSpacing = 256
	// maxCheckpoints is the maximum number of checkpoints of a branch. A long run keeps at
	// least minCheckpoints, even if they exceed the memory budget.
	maxCheckpoints = 256
	minCheckpoints = 16
	// memoryBudget is the memory budget for the history of all branches, in bytes. landmarkSize is the
	// estimated size of a landmark, including its operation.
	memoryBudget = 58 << 20
	landmarkSize = 150
)

// checkpointBudget returns the memory budget for the checkpoints of one of n branches, in bytes.
// Landmarks use up part of it, so that a longer run keeps fewer checkpoints.
func (b *branch) checkpointBudget(n int) int {
	return memoryBudget/max(1, n) - landmarkSize*b.landmarks.len()
}

// newBranch returns a branch that starts with a new world.
func newBranch(w *raftsim.World) *branch {
	e := &scheduleVersion{w.Config().Schedule}
	return &branch{
		Branch:  Branch{Parent: NoBranch},
		version: e, checkpoints: []checkpoint{newCheckpoint(w, e)}, spacing: initialSpacing,
	}
}

// restore returns a clone of a checkpoint's world, with the branch's schedule.
func (b *branch) restore(c *checkpoint) *raftsim.World {
	w := c.world.Clone()
	if c.version != b.version {
		w.Reschedule(b.version.schedule)
	}
	return w
}

// restoreBefore returns the world of the last checkpoint at or before an event.
func (b *branch) restoreBefore(count int64) *raftsim.World {
	k := sort.Search(len(b.checkpoints), func(i int) bool { return b.checkpoints[i].world.Steps() > count })
	return b.restore(&b.checkpoints[max(0, k-1)])
}

// worldAt returns the world right after an event before the head.
func (b *branch) worldAt(count int64) *raftsim.World {
	w := b.restoreBefore(count)
	for w.Steps() < count {
		w.Step()
	}
	return w
}

// recordStep records the last step of a world that has passed the head.
func (b *branch) recordStep(w *raftsim.World) {
	b.count, b.head = w.Steps(), max(b.head, w.Now())
	var seen [numMarks]bool
	for i := range w.Events() {
		e := &w.Events()[i]
		if e.IsLandmark() {
			b.landmarks.add(w, e)
		}
		if m, ok := markOf(e); ok {
			seen[m] = true
		}
	}
	if n := int(w.CommitIndex()); n > b.committed {
		b.committed, seen[MarkCommit] = n, true
	}
	for m := range seen {
		if seen[m] {
			b.marks[m].Append(b.count)
		}
	}
}

// addCheckpoint adds a checkpoint of w if the last one is far enough away, and reports whether
// it did. maxBytes is the memory budget for all checkpoints.
func (b *branch) addCheckpoint(w *raftsim.World, maxBytes int) bool {
	b.cost += w.StepCost()
	if b.cost < b.spacing {
		return false
	}
	b.cost = 0
	b.checkpoints = append(b.checkpoints, newCheckpoint(w, b.version))
	b.dropCheckpoints(maxBytes)
	return true
}

// dropCheckpoints drops checkpoints until the others fit into the memory budget. Each dropped
// one increases the spacing of future ones.
func (b *branch) dropCheckpoints(maxBytes int) {
	for n := len(b.checkpoints); n > maxCheckpoints || n > minCheckpoints && b.size() > maxBytes; n-- {
		k := b.checkpointToDrop()
		b.checkpoints = slices.Delete(b.checkpoints, k, k+1)
		b.spacing += 1 + b.spacing/int64(n)
	}
}

// size estimates the memory of all checkpoints, in bytes.
func (b *branch) size() (size int) {
	for i := 1; i < len(b.checkpoints); i++ {
		size += b.checkpoints[i].size(&b.checkpoints[i-1])
	}
	return size
}

// checkpointToDrop returns the checkpoint whose removal adds the least replay work per byte. The
// first and last are never removed.
func (b *branch) checkpointToDrop() int {
	best, least := 1, int64(math.MaxInt64)
	for i := 1; i < len(b.checkpoints)-1; i++ {
		before, c := &b.checkpoints[i-1], &b.checkpoints[i]
		// Without c, going to a moment between c and the next checkpoint replays all events
		// since the previous one.
		longer := (c.world.Steps() - before.world.Steps()) * (b.checkpoints[i+1].world.Steps() - c.world.Steps())
		if use := longer / int64(1+c.size(before)>>10); use < least {
			best, least = i, use
		}
	}
	return best
}

// truncate discards the checkpoints, landmarks and marks after the last event of w, which becomes the head.
func (b *branch) truncate(w *raftsim.World) {
	count := w.Steps()
	k := sort.Search(len(b.checkpoints), func(i int) bool { return b.checkpoints[i].world.Steps() > count })
	clear(b.checkpoints[k:])
	b.checkpoints = b.checkpoints[:k]
	b.landmarks.truncate(b.landmarks.countUntil(count), w)
	for m := range b.marks {
		list := &b.marks[m]
		list.Truncate(sort.Search(list.Len(), func(i int) bool { return list.At(i) > count }))
	}
	b.count, b.head, b.cost = count, w.Now(), 0
	b.committed = int(w.CommitIndex())
}

// clone returns a copy that shares the recorded data.
func (b *branch) clone() *branch {
	c := *b
	c.checkpoints = append([]checkpoint(nil), b.checkpoints...)
	c.landmarks = b.landmarks.clone()
	for m := range c.marks {
		c.marks[m] = b.marks[m].Clone()
	}
	return &c
}
