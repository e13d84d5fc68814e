package raftsim

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// changing returns a cluster under load whose members change. Snapshots are frequent, so that
// new members receive one.
func changing(members int, changes ...action.Action) Config {
	c := DefaultConfig(members)
	c.Snapshots = Snapshots{Every: 20, Keep: 5, Chunk: 500}
	c.Clients = []Client{{Name: "a", Timeout: unit.Second, Workload: &putter{key: "k"}, Think: unit.Range{Min: 5 * unit.Millisecond, Max: 10 * unit.Millisecond}}}
	for i, a := range changes {
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(i+1) * unit.Second, Action: a})
	}
	c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Time(len(changes)+2) * unit.Second, Action: action.Settle{Within: 20 * unit.Second}})
	return c
}

// runSettled runs a world to its end and returns its story.
func runSettled(t *testing.T, c Config) (*World, string) {
	t.Helper()
	w := newWorld(t, c)
	var story strings.Builder
	end := false
	for next, ok := w.NextStepTime(); ok && next <= 60*unit.Second && !end; next, ok = w.NextStepTime() {
		w.Step()
		for i := range w.Events() {
			e := &w.Events()[i]
			end = end || e.Kind == trace.Settled
			if text, ok := e.Sentence(); ok && e.Client == "" {
				fmt.Fprintln(&story, text)
			}
		}
	}
	if w.Violation() != nil || !end {
		t.Fatalf("%v\n%s", w.Violation(), &story)
	}
	checkHistory(t, w)
	return w, story.String()
}

// A cluster grows from one member to nine and shrinks to one again, while a client writes. New
// members receive a snapshot, and leaders transfer their leadership before they leave.
func TestGrowAndShrink(t *testing.T) {
	var changes []action.Action
	for id := action.Target(2); id <= action.MaxMembers; id++ {
		changes = append(changes, action.Reconfigure{Add: []action.Target{id}})
	}
	for id := action.Target(1); id < action.MaxMembers; id++ {
		changes = append(changes, action.Reconfigure{Remove: []action.Target{id}})
	}
	w, story := runSettled(t, changing(1, changes...))
	members := w.Member(action.MaxMembers).Members
	if len(members.Voters) != 1 || members.Voters[0] != action.MaxMembers || w.Leader() != action.MaxMembers {
		t.Errorf("%v; S%d leads", members, w.Leader())
	}
	if !strings.Contains(story, "the members are now S1 S2 S3 S4 S5 S6 S7 S8 S9\n") || !strings.Contains(story, "S9 installs a snapshot") {
		t.Error(story)
	}
	if !w.Member(1).Removed || w.Member(9).Removed {
		t.Error("who is removed?")
	}
}

// All members are replaced by one change, with a joint configuration.
func TestReplaceAll(t *testing.T) {
	w, story := runSettled(t, changing(3, action.Reconfigure{Add: []action.Target{4, 5, 6}, Remove: []action.Target{1, 2, 3}}))
	if got := fmt.Sprint(w.Member(6).Members.Voters); got != "[4 5 6]" {
		t.Errorf("the voters are %s\n%s", got, story)
	}
	mustTell(t, story, "the members are now S4 S5 S6; until the change is complete, decisions also need a majority of S1 S2 S3")
}

// Three connected members are enough to replace one member while another one is down, in one step
// or in two.
func TestReplaceWithOneDown(t *testing.T) {
	for name, changes := range map[string][]action.Action{
		"a new member": {action.Crash{Member: 1}, action.Reconfigure{Add: []action.Target{4}, Remove: []action.Target{3}}},
		"a learner": {
			action.Reconfigure{AddLearner: []action.Target{4}}, action.Crash{Member: 1}, action.Reconfigure{Promote: []action.Target{4}, Remove: []action.Target{3}},
		},
		"in two steps": {
			action.Reconfigure{AddLearner: []action.Target{4}}, action.Crash{Member: 1}, action.Reconfigure{Promote: []action.Target{4}}, action.Reconfigure{Remove: []action.Target{3}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := changing(3, changes...)
			w := newWorld(t, c)
			w.RunUntil(unit.Time(len(changes)+1) * unit.Second) // S1 is still down
			if got := fmt.Sprint(w.present()); got != "[1 2 4]" || w.Leader() == 0 || w.Violation() != nil {
				t.Errorf("the members are %s, S%d leads, %v", got, w.Leader(), w.Violation())
			}
		})
	}
}

// A change that can't go on says what it waits for. Removing the member that does not come gives
// it up, and the member that was to be replaced stays.
func TestChangeWaits(t *testing.T) {
	c := changing(3)
	c.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Reconfigure{Add: []action.Target{4}, Remove: []action.Target{3}}},
		{At: unit.Second, Action: action.Crash{Member: 4}},
		{At: 3 * unit.Second, Action: action.Reconfigure{Remove: []action.Target{4}}},
		{At: 4 * unit.Second, Action: action.Crash{Member: 1}},
		{At: 4 * unit.Second, Action: action.Crash{Member: 2}},
		{At: 5 * unit.Second, Action: action.Reconfigure{Remove: []action.Target{1}}},
		{At: 7 * unit.Second, Action: action.Settle{Within: 20 * unit.Second}},
	}
	w, story := runSettled(t, c)
	if got := fmt.Sprint(w.present()); got != "[2 3]" {
		t.Errorf("the members are %s", got)
	}
	mustTell(t, story,
		"members add S4 remove S3 waits until S4 has caught up; S4 is down",
		"skipped: members add S4 remove S3: another change removes a member for which this one waits",
		"members remove S1 waits for a majority of S1 S2 S3; S1 S2 are down",
	)
}

// Without a no-op, a new leader can't continue a change until a client writes.
func TestChangeWaitsForAWrite(t *testing.T) {
	c := changing(3)
	c.Options, c.Clients = raft.PaperOptions(), nil
	c.Schedule = []action.Scheduled{
		{At: 0, Action: action.Timeout{Member: 1}},
		{At: unit.Second, Action: action.Reconfigure{Add: []action.Target{4}}},
		{At: unit.Second, Action: action.Partition{A: []action.Target{4}}},
		{At: 2500 * unit.Millisecond, Action: action.Crash{Member: 1}},
		{At: 3 * unit.Second, Action: action.Heal{}},
		{At: 5 * unit.Second, Action: action.Settle{Within: 20 * unit.Second}},
	}
	w, story := runSettled(t, c)
	if got := fmt.Sprint(w.present()); got != "[1 2 3 4]" {
		t.Errorf("the members are %s", got)
	}
	if !strings.Contains(story, "must first commit an entry of its term") {
		t.Error(story)
	}
}

// mustTell checks that a story contains some sentences.
func mustTell(t *testing.T, story string, sentences ...string) {
	t.Helper()
	for _, want := range sentences {
		if !strings.Contains(story, want+"\n") {
			t.Errorf("nobody says %q in\n%s", want, story)
		}
	}
}

// A learner has no vote until it is promoted.
func TestLearner(t *testing.T) {
	c := changing(3, action.Reconfigure{AddLearner: []action.Target{4}})
	w, _ := runSettled(t, c)
	if m := w.Member(4); m.Members.IsVoter(4) || m.Applied == 0 {
		t.Errorf("%v", m.State)
	}
	w, _ = runSettled(t, changing(3, action.Reconfigure{AddLearner: []action.Target{4}}, action.Reconfigure{Promote: []action.Target{4}}))
	if m := w.Member(4); !m.Members.IsVoter(4) {
		t.Errorf("%v, members %v", m.State, m.Members)
	}
}

// Impossible changes are skipped, with the reason.
func TestChangesSkipped(t *testing.T) {
	_, story := runSettled(t, changing(3,
		action.Reconfigure{Add: []action.Target{4}},
		action.Reconfigure{Add: []action.Target{4}},
		action.Reconfigure{Promote: []action.Target{1}},
		action.Reconfigure{Remove: []action.Target{4}},
		action.Reconfigure{Remove: []action.Target{4}},
		action.Reconfigure{Add: []action.Target{4}},
		action.Reconfigure{AddLearner: []action.Target{5}},
		action.Transfer{To: 5},
		action.Reconfigure{Add: []action.Target{10, 11, 12, 13, 14, 15, 16}},
		action.Reconfigure{Remove: []action.Target{1, 2, 3}},
	))
	mustTell(t, story,
		"skipped: members add S4: this member exists already",
		"skipped: members add S4: a removed member does not come back: add one with a new number",
		"skipped: members add S10 S11 S12 S13 S14 S15 S16: there would be more than 9 members",
		"skipped: members remove S1 S2 S3: this change of the members is not possible: "+replica.ErrNoVoter.Error(),
		"no effect: transfer S5: S5 is a learner and can't lead",
	)
}

// The leader transfers its leadership on request, and continues if the other member can't take
// over.
func TestTransferLeadership(t *testing.T) {
	c := changing(3)
	c.Schedule = []action.Scheduled{{At: unit.Second, Action: action.Transfer{To: 1}}, {At: 2 * unit.Second, Action: action.Transfer{To: 2}}, {At: 3 * unit.Second, Action: action.Crash{Member: 3}}, {At: 3*unit.Second + 1, Action: action.Transfer{To: 3}}}
	w := newWorld(t, c)
	for i, want := range []raft.ID{1, 2, 2} {
		if w.RunUntil(unit.Time(i+1)*unit.Second + 900*unit.Millisecond); w.Leader() != want {
			t.Errorf("at %d: S%d leads, want S%d", w.Now(), w.Leader(), want)
		}
	}
	ops := w.NumOps()
	if w.RunUntil(5 * unit.Second); w.Violation() != nil || w.NumOps() < ops+10 {
		t.Errorf("%v; %d operations, %d a second later", w.Violation(), ops, w.NumOps())
	}
}

// A new member that votes at once but doesn't run stops a cluster of one, until it starts. One that
// has to catch up first doesn't.
func TestMemberNotStarted(t *testing.T) {
	for _, x := range []struct {
		change action.Reconfigure
		leads  bool
	}{
		{action.Reconfigure{Add: []action.Target{2}, NotStarted: true}, true},
		{action.Reconfigure{AddVoter: []action.Target{2}, NotStarted: true}, false},
	} {
		c := changing(1, x.change)
		w := newWorld(t, c)
		w.RunUntil(3*unit.Second - 1)
		if leads := w.Leader() != 0; leads != x.leads {
			t.Errorf("%v: there is a leader: %v", x.change, leads)
		}
		if w, _ = runSettled(t, c); len(w.Member(1).Members.Voters) != 2 {
			t.Errorf("%v: the members are %v at the end", x.change, w.Member(1).Members)
		}
	}
}
