package verify

import (
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// script feeds a Checker with the actions of members. A log is written as "a1 b1 c2": a command and a term per entry.
type script struct {
	*Checker
	count *int
}

// newScript returns a script with five running members.
func newScript() script {
	s := script{New(5), new(0)}
	for id := range 5 {
		s.restart(id)
	}
	return s
}

func (s script) observe(e trace.Event) *trace.Event {
	*s.count++
	e.Number = *s.count
	e.At = time.Duration(*s.count)
	s.Observe(&e)
	return &e
}

func (s script) note(kind trace.Kind, member, index, term int, command string) {
	s.observe(trace.Event{Kind: kind, Member: member, Entry: &trace.Entry{Index: index, Term: term, Command: command}})
}

func (s script) proposed(id, index, term int, command string) {
	s.note(trace.Proposed, id, index, term, command)
}

func (s script) appliedAt(id, index int, command string) {
	s.note(trace.Applied, id, index, 0, command)
}
func (s script) install(id, index int) { s.note(trace.SnapshotApplied, id, index, 0, "") }

// deliver lets a request arrive, and returns the function that replies to it.
func (s script) deliver(from, to int, r message.Message) func(message.Message) {
	request := s.sendDropped(from, r)
	arrival := s.observe(trace.Event{Kind: trace.RequestArrived, Member: to, Peer: from, Request: request})
	return func(m message.Message) {
		reply := &trace.Message{Message: m}
		s.observe(trace.Event{Kind: trace.ReplySent, Member: to, Peer: from, Request: request, Reply: reply, Since: arrival.At})
		s.observe(trace.Event{Kind: trace.ReplyArrived, Member: from, Peer: to, Request: request, Reply: reply})
	}
}

// parseLog parses a log such as "a1 b1 c2".
func parseLog(log string) (list []message.Entry) {
	for word := range strings.FieldsSeq(log) {
		term, err := strconv.Atoi(word[1:])
		if err != nil {
			panic(err)
		}
		list = append(list, message.Entry{Term: term, Command: word[:1]})
	}
	return list
}

// entryAt returns the entry of a log at a 1-based index.
func entryAt(log string, index int) message.Entry {
	if index == 0 {
		return message.Entry{}
	}
	return parseLog(log)[index-1]
}

// call performs a complete RPC. The reply is successful unless another one is given.
func (s script) call(from, to int, r message.Message, replies ...message.Message) {
	reply := message.Message{Term: r.Term, OK: r.Class != message.InstallSnapshot, Readable: true}
	if len(replies) > 0 {
		reply = replies[0]
	}
	s.deliver(from, to, r)(reply)
}

// sendDropped sends a request that does not arrive.
func (s script) sendDropped(from int, r message.Message) *trace.Message {
	r.Readable = true
	return s.observe(trace.Event{Kind: trace.RequestSent, Member: from, Request: &trace.Message{Message: r}}).Request
}

// voteRequest returns the RequestVote of a candidate with the given log.
func voteRequest(term int, log string) message.Message {
	n := len(parseLog(log))
	return message.Message{Class: message.RequestVote, Term: term, Index: n, EntryTerm: entryAt(log, n).Term}
}

// appendRequest returns an AppendEntries with the entries of log after an index.
func appendRequest(term int, log string, after, commit int) message.Message {
	r := message.Message{Class: message.AppendEntries, Term: term, Index: after, EntryTerm: entryAt(log, after).Term, Entries: parseLog(log)[after:], Commit: commit}
	if len(r.Entries) == 0 {
		r.Class = message.Heartbeat
	}
	return r
}

// elect starts an election in which the given voters grant their votes.
func (s script) elect(candidate, term int, log string, voters ...int) {
	s.sendDropped(candidate, voteRequest(term, log))
	for _, voter := range voters {
		s.call(candidate, voter, voteRequest(term, log))
	}
}

// propose makes a leader append the last entry of log as a new command.
func (s script) propose(leader int, log string) {
	n := len(parseLog(log))
	s.proposed(leader, n, entryAt(log, n).Term, entryAt(log, n).Command)
}

// send lets a leader replicate the entries after an index.
func (s script) send(leader, term int, log string, after, commit int, followers ...int) {
	s.sendDropped(leader, appendRequest(term, log, after, commit))
	for _, follower := range followers {
		s.call(leader, follower, appendRequest(term, log, after, commit))
	}
}

// apply makes the members apply the entry of log at index.
func (s script) apply(log string, index int, members ...int) {
	for _, id := range members {
		s.appliedAt(id, index, entryAt(log, index).Command)
	}
}

// restart lets a member crash and start again, without a snapshot.
func (s script) restart(id int) {
	s.observe(trace.Event{Kind: trace.Started, Member: id})
}

// accepted and rejected return the replies of a member in the given term.
func accepted(term int) message.Message { return message.Message{Term: term, OK: true, Readable: true} }
func rejected(term int) message.Message { return message.Message{Term: term, Readable: true} }
