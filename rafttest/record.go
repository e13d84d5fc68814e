package rafttest

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// recorder collects the trace of a run. To keep the event loop fast, messages are formatted only after the run.
type recorder struct {
	hash    mix.Hash
	events  []recordedEvent
	faults  []trace.Fault
	finding *trace.Finding
	// stream, if set, is called with each fault as it is recorded, so that it survives a panic. With streamEvents, it
	// is called with each event, too.
	stream       func(workerRecord)
	streamEvents bool
}

// recordedEvent is an event of the trace. For a message, only At, Kind and call are set until fillFromCall is called.
type recordedEvent struct {
	trace.Event
	call *rpcCall
}

// record appends e to the trace at the current virtual time, and mixes it into the hash that identifies the run.
func (c *cluster) record(e trace.Event) {
	e.At = c.now()
	c.recorder.hash.Word(uint64(e.At)) //nolint:gosec // it is not negative
	// Leave e.Text out of the run's hash, so that rewording an event's description does not change the hash.
	c.recorder.hash.String(string(e.Kind))
	c.recorder.hash.String(e.Command)
	for _, n := range [...]int{e.Member, e.Peer, e.RPC, e.Term, e.Index} {
		c.recorder.hash.Word(uint64(n)) //nolint:gosec // only the bits matter
	}
	c.recorder.addEvent(recordedEvent{Event: e})
}

// note records an event that involves no second member. The other fields of the event are those of e.
func (c *cluster) note(kind trace.Kind, member int, text string, e trace.Event) {
	e.Kind, e.Member, e.Peer, e.Text = kind, member, -1, text
	c.record(e)
}

// addEvent appends an event to the trace.
func (s *recorder) addEvent(t recordedEvent) {
	s.events = append(s.events, t)
	if s.streamEvents {
		t.fillFromCall()
		s.stream(workerRecord{Event: &t.Event})
	}
}

// addFault appends a fault to the trace.
func (s *recorder) addFault(f trace.Fault) {
	s.faults = append(s.faults, f)
	if s.stream != nil {
		s.stream(workerRecord{Fault: &f})
	}
}

// recordMessage records that a request or reply was sent, delivered or dropped.
func (c *cluster) recordMessage(call *rpcCall, kind trace.Kind) {
	// Only the calls of clients have an operation.
	if call.operation != nil {
		c.recordClientMessage(call, kind)
		return
	}

	at := c.now()
	h := &c.recorder.hash
	h.Word(uint64(at))                                                      //nolint:gosec // never negative
	h.Word(uint64(call.number)<<8 | uint64(call.from)<<4 | uint64(call.to)) //nolint:gosec // never negative
	h.String(string(kind))
	if kind == trace.RequestSent {
		h.String(fmt.Sprint(call.method, call.request)) // not the encoded bytes: gob's type IDs vary between processes
	}
	c.recorder.addEvent(recordedEvent{trace.Event{At: at, Kind: kind}, call})
}

// proposalAccepted records and checks that node, as leader, has returned index and term for command.
func (c *cluster) proposalAccepted(node *Node, index, term, command int) {
	if node.crashed {
		return
	}

	wasLeader := c.checker.IsLeader(node.id)
	c.checker.Proposed(node.id, index, term, fmt.Sprint(command))
	if !wasLeader && c.checker.IsLeader(node.id) { // it has not sent its first heartbeat yet
		c.note(trace.BecameLeader, node.id, fmt.Sprintf("leads term %d", term), trace.Event{Term: term})
	}
	// What it has returned need not be what it has put into its log.
	text := fmt.Sprintf("gets the command “%d”, and returns index %d and term %d", command, index, term)
	c.note(trace.Proposed, node.id, text, trace.Event{Term: term, Index: index, Command: fmt.Sprint(command)})
	c.leaderSeen()
	c.fireTrigger(triggerEvent{faults.OnPropose, node.id, -1})
}

// buildTrace returns the trace of the finished run.
func (c *cluster) buildTrace() *trace.Run {
	run := &trace.Run{
		Seed: c.seed, Members: len(c.members), Length: c.now(), Faults: c.recorder.faults, Finding: c.recorder.finding,
		Hash: fmt.Sprintf("%012x", c.recorder.hash.Sum()&(1<<48-1)),
	}
	if run.Finding == nil && c.recorder.stream != nil {
		return run // a worker does not report its events, and formatting them is expensive
	}

	for _, t := range c.recorder.events {
		t.fillFromCall()
		run.Events = append(run.Events, t.Event)
	}
	trimAfterViolation(run)
	return run
}

// fillFromCall sets a message event's sender, receiver, term and text from its RPC. Other events are unchanged.
func (t *recordedEvent) fillFromCall() {
	if t.call == nil {
		return
	}

	r := &t.call.request
	t.Member, t.Peer = t.call.from, t.call.to
	t.RPC = t.call.number
	t.Class, t.Term, t.Problem = r.Class, r.Term, r.Problem
	if !r.Readable || r.Problem != "" {
		t.Class = trace.OtherRPC
	}
	request := t.call.method
	if t.Class != trace.OtherRPC {
		request = formatRequest(r)
	}

	if !t.Kind.IsReply() {
		t.Text = fmt.Sprintf("sends member %d %s", t.Peer, request)
		t.Index, t.Commit, t.Fields = r.Index, r.Commit, message.FormatFields(t.call.decodedArgs)
		if t.Kind == trace.RequestSent && t.Class != trace.OtherRPC {
			t.Entries = r.Entries
		}
		return
	}

	reply := message.ReadReply(t.call.method, r, t.call.decodedReply)
	t.Member, t.Peer = t.Peer, t.Member
	t.Term, t.OK, t.Problem = reply.Term, reply.OK, cmp.Or(r.Problem, reply.Problem)
	t.Text, t.Fields = t.formatReply(request), message.FormatFields(t.call.decodedReply)
}

// formatRequest describes a readable request: "AppendEntries of term 3 (entries 5 to 7, commit index 4)".
func formatRequest(r *message.Message) string {
	entries := fmt.Sprintf("entries %d to %d", r.Index+1, r.Index+len(r.Entries))
	switch {
	case r.Class == trace.RequestVote:
		return fmt.Sprintf("RequestVote of term %d (%s)", r.Term, r.FormatLastEntry())
	case r.Class == trace.InstallSnapshot:
		return fmt.Sprintf("InstallSnapshot of term %d (entries up to %d)", r.Term, r.Index)
	case len(r.Entries) == 0:
		entries = fmt.Sprintf("nothing after entry %d", r.Index)
	case len(r.Entries) == 1:
		entries = fmt.Sprintf("entry %d", r.Index+1)
	}
	return fmt.Sprintf("AppendEntries of term %d (%s, commit index %d)", r.Term, entries, r.Commit)
}

// formatReply describes t, the reply to request, as a phrase that follows the sender's name.
func (t *recordedEvent) formatReply(request string) string {
	text := fmt.Sprintf("member %d's %s", t.Peer, request)
	if t.Term != 0 && t.Term != t.call.request.Term { // it is 0 if the reply has none that could be read
		text += fmt.Sprintf("; the reply has term %d", t.Term)
	}

	switch {
	case t.Problem != "" || t.Class == trace.OtherRPC || t.Class == trace.InstallSnapshot:
		return "replies to " + text
	case !t.OK:
		return "rejects " + text
	case t.call.unsaved && t.Class != trace.Heartbeat:
		text += "; its disk is unchanged"
	}
	return "accepts " + text
}
