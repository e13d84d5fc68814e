package rafttest

import (
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// story is what happened so far. Most runs find nothing, so that sentences about messages are made at the end, if at all.
type story struct {
	hash    mix.Hash
	events  []told
	faults  []trace.Fault
	finding *trace.Finding
	// stream gets each event and fault at once, if it is set.
	stream func(line)
}

// told is an event, or a message as a call and what happened to it.
type told struct {
	trace.Event
	call *call
}

// record adds an event.
func (c *cluster) record(e trace.Event) {
	e.At = c.now()
	c.story.hash.Word(uint64(e.At)) //nolint:gosec // it is not negative
	// Text is not hashed, so that rewording it changes no hash.
	c.story.hash.String(string(e.Kind))
	c.story.hash.String(e.Command)
	for _, n := range [...]int{e.Member, e.Peer, e.RPC, e.Term, e.Index} {
		c.story.hash.Word(uint64(n)) //nolint:gosec // only the bits matter
	}
	c.story.tell(told{Event: e})
}

// tell adds an event.
func (s *story) tell(t told) {
	s.events = append(s.events, t)
	if s.stream != nil {
		t.describe()
		s.stream(line{Event: &t.Event})
	}
}

// fault adds a fault.
func (s *story) fault(f trace.Fault) {
	s.faults = append(s.faults, f)
	if s.stream != nil {
		s.stream(line{Fault: &f})
	}
}

// mark adds what happened to a message.
func (c *cluster) mark(call *call, kind trace.Kind) {
	if call.operation != nil {
		c.markClient(call, kind)
		return
	}
	at := c.now()
	h := &c.story.hash
	h.Word(uint64(at))                                                      //nolint:gosec // it is not negative
	h.Word(uint64(call.number)<<8 | uint64(call.from)<<4 | uint64(call.to)) //nolint:gosec // nor are these
	h.String(string(kind))
	if kind == trace.RequestSent {
		h.String(fmt.Sprint(call.method, call.request)) // not its bytes: gob numbers types in the order in which a process uses them
	}
	c.story.tell(told{trace.Event{At: at, Kind: kind}, call})
}

// proposed notes a command that a leader has taken.
func (c *cluster) proposed(node *Node, index, term, command int) {
	if node.dead {
		return
	}
	c.record(trace.Event{
		Kind: trace.Proposed, Member: node.id, Peer: -1, Term: term, Index: index, Command: fmt.Sprint(command),
		Text: sentence("takes “%d” as entry %d of term %d", command, index, term),
	})
	c.checker.Proposed(node.id, index, term, fmt.Sprint(command))
	if c.unit == 0 { // its messages can't be read
		c.unit = 300 * time.Millisecond
		c.attack()
	}
	c.reached(moment{faults.Proposes, node.id, -1})
}

// trace returns the whole run.
func (c *cluster) trace() *trace.Run {
	run := &trace.Run{
		Seed: c.seed, Members: len(c.members), Length: c.now(), Hash: c.sum(), Faults: c.story.faults, Finding: c.story.finding,
	}
	for _, t := range c.story.events {
		t.describe()
		run.Events = append(run.Events, t.Event)
	}
	if len(c.clients) > 0 {
		upToAnswer(run)
	}
	return run
}

// sum returns the hash of the run.
func (c *cluster) sum() string {
	sum := c.story.hash.Sum()
	return hex.EncodeToString([]byte{byte(sum >> 40), byte(sum >> 32), byte(sum >> 24), byte(sum >> 16), byte(sum >> 8), byte(sum)}) //nolint:gosec // bytes
}

// describe fills in the event of a message.
func (t *told) describe() {
	if t.call == nil {
		return
	}
	r := &t.call.request
	t.Member, t.Peer, t.RPC, t.Class, t.Term = t.call.from, t.call.to, t.call.number, r.Class, r.Term
	value := t.call.values[0]
	if t.Kind == trace.ReplySent || t.Kind == trace.ReplyArrived || t.Kind == trace.ReplyLost {
		t.Member, t.Peer = t.Peer, t.Member
		value = t.call.values[1]
		if value != nil {
			reply := message.ReadReply(r.Class, value)
			t.Term, t.OK = reply.Term, reply.OK
			t.Text = aboutReply(t.call, &reply)
		}
	} else {
		t.Text, t.Index = aboutRequest(t.call, r), r.Index
		if t.Kind == trace.RequestSent {
			for _, e := range r.Entries {
				t.Entries = append(t.Entries, trace.Entry(e))
			}
		}
	}
	t.Fields = printed(value)
}

// aboutRequest says what a request asks for.
func aboutRequest(c *call, r *message.Message) string {
	switch r.Class {
	case trace.RequestVote:
		return sentence("asks member %d for its vote in term %d; its %s", c.to, r.Term, r.LastEntry())
	case trace.Heartbeat:
		return sentence("sends member %d a heartbeat of term %d; entries up to %d are committed", c.to, r.Term, r.Commit)
	case trace.AppendEntries:
		entries := sentence("entry %d", r.Index+1)
		if len(r.Entries) > 1 {
			entries = sentence("entries %d to %d", r.Index+1, r.Index+len(r.Entries))
		}
		return sentence("sends member %d %s in term %d; entries up to %d are committed", c.to, entries, r.Term, r.Commit)
	case trace.InstallSnapshot:
		return sentence("sends member %d a snapshot of entries up to %d in term %d", c.to, r.Index, r.Term)
	case trace.OtherRPC:
	}
	return sentence("calls %s of member %d", c.method, c.to)
}

// aboutReply says what a reply means.
func aboutReply(c *call, reply *message.Message) string {
	own := ""
	if reply.Term != 0 {
		own = sentence("; its own term is %d", reply.Term)
	}
	switch {
	case c.request.Class == trace.RequestVote && reply.OK:
		return sentence("votes for member %d in term %d", c.from, c.request.Term)
	case c.request.Class == trace.RequestVote:
		return sentence("does not vote for member %d", c.from) + own
	case c.request.Class == trace.OtherRPC, c.request.Class == trace.InstallSnapshot:
		return sentence("answers member %d", c.from)
	case reply.OK:
		return sentence("tells member %d that it has entries up to %d", c.from, c.request.Index+len(c.request.Entries))
	default:
		return sentence("refuses the entries of member %d", c.from) + own
	}
}

// printed returns the fields of a message as Go prints them.
func printed(value any) string {
	v := reflect.Indirect(reflect.ValueOf(value))
	if !v.IsValid() {
		return ""
	}
	const most = 400
	text := strings.Trim(fmt.Sprintf("%+v", v), "{}")
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "…"
	}
	return text
}

func sentence(format string, args ...any) string { return fmt.Sprintf(format, args...) }
