package exercises

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// Page returns the task's words and its first figure.
func (t *Task) Page() *Page {
	c, _, _ := t.newCheck(nil) // Parse has done the same
	return &Page{Source: t.source, Text: t.Text, Opening: c.newSchedule().draw()}
}

// Demo returns the picks of a fix that fails only by its first choice, and of one that holds. It returns nil if the
// task has no such fixes.
func (t *Task) Demo() [][]string {
	find := func(status Status, laterPicks []string) []string {
		for _, answer := range t.combinations() {
			if answer.Picks == nil || (laterPicks != nil && !slices.Equal(answer.Picks[1:], laterPicks)) {
				continue
			}
			if c, _, _ := t.newCheck(answer); c != nil && c.result().Status == status {
				return answer.Picks
			}
		}
		return nil
	}

	if right := find(Passed, nil); right != nil {
		if wrong := find(Failed, right[1:]); wrong != nil {
			return [][]string{wrong, right}
		}
	}
	return nil
}

// Player responds to a page's queries. It keeps its last search, so that a move needs no new one. The zero value is
// ready to use.
type Player struct {
	check *check
}

// Play responds to a query about a task file.
func (p *Player) Play(source string, q Query) (*Response, error) {
	if p.check == nil || source != p.check.task.source || !reflect.DeepEqual(q.Answer, p.check.answer) {
		t, err := Parse(source)
		if err != nil {
			return nil, err
		}
		c, mistakes, err := t.newCheck(q.Answer)
		if c == nil {
			return &Response{Mistakes: mistakes}, err
		}
		p.check = c
	}

	if !p.check.advance() {
		return &Response{Progress: english.Number(p.check.search().States()) + " states so far"}, nil
	}
	v := p.check.view(q)
	if q.Answer == nil && (v.Result.Status != Failed || v.Result.Variant != "") {
		return nil, errors.New(`the search finds no way to win the dare: break the "start" lines, or shrink the task`)
	}
	return &Response{View: v}, nil
}

func (c *check) view(q Query) *View {
	v := &View{Result: *c.result()}
	s := c.newSchedule()
	for _, id := range q.Moves {
		s.makeFirst(func(m interleave.Move) bool { return c.moveID(m) == id })
	}
	isFaultFree := func(m interleave.Move) bool { return m.Kind == interleave.Serve || m.Kind == interleave.Arrive }
	for q.Finish && s.makeFirst(isFaultFree) {
	}

	v.Figure = s.draw()
	v.Harm = c.explainHarm(s.steps)
	for i, step := range s.steps {
		v.Moves = append(v.Moves, c.moveID(step.Move))
		v.Narrative = append(v.Narrative, s.narrate(i))
	}
	if v.Harm != nil || v.Result.Status != Failed {
		return v
	}

	for _, step := range c.search().Counterexample(s.steps) {
		v.Counterexample = append(v.Counterexample, c.moveID(step.Move))
	}
	for c.search().Counterexample(s.steps[:len(s.steps)-v.Undo]) == nil {
		v.Undo++
	}
	return v
}

// moveVerbs name the kinds of moves, on buttons and in the IDs of moves.
var moveVerbs = [...]struct{ id, label string }{
	interleave.Serve:        {"send", ""},
	interleave.LoseResponse: {"lose-response", "Lose response"},
	interleave.LoseRequest:  {"lose-request", "Lose request"},
	interleave.Delay:        {"delay", "Delay request"},
	interleave.Arrive:       {"deliver", "Deliver"},
	interleave.Expire:       {"pause", "Pause"},
	interleave.Crash:        {"crash", "Crash"},
}

// moveID returns the name of a move in a Query, such as "pause-Ann".
func (c *check) moveID(m interleave.Move) string {
	id := moveVerbs[m.Kind].id + "-" + c.task.model.Clients[m.Client].Name
	if m.Delayed > 0 {
		id += fmt.Sprint("-", m.Delayed)
	}
	return id
}

// schedule is the beginning of one of a check's schedules.
type schedule struct {
	*check
	steps []*interleave.Step
	state *interleave.State
	// harm is set if the last step has violated a rule. No move follows it.
	harm *interleave.Harm
}

func (c *check) newSchedule() *schedule { return &schedule{check: c, state: c.search().Start()} }

func (s *schedule) moves() []interleave.Move {
	if s.harm != nil {
		return nil
	}
	return s.state.Moves()
}

// makeFirst makes the first possible move that matches, and reports whether there was one.
func (s *schedule) makeFirst(matches func(interleave.Move) bool) bool {
	moves := s.moves()
	i := slices.IndexFunc(moves, matches)
	if i < 0 {
		return false
	}

	step := s.state.Apply(moves[i])
	s.steps = append(s.steps, step)
	s.state = step.After
	s.harm = step.Harm()
	return true
}

// isPaused reports whether a client has sent nothing since its lease expired in one of the steps.
func isPaused(client int, steps []*interleave.Step) bool {
	for _, step := range slices.Backward(steps) {
		if step.Move.Client == client && step.Move.Kind != interleave.Arrive {
			return step.Move.Kind == interleave.Expire
		}
	}
	return false
}
