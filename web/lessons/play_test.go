package lessons

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// missing returns the goals that are not reached.
func missing(goals []scenario.GoalResult) (list []string) {
	for _, g := range goals {
		if !g.Reached {
			list = append(list, g.Text)
		}
	}
	return list
}

// The offers of each lesson lead to its goals, whether the reader is quick or slow. Without them,
// nothing is reached by waiting.
func TestOffersReachTheGoals(t *testing.T) {
	for _, l := range all(t, English) {
		t.Run(l.Name, func(t *testing.T) {
			for _, pause := range []unit.Time{500 * unit.Millisecond, 3 * unit.Second} {
				var story strings.Builder
				goals, err := Play(l.Scenario, pause, func(e *trace.Event) {
					if line, ok := scenario.FormatEvent(e); ok {
						fmt.Fprintln(&story, line)
					}
				})
				if err != nil {
					t.Fatal(err)
				}
				if left := missing(goals); len(left) > 0 {
					t.Errorf("with %v between the offers, these goals are not reached: %q\n%s", pause, left, story.String())
				}
			}
			idle, err := scenario.Run(l.Scenario, scenario.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if len(missing(idle.Goals)) == 0 {
				t.Error("all goals are reached although the reader does nothing")
			}
		})
	}
}

// A second way through a lesson reaches the same goals.
func TestSecondWays(t *testing.T) {
	for _, l := range all(t, English) {
		file := English + "/" + l.Name + secondSuffix
		if _, err := fs.Stat(files, file); err != nil {
			continue
		}
		second, err := readScenario(files, file)
		if err != nil {
			t.Error(err)
			continue
		}
		if reason := Differs(l.Scenario, second); reason != "" {
			t.Errorf("%s is another lesson: %s", file, reason)
		}
		result, err := scenario.Run(second, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if left := missing(result.Goals); len(left) > 0 {
			t.Errorf("%s does not reach %q", file, left)
		}
	}
}

// Each student has a run of their own, in which the offers lead to the goals.
func TestForStudent(t *testing.T) {
	l, err := Find("04-two-leaders")
	if err != nil {
		t.Fatal(err)
	}
	seeds := map[uint64]string{}
	for _, id := range []string{"anna", "ben", "c.diaz@example.org"} {
		own := ForStudent(l.Scenario, id)
		goals, err := Play(own, 2*unit.Second, nil)
		if err != nil || len(missing(goals)) > 0 {
			t.Errorf("the run of %s: %v, not reached: %q", id, err, missing(goals))
		}
		seeds[own.Config().Seed] = id
		if again := ForStudent(l.Scenario, " "+strings.ToUpper(id)+"\n"); again.Config().Seed != own.Config().Seed {
			t.Errorf("%s has two runs", id)
		}
	}
	if len(seeds) != 3 {
		t.Errorf("two students have the same run: %v", seeds)
	}
}
