package campaign

import (
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

func TestCounts(t *testing.T) {
	x, err := fuzz.Parse(`castaway 1
at 1s crash S1
at 1.1s crash S1
at 1.2s restart S1
at 1.3s crash S2
at 1.4s kill S1
at 1.5s restart S1
at 3s client you@leader get x --rev=99
run 4s
`)
	if err != nil {
		t.Fatal(err)
	}

	counts := Counts{}
	for range 2 {
		c := newCounter(nil)
		o, err := fuzz.RunWith(&x, fuzz.Options{Observer: c})
		if err != nil {
			t.Fatal(err)
		}
		c.addTo(counts, x.Config.Schedule, o.At)
	}
	if n := counts[Messages.key("RequestVote of a later term to a follower")]; n.Runs != 2 {
		t.Errorf("the requests for votes are counted as %+v", n)
	}

	for topic, rows := range map[Topic][]Row{
		Actions: {{"crash", Count{2, 4}, ""}, {"restart", Count{2, 4}, ""}, {"kill", Count{2, 2}, ""}, {"flip bit", Count{}, ""}},
		Events:  {{"action-skipped", Count{2, 2}, ""}, {"snapshot-installed", Count{}, ""}},
		Causes:  {{"the network lost it", Count{}, ""}},
		Messages: {
			{"TimeoutNow of the same term to a follower", Count{}, ""},
			{"RequestVote of an earlier term to a leader", Count{}, ""},
		},
		Refusals: {{"etcdserver: mvcc: required revision is a future revision", Count{2, 2}, ""}},
	} {
		got := counts.Rows(topic)
		for _, want := range rows {
			if !slices.Contains(got, want) || got[0].Runs != 2 {
				t.Errorf("%s: %v lacks %v, or is not sorted", topic, got, want)
			}
		}
	}
}

func TestStatisticsAreBounded(t *testing.T) {
	samples := 0
	for run := 1; run < 1<<20; run++ {
		if isSampled(run) {
			samples++
		}
	}
	if want := 15 + 8*16; samples != want {
		t.Errorf("%d samples, want %d", samples, want)
	}

	counts := Counts{}
	for i := range 2 * maxCounts {
		counts.add(Refusals.key(fmt.Sprint(i)), Count{1, 1})
	}

	counts.add(Events.key("new"), Count{1, 1})
	if len(counts) != maxCounts+1 {
		t.Errorf("%d counts", len(counts))
	}
}

// checkImpossible fails the test if counts has something that is claimed to be impossible.
func checkImpossible(t *testing.T, counts Counts) {
	t.Helper()
	for _, row := range slices.Concat(counts.Rows(Messages), counts.Rows(Causes)) {
		if row.Runs > 0 && row.WhyImpossible != "" {
			t.Errorf("%q occurred in %d runs, contrary to this: %s", row.Label, row.Runs, row.WhyImpossible)
		}
	}
}

// A few hundred runs deliver nearly all messages that are possible, and no others.
func TestDeliveries(t *testing.T) {
	counts := Counts{}
	for seed := range depth.Seeds(200, 1000) {
		x, adversary := generate.AcrossRoles(generate.Everything, nil, mix.NewSource(seed))
		c := newCounter(adversary)
		o, err := fuzz.RunWith(&x, fuzz.Options{Observer: c})
		if err != nil || o.Property != "" {
			t.Fatalf("seed %d: %+v, %v", seed, o, err)
		}
		c.addTo(counts, x.Config.Schedule, o.At)
	}
	checkImpossible(t, counts)

	// The rarest ones take thousands of runs.
	missing := slices.DeleteFunc(counts.Rows(Messages), func(r Row) bool { return r.Runs > 0 || r.WhyImpossible != "" })
	if len(missing) > int(numDeliveries)/8 {
		t.Errorf("%d kinds of deliveries never occurred: %v", len(missing), missing)
	}
}

// A fault starts the check of liveness again, so that an earlier result no longer counts.
func TestOnlyTheLatestSettleCounts(t *testing.T) {
	for lines, want := range map[string][2]int{
		"at 3s crash S3\nrun 9s":                               {1, 0},
		"at 3s crash S3\nrun 3.1s":                             {0, 1},
		"at 3s crash S2 S3\nrun 9s":                            {0, 1},
		"at 3s crash S3\nrun 9s\nrule quorum votes == members": {0, 0},
	} {
		x, err := fuzz.Parse("castaway 1\nat 1s settle 5s\n" + lines)
		if err != nil {
			t.Fatal(err)
		}
		run := newCounter(nil)
		o, err := fuzz.RunWith(&x, fuzz.Options{Observer: run})
		if err != nil || run.kinds[trace.Settled] == 0 {
			t.Fatalf("%s\nthe first check did not settle: %+v, %v", lines, o, err)
		}

		var c Campaign
		c.recordStatistics(run, &x, &o)
		if settled, unchecked := c.Counts.Liveness(); [2]int{settled, unchecked} != want {
			t.Errorf("%s\n%d settled and %d unchecked, want %v", lines, settled, unchecked, want)
		}
	}
}
