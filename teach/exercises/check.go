package exercises

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// Describe returns what the page shows of a task from [Parse].
func Describe(t *Task) (*Exercise, error) {
	start, err := t.Start()
	if err != nil {
		return nil, err
	}

	e := &Exercise{Title: t.Title, About: t.About, Notes: t.Notes, Scope: t.Scope, Hints: t.Hints, Passed: t.Passed}
	for _, r := range t.Rules {
		e.Rules = append(e.Rules, r.Text)
	}
	for _, b := range t.Blanks {
		e.Blanks = append(e.Blanks, Blank{b.Name, b.Note})
	}

	for i, c := range t.Clients {
		// Clients that run the same program share its slice.
		if i > 0 && &c.Program[0] == &t.Clients[i-1].Program[0] {
			e.Programs[len(e.Programs)-1].Name += " and " + c.Name
			continue
		}
		program := start.DrawClient(i, nil).Program
		for j := range program {
			program[j].Next = false
		}
		e.Programs = append(e.Programs, figure.Client{Name: c.Name, Program: program})
	}
	return e, nil
}

// Check is the check of one answer.
type Check struct {
	search *interleave.Search
	answer interleave.Answer
}

// NewCheck begins to check an answer to a task from [Parse]. It returns the answer's mistakes instead if it has any.
func NewCheck(t *Task, lines []Line) (c *Check, mistakes []Mistake, err error) {
	c = &Check{}
	for _, line := range lines {
		c.answer = append(c.answer, interleave.AnswerLine(line))
	}

	filled, errs := t.Fill(c.answer)
	for _, e := range errs {
		mistakes = append(mistakes, Mistake{e.Index, e.Err.Error()})
	}
	if mistakes != nil {
		return nil, mistakes, nil
	}

	if c.search, err = interleave.NewSearch(filled); err != nil {
		return nil, nil, err
	}
	return c, nil, nil
}

// Grade checks an answer file completely. The error is a *syntax.Error if the file can't be read as an answer.
func Grade(t *Task, file string) (*Result, error) {
	answer, source, err := interleave.ParseAnswer(file)
	if err != nil {
		return nil, err
	}

	var lines []Line
	for _, line := range answer {
		lines = append(lines, Line(line))
	}
	c, mistakes, err := NewCheck(t, lines)
	switch {
	case err != nil:
		return nil, err
	case mistakes != nil:
		return nil, source[mistakes[0].Line].Error(errors.New(mistakes[0].Text))
	}

	for {
		if result := c.Advance(); result.Status != Running {
			return result, nil
		}
	}
}

// statesPerAdvance keeps a call of Advance short enough for a browser to show progress, and to cancel.
const statesPerAdvance = 1000

// maxSquares is the number of squares that the page has room for.
const maxSquares = 136

// Advance continues the check, and returns its result so far.
func (c *Check) Advance() *Result {
	s := c.search
	if !s.Advance(statesPerAdvance) {
		return &Result{
			Status: Running, Headline: "Checking…",
			Remark: fmt.Sprintf("%s different states found so far.", english.Number(s.States())),
		}
	}

	r := &Result{Status: statuses[s.Verdict()], Rules: c.rules(), File: c.answer.String()}
	if path := s.Counterexample(); path != nil {
		r.Schedule = c.draw("The shortest counterexample", path, anyRule)
	}

	if !s.Complete() {
		r.Headline = "Too many schedules to check"
		r.Remark = fmt.Sprintf("The check reached its limit after %s states.", english.Number(s.States()))
		if r.Status == Failed {
			r.Headline = "At least one schedule fails"
		} else {
			r.Remark += " None of them violates a rule, but that is not a pass."
		}
		return r
	}

	total := s.Schedules()
	r.Headline = formatOutcome(s.Failing(0, total), total)
	r.SquareSize = c.squareSize()
	for from := int64(0); from < total; from += r.SquareSize {
		r.Squares = append(r.Squares, c.square(from, min(from+r.SquareSize, total)))
	}
	if r.Status == Passed {
		// There is no counterexample, so show the middle schedule as an example.
		r.Schedule = c.drawNumber(total / 2)
	}
	return r
}

var statuses = [...]Status{interleave.Undecided: Undecided, interleave.Passed: Passed, interleave.Failed: Failed}

func (c *Check) rules() (results []RuleResult) {
	task := c.search.Start().Task
	for i, rule := range task.Rules {
		results = append(results, RuleResult{rule.Text, statuses[c.search.RuleVerdict(i)]})
	}
	// The index after the task's own rules stands for the built-in rule that every client finishes.
	if c.search.RuleVerdict(len(task.Rules)) == interleave.Failed {
		text := fmt.Sprintf("Every client finishes within %d requests, without an error.", task.Limit)
		results = append(results, RuleResult{text, Failed})
	}
	return results
}

// squareSize returns how many schedules each square of the page's result grid stands for.
func (c *Check) squareSize() int64 { return (c.search.Schedules() + maxSquares - 1) / maxSquares }

// square describes the schedules with the numbers [from, to). The page counts from 1.
func (c *Check) square(from, to int64) Square {
	failing := c.search.Failing(from, to)
	switch {
	case to-from > 1:
		outcome := strings.ToLower(formatOutcome(failing, to-from))
		return Square{failing, fmt.Sprintf("%s to %s: %s", english.Number(from+1), english.Number(to), outcome)}
	case failing > 0:
		return Square{1, "Schedule " + english.Number(to) + " fails"}
	default:
		return Square{0, "Schedule " + english.Number(to) + " passes"}
	}
}

func formatOutcome(failing, total int64) string {
	switch {
	case total == 1 && failing == 0:
		return "The only schedule passes"
	case total == 1:
		return "The only schedule fails"
	case failing == 0:
		return "All " + english.Number(total) + " schedules pass"
	case failing == total:
		return "All " + english.Number(total) + " schedules fail"
	case failing == 1:
		return "1 of " + english.Number(total) + " schedules fails"
	default:
		return english.Number(failing) + " of " + english.Number(total) + " schedules fail"
	}
}

var errNoSchedule = errors.New("there is no such schedule")

// Square returns the first schedule of a square that fails, or else its first one.
func (c *Check) Square(index int) (*Schedule, error) {
	total, size := c.search.Schedules(), c.squareSize()
	if !c.search.Complete() || index < 0 || index >= maxSquares || int64(index)*size >= total {
		return nil, errNoSchedule
	}
	from := int64(index) * size
	return c.drawNumber(c.search.FirstFailing(from, min(from+size, total))), nil
}

// Rule returns the shortest counterexample for an element of Result.Rules that has failed.
func (c *Check) Rule(index int) (*Schedule, error) {
	// The index len(Rules) is valid: it stands for the rule that every client finishes.
	if index < 0 || index > len(c.search.Start().Task.Rules) || c.search.RuleVerdict(index) != interleave.Failed {
		return nil, errNoSchedule
	}
	title := "The shortest counterexample to rule " + strconv.Itoa(index+1)
	return c.draw(title, c.search.RuleCounterexample(index), index), nil
}

func (c *Check) drawNumber(number int64) *Schedule {
	path, _ := c.search.Schedule(number)
	return c.draw(c.square(number, number+1).Label, path, anyRule)
}

const anyRule = -1

// draw returns the schedule of a path from the search. If its last step violates several rules, it explains
// preferredRule, or the first of them if that is anyRule.
func (c *Check) draw(title string, path interleave.Path, preferredRule int) *Schedule {
	start := c.search.Start()
	steps, _ := start.Replay(path) // the search has made the same moves
	s := &Schedule{Title: title, Square: -1, History: start.DrawHistory(steps)}
	if c.search.Complete() {
		s.Square = int(c.search.Number(path) / c.squareSize())
	}

	// The history begins with rows for the revisions that existed before the first step.
	initialRows := len(s.History.Rows) - len(steps)
	s.Frames = []Frame{drawFrame(start, nil, initialRows)}
	for i, step := range steps {
		s.Frames = append(s.Frames, drawFrame(step.After, steps[:i+1], initialRows+i+1))
		retitle(&s.History.Rows[initialRows+i], step)
	}
	if len(steps) == 0 || steps[len(steps)-1].Violations == nil {
		return s
	}

	last := steps[len(steps)-1]
	isPreferred := func(v interleave.Violation) bool { return v.Rule == preferredRule }
	violation := last.Violations[max(0, slices.IndexFunc(last.Violations, isPreferred))]
	text := violation.Explain(last)
	if text == "" {
		text = "The last step violates a rule. " + start.Task.Rules[violation.Rule].Text
	}
	text = explainCompares(last, text)
	if names := start.Task.UnmarkedVariables(); names != nil {
		// This comes first, because the rule's own text assumes that the answer uses the client's keys.
		text = fmt.Sprintf("`%s` is plain text in your answer. For the variable, write `$%[1]s`. %s", names[0], text)
	}

	// The first sentence is the headline.
	s.Violation, s.Explanation, _ = strings.Cut(text, ". ")
	if s.Explanation != "" {
		s.Violation += "."
	}

	if last.Response != nil && last.Blank() != "" {
		s.Blank = last.Blank()
		s.Branch = "then"
		if last.Failed() {
			s.Branch = "else"
		}
	}
	return s
}

func drawFrame(state *interleave.State, steps []*interleave.Step, rows int) Frame {
	f := Frame{Keys: state.DrawKeys(), Rows: rows}
	for i := range min(len(state.Clients), 2) { // the figure has two sides
		f.Clients = append(f.Clients, state.DrawClient(i, steps))
	}
	return f
}

// retitle names the learner's transaction in a row, because the form beside it already shows the text. The row then
// has room for the numbers that a successful transaction compared.
func retitle(row *figure.Row, step *interleave.Step) {
	task := step.Before.Task
	i := slices.IndexFunc(task.Blanks, func(b interleave.Blank) bool { return b.Name == step.Blank() })
	if i < 0 {
		return
	}

	row.Title = row.Client + " " + task.Blanks[i].Verb
	row.Request = ""
	if step.Move.Kind == move.Arrive {
		row.Title = row.Client + "’s delayed request arrives"
	}
	// The compares move to the response below, so restore the note that they had replaced.
	if strings.HasPrefix(row.Note, "compare: ") {
		row.Note = figure.RevisionRow(step.Events, task.LeaseOwner).Note
	}

	if txn, _ := step.Response.(kv.TxnResponse); !txn.Succeeded || step.Move.Kind.TimesOut() {
		return
	}

	var held []string
	for _, compare := range step.Request.(kv.TxnRequest).Compare {
		c := figure.Compare(step.Before.Machine().Store(), compare, task.LeaseOwner)
		held = append(held, c.Actual.Text+"\u00a0"+c.Operator+"\u00a0"+c.Expected.Text)
	}
	reason := "because " + cmp.Or(strings.Join(held, " and "), "there is no compare")
	if step.Move.Kind == move.Arrive {
		row.Response = ""
	}
	row.Response = strings.TrimSuffix(reason+"; "+row.Response, "; ")
}
