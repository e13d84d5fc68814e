package check

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// TestProperties has two stories for each property: one that breaks it, and one that is nearly the same and right. There are five members.
func TestProperties(t *testing.T) {
	for _, x := range []struct {
		property, name string
		wrong, right   func(story)
	}{
		{
			"ElectionSafety", "two leaders",
			func(s story) {
				s.elect(0, 1, "", 1, 2)
				s.elect(3, 1, "", 4, 2)
				s.send(0, 1, "", 0, 0)
				s.send(3, 1, "", 0, 0)
			},
			func(s story) {
				s.elect(0, 1, "", 1, 2)
				s.elect(3, 2, "", 4, 2)
				s.send(0, 1, "", 0, 0)
				s.send(3, 2, "", 0, 0)
			},
		},
		{
			"LogMatching", "another entry",
			func(s story) { s.replicate("a1"); s.send(0, 1, "b1", 0, 0) },
			func(s story) { s.replicate("a1"); s.send(0, 1, "a1", 0, 0) },
		},
		{
			"LogMatching", "other entries before it",
			func(s story) { s.secondLeader("b2 c2"); s.send(2, 2, "a1 c2", 1, 0) },
			func(s story) { s.secondLeader("b2 c2"); s.send(2, 2, "b2 c2", 1, 0) },
		},
		{
			"LeaderCompleteness", "a leader replaces an entry",
			func(s story) { s.committed(); s.elect(3, 2, "", 1, 4); s.take(3, "b2") },
			func(s story) { s.committed(); s.elect(1, 2, "a1", 2, 4); s.take(1, "a1 b2") },
		},
		{
			"LeaderCompleteness", "a leader sends another entry",
			func(s story) { s.committed(); s.elect(3, 2, "", 1, 4); s.send(3, 2, "-2", 0, 0) },
			func(s story) { s.committed(); s.elect(1, 2, "a1", 2, 4); s.send(1, 2, "a1 -2", 0, 0) },
		},
		{
			"LeaderCompleteness", "a leader has another entry",
			func(s story) { s.committed(); s.elect(3, 3, "-2", 1, 4); s.send(3, 3, "-2", 1, 0) },
			func(s story) { s.committed(); s.elect(1, 3, "a1", 2, 4); s.send(1, 3, "a1", 1, 0) },
		},
		{
			"LeaderAppendOnly", "a leader replaces its entry",
			func(s story) { s.replicate("a1", 1); s.take(0, "b1") },
			func(s story) { s.replicate("a1", 1); s.take(0, "a1 b1") },
		},
		{
			"StateMachineSafety", "two commands at one place",
			func(s story) { s.committed(); s.apply("b1", 1, 1) },
			func(s story) { s.committed(); s.apply("a1", 1, 1) },
		},
		{
			"ApplyOrder", "an entry again",
			func(s story) { s.committed(); s.apply("a1", 1, 0) },
			func(s story) { s.committed(); s.restart(0); s.apply("a1", 1, 0) },
		},
		{
			"ApplyOrder", "an entry of the snapshot again",
			func(s story) { s.committed(); s.Restarted(0, 1, true); s.apply("a1", 1, 0) },
			func(s story) { s.committed(); s.Restarted(0, 0, true); s.apply("a1", 1, 0) },
		},
		{
			"ApplyOrder", "an old snapshot",
			func(s story) { s.committed(); s.SnapshotApplied(0, 0) },
			func(s story) { s.committed(); s.SnapshotApplied(0, 1) },
		},
		{
			"ApplyOrder", "a command is left out",
			func(s story) { s.replicate("a1 b1 c1", 1, 2); s.apply("a1 b1 c1", 1, 0); s.apply("a1 b1 c1", 3, 0) },
			func(s story) { s.replicate("a1 -1 c1", 1, 2); s.apply("a1 -1 c1", 1, 0); s.apply("a1 -1 c1", 3, 0) },
		},
		{
			"Index", "a command moves",
			func(s story) { s.replicate("a1"); s.Applied(0, 2, "a") },
			func(s story) { s.replicate("a1", 1, 2); s.Applied(0, 1, "a") },
		},
		{
			"AppliedOnce", "a command comes twice",
			func(s story) { s.committed(); s.Proposed(0, 2, 1, "b"); s.Applied(0, 2, "a") },
			func(s story) {
				s.committed()
				s.Proposed(0, 2, 1, "b")
				s.send(0, 1, "a1 b1", 1, 1, 1, 2)
				s.Applied(0, 2, "b")
			},
		},
	} {
		t.Run(x.property+"/"+x.name, func(t *testing.T) {
			wrong := story{New(5)}
			x.wrong(wrong)
			if f := wrong.Broken(); f == nil || f.Property != x.property {
				t.Errorf("it is not seen: %+v", f)
			}
			right := story{New(5)}
			x.right(right)
			right.silent(t)
		})
	}
}

// committed lets member 0 commit and apply an entry that members 1 and 2 also have.
func (s story) committed() {
	s.replicate("a1", 1, 2)
	s.apply("a1", 1, 0)
	s.send(0, 1, "a1", 1, 1, 1, 2)
}

// secondLeader lets member 2 win term 2 without the entry of member 0, and write its own log.
func (s story) secondLeader(log string) {
	s.replicate("a1")
	s.elect(2, 2, "", 3, 4)
	s.send(2, 2, log, 0, 0)
}

// TestRight has what a right Raft may do, and what looks wrong at first sight.
func TestRight(t *testing.T) {
	for _, x := range []struct {
		name string
		tell func(story)
	}{
		{"a leader repeats requests of its earlier terms", func(s story) {
			s.replicate("a1", 1, 2)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1 -2", 1, 0)
			s.lost(0, entriesAfter(1, "a1", 0, 0))
			s.call(0, 1, entriesAfter(2, "a1 -2", 1, 0))
			s.call(0, 2, entriesAfter(2, "a1 -2", 1, 0))
			s.apply("a1 -2", 1, 0)
		}},
		{"a leader goes on to ask for votes", func(s story) {
			s.replicate("a1", 1, 2)
			s.lost(0, voteAfter(1, ""))
			s.apply("a1", 1, 0)
		}},
		{"a candidate follows, and repeats its old requests", func(s story) {
			s.elect(3, 1, "")
			s.replicate("a1", 3, 1)
			s.lost(3, voteAfter(1, ""))
		}},
		{"an old leader's requests are refused", func(s story) {
			s.replicate("a1")
			s.elect(1, 2, "", 2, 3)
			s.send(1, 2, "-2", 0, 0, 2, 3)
			s.call(0, 2, entriesAfter(1, "a1", 0, 0), refused(2))
		}},
		{"the next leader commits the entries of a deposed one", func(s story) {
			s.replicate("a1", 1, 2)
			s.elect(1, 2, "a1", 2, 3)
			s.send(1, 2, "a1 -2", 0, 0, 0, 2, 3)
			s.apply("a1 -2", 1, 1)
			s.apply("a1 -2", 2, 1)
			s.send(1, 2, "a1 -2", 2, 2, 0)
			s.apply("a1 -2", 1, 0)
			s.apply("a1 -2", 2, 0)
		}},
		{"a leader loses entries that it has neither saved nor committed", func(s story) {
			s.replicate("a1")
			s.restart(0)
			s.elect(1, 2, "", 0, 2)
		}},
		{"a snapshot takes the place of entries that others lack", func(s story) {
			s.replicate("a1 b1", 1, 2)
			s.apply("a1 b1", 1, 0)
			s.apply("a1 b1", 2, 0)
			s.SnapshotTaken(0, 2)
			s.call(0, 3, snapshot(1, 2, 1))
			s.SnapshotApplied(3, 2)
			s.send(0, 1, "a1 b1 -1", 2, 2, 3)
			s.elect(3, 2, "a1 b1 -1", 1, 2)
		}},
		{"a follower applies an entry, and crashes before it has saved that and its snapshot", func(s story) {
			s.replicate("a1", 1, 2)
			s.send(0, 1, "a1", 1, 1, 1)
			s.apply("a1 b1", 1, 1)
			r := entriesAfter(1, "a1 b1", 1, 2)
			r.Readable = true
			s.RequestArrived(1, &r)
			s.apply("a1 b1", 2, 1)
			s.SnapshotTaken(1, 2)
			s.restart(1)
			s.elect(1, 2, "a1")
		}},
		{"a snapshot takes the place of a deposed leader's entries", func(s story) {
			s.replicate("a1 b1", 1)
			s.elect(2, 2, "", 3, 4)
			s.take(2, "c2")
			s.take(2, "c2 d2")
			s.send(2, 2, "c2 d2", 0, 0, 3, 4)
			s.send(2, 2, "c2 d2", 2, 2, 3, 4)
			for _, id := range []int{2, 3, 4} {
				s.apply("c2 d2", 1, id)
				s.apply("c2 d2", 2, id)
				s.SnapshotTaken(id, 2)
			}
			s.send(0, 1, "a1 b1", 2, 0, 1)
			s.call(2, 0, snapshot(2, 2, 2))
			s.SnapshotApplied(0, 2)
			s.send(2, 2, "c2 d2 -2", 2, 2, 0)
		}},
		{"a snapshot is refused in silence", func(s story) {
			s.replicate("a1 b1", 1, 2)
			s.call(0, 3, snapshot(1, 2, 1))
			s.elect(3, 2, "")
		}},
		{"a follower deletes what conflicts when it refuses entries", func(s story) {
			s.replicate("a1 b1", 1)
			s.elect(2, 2, "", 3, 4)
			s.call(2, 1, entriesAfter(2, "-2 -2 -2", 2, 0), refused(2))
			s.elect(1, 3, "a1")
		}},
		{"so it does if no message has shown the entry that conflicts", func(s story) {
			s.elect(0, 1, "", 1, 2)
			s.send(0, 1, "a1 b1 c1", 2, 0, 1)
			s.elect(2, 2, "", 3, 4)
			s.call(2, 1, entriesAfter(2, "-2 -2 -2", 2, 0), refused(2))
			s.elect(1, 3, "a1")
		}},
		{"a follower accepts heartbeats without a look at its log", func(s story) {
			s.replicate("a1", 1, 2)
			s.send(0, 1, "a1", 1, 0, 3)
			s.elect(3, 2, "")
		}},
		{"a follower obeys heartbeats, and calls them no success", func(s story) {
			s.replicate("a1", 1, 2)
			s.call(0, 1, entriesAfter(1, "a1", 1, 1), refused(1))
			s.apply("a1", 1, 1)
		}},
		{"replies have no term", func(s story) {
			s.elect(0, 1, "", 1, 2)
			s.take(0, "a1")
			s.call(0, 1, entriesAfter(1, "a1", 0, 0), accepted(0))
			s.call(0, 2, entriesAfter(1, "a1", 0, 0), accepted(0))
			s.apply("a1", 1, 0)
		}},
		{"replies have the term from before the request", func(s story) {
			s.elect(1, 1, "")
			s.call(0, 1, voteAfter(5, ""), accepted(1))
			s.call(0, 1, voteAfter(5, ""), accepted(5))
		}},
		{"votes can't be read", func(s story) {
			s.take(0, "a1")
			s.send(0, 1, "a1", 0, 0, 1, 2)
		}},
		{"replies to AppendEntries can't be read", func(s story) {
			s.elect(0, 1, "", 1, 2)
			s.take(0, "a1")
			s.call(0, 1, entriesAfter(1, "a1", 0, 0), message.Message{})
			s.apply("a1", 1, 0)
			s.send(0, 1, "a1", 1, 1)
		}},
		{"commands are sent in another form", func(s story) {
			s.elect(0, 1, "", 1, 2)
			s.take(0, "a1")
			s.send(0, 1, "A1", 0, 0, 1, 2)
			s.apply("a1", 1, 0)
			s.elect(1, 2, "A1", 2, 3)
			s.send(1, 2, "A1", 0, 0)
		}},
		{"the log begins at 0, and the state machine at 1", func(s story) {
			send := func(to int, r message.Message) {
				r.Index--
				r.Commit--
				s.call(0, to, r)
			}
			s.elect(0, 1, "", 1, 2)
			send(1, entriesAfter(1, "-1", 0, 0))
			send(2, entriesAfter(1, "-1", 0, 0))
			s.take(0, "-1 b1")
			send(1, entriesAfter(1, "-1 b1", 1, 1))
			send(2, entriesAfter(1, "-1 b1", 1, 1))
			s.apply("-1 b1", 2, 0)
			r := voteAfter(2, "-1 b1")
			r.Index--
			s.call(1, 2, r)
		}},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := story{New(5)}
			x.tell(s)
			s.silent(t)
		})
	}
}

// snapshot is a request with a snapshot that ends with an entry.
func snapshot(term, index, entryTerm int) message.Message {
	return message.Message{Class: trace.InstallSnapshot, Term: term, Index: index, EntryTerm: entryTerm}
}

// TestSlow has members that wait for their disk before they answer. Meanwhile they get other requests, and apply entries.
func TestSlow(t *testing.T) {
	s := story{New(3)}
	s.elect(0, 1, "", 1)
	s.take(0, "a1")
	begin := func(to int, r message.Message) *message.Message {
		r.Readable = true
		s.RequestArrived(to, &r)
		return &r
	}
	first := begin(1, entriesAfter(1, "a1", 0, 0))
	second := begin(1, entriesAfter(1, "a1", 1, 1))
	candidate := begin(1, voteAfter(2, "a1"))
	s.apply("a1", 1, 1)
	s.elect(1, 3, "a1")
	s.At(s.now + time.Millisecond)
	for _, r := range []*message.Message{candidate, second, first} {
		reply := accepted(r.Term)
		s.Handled(1, 0, r, &reply, false)
	}
	if f := s.Difference(); f != nil || s.Broken() != nil {
		t.Errorf("wrong alarm: %+v, %+v", f, s.Broken())
	}
}

// TestHint: a candidate that steps down and votes for another one loses nothing, unless something else breaks.
func TestHint(t *testing.T) {
	s := story{New(3)}
	s.elect(0, 1, "")
	s.elect(1, 1, "", 0)
	s.call(0, 2, voteAfter(1, ""))
	if f := s.Difference(); f != nil {
		t.Errorf("wrong alarm: %+v", *f)
	}
	s.send(0, 1, "", 0, 0)
	s.send(1, 1, "", 0, 0)
	if f := s.Broken(); f == nil || f.Mistake != mistakes[CandidateVotes].words {
		t.Errorf("the hint does not explain what broke: %+v", f)
	}
}
