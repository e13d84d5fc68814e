package storeplay

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

const (
	// maxMoves limits the moves of one part, which bounds the size of its figures.
	maxMoves = 300

	// With a clock, a request takes requestTime, and the move "wait" takes waitTime.
	requestTime = time.Second
	waitTime    = 2 * time.Second
	// keepAliveInterval is how often a client renews its lease in the background.
	keepAliveInterval = 2 * time.Second
)

// action is a kind of move.
type action string

const (
	step         action = "step"
	loseResponse action = "lose"
	delay        action = "delay"
	deliver      action = "deliver"
	pause        action = "pause"
	resume       action = "resume"
	disconnect   action = "disconnect"
	wait         action = "wait"
	nextPart     action = "continue"
)

// noClient is the client of a move that concerns none.
const noClient = -1

// choice is a move that the learner can make.
type choice struct {
	action action
	client int
}

// Run is a lesson after some moves. It is immutable, and shares the earlier moves with the run that it continues.
type Run struct {
	lesson *Lesson
	part   *part
	// previous is nil at the start of a part.
	previous *Run
	// moves counts the moves of the lesson, and partMoves those of the part.
	moves, partMoves int

	state  *interleave.State
	paused [2]bool
	// reached has an element for each goal of the part.
	reached []bool
	// deadEnd is the reason why a goal can't be reached any more, or "".
	deadEnd string

	// last is the last move. It caused steps, and the background keep-alives in renewals.
	last     choice
	steps    []*interleave.Step
	renewals []renewal
}

type renewal struct {
	lease kv.LeaseID
	at    time.Duration
}

// Start returns the run before the first move.
func (l *Lesson) Start() *Run { return l.startPart(0, 0) }

func (l *Lesson) startPart(i, moves int) *Run {
	p := l.parts[i]
	return &Run{lesson: l, part: p, moves: moves, state: p.start, reached: make([]bool, len(p.goals))}
}

// Play makes the move of an offer, and returns the longer run. It fails if that move is not offered.
func (r *Run) Play(name string) (*Run, error) {
	var names []string
	for _, m := range r.offers() {
		names = append(names, r.moveName(m))
		if r.moveName(m) == name {
			return r.play(m), nil
		}
	}
	return nil, fmt.Errorf("move %d: %s is not possible now; the moves are %q", r.moves+1, syntax.Quote(name), names)
}

func (r *Run) moveName(m choice) string {
	if m.client == noClient {
		return string(m.action)
	}
	return string(m.action) + " " + r.part.clientName(m.client)
}

func (r *Run) partIndex() int { return slices.Index(r.lesson.parts, r.part) }

func (r *Run) partDone() bool { return !slices.Contains(r.reached, false) }

// offers returns the moves that the learner can make.
func (r *Run) offers() (moves []choice) {
	if r.partMoves < maxMoves {
		for i := range r.state.Clients {
			moves = r.appendClientOffers(moves, i)
		}
		if r.part.clock {
			moves = append(moves, choice{wait, noClient})
		}
	}
	if r.partDone() && r.partIndex()+1 < len(r.lesson.parts) {
		moves = append(moves, choice{nextPart, noClient})
	}
	return moves
}

func (r *Run) appendClientOffers(moves []choice, i int) []choice {
	possible := r.state.Moves()
	offer := func(a action, when bool) {
		if when {
			moves = append(moves, choice{a, i})
		}
	}
	can := func(kind move.Kind) bool {
		return slices.Contains(possible, interleave.Move{Client: i, Kind: kind})
	}

	offer(step, can(move.Serve))
	offer(loseResponse, can(move.LoseResponse))
	// One delayed request is enough to make the point, and needs only one button.
	offer(delay, can(move.Delay) && len(r.state.Delayed) == 0)
	offer(deliver, can(move.Arrive))
	offer(pause, r.part.sessions && !r.paused[i])
	offer(resume, r.paused[i])
	offer(disconnect, r.state.Clients[i].Watching)
	return moves
}

// requestKinds maps the actions that involve a request to the moves of package interleave.
var requestKinds = map[action]move.Kind{
	step: move.Serve, loseResponse: move.LoseResponse, delay: move.Delay, deliver: move.Arrive,
}

func (r *Run) play(m choice) *Run {
	if m.action == nextPart {
		return r.lesson.startPart(r.partIndex()+1, r.moves+1)
	}

	next := &Run{
		lesson: r.lesson, part: r.part, previous: r, moves: r.moves + 1, partMoves: r.partMoves + 1,
		state: r.state, paused: r.paused, reached: slices.Clone(r.reached), deadEnd: r.deadEnd, last: m,
	}

	switch m.action {
	case pause:
		next.paused[m.client] = true
	case resume:
		next.wake(m.client)
	case disconnect:
		next.state = r.state.Clone()
		next.state.Clients[m.client].Watching = false
	case wait:
		next.passTime(waitTime)
	default:
		// Sending a request ends a pause. Delivering a delayed one does not involve the client.
		if m.action != deliver && r.paused[m.client] {
			next.wake(m.client)
		}
		next.apply(interleave.Move{Client: m.client, Kind: requestKinds[m.action]})
		if r.part.clock {
			next.passTime(requestTime)
		}
	}
	return next
}

// apply makes a move of the task, checks the goals, and lets open watches receive what the move has changed.
func (r *Run) apply(m interleave.Move) {
	s, err := r.state.Apply(m)
	if err != nil {
		return // an expiry that the task's "fault expiry when" does not allow yet
	}
	r.state = s.After
	r.steps = append(r.steps, s)

	for i, g := range r.part.goals {
		r.reached[i] = r.reached[i] || g.reached.Holds(s)
		if !r.reached[i] && r.deadEnd == "" && g.lost != nil && g.lost.Holds(s) {
			r.deadEnd = formatText(g.reason, s)
		}
	}

	for i := range r.state.Clients {
		if len(s.Events) > 0 && r.state.Clients[i].Watching && r.hasEvents(i) {
			r.apply(interleave.Move{Client: i})
		}
	}
}

// hasEvents reports whether a client's next statement is a watch that would receive something.
func (r *Run) hasEvents(client int) bool {
	s, err := r.state.Apply(interleave.Move{Client: client})
	return err == nil && len(s.Received) > 0
}

// wake ends a client's pause. Its keep-alives continue at once.
func (r *Run) wake(client int) {
	r.paused[client] = false
	r.state = r.state.Clone()
	r.keepAlive(client)
}

// passTime advances the clock a second at a time, with the expiries and keep-alives that are due.
func (r *Run) passTime(d time.Duration) {
	for range d / time.Second {
		r.state = r.state.Clone()
		r.state.Now += time.Second
		for i := range r.state.Clients {
			if r.paused[i] {
				r.state.Clients[i].Paused++
			} else {
				r.keepAlive(i)
			}
		}

		for i := range r.state.Clients {
			if id, exists := r.state.Lease(i); exists && remaining(r.state, id) <= 0 {
				r.apply(interleave.Move{Client: i, Kind: move.Expire})
			}
		}
	}
}

// keepAlive renews a client's lease in the background, if that is due. r.state must be a clone.
func (r *Run) keepAlive(client int) {
	id, exists := r.state.Lease(client)
	// sessions is set if the lesson's clients send keep-alives in the background.
	if !r.part.sessions || !exists || ttl(r.state, id)-remaining(r.state, id) < keepAliveInterval {
		return
	}
	if _, err := r.state.Machine().Apply(r.state.Now, kv.LeaseKeepAliveRequest{ID: id}); err == nil {
		r.renewals = append(r.renewals, renewal{id, r.state.Now})
	}
}

// remaining returns the time that an existing lease has left.
func remaining(state *interleave.State, id kv.LeaseID) time.Duration {
	deadline, _ := state.Machine().Leases().Deadline(id)
	return deadline - state.Now
}

func ttl(state *interleave.State, id kv.LeaseID) time.Duration {
	return time.Duration(state.Machine().Leases().TTL(id)) * time.Second
}

// history returns the run after each move of the part, oldest first.
func (r *Run) history() (runs []*Run) {
	for ; r.previous != nil; r = r.previous {
		runs = append(runs, r)
	}
	slices.Reverse(runs)
	return runs
}

// allSteps returns the steps of the part, oldest first.
func (r *Run) allSteps() (steps []*interleave.Step) {
	for _, run := range r.history() {
		steps = append(steps, run.steps...)
	}
	return steps
}

// lastStep returns the newest step of the part that matches, or nil.
func (r *Run) lastStep(matches func(*interleave.Step) bool) *interleave.Step {
	for _, s := range slices.Backward(r.allSteps()) {
		if matches(s) {
			return s
		}
	}
	return nil
}
