package homework

import (
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// mismatch explains why run is not an attempt at task, or returns "" if it is one. Both must have the same cluster,
// clients, bug, seed and goals. The student may add actions and change the length.
func mismatch(task, run *scenario.Scenario) string {
	if !slices.Equal(goalConditions(task), goalConditions(run)) {
		return "its goals are not those of the task"
	}

	wanted, wantedActions := canonicalLines(task)
	found, foundActions := canonicalLines(run)
	for _, line := range wanted {
		if !slices.Contains(found, line) {
			return "the task has " + strconv.Quote(line) + ", but this run " + describeCounterpart(found, line)
		}
	}
	for _, line := range found {
		if !slices.Contains(wanted, line) {
			return "this run has " + strconv.Quote(line) + ", but the task does not"
		}
	}
	if task.Config().Seed != run.Config().Seed { // with `benign` the seed has no line, but it still names the student
		return "its seed is not that of the task"
	}
	if !slices.Equal(wanted, found) { // random choices depend on the position of a client
		return "its clients or pins are not in the order of the task"
	}

	// The task's actions must be among those of the run, in the same order.
	for _, line := range wantedActions {
		i := slices.Index(foundActions, line)
		if i < 0 {
			return "the task has " + strconv.Quote(line) + ", but this run does not"
		}
		foundActions = foundActions[i+1:]
	}
	return ""
}

// describeCounterpart completes the message "the task has LINE, but this run …". It quotes the line in runLines with
// the same keyword as line, or else returns "does not".
func describeCounterpart(runLines []string, line string) string {
	word, _, _ := strings.Cut(line, " ")
	for _, other := range runLines {
		// A scenario can have many client and pin lines, so the keyword does not identify a counterpart.
		if strings.HasPrefix(other, word+" ") && word != "client" && word != "pin" {
			return "has " + strconv.Quote(other)
		}
	}
	return "does not"
}

// canonicalLines formats sc canonically, and splits the lines into the `at` lines (schedule) and all others (cluster).
func canonicalLines(sc *scenario.Scenario) (cluster, schedule []string) {
	c := sc.Config()
	for line := range strings.SplitSeq(scenario.Describe(&c, unit.Second, sc.Bug()), "\n") {
		if strings.HasPrefix(line, "at ") {
			schedule = append(schedule, line)
		} else {
			cluster = append(cluster, line)
		}
	}
	return cluster, schedule
}

// goalConditions returns sc's `goal` lines without their descriptions, which don't affect the grade.
func goalConditions(sc *scenario.Scenario) []string {
	var lines []string
	for _, g := range sc.Goals() {
		g.Text = ""
		lines = append(lines, g.String())
	}
	return lines
}
