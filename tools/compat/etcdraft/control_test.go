package etcdraft

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// No property says how fast a Raft must be, and a formula for that would share the assumptions of our sender. So these
// tests use etcd-io/raft as a control: what it achieves in a scenario is possible, and ours must not be far worse.

// loadScenario generates a cluster under steady load, on ordered links, with up to two faults.
func loadScenario(seed uint64) string {
	rng := mix.NewSource(seed)
	pick := func(options ...string) string { return rng.Pick("option", options...) }
	members := rng.Pick("members", 3, 3, 5)

	lines := []string{
		"castaway 1",
		fmt.Sprint("members ", members),
		"rules " + pick("etcd", "etcd", "etcd no-pre-vote"),
		"timing " + pick("election 150ms..300ms heartbeat 50ms", "election 1s..2s heartbeat 100ms"),
		"network latency " + pick("500us..1ms", "1ms..5ms", "10ms..12ms"),
		"snapshots " + pick("every 0", "every 1000 keep 500"),
		"run 6s",
		"at 0s timeout S1",
		"at 500ms mark steady",
	}
	for _, names := range []string{"A B C", "D E F G H"}[:1+rng("groups", 2)] {
		lines = append(lines, fmt.Sprintf("client %s register r keys 20 writes %s value-size %s think %s endpoint %s",
			names, pick("100%", "50%"), pick("16B", "256B", "1KiB"), pick("2ms", "20ms"), pick("leader", "S1", "S2")))
	}

	var actions []string
	for range 1 + rng("faults", 2) {
		fault := rng.Pick("fault",
			[2]string{"link M latency " + pick("10ms", "30ms", "60ms", "120ms"), "link M normal"},
			[2]string{"link M bandwidth " + pick("64KiB", "256KiB", "1MiB"), "link M normal"},
			[2]string{"link M packet-loss " + pick("1%", "5%"), "link M normal"},
			[2]string{"disk M slow " + pick("10", "30", "100"), "disk M slow 1"},
			[2]string{"crash M", "restart M"},
			[2]string{"pause M", "resume M"},
			[2]string{"isolate M", "heal"},
		)
		member, at := fmt.Sprint("S", 1+rng("member", members)), 500+rng("start", 1000)
		for _, a := range fault[:1+rng("is repaired", 2)] {
			actions = append(actions, fmt.Sprintf("at %4dms %s", at, strings.Replace(a, "M", member, 1)))
			at += 100 << rng("duration", 5)
		}
	}
	slices.Sort(actions)
	return strings.Join(append(lines, actions...), "\n")
}

// thinLinkScenario generates a long run on lossless links. Its values have 250 B to 250 kB, and each takes about as
// long to transmit as an election timeout lasts. The writes need at most half of the bandwidth.
func thinLinkScenario(seed uint64) string {
	rng := mix.NewSource(seed)
	pick := func(options ...string) string { return rng.Pick("option", options...) }

	valueSize := rng.Pick("value size", 250, 500, 750, 1000, 2000, 16_000, 64_000, 250_000)
	transmissionMillis := 100 + rng("transmission time", 300)
	// Below 4 kB/s, the heartbeats alone would take much of the link.
	bandwidth := max(4000, valueSize*1000/transmissionMillis)

	lines := []string{
		"castaway 1",
		fmt.Sprint("members ", rng.Pick("members", 3, 3, 5)),
		"rules " + pick("etcd", "etcd", "etcd no-pre-vote"),
		"timing election 150ms..300ms heartbeat 50ms",
		"snapshots every 0", // the adapter would send a snapshot in one message
		fmt.Sprintf("client A register r keys 10 writes 100%% value-size %dB think %dms timeout 5s endpoint %s",
			valueSize, (2+rng("think", 3))*transmissionMillis, pick("S1", "leader", "S2")),
		"at 0s timeout S1",
	}
	if rng.OneInThree("outage") { // S3 returns far behind, and has a minute to catch up
		lines = append(lines, "at 1s crash S3", fmt.Sprintf("at 40s link S3 bandwidth %dB", bandwidth),
			"at 40s restart S3", "at 100s mark steady", "run 110s")
	} else {
		lines = append(lines, fmt.Sprintf("network bandwidth %dB", bandwidth), "at 2s mark steady", "run 60s")
	}
	return strings.Join(lines, "\n")
}

// performance is what a cluster has achieved in a run.
type performance struct {
	// lag is the most committed entries that a running member lacked.
	lag, completed, elections int64
}

// A contender sets the Raft of a run.
type contender func(*raftsim.Config)

func ours(*raftsim.Config)     {}
func theirs(c *raftsim.Config) { c.Core = Options{}.Restore }

func measurePerformance(t *testing.T, s *scenario.Scenario, configure contender) (p performance) {
	c := s.Config()
	configure(&c)
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}

	meter := experiment.NewMeter(experiment.PeriodOf(s))
	for w.HasStepBy(s.Length()) {
		w.Step()
		meter.AfterStep(w)
	}
	if v := w.Violation(); v != nil {
		t.Fatalf("%v in\n%v", v, s)
	}

	const one = int64(unit.Always) // counts are in millionths
	values := meter.Values(w)
	p.lag, p.elections = values[experiment.Lag].N/one, values[experiment.LeaderChanges].N/one
	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); op.Outcome == linearize.Completed && op.Called >= experiment.PeriodOf(s).Start {
			p.completed++
		}
	}
	return p
}

// shortfall names a measure in which p is more than twice as bad as control, or returns "". The constants keep small
// numbers from counting: each of the eight clients can have one request in flight, and each of the two faults can
// cause an election.
func (p performance) shortfall(control performance) string {
	switch {
	case p.lag > 2*control.lag+8:
		return "lag"
	case 2*p.completed+8 < control.completed:
		return "completed requests"
	case p.elections > 2*control.elections+2:
		return "elections"
	}
	return ""
}

// compareWithControl describes how a contender is far worse than etcd-io/raft in a scenario, or returns "". One run
// can be unlucky, for example in who wins an election, so the result must repeat with several seeds.
func compareWithControl(t *testing.T, text string, configure contender) (report string) {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}

	for seed := uint64(1); seed <= 5; seed++ {
		got := measurePerformance(t, s.WithSeed(seed), configure)
		control := measurePerformance(t, s.WithSeed(seed), theirs)
		if got.shortfall(control) == "" {
			return ""
		}
		report += fmt.Sprintf("seed %d, %s: %+v, but etcd-io/raft has %+v\n", seed, got.shortfall(control), got, control)
	}
	return report + text
}

func TestNotFarWorseThanEtcd(t *testing.T) {
	t.Parallel()
	for i := range uint64(*runs) {
		if report := compareWithControl(t, loadScenario(*seed<<32+i), ours); report != "" {
			t.Errorf("scenario %d:\n%s", i, report)
		}
	}
}

// Thin links show what short runs on fast ones can't: heartbeats that wait behind data, and queues that build up.
func TestNotFarWorseThanEtcdOnThinLinks(t *testing.T) {
	t.Parallel()
	for i := range uint64(*runs / 10) { // these runs are much longer
		if report := compareWithControl(t, thinLinkScenario(*seed<<32+i), ours); report != "" {
			t.Errorf("scenario %d:\n%s", i, report)
		}
	}
}

// Each of these handicaps leaves Raft safe and live.
func TestControlFindsHandicaps(t *testing.T) {
	t.Parallel()
	for measure, handicap := range map[string]contender{
		"lag":                func(c *raftsim.Config) { c.RaftLimits.MaxInflightBytes = 8 << 10 },
		"completed requests": func(c *raftsim.Config) { c.Options.StopAndWait, c.Batch = true, 1 },
		"elections": func(c *raftsim.Config) {
			for at := unit.Second; at < 5*unit.Second; at += unit.Second / 2 {
				c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Transfer{To: action.Target(1 + len(c.Schedule)%3)}})
			}
		},
	} {
		for i := uint64(0); !strings.Contains(compareWithControl(t, loadScenario(i), handicap), measure+": {"); i++ {
			if i == 100 {
				t.Fatalf("%d scenarios show no difference in %s", i, measure)
			}
		}
	}
}
