package main

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// story explains a bug in three steps: the text, and the run to which it belongs.
type story struct {
	bug   bugs.Bug
	title string
	steps [3]string
	// about describes the event of each step, and moments are their times in the run. The last one
	// is the break.
	about   [3]string
	moments [3]unit.Time
	cause   shrink.Cause
	// replacesRule is false for bugs that replace options or a client.
	replacesRule bool
	// events of the run until the break.
	events []event
}

type event struct {
	at    unit.Time
	words string
}

// form of the text: a title; what breaks, and why that is bad for users; a comment that quotes the
// descriptions of two events, which are the moments of steps 1 and 2; and three steps.
var form = regexp.MustCompile(`^# ([^\n]+)

[^\n.]+\. [^\n]+\.

<!-- Events of steps 1 and 2:
([^\n]+)
([^\n]+)
-->

1\. (\*\*[^\n*]+\.\*\* [^\n]+\.)
2\. (\*\*[^\n*]+\.\*\* [^\n]+\.)
3\. (\*\*[^\n*]+\.\*\* [^\n]+\.)
$`)

// readStories reads the stories of all bugs in the project's directory.
func readStories(root fs.FS) ([]*story, error) {
	var stories []*story
	var failed []error
	for _, bug := range bugs.All() {
		s, err := readStory(root, &bug)
		if err != nil {
			failed = append(failed, fmt.Errorf("examples/bugs/%s.md: %w", bug.Name, err))
		}
		stories = append(stories, s)
	}
	return stories, errors.Join(failed...)
}

// readStory reads the story of a bug. If the text does not fit the run, it returns both the story
// and an error.
func readStory(root fs.FS, bug *bugs.Bug) (*story, error) {
	text, err := fs.ReadFile(root, "examples/bugs/"+bug.Name+".md")
	if err != nil {
		return nil, err
	}
	scenario, err := fs.ReadFile(root, "examples/bugs/"+bug.Name+".scenario")
	if err != nil {
		return nil, err
	}
	parts := form.FindStringSubmatch(string(text))
	if parts == nil {
		return nil, errors.New("the text does not have the form of the others")
	}
	s := &story{bug: *bug, title: parts[1], steps: [3]string(parts[4:])}
	if err := s.run(string(scenario)); err != nil {
		return nil, err
	}
	s.about = [3]string{parts[2], parts[3], s.cause.Detail}
	s.moments[2] = s.cause.At
	for i := 1; i >= 0; i-- {
		if s.moments[i], err = s.last(s.about[i], s.moments[i+1]); err != nil {
			return s, fmt.Errorf("step %d: %w", i+1, err)
		}
	}
	return s, nil
}

// run finds the cause of the break in a scenario, and records the events until then.
func (s *story) run(scenario string) error {
	c, err := fuzz.Parse(scenario)
	if err != nil {
		return err
	}
	s.cause, err = shrink.Explain(&c)
	if s.replacesRule = err == nil; err != nil && !errors.Is(err, shrink.ErrNoRule) {
		return err
	}
	s.bug.Apply(&c.Config)
	w, err := raftsim.New(c.Config)
	if err != nil {
		return err
	}
	for next, ok := w.NextStepTime(); ok && next <= s.cause.At; next, ok = w.NextStepTime() {
		w.Step()
		events := w.Events()
		for i := range events {
			s.events = append(s.events, event{w.Now(), events[i].Describe()})
		}
	}
	return nil
}

// last returns the time of the last event before a moment whose description contains some words.
func (s *story) last(words string, before unit.Time) (unit.Time, error) {
	for _, e := range slices.Backward(s.events) {
		if e.at < before && strings.Contains(e.words, words) {
			return e.at, nil
		}
	}
	return 0, fmt.Errorf("the run has no event %q before %v", words, before)
}
