package visit

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
)

// tracer replays one operation, and links each wait to the one that has begun it; see latency.go.
type tracer struct {
	world *raftsim.World
	op    int
	// commitAtCall is the cluster's commit index when op began.
	commitAtCall raft.Index

	// messageCauses has, by the ID of a message, the wait whose end has sent it. syncCauses has the same for the
	// fsync of each member's log, and responseCause for the response to op. A cause is nil for a timer or a move.
	messageCauses map[uint64]*wait
	syncCauses    map[raft.ID]*wait
	responseCause *wait
	// lastSyncs has the last fsync that has ended at each member.
	lastSyncs map[raft.ID]*wait
	// hasResponseInFlight is set if the response to op was in flight after the last step.
	hasResponseInFlight bool
	// hasLostMessage is set once a message to a running member is lost.
	hasLostMessage bool
	// holdUps has the latest period in which each member has not handled its messages, because it was paused or blocked
	// by an fsync. It has the same for the client of op, under clientID.
	holdUps map[raft.ID]wait

	// obstacles gives, for each moment so far, the reason why op may have been stuck. Whether it really was is known
	// only at the end, so criticalPath uses just the part that the linked waits don't cover.
	obstacles []wait
	// response is the last wait of op, once that has ended.
	response *wait
}

// clientID stands for a client where the ID of a member is expected, as it does in raftsim.MessageView.
const clientID raft.ID = 0

// newTracer returns a tracer that advances w, in which the operation op must have begun.
func newTracer(w *raftsim.World, op int) *tracer {
	return &tracer{
		world: w, op: op, commitAtCall: w.Inspector().CommitIndex(),
		messageCauses: map[uint64]*wait{}, syncCauses: map[raft.ID]*wait{}, lastSyncs: map[raft.ID]*wait{},
		holdUps: map[raft.ID]wait{},
	}
}

// step makes a step of the simulator. The wait that ends in that step becomes the cause of everything that begins in
// it: messages, an fsync, and the response.
func (t *tracer) step() {
	w := t.world
	t.extendHoldUps()
	t.extendObstacles()
	syncingBefore := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool {
		syncsLog, _ := w.Inspector().Syncs(id)
		return !syncsLog
	})

	w.Step()
	ended := t.endedWait()
	t.linkMessages(ended)
	t.linkSync(ended, syncingBefore)
	t.linkResponse(ended)
}

// linkMessages makes ended the cause of the messages that the last step has sent. It also notes whether that step has
// lost a message to a running member.
func (t *tracer) linkMessages(ended *wait) {
	for _, e := range t.world.Events() {
		switch e.Kind {
		case trace.MessageSent:
			t.messageCauses[e.N] = ended
		case trace.MessageDropped:
			t.hasLostMessage = t.hasLostMessage || t.world.Replica(e.Peer) != nil
		default:
		}
	}
}

// linkSync makes ended the cause of any fsync that the last step has begun, and updates lastSyncs if that step has
// ended one. syncingBefore has the members that were waiting for an fsync of their log before the step.
func (t *tracer) linkSync(ended *wait, syncingBefore []raft.ID) {
	member := t.world.Inspector().LastStepped()
	continuesSync := slices.Contains(syncingBefore, member)
	for _, e := range t.world.Events() {
		if e.Kind == trace.DiskSynced {
			continuesSync = false
			t.lastSyncs[e.Member] = ended
		}
	}
	if !continuesSync {
		t.syncCauses[member] = ended // any fsync that is now in progress has begun in this step
	}
}

// linkResponse makes ended the cause of the response to op, if the last step has sent that.
func (t *tracer) linkResponse(ended *wait) {
	isResponse := func(v raftsim.MessageView) bool { return v.Op == t.op && v.To == clientID }
	hasResponse := slices.ContainsFunc(t.world.Inspector().InFlight(), isResponse)
	if hasResponse && !t.hasResponseInFlight {
		t.responseCause = ended
	}
	t.hasResponseInFlight = hasResponse
}

// extendHoldUps updates holdUps for the time until the next step. If a member or the client was already held up for the
// same cause until now, that period grows. Otherwise a new one begins.
func (t *tracer) extendHoldUps() {
	w := t.world
	next, _ := w.NextStepTime()
	extend := func(id raft.ID, cause string) {
		holdUp := t.holdUps[id]
		if holdUp.cause != cause || holdUp.to < w.Now() {
			holdUp = wait{from: w.Now(), cause: cause}
		}
		holdUp.to = next
		t.holdUps[id] = holdUp
	}

	if client := w.Record().Op(t.op).Name; simshell.IsPaused(w, client) {
		extend(clientID, raftplay.DisplayName(client)+" to wake up")
	}
	for _, id := range w.MemberIDs() {
		switch {
		case w.Replica(id) == nil || w.Inspector().IsResponsive(id):
			// No message waits for a member that is down or responsive.
		case w.Member(id).Paused:
			extend(id, raft.Name(id)+" to resume")
		default:
			extend(id, nameSync(id))
		}
	}
}

func nameSync(id raft.ID) string { return raft.Name(id) + "’s fsync" }

// extendObstacles records the likeliest reason why op would be stuck from now until the next step, which may be
// unknownCause. It extends the last obstacle if that has the same cause.
func (t *tracer) extendObstacles() {
	w := t.world
	next, _ := w.NextStepTime()
	member := w.Record().Op(t.op).Member
	leader := w.Leader()
	isHeldUp := t.holdUps[member].to == next // extendHoldUps has just extended it

	cause := unknownCause
	switch inspector := w.Inspector(); {
	case isHeldUp:
		cause = t.holdUps[member].cause
	case !inspector.HasWorkingLeader():
		cause = leaderCause
	case inspector.IsBlocked(member, leader) || inspector.IsBlocked(leader, member):
		cause = raft.Name(member) + " to be reconnected"
	case w.Replica(member) != nil && w.Replica(member).Applied() < t.commitAtCall:
		cause = raft.Name(member) + " to catch up"
	case t.hasLostMessage:
		cause = "a lost message to be resent"
	}

	if last := len(t.obstacles) - 1; last < 0 || t.obstacles[last].cause != cause {
		t.obstacles = append(t.obstacles, wait{from: w.Now(), cause: cause})
	}
	t.obstacles[len(t.obstacles)-1].to = next
}

// endedWait returns the wait that the last step has ended, or nil. If that is the flight of the response to op, it also
// sets t.response, which completes the trace.
func (t *tracer) endedWait() *wait {
	for _, e := range t.world.Events() {
		switch {
		case e.Kind == trace.DiskSynced:
			return &wait{from: e.Sent, to: e.Time, cause: nameSync(e.Member), previous: t.syncCauses[e.Member]}
		case e.Kind == trace.MessageDelivered:
			return t.arrival(&e, e.Peer, t.messageCauses[e.N])
		case e.Kind == trace.OpArrived:
			return t.arrival(&e, e.Member, nil)
		case (e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused) && e.Op == t.op:
			t.response = t.arrival(&e, clientID, t.responseCause)
			return t.response
		}
	}

	// If an fsync has blocked a member, the member reacts to its end only in a further step, at the same instant.
	if sync := t.lastSyncs[t.world.Inspector().LastStepped()]; sync != nil && sync.to == t.world.Now() {
		return sync
	}
	return nil
}

// arrival returns the wait for the message that arrives in e. If the message had to wait for a paused or blocked
// receiver, arrival returns that hold-up instead, with the message's flight as the previous wait.
func (t *tracer) arrival(e *trace.Event, receiver raft.ID, previous *wait) *wait {
	holdUp := t.holdUps[receiver]
	if wasHeldUp := holdUp.to == e.Time; !wasHeldUp {
		return &wait{from: e.Sent, to: e.Time, cause: networkCause, previous: previous}
	}

	// The trace does not say when the message has reached the receiver, so that is estimated.
	latency := display.Latencies(t.world)(e.Member, e.Peer)
	heldSince := max(holdUp.from, min(e.Time, e.Sent+latency))
	flight := &wait{from: e.Sent, to: heldSince, cause: networkCause, previous: previous}
	return &wait{from: heldSince, to: e.Time, cause: holdUp.cause, previous: flight}
}
