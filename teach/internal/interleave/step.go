package interleave

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Move is one thing that can happen next.
type Move struct {
	// Client is an index into Task.Clients.
	Client int
	Kind   move.Kind
	// Delayed is an index into State.Delayed, if Kind is Arrive.
	Delayed int
}

// Step is the record of a move.
type Step struct {
	Move          Move
	Before, After *State
	// Statement is the index of the statement that sent the request, or -1 for an expiry.
	Statement int
	// Request is nil if the client's variables did not make a valid request. That of an expiry revokes the lease.
	Request kv.Request
	// Response is nil if the store did not execute the request.
	Response kv.Response
	// Err says why the request was rejected, by the store or already by the client.
	Err error
	// Events are the changes of the revision that the step created, if any.
	Events []kv.Event
	// Watch is set instead of Request if the statement is a watch, and Received holds the events that it got.
	Watch    *watch.CreateRequest
	Received []kv.Event
	// Violations lists the rules that the step violates, in order.
	Violations []Violation

	// sentWith holds the client's variables at the time of sending.
	sentWith []string
}

// Violation says how a step violates a rule.
type Violation struct {
	// Rule is an index into Task.Rules, or len(Task.Rules) for the rule that every client finishes its program.
	Rule int
	say  Text
}

// Explain describes the violation in a few sentences. It returns "" if the task has none for it.
func (v Violation) Explain(step *Step) string { return v.say.Format(step) }

// Blank returns the name of the learner's transaction that the step sent, or "".
func (s *Step) Blank() string {
	if s.Statement < 0 {
		return ""
	}
	return s.Before.Task.Clients[s.Move.Client].Program[s.Statement].Blank
}

// scope returns what a rule sees. The variables of a late request are those that it was sent with.
func (s *Step) scope() scope {
	if s.Move.Kind == move.Arrive {
		return scope{s.sentWith, s, s.After}
	}
	return scope{s.After.Clients[s.Move.Client].Vars, s, s.After}
}

// outcome returns what the store did with the client's request.
func (s *Step) outcome() outcome {
	txn, isTxn := s.Response.(kv.TxnResponse)
	switch {
	case s.Err != nil:
		return rejected
	// The request has not reached the store, or the step is an expiry, which no client requested.
	case (s.Response == nil && s.Watch == nil) || s.Move.Kind == move.Expire:
		return noOutcome
	case isTxn && !txn.Succeeded:
		return failed
	default:
		return succeeded
	}
}

// Failed reports whether the step ran the else branch of a transaction.
func (s *Step) Failed() bool { return s.outcome() == failed }

// Moves returns what can happen next, by client. It is empty at the end of a schedule.
func (s *State) Moves() (moves []Move) {
	t := s.Task
	for i := range s.Clients {
		if t.expireWhen != nil && isTrue(t.expireWhen.eval(scope{vars: s.Clients[i].Vars})) {
			if _, exists := s.Lease(i); exists {
				moves = append(moves, Move{Client: i, Kind: move.Expire})
			}
		}

		if !s.Done(i) {
			moves = append(moves, Move{Client: i})
			// A request can time out only if the program has a TIMEOUT line for it.
			mayTimeOut := s.timeouts < t.timeouts && s.expects(i, timedOut)
			if mayTimeOut && !t.Clients[i].Program[s.Clients[i].Next].isWatch() {
				moves = append(moves,
					Move{i, move.LoseResponse, 0}, Move{i, move.LoseRequest, 0}, Move{i, move.Delay, 0})
			}
		}

		for j, d := range s.Delayed {
			if d.Client == i {
				moves = append(moves, Move{i, move.Arrive, j})
			}
		}
	}
	return moves
}

// expects reports whether the statement after a client's next request has a line for the outcome.
func (s *State) expects(client int, o outcome) bool {
	program := s.Task.Clients[client].Program
	after := s.Clients[client].Next + 1
	return after < len(program) && program[after].handles(o)
}

// ErrImpossibleMove is returned for a move that is not among [State.Moves].
var ErrImpossibleMove = errors.New("that move is not possible now")

// Apply makes a move, and checks the rules. The error is ErrImpossibleMove.
func (s *State) Apply(m Move) (*Step, error) {
	if !slices.Contains(s.Moves(), m) {
		return nil, ErrImpossibleMove
	}
	return s.apply(m), nil
}

// apply makes a move that must be among s.Moves, and checks the rules.
func (s *State) apply(m Move) *Step {
	after := *s
	after.Clients = slices.Clone(s.Clients)
	step := &Step{Move: m, Before: s, After: &after, Statement: -1, sentWith: s.Clients[m.Client].Vars}

	var stuck string
	switch m.Kind {
	case move.Expire:
		id, _ := s.Lease(m.Client)
		step.Request = kv.LeaseRevokeRequest{ID: id}
		step.execute()
	case move.Arrive:
		d := s.Delayed[m.Delayed]
		after.Delayed = slices.Delete(slices.Clone(s.Delayed), m.Delayed, m.Delayed+1)
		step.Statement = d.Statement
		step.Request = d.Request
		step.sentWith = d.vars
		step.execute()
	default:
		if stuck = step.send(); stuck != "" {
			// A client that can't continue skips to the end of its program.
			after.Clients[m.Client].Next = len(s.Task.Clients[m.Client].Program)
		}
	}

	step.check(stuck)
	return step
}

// send sends the client's next request, and runs its program up to the one after. If the client can't continue, send
// returns a sentence that says why.
func (s *Step) send() (stuck string) {
	i, kind := s.Move.Client, s.Move.Kind
	c := &s.After.Clients[i]
	client := s.Before.Task.Clients[i]
	c.Watching = false
	s.Statement = c.Next
	statement := &client.Program[c.Next]
	c.Next++
	c.Sent++

	if statement.isWatch() {
		return s.watch(statement)
	}

	request, err := statement.request(c.Vars)
	s.Err = err
	if err != nil {
		return fmt.Sprintf("%s can't send its request. It is not valid: %v.", client.Name, err)
	}
	// Choose an ID from which LeaseOwner can tell the client.
	if grant, ok := request.(kv.LeaseGrantRequest); ok && grant.ID == 0 {
		request = kv.LeaseGrantRequest{ID: leaseID(i, c.Sent), TTL: grant.TTL}
	}
	s.Request = request

	if kind == move.Delay {
		s.After.Delayed = append(slices.Clip(s.After.Delayed), DelayedRequest{i, s.Statement, request, c.Vars})
	} else if kind != move.LoseRequest {
		s.execute()
	}

	seen := s.outcome()
	switch {
	case kind.TimesOut():
		seen = timedOut
		s.After.timeouts++
	case s.Err == nil:
		statement.assign(c, s.Response)
	}
	return s.proceed(seen)
}

// proceed runs the client's program up to its next request, given what it has seen. The result is that of send.
func (s *Step) proceed(seen outcome) (stuck string) {
	i, task := s.Move.Client, s.Before.Task
	c := &s.After.Clients[i]
	client := task.Clients[i]

	if seen == rejected && !s.Before.expects(i, rejected) {
		return fmt.Sprintf("The store rejected %s’s request. The error is “%v”.", client.Name, s.Err)
	}
	if err := c.runLocal(client.Program, seen); err != nil {
		return fmt.Sprintf("%s can't continue. The reason: %v.", client.Name, err)
	}
	// A Limit of 0 means none, and never matches, because Sent is at least 1.
	if c.Sent == task.Limit && !s.After.Done(i) {
		return fmt.Sprintf("%s has not finished after %d requests. That is the limit.", client.Name, c.Sent)
	}
	return ""
}

// execute applies the step's request to the store.
func (s *Step) execute() {
	state := s.After
	// The machine is shared with the previous state until a request may change it.
	if !kv.ReadOnly(s.Request) {
		state.machine = state.machine.Clone()
	}

	store := state.machine.Store()
	before := store.Revision()
	s.Response, s.Err = state.machine.Apply(state.Now, s.Request)
	if store.Revision() == before {
		return
	}

	s.Events = store.LatestEvents()
	state.pairs = slices.Collect(store.All())
	state.writers = make([]byte, store.Revision()+1)
	copy(state.writers, s.Before.writers)
	// Add 1, because 0 means that no client caused the revision.
	state.writers[store.Revision()] = byte(s.Move.Client + 1)
}

// check updates the counters, and records the violations. stuck is the result of send.
func (s *Step) check(stuck string) {
	task := s.Before.Task
	c := &s.After.Clients[s.Move.Client]
	for i, counter := range task.counters {
		if counter.when.Holds(s) {
			c.counts = slices.Clone(c.counts)
			// A "count" line adds 1, and a "remember" line has a value to store.
			n := int64(c.counts[i] + 1)
			if counter.value != nil {
				n, _ = toNumber(counter.value.eval(s.scope()))
			}
			c.counts[i] = int(n)
		}
	}

	// A client that is stuck counts as done only so that the schedule ends. Rules about its result would mislead.
	if stuck != "" {
		s.Violations = []Violation{{len(task.Rules), Text{literal(stuck)}}}
		return
	}

	for i, rule := range task.Rules {
		if j := slices.IndexFunc(rule.checks, func(c check) bool { return c.never.Holds(s) }); j >= 0 {
			s.Violations = append(s.Violations, Violation{i, rule.checks[j].say})
		}
	}
}
