// Package raftpage builds the page of a Raft lesson: its dare, and a run for each fix.
//
// A run is either a level, which the learner plays, or a recording. The page has the views of all recordings, and those
// of a level that are needed before the engine has loaded. Build fails if a run does not end as the form of a lesson
// demands. teach/lessons/README.md describes the text.
package raftpage

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Page has the runs of a Raft lesson.
type Page struct {
	// Runs begins with the one in which the rule is missing. The others answer Question.
	Runs     []Run  `json:"runs"`
	Question string `json:"question"`
	// Marks names the moves of the recordings. Their moves are called "0", "1" and so on.
	Marks []string `json:"marks,omitempty"`
}

// Run is the lesson's cluster under one rule.
type Run struct {
	// Title is the dare or the fix. Outcome is the key sentence at the end, and Why explains it.
	Title   string `json:"title"`
	Outcome string `json:"outcome"`
	Why     string `json:"why"`
	// Hint is a question that leads to an attack.
	Hint string `json:"hint,omitempty"`
	// FirstPrompt replaces the invitation to make the first move. WaitPrompt replaces a later one, while the learner
	// can let time pass.
	FirstPrompt string `json:"firstPrompt,omitempty"`
	WaitPrompt  string `json:"waitPrompt,omitempty"`
	// PointsAtClient names a client that the figure points at before the first move. With PointsAtMembers, it points at
	// the members until the learner has made a move on one.
	PointsAtClient  string `json:"pointsAtClient,omitempty"`
	PointsAtMembers bool   `json:"pointsAtMembers,omitempty"`
	// Holds is set if no attack succeeds. Improves is set if the run is no choice, but follows the remedy.
	Holds    bool `json:"holds"`
	Improves bool `json:"improves,omitempty"`
	// Attack has the moves that break this rule. The remedy has to face them, if it is a level.
	Attack []string `json:"attack,omitempty"`
	// Level is absent from a recording. Script has the moves of a recording, or the shortest win.
	Level  *level.Level     `json:"level,omitempty"`
	Script []string         `json:"script,omitempty"`
	Topics []raftplay.Topic `json:"topics"`
	Views  []KnownView      `json:"views"`
	Cards  []Card           `json:"cards"`
}

// KnownView is the view after some moves.
type KnownView struct {
	Moves []string   `json:"moves,omitempty"`
	View  level.View `json:"view"`
}

// Card has a client's captions at the start and at the end of a run.
type Card struct {
	Name   string `json:"name"`
	Wish   string `json:"wish"`
	Ending string `json:"ending"`
}

// Build returns the page of a Raft lesson with the given text.
func Build(l *lessons.Lesson, text *markdown.Lesson) (*Page, error) {
	dare := text.Goals[0].Blocks
	p := &Page{Question: dare[len(dare)-1].Items[0].String()}
	for _, mark := range l.Scenario.Marks() {
		p.Marks = append(p.Marks, mark.Name)
	}

	var remedies []string
	for i, section := range text.Goals {
		run, err := buildRun(l, text, i)
		if err != nil {
			return nil, fmt.Errorf("%q: %w", section.Title, err)
		}
		p.Runs = append(p.Runs, *run)
		if run.Holds && !run.Improves {
			remedies = append(remedies, run.Title)
		}
	}

	if len(remedies) != 1 || p.Runs[0].Holds {
		return p, fmt.Errorf("exactly one fix must hold, but these runs do: %q", remedies)
	}
	return p, nil
}

func buildRun(l *lessons.Lesson, text *markdown.Lesson, index int) (run *Run, err error) {
	section := &text.Goals[index]
	run = &Run{
		Title: section.Title, Hint: section.Hint, Improves: section.Improves, Attack: section.Moves,
		FirstPrompt: section.FirstPrompt, WaitPrompt: section.WaitPrompt,
	}
	if run.Topics, err = raftplay.ParseTopics(slices.Concat(text.Figure, section.Topics)); err != nil {
		return nil, err
	}
	if run.Level, err = l.Level(index); err != nil {
		return nil, err
	}

	paragraphs := section.Blocks
	if run.Level != nil {
		err = run.addLevelViews(index == 0)
	} else {
		err = run.addRecording(l, section)
		paragraphs = paragraphs[1:]
	}
	if err != nil {
		return nil, err
	}
	if len(paragraphs) < 2 {
		return nil, errors.New("expected paragraphs with the outcome and the reason")
	}

	run.Outcome = paragraphs[0].Items[0].String()
	run.Why = paragraphs[1].Items[0].String()
	for _, c := range run.Views[0].View.Turn.Still().Cluster.Clients {
		run.Cards = append(run.Cards, Card{c.Name, text.Cards[c.Name], section.Cards[c.Name]})
	}
	return run, run.pointAt(section.PointsAt)
}

// pointAt makes the figure point at the targets of a "point" line.
func (run *Run) pointAt(targets []string) error {
	for _, target := range targets {
		isClient := slices.ContainsFunc(run.Cards, func(c Card) bool { return c.Name == target })
		switch {
		case target == "members":
			run.PointsAtMembers = true
		case isClient && run.PointsAtClient == "":
			run.PointsAtClient = target
		default:
			return fmt.Errorf(`point: expected "members" or the name of one client, found %q`, target)
		}
	}
	return nil
}

// addLevelViews adds the opening of a level, and checks its attack. For a dare, it also adds the steps of that attack.
func (run *Run) addLevelViews(isDare bool) error {
	run.Script = run.Level.Attack
	run.Holds = len(run.Level.Attack) == 0
	game, err := level.New(*run.Level)
	if err != nil {
		return err
	}

	for count := range len(run.Script) + 1 {
		v, err := game.View(level.Query{Moves: run.Script[:count]})
		if err != nil {
			return err
		}
		if isLast := count > 0 && count == len(run.Script); isLast != (v.Win != nil) {
			return fmt.Errorf("the attack must win with its last move and no sooner: check move %d", count)
		}
		if count == 0 || isDare {
			run.Views = append(run.Views, KnownView{run.Script[:count], *v})
		}
	}
	return nil
}

// addRecording runs the lesson's marked moves under the rule of a section, and adds the view after each.
func (run *Run) addRecording(l *lessons.Lesson, section *markdown.Section) error {
	s, err := l.Variant(section.Changes)
	if err != nil {
		return err
	}
	sentences := section.Blocks[0].Items
	marks := l.Scenario.Marks()
	switch {
	case len(marks) == 0:
		return errors.New("the scenario has no moves: begin each with a line like at 1s mark 'Crash S1'")
	case !slices.Equal(s.Marks(), marks):
		return errors.New("the moves differ from those of the lesson's scenario")
	case len(sentences) != len(marks):
		return fmt.Errorf("expected a list of %d steps", len(marks))
	}

	w, err := raftsim.New(s.Config())
	if err != nil {
		return err
	}
	r := raftplay.NewRecorder(w, raftplay.Options{Topics: run.Topics})
	r.SkipBefore(marks[0].At - s.Config().Timing.Heartbeat) // the opening may show heartbeats

	var v level.View
	for i, mark := range append(slices.Clip(marks), scenario.Mark{At: s.Length()}) {
		r.RunBefore(mark.At)
		v.Turn = raftplay.Turn{Beats: r.EndTurn().Beats} // the lesson has sentences of its own
		if v.Link, err = level.LabLink(s.String(), w.Now()); err != nil {
			return err
		}
		if i > 0 {
			note := raftplay.Note{Text: sentences[i-1].String(), Beat: len(v.Turn.Beats) - 1}
			v.Story = append(slices.Clip(v.Story), level.Step{Notes: []raftplay.Note{note}})
			run.Script = append(slices.Clip(run.Script), strconv.Itoa(i-1))
		}
		run.Views = append(run.Views, KnownView{run.Script, v})
	}
	if w.HasEnded() {
		return fmt.Errorf("add continue-after-violation to the scenario: %w", w.Violation())
	}

	clients := v.Turn.Still().Cluster.Clients
	run.Holds = len(clients) > 0 && !slices.ContainsFunc(clients, func(c raftplay.Client) bool { return !c.IsServed() })
	return nil
}
