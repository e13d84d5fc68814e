package view_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/teach/lessons"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/storeplay"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// maxMoves is the number of moves that are played in each lesson.
const maxMoves = 6

// The page renders a view without further logic, so the engines of both tracks must fill it in as documented.
func TestEnginesKeepTheContract(t *testing.T) {
	all, err := lessons.All(lessons.English)
	if err != nil {
		t.Fatal(err)
	}
	for _, lesson := range all {
		t.Run(lesson.Name, func(t *testing.T) {
			play := playOnStore
			if lesson.Scenario != nil {
				play = playOnCluster
			}
			var moves []string
			for len(moves) <= maxMoves {
				v := play(t, lesson, moves)
				checkLesson(t, v, moves)
				if len(v.Offers) == 0 {
					break
				}
				moves = append(moves, v.Offers[len(moves)%len(v.Offers)].Move)
			}
			if len(moves) == 0 {
				t.Error("no move is offered at the start")
			}
		})
	}
}

func playOnStore(t *testing.T, lesson *lessons.Lesson, moves []string) *view.Lesson {
	source, err := os.ReadFile("../lessons/en/" + lesson.Name + ".task")
	if err != nil {
		t.Fatal(err)
	}
	v, err := storeplay.Play(string(source), moves)
	if err != nil {
		t.Fatalf("after %q: %v", moves, err)
	}
	return &v.Lesson
}

func playOnCluster(t *testing.T, lesson *lessons.Lesson, moves []string) *view.Lesson {
	run, err := raftplay.Start(lesson.Scenario, view.Setup{})
	for i := 0; i < len(moves) && err == nil; i++ {
		run, err = run.Play(moves[i])
	}
	if err != nil {
		t.Fatalf("after %q: %v", moves, err)
	}
	w, err := raftsim.New(run.Scenario().Config())
	if err != nil {
		t.Fatal(err)
	}
	run.Scenario().TrackGoals(w)
	w.RunUntil(run.End())
	v, playback := run.View(w)
	now := playback.Start
	for _, stop := range playback.Stops {
		if stop.Time < now || stop.Travel < 0 || stop.Hold < 0 {
			t.Errorf("after %q: the stop %+v goes back from %d", moves, stop, now)
		}
		now = stop.Time
	}
	if unit.Time(now) != run.End() {
		t.Errorf("after %q: the stops end at %d, but the turn at %d", moves, now, run.End())
	}
	for _, r := range playback.Requests {
		if r.Response == "" || (r.Outcome == view.Pending) != (r.Response == "waiting") {
			t.Errorf("after %q: the request %+v hides or contradicts its outcome", moves, r)
		}
	}
	return v
}

// markup matches all that a paragraph may contain besides plain text.
var markup = regexp.MustCompile("`[^`]+`|" + `\*\*[^*]+\*\*|\{\d+( stale)?\}`)

func checkLesson(t *testing.T, v *view.Lesson, moves []string) {
	fail := func(problem string, value any) { t.Errorf("after %q: %s: %+v", moves, problem, value) }
	if v.Moves != len(moves) {
		fail("wrong number of moves", v.Moves)
	}
	for _, paragraph := range v.Narration {
		if paragraph == "" || strings.ContainsAny(markup.ReplaceAllString(paragraph, ""), "*`{}") {
			fail("empty paragraph or stray markup", paragraph)
		}
	}
	for i, o := range v.Offers {
		if o.Text == "" || slices.IndexFunc(v.Offers, func(x view.Offer) bool { return x.Move == o.Move }) != i {
			fail("unlabelled or repeated offer", o)
		}
	}
	if slices.ContainsFunc(v.Goals, func(g view.Goal) bool { return !g.Reached }) && len(v.Offers) == 0 && v.DeadEnd == "" {
		fail("an open goal, but neither a move nor a dead end", v.Goals)
	}
	if q := v.Question; q != nil && !slices.ContainsFunc(q.Choices, func(c view.Choice) bool { return c.Correct }) {
		fail("no correct choice", q)
	}
	// The page tests for a question by its presence, so none must not be sent as null.
	if text, err := json.Marshal(v); err != nil || strings.Contains(string(text), `"question":null`) {
		fail("wrong JSON", string(text))
	}
}
