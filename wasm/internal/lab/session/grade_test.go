package session

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/homework"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// The playground's grade is the one that its link gets, also if the goal is reached after the scenario's end.
func TestGradeInSession(t *testing.T) {
	const text = "castaway 1\nrun 1s\nat 0s timeout S1\ngoal G member-crashed then is leader any for 2s\n"
	task, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}

	taskLink := (&link.Link{Scenario: task}).String()
	for _, test := range []struct{ opened, task, want string }{
		{text, text, ""},
		{text, " " + text + "# copied from #s=2.x\n", ""},
		{text, taskLink, ""},
		{text, "", ""},
		{text + "seed 2\n", taskLink, `this run has "seed 2"`},
	} {
		s := New(nil)
		s.Do(protocol.Command{Kind: protocol.CmdOpen, Text: test.opened})
		s.Do(protocol.Command{Kind: protocol.CmdSeek, Time: int64(unit.Second / 2)})
		s.Do(commandOf("crash S1"))
		if f := s.Do(protocol.Command{Kind: protocol.CmdGrade, Text: test.task}); f.Result.Grade.Earned[0] {
			t.Fatal("the goal is earned before it is reached")
		}

		s.Do(protocol.Command{Kind: protocol.CmdSeek, Time: int64(4 * unit.Second)})
		f := s.Do(protocol.Command{Kind: protocol.CmdGrade, Text: test.task})
		if !strings.HasPrefix(f.Result.Grade.Reason, test.want) || f.Result.Grade.Earned[0] != (test.want == "") {
			t.Errorf("%+v, want %q", f.Result.Grade, test.want)
		}

		for _, text := range []string{f.Result.Link, s.Do(protocol.Command{Kind: protocol.CmdShare}).Result.Link} {
			l, err := link.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			if got := homework.Check(task, l.Scenario, nil).Reason; got != f.Result.Grade.Reason {
				t.Errorf("the playground says %q, but its link gets %q", f.Result.Grade.Reason, got)
			}
		}
		if f := s.Do(protocol.Command{Kind: protocol.CmdGrade, Text: "#s=2.x"}); f.Result.Problem == nil || f.Result.Grade != nil {
			t.Errorf("a damaged task gives %+v", f.Result.Grade)
		}
	}
}

func TestOffersBecomeAHint(t *testing.T) {
	const text = "castaway 1\nrun 1s\ngoal G is value x 2\nhint H\noffer O client you@S1 put x 2\n"
	hints := New(nil).Do(protocol.Command{Kind: protocol.CmdOpen, Text: text}).Goals[0].Hints
	if got := strings.Join(hints, " "); got != "H The task offers these actions: client you@S1 put x 2." {
		t.Error(got)
	}
}
