package storeplay

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const minimal = `client A
program A
  1 put n 1
opening Hello
goal Write twice.
  reached version(n) = 2
`

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "has no clients",
		"client A\nprogram A\n1 get n":          "nothing to do",
		minimal + "goal Another":                `needs a line "reached`,
		minimal + "lost FAILURE":                `both "lost" and "because"`,
		minimal + "headline Hello":              `line 7, column 1: expected an "on" line`,
		minimal + "on SUCCESS\nexplain {ME}":    `use "text"`,
		minimal + "on SUCCEXS":                  `did you mean "SUCCESS"`,
		minimal + "show [x]":                    "unknown variable",
		minimal + "columns mods":                `did you mean "mod"`,
		minimal + "status leads":                "numbers of statements",
		minimal + "draw":                        "ends too early",
		minimal + "draw lanes":                  "names of clients and keys",
		minimal + "draw lanes A":                `add the line "clock"`,
		minimal + "clock":                       `add the line "fault expiry"`,
		minimal + "remember x when SUCCESS":     "remember seen =",
		minimal + "part One\npart Two\non $":    "line 9,",
		minimal + strings.Repeat("part x\n", 9): "at most 8 parts",
		"client A\nprogram A\n1 watch n":        "--rev=REV+1",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", text, err, want)
		}
	}
}

// No lesson file makes the engine panic, whichever moves are made.
func FuzzPlay(f *testing.F) {
	paths, _ := filepath.Glob("../lessons/en/*.task")
	if len(paths) == 0 {
		f.Fatal("found no lessons")
	}
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(source), []byte{0, 0, 1, 2, 0, 3, 4, 4, 4, 1, 1, 2, 0})
	}

	f.Fuzz(func(_ *testing.T, source string, choices []byte) {
		lesson, err := Parse(source)
		if err != nil {
			return
		}

		for i := range lesson.parts {
			run := lesson.startPart(i, 0)
			for _, choice := range choices[:min(len(choices), 30)] {
				if offers := run.offers(); len(offers) > 0 {
					run = run.play(offers[int(choice)%len(offers)])
					run.Lesson()
				}
			}
			run.View()
		}
	})
}

func TestTheGuidesLessonCanBeFinished(t *testing.T) {
	guide, err := os.ReadFile("../../docs/teach/exercises.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "## Writing a lesson")
	_, source, _ := strings.Cut(strings.Split(section+"``````", "```")[1], "\n")
	view, err := Play(source, []string{"step A", "step B", "step A", "step B"})
	if err != nil || !view.Lesson.Goals[0].Reached || view.Lesson.Headline != "An update is lost" {
		t.Errorf("got %+v, %v", view, err)
	}
}

func TestDeadEndsThatNeedNoDeclaration(t *testing.T) {
	endless := strings.Replace(minimal, "put n 1", "get n\n2 go to 1", 1)
	for _, test := range []struct {
		source string
		steps  int
		want   string
	}{
		{minimal, 0, ""},
		{minimal, 1, "Every client has finished its program."},
		{endless, maxMoves - 1, ""},
		{endless, maxMoves, "A run is limited to 300 moves."},
	} {
		moves := slices.Repeat([]string{"step A"}, test.steps)
		view, err := Play(test.source, moves)
		if err != nil || view.Lesson.DeadEnd != test.want {
			t.Fatalf("after %d steps: %+v, %v; want the dead end %q", test.steps, view, err, test.want)
		}
		if _, err := Play(test.source, append(moves, "step A")); (err != nil) != (test.want != "") {
			t.Errorf("one more than %d steps: %v", test.steps, err)
		}
	}
}

// The demonstration for the lecturer: the delayed payment arrives after its retry, so both of its compares are false.
func TestRequestIDStopsALatePayment(t *testing.T) {
	source, _ := os.ReadFile("../lessons/en/18-unknown-outcome.task")
	lesson, err := Parse(string(source))
	if err != nil {
		t.Fatal(err)
	}

	run := lesson.startPart(2, 0)
	for _, m := range []choice{{step, 0}, {delay, 0}, {step, 0}, {step, 0}, {deliver, 0}} {
		if run.partDone() || !slices.Contains(run.offers(), m) {
			t.Fatalf("before %v, the goal is reached or the move is not offered", m)
		}
		run = run.play(m)
	}
	if headline := run.Lesson().Headline; !run.partDone() || headline != "The second payment was refused" {
		t.Errorf("%q, goal reached: %v", headline, run.partDone())
	}
}
