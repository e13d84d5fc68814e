package raftplay

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
)

// The lab plays a run while it happens, and can stop at any instant. So instead of finished beats, a Recorder with
// IsLive gives it the present: the picture, the messages on their way, and the sentences so far.

// maxHistory is the number of messages that History returns at least, once there are that many.
const maxHistory = 300

// LastSentence returns when the narration has last changed.
func (r *Recorder) LastSentence() unit.Time { return r.lastSentence }

// LastChange returns the time of the last change in the narration or in the picture. The lab uses it to tell when the
// cluster has come to rest, so heartbeats, lease renewals and repeated failures don't count.
func (r *Recorder) LastChange() unit.Time { return max(r.lastSentence, r.lastProgress) }

// Narration returns the sentences of this turn so far, and its outcome: one sentence that sums it up, or "". If
// isAtRest is set, they include the sentences that would close the turn, such as why a request still waits.
func (r *Recorder) Narration(isAtRest bool) (notes []Note, outcome string) {
	// The turn may continue, so the original must not keep the closing sentences.
	if isAtRest {
		r = r.Clone(r.world)
		r.conclude(isAtRest)
	} else if len(r.repeaters) > 0 { // an endless election might never come to rest
		r = r.Clone(r.world)
		r.describeLostElections()
	}
	return r.notes(), r.outcome
}

// LostLock reports whether a client's key has been deleted by others while it held a lock or had won an election.
func (r *Recorder) LostLock(client string) bool {
	for _, x := range slices.Backward(r.waiters) {
		if x.client == client {
			return x.state == lostLock
		}
	}
	return false
}

// Leases returns the owner of each lease that a narrated client has asked for. The caller must not change it.
func (r *Recorder) Leases() map[kv.LeaseID]string { return r.leases }

// CommitAtCrash returns the commitIndex that a member had when it last crashed.
func (r *Recorder) CommitAtCrash(id raft.ID) raft.Index { return r.beforeCrash[id].Commit }

// Picture returns the members as they are now, without their logs, and the partitions between them. It omits a member
// that was removed and has stopped for good.
func (r *Recorder) Picture() (c Cluster) {
	for _, id := range r.world.MemberIDs() {
		v := r.world.Member(id)
		if v.Removed && v.Dead {
			continue
		}

		m := r.drawMember(&v, r.world.Now())
		m.Notes = append(display.Faults(r.world, &v), remarkOnMembership(&v)...)
		if v.Up && v.Role == raft.PreCandidate {
			m.Role = display.RolePreCandidate
		}
		if v.Up && r.key != "" {
			m.Pair = r.drawPair(id, r.key)
		}
		c.Members = append(c.Members, m)
	}

	if c.Sides = r.findSides(c.Members); c.Sides == nil {
		c.Blocked = display.BlockedLinks(r.world)
	}
	return c
}

// remarkOnMembership returns the note beside a member that is not an ordinary voter, or nil. A removed member that
// still takes itself for a voter is marked as removed.
func remarkOnMembership(v *raftsim.MemberView) []string {
	isVoter := v.Members.IsVoter(v.ID)
	switch {
	case v.Up && !isVoter:
		return []string{"no vote"}
	case v.Removed && isVoter:
		return []string{"removed"}
	}
	return nil
}

// findSides returns the groups into which partitions divide the members. A member's group consists of those to which it
// can send. The result is nil if there is only one group, or if groups overlap, as when S1 and S3 both reach S2 but not
// each other.
func (r *Recorder) findSides(members []Member) (sides []Side) {
	listed := 0
	for _, m := range members {
		var side Side
		for _, peer := range members {
			if !r.world.Inspector().IsBlocked(raft.ID(m.ID), raft.ID(peer.ID)) {
				side.Members = append(side.Members, peer.ID)
			}
		}
		if slices.ContainsFunc(sides, func(s Side) bool { return slices.Equal(s.Members, side.Members) }) {
			continue
		}

		for _, id := range r.config.Voters {
			if r.reaches(raft.ID(m.ID), id) {
				side.Running++
			}
		}
		side.Voters = len(r.config.Voters)
		if !r.DoubtsRules {
			side.HasQuorum = new(r.rules.IsQuorum(side.Running, side.Voters))
		}
		sides = append(sides, side)
		listed += len(side.Members)
	}

	// After a partial partition, the groups overlap, so some member is listed twice.
	if len(sides) < 2 || listed != len(members) {
		return nil
	}
	return sides
}

// Flying returns the arrows for the messages that are in flight now, except for those that are not drawn, such as the
// messages of clients that are not narrated. The Fate of each is a prediction: Lost if it is going to be dropped, and
// empty if it is going to arrive.
func (r *Recorder) Flying() (list []Message) {
	for _, v := range r.world.Inspector().InFlight() {
		// Choose the label as for a message that has had no effect yet, whatever will become of it.
		m := r.label(&v, InFlight)
		if m.Label == "" {
			continue
		}

		// A lost Raft message has no effect, and its sender keeps repeating it. So it is drawn like a heartbeat, which
		// playback does not slow down for.
		m.Fate = delivered
		if v.Lost {
			m.Fate = Lost
			m.Minor = m.Minor || v.Message != nil
		}
		list = append(list, m)
	}
	return list
}

// History returns the last messages that have arrived or were lost, oldest first. A crash, a start or a change of role
// is a message from the member to itself. The list omits the periods in which the cluster was at rest.
func (r *Recorder) History() []Message { return lists.Last(r.history, maxHistory) }

// recordHistory adds the events of this step to r.history, unless nothing has changed for two heartbeat intervals. The
// heartbeats of an idle cluster would otherwise push everything else out.
func (r *Recorder) recordHistory() {
	isIdle := r.world.Now() > r.LastChange()+2*r.world.Config().Timing.Heartbeat
	if r.SkipsHistory || isIdle {
		return
	}

	events := r.world.Events()
	for i := range events {
		if m := r.labelEvent(&events[i]); m.Label != "" {
			r.history = append(r.History(), m) // History drops the oldest messages
		}
	}
}

// labelEvent returns the item of History for e, which has no label if e is not drawn. For a message, it rebuilds the
// view that the message had in flight, so that [Recorder.label] can serve both.
func (r *Recorder) labelEvent(e *trace.Event) Message {
	v := raftsim.MessageView{From: e.Member, Client: e.Client, Op: e.Op, Sent: e.Sent, Arrives: e.Time}

	// As in raftsim.MessageView, the request and the response of an operation have negative IDs.
	switch e.Kind {
	case trace.MessageDelivered, trace.MessageDropped:
		v.ID = int64(e.N)
		v.To = e.Peer
		v.Message = e.Message
	case trace.OpArrived:
		v.ID = -int64(2*e.Op + 1)
		v.From = 0 // the client
		v.To = e.Member
	case trace.OpCompleted, trace.OpRefused:
		v.ID = -int64(2*e.Op + 2)
		v.Response = e.Response
		v.Err = e.Err
	case trace.WatchDelivered:
		v.Op = -1 // a watch belongs to no operation
		v.WatchResponse = e.WatchResponse
	case trace.MemberCrashed:
		return newMark(e, "crashes", ToneNo)
	case trace.MemberStarted:
		return newMark(e, "starts", ToneNo)
	case trace.RoleChanged:
		if e.Role == e.Before {
			return Message{}
		}
		return newMark(e, e.Role.String(), ToneVote)
	default:
		return Message{}
	}
	return r.label(&v, fateOf(e))
}

// newMark returns a message from a member to itself, which stands for the change of that member in e.
func newMark(e *trace.Event, label string, tone Tone) Message {
	name := raft.Name(e.Member)
	return Message{From: name, To: name, Label: label, Tone: tone, Sent: int64(e.Time), Arrives: int64(e.Time)}
}

// label returns the arrow for v, which has no label if it is not drawn.
func (r *Recorder) label(v *raftsim.MessageView, fate Fate) (m Message) {
	isBetweenMembers := v.Message != nil
	if isBetweenMembers {
		to := r.before[v.To]
		to.ID = v.To // a new member has no state yet
		m = r.describeRaft(flight{v.Message, r.before[v.From], to, fate})
		if reason := r.refusals[[2]raft.ID{v.From, v.To}]; reason != "" && m.Tone == ToneNo && isVoteReply(v.Message) {
			m.Details = []string{reason}
		}
	} else if r.Follows(v.Client) {
		m = r.labelClientMessage(v)
		m.From = nameEndpoint(v.From, v.Client)
		m.To = nameEndpoint(v.To, v.Client)
	}

	if isBetweenMembers && fate == Lost && !r.isUp(v.To) {
		m.Minor = true // the reader expects that a stopped member gets nothing
	}
	m.ID = v.ID
	m.Sent = int64(v.Sent)
	m.Arrives = int64(v.Arrives)
	return m
}

// nameEndpoint names one end of a message between a client and a member. The client's end has the ID 0.
func nameEndpoint(id raft.ID, client string) string {
	if id == 0 {
		return DisplayName(client)
	}
	return raft.Name(id)
}

func isVoteReply(m raft.Message) bool {
	_, isVote := m.(*raft.RequestVoteReply)
	_, isPreVote := m.(*raft.RequestPreVoteReply)
	return isVote || isPreVote
}

// labelClientMessage returns the label and the tone of a message between a client and a member. Of the messages of a
// watch, it labels only the one that opens it and those that report changes.
func (r *Recorder) labelClientMessage(v *raftsim.MessageView) Message {
	switch {
	case v.StreamKind == raftsim.StreamOpen:
		return Message{Label: "watch", Tone: ToneRequest}
	case v.WatchResponse != nil && len(v.WatchResponse.Events) > 0:
		return Message{Label: "it has changed", Tone: ToneYes}
	case v.Op < 0: // another message of a watch
		return Message{}
	}

	op := r.world.Record().Op(v.Op)
	var m Message
	switch isRequest := v.To != 0; {
	case isRequest:
		m = Message{Label: shortLabel(display.RequestLabels(op.Request)), Tone: ToneRequest}
	case v.Err != nil:
		m = Message{Label: "error", Tone: ToneNo}
	default:
		m = labelResponse(op, v.Response)
	}

	_, isRenewal := op.Request.(kv.LeaseKeepAliveRequest)
	m.Minor = isRenewal
	return m
}

// labelResponse returns the label and the tone of a response to op that is not an error.
func labelResponse(op record.Op, response kv.Response) Message {
	// The response may still be on its way, so label a copy of the operation as it will be after the arrival.
	op.Ended = true
	op.Outcome = linearize.Completed
	op.Response = response

	m := Message{Label: shortLabel(append(display.ResponseLabels(&op), "no")), Tone: ToneYes}
	if txn, isTxn := response.(kv.TxnResponse); isTxn && !txn.Succeeded {
		m.Tone = ToneNo
	}
	if read, _ := op.Request.(kv.RangeRequest); read == healthCheck {
		m.Label = "healthy"
	}
	return m
}

// shortLabel returns the first alternative that fits on an arrow, or the very first if none does.
func shortLabel(alternatives []string) string {
	const maxBytes = 12
	fits := func(label string) bool { return len(label) <= maxBytes }
	return alternatives[max(0, slices.IndexFunc(alternatives, fits))]
}
