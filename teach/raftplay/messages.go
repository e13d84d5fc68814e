package raftplay

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// describeEvent returns the message that arrives or is lost in e, and when it was sent. ok is false if there is none to
// draw. before has the members as they were before e.
func (r *Recorder) describeEvent(e *trace.Event, before memberViews) (m Message, sent unit.Time, ok bool) {
	sent = e.Time - r.latency() // an estimate, for the messages of clients
	switch e.Kind {
	case trace.MessageDelivered, trace.MessageDropped:
		m = r.describeRaft(flight{e.Message, before[e.Member], before[e.Peer], fateOf(e)})
		sent = e.Sent
	case trace.OpArrived:
		m = r.describeRequest(e.Op, delivered)
	case trace.OpCompleted, trace.OpRefused:
		if !r.arrived[e.Op] { // no member has got the request, for example because the connection was refused
			m = r.describeRequest(e.Op, Lost)
		} else if HasCard(e.Client) {
			request := r.drawRequest(e.Op)
			m = Message{From: raft.Name(e.Member), To: e.Client, Label: request.Response, Tone: request.Tone}
		}
	default:
	}
	return m, sent, m.Label != ""
}

// fateOf returns the fate of the message whose journey ends in e.
func fateOf(e *trace.Event) Fate {
	if e.Kind == trace.MessageDropped {
		return Lost
	}
	return delivered
}

// inFlight returns the arrows for the Raft messages and the clients' requests that are still on their way. It omits
// responses to clients.
func (r *Recorder) inFlight(members memberViews) (list []Message) {
	for _, v := range r.world.Inspector().InFlight() {
		var m Message
		if v.Message != nil {
			m = r.describeRaft(flight{v.Message, members[v.From], members[v.To], InFlight})
		} else if v.Op >= 0 && !r.arrived[v.Op] {
			m = r.describeRequest(v.Op, InFlight)
		}
		if m.Label != "" {
			list = append(list, m)
		}
	}
	return list
}

// describeRequest returns the arrow for the request of operation i, such as "sushi" for a write or "lunch?" for a read.
// Like the other describe methods in this file, it returns a message without a label if there is nothing to draw.
func (r *Recorder) describeRequest(i int, fate Fate) Message {
	op := r.world.Record().Op(i)
	key, value, isWrite := access(&op)
	sender, isRelay := relayOf(op.Name)
	if !isRelay && !HasCard(op.Name) {
		return Message{}
	}

	m := Message{From: sender, To: raft.Name(op.Member), Label: key + "?", Tone: ToneRequest, Fate: fate}
	if isWrite {
		m.Label = formatPair(key, value)
	}
	if isRelay {
		m.Tone = ToneEntry
	}
	return m
}

// flight is a message between two members, which are as they were before its arrival.
type flight struct {
	message  raft.Message
	from, to raftsim.MemberView
	fate     Fate
}

// appendID identifies an AppendEntries by the fields that its reply repeats.
type appendID struct {
	leader, follower raft.ID
	prev             raft.Index
	sent             time.Duration
}

// repetition is equal for the AppendEntries that a reader would take for the same.
type repetition struct {
	from, to raft.ID
	term     raft.Term
	end      raft.Index
	label    string
	fate     Fate
}

// describeRaft returns the arrow for a message between members. Unless the page is live, it records each AppendEntries
// that it labels, and returns no label for a repetition.
func (r *Recorder) describeRaft(f flight) (m Message) {
	if !r.Shows(Leaders) {
		return m
	}

	switch message := f.message.(type) {
	case *raft.AppendEntries:
		m = r.describeAppend(&f, message)
		if r.Shows(Terms) {
			m.Term = uint64(termOf(message))
		}
	case *raft.AppendEntriesReply:
		m = r.describeAppendReply(&f, message)
	case *raft.InstallSnapshot:
		if message.Length == 0 {
			return m // it only asks how much has arrived
		}
		m = Message{Label: "snapshot", Tone: ToneEntry}
		if r.Shows(Values) { // a lesson introduces the word only after the learner has seen the idea
			m.Label = "result"
		}
		m.Details = []string{fmt.Sprint("of #1 to #", message.Snapshot.Last.Index)}
	case *raft.InstallSnapshotReply:
		if message.Match > 0 { // the other replies acknowledge only a part of the snapshot
			m = Message{Label: "got it", Tone: ToneYes}
		}
	case *raft.ForwardProposal:
		m = Message{Label: FormatEntry(&raft.Entry{Data: message.Data}), Tone: ToneRequest}
	case *raft.ReadIndex:
		if r.Shows(Reads) {
			isLeaseQuery := message.Query != "" // a follower forwards lease renewals this way
			m = Message{Label: "may I answer?", Tone: ToneRequest, Minor: isLeaseQuery}
		}
	case *raft.ReadIndexReply:
		if r.Shows(Reads) {
			isLeaseQuery := message.Result != ""
			m = Message{Label: "go ahead", Tone: ToneYes, Minor: isLeaseQuery}
		}
	case *raft.TimeoutNow:
		m = Message{Label: "take over", Tone: ToneVote}
	default:
		if r.Shows(Elections) {
			m = r.describeElection(&f)
		}
	}
	m.From = raft.Name(f.from.ID)
	m.To = raft.Name(f.to.ID)
	m.Fate = f.fate

	if request, ok := f.message.(*raft.AppendEntries); ok && m.Label != "" && !r.IsLive {
		return r.drawOnce(&f, request, m)
	}
	return m
}

// drawOnce returns m, the arrow for request, or an empty message if an equal arrow has been drawn. It records the arrow
// in r.shown. Unless m is a mere heartbeat, it also records in r.awaited that the reply is to be drawn.
func (r *Recorder) drawOnce(f *flight, request *raft.AppendEntries, m Message) Message {
	end := request.Prev.Index + raft.Index(len(request.Entries))
	key := repetition{f.from.ID, f.to.ID, request.Term, end, m.Label, f.fate}
	if r.shown[key] {
		return Message{}
	}

	r.shown[key] = true
	if !m.Minor {
		r.awaited[appendID{f.from.ID, f.to.ID, request.Prev.Index, request.Sent}] = true
	}
	return m
}

// describeElection returns the arrow for a request for a vote or a pre-vote, or for the reply to one. Any other message
// gets no label.
func (r *Recorder) describeElection(f *flight) Message {
	term := fmt.Sprint("term ", f.message.MessageTerm())
	switch m := f.message.(type) {
	case *raft.RequestVote:
		request := Message{Label: "vote?", Tone: ToneVote}
		if r.Shows(LastEntry) {
			request.Details = []string{formatLastEntry(m.Last)}
		} else if r.Shows(Terms) {
			request.Details = []string{term}
		}
		return request
	case *raft.RequestVoteReply:
		yes := "yes"
		isAlreadyCounted := m.Term == f.to.Term && slices.Contains(f.to.Granted, f.from.ID)
		if isAlreadyCounted {
			yes = "yes, again"
		}
		reply := newReply(m.Granted, yes, "no")
		if m.Term != f.to.Term && r.Shows(Terms) {
			reply.Label += ", " + term
		}
		return reply
	case *raft.RequestPreVote:
		return Message{Label: "could I win?", Tone: ToneVote}
	case *raft.RequestPreVoteReply:
		return newReply(m.Granted, "you could", "no")
	}
	return Message{}
}

func newReply(accepted bool, yes, no string) Message {
	if accepted {
		return Message{Label: yes, Tone: ToneYes}
	}
	return Message{Label: no, Tone: ToneNo}
}

// formatLastEntry returns what a candidate says about its log, which ends at last.
func formatLastEntry(last raft.Position) string {
	if last.Index == 0 {
		return "my log is empty"
	}
	return "my last: " + formatPosition(last)
}

func formatPosition(p raft.Position) string { return fmt.Sprintf("#%d of term %d", p.Index, p.Term) }

// describeAppend returns the arrow for an AppendEntries. The label names its entries. If it has none, the label is the
// first of these purposes that the topics include: to confirm a read, to find where the logs agree, to announce a
// commit, to reset the election timer, or to introduce a new leader.
func (r *Recorder) describeAppend(f *flight, request *raft.AppendEntries) Message {
	var details []string
	if r.Shows(PreviousEntry) && request.Prev.Index > 0 {
		details = append(details, "after "+formatPosition(request.Prev))
	}
	if r.Shows(Indexes) {
		details = append(details, fmt.Sprint("committed: ", request.Commit))
	}

	prev := r.currentEntry(f.to.ID, request.Prev.Index)
	isPrevCompacted := request.Prev.Index < f.to.First
	matches := prev.Term == request.Prev.Term || isPrevCompacted
	hasArrived := f.fate == delivered && request.Term >= f.to.Term // the receiver rejects an older term
	commits := r.raisesCommit(f, request, matches)
	isHeld := f.fate == InFlight && f.to.Up
	isNewLeader := f.to.Leader == 0 || f.to.Term != request.Term

	switch entries := request.Entries; {
	case len(entries) > 0 && r.Shows(Logs):
		return Message{Label: formatEntries(entries), Details: details, Tone: ToneEntry}
	case len(entries) > 0:
		return Message{Label: FormatEntry(&entries[len(entries)-1]), Details: details, Tone: ToneEntry}
	case r.showsHeartbeats && f.fate == delivered:
		return Message{Label: "heartbeat", Details: details, Tone: ToneEntry}
	case r.Shows(Reads) && (f.from.Reads > 0 || r.state(f.from.ID).Reads > 0): // before or after this step
		return Message{Label: "do I still lead?", Tone: ToneVote}
	case r.Shows(PreviousEntry) && hasArrived && !matches:
		return Message{Label: formatPosition(request.Prev) + "?", Tone: ToneEntry}
	case r.Shows(Commits) && commits:
		label := "committed"
		if r.Shows(Logs) {
			label = fmt.Sprintf("#%d committed", min(request.Commit, f.from.Last.Index))
		}
		return Message{Label: label, Tone: ToneEntry, Minor: !r.Shows(Indexes)}
	case r.Shows(Timers) && f.to.Up:
		return Message{Label: "I’m here", Tone: ToneEntry, Minor: true}
	case r.Shows(Elections) && isNewLeader && (hasArrived || isHeld):
		return Message{Label: "I lead", Tone: ToneEntry, Minor: true}
	}
	return Message{}
}

// termOf returns the term whose color the arrow for request has.
func termOf(request *raft.AppendEntries) raft.Term {
	if n := len(request.Entries); n > 0 {
		return request.Entries[n-1].Term
	}
	return request.Term
}

// raisesCommit reports whether request raises its receiver's commit index. matches is the result of the consistency
// check.
func (r *Recorder) raisesCommit(f *flight, request *raft.AppendEntries, matches bool) bool {
	if f.fate == delivered {
		return r.state(f.to.ID).Commit > f.to.Commit
	}

	// A message that has not arrived has had no effect, so only its content can tell.
	commit := min(request.Commit, request.Prev.Index, f.to.Last.Index)
	return f.to.Up && matches && commit > f.to.Commit
}

// describeAppendReply returns the arrow for a reply that tells the leader of a newer term, or that the reader waits
// for. On a live page, that is a reply which the leader acts on. Elsewhere, it is one whose request is in r.awaited.
func (r *Recorder) describeAppendReply(f *flight, reply *raft.AppendEntriesReply) Message {
	if r.Shows(Terms) && f.fate == delivered && reply.Term > f.to.Term {
		return Message{Label: fmt.Sprint("it’s term ", reply.Term), Tone: ToneNo}
	}

	isAwaited := r.showsHeartbeats || r.awaited[appendID{f.to.ID, f.from.ID, reply.Prev, reply.Sent}]
	if r.IsLive {
		isAwaited = !reply.Success || f.to.Reads > 0 || raisesMatch(&f.to.State, f.from.ID, reply)
	}
	if !r.Shows(Commits) || !isAwaited {
		return Message{}
	}

	yes := "got it"
	if r.Shows(Indexes) {
		yes = fmt.Sprint("I have up to #", reply.Match)
	} else if reply.Match == reply.Prev { // the request had no entries
		yes = "yes"
	}
	return newReply(reply.Success, yes, "no")
}
