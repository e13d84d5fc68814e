package lessons

import (
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// longSolutions has the moves for the lessons whose free moves are too many for the search.
var longSolutions = map[string][]string{
	"18-find-the-bug": {"crash S3", "crash S4", "timeout S2", "crash S2", "restart S3", "restart S4", "timeout S3"},
}

func solve(t *testing.T, name string, lesson *scenario.Scenario) *raftplay.Run {
	t.Helper()
	begin, moves := raftplay.Solve, longSolutions[name]
	if moves != nil {
		begin = func(s *scenario.Scenario) (*raftplay.Run, error) { return raftplay.Start(s, view.Setup{}) }
	}
	run, err := begin(lesson)
	for i := 0; i < len(moves) && err == nil; i++ {
		run, err = run.Play(moves[i])
	}
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// unreachedGoals returns the goals that are not reached.
func unreachedGoals(goals []scenario.GoalResult) (list []string) {
	for _, g := range goals {
		if !g.Reached {
			list = append(list, g.Text)
		}
	}
	return list
}

// The offered moves reach all goals of each lesson. Waiting reaches none.
func TestSolutions(t *testing.T) {
	for _, l := range mustParseAll(t, English) {
		if l.Scenario == nil {
			continue
		}
		solution := solve(t, l.Name, l.Scenario).Scenario()
		for sc, want := range map[*scenario.Scenario]int{solution: 0, l.Scenario: len(l.Scenario.Goals())} {
			result, err := scenario.Run(sc, scenario.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if unreached := unreachedGoals(result.Goals); len(unreached) != want {
				t.Errorf("%s: not reached: %q, in\n%s", l.Name, unreached, sc)
			}
		}
	}
}

// The template in docs/teach/lessons.md is a lesson whose offers lead to its goal.
func TestTemplate(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/teach/lessons.md")
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string) string {
		_, after, _ := strings.Cut(string(guide), "```"+kind+"\n")
		text, _, _ := strings.Cut(after, "```")
		return text
	}
	l, err := readOne(block("scenario"), block("markdown"))
	if err != nil {
		t.Fatal(err)
	}
	if unreached := unreachedGoals(solve(t, l.Name, l.Scenario).Goals()); len(unreached) > 0 {
		t.Errorf("not reached: %q", unreached)
	}
}
