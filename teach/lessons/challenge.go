package lessons

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/homework"
)

// Challenge returns a task in which a student must find the actions that make the named bug violate its safety
// property. The task is the bug's example scenario, with its actions removed and the bug's name hidden behind an
// alias. Challenge returns an error unless those actions solve the task, and no generic submission does.
func Challenge(bug string) (*scenario.Scenario, error) {
	b, ok := bugs.Find(bug)
	if !ok {
		return nil, fmt.Errorf("there is no bug %q: castaway bugs lists all of them", bug)
	}
	task, err := buildChallenge(&b)
	if err != nil {
		return nil, fmt.Errorf("%s can't be a challenge: %w", bug, err)
	}
	return task, nil
}

func buildChallenge(b *bugs.Bug) (*scenario.Scenario, error) {
	switch {
	case !slices.Contains(check.Properties(), b.Violates) || b.Violates == "Liveness":
		return nil, fmt.Errorf("%s is not checked after each event", b.Violates)
	case b.BeyondModel:
		return nil, errors.New("it is a fault that no cluster survives, not a wrong rule")
	}

	text, _ := examples.Bug(b.Name)
	example, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}

	// The example's actions are the solution, and its other settings make the task.
	var setup, actions string
	for line := range example.Lines() {
		switch word, _, _ := strings.Cut(line, " "); word {
		case "", "expect", "run":
		case "at":
			actions += line + "\n"
		case "bug":
			setup += "bug " + b.Code() + "\n"
		default:
			setup += line + "\n"
		}
	}
	goal := "One rule of this cluster is wrong. Make it violate " + b.Violates + "."
	setup += fmt.Sprintf("run 60s\ngoal %s is violated %s\nhint %s\n",
		kv.Quote(goal), b.Violates, kv.Quote(b.Violates+" means: "+check.Meaning(b.Violates)))
	if example.Config().Benign {
		setup += "hint 'Tied elections are not the bug: timeouts are not random here. Make a member time out.'\n"
	}

	task, err := scenario.Parse(setup)
	if err != nil {
		return nil, err
	}
	solution, err := scenario.Parse(setup + actions)
	if err != nil {
		return nil, err
	}

	if reason := homework.Check(task, solution, nil).Reason; reason != "" {
		return nil, fmt.Errorf("its own example would not be accepted: %s", reason)
	}
	if CheckTask(task) != nil {
		return nil, errors.New("it violates a property even without faults")
	}
	if names := Weaknesses(task); len(names) > 0 {
		return nil, fmt.Errorf("it is too easy, since %s solves it", names[0])
	}
	return task, nil
}
