package bugpage_test

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/internal/bugpage"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

// build returns the page of the bug ack-before-fsync, with the first old in its narrative replaced.
func build(old, replacement string) (*bugpage.Page, error) {
	const path = "../../../examples/bugs/ack-before-fsync"
	source, err := os.ReadFile(path + ".md")
	if err != nil {
		return nil, err
	}

	scenario, err := os.ReadFile(path + ".scenario")
	if err != nil {
		return nil, err
	}

	narrative, err := markdown.ParseNarrative(bytes.Replace(source, []byte(old), []byte(replacement), 1))
	if err != nil {
		return nil, err
	}
	return bugpage.Build(narrative, string(scenario))
}

func Example() {
	page, err := build("", "")
	if err != nil {
		log.Fatal(err)
	}
	for _, run := range []bugpage.Run{page.Wrong, page.Right} {
		step := run.Steps[0]
		fmt.Printf("%s: %s → %s\n", step.Caption.Text, step.Clients[0].Request, step.Clients[0].Response)
	}
	// Output:
	// committed, but on 1 of 3 disks: put x 9 → OK
	// not committed: on 1 of 3 disks: put x 9 → waiting
}

// A page is not built if its text, its claims or its marks contradict the run.
func TestFalseNarratives(t *testing.T) {
	for _, tt := range []struct{ old, new, want string }{
		{"S1 commit 3", "S1 commit 2", `wrong rule: step 1, at 46ms: "S1 commit 2" is false`},
		{"A put x 9 → waiting", "A put x 9 → OK", `right rule: step 1, at 46ms: "A put x 9 → OK" is false`},
		{"note S2 3 on disk", "note S3 3 on disk", `entry 3 of S3 is not "on disk"`},
		{"bad B", "bad C", "the figure has no C"},
		{"S1 loses power", "S4 loses power", `the text says "S4"`},
		{"S1 loses power", "S2 leads term 1", `the text says "S2 leads term 1"`},
		{"S1 loses power", "S1 loses term 2", `the text says "term 2"`},
		{"copies of entry 3", "copies of entry 4", `the text says "entry 4"`},
		{"B reads x = 8", "B reads x = 7", `the text says "x = 7"`},
		{"61ms;", "40ms;", "not between the previous step and the end"},
		{"61ms;", "S2 crashes;", `there is no event "S2 crashes"`},
		{"61ms; S1 down; S1 log 1 1; S2 log 1 1 1;", "61ms;", "claims nothing"},
		{"logs 3", "ring", `the figure is "ring"`},
	} {
		if _, err := build(tt.old, tt.new); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %q for %q: got %v, want %s", tt.new, tt.old, err, tt.want)
		}
	}
}
