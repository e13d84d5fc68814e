package lessons

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Differs returns why a run is none of a lesson, or "" if it is one. It must have the same cluster,
// clients, bug and seed, the same goals, and all that the lesson does by itself. It can do more, and
// last longer. The texts can be in another language.
func Differs(lesson, run *scenario.Scenario) string {
	if !slices.Equal(goalsOf(lesson), goalsOf(run)) {
		return "its goals are not those of the lesson"
	}
	wanted, actions := linesOf(lesson)
	found, done := linesOf(run)
	for _, line := range wanted {
		if !slices.Contains(found, line) {
			return fmt.Sprintf("the lesson has %q, but this run %s", line, instead(found, line))
		}
	}
	for _, line := range found {
		if !slices.Contains(wanted, line) {
			return fmt.Sprintf("this run has %q, but the lesson does not", line)
		}
	}
	for _, line := range actions {
		if !slices.Contains(done, line) {
			return fmt.Sprintf("the lesson has %q, but this run does not", line)
		}
	}
	return ""
}

// instead says what a run has instead of a line of the lesson.
func instead(found []string, line string) string {
	word, _, _ := strings.Cut(line, " ")
	for _, other := range found {
		if strings.HasPrefix(other, word+" ") && word != "client" && word != "pin" {
			return fmt.Sprintf("has %q", other)
		}
	}
	return "does not"
}

// linesOf returns a scenario in canonical lines: those that describe the cluster, its clients, the
// bug and the seed, and those of the schedule.
func linesOf(sc *scenario.Scenario) (cluster, schedule []string) {
	c := sc.Config()
	for _, line := range strings.Split(scenario.Describe(&c, unit.Second, sc.Bug()), "\n") {
		if strings.HasPrefix(line, "at ") {
			schedule = append(schedule, line)
		} else {
			cluster = append(cluster, line)
		}
	}
	return cluster, schedule
}

// goalsOf returns the goals of a scenario as lines without their texts.
func goalsOf(sc *scenario.Scenario) []string {
	var lines []string
	for _, g := range sc.Goals() {
		g.Text = ""
		lines = append(lines, g.String())
	}
	return lines
}
