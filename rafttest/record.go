package rafttest

import (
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

// proposalAccepted records and checks that node, as leader, has appended command at index in term.
func (c *cluster) proposalAccepted(node *Node, index, term, command int) {
	if node.crashed {
		return
	}
	c.note(trace.Proposed, node.id, fmt.Sprintf("appends “%d” as entry %d of term %d", command, index, term),
		trace.Event{Term: term, Index: index, Command: fmt.Sprint(command)})
	c.checker.Proposed(node.id, index, term, fmt.Sprint(command))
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
	t.Class, t.Term = r.Class, r.Term

	value := t.call.decodedArgs
	if t.Kind.IsReply() {
		t.Member, t.Peer = t.Peer, t.Member
		value = t.call.decodedReply
		if value != nil {
			reply := message.ReadReply(t.call.method, r, value)
			t.Term, t.OK = reply.Term, reply.OK
			t.Text = formatReply(t.call, &reply)
		}
	} else {
		t.Text = formatRequest(t.call, r)
		t.Index = r.Index
		if t.Kind == trace.RequestSent {
			t.Entries = r.Entries
		}
	}
	t.Fields = message.FormatFields(value)
}

// formatRequest describes request r for the trace, as a phrase that follows the sender's name: "asks member 2 for its
// vote…".
func formatRequest(c *rpcCall, r *message.Message) string {
	class := r.Class
	if !r.Readable {
		class = trace.OtherRPC
	}
	switch class {
	case trace.RequestVote:
		return fmt.Sprintf("asks member %d for its vote in term %d; its %s", c.to, r.Term, r.FormatLastEntry())
	case trace.Heartbeat:
		return fmt.Sprintf("sends member %d a heartbeat of term %d; entries up to %d are committed",
			c.to, r.Term, r.Commit)
	case trace.AppendEntries:
		entries := fmt.Sprintf("entry %d", r.Index+1)
		if len(r.Entries) > 1 {
			entries = fmt.Sprintf("entries %d to %d", r.Index+1, r.Index+len(r.Entries))
		}
		return fmt.Sprintf("sends member %d %s in term %d; entries up to %d are committed",
			c.to, entries, r.Term, r.Commit)
	case trace.InstallSnapshot:
		return fmt.Sprintf("sends member %d a snapshot of entries up to %d in term %d", c.to, r.Index, r.Term)
	case trace.OtherRPC:
	}
	return fmt.Sprintf("calls %s of member %d", c.method, c.to)
}

// formatReply describes reply for the trace, as a phrase that follows the sender's name: "votes for member 1 in term
// 3".
func formatReply(c *rpcCall, reply *message.Message) string {
	own := ""
	// The term is 0 if the reply has none that could be read.
	if reply.Term != 0 {
		own = fmt.Sprintf("; its own term is %d", reply.Term)
	}
	switch {
	case c.request.Class == trace.RequestVote && reply.OK:
		return fmt.Sprintf("votes for member %d in term %d", c.from, c.request.Term)
	case c.request.Class == trace.RequestVote:
		return fmt.Sprintf("does not vote for member %d", c.from) + own
	case c.request.Class == trace.OtherRPC, c.request.Class == trace.InstallSnapshot:
		return fmt.Sprintf("replies to member %d", c.from)
	case reply.OK:
		return fmt.Sprintf("tells member %d that it has entries up to %d",
			c.from, c.request.Index+len(c.request.Entries))
	default:
		return fmt.Sprintf("rejects the entries of member %d", c.from) + own
	}
}
