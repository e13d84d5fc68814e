package raftsim_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// watchAtS3Config returns a cluster of three with a client that watches at S3.
func watchAtS3Config(schedule ...action.Scheduled) Config {
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}, {Name: "v", Manual: true, Timeout: unit.Second}}
	c.Schedule = append([]action.Scheduled{{At: unit.Second, Action: action.StartWatch{Client: "v", Member: 3, Watch: action.Watch{Span: kv.Span{Key: "k"}}}}}, schedule...)
	return c
}

func invokeAt(member action.Target, request kv.Request) action.Action {
	return action.Invoke{Client: "you", Member: member, Request: request}
}

// traceUntil runs a world until the given time and returns its trace.
func traceUntil(w *World, until unit.Time) string {
	var lines strings.Builder
	for next, ok := w.NextStepTime(); ok && next <= until; next, ok = w.NextStepTime() {
		w.Step()
		for i := range w.Events() {
			if text, ok := w.Events()[i].Sentence(); ok {
				lines.WriteString(text + "\n")
			}
		}
	}
	return lines.String()
}

// A removed member stops as soon as it reaches a member that knows of the removal, and can't restart. Its clients
// move to other members.
func TestRemovedMemberStops(t *testing.T) {
	stale := kv.RangeRequest{Key: "k", Serializable: true}
	w := simtestutil.NewWorld(t, watchAtS3Config(
		action.Scheduled{At: 2 * unit.Second, Action: action.Partition{A: []action.Target{3}}},
		action.Scheduled{At: 3 * unit.Second, Action: action.Reconfigure{Remove: []action.Target{3}}},
		action.Scheduled{At: 4 * unit.Second, Action: invokeAt(action.Leader, kv.PutRequest{Key: "k", Value: "new"})},
		action.Scheduled{At: 5 * unit.Second, Action: invokeAt(3, stale)},
		action.Scheduled{At: 6 * unit.Second, Action: action.Heal{}},
		action.Scheduled{At: 7 * unit.Second, Action: invokeAt(3, stale)},
		action.Scheduled{At: 8 * unit.Second, Action: action.Restart{Member: 3}},
		action.Scheduled{At: 9 * unit.Second, Action: action.Settle{Within: 10 * unit.Second}},
	))

	lines := traceUntil(w, 20*unit.Second)
	requireSentences(t, lines,
		"you: get k --consistency=s → (none) (stale)",
		"S3 learns from S1 that it was removed from the cluster and stops permanently",
		"v: the watch ends: the connection to S3 broke",
		"you: get k --consistency=s → refused by S3, so it had no effect: connection refused",
		"skipped: restart S3: a removed member can't rejoin: add one with a new number",
	)

	received := w.Record().Deliveries().Slice()
	if last := received[len(received)-1]; last.Member == 3 || len(last.Response.Events) != 1 || !strings.Contains(lines, "the cluster has settled") {
		t.Errorf("%+v\n%s", last, lines)
	}
	if m := w.Member(3); m.Up || !m.Removed || !m.Dead {
		t.Errorf("%+v", m)
	}
}

// A voter or learner that was removed while it was down learns of that when it restarts.
func TestRemovedWhileDown(t *testing.T) {
	for _, add := range []action.Reconfigure{{Add: []action.Target{4}}, {AddLearner: []action.Target{4}}} {
		lines := traceUntil(simtestutil.NewWorld(t, watchAtS3Config(
			action.Scheduled{At: unit.Second, Action: add},
			action.Scheduled{At: 2 * unit.Second, Action: action.Kill{Member: 4}},
			action.Scheduled{At: 3 * unit.Second, Action: action.Reconfigure{Remove: []action.Target{4}}},
			action.Scheduled{At: 4 * unit.Second, Action: action.Restart{Member: 4}},
		)), 5*unit.Second)
		requireSentences(t, lines, "S4 learns from S1 that it was removed from the cluster and stops permanently")
	}
}

// With the paper's options, removed members keep running, whether or not they know of their removal (§6).
func TestRemovedMemberOfThePaper(t *testing.T) {
	for _, of := range []string{"a follower", "the leader"} {
		c := watchAtS3Config()
		c.Options = raft.PaperOptions()
		w := simtestutil.NewWorld(t, c)
		w.RunUntil(2 * unit.Second)
		id := w.Leader()
		if of == "a follower" {
			id = id%3 + 1
		}
		if err := w.Do(action.Reconfigure{Remove: []action.Target{action.Target(id)}}); err != nil {
			t.Fatal(err)
		}

		w.RunUntil(5 * unit.Second)
		if !w.Member(id).Up || !w.Member(id).Removed {
			t.Errorf("removal of %s: %+v", of, w.Member(id))
		}
	}
}

// Only a member that has applied a removal reports it to the removed member.
func TestRemovalIsReportedOnlyAfterApply(t *testing.T) {
	c := DefaultConfig(5)
	c.Schedule = []action.Scheduled{
		{At: 0, Action: action.Timeout{Member: 1}},
		{At: unit.Second, Action: action.Partition{A: []action.Target{4, 5}, B: []action.Target{1, 2, 3}}},
		{At: 2 * unit.Second, Action: action.Reconfigure{Remove: []action.Target{5}}},
		{At: 4 * unit.Second, Action: action.Heal{}},
	}

	w := simtestutil.NewWorld(t, c)
	w.RunUntil(4*unit.Second - 1)
	if !w.Member(5).Removed || !w.Member(5).Up {
		t.Errorf("with S4 alone: %+v", w.Member(5))
	}

	w.RunUntil(5 * unit.Second)
	if w.Member(5).Up {
		t.Error("S5 keeps running after the partition heals")
	}
}
