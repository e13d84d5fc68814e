package lessons

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Mismatch explains why submittedRun is not an attempt at lessonScenario, or returns "" if it is one. Both must have
// the same cluster, clients, bug, seed, goals and actions. The student may add actions, run longer, and use a
// translation.
func Mismatch(lessonScenario, submittedRun *scenario.Scenario) string {
	if !slices.Equal(goalConditions(lessonScenario), goalConditions(submittedRun)) {
		return "its goals are not those of the lesson"
	}
	wanted, actions := canonicalLines(lessonScenario)
	found, done := canonicalLines(submittedRun)
	for _, line := range wanted {
		if !slices.Contains(found, line) {
			return fmt.Sprintf("the lesson has %q, but this run %s", line, describeCounterpart(found, line))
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

// describeCounterpart completes the message "the lesson has LINE, but this run …". It quotes the line in runLines with
// the same keyword as line, or else returns "does not".
func describeCounterpart(runLines []string, line string) string {
	word, _, _ := strings.Cut(line, " ")
	for _, other := range runLines {
		if strings.HasPrefix(other, word+" ") && word != "client" && word != "pin" {
			return fmt.Sprintf("has %q", other)
		}
	}
	return "does not"
}

// canonicalLines formats sc canonically, and splits the lines into the `at` lines (schedule) and all others (cluster).
func canonicalLines(sc *scenario.Scenario) (cluster, schedule []string) {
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

// goalConditions returns sc's `goal` lines without their descriptions, so that translations compare equal.
func goalConditions(sc *scenario.Scenario) []string {
	var lines []string
	for _, g := range sc.Goals() {
		g.Text = ""
		lines = append(lines, g.String())
	}
	return lines
}

// liveness is the name of the property that a cluster recovers once faults end. Challenge rejects bugs that violate
// it, because it is not checked after each event.
const liveness = "Liveness"

// Challenge returns an exercise in which a student must find faults that make the named bug violate a safety property.
// The exercise is the bug's example scenario, with its actions removed and the bug's name hidden behind an alias.
func Challenge(bug string) (*scenario.Scenario, error) {
	b, ok := bugs.Find(bug)
	if !ok {
		return nil, fmt.Errorf("there is no bug %q: castaway bugs lists all of them", bug)
	}
	exampleText, ok := examples.Bug(b.Name)
	if !ok || !slices.Contains(check.Properties(), b.Violates) || b.Violates == liveness {
		return nil, fmt.Errorf("%s can't be a challenge: %s is not checked after each event", b.Name, b.Violates)
	}
	example, err := scenario.Parse(exampleText)
	if err != nil {
		return nil, err
	}
	text := ""
	for line := range example.Lines() {
		word, _, _ := strings.Cut(line, " ")
		switch word {
		case "", "at", "expect":
			continue
		case "bug":
			line = "bug " + b.Code()
		case "run":
			line = "run 60s"
		}
		text += line + "\n"
	}
	challenge, err := scenario.Parse(text + "goal 'Make the cluster violate one of its guarantees.' is violated\n")
	if err != nil {
		return nil, err
	}
	idle, err := Play(challenge, 0, nil)
	if err == nil && idle[0].Reached {
		err = fmt.Errorf("%s can't be a challenge: it violates a property even without faults", b.Name)
	}
	return challenge, err
}
