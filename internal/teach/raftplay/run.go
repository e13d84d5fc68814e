package raftplay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Wait is the move that only lets time pass.
const Wait = "wait"

const (
	// turnLength is the simulated time after each move. It allows for two elections with the default timeouts.
	turnLength = 700 * unit.Millisecond
	// maxOvertime is how much longer a turn may last, so that it ends with no message in flight.
	maxOvertime = 50 * unit.Millisecond
	// maxMoves keeps a run within the minute that a lesson's scenario lasts.
	maxMoves = 70
)

// Run is a lesson after some moves. Play leaves it unchanged, so undoing a move means returning to Previous. The runs
// that descend from one call of Start must not be used concurrently.
type Run struct {
	// Previous is the run before Move. Both are zero at the start.
	Previous *Run
	Move     string

	position
	// scenario is the lesson with the actions of all moves.
	scenario *scenario.Scenario
	// label is the text of the button for Move.
	label   string
	moves   int
	remarks []remark
	// offers and deadEnd are those of view.Lesson once the turn has ended.
	offers  []offer
	deadEnd string
}

// position is the state from which the next move is made.
type position struct {
	lesson *scenario.Scenario
	goals  []scenario.Goal
	world  *raftsim.World
	// goal is the index of the first goal that is not reached, or len(goals).
	goal int
	// spent has a bit for each offer of that goal whose write the cluster has accepted. Such an offer is withdrawn.
	spent uint32
	// solvable holds the keys of the positions from which earlier searches have reached the goals.
	solvable map[string]bool
}

// Start returns the run before the first move, at the time of the lesson's question. It returns an error if the
// scenario has no goals.
func Start(lesson *scenario.Scenario) (*Run, error) {
	if len(lesson.Goals()) == 0 {
		return nil, errors.New("the scenario is not a lesson: add a line that begins with goal")
	}
	w, err := raftsim.New(lesson.Config())
	if err != nil {
		return nil, err
	}
	lesson.TrackGoals(w)

	start := unit.Second
	if questions := lesson.Questions(); len(questions) > 0 {
		start = questions[0].At
	}
	runTurn(w, start, nil)

	p := position{lesson: lesson, goals: lesson.Goals(), world: w, solvable: map[string]bool{}}
	p.updateGoal()
	return &Run{position: p, scenario: lesson, remarks: standingFacts(w), offers: p.offers()}, nil
}

// Play returns the run after one more move. It returns an error if the move is not on offer.
func (r *Run) Play(move string) (*Run, error) {
	i := slices.IndexFunc(r.offers, func(o offer) bool { return o.Move == move })
	if i < 0 {
		return nil, fmt.Errorf("the move %.40q is not on offer", move)
	}

	o := &r.offers[i]
	next := &Run{Previous: r, Move: move, scenario: r.scenario, label: o.Text, moves: r.moves + 1}
	if o.action != nil {
		var err error
		// As in position.after, the action happens a nanosecond after the end of the previous turn.
		if next.scenario, err = r.scenario.WithAction(r.world.Now()+1, move); err != nil {
			return nil, err
		}
	}

	n := newNarrator(r.world)
	next.position = r.after(o, n)
	next.remarks = n.finish(next.world)

	// The learner may play on in a dead end, to see why it is one.
	next.deadEnd = r.deadEnd
	if next.deadEnd == "" {
		next.deadEnd = next.explainDeadEnd()
	}
	if next.moves < maxMoves {
		next.offers = next.position.offers()
	}
	return next, nil
}

// after returns the position that the move o leads to. n, unless it is nil, observes the turn.
func (p position) after(o *offer, n *narrator) position {
	p.world = p.world.Clone()
	w := p.world
	ops := w.NumOps()
	if o.action != nil {
		_ = w.Schedule(action.Scheduled{At: w.Now() + 1, Action: o.action}) // an offer is a valid action
	}

	runTurn(w, w.Now()+turnLength, n)
	// A write is offered only until the cluster has accepted it.
	if w.NumOps() > ops && isAcceptedWrite(w, ops) {
		p.spent |= o.bit
	}
	p.updateGoal()
	return p
}

// runTurn simulates until end, and a little further if messages are in flight then. n may be nil.
func runTurn(w *raftsim.World, end unit.Time, n *narrator) {
	for limit := end + maxOvertime; w.Violation() == nil; end += unit.Millisecond {
		for next, ok := w.NextStepTime(); ok && next <= end; next, ok = w.NextStepTime() {
			w.Step()
			if n != nil {
				n.observe(w)
			}
		}
		w.RunUntil(end) // only the clock is left to advance
		if end >= limit || len(w.InFlight()) == 0 {
			return
		}
	}
}

func (p *position) updateGoal() {
	results := p.lesson.GoalsAt(p.world)
	for p.goal < len(results) && results[p.goal].Reached {
		p.goal++
		p.spent = 0
	}
}

func (p *position) isDone() bool { return p.goal == len(p.goals) }

// explainDeadEnd says why the remaining goals are out of reach, or returns "" if the search can't show that.
func (r *Run) explainDeadEnd() string {
	switch {
	case r.isDone():
		return ""
	case r.moves >= maxMoves:
		return fmt.Sprintf("A run has at most %d moves.", maxMoves)
	case r.world.Violation() != nil:
		goal := &r.goals[r.goal]
		return withFirstHint(goal, fmt.Sprintf("You have found a violation of **%s**. It ends the simulation before "+
			"the goal “%s”", r.world.Violation().Property, goal.Text))
	// The learner may make any move, so a search would not end.
	case r.isFree():
		return ""
	}

	found := r.search(r.solvable)
	if !found.exhausted {
		return ""
	}
	goal := &r.goals[found.best.goal]
	return withFirstHint(goal,
		fmt.Sprintf("After “%s”, no sequence of the moves on offer reaches the goal “%s”", r.label, goal.Text))
}

func withFirstHint(goal *scenario.Goal, text string) string {
	if len(goal.Hints) > 0 {
		text += " " + goal.Hints[0]
	}
	return text
}

// Scenario returns the lesson with the actions of all moves. It replays the run.
func (r *Run) Scenario() *scenario.Scenario { return r.scenario }

// Goals returns the goals as they stand at the end of the turn.
func (r *Run) Goals() []scenario.GoalResult { return r.lesson.GoalsAt(r.world) }

// End returns the simulated time at which the turn ends, and the cluster waits for the next move.
func (r *Run) End() unit.Time { return r.world.Now() }

// View returns what the page shows at the time of w, which must be a replay of Scenario with tracked goals. Offers and
// a dead end appear only at the end of the turn.
func (r *Run) View(w *raftsim.World) (*view.Lesson, *view.Playback) {
	l := Goals(r.lesson, w)
	l.Moves = r.moves
	if questions := r.lesson.Questions(); len(questions) > 0 {
		l.Question = &view.Question{Text: questions[0].Text}
		for _, a := range questions[0].Answers {
			l.Question.Choices = append(l.Question.Choices, view.Choice{Text: a.Text, Correct: a.Right})
		}
	}

	for _, remark := range r.remarks {
		if remark.at <= w.Now() {
			l.Narration = append(l.Narration, remark.sentence())
			l.Headline = cmp.Or(remark.headline, l.Headline)
		}
	}

	if w.Now() >= r.End() {
		l.DeadEnd = r.deadEnd
		for _, o := range r.offers {
			l.Offers = append(l.Offers, o.Offer)
		}
	}

	playback := &view.Playback{Start: int64(r.End()), Requests: requests(w), Free: r.isFree()}
	if r.Previous != nil {
		playback.Start = int64(r.Previous.End())
		playback.Stops = pace(r.Previous.End(), r.End(), r.remarks)
	}
	return l, playback
}

// Goals returns a view with only the goals of a scenario, as far as w has reached them. w must track them.
func Goals(sc *scenario.Scenario, w *raftsim.World) *view.Lesson {
	l := &view.Lesson{}
	goals := sc.Goals()
	for i, result := range sc.GoalsAt(w) {
		l.Goals = append(l.Goals, view.Goal{Text: result.Text, Reached: result.Reached, Hints: goals[i].Hints})
	}
	return l
}
