package lessons

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// What happens in a bug's story solves its challenge.
func TestChallenges(t *testing.T) {
	n := 0
	for _, b := range bugs.All() {
		challenge, err := Challenge(b.Name)
		if err != nil {
			continue
		}
		n++
		if text := challenge.String(); strings.Contains(text, b.Name) || strings.Contains(text, "#") {
			t.Errorf("the challenge tells what is wrong:\n%s", text)
		}
		story, _ := examples.Bug(b.Name)
		told, err := scenario.Parse(story)
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range told.Config().Schedule {
			if challenge, err = challenge.WithAction(x.At, x.Action.String()); err != nil {
				t.Fatal(err)
			}
		}
		solved, err := scenario.Run(challenge, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if !solved.Goals[0].Reached {
			t.Errorf("%s: the goal is not reached by the bug's story:\n%v", b.Name, solved)
		}
	}
	if n < 20 {
		t.Errorf("there are only %d challenges", n)
	}
	if _, err := Challenge("no-such-bug"); err == nil || err.Error() != `there is no bug "no-such-bug": see the list of castaway bugs` {
		t.Error(err)
	}
}
