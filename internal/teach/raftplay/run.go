package raftplay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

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
	// begin is the position at the start of the turn, with the move scheduled.
	begin position
	// scenario is the lesson with the actions of all moves.
	scenario *scenario.Scenario
	// label is the text of the button for Move.
	label   string
	moves   int
	remarks []remark
	flights []flight
	// offers are those of view.Lesson once the turn has ended.
	offers []offer
}

// position is the state from which the next move is made.
type position struct {
	lesson *scenario.Scenario
	topics []view.Topic
	goals  []scenario.Goal
	world  *raftsim.World
	// exploring is set if the learner has left the way to the goals. Then goals has one element, which is never
	// reached and offers all moves of the lesson.
	exploring bool
	// deadEnd is that of view.Lesson.
	deadEnd string
	// goal is the index of the first goal that is not reached, or len(goals).
	goal int
	// spent has a bit for each offer of that goal whose write the cluster has accepted. Such an offer is withdrawn.
	spent uint32
	// solvable holds the keys of the positions from which earlier searches have reached the goals.
	solvable map[string]bool
}

// Start returns the run before the first move, at the time of the lesson's question. It returns an error if the
// scenario has no goals, or a change is invalid.
func Start(lesson *scenario.Scenario, setup view.Setup) (*Run, error) {
	if len(lesson.Goals()) == 0 {
		return nil, errors.New("the scenario is not a lesson: add a line that begins with goal")
	}
	if setup.Explore {
		setup.Changes = append(slices.Clip(setup.Changes), "continue-after-violation")
	}
	lesson, err := applyChanges(lesson, setup.Changes)
	if err != nil {
		return nil, err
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

	p := position{lesson: lesson, topics: setup.Topics, goals: lesson.Goals(), world: w, solvable: map[string]bool{}}
	if setup.Explore {
		p.explore()
	}
	p.updateGoal()
	return &Run{
		position: p, begin: p, scenario: lesson, remarks: newNarrator(&p).standingFacts(w), offers: p.offers(),
	}, nil
}

// explore sets the goals aside, and offers the moves of all of them.
func (p *position) explore() {
	if p.exploring {
		return
	}

	var all scenario.Goal
	for _, g := range p.goals {
		for _, o := range g.Offers {
			if !slices.ContainsFunc(all.Offers, func(x scenario.Offer) bool { return x.ActionText == o.ActionText }) {
				all.Offers = append(all.Offers, o)
			}
		}
	}
	p.goals = []scenario.Goal{all}
	p.goal, p.spent = 0, 0
	p.exploring = true
	p.deadEnd = ""
}

// Play returns the run after one more move, or an error if that is invalid. A move is one of these:
//   - Wait, or an action on offer.
//   - Any other action, after which the moves of all goals are on offer.
//   - "at TIME hold ID", "at TIME deliver ID" or "at TIME drop ID", which ends the last turn early, at a time when
//     the message with that ID is in flight.
func (r *Run) Play(move string) (*Run, error) {
	from, o, err := r.prepare(move)
	switch {
	case err != nil:
		return nil, err
	case r.moves >= maxMoves || from.world.HasEnded():
		return nil, errors.New("this run has ended: undo a move, or start over")
	}

	next := &Run{Previous: r, Move: move, scenario: r.scenario, label: o.Text, moves: r.moves + 1}
	if o.action != nil {
		// As in position.with, the action happens a nanosecond after the end of the previous turn.
		if next.scenario, err = r.scenario.WithAction(from.world.Now()+1, o.Move); err != nil {
			return nil, err
		}
	}

	// If the last turn was cut short, its messages stay in the figure.
	n := newNarrator(&from)
	if from.world.Now() < r.End() {
		n.flights = filter(r.flights, func(f flight) bool { return f.ended <= n.start })
	}
	next.begin = from.with(&o)
	next.position = next.begin.finish(&o, n)
	next.begin.spent |= next.spent
	next.remarks = n.finish(next.world)
	next.flights = n.flights

	// The learner may play on in a dead end, to see why it is one.
	if next.deadEnd == "" {
		next.deadEnd = next.explainDeadEnd()
	}
	if next.moves < maxMoves {
		next.offers = next.position.offers()
	}
	return next, nil
}

// prepare parses a move, and returns it with the position from which it is made.
func (r *Run) prepare(move string) (from position, o offer, err error) {
	from = r.position
	if i := slices.IndexFunc(r.offers, func(o offer) bool { return o.Move == move }); i >= 0 {
		return from, r.offers[i], nil
	}

	o.Text, o.Move = move, move
	if at, rest, ok := cutTime(move); ok {
		from, o.Move, err = r.interrupt(at, rest)
		o.Text = o.Move
	} else {
		from.explore()
	}
	if err == nil && move != Wait {
		o.action, err = scenario.ParseAction(o.Move, len(r.world.MemberIDs()))
	}
	return from, o, err
}

// interrupt returns the position at a time of the turn, and the action for a move there, such as "drop 17".
func (r *Run) interrupt(at unit.Time, move string) (p position, actionText string, err error) {
	p = r.begin
	if at >= r.End() {
		p = r.position
	}
	p.world = p.world.Clone()
	p.world.RunUntil(min(at, r.End()))
	p.updateGoal()

	verb, number, _ := strings.Cut(move, " ")
	id, _ := strconv.ParseUint(number, 10, 64)
	name, ok := p.world.MessageName(id)
	if !ok || p.world.Now() != at {
		return p, "", fmt.Errorf("no message %.20q is in flight at %v", number, at)
	}
	switch verb {
	case "hold":
		return p, fmt.Sprintf("delay %v by %v", name, holdTime), nil
	case "deliver", "drop":
		return p, verb + " " + name.String(), nil
	}
	return p, "", fmt.Errorf("expected hold, deliver or drop, found %.20q", verb)
}

// with returns a copy of p in which the move o is about to happen.
func (p position) with(o *offer) position {
	p.world = p.world.Clone()
	if o.action != nil {
		// An offer is a valid action, and Play has checked any other.
		_ = p.world.Schedule(action.Scheduled{At: p.world.Now() + 1, Action: o.action})
	}
	return p
}

// finish returns the position at the end of the turn that the move o has begun. n, unless it is nil, observes the turn.
func (p position) finish(o *offer, n *narrator) position {
	p.world = p.world.Clone()
	w := p.world
	ops := w.NumOps()

	runTurn(w, w.Now()+turnLength, n)
	// A write is offered only until the cluster has accepted it.
	if w.NumOps() > ops && isAcceptedWrite(w, ops) {
		p.spent |= o.bit
	}
	p.updateGoal()
	return p
}

// after returns the position that the move o leads to.
func (p position) after(o *offer) position { return p.with(o).finish(o, nil) }

// runTurn simulates until end, and a little further if messages are in flight then. n may be nil.
func runTurn(w *raftsim.World, end unit.Time, n *narrator) {
	isMoving := func(m raftsim.MessageView) bool { return !isHeld(m) }
	for limit := end + maxOvertime; !w.HasEnded(); end += unit.Millisecond {
		for w.HasStepBy(end) {
			w.Step()
			if n != nil {
				n.observe(w)
			}
		}
		w.RunUntil(end) // only the clock is left to advance
		if end >= limit || !slices.ContainsFunc(w.InFlight(), isMoving) {
			return
		}
	}
}

func (p *position) updateGoal() {
	results := p.lesson.GoalsAt(p.world)
	for !p.exploring && p.goal < len(results) && results[p.goal].Reached {
		p.goal++
		p.deadEnd = ""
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
	case r.world.HasEnded():
		return withFirstHint(&r.goals[r.goal],
			fmt.Sprintf("You have found a violation of **%s**, which ends the run.", r.world.Violation().Property))
	// The learner may make any move, so a search would not end.
	case r.isFree() || r.exploring:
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

// Task returns the lesson with the changes of its setup, before any move.
func (r *Run) Task() *scenario.Scenario { return r.lesson }

// Begin returns the simulated time at which the last move was made.
func (r *Run) Begin() unit.Time { return r.begin.world.Now() }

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

	narrate(l, r.remarks, w.Now())
	if w.Now() >= r.End() {
		l.DeadEnd = r.deadEnd
		for _, o := range r.offers {
			l.Offers = append(l.Offers, o.Offer)
		}
	}

	return l, &view.Playback{
		Start:    int64(r.Begin()),
		Stops:    pace(r.Begin(), r.End(), r.remarks, r.flights),
		Requests: requests(w),
		Messages: messagesAt(w, r.flights),
		Stores:   formatStores(w),
		Free:     r.isFree(),
	}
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

// Replay simulates w up to the time end. It calls visit at each moment that has news, after the step with the given
// number, and at the end.
func Replay(w *raftsim.World, end unit.Time, step int64, visit func(*view.Lesson, *view.Playback)) {
	topics := []view.Topic{view.Terms, view.Log, view.CommitIndex, view.Progress}
	n := newNarrator(&position{world: w, topics: topics})
	for isOver := false; !isOver; {
		w.Step()
		n.observe(w)
		next, ok := w.NextStepTime()
		if isOver = !ok || next > end; isOver {
			n.remarks = append(n.remarks, n.standingFacts(w)...)
		} else if w.Steps() != step && (len(n.remarks) == 0 || next == w.Now()) {
			continue // members that act at the same time share a moment
		}

		l := &view.Lesson{}
		narrate(l, n.remarks, w.Now())
		visit(l, &view.Playback{Requests: requests(w), Messages: messagesAt(w, n.flights), Stores: formatStores(w)})
		n.remarks = nil
		n.flights = filter(n.flights, func(f flight) bool { return f.ended > w.Now()-leadIn })
	}
}

// narrate adds to l the remarks up to a time.
func narrate(l *view.Lesson, remarks []remark, until unit.Time) {
	for _, remark := range remarks {
		if remark.at <= until {
			l.Narration = append(l.Narration, remark.sentence())
			l.Headline = cmp.Or(remark.headline, l.Headline)
		}
	}
}
