package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// brokenCore passes each step of a Raft node through a function.
type brokenCore struct {
	*raft.Node
	step brokenStep
}

type brokenStep func(n *raft.Node, now time.Duration, in raft.Input) *raft.Output

func (c brokenCore) Step(now time.Duration, in raft.Input) *raft.Output {
	return c.step(c.Node, now, in)
}

// ignores is a brokenStep that drops the inputs and messages of type T.
func ignores[T any](n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
	r, _ := in.(raft.Receive)
	_, isInput := in.(T)
	if _, isMessage := r.Message.(T); isInput || isMessage {
		in = raft.Wake{}
	}
	return n.Step(now, in)
}

// abdicates is a brokenStep with which a leader hands over to another member every 400 ms.
func abdicates(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
	if _, wakes := in.(raft.Wake); wakes && now%(400*time.Millisecond) < 50*time.Millisecond {
		in = raft.Transfer{}
	}
	return n.Step(now, in)
}

// floods is a brokenStep that sends each chunk of a snapshot ten times.
func floods(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
	out := n.Step(now, in)
	var sends []raft.Send
	for _, s := range out.Sends {
		copies := 1
		if m, ok := s.Message.(*raft.InstallSnapshot); ok && m.Length > 512 {
			copies = 10
		}
		sends = append(sends, slices.Repeat([]raft.Send{s}, copies)...)
	}
	out.Sends = sends
	return out
}

// restartsTransfers is a brokenStep with which a leader abandons its transfers whenever it takes a snapshot.
func restartsTransfers(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
	if _, isSnapshot := in.(raft.SnapshotTaken); isSnapshot {
		n.Step(now, raft.SnapshotUnreadable{})
	}
	return n.Step(now, in)
}

// after returns a brokenStep that is correct until a time.
func after(start time.Duration, step brokenStep) brokenStep {
	return func(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
		if now < start {
			return n.Step(now, in)
		}
		return step(n, now, in)
	}
}

// abdicatesUnderLoad is a brokenStep with which a leader hands over after every hundredth entry.
func abdicatesUnderLoad(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
	if _, isReply := in.(raft.Receive); isReply && n.Role() == raft.Leader && n.Last().Index%100 == 0 {
		n.Step(now, raft.Transfer{})
	}
	return n.Step(now, in)
}

// settleResult runs a scenario whose lines are separated by semicolons, and returns the result of its settle.
func settleResult(t *testing.T, lines string, step brokenStep) string {
	t.Helper()
	s, err := scenario.Parse("castaway 1\nat 0s timeout S1\nrun 100s\n" + strings.ReplaceAll(lines, "; ", "\n"))
	if err != nil {
		t.Fatal(err)
	}

	c := s.Config()
	if step != nil {
		c.Core = func(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
			n, err := raft.Restore(c, base, tail, i)
			return brokenCore{n, step}, err
		}
	}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}

	w.RunWhile(func(w *World) bool { return !w.HasFinishedSettling() }, s.Length())
	if v := w.Violation(); v != nil {
		return v.Error() + "\n" + trace.FormatTables(w.Evidence(), "")
	}
	result, _ := w.Inspector().SettleResult()
	if result == nil {
		return "the check has not ended"
	}
	sentence, _ := result.Sentence()
	return sentence
}

// laggard makes S3 miss about 70 kB, on a slow link.
var laggard = "network bandwidth 64KiB; snapshots every 100 keep 0; at 100ms crash S3; client A register " +
	strings.Repeat("k", 200) + " keys 100000 writes 100% think 1ms requests 310 endpoint S1; "

// slowSnapshots makes S3 need a snapshot, which takes a round trip for every 100 bytes.
const slowSnapshots = "network latency 10ms; snapshots every 1 keep 0 chunk 100B; at 0s isolate S3; "

// puts returns n writes of size bytes, 200 ms apart.
func puts(start time.Duration, n, size int) (lines string) {
	for i := range n {
		at := start + time.Duration(i)*200*time.Millisecond
		lines += fmt.Sprintf("at %v client you@S1 put k %s; ", at, strings.Repeat("v", size))
	}
	return lines
}

// busyTransfer makes the leader take snapshots for 10 s of a settle, much faster than it can send one.
func busyTransfer(within string) string {
	return slowSnapshots + puts(time.Second/2, 1, 2000) + "at 1s settle " + within + "; " + puts(time.Second, 50, 1)
}

// deposedLeader leaves S1 with many entries that it can't commit, and then makes the others write 20 kB.
var deposedLeader = "network latency 10ms; snapshots every 1 keep 0 chunk 100B; at 500ms isolate S1; " +
	"client A B C D E F register x writes 100% think 1ms endpoint S1; client other manual; " +
	"at 3s settle 60s drain-after 100ms; at 3s client other@leader put k " + strings.Repeat("v", 20_000) + "; "

// fallsBehindAgain makes S1 and S2 catch up, and then need another snapshot. Its transfer would never end if the check
// kept sending them writes.
var fallsBehindAgain = "members 5; seed 150; raft-limits message 1B inflight 1 max-keep 1; network latency 14ms; " +
	"timing election 50ms..100ms heartbeat 15ms; snapshots every 1 keep 0 chunk 32B; client A B C manual; " +
	"at 0s isolate S1; at 0s isolate S2; at 1s settle 20s; " +
	fmt.Sprintf("at 1046ms client A@leader put k0 %[1]s; at 1083ms client B@leader put k1 %[1]s; "+
		"at 1215ms client C@leader put k2 %[1]s", strings.Repeat("v", 30))

func TestLivenessAcceptsCorrectClusters(t *testing.T) {
	const settle = "at 1s settle 20s; "
	for lines, want := range map[string]string{
		settle:                                                                 "has settled: S1 leads",
		settle + "at 1s isolate S3":                                            "settled without S3",
		settle + "at 1s kill leader":                                           "settled without S1",
		settle + "at 1.2s pause S2":                                            "settled without S2",
		settle + "at 1s partition S2 S3 > S1":                                  "settled without S1",
		settle + "at 1s disk S1 slow 100000":                                   "settled without S1",
		settle + "at 1s disk S2 full 0B":                                       "settled without S2",
		settle + "at 1s disk S2 slow 2":                                        "has settled: S1 leads",
		settle + "at 1s link S3 drop 90%":                                      "settled without S3",
		settle + "at 1s isolate S1; rules paper":                               "settled without S1",
		settle + "at 5s isolate S3":                                            "settled without S3",
		settle + "at 1s link drop 10%":                                         "all agree",
		settle + "at 1s crash S1; network bandwidth 6KiB":                      "settled without S1",
		settle + "at 1s members add S4":                                        "has settled: S1 leads",
		"at 1s settle 500ms; at 1.499s crash S1":                               "settled without S1",
		laggard + "at 9s settle 60s; at 9s crash S2; at 9s link duplicate 20%": "settled without S2",
		laggard + "at 9s settle 60s":                                           "has settled: S1 leads",
		laggard + "at 9s settle 60s; rules paper":                              "has settled: S1 leads",

		busyTransfer("60s") + "raft-limits inflight 1":            "has settled: S1 leads",
		busyTransfer("60s") + "raft-limits inflight 1 max-keep 1": "has settled: S1 leads",
		fallsBehindAgain: "has settled",
		// The snapshot grows after the check has begun, but before its transfer does.
		slowSnapshots + settle + puts(time.Second, 1, 20_000) + "raft-limits inflight 1": "has settled: S1 leads",
		deposedLeader + "raft-limits inflight 1":                                         "has settled",
		busyTransfer("8s") + "raft-limits inflight 1 max-keep 1":                         "later writes have changed the snapshot",

		settle + "at 1s crash S1 S2":                       "lost its quorum",
		settle + "at 1s partition S1 | S2 | S3":            "will: no majority",
		settle + "at 1s partition S1 S3 > S2; rules paper": "needs pre-vote",
		settle + "at 1s members remove S3; rules paper":    "S3 is no longer a member but still runs",
		"at 1s settle 100ms; at 1s crash S1":               "need more time",
		settle + "network latency 400ms":                   "too slow for the timeouts",
		settle + "at 1s crash S1; benign":                  "timeouts vary too little",
		laggard + "at 9s settle 500ms":                     "need more time",
	} {
		if got := settleResult(t, lines, nil); !strings.Contains(got, want) {
			t.Errorf("%s\ngot %q, want %q", lines, got, want)
		}
	}
}

func TestLivenessRejectsBrokenClusters(t *testing.T) {
	const settle = "at 1s settle 20s; "
	for _, test := range []struct {
		lines string
		step  brokenStep
		want  string
	}{
		{settle, ignores[raft.Propose], "all faults have ended, but no write at S1 has completed"},
		{settle, ignores[raft.Read], "no read at S1"},
		{settle + "network bandwidth 6KiB", ignores[raft.Read], "no read at S1"},
		{settle, ignores[*raft.ForwardProposal], "no write at S2"},
		{settle, ignores[*raft.ReadIndex], "no read at S2"},
		{settle, abdicates, "working leaders were deposed"},
		{settle + "at 1s isolate S3", abdicates, "S1 S2 are a connected majority, but"},
		{settle + "at 1s isolate S3", ignores[raft.Propose], "S1    -      yes    no\n"},
		{settle + "at 1s kill S3; rule quorum votes == members", nil, "S1 S2 are a connected majority, but"},
		{laggard + "at 9s settle 60s", ignores[*raft.InstallSnapshot], "S3 has stored"},
		{
			laggard + "at 9s settle 60s; at 9s isolate S3; at 12s end-faults", ignores[*raft.InstallSnapshot],
			"all faults have ended, but S3 has stored",
		},
		{laggard + "at 9s settle 60s", floods, "queued"},
		{busyTransfer("60s") + "raft-limits inflight 1", restartsTransfers, "needs a snapshot"},
	} {
		got := settleResult(t, test.lines, test.step)
		if !strings.HasPrefix(got, "Liveness is violated") || !strings.Contains(got, test.want) {
			t.Errorf("%s\ngot %s\nwant a violation with %q", test.lines, got, test.want)
		}
	}
}

func TestLivenessKeepsCheckingUnderLoad(t *testing.T) {
	const (
		settle   = "at 1s settle 20s; "
		load     = "client A B register r think 5ms endpoint S2; "
		overload = "network bandwidth 64KiB; client A B register r writes 100% value-size 4KiB timeout 50ms endpoint S2; "
		drain    = "at 1s settle 60s drain-after 3s; "
		late     = 5 * time.Second
	)
	for _, test := range []struct {
		lines string
		step  brokenStep
		want  string
	}{
		{settle + load, nil, "has settled: S1 leads"},
		{settle + "client A register r timeout 1ms", nil, "has settled: S1 leads"},
		{settle + load + "timing election 1s..2s heartbeat 100ms; disk sync 150ms", nil, "has settled: S"},
		{settle + overload, nil, "the workloads may overload it"},
		{drain + overload, nil, "has settled"},
		{settle + "network bandwidth 64KiB; client A register r writes 100% value-size 512KiB timeout 60s endpoint S2 " +
			"think 3s", nil, "the workloads may overload it"},
		{"at 1s settle 10s; network bandwidth 64KiB; client A register r writes 100% value-size 1MiB requests 1 " +
			"endpoint S2", nil, "need more time"},

		{settle + "rules etcd no-pre-vote; at 1s flap 1s S3 | S1 S2", nil, "it had settled, but at 2."},
		{settle + "rules etcd no-pre-vote; at 1s flap 7s S3 | S1 S2", nil, "it had settled, but at 8."},
		{settle, after(late, abdicates), "have ended, but 6 working leaders were deposed"},
		{settle, after(20*time.Second, abdicates), "it had settled, but at 20."},
		// Without any fault, the check of Responsiveness might notice the handovers first.
		{"at 500ms pause S3; " + settle + load + "batch 8", abdicatesUnderLoad, "have ended, but 6 working leaders were deposed"},
		{settle + load + "at 1s crash S3", after(late, ignores[*raft.ForwardProposal]), "majority, but no write at S2"},
		{settle + load + "network bandwidth 1MiB", after(late, ignores[*raft.ReadIndex]), "have ended, but no read at S2"},
		{drain + overload, ignores[*raft.ReadIndex], "have ended, but no read at S2"},
	} {
		if got := settleResult(t, test.lines, test.step); !strings.Contains(got, test.want) {
			t.Errorf("%s\ngot %q, want %q", test.lines, got, test.want)
		}
	}
}

// S3 completes the check's requests, and then gets stuck. The writes keep giving it extra time until the limit.
func TestExtraTimeDoesNotSettle(t *testing.T) {
	getsStuck := func(n *raft.Node, now time.Duration, in raft.Input) *raft.Output {
		if n.ID() == 3 && now > 1400*time.Millisecond {
			return ignores[raft.Receive](n, now, in)
		}
		return n.Step(now, in)
	}

	lines := "snapshots every 1 keep 0; raft-limits max-keep 1; at 1s settle 8s; " + puts(time.Second, 50, 1)
	if got, want := settleResult(t, lines, getsStuck), "has not settled"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSettledNamesProblemsOfStores(t *testing.T) {
	const (
		full    = "quota-backend-bytes 1KiB; client A register r keys 50 writes 100% think 1ms; at 3s settle 5s; "
		corrupt = "beyond-model; corrupt-check-time 500ms; at 1s client you put a b; at 1.2s disk S2 corrupt-value a; "
	)
	for _, test := range [][2]string{
		{full, "settled: S1 leads and commits entries, but the NOSPACE alarm is blocking puts"},
		{full + "at 3s crash S3", "settled without S3: S1 leads and commits entries, but the NOSPACE alarm"},
		{corrupt + "at 3s settle 5s", "but the CORRUPT alarm is blocking writes, and the store of S2 differs"},
	} {
		if got := settleResult(t, test[0], nil); !strings.Contains(got, test[1]) {
			t.Errorf("%s\ngot %q, want %q", test[0], got, test[1])
		}
	}
}

// Under load, a follower has hardly ever applied the same entries as its leader.
func TestSettledComparesStatesUnderLoad(t *testing.T) {
	const (
		load    = "client A B C register r writes 100% think 5ms endpoint S1; at 2s settle 3s; "
		corrupt = "beyond-model; at 500ms client you put x 1; at 1s disk S3 corrupt-value x; "
		// The leader has always compacted the entries that are on their way to S3.
		distant = "rules paper; snapshots every 1 keep 0; at 2s link S3 latency 40ms; "
	)
	for _, test := range [][2]string{
		{load, "all agree"},
		{load + "step-budget 1; client L lease l think 5ms", "all agree"},
		{corrupt + load, "S3 has a different state than S1"},
		{corrupt + load + "snapshots every 2 keep 1", "S3 has a different state than S1"},
		{corrupt + load + "at 2s link S3 latency 40ms", "S3 has a different state than S1"},
		{corrupt + load + "corrupt-check-time 500ms", "the store of S3 differs"},
		{corrupt + "at 1.5s client you put x 2; " + load, "the store of S3 differs"},
		{corrupt + load + "corrupt-check-time 30s", "use at least settle 61s"},
		{corrupt + "at 1.5s client you put x 2; " + strings.Replace(load, "3s", "3s drain-after 1s", 1) + distant, "S3 differs"},
		{load + distant, "the state of S3 could not be compared"},
	} {
		for seed := 1; seed <= 3; seed++ {
			lines := fmt.Sprintf("seed %d; %s", seed, test[0])
			if got := settleResult(t, lines, nil); !strings.Contains(got, test[1]) {
				t.Errorf("%s\ngot %q, want %q", lines, got, test[1])
			}
		}
	}
}

func TestLivenessWithWrongClocks(t *testing.T) {
	const settle, broken = "at 1s settle 20s; at 1s isolate S3; ", "rule quorum false; "
	for _, test := range [][2]string{
		{settle + "at 1s clock S1 rate -1000ppm; at 1s clock S2 rate +1000ppm", "settled without S3:"},
		{settle + broken + "at 1s clock S1 rate +1ppm", "Liveness is violated"},
		{settle + broken + "at 1s clock S1 rate -1001ppm", "links; S1 has a wrong clock; S3 is isolated"},
		{settle + broken + "at 1s clock S2 jump +1s", "links; S2 has a wrong clock; S3 is isolated"},
	} {
		if got := settleResult(t, test[0], nil); !strings.Contains(got, test[1]) {
			t.Errorf("%s\ngot %q, want %q", test[0], got, test[1])
		}
	}
}
