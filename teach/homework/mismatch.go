package homework

import (
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// mismatch explains why run is not an attempt at task, or returns "" if it is one. Both must have the same cluster,
// clients, bug, seed and goals. The student may add actions and change the length.
func mismatch(task, run *scenario.Scenario) string {
	if !slices.Equal(goalConditions(task), goalConditions(run)) {
		return "this run's goals differ from the task's"
	}

	wanted, wantedActions := canonicalLines(task)
	found, foundActions := canonicalLines(run)
	for _, line := range wanted {
		if !slices.ContainsFunc(found, line.Equal) {
			return "the task has " + strconv.Quote(line.Text()) + ", but this run " + describeCounterpart(found, line)
		}
	}
	for _, line := range found {
		if !slices.ContainsFunc(wanted, line.Equal) {
			return "this run has " + strconv.Quote(line.Text()) + ", but the task does not"
		}
	}
	if task.Config().Seed != run.Config().Seed { // with `benign` the seed has no line, but it still names the student
		return "this run's seed differs from the task's"
	}
	if !slices.EqualFunc(wanted, found, scenario.Statement.Equal) { // random choices depend on the position of a client
		return "this run lists its clients or pins in a different order than the task"
	}

	// The task's actions must be among those of the run, in the same order.
	for _, line := range wantedActions {
		i := slices.IndexFunc(foundActions, line.Equal)
		if i < 0 {
			return "the task has " + strconv.Quote(line.Text()) + ", but this run does not"
		}
		foundActions = foundActions[i+1:]
	}
	return ""
}

// describeCounterpart completes the message "the task has LINE, but this run …". It quotes the line in runLines with
// the same keyword as line, or else returns "does not".
func describeCounterpart(runLines []scenario.Statement, line scenario.Statement) string {
	for _, other := range runLines {
		// A scenario can have many client and pin lines, so the keyword does not identify a counterpart.
		if other.Keyword == line.Keyword && line.Keyword != "client" && line.Keyword != "pin" {
			return "has " + strconv.Quote(other.Text())
		}
	}
	return "does not"
}

// canonicalLines returns the statements that describe the cluster of sc, and those of its actions, in canonical form.
func canonicalLines(sc *scenario.Scenario) (cluster, schedule []scenario.Statement) {
	draft := scenario.DraftOf(new(sc.Config()), sc.Length(), sc.Bug())
	return draft.Setup, draft.Timed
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
