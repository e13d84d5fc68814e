package bugpage_test

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/internal/bugpage"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// build returns the page of a bug, with the first old in its narrative replaced.
func build(bug, old, replacement string) (*bugpage.Page, error) {
	path := "../../../examples/bugs/" + bug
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
	page, err := build("ack-before-fsync", "", "")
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
		_, err := build("ack-before-fsync", tt.old, tt.new)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %q for %q: got %v, want %s", tt.new, tt.old, err, tt.want)
		}
	}
}

// A step about a message must come before its link is cut, or else the figure couldn't draw the message.
func TestClaimedMessageIsDrawn(t *testing.T) {
	page, err := build("vote-cleared-in-term", "", "")
	if err != nil {
		t.Fatal(err)
	}
	messages := page.Wrong.Steps[1].Votes.Messages
	if !slices.ContainsFunc(messages, func(m raftplay.Message) bool { return m.From == "S1" && m.To == "S2" }) {
		t.Errorf("the new leader's first message is not among %v", messages)
	}

	_, err = build("vote-cleared-in-term", "104.4ms;", "105ms;")
	if err == nil || !strings.Contains(err.Error(), "the figure can't show") {
		t.Errorf("after the cut: got %v, want an error about the figure", err)
	}
}

// A candidate's note lists the votes that it has counted, which are not all that have reached it.
func TestCountedVotes(t *testing.T) {
	for bug, want := range map[string][2]string{
		"duplicate-vote-counted": {"votes: S1, S2, S2", "votes: S1, S2"},
		"stale-vote-counted":     {"votes: S1, S2 (term 1)", "votes: S1"},
	} {
		page, err := build(bug, "", "")
		if err != nil {
			t.Fatal(err)
		}
		if got := [2]string{page.Wrong.Steps[2].Marks[0].Text, page.Right.Steps[2].Marks[0].Text}; got != want {
			t.Errorf("%s: S1 has %q under the two rules, want %q", bug, got, want)
		}
	}
}

// A disk that recovery will reject still holds its entries, and nobody has rejected it before the restart.
func TestRejectedDisk(t *testing.T) {
	page, err := build("torn-tail-rejected", "", "")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"1 [disk full]", "1 [recovery rejects its disk]"} {
		if m := page.Wrong.Steps[i].Members[2]; fmt.Sprint(m.Durable, m.Faults) != want {
			t.Errorf("step %d: S3 has %d entries on disk and the faults %q, want %s", i+1, m.Durable, m.Faults, want)
		}
	}
}
