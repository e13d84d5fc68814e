package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// runLines runs a scenario whose lines are separated by semicolons, and in which S1 is the first leader.
func runLines(t *testing.T, lines string, observe func(*trace.Event)) *scenario.Result {
	t.Helper()
	s, err := scenario.Parse("castaway 1\nat 0s timeout S1\n" + strings.ReplaceAll(lines, "; ", "\n"))
	if err != nil {
		t.Fatal(err)
	}

	r, err := scenario.Run(s, scenario.Options{Observe: observe})
	if err != nil {
		t.Fatal(err)
	}
	if !r.OK() {
		t.Errorf("%s\n%v", lines, r)
	}
	return r
}

func TestLeaderSurvivesWritesOfAnySize(t *testing.T) {
	for _, rules := range []string{"etcd", "paper", "paper stop-and-wait", "paper empty-heartbeat"} {
		for _, size := range []string{"100B", "500B", "900B", "1100B", "4KiB"} {
			runLines(t, fmt.Sprintf("members 5; rules %s; network bandwidth 3KiB; run 10s; expect elections 1; "+
				"client A register r writes 100%% value-size %s think 1s timeout 5s endpoint S1; "+
				"expect count op-completed 3..; expect count message-dropped 0", rules, size), nil)
		}
	}
}

// The links can't even carry the heartbeats. Old pings would keep the followers loyal to a leader that is gone.
func TestPingsDoNotPileUp(t *testing.T) {
	runLines(t, "timing election 1s..2s heartbeat 50ms; at 1s link S1 > S2 S3 bandwidth 700B; run 10s; "+
		"expect count message-delivered of Ping 1..", func(e *trace.Event) {
		isPing := e.Kind == trace.MessageDelivered && raft.KindOf(e.Message) == raft.KindPing
		if delay := e.Time - e.Sent; isPing && delay > unit.Second/2 {
			t.Fatalf("the ping that was sent at %v takes %v", e.Sent, delay)
		}
	})
}

// Figure 2 has no pings, and the lessons show every message.
func TestNoPingsWithoutQueues(t *testing.T) {
	runLines(t, "client A register r value-size 64KiB think 20ms; at 100ms crash S3; at 1s restart S3; run 2s; "+
		"expect count message-sent of Ping 0", nil)
}

// S3 returns 1 MB behind, which takes over 10 s to transmit. Its link is 1.5 times as fast as the load needs.
func TestFollowerCatchesUpThroughLongQueue(t *testing.T) {
	const outage = "timing election 1s..2s heartbeat 100ms; at 100ms crash S3; " +
		"client A register r keys 10 writes 100% value-size 16KiB think 300ms endpoint S1; " +
		"at 20s link S3 bandwidth 80KiB; at 20s restart S3; run 80s; expect elections 1"

	for _, reader := range []string{"", "; client R register x writes 0% think 50ms endpoint S1"} {
		r := runLines(t, outage+reader, func(e *trace.Event) {
			if e.Kind == trace.MessageDropped && e.Cause != trace.CauseDown {
				t.Fatalf("a lossless link drops a message at %v: %v", e.Time, e.Cause)
			}
		})
		if lag := r.World.Replica(1).Applied() - r.World.Replica(3).Applied(); lag > 1 {
			t.Errorf("with %q, S3 lacks %d entries", reader, lag)
		}
	}
}

func TestSummaryCountsOverflows(t *testing.T) {
	r := runLines(t, "timing election 150ms..300ms heartbeat 1ms; at 100ms link S2 > S1 bandwidth 1B; run 5s", nil)
	if !strings.Contains(r.String(), "Overloaded links dropped ") {
		t.Errorf("the summary does not mention the dropped messages:\n%v", r)
	}
}

// S3 is 20 ms away, so S1 and S2 commit each entry before S3 has acknowledged it.
func TestDistantFollowerLearnsCommitAtOnce(t *testing.T) {
	var called unit.Time
	runLines(t, "timing election 1s..2s heartbeat 100ms; network latency 1ms; disk sync 1ms; run 3s; "+
		"at 0s link S3 latency 20ms; at 0s pause client A 500ms; expect count op-completed 10..; "+
		"client A register r writes 100% think 150ms..250ms endpoint S3", func(e *trace.Event) {
		const roundTrip = 40 * unit.Millisecond
		switch {
		case e.Kind == trace.MessageSent && raft.KindOf(e.Message) == raft.KindForwardProposal:
			called = e.Time
		case e.Kind == trace.OpCompleted && e.Time-called > roundTrip*5/4:
			t.Errorf("the write at %v takes %v", called, e.Time-called)
		}
	})
}
