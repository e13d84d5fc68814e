package verdict

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func TestBars(t *testing.T) {
	for bug, want := range map[string]string{
		"local-leader-read": "[{A 2 3 4 3 write x = new OK false false false} {B 1 5 6 2 read x old true false false}] " +
			"[B asked after A had seen revision 3 but got the older revision 2.]",
		// The checker names only the read.
		"retry-without-session": "[{A 1 1 6 4 write x0 = A.1 OK false false false} " +
			"{B 1 2 3 2 read x0 A.1 true false false}] " +
			"[B saw revision 2, but the run's writes can't account for all revisions up to it.]",
	} {
		source, _ := examples.Bug(bug)
		sc, err := scenario.Parse(source)
		if err != nil {
			t.Fatal(err)
		}
		result, err := scenario.Run(sc, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}

		cause := NewChecker(result.World.Now()).Verdict(result.World).Cause
		if got := fmt.Sprint(cause.Bars, cause.Text); got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", bug, got, want)
		}
	}
}
