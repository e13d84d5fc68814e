package exercises

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// check searches all schedules of a task with one answer.
type check struct {
	task   *Task
	answer *interleave.Answer
	// searches has one element for each starting state. Those before searches[passed] have found no violation.
	searches []*interleave.Search
	passed   int
}

// newCheck begins to check an answer or, if that is nil, a level's broken program. It returns the answer's mistakes
// instead if it has any.
func (t *Task) newCheck(answer *interleave.Answer) (*check, []interleave.Mistake, error) {
	filled, mistakes, err := t.model.Fill(answer)
	if filled == nil {
		return nil, mistakes, err
	}

	c := &check{task: t, answer: answer}
	for variant := range filled.Variants {
		s, err := interleave.NewSearch(filled, variant)
		if err != nil {
			return nil, nil, err
		}
		c.searches = append(c.searches, s)
	}
	return c, nil, nil
}

// Grade checks an answer file. The error is a *syntax.Error if one of its lines is wrong.
func Grade(t *Task, file string) (*Result, error) {
	answer, source, err := t.model.ParseAnswer(file)
	if err != nil {
		return nil, err
	}

	c, mistakes, err := t.newCheck(answer)
	switch {
	case err != nil:
		return nil, err
	case mistakes != nil:
		return nil, source[mistakes[0].Line].Error(errors.New(mistakes[0].Text))
	}
	return c.result(), nil
}

// statesPerAdvance keeps a call of advance short enough for a browser to show progress, and to cancel.
const statesPerAdvance = 1000

// advance continues the check, and reports whether it has ended. It ends with the first search that does not pass.
func (c *check) advance() (ended bool) {
	for ; c.passed < len(c.searches); c.passed++ {
		s := c.searches[c.passed]
		if !s.Advance(statesPerAdvance) {
			return false
		}
		if _, failing := s.Schedules(); !s.Complete() || failing > 0 {
			break
		}
	}
	return true
}

// variant returns the starting state that the page shows: the first that has not passed, or else the usual one.
func (c *check) variant() int {
	if c.passed == len(c.searches) {
		return 0
	}
	return c.passed
}

func (c *check) search() *interleave.Search { return c.searches[c.variant()] }

// result completes the check.
func (c *check) result() *Result {
	for !c.advance() {
	}

	s := c.search()
	r := &Result{Status: Undecided, Variant: c.task.model.Variants[c.variant()].Text}
	if c.answer != nil {
		r.File = c.task.model.FormatAnswer(c.answer)
	}
	if steps := s.Counterexample(nil); steps != nil {
		r.Status = Failed
		r.Harm = c.explainHarm(steps)
	} else if s.Complete() {
		r.Status = Passed
	}

	if s.Complete() {
		r.Total, r.Failing = s.Schedules()
	}
	r.Headline = formatHeadline(r)
	r.Scope = c.formatScope()

	for _, b := range c.task.Blanks {
		if r.Status == Passed && !s.Ran(b.Name) {
			r.Status = Undecided
			r.Headline = "No schedule runs “" + b.Name + "”, so it was not tested."
		}
	}
	if compare := interleave.UntestedCompare(c.searches); r.Status == Passed && c.answer.IsTyped() && compare != "" {
		r.Status = Undecided
		r.Headline = "“" + compare + "” is never false in any schedule, so it was not tested. Remove it."
	}
	return r
}

func formatHeadline(r *Result) string {
	total := english.Number(r.Total)
	switch {
	case r.Status == Undecided:
		return "There are too many schedules to check, so this doesn’t count as a pass."
	case r.Total == 0:
		return "At least one schedule fails."
	case r.Total == 1 && r.Failing == 0:
		return "The only schedule passes."
	case r.Total == 1:
		return "The only schedule fails."
	case r.Failing == 0:
		return "All " + total + " schedules pass."
	case r.Failing == r.Total:
		return "All " + total + " schedules fail."
	case r.Failing == 1:
		return "1 of " + total + " schedules fails."
	default:
		return english.Number(r.Failing) + " of " + total + " schedules fail."
	}
}

// formatScope names the faults that occurred in the search, which may be fewer than the task allows.
func (c *check) formatScope() string {
	s := c.search()
	if !s.Complete() {
		return fmt.Sprintf("The search reached its limit after %s states.", english.Number(s.States()))
	}

	var faults []string
	if s.Tried(interleave.Crash) {
		faults = append(faults, "crashes")
	}
	if s.Tried(interleave.Expire) {
		faults = append(faults, "pauses that outlast a lease")
	}
	if n := c.task.model.Timeouts; s.Tried(interleave.Delay) && n == math.MaxInt {
		faults = append(faults, "lost or late messages")
	} else if s.Tried(interleave.Delay) {
		faults = append(faults, "up to "+english.Count(n, "lost or late message"))
	}
	if faults == nil {
		faults = []string{"no faults"}
	}

	text := "We tried every order of the requests, with " + english.List(faults) + "."
	if others := len(c.searches) - 1; c.passed > others && others > 0 {
		text += " The fix also holds from " + english.Count(others, "other starting state") + "."
	} else if c.passed > others && c.answer.IsTyped() {
		text += " The task has only this starting state."
	}
	return text
}

// explainHarm describes how the last of some steps violates a rule. It returns nil if it does not.
func (c *check) explainHarm(steps []*interleave.Step) *Harm {
	if len(steps) == 0 || steps[len(steps)-1].Harm() == nil {
		return nil
	}

	last := steps[len(steps)-1]
	sentences := []string{last.Harm().Explanation}
	for _, step := range slices.Backward(steps) {
		if surprise := explainSurprise(step); surprise != "" {
			sentences = append(sentences, surprise)
			break
		}
	}
	if names := last.Before.Task.UnmarkedVariables(); names != nil && c.answer.IsTyped() {
		sentences = append(sentences,
			fmt.Sprintf("`%s` is plain text in your answer. To use the variable, write `$%[1]s`.", names[0]))
	}
	return &Harm{last.Harm().Headline, strings.TrimSpace(strings.Join(sentences, " "))}
}

// combinations returns an answer for each way to complete the task's choices.
func (t *Task) combinations() []*interleave.Answer {
	answers := []*interleave.Answer{{}}
	for _, c := range t.Choices {
		var longer []*interleave.Answer
		for _, a := range answers {
			for _, o := range c.Options {
				longer = append(longer, &interleave.Answer{Picks: append(slices.Clip(a.Picks), o.Label)})
			}
		}
		answers = longer
	}
	return answers
}
