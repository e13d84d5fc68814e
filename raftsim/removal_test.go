package raftsim

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// watched returns a cluster of three with a client that watches at S3.
func watched(schedule ...Scheduled) Config {
	c := Default(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: Second}, {Name: "v", Manual: true, Timeout: Second}}
	c.Schedule = append([]Scheduled{{Second, StartWatch{Client: "v", Member: 3, Watch: Watch{Span: kv.Span{Key: "k"}}}}}, schedule...)
	return c
}

func at(member Target, request kv.Request) Action {
	return Invoke{Client: "you", Member: member, Request: request}
}

// storyOf runs a world until a moment and returns its story.
func storyOf(w *World, until Time) string {
	var story strings.Builder
	for next, ok := w.Next(); ok && next <= until; next, ok = w.Next() {
		w.Step()
		for i := range w.Events() {
			if text, ok := w.Events()[i].Sentence(); ok {
				story.WriteString(text + "\n")
			}
		}
	}
	return story.String()
}

// A removed member stops as soon as it can reach one that knows, and does not start again. Its
// clients go on elsewhere.
func TestRemovedMemberStops(t *testing.T) {
	stale := kv.RangeRequest{Span: kv.Span{Key: "k"}, Serializable: true}
	w := newWorld(t, watched(
		Scheduled{2 * Second, Cut{A: []Target{3}}},
		Scheduled{3 * Second, Reconfigure{Remove: []Target{3}}},
		Scheduled{4 * Second, at(TheLeader, kv.PutRequest{Key: "k", Value: "new"})},
		Scheduled{5 * Second, at(3, stale)},
		Scheduled{6 * Second, Heal{}},
		Scheduled{7 * Second, at(3, stale)},
		Scheduled{8 * Second, Restart{3}},
		Scheduled{9 * Second, Settle{10 * Second}},
	))
	story := storyOf(w, 20*Second)
	mustTell(t, story,
		"you: get k --consistency=s → (none)",
		"S3 hears from S1 that it was removed from the cluster: it stops for good",
		"v: the watch ends: the connection to S3 broke",
		"you: get k --consistency=s → refused by S3, it did not happen: connection refused",
		"skipped: restart S3: a removed member does not come back: add one with a new number",
	)
	heard := w.Deliveries()
	if last := heard[len(heard)-1]; last.Member == 3 || len(last.Response.Events) != 1 || !strings.Contains(story, "the cluster has settled") {
		t.Errorf("%+v\n%s", last, story)
	}
	if m := w.Member(3); m.Up || !m.Removed || !m.Dead {
		t.Errorf("%+v", m)
	}
}

// A member that was down while it was removed hears of that when it is back, and a learner too.
func TestRemovedWhileDown(t *testing.T) {
	for _, add := range []Reconfigure{{Add: []Target{4}}, {AddLearner: []Target{4}}} {
		story := storyOf(newWorld(t, watched(
			Scheduled{Second, add},
			Scheduled{2 * Second, Kill{4}},
			Scheduled{3 * Second, Reconfigure{Remove: []Target{4}}},
			Scheduled{4 * Second, Restart{4}},
		)), 5*Second)
		mustTell(t, story, "S4 hears from S1 that it was removed from the cluster: it stops for good")
	}
}

// With the rules of the paper, removed members go on, whether they know of their removal or not (§6).
func TestRemovedMemberOfThePaper(t *testing.T) {
	for _, of := range []string{"a follower", "the leader"} {
		c := watched()
		c.Options = raft.PaperOptions()
		w := newWorld(t, c)
		w.RunUntil(2 * Second)
		id := w.Leader()
		if of == "a follower" {
			id = w.nextEndpoint(id)
		}
		if err := w.Do(Reconfigure{Remove: []Target{Target(id)}}); err != nil {
			t.Fatal(err)
		}
		if w.RunUntil(5 * Second); !w.Member(id).Up || !w.Member(id).Removed {
			t.Errorf("removal of %s: %+v", of, w.Member(id))
		}
	}
}

// A member that has not applied the removal itself does not tell of it.
func TestUnawareMembersDontTell(t *testing.T) {
	c := Default(5)
	c.Schedule = []Scheduled{
		{0, TimeOut{1}},
		{Second, Cut{A: []Target{4, 5}, B: []Target{1, 2, 3}}},
		{2 * Second, Reconfigure{Remove: []Target{5}}},
		{4 * Second, Heal{}},
	}
	w := newWorld(t, c)
	if w.RunUntil(4*Second - 1); !w.Member(5).Removed || !w.Member(5).Up {
		t.Errorf("with S4 alone: %+v", w.Member(5))
	}
	if w.RunUntil(5 * Second); w.Member(5).Up {
		t.Error("it goes on when it reaches the others")
	}
}
