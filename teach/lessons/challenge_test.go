package lessons

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/bugs"
)

// Challenge itself checks that the bug's example solves the task.
func TestChallenges(t *testing.T) {
	n := 0
	for _, b := range bugs.All() {
		challenge, err := Challenge(b.Name)
		if err != nil {
			t.Log(err)
			continue
		}
		n++
		if text := challenge.String(); strings.Contains(text, b.Name) || strings.Contains(text, "#") {
			t.Errorf("the challenge reveals the bug:\n%s", text)
		}
		if hasHint := strings.Contains(challenge.String(), "Tied elections"); hasHint != challenge.Config().Benign {
			t.Errorf("want the hint about ties exactly if timeouts are fixed:\n%s", challenge)
		}
		checkUnearned(t, withLength(t, challenge))
	}

	if n != 25 {
		t.Errorf("there are %d challenges, not 25: see above for the bugs that were refused", n)
	}
}

func TestRefusedChallenges(t *testing.T) {
	for bug, want := range map[string]string{
		"no-such-bug":        `there is no bug "no-such-bug": run castaway bugs for a list`,
		"torn-tail-rejected": "Liveness is not checked after each event",
		"quorum-miscounted":  "it is too easy",
		"deposed-appends":    "writing to every member solves it",
		"lying-fsync":        "a fault that no cluster can survive",
	} {
		if _, err := Challenge(bug); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", bug, err, want)
		}
	}
}
