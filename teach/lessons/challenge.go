package lessons

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/homework"
)

// Challenge returns a task in which a student must find the actions that make the named bug violate its safety
// property. The task is the bug's example scenario, with its actions removed and the bug's name hidden behind an
// alias. Challenge returns an error unless those actions solve the task, and no generic submission does.
func Challenge(bug string) (*scenario.Scenario, error) {
	b, ok := bugs.Find(bug)
	if !ok {
		return nil, fmt.Errorf("there is no bug %q: run castaway bugs for a list", bug)
	}
	task, err := buildChallenge(&b)
	if err != nil {
		return nil, fmt.Errorf("%s can't be a challenge: %w", bug, err)
	}
	return task, nil
}

func buildChallenge(b *bugs.Bug) (*scenario.Scenario, error) {
	switch {
	case !slices.Contains(check.Properties(), b.Violates) || b.Violates == property.Liveness:
		return nil, fmt.Errorf("%s is not checked after each event", b.Violates)
	case b.BeyondModel:
		return nil, errors.New("it is a fault that no cluster can survive, rather than a broken rule")
	}

	text, _ := examples.Bug(b.Name)
	example, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}

	// The example's actions are the solution, and its other settings make the task.
	goal := "One rule of this cluster is wrong. Make it violate " + b.Violates + "."
	draft := example.Draft().WithoutComments().WithoutKeywords("expect").
		WithSetting(scenario.NewStatement("bug "+b.Code())).
		With(scenario.NewStatement(fmt.Sprintf("goal %s is violated %s", kv.Quote(goal), b.Violates)),
			hint(b.Violates+" means: "+check.Meaning(b.Violates)))
	draft.Length = 60 * unit.Second
	if example.Config().Benign {
		draft = draft.With(
			hint("Tied elections aren't the bug, since timeouts aren't random here. Make a member time out."))
	}

	task, err := draft.WithoutKeywords("at").Parse()
	if err != nil {
		return nil, err
	}
	solution, err := draft.Parse()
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

func hint(text string) scenario.Statement { return scenario.NewStatement("hint " + kv.Quote(text)) }
