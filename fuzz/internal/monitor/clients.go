package monitor

import (
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// clients is the account of the requests that a replica has received and not responded to.
type clients struct {
	// waiting lists the requests that wait for a leader, and submitted those that were passed to Raft.
	waiting   []waitingRequest
	submitted []submission
	// queries lists the followers' queries that Raft has confirmed, and that still await their response.
	queries []raft.ReadReady
	// leader and wasLearner describe the member after the replica's last step.
	leader     raft.ID
	wasLearner bool
	// raftSteps counts the steps of the Raft node in this step of the replica, and added the new submissions.
	raftSteps, added int
	// changed is set if Raft has decided about a submission in this step.
	changed bool
}

// waitingRequest is a request that waits for a leader until deadline. If silent, its client has given up by then.
type waitingRequest struct {
	replica.Request
	deadline time.Duration
	silent   bool
}

// submission is a request that was passed to Raft.
type submission struct {
	id     raft.RequestID
	term   raft.Term
	ticket uint64
	// request is nil for a membership change.
	request kv.Request
	isRead  bool
	// index, if decided, is what must be applied before the response.
	index   raft.Index
	decided bool
	// refusal is Raft's, or nil. unknown is set if an installed snapshot may contain the proposal, or if any
	// leader will complete it because its joint configuration is committed.
	refusal *raft.Refusal
	unknown bool
}

// recordForClients notes what a step of the Raft node means for the clients' requests.
func (m *monitor) recordForClients() {
	c := &m.clients
	c.raftSteps++
	c.changed = c.changed || len(m.out.Refused)+len(m.out.Reads) > 0 || m.out.Installed != nil

	submit := func(id raft.RequestID, isRead bool) {
		c.submitted = append(c.submitted, submission{id: id, term: m.before.Term, isRead: isRead})
		c.added++
	}
	switch in := m.in.(type) {
	case raft.Propose:
		if in.Data[0] != 0 { // it has a client's ticket
			submit(in.Request, false)
		}
	case raft.Change:
		submit(in.Request, false)
	case raft.Read:
		if !isHashQuery(in.Query) {
			submit(in.Request, true)
		}
	case raft.QueryResponse:
		if i := slices.Index(c.queries, in.Read); i >= 0 {
			c.queries = slices.Delete(c.queries, i, i+1)
		}
	}

	for _, x := range m.out.Refused {
		c.find(x.Request).refusal = &x
	}
	for _, x := range m.out.Reads {
		if x.Query != "" {
			c.queries = append(c.queries, x)
		}
		s := c.find(x.Request)
		s.index = x.Index
		s.decided = true
	}
	for i := range m.out.Committed {
		switch e := &m.out.Committed[i]; {
		case e.Request.Member != m.ID(): // another member's client waits for it
		case isJoint(e):
			c.find(e.Request).unknown = true
		default:
			s := c.find(e.Request)
			s.index = e.Index
			s.decided = true
		}
	}

	// The snapshot may contain any proposal up to its last term, and the member never sees those entries.
	if installed := m.out.Installed; installed != nil {
		for i := range c.submitted {
			if s := &c.submitted[i]; !s.isRead && s.term <= installed.Last.Term {
				s.unknown = true
				s.decided = false
			}
		}
	}
}

// isJoint reports whether e is the first of the two entries of a membership change.
func isJoint(e *raft.Entry) bool {
	if e.Kind != raft.ConfigChange {
		return false
	}
	c, _ := raft.DecodeConfiguration(e.Data)
	return c.Joint()
}

// find returns the submission with that ID, or a dummy if no client waits for it.
func (c *clients) find(id raft.RequestID) *submission {
	for i := range c.submitted {
		if c.submitted[i].id == id {
			return &c.submitted[i]
		}
	}
	return new(submission)
}

// checkRequests checks that the replica sends exactly the responses that are due.
func (m *monitor) checkRequests(r *replica.Replica, in replica.Input, e *replica.Effects) {
	c := &m.clients
	replies := responses{m, slices.Clone(e.Replies)}

	// New requests go to Raft, and so do the waiting ones once there is a leader.
	passed := m.checkArrival(in, &replies)
	c.waiting = slices.DeleteFunc(c.waiting, func(x waitingRequest) bool {
		switch {
		case m.after.Leader != 0:
			passed = append(passed, x.Request)
		case m.now < x.deadline:
			m.expectReplicaWake(e, x.deadline, "the timeout of a request")
			return false
		case !x.silent:
			replies.expectError(x.Ticket, timeoutError(x.Request.Request))
		}
		return true
	})

	// They are the newest submissions, in the same order.
	m.expect(requests, "passes %d client requests to Raft, but %d are ready for it", c.added, len(passed))
	for i := 0; i < len(passed) && m.violation == nil; i++ {
		s := &c.submitted[len(c.submitted)-len(passed)+i]
		s.ticket = passed[i].Ticket
		s.request = passed[i].Request
	}

	var appliedTerm raft.Term
	if n := len(e.Applied); n > 0 {
		appliedTerm = e.Applied[n-1].Position.Term
	}
	if c.changed || appliedTerm > 0 || len(e.Replies) > 0 {
		c.submitted = slices.DeleteFunc(c.submitted, func(s submission) bool {
			return replies.settle(&s, r, appliedTerm)
		})
	}
	c.changed = false
	if len(replies.rest) > 0 {
		x := replies.rest[0]
		m.fail(requests, "sends a response that is not due, or a second one: %v, error %v", x.Response, x.Err)
	}

	m.checkQueries(r)

	c.leader = m.after.Leader
	c.wasLearner = m.isLearner()
	c.raftSteps = 0
	c.added = 0
}

// checkArrival checks the response to a request that needs no consensus. It returns the request if it must be passed to
// Raft now.
func (m *monitor) checkArrival(in replica.Input, replies *responses) []replica.Request {
	c := &m.clients
	if in, ok := in.(replica.Reconfigure); ok {
		// A leader refuses an invalid change without passing it to Raft.
		if _, err := in.Change.Target(m.after.Members); c.leader == m.ID() && c.added == 0 && err != nil {
			replies.expectError(in.Ticket, err)
			return nil
		}
		return []replica.Request{{Ticket: in.Ticket}}
	}

	x, ok := in.(replica.Request)
	if !ok {
		return nil
	}
	read, _ := x.Request.(kv.RangeRequest)
	switch err := m.config.Machine.Limits.Validate(x.Request); {
	case err != nil:
		replies.expectError(x.Ticket, err)
	case read.Serializable:
		replies.expectResult(x.Ticket)
	case c.wasLearner:
		replies.expectError(x.Ticket, kv.ErrNotSupportedForLearner)
	case c.leader == 0 && m.options.Forward:
		// The request waits for a leader, at most for etcd's request timeout.
		limit := 5*time.Second + 2*m.timeout
		silent := x.Timeout > 0 && x.Timeout < limit
		if silent {
			limit = x.Timeout
		}
		c.waiting = append(c.waiting, waitingRequest{x, m.now + limit, silent})
	default:
		return []replica.Request{x}
	}
	return nil
}

// checkQueries checks that a leader responds to the query of a follower once it has applied the read index.
func (m *monitor) checkQueries(r *replica.Replica) {
	c := &m.clients
	if m.after.Role != raft.Leader {
		c.queries = nil
	}

	for _, q := range c.queries {
		if q.Index > r.Applied() {
			continue
		}
		if _, request, _ := auth.DecodeRequest(q.Query); !mayAwaitRevocation(r, request) {
			m.fail(requests, "does not respond to the query of %s", raft.Name(q.Request.Member))
		}
	}
}

// mayAwaitRevocation reports whether request is a keep-alive of a lease that exists. If that has expired, the response
// waits until it is revoked.
func mayAwaitRevocation(r *replica.Replica, request kv.Request) bool {
	x, ok := request.(kv.LeaseKeepAliveRequest)
	return ok && r.Machine().Leases().Granted(x.ID)
}

// timeoutError returns etcd's error for a request that finds no leader.
func timeoutError(request kv.Request) error {
	switch request.(type) {
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest:
		return kv.ErrNoLeader
	}
	if kv.ReadOnly(request) {
		return kv.ErrTimeout
	}
	return kv.ErrDeadlineExceeded
}

// refusalErrors maps Raft's reasons to the errors that clients get, except for raft.NotLeader.
var refusalErrors = [...]error{
	raft.NoLeader: kv.ErrNoLeader, raft.LeaderChanged: kv.ErrLeaderChanged, raft.Transferring: replica.ErrTransferring,
	raft.TooMuchUncommitted: replica.ErrTooManyRequests, raft.ChangePending: replica.ErrChangePending,
	raft.BadChange: kv.ErrMemberNotLearner, raft.TimedOut: kv.ErrTimeout,
}

// responses holds the responses of one step that no request has accounted for yet.
type responses struct {
	m    *monitor
	rest []replica.Reply
}

// take removes and returns the response for ticket, if there is one.
func (r *responses) take(ticket uint64) (replica.Reply, bool) {
	i := slices.IndexFunc(r.rest, func(x replica.Reply) bool { return x.Ticket == ticket })
	if i < 0 {
		return replica.Reply{}, false
	}
	x := r.rest[i]
	r.rest = slices.Delete(r.rest, i, i+1)
	return x, true
}

// expectError requires that the request with that ticket is refused with want.
func (r *responses) expectError(ticket uint64, want error) {
	if x, _ := r.take(ticket); x.Err == nil || x.Err.Error() != want.Error() {
		r.m.fail(requests, "does not refuse a request with %q; the error is %v", want, x.Err)
	}
}

// expectResult requires that the request with that ticket gets the store's response or error, and returns it.
func (r *responses) expectResult(ticket uint64) replica.Reply {
	x, ok := r.take(ticket)
	if !ok {
		r.m.fail(requests, "does not respond to a request that is complete")
	}
	if errors.Is(x.Err, kv.ErrLeaderChanged) || errors.Is(x.Err, kv.ErrMalformed) {
		r.m.fail(requests, "refuses a request that is complete: %v", x.Err)
	}
	return x
}

// settle checks the response to s if one is due, and reports whether s has ended. appliedTerm is the term of the last
// entry that the step has applied, or 0.
func (r *responses) settle(s *submission, member *replica.Replica, appliedTerm raft.Term) bool {
	isResponse := func(x replica.Reply) bool { return x.Ticket == s.ticket }
	switch complete := s.decided && s.index <= member.Applied(); {
	case s.refusal != nil && s.refusal.Reason == raft.NotLeader:
		r.expectError(s.ticket, &replica.NotLeaderError{Leader: s.refusal.Leader})
	case s.refusal != nil:
		r.expectError(s.ticket, refusalErrors[s.refusal.Reason])
	case complete && mayAwaitRevocation(member, s.request) && !slices.ContainsFunc(r.rest, isResponse):
		return false
	case complete && s.isRead:
		err := r.expectResult(s.ticket).Err
		if _, notLeader := errors.AsType[*replica.NotLeaderError](err); notLeader || errors.Is(err, kv.ErrNoLeader) {
			r.m.expectAction(requests, "refuse a read for lack of a leader, as it leads itself",
				r.m.after.Role == raft.Leader, false)
		}
	case complete && s.request == nil: // a later leader may have completed the membership change
		_, ok := r.take(s.ticket)
		r.m.expectAction(requests, "respond to a completed membership change", ok || s.unknown, true)
	case complete:
		r.m.expect(requests, "reports index %d for entry %d", r.expectResult(s.ticket).Index, s.index)
	case s.isRead || appliedTerm <= s.term:
		// A proposal can still be committed until an entry of a later term is applied.
		return false
	case !s.unknown:
		// The proposal is lost. If its outcome were unknown, it would end without a response.
		r.expectError(s.ticket, kv.ErrLeaderChanged)
	}
	return true
}
