package lessons

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// The actions of a bug's example scenario solve its challenge.
func TestChallenges(t *testing.T) {
	n := 0
	for _, b := range bugs.All() {
		challenge, err := Challenge(b.Name)
		if err != nil {
			continue
		}
		n++
		if text := challenge.String(); strings.Contains(text, b.Name) || strings.Contains(text, "#") {
			t.Errorf("the challenge reveals the bug:\n%s", text)
		}
		exampleText, _ := examples.Bug(b.Name)
		example, err := scenario.Parse(exampleText)
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range example.Config().Schedule {
			if challenge, err = challenge.WithAction(x.At, x.Action.String()); err != nil {
				t.Fatal(err)
			}
		}
		solved, err := scenario.Run(challenge, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !solved.Goals[0].Reached {
			t.Errorf("%s: the goal is not reached by the bug's example:\n%v", b.Name, solved)
		}
	}
	if n < 20 {
		t.Errorf("there are only %d challenges", n)
	}
	if _, err := Challenge("no-such-bug"); err == nil || err.Error() != `there is no bug "no-such-bug": castaway bugs lists all of them` {
		t.Error(err)
	}
}

func TestMismatch(t *testing.T) {
	const lesson = "castaway 1\nmembers 5\nseed 2\nrules paper\nclient A manual\nat 1s client A put x 0\nrun 10s\ngoal 'Elect one' becomes-leader\n"
	tests := []struct{ old, text, want string }{
		{"run 10s", "at 2s isolate S1\nrun 30s", ""},
		{"'Elect one'", "'Wählt eins'", ""},
		{"members 5", "members 3", `the lesson has "members 5", but this run does not`},
		{"seed 2", "seed 3", `the lesson has "seed 2", but this run has "seed 3"`},
		{"rules paper", "rules paper pre-vote", `the lesson has "rules paper", but this run has "rules paper pre-vote"`},
		{"client A manual", "client A manual\nbug commit-old-term", `this run has "bug commit-old-term", but the lesson does not`},
		{"client A manual", "client A manual timeout 2s", `the lesson has "client A manual", but this run does not`},
		{"becomes-leader", "is leader any", "its goals are not those of the lesson"},
		{"put x 0", "put x 1", `the lesson has "at 1s client A@leader put x 0", but this run does not`},
	}
	for _, test := range tests {
		parse := func(text string) *scenario.Scenario {
			sc, err := scenario.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			return sc
		}
		if got := Mismatch(parse(lesson), parse(strings.Replace(lesson, test.old, test.text, 1))); got != test.want {
			t.Errorf("%s: %s\nwant %s", test.text, got, test.want)
		}
	}
}
