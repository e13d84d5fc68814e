package verify

import (
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// script feeds a Checker with the actions of members. A log is written as "a1 b1 c2": a command and a term per entry.
type script struct{ *Checker }

// parseLog parses a log such as "a1 b1 c2".
func parseLog(log string) (list []trace.Entry) {
	for _, word := range strings.Fields(log) {
		term, err := strconv.Atoi(word[1:])
		if err != nil {
			panic(err)
		}
		list = append(list, trace.Entry{Term: term, Command: word[:1]})
	}
	return list
}

// entryAt returns the entry of a log at a 1-based index.
func entryAt(log string, index int) trace.Entry {
	if index == 0 {
		return trace.Entry{}
	}
	return parseLog(log)[index-1]
}

// call performs a complete RPC. The reply is successful unless another one is given.
func (s script) call(from, to int, r message.Message, replies ...message.Message) {
	reply := message.Message{Term: r.Term, OK: r.Class != trace.InstallSnapshot, Readable: true}
	if len(replies) > 0 {
		reply = replies[0]
	}
	r.Readable = true
	s.SetTime(s.now.at + time.Millisecond)
	s.RequestSent(from, &r)
	s.RequestArrived(to, &r)
	s.RequestHandled(to, from, &r, &reply)
	s.ReplyArrived(from, to, &r, &reply)
}

// sendDropped sends a request that does not arrive.
func (s script) sendDropped(from int, r message.Message) {
	r.Readable = true
	s.RequestSent(from, &r)
}

// voteRequest returns the RequestVote of a candidate with the given log.
func voteRequest(term int, log string) message.Message {
	n := len(parseLog(log))
	return message.Message{Class: trace.RequestVote, Term: term, Index: n, EntryTerm: entryAt(log, n).Term}
}

// appendRequest returns an AppendEntries with the entries of log after an index.
func appendRequest(term int, log string, after, commit int) message.Message {
	r := message.Message{Class: trace.AppendEntries, Term: term, Index: after, EntryTerm: entryAt(log, after).Term, Entries: parseLog(log)[after:], Commit: commit}
	if len(r.Entries) == 0 {
		r.Class = trace.Heartbeat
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
	s.Proposed(leader, n, entryAt(log, n).Term, entryAt(log, n).Command)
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
		s.Applied(id, index, entryAt(log, index).Command)
	}
}

// restart lets a member crash and start again, without a snapshot.
func (s script) restart(id int) {
	s.SetTime(s.now.at + time.Millisecond)
	s.Restarted(id, 0, false)
	s.SetTime(s.now.at + time.Millisecond)
}

// accepted and rejected return the replies of a member in the given term.
func accepted(term int) message.Message { return message.Message{Term: term, OK: true, Readable: true} }
func rejected(term int) message.Message { return message.Message{Term: term, Readable: true} }
