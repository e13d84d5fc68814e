package experiment_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// faultComparison is a table in testdata/accuracy that sets a scenario's result beside that of a real etcd.
type faultComparison struct {
	name    string
	seeds   int
	measure experiment.Measure
	// etcd has the result of BenchmarkScenario in tools/compat for each variant.
	etcd map[string]etcdResult
}

// etcdResult summarizes etcd's runs, in milliseconds.
type etcdResult struct {
	median, lowest, highest float64
	// agrees is set if the simulator's median must be within a factor of two.
	agrees bool
}

var faultComparisons = []faultComparison{
	{"leader-crash", 15, experiment.WriteGap, map[string]etcdResult{
		"timeout 5 s":    {5000, 5000, 5100, false},
		"timeout 500 ms": {1600, 1600, 1600, true},
	}},
	{"leader-disk", 5, experiment.Latency, map[string]etcdResult{
		"no fault":     {2.8, 2.7, 3.2, true},
		"fsync 100 ms": {280, 280, 281, true},
		"fsync 300 ms": {682, 680, 682, true},
	}},
	{"follower-disk", 5, experiment.Latency, map[string]etcdResult{
		"clients at the leader":    {2.8, 2.6, 2.9, true},
		"clients at that follower": {281, 281, 283, true},
	}},
	{"distant-follower", 5, experiment.Latency, map[string]etcdResult{
		"clients at the leader":    {2.7, 2.6, 3.3, true},
		"clients at that follower": {204, 204, 207, true},
	}},
	{"distant-reads", 5, experiment.Latency, map[string]etcdResult{
		"clients at the leader": {384, 381, 384, true},
		"clients at a follower": {787, 786, 789, true},
	}},
	{"frozen-leader", 5, experiment.WriteGap, map[string]etcdResult{
		"clients at a follower, timeout 10 s": {5000, 1000, 5000, false},
		"clients anywhere, timeout 1 s":       {2100, 1000, 3100, true},
	}},
	{"packet-loss", 5, experiment.TailLatency, map[string]etcdResult{
		"no fault": {7.3, 6, 8.6, false},
		"loss 1%":  {11, 9, 12, true},
		"loss 5%":  {211, 209, 215, true},
	}},
	{"short-partition", 5, experiment.WriteGap, map[string]etcdResult{
		"clients at the leader": {410, 400, 417, true},
		"clients at a follower": {414, 409, 432, false},
	}},
}

// TestAccuracyUnderFaults runs one seed of the variants that agree with etcd. With COMPLETE, it checks the whole tables.
func TestAccuracyUnderFaults(t *testing.T) {
	for _, c := range faultComparisons {
		t.Run(c.name, c.check)
	}
}

func (c faultComparison) check(t *testing.T) {
	format := func(milliseconds float64) string {
		return c.measure.Format(experiment.Value{Kind: experiment.Exact, N: int64(milliseconds * float64(unit.Millisecond))})
	}

	table := fmt.Sprintf("| `%v` | simulator | etcd | etcd's range | within a factor of two |\n|---|--:|--:|--:|---|\n", c.measure)
	for _, v := range readVariants(t, c.name) {
		etcd := c.etcd[v.Name]
		if !etcd.agrees && !depth.Complete() {
			continue
		}

		var runs []experiment.Run
		for seed := range depth.Seeds(1, c.seeds) {
			r := experiment.Execute(v.Scenario, experiment.PeriodOf(v.Scenario), seed+1)
			if r.Failure != "" || len(r.Gaps) > 0 {
				t.Fatalf("%s: the run has failed or missed an action: %+v", v.Name, r)
			}
			runs = append(runs, r)
		}

		got := experiment.Summarize(runs, c.measure).Median
		ratio := float64(got.N) / float64(unit.Millisecond) / etcd.median
		verdict := "**no**"
		if got.Kind == experiment.Exact && ratio >= 0.5 && ratio <= 2 {
			verdict = "yes"
		} else if etcd.agrees {
			t.Errorf("%s: %s is not within a factor of two of etcd's %s", v.Name, c.measure.Format(got), format(etcd.median))
		}
		table += fmt.Sprintf("| %s | %s | %s | %s to %s | %s |\n",
			v.Name, c.measure.Format(got), format(etcd.median), format(etcd.lowest), format(etcd.highest), verdict)
	}
	if depth.Complete() {
		checkTable(t, c.name, c.seeds, table)
	}
}
