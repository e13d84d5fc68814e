package lessons

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// liveness is checked only some time after all faults have ended.
const liveness = "Liveness"

// Challenge returns an exercise without hints: the cluster of a bug's story, in which nothing
// happens yet. The bug has a code instead of its name. The goal is to break a property of the
// cluster.
func Challenge(bug string) (*scenario.Scenario, error) {
	b, ok := bugs.Find(bug)
	if !ok {
		return nil, fmt.Errorf("there is no bug %q: see the list of castaway bugs", bug)
	}
	story, ok := examples.Bug(b.Name)
	if !ok || !slices.Contains(check.Properties(), b.Violates) || b.Violates == liveness {
		return nil, fmt.Errorf("%s makes no challenge: %s is not checked after each event", b.Name, b.Violates)
	}
	told, err := scenario.Parse(story)
	if err != nil {
		return nil, err
	}
	text := ""
	for line := range told.Lines() {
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
	challenge, err := scenario.Parse(text + "goal 'Make the cluster break one of its promises.' is broken\n")
	if err != nil {
		return nil, err
	}
	idle, err := Play(challenge, 0, nil)
	if err == nil && idle[0].Reached {
		err = fmt.Errorf("%s makes no challenge: it breaks the cluster even if nothing is done", b.Name)
	}
	return challenge, err
}
