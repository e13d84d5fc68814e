package rafttest

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// recorder collects the trace of a run.
type recorder struct {
	members int
	hash    mix.Hash
	faults  []trace.Fault
	finding *trace.Finding
	// stream, if set, is called with each fault as it is recorded, so that it survives a panic. With streamEvents, it
	// is called with each event, too.
	stream       func(workerRecord)
	streamEvents bool

	// mu guards events, to which the members' goroutines add what is neither hashed nor checked.
	mu     sync.Mutex
	events []*trace.Event
}

// record adds e to the trace at the current time, and to the hash that identifies the run. It checks e, and returns it.
func (c *cluster) record(e *trace.Event) *trace.Event {
	e.At = c.now()
	h := &c.recorder.hash
	for _, n := range [...]int64{int64(e.At), int64(e.Kind), int64(e.Member), int64(e.Peer)} {
		h.Word(uint64(n))
	}
	h.String(e.Value)
	if e.Entry != nil {
		h.String(fmt.Sprint(*e.Entry))
	} else if e.Kind == trace.RequestSent {
		h.String(fmt.Sprint(e.Request.Message)) // not the encoded bytes: gob's type IDs vary between processes
	}

	c.recorder.add(e)
	if e.MemberName == "" && e.PeerName == "" { // Raft's rules do not apply to clients
		c.checker.Observe(e)
	}
	return e
}

func (s *recorder) add(e *trace.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, e)
	e.Number = len(s.events)
	e.MemberName, e.PeerName = clientName(e.Member, s.members), clientName(e.Peer, s.members)

	if s.streamEvents {
		e.Request.Format()
		e.Reply.Format()
		s.stream(workerRecord{Event: e})
	}
}

// clientName returns "client a" for the ID of the first client, and "" for that of a member.
func clientName(id, members int) string {
	if id < members {
		return ""
	}
	return "client " + clients.Name(id-members)
}

// last returns the latest event of a kind at a member, or nil.
func (s *recorder) last(kind trace.Kind, member int) *trace.Event {
	return s.lastMatch(func(e *trace.Event) bool { return e.Kind == kind && e.Member == member })
}

// lastMatch returns the latest event that matches, or nil.
func (s *recorder) lastMatch(matches func(*trace.Event) bool) *trace.Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range slices.Backward(s.events) {
		if matches(e) {
			return e
		}
	}
	return nil
}

// addFault appends a fault to the trace.
func (s *recorder) addFault(f trace.Fault) {
	s.faults = append(s.faults, f)
	if s.stream != nil {
		s.stream(workerRecord{Fault: &f})
	}
}

// recordMessage records that a request or reply was sent, delivered or dropped.
func (c *cluster) recordMessage(call *rpcCall, kind trace.Kind) *trace.Event {
	if call.operation != nil {
		c.observeClientMessage(call, kind)
	}

	e := &trace.Event{Kind: kind, Member: call.to, Peer: call.from, Request: call.request}
	switch kind {
	case trace.RequestSent:
		e.Member = call.from
		e.Peer = call.to
		e.Code = call.senderCode
	case trace.ReplySent:
		e.Reply = call.reply
		e.Since = call.arrived
		e.IsUnsaved = call.unsaved
		e.Code = call.handlerCode
	case trace.ReplyArrived:
		e.Member = call.from
		e.Peer = call.to
		e.Reply = call.reply
		e.Code = call.senderCode
	case trace.ReplyLost:
		e.Member = call.from
		e.Peer = call.to
		e.Reply = call.reply
	default:
	}
	return c.record(e)
}

// proposalAccepted records that node, as leader, has returned an index and a term for a command.
func (c *cluster) proposalAccepted(node *Node, entry *trace.Entry, code []string) {
	if node.crashed {
		return
	}

	c.record(&trace.Event{Kind: trace.Proposed, Member: node.id, Entry: entry, Code: code})
	c.leaderSeen()
	c.fireTrigger(faults.OnPropose, node.id, -1)
}

// buildTrace returns the trace of the finished run.
func (c *cluster) buildTrace() *trace.Run {
	c.recorder.mu.Lock() // the members have not been stopped yet
	events := c.recorder.events
	c.recorder.mu.Unlock()

	run := &trace.Run{
		Seed: c.seed, Members: len(c.members), Length: c.now(), Faults: c.recorder.faults, Finding: c.recorder.finding,
		Hash: fmt.Sprintf("%012x", c.recorder.hash.Sum()&(1<<48-1)), Events: events,
	}
	if run.Finding == nil {
		return run
	}

	if run.Finding.IsViolation() {
		run.Deviations = explain.SelectDeviations(run.Finding, c.checker.Deviations())
	}
	run.Unreadable = c.coverage.Unreadable
	run.Unexported = message.ProtocolFields(c.unexportedFields)
	run.Polling = c.polling.Lines()
	run.HasEmptyDisks = c.coverage.Restarts > 0 && !slices.ContainsFunc(c.members, (*member).hasSaved)

	// A run continues after a deviation, and a history is checked only at its end.
	last := run.Finding.Last()
	run.Length = last.At
	run.Events = run.Events[:last.Number]
	run.Faults = slices.DeleteFunc(run.Faults, func(f trace.Fault) bool { return f.From > last.At })
	for _, e := range run.Events {
		e.Request.Format()
		e.Reply.Format()
	}
	return run
}

// lastReplies returns a member's last reply to another member for each method, after the given time.
func (s *recorder) lastReplies(member int, after time.Duration) (replies []*trace.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()

	seen := map[string]bool{}
	for _, e := range slices.Backward(s.events) {
		isToMember := e.Kind == trace.ReplySent && e.Peer < s.members
		if isToMember && e.Member == member && e.At > after && !seen[e.Request.Method] {
			seen[e.Request.Method] = true
			replies = append(replies, e)
		}
	}
	return replies
}
