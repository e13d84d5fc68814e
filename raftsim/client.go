package raftsim

import (
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/deep"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// ErrConnectionRefused is returned to a client whose request arrives at a member that is down.
var ErrConnectionRefused = errors.New("connection refused")

// client is the runtime state of a simulated client: its workload, current operation, connections and watch.
type client struct {
	// index is the client's position in Config.Clients, and name its name there.
	index int
	name  string

	// workload generates the client's requests. It is nil if the client has none, or once the workload has finished.
	workload Workload
	source   turnSource
	// needsCopies is set unless the workload is one of ours. Those never change a request or a response, and copying
	// would slow their runs down by a tenth.
	needsCopies bool
	// lastResult is the outcome of the workload's last request, kept for the next call of Workload.Next.
	lastResult *LastResult
	// nextRequest holds a request from the workload until the delay that the workload asked for has elapsed.
	nextRequest kv.Request
	// turnScheduled is set while the event queue holds a wake-up for the client to send its next workload request.
	turnScheduled bool
	// lockHold is the index in record.Log.LockHolds of the lock that the client believes it holds, or −1 if none.
	lockHold int

	// op is the index in the run's history of the client's operation in progress, or −1 if the client is idle.
	op int
	// target selects the member to which the client sends its current request.
	target action.Target
	// caller is the sender of the current request, or nil if that is anonymous.
	caller *auth.Caller
	// isManual is set if the current operation comes from an Invoke action. arrived is set once its request has
	// reached the member.
	isManual, arrived bool
	// timer expires when the request in flight times out.
	timer timer
	// lastOp is the history index of the last finished operation, or −1 if there is none.
	lastOp int
	// backingOff is set while the client waits to retry a failed request, so that no request is in flight.
	backingOff bool
	// responseFault is an injected drop or delay that waits for the member to send the current request's response.
	responseFault pendingResponseFault
	// manual is the Invoke action that started the current operation, if isManual is set.
	manual action.Invoke
	// queued holds the Invoke actions that wait until the client is neither busy with an operation nor paused.
	queued []action.Invoke

	// endpoint is the member to which requests for AnyMember go.
	endpoint raft.ID
	// connections holds the client's connection to each member, indexed by member ID minus one.
	connections []connection
	// choices counts the client's random draws, such as latencies. The count seeds the next draw.
	choices uint64
	pause   clientPause
	watcher watcher
}

// connection links a client to a member. Like TCP, it preserves the order of messages in each direction.
type connection struct {
	// lastRequestArrival and lastReplyArrival are the arrival times of the last message in each direction.
	lastRequestArrival, lastReplyArrival unit.Time
}

const (
	// maxQueuedRequests limits the Invoke actions that wait for one busy or paused client. Further ones are skipped.
	maxQueuedRequests = 100
	// minBackoff and maxBackoff bound a client's exponential backoff after a failed request.
	minBackoff = 10 * unit.Millisecond
	maxBackoff = 500 * unit.Millisecond
)

// backoff returns a client's delay before a retry: minBackoff doubled for each earlier failure, up to maxBackoff.
func backoff(failures int) unit.Time {
	return min(minBackoff<<min(failures, 10), maxBackoff) // the inner limit prevents an overflow
}

// reply is a member's result for a client request: a response or a definite error.
type reply struct {
	response kv.Response
	err      error
}

// finishReads executes the long reads that a member has deferred. For a reply that happens when it arrives, so that
// the checkers notice if the member's later steps affect it.
func finishReads(response kv.Response, err error) (kv.Response, error) {
	if err != nil {
		return nil, err
	}
	return mvcc.Finisher{}.Finish(response)
}

// newClient returns the initial state of Config.Clients[i], and schedules its first request or watch.
func (w *World) newClient(i int) client {
	config := &w.config.Clients[i]
	c := client{
		index: i, name: config.Name, op: -1, lastOp: -1, lockHold: -1, timer: stoppedTimer,
		source: turnSource{rng: w.rng},
	}
	if config.Manual {
		return c
	}

	c.endpoint = raft.ID(1 + w.rng.Choose(c.nextKey(random.Endpoint), uint64(w.config.Members)))
	if config.Watch != nil {
		c.watcher = watcher{watch: config.Watch, target: config.Endpoint, next: config.Watch.Start}
		w.scheduleWatchOpen(&c, w.thinkTime(&c))
		return c
	}

	c.workload = config.Workload.Clone()
	c.needsCopies = deep.PackageOf(c.workload) != deep.PackageOf(w)+"/workload"
	w.scheduleTurn(&c, 0)
	return c
}

func (c *client) clone() client {
	d := *c
	if c.workload != nil {
		d.workload = c.workload.Clone()
	}
	d.queued = slices.Clone(c.queued)
	d.connections = slices.Clone(c.connections)
	d.pause.postponed = slices.Clone(c.pause.postponed)
	return d
}

// nextKey returns a unique random.Key for the client's next random draw, such as a latency or a think time.
func (c *client) nextKey(purpose random.Purpose) random.Key {
	c.choices++
	return random.Key{Purpose: purpose, From: uint16(c.index), To: uint16(c.index >> 16), Ordinal: c.choices}
}

// thinkTime draws the client's next pause from Client.Think.
func (w *World) thinkTime(c *client) unit.Time {
	return w.rng.Duration(c.nextKey(random.ThinkTime), w.config.Clients[c.index].Think)
}

// connection returns the client's connection to member, creating it on first use.
func (c *client) connection(member raft.ID) *connection {
	for len(c.connections) < int(member) {
		c.connections = append(c.connections, connection{})
	}
	return &c.connections[member-1]
}

// sendToMember schedules the arrival of c's message x at member, after a random latency but in FIFO order.
func (w *World) sendToMember(c *client, member raft.ID, x scheduledEvent) {
	at := &c.connection(member).lastRequestArrival
	latency := w.rng.Duration(c.nextKey(random.RequestLatency), w.config.Network.Latency.Range)
	*at = max(*at, w.now+latency)

	x.client = c.index
	x.member = member
	x.sent = w.now
	w.queue.add(*at, x)
}

// sendToClient schedules the arrival of member's message x at x.client, after a random latency but in FIFO order.
func (w *World) sendToClient(member raft.ID, x scheduledEvent) {
	c := &w.clients[x.client]
	at := &c.connection(member).lastReplyArrival
	latency := w.rng.Duration(c.nextKey(random.ResponseLatency), w.config.Network.Latency.Range)
	departure := w.departure(w.host(member))
	*at = max(*at, departure+latency)

	x.from = member
	x.sent = w.now
	if x.kind == doWatchResponse {
		x.sent = departure // the watches of a real client's stream are merged by this time, one latency later
	}
	w.queue.add(*at, x)
}

// clientNamed returns the client with a name, or nil if there is none.
func (w *World) clientNamed(name string) *client {
	if i, ok := w.clientIndexes[name]; ok {
		return &w.clients[i]
	}
	return nil
}

// memberFor resolves target t to the member that gets client c's next request. If t selects no member, for example
// because there is no leader, memberFor returns the first member that is up.
func (w *World) memberFor(c *client, t action.Target) raft.ID {
	if t == action.AnyMember {
		return c.endpoint
	}
	if h := w.resolveTarget(t); h != nil {
		return h.id
	}

	for i := range w.hosts {
		if w.hosts[i].replica != nil {
			return w.hosts[i].id
		}
	}

	// All members are down, so it does not matter which one refuses the connection.
	return 1
}

// invoke records a new operation of client c in the history, and sends its request to target. fromAction is true if
// the request comes from an action.Invoke instead of the client's workload.
func (w *World) invoke(c *client, target action.Target, caller auth.Caller, request kv.Request, fromAction bool) {
	c.op = w.record.BeginOp(c.index, c.name, request, w.now)
	c.target = target
	c.caller = callerOrNil(caller)
	c.isManual = fromAction
	w.sendRequest(c, trace.OpInvoked)
}

// callerOrNil returns nil for an anonymous caller, so that most requests need no memory for theirs.
func callerOrNil(caller auth.Caller) *auth.Caller {
	if caller.Credential == auth.Anonymous {
		return nil
	}
	return new(caller)
}

// sendRequest sends client c's current request and starts its timeout. kind is trace.OpInvoked or trace.OpRetried.
func (w *World) sendRequest(c *client, kind trace.Kind) {
	op := w.record.Op(c.op)
	e := trace.Event{
		Kind: kind, Client: op.Name, Op: c.op, Request: op.Request, Caller: c.caller, Cause: op.Cause, Err: op.Err,
	}

	op.Member = w.memberFor(c, c.target)
	// The event keeps why the previous attempt failed.
	op.Cause = trace.NoCause
	op.Err = nil
	e.Member = op.Member
	w.record.SetOp(c.op, op)
	w.emit(e)

	current := newAttempt(c.op, op.Retries)
	w.sendToMember(c, op.Member, scheduledEvent{kind: doRequest, number: uint64(current), caller: c.caller})
	w.setTimer(&c.timer, w.now+w.config.Clients[c.index].Timeout, scheduledEvent{kind: doTimeout, client: c.index})
}

// handleClientEvent handles x, a message to a client or one of its timers. If the client is paused, x is postponed.
func (w *World) handleClientEvent(x scheduledEvent) {
	c := &w.clients[x.client]
	if c.isPaused() && x.kind != doResume {
		c.postpone(x)
		return
	}

	switch x.kind {
	case doTurn:
		w.runTurn(c)
	case doReply:
		w.receiveReply(c, x)
	case doConnectionLost:
		if w.isAwaiting(x.client, attempt(x.number)) {
			w.endWithoutResponse(c, trace.CauseConnection)
		}
	case doTimeout:
		c.timer = stoppedTimer
		w.endWithoutResponse(c, trace.CauseTimeout)
	case doRetry:
		c.backingOff = false
		w.sendRequest(c, trace.OpRetried)
	case doResume:
		w.resumeClient(c)
	default:
		w.handleWatcherEvent(c, x)
	}
}

// deliverRequest passes the client request x to x.member, or replies ErrConnectionRefused if that member is down.
func (w *World) deliverRequest(x scheduledEvent) {
	a := attempt(x.number)
	h := w.host(x.member)
	op := w.record.Op(a.opIndex())
	// From now on, a crash of the member breaks the connection, even if the request is only postponed.
	if h.replica != nil && w.isAwaiting(x.client, a) {
		w.clients[x.client].arrived = true
	}
	if h.postponeIfSuspended(x) {
		return
	}

	e := trace.Event{
		Kind: trace.OpArrived, Member: x.member, Client: op.Name, Op: a.opIndex(), Request: op.Request, Sent: x.sent,
	}
	if h.replica == nil {
		e.Cause = trace.CauseDown
		w.emit(e)
		w.sendReply(x.member, replica.Reply{Ticket: a.ticket(), Err: ErrConnectionRefused})
		return
	}

	w.emit(e)
	w.expectResponse(h, a)

	timeout := time.Duration(w.config.Clients[x.client].Timeout)
	in := replica.Request{Ticket: a.ticket(), Request: op.Request, Timeout: timeout}
	if x.caller != nil {
		in.Caller = *x.caller
	}
	if read, ok := in.Request.(kv.RangeRequest); ok && !w.config.Rules.Host.ConfirmsReads() {
		read.Serializable = true
		in.Request = read
	}
	w.stepMember(h, in)
}

// isAwaiting reports whether the client still waits for request attempt a, having neither given up nor retried.
func (w *World) isAwaiting(client int, a attempt) bool {
	return w.clients[client].op == a.opIndex() && w.record.Op(a.opIndex()).Retries == a.retries()
}

// currentAttempt identifies the latest try of c's operation in progress.
func (w *World) currentAttempt(c *client) attempt { return newAttempt(c.op, w.record.Op(c.op).Retries) }

// sendReply sends member's reply r to the client, the simulated operator or the probe that r.Ticket identifies.
func (w *World) sendReply(member raft.ID, r replica.Reply) {
	if r.Ticket >= probeTicket {
		w.settle.handleProbeReply(w.host(member), r)
		return
	}
	if r.Ticket >= operatorTicket {
		w.handleOperatorReply(r.Ticket, r.Err)
		return
	}

	// A client's ticket is its attempt plus one, because ticket 0 means none.
	a := attempt(r.Ticket - 1)
	w.checkResponse(a, r.Err)
	x := scheduledEvent{
		kind:        doReply,
		client:      w.record.Op(a.opIndex()).Client,
		incarnation: w.host(member).incarnation,
		number:      uint64(a),
		reply:       &reply{r.Response, r.Err},
	}

	w.sendToClient(member, x)
	w.applyResponseFault(&w.clients[x.client], a)
}

// breakConnections reports a lost connection to each client whose request was pending at the stopped member id.
func (w *World) breakConnections(id raft.ID) {
	for i := range w.clients {
		c := &w.clients[i]
		// Skip idle clients, and those whose request has yet to reach the member.
		if c.op >= 0 && c.arrived && w.record.Op(c.op).Member == id {
			w.sendToClient(id, w.connectionLost(c))
		}
	}
}

// connectionLost returns the event that tells c that its request in flight will get no response.
func (w *World) connectionLost(c *client) scheduledEvent {
	return scheduledEvent{kind: doConnectionLost, client: c.index, number: uint64(w.currentAttempt(c))}
}

// receiveReply delivers the member's reply in event x to client c, unless that client has given up or retried.
func (w *World) receiveReply(c *client, x scheduledEvent) {
	if !w.isAwaiting(x.client, attempt(x.number)) {
		return
	}

	op := w.record.Op(c.op)
	e := trace.Event{
		Kind: trace.OpCompleted, Member: x.from, Client: op.Name, Op: c.op, Request: op.Request, Sent: x.sent,
	}

	op.Outcome = linearize.Completed
	op.Response, op.Err = finishReads(x.reply.response, x.reply.err)
	op.Incarnation = uint64(x.incarnation)
	if op.Err != nil {
		e.Kind = trace.OpRefused
		op.Outcome = linearize.Refused
	}

	op.Stale = w.isStaleRead(&op)

	e.Response = op.Response
	e.Err = op.Err
	e.Stale = op.Stale
	// A manual request comes from an Invoke action, which says how to print the response and what to send next.
	if c.isManual {
		e.Manual = true
		e.Ranged = c.manual.Ranged
		e.JSON = c.manual.JSON
		e.FailedCompares = w.failedCompares(op.Request, op.Response)
		w.queueFollowUps(c, op)
	}

	w.endAttempt(c, op, e)
}

// queueFollowUps makes client c next send the requests that op's response calls for, such as one disarm request for
// each listed alarm. See action.Invoke.FollowUps.
func (w *World) queueFollowUps(c *client, op record.Op) {
	for i, request := range c.manual.FollowUps(op.Response) {
		next := action.Invoke{Client: op.Name, Member: c.target, Request: request, Caller: c.manual.Caller}
		c.queued = slices.Insert(c.queued, i, next)
	}
}

// endWithoutResponse ends the current attempt of c's operation with an unknown outcome, such as a timeout.
func (w *World) endWithoutResponse(c *client, cause trace.Cause) {
	op := w.record.Op(c.op)
	op.Outcome = linearize.Unknown
	op.Cause = cause
	op.Err = nil

	w.endAttempt(c, op, trace.Event{
		Kind: trace.OpUnknown, Member: op.Member, Client: op.Name, Op: c.op, Request: op.Request, Cause: cause,
	})
}

// endAttempt finishes one try of op, the operation of c, whose outcome is already set. It either schedules a retry, or
// records op in the history, emits endEvent, and lets the client send its next request.
func (w *World) endAttempt(c *client, op record.Op, endEvent trace.Event) {
	c.timer.deadline = never
	c.arrived = false
	w.chooseEndpoint(c, op)
	if op.Outcome == linearize.Unknown || (op.Err != nil && isTransient(op.Err)) {
		w.settle.repeatProbe(w, op.Member)
	}
	if w.mayRetry(op) {
		w.retryLater(c, op)
		return
	}

	w.record.EndOp(c.op, &op, w.now)
	w.emit(endEvent)

	c.lastOp = c.op
	c.op = -1
	// A workload sees only the results of its own requests, not those of Invoke actions.
	if !c.isManual {
		c.lastResult = &LastResult{op.Request, op.Called, op.Response, op.Err}
		if c.needsCopies {
			c.lastResult.Request, c.lastResult.Response = deep.Copy(op.Request), deep.Copy(op.Response)
		}
	}
	if c.watcher.resyncing {
		// This was the read with which the client recovers from a compacted watch.
		w.finishResync(c, &op)
	}

	if !w.invokeQueued(c) && c.workload != nil {
		minPause := unit.Time(0)
		if op.Outcome != linearize.Completed {
			minPause = minBackoff
		}
		w.scheduleTurn(c, minPause)
	}
}

// invokeQueued sends the oldest action.Invoke request that was queued while client c was busy or paused. It returns
// false if none is queued.
func (w *World) invokeQueued(c *client) bool {
	if len(c.queued) == 0 {
		return false
	}

	next := c.queued[0]
	c.queued = c.queued[1:]
	c.manual = next
	w.invoke(c, next.Member, next.Caller, next.Request, true)
	return true
}

// mayRetry reports whether op's client retries it: retries remain, the failure is transient, and resending is safe.
func (w *World) mayRetry(op record.Op) bool {
	return op.Retries < w.config.Clients[op.Client].Retries &&
		(op.Outcome == linearize.Unknown || isTransient(op.Err)) &&
		w.config.Rules.Client.MayRetry(op.Request, op.Outcome)
}

// isTransient reports whether a retry may avoid err. An error from the store itself is final.
func isTransient(err error) bool {
	_, notLeader := errors.AsType[*replica.NotLeaderError](err)
	return notLeader || slices.ContainsFunc(transientErrors, func(cause error) bool { return errors.Is(err, cause) })
}

var transientErrors = []error{
	ErrConnectionRefused, kv.ErrNoLeader, kv.ErrLeaderChanged, kv.ErrTimeout, kv.ErrDeadlineExceeded,
	replica.ErrTransferring, replica.ErrTooManyRequests,
}

// retryLater schedules a retry of op, the operation of c, with exponential backoff.
func (w *World) retryLater(c *client, op record.Op) {
	c.backingOff = true
	op.Retries++
	// An operation in progress counts as unknown, even if its last attempt was refused.
	op.Outcome = linearize.Unknown
	w.record.SetOp(c.op, op)
	w.queue.add(w.now+backoff(op.Retries-1), scheduledEvent{kind: doRetry, client: op.Client})
}

// chooseEndpoint makes client c fail over if op failed and was addressed to AnyMember: to the leader if op.Err names
// one, and otherwise to the next member.
func (w *World) chooseEndpoint(c *client, op record.Op) {
	if c.target != action.AnyMember || op.Outcome == linearize.Completed {
		return
	}
	if refusal, ok := errors.AsType[*replica.NotLeaderError](op.Err); ok && refusal.Leader != 0 {
		c.endpoint = refusal.Leader
	} else {
		c.endpoint = w.nextEndpoint(c.endpoint)
	}
}

// nextEndpoint returns the member ID after id, wrapping around to 1, for round-robin failover.
func (w *World) nextEndpoint(id raft.ID) raft.ID { return id%raft.ID(len(w.hosts)) + 1 }

// failedCompares returns the comparisons that made a transaction fail, or nil if response is not a failed
// transaction.
func (w *World) failedCompares(request kv.Request, response kv.Response) []kv.Finding {
	txn, isTxn := request.(kv.TxnRequest)
	result, ok := response.(kv.TxnResponse)
	if !isTxn || !ok || result.Succeeded {
		return nil
	}
	return trace.FailedCompares(w.CommittedStore(), txn, result)
}

// attempt identifies one try of a client operation: the low 32 bits are the operation's index in the history, the
// high 32 bits the number of earlier tries. The request ID that replicas see (ticket) is attempt+1, because 0 means
// none.
type attempt uint64

// newAttempt identifies one try of the client operation at history index op, after the given number of retries.
func newAttempt(op, retries int) attempt { return attempt(uint64(retries)<<32 | uint64(op)) }

// opIndex returns the history index of the client operation that this attempt belongs to.
func (a attempt) opIndex() int { return int(uint32(a)) }

// retries returns how many times the client had sent the same request before this attempt.
func (a attempt) retries() int { return int(a >> 32) }

// ticket returns the nonzero request ID with which a replica tags its reply to this attempt.
func (a attempt) ticket() uint64 { return uint64(a) + 1 }

// OpOfTicket returns the history index of the operation that a log entry's ticket (replica.Request.Ticket) belongs to,
// or −1 if no client sent the request.
func OpOfTicket(ticket uint64) int {
	if ticket == 0 || ticket >= operatorTicket {
		return -1
	}
	return attempt(ticket - 1).opIndex()
}
