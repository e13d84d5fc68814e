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
	member       = regexp.MustCompile(`\bS\d+\b`)
	memberOrTerm = regexp.MustCompile(`\b(S\d+|term \d+)\b`)
)

// The stories tell what happens in the runs of their scenarios, and the committed causes are
// theirs.
func TestStories(t *testing.T) {
	root := os.DirFS("../..")
	var stories []*story
	for _, bug := range bugs.All() {
		t.Run(bug.Name, func(t *testing.T) {
			s, err := readStory(root, &bug)
			if err != nil {
				t.Error(err)
			} else {
				stories = append(stories, s)
				s.check(t)
			}
			if t.Failed() && s != nil {
				t.Logf("the wrong rule decides at %v:\n%s", s.cause.DecisionTime, s.near(s.cause.DecisionTime))
				t.Logf("%s breaks at %v: %s:\n%s", s.cause.Property, s.cause.At, s.cause.Detail, s.near(s.cause.At))
			}
		})
	}
	if t.Failed() {
		return
	}
	const path = "../../web/src/engine/causes.ts"
	want, err := causes(root, stories)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date: run go generate ./tools/... and commit it (%v)", path, err)
	}
}

// check compares the text with the run.
func (s *story) check(t *testing.T) {
	const most = 7
	if check.Meaning(s.cause.Property) == "" {
		t.Errorf("nothing explains %s", s.cause.Property)
	}
	if len(strings.Fields(s.title)) > most {
		t.Errorf("the title has more than %d words: %s", most, s.title)
	}
	if s.replacesRule && (s.cause.DecisionTime < s.moments[0] || s.cause.DecisionTime > s.moments[2]) {
		t.Errorf("the wrong rule decides at %v, but the steps are at %v", s.cause.DecisionTime, s.moments)
	}
	for i, step := range s.steps {
		if head, _, _ := strings.Cut(step, ".**"); len(strings.Fields(head)) > most {
			t.Errorf("the head of step %d has more than %d words: %s", i+1, most, head)
		}
		for _, name := range member.FindAllString(s.about[i], -1) {
			if !strings.Contains(step, name) {
				t.Errorf("step %d does not name %s, but is about: %s", i+1, name, s.about[i])
			}
		}
		events := memberOrTerm.FindAllString(s.near(s.moments[i]), -1)
		for _, name := range memberOrTerm.FindAllString(step, -1) {
			if !slices.Contains(events, name) {
				t.Errorf("step %d names %s, which has no part in the events around %v", i+1, name, s.moments[i])
			}
		}
	}
}

// near returns the descriptions of the events at a moment, and of some before and after it.
func (s *story) near(moment unit.Time) string {
	const around = 20
	first, last := len(s.events), 0
	for i, e := range s.events {
		if e.at >= moment {
			first = min(first, i)
		}
		if e.at <= moment {
			last = i
		}
	}
	var words strings.Builder
	for _, e := range s.events[max(0, first-around):min(len(s.events), last+1+around)] {
		words.WriteString(e.at.String() + " " + e.words + "\n")
	}
	return words.String()
}
