// Package raftpage builds the page of a Raft lesson: it runs the lesson's moves without its rule, and with each fix.
//
// The text only supplies the words. Which fix is the remedy, and whose card turns red, follows from the responses that
// the clients get. Build fails if those don't fit the form of a lesson. It runs at build time, so a page needs no
// engine until the learner makes moves of their own. docs/teach/lessons.md describes the text.
package raftpage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/teach/view"
)

// Page has the runs of a Raft lesson.
type Page struct {
	// Moves are the same in all runs, except for their consequences, such as a retry.
	Moves []view.Offer `json:"moves"`
	// Runs begins with the one in which the rule is missing. The others answer Question.
	Runs     []Run  `json:"runs"`
	Question string `json:"question"`
	// Task is the scenario of the first run, up to its first move.
	Task string `json:"task"`
}

// Run is the lesson's moves under one rule.
type Run struct {
	// Title is the dare or the fix. Outcome is the key sentence at the end, and Why explains it.
	Title   string `json:"title"`
	Outcome string `json:"outcome"`
	Why     string `json:"why"`
	// IsRemedy is set if all clients are served.
	IsRemedy bool `json:"isRemedy"`
	// Steps has the opening picture, and then a step for each move.
	Steps []Step `json:"steps"`
	Cards []Card `json:"cards"`
	// Scenario and Topics continue the run in raftplay.Play, and Link is its URL fragment in the lab.
	Scenario string           `json:"scenario"`
	Topics   []raftplay.Topic `json:"topics"`
	Link     string           `json:"link"`
}

// Step is what a move leads to.
type Step struct {
	Text string        `json:"text"`
	Turn raftplay.Turn `json:"turn"`
	// End is when the step ends, in simulated nanoseconds.
	End int64 `json:"end"`
}

// Card has a client's captions at the start and at the end of a run.
type Card struct {
	Name     string `json:"name"`
	Wish     string `json:"wish"`
	Ending   string `json:"ending"`
	IsServed bool   `json:"isServed"`
}

// Build returns the page of a Raft lesson with the given text.
func Build(l *lessons.Lesson, text *markdown.Lesson) (*Page, error) {
	task, err := l.Task()
	if err != nil {
		return nil, err
	}
	dare := text.Goals[0].Blocks
	p := &Page{Moves: l.Moves(), Task: task.String(), Question: dare[len(dare)-1].Items[0].String()}

	var remedies []string
	for _, section := range text.Goals {
		run, err := buildRun(l, text, &section)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", section.Title, err)
		}
		p.Runs = append(p.Runs, run)
		if run.IsRemedy {
			remedies = append(remedies, run.Title)
		}
	}

	if len(remedies) != 1 || p.Runs[0].IsRemedy {
		return p, fmt.Errorf("exactly one fix must serve all clients, but these runs do: %q", remedies)
	}
	return p, nil
}

// labCaption explains a run with a wrong rule to a learner who opens it in the lab.
const labCaption = "at 0s say 'The injected bug is the rule from the lesson. " +
	"The lab reports the first moment at which it is unsafe, which may be before your moves.'"

func buildRun(l *lessons.Lesson, text *markdown.Lesson, section *markdown.Section) (run Run, err error) {
	s, err := l.Variant(section.Changes)
	if err == nil && s.Bug() != "" && len(s.Captions()) == 0 {
		s, err = l.Variant(append(slices.Clip(section.Changes), labCaption))
	}
	if err != nil {
		return run, err
	}
	blocks, marks := section.Blocks, l.Scenario.Marks()
	if !slices.Equal(s.Marks(), marks) {
		return run, errors.New("the moves differ from those of the lesson's scenario")
	}
	if len(blocks) < 3 || len(blocks[0].Items) != len(marks) {
		return run, fmt.Errorf("expected a list of %d steps, and paragraphs with the outcome and the reason",
			len(marks))
	}

	run = Run{
		Title: section.Title, Outcome: blocks[1].Items[0].String(), Why: blocks[2].Items[0].String(),
		Scenario: s.String(), Link: strings.TrimPrefix((&link.Link{Scenario: s}).String(), "#"),
	}
	for _, name := range slices.Concat(text.Figure, section.Topics) {
		if !slices.Contains(raftplay.AllTopics, raftplay.Topic(name)) {
			return run, fmt.Errorf("a figure can't draw %q: expected one of %v", name, raftplay.AllTopics)
		}
		run.Topics = append(run.Topics, raftplay.Topic(name))
	}

	if run.Steps, err = record(s, run.Topics); err != nil {
		return run, err
	}
	for i, sentence := range blocks[0].Items {
		run.Steps[i+1].Text = sentence.String()
	}

	for _, c := range run.Steps[len(marks)].Turn.Still().Cluster.Clients {
		run.Cards = append(run.Cards, Card{c.Name, text.Cards[c.Name], section.Cards[c.Name], c.IsServed()})
	}
	run.IsRemedy = len(run.Cards) > 0 && !slices.ContainsFunc(run.Cards, func(c Card) bool { return !c.IsServed })
	return run, nil
}

// record runs s. It returns a step that ends at each mark, and one that ends with the run.
func record(s *scenario.Scenario, topics []raftplay.Topic) (steps []Step, err error) {
	w, err := raftsim.New(s.Config())
	if err != nil {
		return nil, err
	}
	r := raftplay.NewRecorder(w, topics)
	r.SkipBefore(s.Marks()[0].At - s.Config().Timing.Heartbeat) // the opening may show heartbeats

	for _, mark := range append(slices.Clip(s.Marks()), scenario.Mark{At: s.Length()}) {
		r.RunBefore(mark.At)
		steps = append(steps, Step{Turn: r.EndTurn(), End: int64(w.Now())})
	}
	if w.HasEnded() {
		return nil, fmt.Errorf("add continue-after-violation to the scenario: %w", w.Violation())
	}
	return steps, nil
}
