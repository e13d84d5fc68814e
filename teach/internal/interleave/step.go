package interleave

import (
	"iter"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Move is one thing that can happen next.
type Move struct {
	// Client is an index into Task.Clients.
	Client int
	Kind   MoveKind
	// Delayed is an index into State.Delayed, if Kind is Arrive.
	Delayed int
}

// MoveKind says what happens to a client.
type MoveKind uint8

// The kinds of moves. With the three that lose or delay a request, the client times out, and can't tell them apart.
const (
	// Serve: the store executes the client's next request, and the client gets the response.
	Serve MoveKind = iota
	// LoseResponse: the store executes the request, but the response is lost.
	LoseResponse
	// LoseRequest: the request never reaches the store.
	LoseRequest
	// Delay: the request stays in the network, until a move of the kind Arrive.
	Delay
	// Arrive: the store executes a delayed request. Nobody waits for the response.
	Arrive
	// Expire: the client's lease expires. The client does not notice.
	Expire
	// Crash: the client stops forever, between two requests.
	Crash
)

// TimesOut reports whether the client gets no response.
func (k MoveKind) TimesOut() bool { return k == LoseResponse || k == LoseRequest || k == Delay }

// Step is the record of a move.
type Step struct {
	Move          Move
	Before, After *State
	// Statement is the index of the statement that sent the request, or -1 if there is none.
	Statement int
	// Request is nil if the client's variables did not make a valid request. That of an expiry revokes the lease.
	Request kv.Request
	// Response is nil if the store did not execute the request.
	Response kv.Response
	// Err says why the request was rejected, by the store or already by the client.
	Err error
	// Events are the changes of the revision that the step created, if any.
	Events []kv.Event
	// Watch is set instead of Request if the statement is a watch.
	Watch      *watch.CreateRequest
	Deliveries []Delivery

	// violated is the first clause that the step violates, or nil.
	violated *clause
	// sentWith holds the client's variables at the time of sending.
	sentWith []string
}

// Idle returns a step in which a client does nothing, so that a [Phrase] can describe that client in the state s.
func (s *State) Idle(client int) *Step {
	return &Step{Move: Move{Client: client}, Before: s, After: s, Statement: -1, sentWith: s.Clients[client].Vars}
}

// Blank returns the name of the learner's transaction that the step sent, or "".
func (s *Step) Blank() string {
	if s.Statement < 0 {
		return ""
	}
	return s.statement().Blank
}

// statement returns the statement that sent the request. The step must have one.
func (s *Step) statement() *Statement {
	return &s.Before.Task.Clients[s.Move.Client].Program[s.Statement]
}

// scope returns what a rule sees. The variables of a late request are those that it was sent with.
func (s *Step) scope() scope {
	if s.Move.Kind == Arrive {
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
	case (s.Response == nil && s.Watch == nil) || s.Move.Kind == Expire:
		return noOutcome
	case isTxn && !txn.Succeeded:
		return failed
	default:
		return succeeded
	}
}

// Failed reports whether the step ran the else branch of a transaction.
func (s *Step) Failed() bool { return s.outcome() == failed }

// Operations yields what the store has executed, with the responses: the request, or one branch of a transaction.
func (s *Step) Operations() iter.Seq2[kv.Request, kv.Response] {
	requests := []kv.Request{s.Request}
	responses := []kv.Response{s.Response}
	if txn, ok := s.Response.(kv.TxnResponse); ok {
		requests = s.Request.(kv.TxnRequest).Failure
		responses = txn.Responses
		if txn.Succeeded {
			requests = s.Request.(kv.TxnRequest).Success
		}
	}

	return func(yield func(kv.Request, kv.Response) bool) {
		for i, response := range responses {
			if response == nil || !yield(requests[i], response) {
				return
			}
		}
	}
}

// Moves returns what can happen next, by client. It is empty at the end of a schedule.
func (s *State) Moves() (moves []Move) {
	t := s.Task
	for i := range s.Clients {
		allows := func(when *Expr) bool { return when != nil && isTrue(when.eval(scope{vars: s.Clients[i].Vars})) }
		if allows(t.expireWhen) {
			if _, exists := s.lease(i); exists {
				moves = append(moves, Move{Client: i, Kind: Expire})
			}
		}

		if !s.Done(i) {
			moves = append(moves, Move{Client: i})
			// A request can time out only if the program has a TIMEOUT line for it.
			mayTimeOut := s.timeouts < t.Timeouts && s.expects(i, timedOut)
			if mayTimeOut && !t.Clients[i].Program[s.Clients[i].Next].isWatch() {
				moves = append(moves, Move{i, LoseResponse, 0}, Move{i, LoseRequest, 0}, Move{i, Delay, 0})
			}
			if allows(t.crashWhen) {
				moves = append(moves, Move{Client: i, Kind: Crash})
			}
		}

		for j, d := range s.Delayed {
			if d.Client == i {
				moves = append(moves, Move{i, Arrive, j})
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

// Apply makes a move, which must be among [State.Moves], and checks the rules.
func (s *State) Apply(m Move) *Step {
	after := *s
	after.Clients = slices.Clone(s.Clients)
	step := &Step{Move: m, Before: s, After: &after, Statement: -1, sentWith: s.Clients[m.Client].Vars}

	c := &after.Clients[m.Client]
	switch m.Kind {
	case Crash:
		c.Crashed = true
		c.watch = nil
	case Expire:
		id, _ := s.lease(m.Client)
		step.Request = kv.LeaseRevokeRequest{ID: id}
		step.execute()
	case Arrive:
		d := s.Delayed[m.Delayed]
		after.Delayed = slices.Delete(slices.Clone(s.Delayed), m.Delayed, m.Delayed+1)
		step.Statement = d.Statement
		step.Request = d.Request
		step.sentWith = d.vars
		step.execute()
	default:
		step.violated = step.send()
	}

	// A client that can't continue skips to the end of its program, so that the schedule ends.
	if c.Crashed || step.violated != nil {
		c.Next = len(s.Task.Clients[m.Client].Program)
	}
	step.updateCounters()
	// If the client is stuck, rules about its result would mislead.
	if step.violated == nil {
		step.violated = step.firstViolation()
	}
	return step
}

// send sends the client's next request, and runs its program up to the one after. If the client can't continue, send
// returns why.
func (s *Step) send() *clause {
	i := s.Move.Client
	kind := s.Move.Kind
	c := &s.After.Clients[i]
	client := s.Before.Task.Clients[i]
	s.Statement = c.Next
	statement := &client.Program[c.Next]
	c.Next++
	c.Sent++

	if statement.isWatch() {
		s.Err = s.openWatch(statement)
		return s.proceed(s.outcome())
	}

	request, err := statement.request(c.Vars)
	s.Err = err
	if err != nil {
		return stuck(client.Name+" can’t send the request.", err)
	}
	// Choose an ID from which LeaseOwner can tell the client.
	if grant, ok := request.(kv.LeaseGrantRequest); ok && grant.ID == 0 {
		request = kv.LeaseGrantRequest{ID: s.Before.leaseID(i, c.Sent), TTL: grant.TTL}
	}
	s.Request = request

	if kind == Delay {
		s.After.Delayed = append(slices.Clip(s.After.Delayed), DelayedRequest{i, s.Statement, request, c.Vars})
	} else if kind != LoseRequest {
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
func (s *Step) proceed(seen outcome) *clause {
	i := s.Move.Client
	task := s.Before.Task
	c := &s.After.Clients[i]
	client := task.Clients[i]

	if seen == rejected && !s.Before.expects(i, rejected) {
		return stuck("The store rejected "+client.Name+"’s request.", s.Err)
	}
	if err := c.runLocal(client.Program, seen); err != nil {
		return stuck(client.Name+" can’t continue.", err)
	}
	if c.Sent == s.After.limit && !s.After.Done(i) {
		violated := task.overLimit
		violated.rule = stuck(client.Name+" doesn’t finish.", "the limit is "+formatNumber(c.Sent)+" requests").rule
		return &violated
	}
	return nil
}
