package view_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/storeplay"
	"github.com/castaway-kv/castaway/teach/view"
)

// maxMoves is the number of moves that are played in each lesson.
const maxMoves = 6

// The page renders a view without further logic, so the engine of the CAS track must fill it in as documented.
func TestEngineKeepsTheContract(t *testing.T) {
	all, err := lessons.All()
	if err != nil {
		t.Fatal(err)
	}

	for _, lesson := range all {
		if lesson.Scenario != nil {
			continue
		}
		t.Run(lesson.Name, func(t *testing.T) {
			var moves []string
			for len(moves) <= maxMoves {
				v := playOnStore(t, lesson, moves)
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
