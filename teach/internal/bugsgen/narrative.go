package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/internal/bugpage"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

// knownBug is a bug of the catalogue with its page. The templates get a list of them.
type knownBug struct {
	bugs.Bug
	Page *bugpage.Page
	// RuleName and RuleExpression are the parts of the `rule` statement that injects the bug.
	RuleName, RuleExpression string
}

// LabSteps returns the steps under the wrong rule, up to the violation at which the lab ends the run.
func (b knownBug) LabSteps() (steps []bugpage.Step) {
	for _, step := range b.Page.Wrong.Steps {
		if end := b.Page.Wrong.EndsAt; end > 0 && step.At >= end {
			step.At = end
			return append(steps, step)
		}
		steps = append(steps, step)
	}
	return steps
}

// Until returns a simulated time by which the violation has happened.
func (b knownBug) Until() int64 {
	run := &b.Page.Wrong
	return cmp.Or(run.EndsAt, run.Steps[len(run.Steps)-1].At)
}

// buildPage builds the page of the named bug from its narrative and its scenario.
func buildPage(root, name string) (*bugpage.Page, error) {
	source, err := os.ReadFile(filepath.Join(root, "examples/bugs", name+".md"))
	if err != nil {
		return nil, err
	}
	narrative, err := markdown.ParseNarrative(source)
	if err != nil {
		return nil, fmt.Errorf("line %w", err)
	}

	scenario, ok := examples.Bug(name)
	if !ok {
		return nil, fmt.Errorf("there is no %s.scenario beside it", name)
	}
	return bugpage.Build(narrative, scenario)
}

// buildPages returns all bugs with their pages, given the root of the repository.
func buildPages(root string) (all []knownBug, failed error) {
	for _, bug := range bugs.All() {
		page, err := buildPage(root, bug.Name)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("examples/bugs/%s.md: %w", bug.Name, err))
		}
		name, expression := rule.Cut(bug.Statement)
		all = append(all, knownBug{bug, page, name, expression})
	}

	if failed != nil {
		const hint = "to see a bug's events and facts, run: go run ./teach/internal/bugsgen -trace NAME"
		return nil, fmt.Errorf("%w\n%s", failed, hint)
	}
	return all, nil
}

// printTraces prints the events and facts of the named bug's scenario under both rules.
func printTraces(name string) error {
	scenario, ok := examples.Bug(name)
	if !ok {
		return fmt.Errorf("there is no examples/bugs/%s.scenario", name)
	}

	wrong, wrongErr := bugpage.Trace(scenario)
	right, rightErr := bugpage.Trace(bugpage.RightScenario(scenario))
	fmt.Printf("Wrong:\n%s\nRight:\n%s", wrong, right)
	return errors.Join(wrongErr, rightErr)
}
