package scenario

import (
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Goal is a task in a lesson: a sequence of events and states that the user or the schedule must bring about.
type Goal struct {
	// Text describes the goal to the user. Hints are revealed one at a time.
	Text  string
	Hints []string
	// Offers are suggested actions which, executed in order, reach the goal.
	Offers []Offer
	steps  []goalStep
	// continues is set if the steps count only once the previous goal is reached.
	continues bool
}

// goalStep is one stage of a goal: an event that must occur a number of times, or a state that must be reached.
type goalStep struct {
	event action.Pattern
	times int
	// state, if set, lists conditions on the cluster that must all hold for minDuration to complete this step.
	state       []condition
	minDuration unit.Time
}

// goalProgress records how far a run has advanced through a Goal's steps. The zero value means not started.
type goalProgress struct {
	// Steps counts the goal's completed steps. Seen counts the occurrences of the event that the next step awaits. If
	// that step awaits a cluster state instead, Seen is 1 while the state holds, and Since is when it began.
	Steps, Seen int
	Since       unit.Time
}

// advance returns p updated with the events and the resulting state of w's latest step.
func (g *Goal) advance(p goalProgress, w *raftsim.World) goalProgress {
	// First count the events, for steps that wait for one.
	events := w.Events()
	for i := range events {
		if s := g.nextStep(p); s != nil && s.state == nil && events[i].Matches(&s.event) {
			p.Seen++
			if p.Seen == s.times {
				p = goalProgress{Steps: p.Steps + 1}
			}
		}
	}

	// Then complete steps that wait for a state. For these, Seen is 1 while the state holds.
	for s := g.nextStep(p); s != nil && s.state != nil; s = g.nextStep(p) {
		if !s.holds(w) {
			return goalProgress{Steps: p.Steps}
		}
		if p.Seen == 0 {
			p.Seen = 1
			p.Since = w.Now()
		}
		if w.Now()-p.Since < s.minDuration {
			return p
		}
		p = goalProgress{Steps: p.Steps + 1}
	}
	return p
}

// nextStep returns the first step of g that p has not completed, or nil if the goal is reached.
func (g *Goal) nextStep(p goalProgress) *goalStep {
	if g.isReached(p) {
		return nil
	}
	return &g.steps[p.Steps]
}

// isReached reports whether p has completed all steps of g.
func (g *Goal) isReached(p goalProgress) bool { return p.Steps == len(g.steps) }

// Requires reports whether a step of g waits for the event that words names, or has a condition that begins with words,
// such as "lost".
func (g *Goal) Requires(words string) bool {
	return slices.ContainsFunc(g.steps, func(s goalStep) bool {
		return s.event.Event == words ||
			slices.ContainsFunc(s.state, func(c condition) bool { return strings.HasPrefix(c.text+" ", words+" ") })
	})
}

// holds reports whether w currently satisfies every condition in s.state.
func (s goalStep) holds(w *raftsim.World) bool {
	return !slices.ContainsFunc(s.state, func(c condition) bool { return !c.holds(w) })
}

// Goals returns the tasks that the scenario sets for the reader of a lesson, in the order of its `goal` lines.
func (s *Scenario) Goals() []Goal {
	goals := slices.Clone(s.goals)
	for i := range goals {
		goals[i].Hints = slices.Clone(goals[i].Hints)
		goals[i].Offers = slices.Clone(goals[i].Offers)
	}
	return goals
}

const (
	maxGoals     = 100
	maxGoalSteps = 20
)

// parseGoal reads the rest of `goal TEXT [then] STEP then STEP …`: a lesson's task, and what completes it.
func parseGoal(r *parser) string {
	g := Goal{Text: r.nonEmpty("a description in quotes"), continues: r.Accept("then")}
	for more := true; more; more = r.Accept("then") {
		g.steps = append(g.steps, parseGoalStep(r))
		if len(g.steps) > maxGoalSteps {
			r.failf("too many steps: expected at most %d", maxGoalSteps)
		}
	}

	if len(r.sc.goals) == maxGoals {
		r.failf("too many goals: expected at most %d", maxGoals)
	}
	if g.continues && len(r.sc.goals) == 0 {
		r.failf(`there is no goal before it: remove the first "then"`)
	}

	r.sc.goals = append(r.sc.goals, g)
	return strings.TrimPrefix(g.String(), "goal ")
}

// parseGoalStep reads `EVENT … [times N]` or `is CONDITION and CONDITION … [for TIME]`.
func parseGoalStep(r *parser) (s goalStep) {
	if !r.Accept("is") {
		return goalStep{event: parsePattern(r), times: parseTimes(r)}
	}

	for more := true; more; more = r.Accept("and") {
		s.state = append(s.state, r.within("is", parseCondition))
	}
	if r.Accept("for") {
		s.minDuration = r.parseWord("a duration such as 500ms", unit.ParsePositiveTime)
	}
	return s
}

// canonicalText returns the step in the syntax of a `goal` statement.
func (s goalStep) canonicalText() string {
	if s.state == nil {
		words := s.event.String()
		if s.times > 1 {
			words += " times " + strconv.Itoa(s.times)
		}
		return words
	}

	words := "is " + strings.Join(lists.Map(s.state, func(c condition) string { return c.text }), " and ")
	if s.minDuration > 0 {
		words += " for " + s.minDuration.String()
	}
	return words
}

// String returns the goal as a line of a scenario.
func (g *Goal) String() string {
	words := "goal " + kv.Quote(g.Text)
	if g.continues {
		words += " then"
	}
	return words + " " + g.Steps()
}

// Steps returns the events and states that g requires, in the syntax of a `goal` line.
func (g *Goal) Steps() string {
	return strings.Join(lists.Map(g.steps, goalStep.canonicalText), " then ")
}

// parseHintStatement reads the rest of `hint TEXT`, which adds a hint to the preceding `goal` line.
func parseHintStatement(r *parser) string {
	text, err := r.NonEmpty("a sentence in quotes")
	g := r.sc.lastGoal()
	if g == nil { // this matters more than err
		r.failf("there is no goal before it: put each hint after its goal")
		return ""
	}

	r.check(err)
	g.Hints = append(g.Hints, text)
	return kv.Quote(text)
}

// lastGoal returns the lesson task of the most recently parsed `goal` line, or nil if there is none.
func (s *Scenario) lastGoal() *Goal {
	if len(s.goals) == 0 {
		return nil
	}
	return &s.goals[len(s.goals)-1]
}

// GoalResult says whether a run reached a lesson's goal, and at what virtual time.
type GoalResult struct {
	Text    string
	Reached bool
	At      unit.Time
}

// goalState records how many steps of a lesson's Goal a run has completed, and when that progress last changed.
type goalState struct {
	goalProgress
	at unit.Time
}

// TrackGoals makes w, a simulation of s, evaluate s's `goal` lines after every step. GoalsAt returns the results.
func (s *Scenario) TrackGoals(w *raftsim.World) {
	if len(s.goals) > 0 {
		w.Driver().Derive(s.updateGoals)
	}
}

// updateGoals is the Driver.Derive callback that tracks goals. It takes the []goalState from before w's latest step and
// returns the new one. It copies on write, because clones of w share the slice.
func (s *Scenario) updateGoals(w *raftsim.World, before any) any {
	old, _ := before.([]goalState)
	if old == nil {
		old = make([]goalState, len(s.goals))
		before = old
	}

	var changed []goalState
	for i := range s.goals {
		// A goal that begins with `then` waits for the previous one. The parser rejects that for the first goal.
		if s.goals[i].continues && !s.goals[i-1].isReached(old[i-1].goalProgress) {
			continue
		}
		p := s.goals[i].advance(old[i].goalProgress, w)
		if p == old[i].goalProgress {
			continue
		}
		if changed == nil {
			changed = slices.Clone(old)
		}
		changed[i] = goalState{p, w.Now()}
	}

	if changed == nil {
		return before
	}
	return changed
}

// GoalsAt reports which goals w has reached. w must have been passed to TrackGoals, or be a clone of such a world.
func (s *Scenario) GoalsAt(w *raftsim.World) []GoalResult {
	// states is nil until w has run a step.
	states, _ := w.Driver().Derived().([]goalState)
	var list []GoalResult
	for i := range s.goals {
		g := GoalResult{Text: s.goals[i].Text}
		if states != nil && s.goals[i].isReached(states[i].goalProgress) {
			g.Reached = true
			g.At = states[i].at
		}
		list = append(list, g)
	}
	return list
}

// Offer is a suggested action that leads to a goal. The lab lists it in a task's last hint.
type Offer struct {
	// Text is the label in the scenario.
	Text string
	// Action is the suggested fault or request. ActionText is the same in scenario syntax, such as `crash S2`.
	Action     action.Action
	ActionText string
}

// maxOffers is the maximum number of suggested actions (`offer` lines) per goal.
const maxOffers = 20

// parseOfferStatement reads the rest of `offer TEXT ACTION`, which helps to reach the preceding `goal`.
func parseOfferStatement(r *parser) string {
	text := r.nonEmpty("a button label in quotes")
	d := r.action()

	g := r.sc.lastGoal()
	if g == nil {
		r.failf("there is no goal before it: put each offer after its goal")
	} else if len(g.Offers) == maxOffers {
		r.failf("too many offers: expected at most %d for a goal", maxOffers)
	}
	if r.err != nil {
		return ""
	}

	r.check(action.Validate(offerScope{r.sc.scope, d.action}, d.action))
	g.Offers = append(g.Offers, Offer{text, d.action, d.canonicalText()})
	return kv.Quote(text) + " " + d.canonicalText()
}

// offerScope is what an offer may refer to: all that the schedule may, and the members that the offer itself adds.
type offerScope struct {
	action.Scope
	offer action.Action
}

func (s offerScope) Joins(member action.Target) bool {
	return slices.Contains(action.NewMembers([]action.Scheduled{{Action: s.offer}}), member) || s.Scope.Joins(member)
}
