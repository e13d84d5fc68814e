package bugpage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/internal/markdown"
)

// Build runs a bug's scenario under both rules, and returns its page. It fails if the narrative does not match a run.
func Build(narrative *markdown.Narrative, scenarioText string) (*Page, error) {
	spec, err := parseFigure(narrative.Figure)
	if err != nil {
		return nil, err
	}
	p := &Page{
		Title: narrative.Title, Intro: spans(narrative.Intro), Note: spans(narrative.Note),
		Figure: spec.kind, Focus: uint64(spec.focus),
	}

	var wrongErr, rightErr error
	if p.Wrong, wrongErr = buildRun(&narrative.Wrong, scenarioText, spec); wrongErr != nil {
		wrongErr = fmt.Errorf("under the wrong rule: %w", wrongErr)
	}
	if p.Right, rightErr = buildRun(&narrative.Right, RightScenario(scenarioText), spec); rightErr != nil {
		rightErr = fmt.Errorf("under the right rule: %w", rightErr)
	}

	s, err := scenario.Parse(scenarioText)
	if err != nil {
		return nil, err
	}
	p.Sandbox, err = linkTo(sandbox(s))
	return p, errors.Join(wrongErr, rightErr, err)
}

// buildRun simulates a scenario up to each step of its narrative.
func buildRun(text *markdown.Replay, scenarioText string, spec figureSpec) (Run, error) {
	run := Run{Rule: spans(text.Rule), Outcome: text.Outcome}
	r, err := newReplay(scenarioText, spec)
	if err != nil {
		return run, err
	}

	for i, s := range text.Steps {
		step, err := r.buildStep(s)
		if err != nil {
			return run, fmt.Errorf("step %d, at %v: %w", i+1, r.world.Now(), err)
		}
		run.Steps = append(run.Steps, step)
	}

	// Run on to the first violation, at which the lab would stop.
	for r.world.Violation() == nil && r.step(r.length) {
	}
	if v := r.world.Violation(); v != nil {
		run.EndsAt = int64(v.Time)
	}
	run.Link, err = linkTo(scenarioText)
	return run, err
}

// buildStep advances to the moment of a step, checks its claims and its text, and draws it.
func (r *replay) buildStep(text markdown.Step) (Step, error) {
	script, err := parseScript(text.Script)
	if err != nil {
		return Step{}, err
	}
	firstEvent := len(r.events)
	if err := r.advanceTo(script.moment); err != nil {
		return Step{}, err
	}

	step := Step{Title: text.Title, Text: unbroken(text.Text), At: int64(r.world.Now())}
	r.draw(&step)

	prose := text.Title + ". " + text.Text
	for _, m := range script.marks {
		if err := r.addMark(&step, m); err != nil {
			return Step{}, err
		}
		prose += " " + m.text + "."
	}
	if r.spec.kind == KindVotes {
		step.Votes, err = r.drawVotes(&step, r.claimedArrivals(script.claims, firstEvent))
	}
	return step, errors.Join(err, r.checkClaims(script.claims, firstEvent), r.checkProse(prose))
}

// unbroken keeps each "x = 1" in text on one line.
func unbroken(text string) string { return strings.ReplaceAll(text, " = ", "\u00a0=\u00a0") }

// RightScenario returns a bug's scenario with the same faults, but without the bug. An fsync that lies is the bug
// itself, so it goes too.
func RightScenario(text string) string {
	s, err := scenario.Parse(text)
	if err != nil {
		return text // running it reports the error
	}
	return s.Draft().WithoutComments().WithoutKeywords("bug", "expect").Without(func(l scenario.Statement) bool {
		_, losesSync := action.Innermost(l.Action).(action.LoseSync)
		return losesSync
	}).String()
}

// sandboxSettings give all messages and all syncs the same duration. Otherwise a lucky follower could be enough to
// trigger a bug, before the reader has done anything.
var sandboxSettings = []scenario.Statement{
	scenario.NewStatement("network latency 2ms"), scenario.NewStatement("disk write 20us sync 1ms"),
}

// clusterSettings are the statements that a sandbox takes from a bug's scenario.
var clusterSettings = []string{"bug", "members", "rules", "batch", "snapshots", "clocks", "step-budget"}

// sandbox returns a scenario with the cluster and the bug of a bug's scenario, busy clients, and no faults.
func sandbox(s *scenario.Scenario) string {
	draft := scenario.Draft{Length: 60 * unit.Second}
	var clients []scenario.Statement
	for _, l := range s.Draft().WithoutComments().Setup {
		declaresWorkload := func(c raftsim.Client) bool { return !c.Manual && l.Declares(c.Name) }
		if slices.Contains(clusterSettings, l.Keyword) {
			draft = draft.With(l)
		} else if slices.ContainsFunc(s.Config().Clients, declaresWorkload) {
			clients = append(clients, l.WithoutLimit())
		}
	}

	if clients == nil {
		const busyClients = "client A B cas-counter counter think 100ms..300ms timeout 300ms"
		clients = append(clients, scenario.NewStatement(busyClients))
	}
	return draft.With(clients...).With(sandboxSettings...).String()
}

// linkTo returns the URL fragment, without "#", that opens a scenario in the lab.
func linkTo(text string) (string, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return "", err
	}
	return strings.TrimPrefix((&link.Link{Scenario: s}).String(), "#"), nil
}

func spans(text markdown.Text) (list []Span) {
	for _, s := range text {
		list = append(list, Span{s.Text, s.Bold})
	}
	return list
}
