package check

import (
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// story tells a judge what members do. A log is written as "a1 b1 c2": three entries, of which the last one has command c and term 2.
type story struct{ *Checker }

// entries reads a log.
func entries(log string) (list []message.Entry) {
	for _, word := range strings.Fields(log) {
		term, err := strconv.Atoi(word[1:])
		if err != nil {
			panic(err)
		}
		list = append(list, message.Entry{Term: term, Command: word[:1]})
	}
	return list
}

// at is the entry of a log with an index, which begins at 1.
func at(log string, index int) message.Entry {
	if index == 0 {
		return message.Entry{}
	}
	return entries(log)[index-1]
}

// call sends a request. The reply is good if nothing else is said.
func (s story) call(from, to int, r message.Message, replies ...message.Message) {
	reply := message.Message{Term: r.Term, OK: r.Class != trace.InstallSnapshot, Readable: true}
	if len(replies) > 0 {
		reply = replies[0]
	}
	r.Readable = true
	s.At(s.now + time.Millisecond)
	s.RequestSent(from, &r)
	s.RequestArrived(to, &r)
	s.Handled(to, from, &r, &reply, true)
	s.ReplyArrived(from, to, &r, &reply)
}

// lost sends a request that does not arrive.
func (s story) lost(from int, r message.Message) {
	r.Readable = true
	s.RequestSent(from, &r)
}

// voteAfter is the request of a candidate with a log.
func voteAfter(term int, log string) message.Message {
	n := len(entries(log))
	return message.Message{Class: trace.RequestVote, Term: term, Index: n, EntryTerm: at(log, n).Term}
}

// entriesAfter is a request with the entries of a leader's log that come after an index.
func entriesAfter(term int, log string, after, commit int) message.Message {
	r := message.Message{Class: trace.AppendEntries, Term: term, Index: after, EntryTerm: at(log, after).Term, Entries: entries(log)[after:], Commit: commit}
	if len(r.Entries) == 0 {
		r.Class = trace.Heartbeat
	}
	return r
}

// elect lets a member ask for votes and get some.
func (s story) elect(candidate, term int, log string, voters ...int) {
	s.lost(candidate, voteAfter(term, log))
	for _, voter := range voters {
		s.call(candidate, voter, voteAfter(term, log))
	}
}

// take lets a leader take the last entry of a log as a new command.
func (s story) take(leader int, log string) {
	n := len(entries(log))
	s.Proposed(leader, n, at(log, n).Term, at(log, n).Command)
}

// send lets a leader replicate the entries after an index.
func (s story) send(leader, term int, log string, after, commit int, followers ...int) {
	s.lost(leader, entriesAfter(term, log, after, commit))
	for _, follower := range followers {
		s.call(leader, follower, entriesAfter(term, log, after, commit))
	}
}

// apply gives the entry of a log with an index to state machines.
func (s story) apply(log string, index int, members ...int) {
	for _, id := range members {
		s.Applied(id, index, at(log, index).Command)
	}
}

// restart lets a member crash and start again, without a snapshot.
func (s story) restart(id int) {
	s.At(s.now + time.Millisecond)
	s.Restarted(id, 0, false)
	s.At(s.now + time.Millisecond)
}

// accepted and refused are replies of a member with a term of its own.
func accepted(term int) message.Message { return message.Message{Term: term, OK: true, Readable: true} }
func refused(term int) message.Message  { return message.Message{Term: term, Readable: true} }
