package session

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

const second = int64(1e9)

// busyScenario is a scenario with many events.
const busyScenario = `castaway 1
members 3
seed 5
client A B cas-counter n think 5ms..20ms timeout 300ms
at 600ms isolate leader
at 1.2s heal
at 1.5s crash S1
at 1.9s restart
run 3s
`

// mustOpen returns a session with an open scenario.
func mustOpen(t interface{ Fatalf(string, ...any) }, text string) (*Session, protocol.Frame) {
	s := New()
	f := s.Do(protocol.Command{Kind: protocol.CmdOpen, Text: text})
	if f.Problem != nil {
		t.Fatalf("open: %+v", *f.Problem)
	}
	return s, f
}

// mustDo executes a command that has to succeed.
func mustDo(t interface{ Fatalf(string, ...any) }, s *Session, c protocol.Command) protocol.Frame {
	f := s.Do(c)
	if f.Problem != nil {
		t.Fatalf("%+v: %+v", c, *f.Problem)
	}
	return f
}

// canonicalJSON returns a frame as JSON, without the parts that depend on how the playhead got there.
func canonicalJSON(t interface{ Fatalf(string, ...any) }, f protocol.Frame) string {
	f.Tracks, f.TracksPatch, f.Scenario, f.Saved, f.Head, f.Problem = nil, nil, "", "", 0, nil
	f.Branches, f.Branch, f.CanUndo, f.CanRedo, f.Start, f.End = nil, 0, false, false, 0, 0
	out := protocol.Marshal(&f)
	if !json.Valid(out) {
		t.Fatalf("no JSON: %s", out)
	}
	return string(out)
}

// firstDifference shows the first difference between two texts.
func firstDifference(a, b string) string {
	i := 0
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	around := func(s string) string { return s[max(0, i-80):min(len(s), i+80)] }
	return fmt.Sprintf("…%s…, not …%s…", around(a), around(b))
}

func TestCommands(t *testing.T) {
	s, f := mustOpen(t, busyScenario)
	if f.Time != 0 || f.Scenario != busyScenario || f.Tracks == nil || len(f.Members) != 3 || f.Rules != "etcd" || f.Seed != 5 || len(f.Hash) != 16 {
		t.Errorf("opened: %+v", f)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 2})
	if f.Time != second/2 || f.Head != second/2 || f.Next <= f.Time || f.Scenario != "" {
		t.Errorf("advanced: %+v", f)
	}

	events := f.Events
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdStep, Events: 7})
	if f.Events != events+7 {
		t.Errorf("7 events after %d the frame is at %d", events, f.Events)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdStep, Events: -3})
	if f.Events != events+4 || f.Head < second/2 {
		t.Errorf("3 events before %d the frame is at %d", events+7, f.Events)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second / 4})
	if f.Time != second/4 || f.Head < second/2 {
		t.Errorf("after seeking: %+v", f)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{Member: 2}})
	if f.Store.Member != 2 || f.Time != second/4 {
		t.Errorf("store of member 2: %+v", f.Store)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second / 2})
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you@leader put x 1"})
	if f.Time != second/2+1 || f.Head != f.Time || !strings.Contains(f.Scenario, "put x 1") || len(f.Console) != 1 {
		t.Errorf("acted: %+v", f)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 20})
	if op := f.Console[0]; op.Outcome != display.OpSucceeded || op.Return == 0 || op.Client != "you" {
		t.Errorf("after the response: %+v", f.Console)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second/2 + 1})
	if op := f.Console[0]; op.Outcome != display.OpPending || op.Return != 0 {
		t.Errorf("before the response: %+v", f.Console)
	}
}

func TestBadInput(t *testing.T) {
	tests := []struct {
		name    string
		command protocol.Command
		line    int
		want    string
	}{
		{"unknown kind", protocol.Command{Kind: "jump"}, 0, `unknown command "jump"`},
		{"no kind", protocol.Command{}, 0, `unknown command ""`},
		{"no such member", protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{Member: 99}}, 0, "there is no member 99"},
		{"member below", protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{Member: -1}}, 0, "there is no member -1"},
		{"no scenario", protocol.Command{Kind: protocol.CmdOpen, Text: "hello"}, 1, "castaway 1"},
		{"nothing at all", protocol.Command{Kind: protocol.CmdOpen}, 1, "empty"},
		{"wrong in line 3", protocol.Command{Kind: protocol.CmdOpen, Text: "castaway 1\nmembers 3\nmembres 3\nrun 1s\n"}, 3, "membres"},
		{"too large", protocol.Command{Kind: protocol.CmdOpen, Text: busyScenario + strings.Repeat("# x\n", 3<<20)}, 0, ""},
		{"no UTF-8", protocol.Command{Kind: protocol.CmdOpen, Text: "castaway 1\nrun 1s\n\xff"}, 3, "UTF-8"},
		{"unknown action", protocol.Command{Kind: protocol.CmdAct, Text: "explode S1"}, 0, "explode"},
		{"no action", protocol.Command{Kind: protocol.CmdAct}, 0, "expected"},
		{"action on nobody", protocol.Command{Kind: protocol.CmdAct, Text: "crash S9"}, 0, "S9"},
		{"two lines", protocol.Command{Kind: protocol.CmdAct, Text: "crash S1\nrun 9s"}, 0, ""},
		{"unknown client", protocol.Command{Kind: protocol.CmdAct, Text: "client nobody put x 1"}, 0, "nobody"},
		{"a huge value", protocol.Command{Kind: protocol.CmdAct, Text: "client you put x " + strings.Repeat("y", scenario.MaxBytes)}, 0, ""},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s, _ := mustOpen(t, busyScenario)
			before := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
			f := s.Do(test.command)
			if f.Problem == nil || f.Problem.Text == "" || !strings.Contains(f.Problem.Text, test.want) || strings.Contains(f.Problem.Text, "\n") {
				t.Fatalf("problem %+v, want one that says %q", f.Problem, test.want)
			}
			if len(f.Problem.Text) > 500 {
				t.Errorf("the problem has %d bytes", len(f.Problem.Text))
			}
			if test.line > 0 && f.Problem.Line != test.line {
				t.Errorf("the problem is in line %d, want %d", f.Problem.Line, test.line)
			}
			if canonicalJSON(t, f) != canonicalJSON(t, before) || f.Scenario != "" || f.Tracks != nil {
				t.Error("something changed")
			}

			after := mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second})
			other, _ := mustOpen(t, busyScenario)
			if want := mustDo(t, other, protocol.Command{Kind: protocol.CmdSeek, Time: 2 * second}); canonicalJSON(t, after) != canonicalJSON(t, want) {
				t.Error("the run continues differently")
			}
		})
	}
}

func TestNothingOpen(t *testing.T) {
	for _, kind := range []protocol.CommandKind{protocol.CmdAdvance, protocol.CmdSeek, protocol.CmdStep, protocol.CmdAct, protocol.CmdSetView, "jump"} {
		f := New().Do(protocol.Command{Kind: kind, Text: "crash S1", Time: 1, Events: 1, View: &protocol.ViewOptions{}})
		if f.Problem == nil || !strings.Contains(f.Problem.Text, "open a scenario first") {
			t.Errorf("%s: %+v", kind, f.Problem)
		}
	}
}

// Extreme numbers move the playhead to the start or the end of the run.
func TestExtremes(t *testing.T) {
	const maxInt = 1<<63 - 1
	s, _ := mustOpen(t, "castaway 1\nmembers 1\nrun 1s\n")
	for _, c := range []protocol.Command{
		{Kind: protocol.CmdSeek, Time: -maxInt - 1},
		{Kind: protocol.CmdAdvance, Time: -5},
		{Kind: protocol.CmdStep, Events: -maxInt - 1},
		{Kind: protocol.CmdStep, Events: maxInt},
		{Kind: protocol.CmdSeek, Time: maxInt},
		{Kind: protocol.CmdAdvance, Time: maxInt},
	} {
		before := s.timeline.World().Steps()
		f := mustDo(t, s, c)
		if f.Time < 0 || f.Time > int64(unit.MaxDuration) || f.Events > max(before, s.timeline.World().Steps())+maxEvents {
			t.Errorf("%+v: at %d after %d events", c, f.Time, f.Events)
		}
	}
}

// One command simulates a limited number of events.
func TestBoundedWork(t *testing.T) {
	s, f := mustOpen(t, busyScenario)
	events := f.Events
	for range 5 {
		f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 3000 * second})
		if f.Events > events+maxEvents || f.Events <= events || f.Time >= 3000*second {
			t.Fatalf("from event %d it went to %d at %d", events, f.Events, f.Time)
		}
		events = f.Events
	}
	if f := mustDo(t, s, protocol.Command{Kind: protocol.CmdStep, Events: 1 << 40}); f.Events != events+maxEvents {
		t.Errorf("it stepped %d events", f.Events-events)
	}
}

// The frame for a time is the same, no matter where the playhead came from.
func TestScrubbing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, _ := mustOpen(t, busyScenario)
		seen := map[int64]string{}
		for i := range rapid.IntRange(2, 8).Draw(t, "moves") {
			to := rapid.Int64Range(0, 12).Draw(t, "quarter") * second / 4
			f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: to})
			if before, ok := seen[to]; ok && before != canonicalJSON(t, f) {
				t.Fatalf("move %d: at %d %s", i, to, firstDifference(canonicalJSON(t, f), before))
			}
			seen[to] = canonicalJSON(t, f)
			mustDo(t, s, protocol.Command{Kind: protocol.CmdStep, Events: rapid.IntRange(-400, 400).Draw(t, "events")})
		}

		fresh, _ := mustOpen(t, busyScenario)
		for to, want := range seen {
			if got := canonicalJSON(t, mustDo(t, fresh, protocol.Command{Kind: protocol.CmdSeek, Time: to})); got != want {
				t.Fatalf("at %d a fresh session shows %s", to, firstDifference(got, want))
			}
		}
	})
}

// An action in the past removes the user's later actions, but not those of the scenario. The
// text always describes the run.
func TestActInThePast(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	act := func(at int64, text string) protocol.Frame {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: at})
		return mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: text})
	}

	act(second/2, "client you put early 1")
	act(2*second, "client you put late 1")
	f := act(second, "crash S3")
	for text, want := range map[string]bool{"put early 1": true, "crash S3": true, "put late": false, "crash S1": true, "at 1.9s restart": true} {
		if strings.Contains(f.Scenario, text) != want {
			t.Errorf("the scenario has %q: %v, want %v\n%s", text, !want, want, f.Scenario)
		}
	}
	if f.Head != second+1 || len(f.Console) != 1 {
		t.Errorf("head %d, console %+v", f.Head, f.Console)
	}

	text := f.Scenario
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 3 * second})
	other, _ := mustOpen(t, text)
	if want := mustDo(t, other, protocol.Command{Kind: protocol.CmdSeek, Time: 3 * second}); canonicalJSON(t, f) != canonicalJSON(t, want) {
		t.Errorf("played and from its text: %s", firstDifference(canonicalJSON(t, f), canonicalJSON(t, want)))
	}
}

// A run with the maximum number of actions.
func TestManyActions(t *testing.T) {
	depth.SkipIfShort(t, "it takes 1,000 actions")
	s, _ := mustOpen(t, busyScenario)
	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	for range maxActions {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "client you get n"})
	}
	if f := s.Do(protocol.Command{Kind: protocol.CmdAct, Text: "client you get n"}); f.Problem == nil || !strings.Contains(f.Problem.Text, "1000 actions") {
		t.Errorf("one more: %+v", f.Problem)
	}
	mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second / 2})
	if f := mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "crash S1"}); strings.Contains(f.Scenario, "get n") {
		t.Error("the new branch kept the later actions")
	}
}

// In every example, all frames are valid JSON of limited size.
func TestExamples(t *testing.T) {
	for name, text := range examples.All() {
		s, _ := mustOpen(t, text)
		wantLinearizable := !strings.Contains(text, "expect verdict ") || strings.Contains(text, "expect verdict linearizable")
		var f protocol.Frame
		for range depth.Count(15, 100) {
			f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 10})
			if n := len(canonicalJSON(t, f)); n > 200_000 {
				t.Fatalf("%s: a frame of %d bytes", name, n)
			}
			if f.Summary == "" || (wantLinearizable && f.Verdict.Result != protocol.ResultLinearizable) {
				t.Fatalf("%s at %d: %q, %+v", name, f.Time, f.Summary, f.Verdict)
			}
		}
	}
}

// While time runs, a frame contains only changes. The first one is complete.
func TestDeltasShrinkFrames(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	seekTo(t, s, second)
	var delta protocol.DeltaEncoder
	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 60})
	whole := len(protocol.Marshal(&f))
	delta.Encode(&f)
	if n := len(protocol.Marshal(&f)); n != whole {
		t.Errorf("the first frame has %d bytes, not %d", n, whole)
	}

	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 60})
	whole = len(protocol.Marshal(&f))
	delta.Encode(&f)
	if n := len(protocol.Marshal(&f)); n > whole*2/3 {
		t.Errorf("the second frame has %d bytes of %d", n, whole)
	}
}

// A panic gives a message and a link to the run, with the user's actions.
func TestPanic(t *testing.T) {
	s := New()
	s.Do(protocol.Command{Kind: protocol.CmdOpen, Text: "castaway 1\nrun 5s\n"})
	s.Do(protocol.Command{Kind: protocol.CmdAct, Text: "crash S2"})
	s.timeline.World().Driver().Derive(func(*raftsim.World, any) any { panic("injected") })
	f := s.DoAndRecover(protocol.Command{Kind: protocol.CmdAdvance, Time: int64(unit.Second)})
	if !f.Panicked || f.Problem == nil || !strings.Contains(f.Problem.Text, "bug in Castaway (panic: injected)") {
		t.Fatalf("panicked: %v, problem: %+v", f.Panicked, f.Problem)
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdOpenLink, Text: f.Link}); f.Problem != nil {
		t.Fatal(f.Problem)
	}
	if text := s.currentBranch().scenario.String(); !strings.Contains(text, "crash S2") {
		t.Errorf("the link opens another run:\n%s", text)
	}
}
