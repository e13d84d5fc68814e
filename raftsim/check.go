package raftsim

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// reportViolation records v, unless it is nil or not the first violation. See HasEnded.
func (w *World) reportViolation(v *trace.Violation) {
	if v == nil || w.violation != nil {
		return
	}

	v.Time = w.now
	v.Step = w.steps
	if e := w.ExcuseFor(v.Property, math.MaxInt64); e != nil {
		v.Excuse = e.Fault
	}
	w.violation = v

	e := trace.Event{Kind: trace.PropertyViolated, Err: v}
	if len(v.Members) > 0 {
		e.Member = v.Members[0]
	}
	w.emit(e)
}

// violate reports a violation of the named property by members. format and args describe the violation.
func (w *World) violate(property string, members []raft.ID, format string, args ...any) {
	w.reportViolation(&trace.Violation{Property: property, Members: members, Detail: fmt.Sprintf(format, args...)})
}

// checkDurable checks that member h counts no entry as durable before a sync has covered it. The safety properties rely
// on that count, so a member that exaggerates it would otherwise be noticed only if it crashed at that moment.
func (w *World) checkDurable(h *host) {
	n := h.replica.Node()
	if durable := n.Durable(); durable > h.syncedIndex && durable > n.Snapshot().Last.Index {
		w.violate(property.DurableInLog, []raft.ID{h.id},
			"%s counts index %d as saved, but has synced only up to index %d",
			raft.Name(h.id), durable, h.syncedIndex)
	}
}

// responseCheck holds the state of the property Responsiveness: without faults, every request gets a response.
//
// A client's timeout proves nothing, because it may be short or the backlog long. So the check looks at what members
// send, and proceeds in rounds that adapt to the load. A round lasts at least responseRound, and until every member has
// applied what the leader's log held at its start. A request that arrives in one round is in that log by the end of the
// next, is applied in the third, and the fourth leaves time for a message from the leader.
type responseCheck struct {
	// disabled is set if requests may rightly go unanswered: after any fault, or on a lossy or rate-limited network.
	disabled bool
	// hasChecked is set once a pending request has got its response.
	hasChecked bool
	// pending are the requests without a response, oldest first.
	pending []pendingRequest
	// round counts the scans for unanswered requests. The last ran at roundStart, with the leader's log at roundIndex.
	round      int
	roundStart unit.Time
	roundIndex raft.Index
}

// pendingRequest is a client request that a member has received but not yet answered.
type pendingRequest struct {
	attempt attempt
	member  raft.ID
	round   int
}

// maxResponseRounds is how long a request may stay unanswered in a fault-free run, in rounds. A round lasts until all
// members have applied the leader's log; see responseCheck.
const maxResponseRounds = 4

// disturbsCluster reports whether an action can make a correct cluster lose or delay a request.
func disturbsCluster(a action.Action) bool {
	switch a.(type) {
	case action.Invoke, action.StartWatch, action.StopWatch, action.RequestProgress, action.SaveSnapshot,
		action.Settle, action.EndFaults:
		return false
	case action.Timeout: // an election is not a fault, and excusePending covers the requests that it loses
		return false
	case action.When, action.Each: // only wrappers: the inner actions are classified when they are executed
		return false
	}
	return true
}

// disable ends the check for the rest of the run.
func (c *responseCheck) disable() { *c = responseCheck{disabled: true, hasChecked: c.hasChecked} }

// excusePending stops expecting responses to the pending requests. As in etcd, a proposal can be lost in an election,
// and a member that installs a snapshot never learns the results of the proposals in it.
func (c *responseCheck) excusePending() {
	c.pending = c.pending[:0]
	c.roundIndex = 0
}

// checkResponse stops expecting a response to client request a, because a member has just sent one, whose error is err.
// No role or term has changed since a pending request arrived, so it must not be refused for want of a leader.
func (w *World) checkResponse(a attempt, err error) {
	c := &w.responses
	i := slices.IndexFunc(c.pending, func(p pendingRequest) bool { return p.attempt == a })
	if i < 0 {
		return
	}
	c.hasChecked = true

	lacksLeader := errors.Is(err, kv.ErrNoLeader) || errors.Is(err, kv.ErrLeaderChanged)
	// A read also ends at its client's deadline. That is a failure only if two whole rounds have passed.
	isOverdue := errors.Is(err, kv.ErrTimeout) && c.round > c.pending[i].round+2
	if lacksLeader || isOverdue || errors.Is(err, replica.ErrTransferring) {
		member := c.pending[i].member
		op := w.record.Op(a.opIndex())
		w.violate(property.Responsiveness, []raft.ID{member},
			"there was no fault, and %s still leads, but %s refuses client %s's request: %v",
			raft.Name(w.Leader()), raft.Name(member), op.Name, err)
	}

	copy(c.pending[1:], c.pending[:i]) // responses are roughly in order, so that few requests precede a
	c.pending = c.pending[1:]
}

// expectResponse starts tracking request attempt a, which has just reached member h, for the Responsiveness check. It
// does nothing unless h knows the current leader, because h may otherwise drop the request when the client gives up.
func (w *World) expectResponse(h *host, a attempt) {
	c := &w.responses
	if !c.disabled && w.Leader() != 0 && h.replica.Node().Leader() == w.Leader() {
		c.pending = append(c.pending, pendingRequest{a, h.id, c.round})
	}
}

// responseRound returns the minimum time between two checks for unanswered requests: enough for a follower to retry a
// read, and for several round trips between members with an fsync before each message.
func (c *Config) responseRound() unit.Time {
	return c.Timing.Election.Max + 10*(c.Network.Latency.Max+c.Disk.Write.Max+c.Disk.Sync.Max)
}

// checkResponses reports a violation if a client request has stayed unanswered for too long in a fault-free cluster.
func (w *World) checkResponses() {
	c := &w.responses
	if len(c.pending) == 0 || w.now < c.roundStart+w.config.responseRound() {
		return
	}

	// A round lasts until every member has applied what the leader's log held at its start.
	for i := range w.hosts {
		if r := w.hosts[i].replica; r == nil || r.Applied() < c.roundIndex {
			return
		}
	}

	c.round++
	c.roundStart = w.now
	// There is a leader: requests are tracked only while one exists, and a role change clears them.
	c.roundIndex = w.host(w.Leader()).replica.Node().Last().Index

	if p := c.pending[0]; c.round >= p.round+maxResponseRounds {
		op := w.record.Op(p.attempt.opIndex())
		w.violate(property.Responsiveness, []raft.ID{p.member},
			"there was no fault, but %s has not responded to client %s's request at %v: %v",
			raft.Name(p.member), op.Name, op.Called, op.Request)
	}
}
