package experiment_test

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const accuracyScenarios = "../../docs/reference/accuracy/"

// comparison is one table in testdata/accuracy, and the scenario of the same name. docs/reference/accuracy.md
// summarizes the tables, so reread it when one of them changes.
type comparison struct {
	name  string
	seeds int
	rows  []comparisonRow
}

// comparisonRow sets a statistic of one variant beside a published or measured result.
type comparisonRow struct {
	variant   string
	statistic statistic
	reference float64
	// tolerance is the allowed difference in percent of the reference, or notMatched.
	tolerance float64
}

// notMatched marks a result that the table shows without claiming that it agrees.
const notMatched = 0

var comparisons = []comparison{
	// The references follow from the formula in §9.2 of the thesis, except for 16%, which is from its simulation. The
	// tolerances are three standard errors.
	{"split-votes", 2000, []comparisonRow{
		{"1 ms", splitVoteRate, 0.06, 275},
		{"10 ms", splitVoteRate, 5.2, 29},
		{"20 ms", splitVoteRate, 18.1, 14},
		{"10–20 ms", splitVoteRate, 16, 15},
		{"20 ms and two down", splitVoteRate, 48.8, 7},
	}},
	// The references are read from leaderelection/multi-submission-failures.svg in the repository of the thesis.
	{"wan", 2000, []comparisonRow{
		{"one down", meanTime, 469, 5},
		{"two down", meanTime, 632, 5},
		{"one down", quantileTime("p99", 990), 1007, 15},
		{"two down", quantileTime("p99", 990), 1933, 15},
	}},
	// The references are from BenchmarkFailover in tools/compat.
	{"etcd", 1000, []comparisonRow{
		{"1000–2000 ms", quantileTime("p10", 100), 968, 5},
		{"1000–2000 ms", medianTime, 1209, 5},
		{"1000–2000 ms", quantileTime("p90", 900), 1648, 5},
	}},
	// The paper states 287, 513, 35, and 152 ms for Figure 16. The other references are read from the plots
	// benchmarks-randomness and benchmarks-scale of the thesis. Each is from 1,000 trials, which end one message later
	// than ours, when the new leader's heartbeat arrives.
	{"round-trip", 200, []comparisonRow{
		{"150–155 ms", medianTime, 287, notMatched},
		{"150–175 ms", medianTime, 141, notMatched},
		{"150–200 ms", medianTime, 146, notMatched},
		{"150–300 ms", medianTime, 171, notMatched},
		{"50–100 ms", medianTime, 67, notMatched},
		{"12–24 ms", meanTime, 35, notMatched},
	}},
	{"disks", 200, []comparisonRow{
		{"15 ms", medianTime, 287, notMatched},
		{"5 ms", medianTime, 287, notMatched},
		{"2 ms", medianTime, 287, notMatched},
		{"1 ms", medianTime, 287, notMatched},
	}},
	// The paper's fastest trials leave about 9 ms for an election, in which LogCabin probably wrote three times. That
	// suggests a sync of 3 ms. Castaway syncs only twice, once at the candidate and once at the voter.
	{"sync", 300, []comparisonRow{
		{"150–151 ms", medianTime, 1199, notMatched},
		{"150–155 ms", medianTime, 287, 20},
		{"150–175 ms", medianTime, 141, 10},
		{"150–200 ms", medianTime, 146, 10},
		{"150–300 ms", medianTime, 171, 10},
		{"50–100 ms", medianTime, 67, 10},
		{"12–24 ms", meanTime, 35, notMatched},
		{"150–155 ms", quantileTime("p90", 900), 609, notMatched},
		{"150–200 ms", maxTime, 513, notMatched},
		{"12–24 ms", maxTime, 152, notMatched},
	}},
}

// TestAccuracy holds the simulator to the outside figures that it matches. With COMPLETE, it also checks the
// tables, or rewrites them with -update.
func TestAccuracy(t *testing.T) {
	for _, c := range comparisons {
		t.Run(c.name, c.check)
	}
}

func (c comparison) check(t *testing.T) {
	// A sixteenth of the seeds has four times the sampling error.
	seeds := depth.Seeds(c.seeds/16, c.seeds)
	slack := float64(depth.Count(4, 1))
	runs := map[string]func() []experiment.Run{}
	for _, v := range readVariants(t, c.name) {
		runs[v.Name] = sync.OnceValue(func() []experiment.Run { return runElections(t, v, seeds) })
	}

	table := "| variant | statistic | reference | simulator | tolerance |\n|---|---|--:|--:|--:|\n"
	for _, row := range c.rows {
		if row.tolerance == notMatched && !depth.Complete() {
			continue
		}

		got, isLowerBound := row.statistic.compute(runs[row.variant]())
		text := row.format(got, isLowerBound)
		allowed := slack * row.maxDifference()
		agrees := !isLowerBound && math.Abs(got-row.reference) <= allowed
		if row.tolerance != notMatched && !agrees {
			t.Errorf("with %d seeds, the difference must be at most %.2f:\n%s", seeds, allowed, text)
		}
		table += text
	}
	if depth.Complete() {
		checkTable(t, c.name, c.seeds, table)
	}
}

// The experiment of Figure 16 needs four followers with different logs, which its scenarios arrange by timing.
func TestAccuracyScenariosHaveUnevenLogs(t *testing.T) {
	for _, name := range []string{"round-trip", "disks", "sync"} {
		for _, v := range readVariants(t, name) {
			w := newSeededWorld(t, v.Scenario, 1)
			w.RunUntil(experiment.PeriodOf(v.Scenario).Start)
			shortest := w.Member(2).Last.Index
			for i, id := range w.MemberIDs()[1:] {
				if m := w.Member(id); m.Leader != 1 || m.Last.Index != shortest+raft.Index(i) {
					t.Errorf("%s, %s: %v follows %v, and its log ends at %v", name, v.Name, id, m.Leader, m.Last)
				}
			}
		}
	}
}

func (r comparisonRow) maxDifference() float64 { return r.reference * r.tolerance / 100 }

func (r comparisonRow) format(got float64, isLowerBound bool) string {
	s := r.statistic
	simulated := fmt.Sprintf(s.format, got)
	tolerance := "none"
	if isLowerBound {
		simulated = ">" + fmt.Sprintf(s.format, math.Floor(got))
	}
	if r.tolerance != notMatched {
		tolerance = "±" + fmt.Sprintf(s.format, r.maxDifference())
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s |\n",
		r.variant, s.name, fmt.Sprintf(s.format, r.reference), simulated, tolerance)
}

// checkTable compares a scenario's results with its table in testdata/accuracy.
func checkTable(t *testing.T, name string, seeds int, table string) {
	heading := fmt.Sprintf("%s.scenario, seeds 1 to %d\n\n", name, seeds)
	golden.Check(t, "testdata/accuracy/"+name+".txt", heading+table)
}

func readVariants(t *testing.T, name string) []scenario.Variant {
	text, err := os.ReadFile(accuracyScenarios + name + ".scenario")
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	variants, err := s.Variants()
	if err != nil {
		t.Fatal(err)
	}
	if len(variants) == 0 {
		t.Fatalf("%s has no variants", name)
	}
	return variants
}

func newSeededWorld(t *testing.T, s *scenario.Scenario, seed uint64) *raftsim.World {
	config := s.Config()
	config.Seed = seed
	w, err := raftsim.New(config)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// runElections measures the seeds from 1 on, and returns the runs in the order of their time without a leader.
func runElections(t *testing.T, v scenario.Variant, seeds uint64) (runs []experiment.Run) {
	for seed := uint64(1); seed <= seeds; seed++ {
		values := measureElection(newSeededWorld(t, v.Scenario, seed), v.Scenario)
		runs = append(runs, experiment.Run{Seed: seed, Values: values})
	}

	whole := experiment.Execute(v.Scenario, experiment.PeriodOf(v.Scenario), 1)
	for _, m := range []experiment.Measure{experiment.NoLeader, experiment.Terms} {
		if got, want := runs[0].Values[m], whole.Values[m]; got != want {
			t.Errorf("%s: %v is %v, but %v in castaway run", v.Name, m, got, want)
		}
	}

	slices.SortFunc(runs, func(a, b experiment.Run) int { return cmp.Compare(noLeaderTime(a), noLeaderTime(b)) })
	return runs
}

// measureElection is a cheap experiment.Execute. It skips the checker, and ends the run once all running members follow
// a new leader, because the scenarios have no later faults.
func measureElection(w *raftsim.World, s *scenario.Scenario) [experiment.NumMeasures]experiment.Value {
	meter := experiment.NewMeter(experiment.PeriodOf(s))
	isCrash := func(e trace.Event) bool { return e.Kind == trace.MemberCrashed }
	for hasCrashed := false; w.HasStepBy(s.Length()); {
		w.Step()
		meter.AfterStep(w)
		hasCrashed = hasCrashed || slices.ContainsFunc(w.Events(), isCrash)
		if hasCrashed && allFollowLeader(w) {
			return meter.Values(w)
		}
	}
	w.RunUntil(s.Length())
	return meter.Values(w)
}

func allFollowLeader(w *raftsim.World) bool {
	leader := w.Leader()
	return leader != 0 && !slices.ContainsFunc(w.MemberIDs(), func(id raft.ID) bool {
		m := w.Member(id)
		return m.Up && m.Leader != leader
	})
}

// statistic reduces the result of runElections to one number.
type statistic struct {
	name, format string
	compute      func(runs []experiment.Run) (value float64, isLowerBound bool)
}

var splitVoteRate = statistic{"split votes", "%.2f%%", func(runs []experiment.Run) (float64, bool) {
	const oneTerm = 1_000_000 // counts are in millionths
	splits := 0.0
	for _, r := range runs {
		if r.Values[experiment.Terms].N > oneTerm {
			splits++
		}
	}
	return 100 * splits / float64(len(runs)), false
}}

var meanTime = statistic{"mean", "%.0f ms", func(runs []experiment.Run) (float64, bool) {
	sum := 0.0
	for _, r := range runs {
		sum += noLeaderTime(r)
	}
	return sum / float64(len(runs)), slices.ContainsFunc(runs, isUnfinished)
}}

var medianTime, maxTime = quantileTime("median", 500), quantileTime("max", 1000)

// quantileTime returns the statistic for the time with the nearest rank.
func quantileTime(name string, perMille int) statistic {
	return statistic{name, "%.0f ms", func(runs []experiment.Run) (float64, bool) {
		rank := (len(runs)*perMille + 999) / 1000
		return noLeaderTime(runs[rank-1]), slices.ContainsFunc(runs[:rank], isUnfinished)
	}}
}

// noLeaderTime is in milliseconds.
func noLeaderTime(r experiment.Run) float64 {
	return float64(r.Values[experiment.NoLeader].N) / float64(unit.Millisecond)
}

func isUnfinished(r experiment.Run) bool {
	return r.Values[experiment.NoLeader].Kind == experiment.LowerBound
}
