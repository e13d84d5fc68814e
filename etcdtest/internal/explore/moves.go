package explore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// apply makes a move other than a wait.
func (r *Run) apply(m *message, o *outcome.Outcome) {
	switch {
	case o == nil:
		r.serve(m, r.machine)
		return
	case o.Class == outcome.Delay:
		r.mayDelay = false
	default:
		r.faultsLeft--
	}

	switch o {
	case outcome.LostResponse, outcome.LateWrite, outcome.LostRequest:
		r.fail(m, o)
	case outcome.StaleRead:
		r.serve(m, r.laggingMember(1+r.chooseVariant(len(r.changes))))
	case outcome.Compacted:
		r.compactBefore(m)
	case outcome.BrokenStream, outcome.CompactedStream:
		r.cutStream(m, o)
	case outcome.HeldMessage:
		r.hold(m)
	case outcome.SlowResponse:
		r.delayResponse(m)
	case outcome.Resumed:
		r.disconnect(m.stream)
	case outcome.Backlog:
		r.deliverBacklog(m)
	case outcome.MissingPrevKV:
		r.deliverWithoutPrevKV(m)
	case outcome.LeaderlessWatch:
		r.cancelStream(m.stream, o.Err)
	case outcome.ExpiredLease:
		r.expire(m.body.(kv.LeaseID), "as if the client had been paused for its TTL")
	case outcome.ExtendedLease:
		r.extendLeases(m)
	case outcome.LostSession:
		r.loseSession(m)
	case outcome.DeletedKey:
		r.deleteKey(m)
	case outcome.ProgramCrash:
		r.crash(m)
	case outcome.ProgramPause:
		r.pause(m)
	default:
		panic("explore: there is no move for the outcome " + o.Name)
	}
}

func without[T comparable](list []T, x T) []T {
	return slices.DeleteFunc(list, func(other T) bool { return other == x })
}

// serve brings a message to its destination, and a response back. member is r.machine, or an earlier state of it.
func (r *Run) serve(m *message, member *machine.Machine) {
	if member != r.machine {
		r.recordHit(m, fmt.Sprintf("%%s reaches a member that lags at revision %d", member.Store().Revision()))
	}

	switch body := m.body.(type) {
	case result:
		r.recordResponse(m)
		r.respond(m, body)
	case touch:
		r.respond(m, result{})
	case watch.CreateRequest:
		r.createWatcher(m, body, member.Store().Revision())
	case watch.Response:
		r.deliver(m, body)
	case resumption:
		r.recordEvent(m, "the watch of "+m.client.name+" resumes")
		r.connect(m.stream)
	default:
		r.serveRequest(m, member)
	}
}

func (r *Run) serveRequest(m *message, member *machine.Machine) {
	if m.isLate {
		r.delayed = without(r.delayed, m)
		r.perform(m, member)
		return
	}

	m.client.repeats[r.repeatKey(m)]++
	response := r.perform(m, member)
	r.recordResponse(m)
	r.respond(m, response)
}

// perform executes the request of m, and returns the response without sending it.
func (r *Run) perform(m *message, member *machine.Machine) result {
	r.recordSent(m)
	request, isStoreRequest := m.body.(kv.Request)
	if !isStoreRequest {
		return r.serveQuery(m.body.(query), member)
	}

	if m.traits.Has(outcome.Streamed) {
		return r.performStreamed(m, member)
	}

	executed := r.execute(member, m.client, request)
	r.recordExecution(m, executed, member != r.machine)
	return newResult(executed)
}

// respond ends a message with what its client gets.
func (r *Run) respond(m *message, result result) {
	r.observe(m, result.content)
	m.results <- result
}

// observe ends a message, and adds it to what its client has seen. content encodes the response, if any.
func (r *Run) observe(m *message, content []byte) {
	r.pending = without(r.pending, m)
	h := &m.client.observed
	h.Word(m.identity.Sum())
	h.Bytes(content)
	h.Word(uint64(r.now()))
}

// fateTitles describes the faults that keep a response from its client, in the format of recordHit.
var fateTitles = map[*outcome.Outcome]string{
	outcome.LostRequest:  "the request of %s is dropped",
	outcome.LostResponse: "the response to %s is dropped",
	outcome.LateWrite:    "the request of %s is delayed in the network",
}

// fail gives a request one of the fates after which its client gets an error.
func (r *Run) fail(m *message, fate *outcome.Outcome) {
	errors := r.errorsFor(fate, m)
	variant := r.chooseVariant(len(errors))
	e := errors[variant]
	if variant > 0 {
		r.trace.LastDeviation = e.Name
	}

	if e.Class != outcome.Refusal { // which the error explains by itself
		r.recordHit(m, fateTitles[fate])
	}
	if fate == outcome.LostResponse {
		r.perform(m, r.machine)
	}
	r.recordError(m, e.Err)

	// Few programs distinguish etcd's timeout errors, so the reduction gives them all the same hash. The search
	// explores what follows the first of them, and what follows the others only if the client then sends a different
	// request.
	if e.Needs.Has(outcome.Patient) {
		r.observe(m, []byte(outcome.Timeout.Name))
	} else {
		r.observe(m, []byte(e.Name))
	}

	if fate == outcome.LateWrite {
		r.makeLate(m, m.untilError(e))
	}
	r.sendError(m, e)
}

// makeLate leaves a write in the network, where a deviation can deliver it. If the bounds allow no lost requests, the
// write also arrives without a deviation, one second after its client continues.
func (r *Run) makeLate(m *message, untilClientContinues time.Duration) {
	m.isLate = true
	m.heldUntil = r.now() + untilClientContinues + time.Second
	r.delayed = append(r.delayed, m)
}

// untilError returns how long the client of m waits for an error.
func (m *message) untilError(e *outcome.Outcome) time.Duration {
	switch {
	case e.Needs.Has(outcome.Deadline):
		return m.beforeDeadline(outcome.MaxOutage) + resolution
	case e.Needs.Has(outcome.Patient):
		return outcome.RequestTimeout
	}
	return 0
}

// sendError lets the client of m get an error, after the time that this takes.
func (r *Run) sendError(m *message, e *outcome.Outcome) {
	r.outlast(m.untilError(e))
	switch {
	case e == outcome.OwnDeadline: // nothing is sent, so the client waits until its context ends
	case e.Needs.Has(outcome.Patient):
		r.mayDelay = false // the wait for etcd's timeout counts as the schedule's one delay
		time.AfterFunc(m.untilError(e), func() { m.results <- result{err: e.Err} })
	case m.traits.Has(outcome.Unrepeated):
		m.results <- result{err: e.Err}
	case e.Class == outcome.Refusal:
		// clientv3 would retry this request. Simulate a refusal that outlasts all its attempts, by returning an error
		// of a type that clientv3 does not retry.
		m.results <- result{err: rpctypes.Error(e.Err)}
	default:
		r.trace.HasRetried = true
		m.results <- result{err: e.Err}
	}
}

// laggingMember returns the state before the last few changes.
func (r *Run) laggingMember(lag int) *machine.Machine {
	member := machine.New(machine.DefaultConfig(1))
	for _, request := range r.changes[:len(r.changes)-lag] {
		_, _ = member.Apply(0, request) // with the same result as before
	}
	return member
}

// hold delays m for a while.
func (r *Run) hold(m *message) {
	length := m.beforeDeadline(r.config.Bounds.Delay)
	r.holdUntil(m, r.now()+length)
	r.recordHit(m, fmt.Sprintf("a message of %%s is held back for up to %v", length))
}

// delayResponse executes a request, and holds back its response. By default, all other messages come first.
func (r *Run) delayResponse(m *message) {
	response := r.perform(m, r.machine)
	r.recordWithheld(m)

	m.heldUntil = r.now() + m.beforeDeadline(r.config.Bounds.Delay)
	m.releasableFrom = 0 // at any time: even without a delay, other messages can overtake the response
	m.body = response
	m.traits = 0 // no further fault applies
	m.identity.Bytes(response.content)
	r.pending = append(without(r.pending, m), m)
}

// operator is the client of the requests that faults make.
var operator = &client{isOperator: true}

// compactBefore compacts the store and then serves m. If m stands for watch events or an idle stream, it disconnects
// the stream instead, which then has to resume after the compaction.
func (r *Run) compactBefore(m *message) {
	r.compactAll(m)
	if m.traits.Has(outcome.Events) || m.body == nil {
		r.disconnect(m.stream)
	} else {
		r.serve(m, r.machine)
	}
}

// compactAll advances the store by two revisions, and compacts it up to the last.
func (r *Run) compactAll(m *message) {
	if !r.watchesNeighbour { // a watch on the neighbour's key would notice revisions without events
		r.execute(r.machine, operator, outcome.PassRevision)
		r.execute(r.machine, operator, outcome.PassRevision)
	}
	r.compact(m, r.machine.Store().Revision())
}

func (r *Run) compact(m *message, revision kv.Revision) {
	r.execute(r.machine, operator, kv.CompactRequest{Revision: revision})
	title := fmt.Sprint("another program compacts the store up to revision ", revision)
	r.recordFault(&message{client: m.client}, title)
}

// expire revokes a lease without telling its owner. cause is "" if its TTL is over.
func (r *Run) expire(id kv.LeaseID, cause string) {
	executed := r.execute(r.machine, r.leases[id].owner, kv.LeaseRevokeRequest{ID: id})
	r.record(steps.Expired{Lease: id, Events: executed.events, IsFault: cause != "", Cause: cause})
}

// extendLeases does what a new leader does, which can't know when the leases were last renewed.
func (r *Run) extendLeases(m *message) {
	r.machine.Demote()
	r.machine.Promote(r.now(), time.Second)
	r.observe(m, []byte("election"))
	r.recordFault(m, "a new leader gives all leases their full TTL again")
}

// loseSession drops the responses to the renewals of a lease, until its client has given it up.
func (r *Run) loseSession(m *message) {
	id := m.body.(kv.LeaseID)
	length := r.machine.Leases().TTL(id).Duration() + time.Second
	r.leases[id].silentUntil = r.outlast(length)
	r.observe(m, fmt.Append(nil, id))
	r.recordFault(m, fmt.Sprintf("for %v, %s gets no response when it renews its lease", length, m.client.name))
}

func (r *Run) deleteKey(m *message) {
	m.body = kv.Delete(string(m.body.(leasedKey)))
	m.origin.Client = steps.Operator
	r.perform(m, r.machine)
	r.recordResponse(m)
}

// beyondLeases returns a time within which all leases expire unless they are renewed, except for very long ones.
func (r *Run) beyondLeases() time.Duration {
	longest := 5 * time.Second // for a program that has a timeout of its own instead
	for _, ttl := range r.machine.Leases().All() {
		if ttl.Duration() <= outcome.MaxTTL {
			longest = max(longest, ttl.Duration())
		}
	}
	return longest + time.Second
}

// crash kills the process of m. A write is lost, takes effect, or arrives later. The restart comes at once, or
// after the end of the leases.
func (r *Run) crash(m *message) {
	fate := outcome.LostRequest
	if m.traits.Has(outcome.Write) {
		fate = []*outcome.Outcome{outcome.LostRequest, outcome.LostResponse, outcome.LateWrite}[r.chooseVariant(3)]
	}
	downtime := []time.Duration{0, r.beyondLeases()}[r.chooseVariant(2)]

	r.recordFault(m, fmt.Sprintf("the process of %s crashes and is down for %v", m.client.name, downtime))
	if fate == outcome.LostResponse {
		r.perform(m, r.machine)
		r.recordError(m, context.Canceled)
	}
	if fate == outcome.LateWrite && r.couldHave(outcome.LateWrite) {
		r.recordError(m, context.Canceled)
		r.makeLate(m, downtime)
	}

	r.observe(m, fmt.Append(nil, "crash", downtime))
	r.outlast(downtime)
	m.client.process.Crash(context.Background(), downtime)
}

// pause suspends the goroutine that has sent m. The run can't know which lease that goroutine relies on, so there is a
// variant of the move for each lease, in which that lease expires.
func (r *Run) pause(m *message) {
	isReliable := func(id kv.LeaseID) bool { return r.leases[id].owner.isReliable }
	leases := slices.DeleteFunc(r.machine.Leases().List(), isReliable)
	chosen := r.chooseVariant(len(leases))
	length := r.beyondLeases()

	r.holdUntil(m, r.outlast(length))
	m.traits = 0 // no further fault applies
	r.recordFault(m, fmt.Sprintf("a goroutine is suspended for up to %v before it %s", length, m.body))
	if len(leases) > 0 {
		r.expire(leases[chosen], "during the pause")
	}
}
