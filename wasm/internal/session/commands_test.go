package session

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	recorded "github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/search"
)

// fullView selects all optional parts of a frame.
func fullView(member int) *protocol.ViewOptions {
	return &protocol.ViewOptions{Inspect: member, Window: second}
}

// seekTo repeats the seek command until the playhead has reached a time.
func seekTo(t testing.TB, s *Session, to int64) protocol.Frame {
	for {
		f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: to})
		if f.Time == to || f.Next == 0 {
			return f
		}
	}
}

// A frame, with all its optional parts, is the same whether its time was reached by playing, seeking or stepping
// back.
func TestFrameDependsOnlyOnTime(t *testing.T) {
	for name, text := range examples.All() {
		if !depth.Complete() && name != "cas-counter" && name != "all-events" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			played, f := mustOpen(t, text)
			mustDo(t, played, protocol.Command{Kind: protocol.CmdSetView, View: fullView(2)})
			seen := map[int64]string{}
			counts := map[int64]int64{}
			for f.Time < 6*second && f.Next != 0 {
				for range 29 {
					f = mustDo(t, played, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 30})
				}
				seen[f.Time], counts[f.Time] = canonicalJSON(t, f), f.Events
			}

			sought, _ := mustOpen(t, text)
			mustDo(t, sought, protocol.Command{Kind: protocol.CmdSetView, View: fullView(2)})
			seekTo(t, sought, f.Time)
			for at, want := range seen {
				got := seekTo(t, sought, at)
				if canonicalJSON(t, got) != want {
					t.Fatalf("at %d: after seeking %s", at, firstDifference(canonicalJSON(t, got), want))
				}
				mustDo(t, sought, protocol.Command{Kind: protocol.CmdStep, Events: 53})
				mustDo(t, sought, protocol.Command{Kind: protocol.CmdStep, Events: -53})
				if got = mustDo(t, sought, protocol.Command{Kind: protocol.CmdSeek, Time: at}); canonicalJSON(t, got) != want {
					t.Fatalf("at %d: stepped back %s", at, firstDifference(canonicalJSON(t, got), want))
				}
			}
		})
	}
}

func TestUndoRedo(t *testing.T) {
	s, f := mustOpen(t, busyScenario)
	if f.CanUndo || f.CanRedo {
		t.Error("a new run can be undone or redone")
	}

	before := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "crash S3"})
	later := mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdUndo})
	if canonicalJSON(t, f) != canonicalJSON(t, before) || f.CanUndo || !f.CanRedo || strings.Contains(f.Scenario, "crash S3") {
		t.Fatalf("undone %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, before)))
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdRedo})
	if f.CanRedo || !f.CanUndo {
		t.Errorf("after redo: CanUndo %v, CanRedo %v", f.CanUndo, f.CanRedo)
	}
	if f = seekTo(t, s, later.Time); canonicalJSON(t, f) != canonicalJSON(t, later) {
		t.Errorf("after redo %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, later)))
	}

	for _, kind := range []protocol.CommandKind{protocol.CmdRedo, protocol.CmdUndo, protocol.CmdUndo} {
		f = s.Do(protocol.Command{Kind: kind})
	}
	if f.Problem == nil {
		t.Error("undo succeeded with an empty undo history")
	}
}

// An action can wait for an event. It happens again after going back, and in an edited past.
func TestActWhen(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "when becomes-leader crash leader"})
	if !strings.Contains(f.Scenario, "when becomes-leader crash leader") {
		t.Fatalf("the scenario is\n%s", f.Scenario)
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "crash leader"})
	down := func(f protocol.Frame) (n int) {
		for _, m := range f.Members {
			if m.Role == display.RoleDown {
				n++
			}
		}
		return n
	}

	later := seekTo(t, s, 1800*second/1000) // before the restart
	if down(later) < 2 {
		t.Errorf("%d members are down", down(later))
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second / 2})
	if f = seekTo(t, s, later.Time); canonicalJSON(t, f) != canonicalJSON(t, later) {
		t.Errorf("after going back %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, later)))
	}
}

// An action in the past creates a branch, and undoing it removes the branch.
func TestBranches(t *testing.T) {
	s, f := mustOpen(t, busyScenario)
	if len(f.Branches) != 1 || f.Branches[0].Label != "main" || f.Branches[0].Parent != -1 {
		t.Fatalf("%+v", f.Branches)
	}

	main := seekTo(t, s, 3*second)
	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "isolate S1"})
	if len(f.Branches) != 2 || f.Branch != 1 || f.Branches[1].Label != "isolate S1" || f.Branches[1].Parent != 0 || f.Branches[0].Head != 3*second {
		t.Fatalf("%+v", f.Branches)
	}

	other := seekTo(t, s, 3*second)
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdCompare, Branch: 0})
	c := f.Comparison
	if c == nil || c.Branch != 0 || c.At < second || c.At > second+1 || c.Left == "" || c.Left == c.Right || c.Tracks == nil || len(c.Members) != 3 {
		t.Fatalf("%+v", c)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 0})
	if f.Comparison == nil || f.Comparison.Branch != 1 {
		t.Errorf("after the switch %+v", f.Comparison)
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdCompare, Branch: -1})
	if f = seekTo(t, s, 3*second); canonicalJSON(t, f) != canonicalJSON(t, main) || f.Branch != 0 {
		t.Errorf("the first branch %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, main)))
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 1})
	if f = seekTo(t, s, 3*second); canonicalJSON(t, f) != canonicalJSON(t, other) {
		t.Errorf("the second branch %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, other)))
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdDropBranch, Branch: 1}); f.Problem == nil {
		t.Error("the current branch was dropped")
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdUndo})
	if f.Branch != 0 || len(f.Branches) != 1 || f.Time != second || !f.CanRedo {
		t.Errorf("undone: %+v", f.Branches)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdRedo})
	if f.Branch != 2 || len(f.Branches) != 2 {
		t.Errorf("after redo: %+v", f.Branches)
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 0})
	if f = mustDo(t, s, protocol.Command{Kind: protocol.CmdDropBranch, Branch: 2}); len(f.Branches) != 1 {
		t.Errorf("dropped: %+v", f.Branches)
	}

	for _, c := range []protocol.Command{{Kind: protocol.CmdSwitchBranch, Branch: 9}, {Kind: protocol.CmdDropBranch, Branch: 0}, {Kind: protocol.CmdDropBranch, Branch: -3}, {Kind: protocol.CmdCompare, Branch: 7}} {
		if f := s.Do(c); f.Problem == nil {
			t.Errorf("%+v", c)
		}
	}
}

// A comparison shows the other branch as it is, and does not change what the current one shows.
func TestCompareKeepsBranchesApart(t *testing.T) {
	play := func(compared int) (*Session, protocol.Frame) {
		s, _ := mustOpen(t, strings.Replace(busyScenario, "at 600ms", "client W watch --prefix ''\nat 600ms", 1))
		seekTo(t, s, second/2)
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 300e6})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you put x 1"})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdCompare, Branch: compared})
		return s, seekTo(t, s, second/2)
	}

	alone, _ := play(-1)
	s, f := play(0)
	if got, want := allTracksJSON(s), allTracksJSON(alone); got != want {
		t.Errorf("beside another branch the tracks are %s", firstDifference(got, want))
	}
	if other := mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 0}); !reflect.DeepEqual(f.Comparison.Store, other.Store) {
		t.Errorf("the other branch has the store\n%+v, and is shown with\n%+v", other.Store, f.Comparison.Store)
	}
}

// The number of branches is limited.
func TestManyBranches(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	seekTo(t, s, 2*second)
	for i := range 40 {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
		f := s.Do(protocol.Command{Kind: protocol.CmdAct, Text: "crash S3"})
		if (f.Problem != nil) != (i >= 31) {
			t.Fatalf("branch %d: %+v", i, f.Problem)
		}
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 0})
	}
}

func TestFind(t *testing.T) {
	text := strings.Replace(busyScenario, "at 1.5s crash", "at 1.3s say 'Look.'\nat 1.4s mark here\nat 1.5s crash", 1)
	s, f := mustOpen(t, text+"at 2.2s crash leader\n") // for a third election
	if len(f.Tracks.Marks) != 2 || f.Tracks.Violation != -1 {
		t.Errorf("marks %+v", f.Tracks.Marks)
	}

	for kind, want := range map[protocol.MarkKind]int64{protocol.MarkCaption: 1300e6, protocol.MarkFault: 600e6} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek})
		if f := mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: 1}); f.Time != want {
			t.Errorf("the first %s is at %d, want %d", kind, f.Time, want)
		}
		if f := s.Do(protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: -1}); f.Problem == nil || f.Time != want {
			t.Errorf("before the first %s: %+v", kind, f.Problem)
		}
	}

	for _, kind := range []protocol.MarkKind{protocol.MarkElection, protocol.MarkResponse, protocol.MarkCommit} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek})
		first := mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: 1})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: 1})
		third := mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: 1})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: -1})
		back := mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: kind, Events: -1})
		if canonicalJSON(t, back) != canonicalJSON(t, first) || third.Time <= first.Time {
			t.Errorf("%s: %s", kind, firstDifference(canonicalJSON(t, back), canonicalJSON(t, first)))
		}
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 1400e6})
	if f := mustDo(t, s, protocol.Command{Kind: protocol.CmdFind, Mark: protocol.MarkCaption, Events: -1}); f.Caption != "Look." {
		t.Errorf("caption %q", f.Caption)
	}
	if f := s.Do(protocol.Command{Kind: protocol.CmdFind, Mark: "egg", Events: 1}); f.Problem == nil {
		t.Error("an unknown kind of mark was accepted")
	}
}

// A search that finds nothing says so, stays where it began, and simulates no further than the scenario's end.
func TestFindWithoutMatch(t *testing.T) {
	for _, length := range []int64{2, 200} {
		s, _ := mustOpen(t, fmt.Sprintf("castaway 1\nmembers 3\nrun %ds\n", length))
		f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})

		commands := 0
		for ; commands == 0 || f.Seeking; commands++ {
			f = s.Do(protocol.Command{
				Kind: protocol.CmdFind, Mark: protocol.MarkElection, Events: 1, Time: f.Time - second,
			})
		}
		if f.Problem == nil || f.Time != second || f.Head != length*second || (commands > 1) != (length > 2) {
			t.Errorf("%d s: at %d of %d after %d commands: %+v", length, f.Time, f.Head, commands, f.Problem)
		}
	}
}

// A read is stale only if it missed a write, and only from its response on.
func TestStaleReadIsMarked(t *testing.T) {
	s, _ := mustOpen(t, `castaway 1
members 3
at 0s timeout S1
at 0.5s client you@S1 put x old
at 1s isolate S3
at 1.1s client you@S3 get x --consistency=s
at 1.2s client you@S1 put x new
at 1.5s client you@S3 get x --consistency=s
run 2s
`)

	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 2 * second})
	fresh, stale := f.Console[1].Outcome, f.Console[3].Outcome
	if fresh != display.OpSucceeded || stale != display.OpStale || f.Clients[0].Outcome != display.OpStale {
		t.Errorf("the reads are %s and %s, and the client has %+v", fresh, stale, f.Clients[0])
	}
	if f.Key != "x" || f.Members[0].Value != "new" || f.Members[2].Value != "old" {
		t.Errorf("key %q is %q at S1 and %q at S3", f.Key, f.Members[0].Value, f.Members[2].Value)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: f.Console[3].Call})
	if got := f.Console[3].Outcome; got != display.OpPending {
		t.Errorf("before its response, the read is %s", got)
	}
}

func TestEdit(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	seekTo(t, s, 2*second)
	before := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: strings.Replace(busyScenario, "at 1.5s crash S1", "at 1.5s crash S2", 1)})
	if f.Branch != 1 || f.Time != second || canonicalJSON(t, f) != canonicalJSON(t, before) {
		t.Errorf("a later edit: branch %d, %s", f.Branch, firstDifference(canonicalJSON(t, f), canonicalJSON(t, before)))
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: busyScenario + "# nothing new\n"})
	if len(f.Branches) != 2 || !strings.Contains(f.Scenario, "nothing new") {
		t.Errorf("back again: %+v", f.Branches)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: busyScenario + "# nothing at all\n"})
	if len(f.Branches) != 2 || !strings.Contains(f.Scenario, "at all") {
		t.Errorf("a comment: %+v", f.Branches)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: strings.Replace(busyScenario, "seed 5", "seed 6", 1)})
	if len(f.Branches) != 1 || f.Time != second || f.Seed != 6 {
		t.Errorf("another seed: %+v at %d", f.Branches, f.Time)
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdEdit, Text: "castaway 1\nmembers 3\nbug\nrun 1s\n"}); f.Problem == nil || f.Problem.Line != 3 || f.Problem.Column != 4 {
		t.Errorf("an error is at %+v", f.Problem)
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdEdit, Text: "castaway 1\nrun no\n"}); f.Problem == nil || f.Problem.Line != 2 || f.Problem.Column != 5 {
		t.Errorf("an error is at %+v", f.Problem)
	}
}

func TestEachBranchHasItsOwnEnd(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nmembers 3\nat 2s crash S1\nrun 9s\n")
	seekTo(t, s, 3*second)
	seekTo(t, s, second)
	edited := mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: "castaway 1\nmembers 3\nrun 5s\n"})
	main := mustDo(t, s, protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: 0})
	if edited.End != 5*second || main.End != 9*second {
		t.Errorf("the edited branch ends at %d, and main at %d", edited.End, main.End)
	}
}

func TestInject(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdInjectBug, Text: "commit-old-term"})
	if f.Bug != "commit-old-term" || !strings.Contains(f.Scenario, "bug commit-old-term\n") || f.Time != 0 {
		t.Errorf("%q at %d", f.Scenario, f.Time)
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdInjectBug, Text: "commit-olt"}); f.Problem == nil {
		t.Error("an unknown bug was accepted")
	}
	if f = mustDo(t, s, protocol.Command{Kind: protocol.CmdInjectBug}); f.Bug != "" || f.Scenario != busyScenario {
		t.Errorf("without: %q", f.Scenario)
	}
}

func TestLinks(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	seekTo(t, s, 3*second)
	link := mustDo(t, s, protocol.Command{Kind: protocol.CmdShare}).Link
	if !strings.HasPrefix(link, "#s=2.") {
		t.Fatalf("link %q", link)
	}

	other := New()
	f := mustDo(t, other, protocol.Command{Kind: protocol.CmdOpenLink, Text: "https://example.org/" + link})
	if f.Scenario != busyScenario || f.Notice != "The link reproduces exactly the run that was shared." {
		t.Errorf("opened: %q, %q", f.Scenario, f.Notice)
	}
	if f = mustDo(t, other, protocol.Command{Kind: protocol.CmdAdvance, Time: 1}); f.Notice != "" {
		t.Errorf("the notice is repeated: %q", f.Notice)
	}
	if f = New().Do(protocol.Command{Kind: protocol.CmdOpenLink, Text: link[:40]}); f.Problem == nil {
		t.Error("a truncated link was accepted")
	}
}

func TestExport(t *testing.T) {
	for name, text := range examples.All() {
		s, _ := mustOpen(t, text)
		seekTo(t, s, 3*second)
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
		f := s.Do(protocol.Command{Kind: protocol.CmdExport})
		seekTo(t, s, 3*second)
		if s.timeline.World().Record().NumOps() == 0 {
			if f.Problem == nil || !strings.Contains(f.Problem.Text, "the history is empty") {
				t.Errorf("%s has no operations, but the problem is %+v", name, f.Problem)
			}
			continue
		}
		if f.Problem != nil {
			t.Fatalf("%s: %+v", name, f.Problem)
		}

		file, err := recorded.Read(strings.NewReader(f.History), recorded.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		var got linearize.History
		for _, e := range file.Entries {
			got = append(got, e.Operation)
		}

		want := slices.DeleteFunc(s.timeline.World().History(), func(op linearize.Operation) bool {
			_, isAuth := op.Request.(kv.AuthRequest) // readers skip these
			return isAuth
		})
		if len(got) != len(want) {
			t.Fatalf("%s: %d operations, want %d", name, len(got), len(want))
		}

		for i := range got {
			if got[i].Call != want[i].Call || got[i].Outcome != want[i].Outcome || fmt.Sprintf("%+v %+v", got[i].Request, got[i].Response) != fmt.Sprintf("%+v %+v", want[i].Request, want[i].Response) {
				t.Fatalf("%s: operation %d is %+v, want %+v", name, i, got[i], want[i])
			}
		}
	}
}

func TestComplete(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	seekTo(t, s, second)
	for text, want := range map[string]string{
		"": "get", "g": "get", "lease ": "lease grant", "lease gr": "lease grant", "get ": "get n", "get n --con": "get n --consistency=s",
		"put n 5 --le": "put n 5 --lease=", "txn --comp": "txn --compare ", "del --pre": "del --prefix",
		"get n --min-m": "get n --min-mod-rev=", "put n 5 --w": "put n 5 --write-out=json", "watch n --o": "watch n --once",
	} {
		f := mustDo(t, s, protocol.Command{Kind: protocol.CmdComplete, Text: text})
		if len(f.Completions) == 0 || f.Completions[0].Text != want || f.Completions[0].Hint == "" {
			t.Errorf("%q is completed to %+v, want %q", text, f.Completions, want)
		}
	}
}

// A transaction is shown line by line, both while it is typed and afterwards. A watch shows the changes it received.
func TestConsole(t *testing.T) {
	const (
		typed = `txn --compare 'value("x") = "1"' --compare 'version("x") = "1"' --then 'put x 2' --then 'put y 1'`
		lines = "txn\nif value(x)=\"1\"\nand version(x)=1\nthen put x 2\nand put y 1\nelse do nothing"
	)
	s, _ := mustOpen(t, "castaway 1\nrun 20s\n")
	seekTo(t, s, second)
	for _, command := range []string{"watch --prefix \"\"", "put x 1", typed, typed} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you@leader " + command})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
	}

	for text, want := range map[string]string{typed: lines, typed[:len(typed)-1]: "", "put x 1": ""} {
		if f := mustDo(t, s, protocol.Command{Kind: protocol.CmdComplete, Text: text}); f.TxnPreview != want {
			t.Errorf("typed %s: %q, want %q", text, f.TxnPreview, want)
		}
	}

	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
	if op := f.Console[2]; op.Request != lines || op.Command != typed || op.Outcome != display.OpFailed || f.Console[1].Outcome != display.OpSucceeded {
		t.Errorf("console: %+v", f.Console)
	}

	want := []string{"x=1 (revision 2)", "x=2 (revision 3)", "y=1 (revision 3)"}
	if w := f.Store.Watchers; len(w) != 1 || !slices.Equal(w[0].Changes, want) {
		t.Errorf("watches: %+v", w)
	}

	var traceText strings.Builder
	for _, line := range f.Trace {
		traceText.WriteString(line.Text + "\n")
	}

	for _, want := range []string{"you: watch --prefix \"\" from now on, at S", "you: watch → x=1 (revision 2)\n", `then put x 2 and put y 1 → FAILURE`} {
		if !strings.Contains(traceText.String(), want) {
			t.Errorf("the trace lacks %q:\n%s", want, &traceText)
		}
	}
	if strings.Contains(traceText.String(), "progress") {
		t.Errorf("the trace includes progress notifications:\n%s", &traceText)
	}
}

// A new watch does not list the changes of the one that it replaces, and a read of keys alone shows no values.
func TestConsoleShowsOnlyWhatWasRequested(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nrun 20s\n")
	f := seekTo(t, s, second)
	for _, command := range []string{
		"put foo 1", "watch --rev=2 foo", "watch stock --prefix", "put stock ''",
		`get "" --prefix --keys-only`, "txn --then 'get foo --keys-only' --then 'get stock'",
	} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you@leader " + command})
		f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
	}
	if w := f.Store.Watchers; len(w) != 1 || !slices.Equal(w[0].Changes, []string{`stock="" (revision 3)`}) {
		t.Errorf("watches: %+v", w)
	}

	for i, want := range []string{"foo stock (revision 3)", `SUCCESS: foo; stock="" (revision 3)`} {
		if got := f.Console[2+i].Response; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// The reason is what the transaction saw, although its failure branch and a later put have changed the key.
func TestConsoleExplainsFailure(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nrun 20s\n")
	f := seekTo(t, s, second)
	const txn = `txn --compare 'value("k") = "b"' --else 'put k b'`
	for _, command := range []string{"put k a", txn, txn, "put k c"} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you@leader " + command})
		f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
	}
	for i, want := range []string{"FAILURE: OK (revision 3)\nbecause value(k) is \"a\"", "SUCCESS (revision 3)"} {
		if got := f.Console[1+i].Response; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A search finds a bug, and its scenario violates the same property.
func TestSearch(t *testing.T) {
	const bug = "heartbeat-truncates"
	var fuzzer search.Engine
	var h protocol.SearchState
	for i := 0; i < 400 && !h.Done; i++ {
		h = fuzzer.Do(protocol.SearchCommand{Bug: bug, Runs: 50})
	}
	if !h.Done || h.Property == "" || h.Runs == 0 || h.ShrinkAttempts == 0 || h.Bug != bug {
		t.Fatalf("%+v", h)
	}

	t.Logf("%d runs, %d tries, %d lines:\n%s", h.Runs, h.ShrinkAttempts, h.Lines, h.Scenario)
	s, f := mustOpen(t, h.Scenario)
	if f.Bug != bug {
		t.Errorf("%q is injected", f.Bug)
	}

	f = seekTo(t, s, 600*second)
	if f.Verdict.Result != protocol.ResultViolation || f.Verdict.Cause == nil || f.Verdict.Cause.Property != h.Property {
		t.Errorf("%+v", f.Verdict)
	}

	shown := mustDo(t, s, protocol.Command{Kind: protocol.CmdShowViolation})
	if shown.Time != f.Verdict.Cause.Time || shown.Verdict.Result != protocol.ResultViolation {
		t.Errorf("shown at %d: %+v", shown.Time, shown.Verdict)
	}
}

func TestCrossCheckAtTheEnd(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nat 1s client you put k v\nrun 2s\n")
	if c := seekTo(t, s, 3*second/2).Verdict.CrossCheck; c != nil {
		t.Errorf("before the end: %+v", c)
	}
	v := seekTo(t, s, 2*second).Verdict
	if c := v.CrossCheck; c == nil || c.Disagreed || !strings.Contains(c.Text, "porcupine agree") {
		t.Errorf("at the end: %+v", c)
	}
}
