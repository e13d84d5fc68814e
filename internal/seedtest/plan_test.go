package seedtest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

func TestParseSettings(t *testing.T) {
	for _, test := range []struct {
		settings Settings
		want     Plan
		problem  string
	}{
		{want: Plan{First: 1, Count: 20, Shards: 1}},
		{settings: Settings{First: "0", Count: "7", Shard: "2/3", Budget: "1m"}, want: Plan{Count: 7, Shard: 2, Shards: 3, Budget: time.Minute}},
		{settings: Settings{Budget: "1s"}, want: Plan{First: 1, Shards: 1, Budget: time.Second}},
		{settings: Settings{Budget: "0"}, want: Plan{First: 1, Count: 20, Shards: 1}},
		{settings: Settings{First: "random"}, want: Plan{First: uint64(randomSeed()), IsRandom: true, Count: 20, Shards: 1}},
		{settings: Settings{First: "random", Shard: "0/2"}, problem: "the same number"},
		{settings: Settings{First: "-1"}, problem: "--seed: "},
		{settings: Settings{Count: "0"}, problem: "--seeds: "},
		{settings: Settings{Budget: "10"}, problem: "--for: "},
		{settings: Settings{Shard: "4/4"}, problem: "--shard: "},
		{settings: Settings{Shard: "1"}, problem: "--shard: "},
		{settings: Settings{Shard: "0/99999999999999999999"}, problem: "--shard: "},
	} {
		got, err := test.settings.FromFlags("--", "seed").Parse(1, 20)
		if (err == nil) != (test.problem == "") || (err == nil && got != test.want) ||
			!strings.Contains(fmt.Sprint(err), test.problem) {
			t.Errorf("%+v: got %+v, %v", test.settings, got, err)
		}
	}
}

// The shards have the batches of one run, and the same lowest failure. None is empty, and none repeats another unless
// there are too few batches.
func TestShardsEqualOneRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan := Plan{
			First: rapid.Uint64Max(math.MaxUint64-100).Draw(t, "first"), Count: rapid.IntRange(1, 100).Draw(t, "count"),
		}
		size := rapid.Uint64Range(1, 20).Draw(t, "size")
		shards := rapid.IntRange(1, 8).Draw(t, "shards")
		failEvery := rapid.Uint64Range(1, 200).Draw(t, "failEvery")
		keepGoing := rapid.Bool().Draw(t, "keepGoing")

		// run counts the batches of a plan in the given map, and returns its lowest failing seed.
		run := func(p Plan, batches map[[2]uint64]int) uint64 {
			s := NewSuite[*Outcome](p)
			s.KeepGoing = keepGoing
			s.RunBatches(1, size, func(from, to uint64) {
				batches[[2]uint64{from, to}]++
				for seed := from; seed < to; seed++ {
					o := &Outcome{Seed: seed, Verdict: Passed}
					if seed%failEvery == 0 {
						o.Verdict = Failed
					}
					s.Add(o)
				}
			})

			c := s.Conclude()
			if c.Verdict == Passed {
				return math.MaxUint64
			}
			if c.Verdict != Failed {
				t.Fatalf("%+v: %s", p, c.Reason)
			}
			return c.Cause.Seed
		}

		whole, parts := map[[2]uint64]int{}, map[[2]uint64]int{}
		want := run(plan, whole)
		var failures []uint64
		for plan.Shards = shards; plan.Shard < shards; plan.Shard++ {
			failures = append(failures, run(plan, parts))
		}

		if slices.Min(failures) != want {
			t.Errorf("the shards fail in %v, one run in %d", failures, want)
		}
		if keepGoing && (len(parts) != len(whole) || (len(whole) >= shards && !maps.Equal(parts, whole))) {
			t.Errorf("the shards have the batches %v, one run %v", parts, whole)
		}
	})
}

func TestBudget(t *testing.T) {
	for _, test := range []struct {
		plan Plan
		want string
	}{
		{Plan{Budget: 3500 * time.Millisecond}, "[0 1 2 3] []"},
		{Plan{Budget: 2 * time.Second, Shard: 1, Shards: 4}, "[1 5] []"},
		{Plan{Budget: 1}, "[0] []"},
		{Plan{Budget: time.Hour, Count: 2}, "[0 1] []"},
		{Plan{Budget: 2 * time.Second, Count: 9}, "[0 1] [Time ran out before seed 2]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := NewSuite[*Outcome](test.plan)
			time.Sleep(time.Minute) // such as rafttest's build, which does not count

			var seeds []uint64
			s.Run(1, func(seed uint64) {
				time.Sleep(time.Second)
				seeds = append(seeds, seed)
				s.Add(&Outcome{Seed: seed, Verdict: Passed})
			})
			if c := s.Conclude(); c.Verdict != Passed || fmt.Sprint(seeds, c.Warnings) != test.want {
				t.Errorf("%+v: %v with %v and %q, want %s", test.plan, c.Verdict, seeds, c.Warnings, test.want)
			}
		})
	}
}
