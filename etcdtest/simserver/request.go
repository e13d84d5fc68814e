package simserver

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/frontend"
)

// requestTimeout returns the time after which a request without a response fails. It adds the longest round trip to
// etcd's own timeout, so that the error of a member that has waited for a leader arrives first.
func requestTimeout(c *raftsim.Config) unit.Time {
	etcdTimeout := 5*unit.Second + 2*c.Timing.Election.Min
	return min(etcdTimeout+2*c.Network.Latency.Max+unit.Microsecond, unit.MaxDuration)
}

// errConnectionLost is returned for a request whose member stops before it responds.
var errConnectionLost = status.Error(codes.Unavailable, "connection error: the member stopped")

// connectionError returns what a client sees when the simulator breaks its connection.
func connectionError(cause trace.Cause) error {
	return status.Error(codes.Unavailable, "connection error: "+cause.Describe("the member"))
}

// Do implements backend.Backend, with etcd's errors and their timing. After a connection error or a timeout, the
// request may or may not have taken effect.
func (m *Member) Do(ctx context.Context, request kv.Request) (response kv.Response, err error) {
	request = m.cluster.passwords.Conceal(request)
	from, mustRecord := m.origin(ctx)
	var recorded *steps.Call
	if _, isAboutUsers := request.(kv.AuthRequest); !mustRecord && !isAboutUsers {
		recorded = m.cluster.recorder.Find(from, request)
	} else if mustRecord && !isHealthCheck(request) {
		recorded = m.cluster.recorder.Begin(from, request)
		defer func() { recorded.End(response, err) }()
	}

	if from.Client == Reliable {
		return m.cluster.doReliably(ctx, request, recorded)
	}
	response, err = m.do(ctx, request, recorded)
	if err != nil {
		m.cluster.noteError(request, err)
	}
	return response, err
}

// do is Do without concealing passwords and counting errors. recorded may be nil.
func (m *Member) do(ctx context.Context, request kv.Request, recorded *steps.Call) (kv.Response, error) {
	if err := kv.Validate(request); err != nil {
		return nil, err
	}

	c := m.cluster
	caller := frontend.Caller(ctx)
	if caller.Credential == auth.Invalid && new(m.Status().Auth).Enabled() {
		return nil, auth.ErrInvalidToken // etcd needs no quorum for that
	}

	call := &pendingCall{ctx: ctx, member: m, caller: caller, request: request, route: routeOf(request)}
	// A replica serves a serializable range without a quorum too, so that goes through the simulation.
	if _, isRange := request.(kv.RangeRequest); call.route == routeLocal && !isRange {
		return m.readLocally(ctx, caller, request)
	}

	call.client, call.label = identifyClient(ctx)
	call.recorded = recorded
	call.reply = make(chan callResult, 1)
	call.content = string(auth.AppendRequest(nil, caller, request))
	c.submit(input{member: m.id, client: call.client, label: call.label, content: call.content, schedule: call.begin})

	timeout := time.NewTimer(time.Duration(c.requestTimeout))
	defer timeout.Stop()
	for {
		select {
		case r := <-call.reply:
			c.sleep(ctx, time.Duration(r.delay))
			return r.response, r.err
		case <-timeout.C:
			// The outcome still arrives on call.reply.
			c.submit(input{member: m.id, client: call.client, schedule: func(unit.Time) { call.expire() }})
		case <-ctx.Done():
			c.Locked(func() { call.stopWaiting() })
			return nil, ctx.Err()
		case <-c.closing:
			return nil, server.ErrStopped
		}
	}
}

// readLocally serves a request that needs no quorum in etcd, but would in a replica. It stays out of the history.
func (m *Member) readLocally(ctx context.Context, caller auth.Caller, request kv.Request) (kv.Response, error) {
	state, err := m.State(ctx)
	if err == nil {
		err = state.Authorize(caller, request)
	}
	if err != nil {
		return nil, err
	}
	return state.Apply(0, request)
}

// pendingCall is a request in flight. It turns the simulator's events for that request into an outcome. Its methods
// need Cluster.mu.
type pendingCall struct {
	ctx           context.Context // that of the request
	member        *Member
	client, label string
	caller        auth.Caller
	request       kv.Request
	recorded      *steps.Call
	// content is an encoding of the caller and the request.
	content string
	route   route
	began   unit.Time
	// delayed is set if the request has waited for a leader or was aborted, so that the simulator won't time it out in
	// time. expired is set once its time is up, and done once it has an outcome.
	delayed, expired, done bool
	// isHeld is set while a fault keeps the request from the simulation. fault, unless it is nil, hits it there.
	isHeld bool
	fault  *action.RequestFault
	reply  chan callResult
}

// callResult is the result of a request. delay is the part of its way to the client that has not been simulated.
type callResult struct {
	response kv.Response
	err      error
	delay    unit.Time
}

// begin takes on a new request.
func (c *pendingCall) begin(at unit.Time) {
	// After a pause, a request can arrive together with its cancellation. Whether it gets this far depends on a race in
	// gRPC, so it must leave no trace: it takes no lease ID, does not count as traffic, and meets no fault.
	if c.ctx.Err() != nil {
		return
	}

	last := &c.member.cluster.lastLeaseID
	// An ID of 0 asks the cluster to choose one.
	if grant, ok := c.request.(kv.LeaseGrantRequest); ok && grant.ID == 0 {
		*last += 2 // it stays odd
		c.request = kv.LeaseGrantRequest{ID: *last, TTL: grant.TTL}
	} else if ok && grant.ID>>32 == *last>>32 { // the counter could reach the client's own ID
		*last = max(*last, grant.ID|1)
	}

	c.began = at
	c.isHeld = c.member.hold(c.ctx, Call{c.count(at), c.client, c.request}, c.release)
	if !c.isHeld {
		c.send(at)
	}
}

// count adds the request to the traffic. It returns its kind, or 0 if it is not from the program under test.
func (c *pendingCall) count(at unit.Time) CallKind {
	if c.client == Reliable || isHealthCheck(c.request) {
		return 0
	}

	a := &c.member.cluster.activity
	a.traffic.Calls++
	isRepeated := a.noteRepetition(at, c.client, c.content, c.request)
	_, isKeepAlive := c.request.(kv.LeaseKeepAliveRequest)
	isRead := kv.ReadOnly(c.request)
	if isKeepAlive || (isRead && isRepeated) {
		return Routine
	}

	a.traffic.Work++
	if isRead {
		return Read
	}
	return Write
}

// release sends a request that was held.
func (c *pendingCall) release(at unit.Time, fault CallFault) {
	c.isHeld = false
	c.fault = fault.Network
	switch {
	case fault.Refusal != nil:
		c.fail(fault.Refusal)
	case c.member.leader == 0:
		c.send(at)
	default:
		c.invoke(at) // the request is on its way, so its client can't take it back
	}
}

// send hands the request to the simulation. A request with an effect waits here while there is no leader, and not in
// the replica, because etcd drops it if the client gives up in the meantime.
func (c *pendingCall) send(at unit.Time) {
	m := c.member
	hasEffect := c.route == routeLog || c.route == routeLease
	mustWait := m.up && m.leader == 0 && m.cluster.config.Options.Forward

	switch {
	case c.ctx.Err() != nil: // the client has given up in the meantime
	case hasEffect && mustWait:
		m.waiting = append(m.waiting, c)
		c.delayed = true
	default:
		c.invoke(at)
	}
}

// invoke starts the request in the simulation.
func (c *pendingCall) invoke(at unit.Time) {
	m := c.member
	caller := m.cluster.simulatedCaller(c.caller)
	slot, err := m.cluster.startInSlot(c.client, at, c, func(name string) action.Action {
		return action.Invoke{Client: name, Member: action.Target(m.id), Request: c.request, Caller: caller}
	})
	if err == nil && c.fault != nil {
		fault := *c.fault // other clusters may share it
		fault.Client = slot
		err = m.cluster.world.Schedule(action.Scheduled{At: at, Action: fault})
		c.fault = nil
	}
	if err != nil {
		c.fail(err)
	}
}

// resumeRequests continues with the requests that have waited for a new leader.
func (m *Member) resumeRequests() {
	if m.firstRead != nil {
		// As in etcd, only the oldest linearizable read fails. Those behind it are sent again.
		m.firstRead.finish(callResult{err: kv.ErrLeaderChanged, delay: m.cluster.config.Network.Latency.Min})
	}

	list := m.waiting
	m.waiting = nil
	for _, call := range list {
		call.send(m.cluster.world.Now() + 1)
	}
}

// stopWaiting removes the request from those that wait for a leader, and reports whether it was one of them.
func (c *pendingCall) stopWaiting() bool {
	i := slices.Index(c.member.waiting, c)
	if i >= 0 {
		c.member.waiting = slices.Delete(c.member.waiting, i, i+1)
	}
	return i >= 0
}

// expire times out a delayed request. Any other is left to the simulator, where its response may wait for a paused
// client.
func (c *pendingCall) expire() {
	c.expired = true
	if c.stopWaiting() && c.route == routeLog {
		c.member.failedProposals++
		c.fail(kv.ErrDeadlineExceeded) // it was never proposed, and clientv3 sends it again
	} else if c.delayed || c.isHeld {
		c.timeOut()
	}
}

// timeOut ends the request with the error that etcd has for its situation.
func (c *pendingCall) timeOut() {
	m := c.member
	err := kv.ErrTimeout
	switch {
	case c.done || !m.up:
	case c.route == routeLease && m.leader == 0:
		err = kv.ErrNoLeader
	case c.route == routeLog:
		m.failedProposals++
		switch waited := m.cluster.world.Now() - c.began; {
		case c.began < m.electedAt && m.electedAt < c.began+2*m.cluster.config.Timing.Election.Min:
			// This member became the leader soon after the request began, so the previous leader has probably lost it.
			err = rpctypes.ErrGRPCTimeoutDueToLeaderFail
		case m.leader == m.id && !m.view().HasQuorum(waited),
			m.leader != 0 && !m.isConnected(m.leader, waited):
			err = rpctypes.ErrGRPCTimeoutDueToConnectionLost
		}
	}
	c.fail(err)
}

// handleEvent follows the request through the simulation. It reports whether the request is still there.
func (c *pendingCall) handleEvent(e *trace.Event) bool {
	switch e.Kind {
	case trace.OpInvoked:
		return true
	case trace.OpArrived:
		c.arrive()
		return true
	case trace.OpCompleted:
		c.finish(callResult{response: e.Response})
	case trace.OpRefused:
		c.refuse(e.Err)
	case trace.OpUnknown:
		if e.Cause == trace.CauseTimeout {
			c.timeOut()
		} else {
			c.fail(connectionError(e.Cause))
		}
	default:
		return true
	}
	return false
}

// arrive is called when the request has reached the member.
func (c *pendingCall) arrive() {
	switch m := c.member; {
	case c.done || !m.up:
	case c.route == routeRead && !c.delayed:
		// Remember the oldest read, which a change of leader will fail. One that has timed out no longer counts.
		if m.firstRead == nil || m.firstRead.began+m.cluster.requestTimeout < c.began {
			m.firstRead = c
		}
	case c.route == routeLease:
		c.respondAsIsolatedLeader()
	}
}

// respondAsIsolatedLeader responds to a request about a lease if the member still leads, but has lost its quorum.
// etcd's leader does that without asking anybody, whereas a replica waits for a quorum.
//
// The response is true as long as the lease outlasts the member's leadership. Either the quorum is back in time and
// confirms the request, which stays in the simulation, or the next leader extends all leases.
func (c *pendingCall) respondAsIsolatedLeader() {
	m := c.member
	w := m.cluster.world
	config := &m.cluster.config
	r := w.Replica(m.id)
	isIsolatedLeader := m.leader == m.id && w.Leader() == m.id && !m.view().HasQuorum(0)
	if !isIsolatedLeader || !config.Options.CheckQuorum || r.Machine().Authorize(c.caller, c.request) != nil {
		return
	}

	now := time.Duration(w.Member(m.id).Clock)
	if renewal, ok := c.request.(kv.LeaseKeepAliveRequest); ok {
		deadline, exists := r.Machine().Leases().Deadline(renewal.ID)
		maxLeadership := time.Duration(config.Timing.Election.Min + 2*config.Timing.Heartbeat)
		if exists && deadline-now < maxLeadership {
			// The lease could expire before the member steps down.
			return
		}
	}

	// A new leader may not have applied the grant yet.
	if response, err := r.Machine().CloneState().Apply(now, c.request); err == nil && r.Applied() == r.Node().Commit() {
		c.finish(callResult{response: response, delay: config.Network.Latency.Min})
	}
}

// refuse handles the simulator's definite error for the request.
func (c *pendingCall) refuse(err error) {
	m := c.member
	_, notLeader := errors.AsType[*replica.NotLeaderError](err)
	isChanging := notLeader || errors.Is(err, kv.ErrLeaderChanged) || errors.Is(err, replica.ErrTransferring)
	switch {
	case c.client == Reliable && (isChanging || errors.Is(err, kv.ErrNoLeader)):
		c.fail(errTryAgain)
	case errors.Is(err, kv.ErrLeaderChanged), notLeader && m.cluster.config.Options.Forward:
		c.delayed = true
		if c.expired {
			c.timeOut()
		} else if !c.done && c.route != routeLog && c != m.firstRead {
			// As in etcd, a proposal is never repeated and times out, and the oldest read fails at the next leader.
			c.send(m.cluster.world.Now() + 1)
		}
	case notLeader:
		c.fail(kv.ErrNoLeader)
	case errors.Is(err, raftsim.ErrConnectionRefused):
		c.fail(status.Error(codes.Unavailable, err.Error()))
	case errors.Is(err, replica.ErrTooManyRequests):
		c.fail(status.Error(codes.ResourceExhausted, err.Error()))
	default:
		c.fail(err)
	}
}

// fail ends the request with err.
func (c *pendingCall) fail(err error) { c.finish(callResult{err: err}) }

// finish ends the request, unless it has ended before.
func (c *pendingCall) finish(o callResult) {
	if c.member.firstRead == c {
		c.member.firstRead = nil
	}
	if !c.done {
		c.done = true
		c.reply <- o
	}
}
