package timeline

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// branchTester is a timeline together with a reference run for each branch.
type branchTester struct {
	*Timeline
	config raftsim.Config
	end    unit.Time
	runs   map[BranchID]*referenceRun
}

// run returns the playhead's branch as a run without jumps.
func (f *branchTester) run(t interface{ Fatal(...any) }) *referenceRun {
	id := f.Branch()
	if f.runs[id] == nil {
		c := f.config
		c.Schedule = f.branch.version.schedule
		s := runReference(t, c, f.end)
		f.runs[id] = &s
	}
	return f.runs[id]
}

// move performs a random seek, step, fork, switch or drop.
func (f *branchTester) move(t *rapid.T, rng mix.Source, actions []action.Scheduled) {
	const much = 1 << 40
	switch rng("move", 7) {
	case 0, 1:
		f.Seek(unit.Time(rng("to", int(f.end/unit.Millisecond)))*unit.Millisecond, much)
	case 2:
		f.Step(int64(rng("n", 400) - 200))
		if f.World().Now() > f.end {
			f.Seek(f.end, much)
		}
	case 3, 4:
		n := f.numBranches
		if _, err := f.ForkWithAction(actions[rng("action", len(actions))].Action); (err != nil) != (n == MaxBranches) {
			t.Fatalf("a fork beside %d branches: %v", n, err)
		}
	case 5:
		list := f.Branches()
		to, now := list[rng("branch", len(list))].ID, f.World().Now()
		if err := f.Switch(to, much); err != nil || f.Branch() != to || f.World().Now() != now {
			t.Fatalf("from %d to branch %d: %v, at %d on branch %d", now, to, err, f.World().Now(), f.Branch())
		}
	case 6:
		list := f.Branches()
		id := list[rng("branch", len(list))].ID
		if err := f.Drop(id); (err != nil) != (id == 0 || id == f.Branch()) {
			t.Fatalf("drop %d on %d: %v", id, f.Branch(), err)
		}
	}
}

// After any operations, each branch is equal to a separate run with the same schedule.
func TestBranches(t *testing.T) {
	depth.FewerChecks(t)
	rapid.Check(t, func(t *rapid.T) {
		rng := simtestutil.RapidRand(t)
		c := generate.CrashConfig(rng)
		f := &branchTester{Timeline: New(simtestutil.NewWorld(t, c)), config: c, end: 600 * unit.Millisecond, runs: map[BranchID]*referenceRun{}}
		f.branch.spacing = 1 + rapid.Int64Range(0, 60).Draw(t, "spacing")
		for range rapid.IntRange(1, 12).Draw(t, "moves") {
			f.move(t, rng, c.Schedule)
			s, w := f.run(t), f.World()
			if w.Steps() >= int64(len(s.hashes)) || w.Hash() != s.hashes[w.Steps()] {
				t.Fatalf("branch %d differs from its own run at event %d", f.Branch(), w.Steps())
			}
		}
		f.checkCompare(t, rng)
	})
}

// checkCompare compares two branches, and separate runs with their schedules step by step.
func (f *branchTester) checkCompare(t *rapid.T, rng mix.Source) {
	list := f.Branches()
	left, right := list[rng("left", len(list))], list[rng("right", len(list))]
	if left.ID != 0 && !slices.ContainsFunc(list, func(b Branch) bool { return b.ID == left.Parent }) {
		t.Fatalf("the parent of branch %d is gone", left.ID)
	}

	before := f.World().Hash()
	d, differ, err := f.Compare(left.ID, right.ID, nil, f.end, 1<<40)
	if err != nil || f.World().Hash() != before {
		t.Fatalf("compare: %v", err)
	}

	a, b := f.config, f.config
	a.Schedule, b.Schedule = left.Schedule, right.Schedule
	x, y := runReference(t, a, f.end), runReference(t, b, f.end)
	at := 0
	for at < min(len(x.hashes), len(y.hashes)) && x.hashes[at] == y.hashes[at] && x.unhashed[at] == y.unhashed[at] {
		at++
	}

	switch same := at == len(x.hashes) && at == len(y.hashes); {
	case same == differ:
		t.Fatalf("compare says different: %v; the runs are alike: %v", differ, same)
	case differ && d.first() != int64(at) && !d.Left.Ended && !d.Right.Ended: // a step can have no events
		t.Fatalf("the first difference is at event %d, not\n%v", at, d)
	}
}

// first returns the lower of the two counts.
func (d Difference) first() int64 { return min(d.Left.Count, d.Right.Count) }

// Moving to a mark is the same as moving event by event until there is one.
func TestMarks(t *testing.T) {
	depth.FewerChecks(t)
	rapid.Check(t, func(t *rapid.T) {
		rng := simtestutil.RapidRand(t)
		c := generate.CrashConfig(rng)
		end := unit.Second
		marks := referenceMarks(simtestutil.NewWorld(t, c), end)
		tl := New(simtestutil.NewWorld(t, c))
		tl.branch.spacing = 1 + rapid.Int64Range(0, 200).Draw(t, "spacing")
		for range rapid.IntRange(1, 20).Draw(t, "moves") {
			m, now := Mark(rng("mark", int(numMarks))), tl.World().Steps()
			list := marks[m]
			i, found := slices.BinarySearch(list, now)
			switch rng("move", 3) {
			case 0:
				tl.Seek(unit.Time(rng("to", int(end/unit.Millisecond)))*unit.Millisecond, 1<<40)
			case 1:
				if found {
					i++
				}
				if ok := tl.Next(m, end, 1<<40); ok != (i < len(list)) || (ok && tl.World().Steps() != list[i]) {
					t.Fatalf("next %v after %d: %v, %d; they are %v", m, now, ok, tl.World().Steps(), list)
				} else if !ok && tl.World().Now() != end {
					t.Fatalf("no %v after %d, and it stands at %d", m, now, tl.World().Now())
				}
			case 2:
				// Previous finds only marks before the head.
				if ok := tl.Previous(m); ok != (i > 0) || (ok && tl.World().Steps() != list[i-1]) {
					t.Fatalf("the %v before %d: %v, %d; they are %v", m, now, ok, tl.World().Steps(), list)
				}
			}
		}
	})
}

// referenceMarks returns the event counts of each mark.
func referenceMarks(w *raftsim.World, end unit.Time) (marks [numMarks][]int64) {
	for next, ok := w.NextStepTime(); ok && next <= end; next, ok = w.NextStepTime() {
		committed := w.Inspector().CommitIndex()
		w.Step()
		var has [numMarks]bool
		for i := range w.Events() {
			if m, ok := classifyEvent(&w.Events()[i]); ok {
				has[m] = true
			}
		}

		has[MarkCommit] = w.Inspector().CommitIndex() > committed
		for m := range has {
			if has[m] {
				marks[m] = append(marks[m], w.Steps())
			}
		}
	}
	return marks
}

// A search ends when its budget is used up.
func TestFindBudget(t *testing.T) {
	tl := New(simtestutil.NewWorld(t, raftsim.DefaultConfig(3)))
	if tl.Next(MarkElection, unit.Second, 3) || tl.World().Steps() != 3 {
		t.Errorf("it is at event %d", tl.World().Steps())
	}
	if !tl.Next(MarkElection, unit.Second, 1000) || tl.World().Leader() == 0 {
		t.Error("no election")
	}
}

// A schedule is refused if it is invalid or contradicts the past.
func TestForkRefuses(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Crash{Member: 1}}, {At: 3 * unit.Second, Action: action.Restart{}}}
	tl := New(simtestutil.NewWorld(t, c))
	tl.Seek(2*unit.Second, 1<<40)
	for want, schedule := range map[string][]action.Scheduled{
		"S4 does not exist":              {c.Schedule[0], {At: 4 * unit.Second, Action: action.Crash{Member: 4}}},
		"1 actions are already done":     nil,
		"but crash S1 was done at 1s":    {{At: unit.Second, Action: action.Crash{Member: 2}}},
		"restart at 2s lies in the past": {c.Schedule[0], {At: 2 * unit.Second, Action: action.Restart{}}},
	} {
		if _, err := tl.Fork(schedule); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}

	if len(tl.Branches()) != 1 {
		t.Error("it has forked")
	}
	for range MaxBranches - 1 {
		if _, err := tl.ForkWithAction(action.Crash{Member: 2}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := tl.ForkWithAction(action.Crash{Member: 2}); !errors.Is(err, ErrTooManyBranches) {
		t.Error(err)
	}
}

// A branch can begin between two actions of one moment. Played from the beginning, it is the same run.
func TestForkBetweenActionsOfOneMoment(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Crash{Member: 1}}, {At: unit.Second, Action: action.Crash{Member: 2}}}
	tl := New(simtestutil.NewWorld(t, c))
	tl.Seek(unit.Second-1, 1<<40)
	tl.Step(1)
	if tl.World().Now() != unit.Second || !tl.World().Member(2).Up {
		t.Fatal("the playhead does not stand between the two")
	}
	if _, err := tl.ForkWithAction(action.Restart{Member: 1}); err != nil {
		t.Fatal(err)
	}

	tl.Seek(3*unit.Second, 1<<40)
	again := simtestutil.NewWorld(t, tl.World().Config())
	again.RunUntil(3 * unit.Second)
	if again.Hash() != tl.World().Hash() || again.Member(2).Up || !again.Member(1).Up {
		t.Errorf("%x, from the beginning %x", tl.World().Hash(), again.Hash())
	}
}
