package homework

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func parse(t *testing.T, text string) *scenario.Scenario {
	t.Helper()
	sc, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return sc
}

func TestChangedTask(t *testing.T) {
	const task = `castaway 1
members 5
seed 2
rules paper
client A B manual
at 1s client A put x 0
run 3s
goal 'Elect one' becomes-leader
`

	tests := []struct{ old, text, want string }{
		{"run 3s", "at 2s isolate S1\nrun 4s", ""},
		{"'Elect one'", "'Elect a leader'", ""},
		{"seed 2\nrules paper", "rules paper # a comment\nseed 2", ""},
		{"members 5", "members 3", `the task has "members 5", but this run does not`},
		{"seed 2", "seed 3", `the task has "seed 2", but this run has "seed 3"`},
		{"rules paper", "rules paper pre-vote", `the task has "rules paper", but this run has "rules paper pre-vote"`},
		{"run 3s", "bug commit-old-term\nrun 3s", `this run has "bug commit-old-term", but the task does not`},
		{"run 3s", "beyond-model\nrun 3s", `this run has "beyond-model", but the task does not`},
		{"run 3s", "benign\nrun 3s", `the task has "seed 2", but this run does not`},
		{"run 3s", "pin election S2 1.1 0\nrun 3s", `this run has "pin election S2 1.1 0", but the task does not`},
		{"manual", "manual timeout 2s", `the task has "client A B manual", but this run does not`},
		{"becomes-leader", "is leader any", "this run's goals differ from the task's"},
		{"put x 0", "put x 1", `the task has "at 1s client A@leader put x 0", but this run does not`},
		{"run 3s", "run 11m", "the run lasts 660s, but at most 600s are allowed"},
		{"run 3s", strings.Repeat("at 2s heal\n", MaxUnneeded) + "run 3s", ""},
		{"run 3s", strings.Repeat("at 2s heal\n", MaxUnneeded+1) + "run 3s", "more than 8 of the run's actions make no difference"},
		{"run 3s", strings.Repeat("at 2s heal\n", maxActions+1) + "run 3s", "the run adds 51 actions, but at most 50"},
		{"run 3s", "run 3s\n" + strings.Repeat("# padding\n", 7000), "the scenario is longer than 65536 bytes"},
	}

	for _, test := range tests {
		r := Check(parse(t, task), parse(t, strings.Replace(task, test.old, test.text, 1)), nil)
		if !strings.HasPrefix(r.Reason, test.want) || r.Earned[0] != (test.want == "") || r.Earned[0] != (r.Reason == "") {
			t.Errorf("%.60s: %+v\nwant %s", test.text, r, test.want)
		}
	}
}

// The seed tells students apart even where it has no effect.
func TestSeedOfBenignTask(t *testing.T) {
	const task = "castaway 1\nbenign\nrun 1s\nat 0s timeout S1\ngoal G becomes-leader\n"
	if r := Check(parse(t, task+"seed 5\n"), parse(t, task+"seed 6\n"), nil); r.Earned[0] {
		t.Errorf("%+v", r)
	}
}

// A violation is earned only if the bug is to blame for it.
func TestViolations(t *testing.T) {
	const (
		cluster    = "castaway 1\nmembers 4\nnetwork latency 5ms\nrun 20s\nat 0s timeout S1\n"
		quorumBug  = "bug quorum-miscounted\n"
		anything   = "goal G is violated\n"
		twoOfFour  = "at 1s crash S3 S4\nat 1.01s client you@S1 put x 1\n"
		noTime     = "at 1s crash S1\nat 1s settle 1ms\n"
		single     = "castaway 1\nmembers 1\nrun 9s\n"
		corruption = "at 1s disk S1 lose-sync\nat 1.1s client you put k 1\nat 2s crash S1\nat 3s restart\n"
		stuck      = "castaway 1\nrules etcd no-pre-vote\nbug prevote-deadlock\nclient A register k\nrun 8s\n"
		liveness   = "goal G is violated Liveness\n"
		rejoins    = "at 300ms isolate S3\nat 1s settle 5s\n"
	)

	puts := ""
	for i := range 20 {
		puts += fmt.Sprintf("at %dms client you put x 1\n", 1000+100*i)
	}

	tests := []struct{ name, task, actions, want string }{
		{"the bug", cluster + quorumBug + anything, twoOfFour, ""},
		{"the bug among harmless actions", cluster + quorumBug + anything, "at 0.5s heal\n" + twoOfFour + "at 9s restart\n", ""},
		{"untouched", cluster + quorumBug + anything, "", "not reached: G"},
		{"no time to recover", cluster + quorumBug + anything, noTime, "not reached: G"},
		{"liveness for safety", stuck + anything, rejoins, "the cluster only missed a recovery deadline"},
		{"the same as an event", stuck + "goal G property-violated\n", rejoins, "the cluster only missed"},
		{"the bug, but also without it", cluster + quorumBug + "max-steps 500\n" + anything, twoOfFour + "at 2s flap 1ms S1 | S2\n", "the same actions also"},
		{"beyond the model", single + quorumBug + "beyond-model\n" + anything, corruption, "the run has a fault that no cluster"},
		{"a bug that is a fault", single + "bug lying-fsync\n" + anything, corruption, "the run has a fault that no cluster"},
		{"a task about such faults", single + "beyond-model\n" + anything, corruption, ""},
		{"liveness", stuck + liveness, rejoins, ""},
		{"liveness with a short deadline", stuck + liveness, "at 300ms isolate S3\nat 1s when message-sent settle 2s\n", "settle must give"},
		{"a storm", cluster + quorumBug + anything, strings.Repeat("at 0.5s isolate S2\nat 0.5s heal\n", 5) + twoOfFour, "more than 8 of"},
		{
			"many actions that are all needed", cluster + "goal G op-completed times 20\n",
			puts, "",
		},
	}

	for _, test := range tests {
		r := Check(parse(t, test.task), parse(t, test.task+test.actions), nil)
		if !strings.HasPrefix(r.Reason, test.want) || r.Earned[0] != (test.want == "") {
			t.Errorf("%s: %+v\nwant %s", test.name, r, test.want)
		}
	}
}

func TestEndlessRun(t *testing.T) {
	const task = "castaway 1\nmembers 3\nrun 10m\ngoal G becomes-leader\n"
	r := Check(parse(t, task), parse(t, task+"at 0s flap 1ms S1 | S2\nat 0s flap 1ms S1 | S3\n"), nil)
	if r.Earned[0] || r.Reason != "the run has more than 1000000 events" {
		t.Errorf("%+v", r)
	}
}

func TestWaitingLongerEarnsNothing(t *testing.T) {
	const task = "castaway 1\ntiming election 10s..20s heartbeat 1s\nrun 5s\ngoal G becomes-leader\n"
	for lines, want := range map[string]bool{
		"run 60s": false, "at 1s heal\nrun 60s": false, "at 1s timeout S1\nrun 60s": true,
	} {
		if r := Check(parse(t, task), parse(t, strings.Replace(task, "run 5s", lines, 1)), nil); r.Earned[0] != want {
			t.Errorf("%q: %+v", lines, r)
		}
	}
}
