package main

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

var (
	memberPattern       = regexp.MustCompile(`\bS\d+\b`)
	memberOrTermPattern = regexp.MustCompile(`\b(S\d+|term \d+)\b`)
)

// Every narrative matches the run of its scenario, and the committed TypeScript file is current.
func TestNarratives(t *testing.T) {
	root := os.DirFS("../..")
	var narratives []*narrative
	for _, bug := range bugs.All() {
		t.Run(bug.Name, func(t *testing.T) {
			n, err := readNarrative(root, &bug)
			if err != nil {
				t.Error(err)
			} else {
				narratives = append(narratives, n)
				n.check(t)
			}
			if t.Failed() && n != nil {
				t.Logf("the wrong rule decides at %v:\n%s", n.cause.DecisionTime, n.eventsAround(n.cause.DecisionTime))
				t.Logf("%s is violated at %v: %s:\n%s", n.cause.Property, n.cause.At, n.cause.Detail, n.eventsAround(n.cause.At))
			}
		})
	}
	if t.Failed() {
		return
	}
	const path = "../../web/src/engine/narratives.ts"
	want, err := generateNarratives(root, narratives)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date: run go generate ./tools/... and commit it (%v)", path, err)
	}
}

// check compares the text with the run.
func (n *narrative) check(t *testing.T) {
	const maxTitleWords = 7
	if check.Meaning(n.cause.Property) == "" {
		t.Errorf("nothing explains %s", n.cause.Property)
	}
	if len(strings.Fields(n.text.Title)) > maxTitleWords {
		t.Errorf("the title has more than %d words: %s", maxTitleWords, n.text.Title)
	}
	if n.replacesRule && (n.cause.DecisionTime < n.stepTimes[0] || n.cause.DecisionTime > n.stepTimes[2]) {
		t.Errorf("the wrong rule decides at %v, but the steps are at %v", n.cause.DecisionTime, n.stepTimes)
	}
	for i, parts := range n.text.Steps {
		step := parts.Title + ". " + parts.Text
		if len(strings.Fields(parts.Title)) > maxTitleWords {
			t.Errorf("the title of step %d has more than %d words: %s", i+1, maxTitleWords, parts.Title)
		}
		for _, name := range memberPattern.FindAllString(n.stepEvents[i], -1) {
			if !strings.Contains(step, name) {
				t.Errorf("step %d does not name %s, but is about: %s", i+1, name, n.stepEvents[i])
			}
		}
		events := memberOrTermPattern.FindAllString(n.eventsAround(n.stepTimes[i]), -1)
		for _, name := range memberOrTermPattern.FindAllString(step, -1) {
			if !slices.Contains(events, name) {
				t.Errorf("step %d names %s, which has no part in the events around %v", i+1, name, n.stepTimes[i])
			}
		}
	}
}

// eventsAround returns the descriptions of the events at a moment, and of some before and after it.
func (n *narrative) eventsAround(moment unit.Time) string {
	const around = 20
	first, last := len(n.events), 0
	for i, e := range n.events {
		if e.at >= moment {
			first = min(first, i)
		}
		if e.at <= moment {
			last = i
		}
	}
	var out strings.Builder
	for _, e := range n.events[max(0, first-around):min(len(n.events), last+1+around)] {
		out.WriteString(e.at.String() + " " + e.description + "\n")
	}
	return out.String()
}
