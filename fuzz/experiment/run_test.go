package experiment

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func mustParse(t testing.TB, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// In this cluster, every message takes 10 ms and nothing happens by itself, so the values can be worked out by hand: an
// election takes 20 ms, and a request 40 ms.
const cluster = "castaway 1\nrules paper\ntiming election 1000s heartbeat 50ms\nnetwork latency 10ms\n" +
	"disk write 1us sync 1us\nclient A manual timeout 500ms\nclient B manual timeout 100s\nrun 3s\nat 0s timeout S1\n"

// execute runs the cluster with actions, which are separated by semicolons.
func execute(t *testing.T, actions string) Run {
	t.Helper()
	text := cluster
	if actions != "" {
		text += "at " + strings.ReplaceAll(actions, "; ", "\nat ")
	}
	return executeFirst(mustParse(t, text))
}

func TestMeasures(t *testing.T) {
	const swap = `txn --compare 'version("k") = "0"' --then 'put k 1'`
	for _, c := range []struct{ actions, want string }{
		{"", "20 ms, -, -, -, 1, -, 1, 20 ms, -, 0"},
		{"1s mark m; 1s isolate S1", "0 ms, -, -, -, 0, -, 0, >2 s, -, 0"},
		{"1s mark m; 1s crash S1; 1.5s timeout S2", "520 ms, -, -, -, 1, -, 1, 520 ms, -, 0"},
		{"500ms crash S1; 1s mark m; 1.5s timeout S2", "520 ms, -, -, -, 1, -, 1, 520 ms, -, 0"},
		{"1s mark m; 2s crash S1 S2; 2.1s timeout S3; 2.2s timeout S3", ">1 s, -, -, -, 2, -, 0, >1 s, -, 0"},
		{"1s mark m; 1s client A@S1 put k 1; 2s client A@S1 get k", "0 ms, 40 ms, 40 ms, 0%, 0, -, 0, 0 ms, 40 ms, 0"},
		{"2s mark m; 2.6s client A@S1 put k 1", "0 ms, 640 ms, 40 ms, 0%, 0, -, 0, 0 ms, 40 ms, 0"},
		{"1s mark m; 1s client A@S1 " + swap + "; 2010ms client A@S1 " + swap, "0 ms, >1 s, 40 ms, 0%, 0, 1, 0, 0 ms, 40 ms, 0"},
		{"500ms client A@S1 put k 1; 1s mark m; 2s client A@S1 " + swap, "0 ms, >1 s, 40 ms, 0%, 0, >1, 0, 0 ms, 40 ms, 0"},
		{"1s mark m; 1s isolate S1; 1s client A@S1 put k 1", "0 ms, >500 ms, error, 100%, 0, -, 0, >2 s, error, 0"},
		{"1s mark m; 1s isolate S1; 2s client B@S1 put k 1", "0 ms, >2 s, >1 s, -, 0, -, 0, >2 s, >1 s, 0"},
		{"1s mark m; 1s isolate S1; 1.2s heal; 2s pause S2 S3; 2.3s resume", "0 ms, -, -, -, 0, -, 0, 500 ms, -, 0"},
		{"1s mark m; 1s isolate S3; 1.1s timeout S3; 1.2s timeout S3", "0 ms, -, -, -, 2, -, 0, 0 ms, -, 0"},
		{
			"1s mark m; 1s isolate S3; 1s client A@S1 put k 1; 1s client A@S1 put k 2; 2s pause S2; 2s client B@S1 get k",
			"0 ms, 40 ms, 40 ms, 0%, 0, -, 0, >1 s, >1 s, 2",
		},
	} {
		r := execute(t, c.actions)
		var values []string
		for m := range Outage { // which has its own test
			values = append(values, m.Format(r.Values[m]))
		}
		if got := strings.Join(values, ", "); got != c.want || r.Failure != "" {
			t.Errorf("%s: %s %s; want %s", c.actions, got, r.Failure, c.want)
		}
	}
}

func TestOutage(t *testing.T) {
	for _, c := range []struct{ actions, want string }{
		{"", "20 ms"},
		{"1s client A@S1 put k 1", "0 ms"},
		{"1s isolate S1; 1.17s timeout S2", "190 ms"},
		{"1s isolate S1", ">2 s"},
		{"0s crash S2 S3; 1s restart; 1s timeout S1", "1 s"},
		{"1s isolate S1; 1.2s heal; 2s pause S2 S3; 2.3s resume", "300 ms"},
		{"1s isolate S1; 1.5s heal; 2.9s isolate S1", "500 ms"},
		{"500ms crash S1; 1s mark m; 1.5s timeout S2", "520 ms"},
		{"500ms isolate S1; 900ms heal; 1s mark m", "0 ms"},
	} {
		r := execute(t, c.actions)
		if got := Outage.Format(r.Values[Outage]); got != c.want || r.Failure != "" {
			t.Errorf("%s: %s %s; want %s", c.actions, got, r.Failure, c.want)
		}
	}
}

// Whatever the unfinished runs would have taken, an exact percentile is the true one, and a lower bound is not above it.
func TestPercentilesAreTrue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		truth := rapid.SliceOfN(rapid.Int64Range(0, 20), 1, 120).Draw(t, "true values")
		runs := []Run{{Failure: "not measured"}}
		for _, n := range truth {
			v := Value{Exact, n}
			if end := rapid.Int64Range(10, 25).Draw(t, "end"); end < n {
				v = Value{LowerBound, end}
			}
			runs = append(runs, Run{Seed: uint64(len(runs)), Values: [NumMeasures]Value{NoLeader: v}})
		}

		s := Summarize(runs, NoLeader)
		slices.Sort(truth)
		for i, got := range []Value{s.Median, s.P99, s.Max} {
			rank := 1
			for 100*rank < []int{50, 99, 100}[i]*len(truth) {
				rank++
			}
			want := truth[rank-1]
			mustBeExact := got.Kind == Exact || s.Unfinished == 0
			if got.N > want || (mustBeExact && got != Value{Exact, want}) {
				t.Fatalf("rank %d is %v; in truth %d", rank, got, want)
			}
		}

		if s.Measured != len(truth) || runs[s.WorstSeed].Values[NoLeader].N != s.Max.N {
			t.Fatalf("%+v", s)
		}
		slices.Reverse(runs)
		if reversed := Summarize(runs, NoLeader); reversed != s {
			t.Fatalf("%+v, but in reverse order %+v", s, reversed)
		}
	})
}

// With three writers, a request waits for the fsync in progress and for its own. Neither the way in which a member is
// blocked, which changes at a heartbeat interval, nor a follower's disk may make a difference.
func TestSlowDiskAtLeader(t *testing.T) {
	const cluster = "castaway 1\ntiming election 1s..2s heartbeat 100ms\nnetwork latency 300us\ndisk write 1us sync 1ms\n" +
		"client A B C register r writes 100%% think 20ms timeout 5s endpoint S1\nat 0s timeout S1\n" +
		"at 1s mark m\nat 1s disk %s slow %d\nrun 4s"
	for _, fsync := range []int64{50, 99, 101, 300} {
		latency := func(member string) int64 {
			return executeFirst(mustParse(t, fmt.Sprintf(cluster, member, fsync))).Values[Latency].N / million
		}
		if leader, follower := latency("S1"), latency("S3"); leader < 3*fsync/2 || leader > 2*fsync || follower > 5 {
			t.Errorf("with an fsync of %d ms at the leader, a write takes %d ms; at a follower, %d ms", fsync, leader, follower)
		}
	}
}

// A follower lacks only what it has missed, although a restart empties its store, and a snapshot its log.
func TestLagAfterOutage(t *testing.T) {
	const text = "castaway 1\nsnapshots every 10 keep 0\nnetwork latency 1ms\ndisk write 1us sync 1us\n" +
		"client A register r writes 100% think 6ms endpoint S1\nat 0s timeout S1\nat 2s crash S3\nat 2.5s restart\nrun 3s"
	if lag := executeFirst(mustParse(t, text)).Values[Lag].N / million; lag < 50 || lag > 53 {
		t.Errorf("the lag is %d, want about 50", lag)
	}
}

func executeFirst(s *scenario.Scenario) Run { return Execute(s, PeriodOf(s), 1) }

// A variant that changes nothing must measure the same, wherever it puts its harmless line.
func TestVariantsShareTheirPeriod(t *testing.T) {
	const base = "castaway 1\nmembers 3\nat 1s client you put k 1\nrun 2s\nvariant plain\nvariant other\nwith "
	for _, change := range []string{"at 0s link S2 | S3 drop 0%", "at 0s mark early", "at 1.5s mark late"} {
		s := mustParse(t, base+change)
		variants, err := s.Variants()
		if err != nil {
			t.Fatal(err)
		}
		plain, other := Execute(variants[0].Scenario, PeriodOf(s), 1), Execute(variants[1].Scenario, PeriodOf(s), 1)
		for _, m := range []Measure{Outage, Downtime, LeaderChanges} {
			if plain.Values[m] != other.Values[m] {
				t.Errorf("with %s: %v is %v instead of %v", change, m, other.Values[m], plain.Values[m])
			}
		}
		if hasElection := !strings.Contains(change, "late"); hasElection != (plain.Values[Outage].N > 0) {
			t.Errorf("with %s: the outage is %v", change, plain.Values[Outage])
		}
	}
}
