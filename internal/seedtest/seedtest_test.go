package seedtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

func TestBatchesCoverEachSeedOnce(t *testing.T) {
	var mu sync.Mutex
	var batches []string
	NewSuite[*Outcome](Plan{First: 1, Count: 8}).RunBatches(4, 3, func(from, to uint64) {
		mu.Lock()
		defer mu.Unlock()
		batches = append(batches, fmt.Sprint(from, "-", to))
	})

	slices.Sort(batches)
	if want := []string{"1-4", "4-7", "7-9"}; !slices.Equal(batches, want) {
		t.Errorf("batches = %v, want %v", batches, want)
	}
}

func TestLowestFailureDoesNotDependOnWorkers(t *testing.T) {
	for _, keepGoing := range []bool{false, true} {
		for workers := 1; workers <= 8; workers++ {
			s := NewSuite[*Outcome](Plan{Count: 100})
			s.KeepGoing = keepGoing
			s.Run(workers, func(seed uint64) {
				o := &Outcome{Seed: seed, Verdict: Passed}
				if seed >= 15 {
					o.Raise(Failed, "wrong")
				}
				s.Add(o)
			})

			c := s.Conclude()
			ranAll := len(s.Results()) == 100
			if c.Verdict != Failed || c.Cause.Seed != 15 || ranAll != keepGoing {
				t.Errorf("%d workers: %v in seed %d, after %d runs", workers, c.Verdict, c.Cause.Seed, len(s.Results()))
			}
		}
	}
}

// The later a seed starts, the sooner it's ready to report.
func TestSeedsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reports []uint64
		s := NewSuite[*Outcome](Plan{Count: 6})
		s.StartsAlone = true
		s.Run(4, func(seed uint64) {
			if seed > 0 && len(s.Results()) == 0 {
				t.Errorf("seed %d started beside the first", seed)
			}
			time.Sleep(time.Duration(10-seed) * time.Second)
			s.AwaitTurn(seed)
			reports = append(reports, seed)
			s.Add(&Outcome{Seed: seed})
		})
		if want := []uint64{0, 1, 2, 3, 4, 5}; !slices.Equal(reports, want) {
			t.Errorf("reports = %v, want %v", reports, want)
		}
	})
}

func TestConclude(t *testing.T) {
	outcomes := map[string]Outcome{
		"zero":      {},
		"passed":    {Verdict: Passed},
		"warned":    {Verdict: Passed, Warning: "it is weak"},
		"short":     {Verdict: Passed, EndedBeforeFaults: true},
		"a":         {Verdict: Passed, Happened: []string{"a"}, Missed: []MissedFault{{"b", "no b"}}},
		"b":         {Verdict: Passed, Happened: []string{"b"}, Missed: []MissedFault{{"a", "no a"}}},
		"idle":      {Verdict: Untested, Reason: "no request", Happened: []string{"b"}},
		"undecided": {Verdict: Undecided, Reason: "too long"},
		"failed":    {Verdict: Failed, EndedBeforeFaults: true},
		"bug":       {Verdict: Bug},
	}

	for _, test := range []struct {
		seeds   string
		verdict Verdict
		text    string
	}{
		{"", Untested, "there were no runs"},
		{"passed passed", Passed, "2 tested []"},
		{"warned warned", Passed, "warning: 2 runs. With seed 0, it is weak"},
		{"short short", Untested, "nothing was tested: with seed 0, no fault affected any of the program's requests or watches"},
		{"short idle", Untested, "nothing was tested"},
		{"short passed short", Passed, "1 tested [Not tested: 2 runs. With seed 0"},
		{"a a", Untested, "no b"},
		{"a idle", Untested, "no b"},
		{"a b", Passed, "2 tested []"},
		{"passed zero", Undecided, "with seed 1, the run did not finish"},
		{"passed undecided", Undecided, "too long"},
		{"undecided failed passed", Failed, ""},
		{"failed bug", Bug, ""},
	} {
		s := NewSuite[*Outcome](Plan{})
		for seed, name := range strings.Fields(test.seeds) {
			o := outcomes[name]
			o.Seed = uint64(seed)
			s.Add(&o)
		}

		c := s.Conclude()
		text := fmt.Sprint(c.Reason, len(c.Tested), " tested ", c.Warnings)
		if c.Verdict != test.verdict || !strings.Contains(text, test.text) {
			t.Errorf("%s: %v: %s; want %v and %q", test.seeds, c.Verdict, text, test.verdict, test.text)
		}
	}
}

func TestWarningsAreBounded(t *testing.T) {
	s := NewSuite[*Outcome](Plan{Count: 100})
	s.Run(1, func(seed uint64) { s.Add(&Outcome{Seed: seed, Verdict: Untested, Reason: fmt.Sprint(seed)}) })
	if warnings := s.Conclude().Warnings; len(warnings) != maxWarnings || !strings.Contains(warnings[0], "97 runs") {
		t.Errorf("got %q", warnings)
	}
}

var allFaults = Selection{"1", "2", "3", "4", "5", "6", "7", "8"}

func outcomeWith(only Selection, v Verdict, signature string) *Outcome {
	o := &Outcome{Verdict: v, Signature: []string{signature}}
	for _, id := range only {
		o.Faults = append(o.Faults, Fault{ID: id, Text: "fault " + id})
	}
	return o
}

func failIf(condition bool, only Selection) *Outcome {
	if condition {
		return outcomeWith(only, Failed, "here")
	}
	return outcomeWith(only, Passed, "")
}

func TestShrink(t *testing.T) {
	// A program returns the outcome of its nth rerun.
	type program func(only Selection, n int) *Outcome
	needs := func(ids ...string) program {
		return func(only Selection, _ int) *Outcome {
			return failIf(!slices.ContainsFunc(ids, func(id string) bool { return !only.Includes(id) }), only)
		}
	}

	endsAt := func(last int, v Verdict) program {
		return func(only Selection, n int) *Outcome {
			if n >= last {
				return outcomeWith(only, v, "")
			}
			return needs("3")(only, n)
		}
	}

	all := allFaults.String()

	for _, test := range []struct {
		name         string
		program      program
		want, ending string
	}{
		{"one fault", needs("3"), "3", "Of 8 faults, these are enough:\n    fault 3"},
		{"two faults", needs("2", "7"), "2,7", "fault 7"},
		{"all faults", needs(allFaults...), all, "fault 8"},
		{"no fault", needs(), "none", "without any random fault."},
		{"another failure with fewer faults", func(only Selection, n int) *Outcome {
			o := needs("2", "7")(only, n)
			o.Raise(Failed, "", "elsewhere")
			return o
		}, "2,7", "fault 7"},
		{"never again", needs("9"), all, "in 0 of 1 rerun with the same faults."},
		{"at random", func(only Selection, n int) *Outcome { return failIf(n == 2, only) }, "8", "once with only these:\n    fault 8\nThe failure is not deterministic: it occurred in 1 of 2 reruns with the same faults."},
		{"little time", endsAt(5, NotRun), "1,2,3,4", "fewer faults might be enough."},
		{"undecided reruns", endsAt(1, Undecided), all, "fewer faults might be enough."},
		{"no time", endsAt(1, NotRun), all, "fewer faults might be enough."},
		{"a bug of Castaway", endsAt(3, Bug), "7", "fewer faults might be enough."},
	} {
		var tried []Selection
		s := Shrinker[*Outcome]{Suspects: Selection{"8", "7"}, Rerun: func(only Selection) *Outcome {
			tried = append(tried, only)
			return test.program(only, len(tried))
		}}.Shrink(t.Context(), failIf(true, allFaults))

		got := s.Smallest.Selection().String()
		if got != test.want || !tried[0].IsNone() || !strings.HasSuffix(s.String(), test.ending+"\n") {
			t.Errorf("%s: got %s after %v: %v", test.name, got, tried, s)
		}
	}
}

func TestShrinkConfirmsAfterItsTime(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	rerun := func(only Selection) *Outcome { return failIf(true, only) }
	s := Shrinker[*Outcome]{Rerun: rerun}.Shrink(ctx, rerun(allFaults))
	if !s.StoppedEarly || s.Repeats != 1 || len(s.Smallest.Faults) != len(allFaults) {
		t.Errorf("%d repeats: %v", s.Repeats, s)
	}
}

// Whichever sets of faults fail, the result does, no fault can be removed from it, and workers don't change it.
func TestShrinkIsMinimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		failing := rapid.SliceOfN(rapid.IntRange(0, 5), 256, 256).Draw(t, "failing")
		rerun := func(only Selection) *Outcome {
			set := 0
			for _, id := range only {
				set |= 1 << slices.Index(allFaults, id)
			}
			return failIf(set == 255 || failing[set] == 5, only)
		}

		shrink := func(workers int) Selection {
			s := Shrinker[*Outcome]{Rerun: rerun, Suspects: allFaults, Workers: workers}
			return s.Shrink(t.Context(), rerun(allFaults)).Smallest.Selection()
		}

		got := shrink(1)
		if parallel := shrink(4); rerun(got).Verdict != Failed || !slices.Equal(got, parallel) {
			t.Fatalf("got %v, and in parallel %v", got, parallel)
		}
		for i := range got {
			if rerun(slices.Concat(got[:i], got[i+1:])).Verdict == Failed {
				t.Fatalf("%v also fails without %s", got, got[i])
			}
		}
	})
}
