package verify

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Each property has a script that violates it, and a nearly identical correct one. There are five members.
func TestProperties(t *testing.T) {
	for _, x := range []struct {
		property, name string
		wrong, right   func(script)
	}{
		{
			"ElectionSafety", "two leaders",
			func(s script) {
				s.elect(0, 1, "", 1, 2)
				s.elect(3, 1, "", 4, 2)
				s.send(0, 1, "", 0, 0)
				s.send(3, 1, "", 0, 0)
			},
			func(s script) {
				s.elect(0, 1, "", 1, 2)
				s.elect(3, 2, "", 4, 2)
				s.send(0, 1, "", 0, 0)
				s.send(3, 2, "", 0, 0)
			},
		},
		{
			"LogMatching", "another entry",
			func(s script) { s.replicate("a1"); s.send(0, 1, "b1", 0, 0) },
			func(s script) { s.replicate("a1"); s.send(0, 1, "a1", 0, 0) },
		},
		{
			"LogMatching", "other entries before it",
			func(s script) { s.electSecondLeader(); s.send(2, 2, "a1 c2", 0, 0) },
			func(s script) { s.electSecondLeader(); s.send(2, 2, "b2 c2", 0, 0) },
		},
		{
			"LeaderCompleteness", "a leader replaces an entry",
			func(s script) { s.commitFirstEntry(); s.elect(3, 2, "", 1, 4); s.propose(3, "b2") },
			func(s script) { s.commitFirstEntry(); s.elect(1, 2, "a1", 2, 4); s.propose(1, "a1 b2") },
		},
		{
			"LeaderCompleteness", "a leader sends another entry",
			func(s script) { s.commitFirstEntry(); s.elect(3, 2, "", 1, 4); s.send(3, 2, "-2", 0, 0) },
			func(s script) { s.commitFirstEntry(); s.elect(1, 2, "a1", 2, 4); s.send(1, 2, "a1 -2", 0, 0) },
		},
		{
			"Index", "two commands get one index",
			func(s script) { s.replicate("a1", 1); s.propose(0, "b1") },
			func(s script) { s.replicate("a1", 1); s.propose(0, "a1 b1") },
		},
		{
			"StateMachineSafety", "two commands at one index",
			func(s script) { s.commitFirstEntry(); s.apply("b1", 1, 1) },
			func(s script) { s.commitFirstEntry(); s.apply("a1", 1, 1) },
		},
		{
			"ApplyOrder", "an entry again",
			func(s script) { s.commitFirstEntry(); s.apply("a1", 1, 0) },
			func(s script) { s.commitFirstEntry(); s.restart(0); s.apply("a1", 1, 0) },
		},
		{
			"ApplyOrder", "an entry of the snapshot again",
			func(s script) { s.commitFirstEntry(); s.note(trace.Started, 0, 1, 0, ""); s.apply("a1", 1, 0) },
			func(s script) { s.commitFirstEntry(); s.note(trace.Started, 0, 0, 0, ""); s.apply("a1", 1, 0) },
		},
		{
			"ApplyOrder", "an old snapshot",
			func(s script) { s.commitFirstEntry(); s.install(0, 0) },
			func(s script) { s.commitFirstEntry(); s.install(0, 1) },
		},
		{
			"ApplyOrder", "a command is skipped",
			func(s script) { s.replicate("a1 b1 c1", 1, 2); s.apply("a1 b1 c1", 1, 0); s.apply("a1 b1 c1", 3, 0) },
			func(s script) { s.replicate("a1 -1 c1", 1, 2); s.apply("a1 -1 c1", 1, 0); s.apply("a1 -1 c1", 3, 0) },
		},
		{
			"Index", "a command moves",
			func(s script) { s.replicate("a1"); s.appliedAt(0, 2, "a") },
			func(s script) { s.replicate("a1", 1, 2); s.appliedAt(0, 1, "a") },
		},
		{
			"Index", "a command is replaced",
			func(s script) { s.replicate("a1 b1", 1, 2); s.appliedAt(0, 1, "<nil>"); s.appliedAt(0, 2, "b") },
			func(s script) { s.replicate("-1 b1", 1, 2); s.appliedAt(0, 1, "<nil>"); s.appliedAt(0, 2, "b") },
		},
		{
			"AppliedOnce", "a command comes twice",
			func(s script) { s.commitFirstEntry(); s.proposed(0, 2, 1, "b"); s.appliedAt(0, 2, "a") },
			func(s script) {
				s.commitFirstEntry()
				s.proposed(0, 2, 1, "b")
				s.send(0, 1, "a1 b1", 1, 1, 1, 2)
				s.appliedAt(0, 2, "b")
			},
		},
	} {
		t.Run(x.property+"/"+x.name, func(t *testing.T) {
			wrong := newScript()
			x.wrong(wrong)
			if f := wrong.Violation(); f == nil || string(f.Property) != x.property {
				t.Errorf("the violation is not detected: %+v", f)
			}
			right := newScript()
			x.right(right)
			right.expectNoFinding(t)
		})
	}
}

// commitFirstEntry lets member 0 commit and apply an entry that members 1 and 2 also have.
func (s script) commitFirstEntry() {
	s.replicate("a1", 1, 2)
	s.apply("a1", 1, 0)
	s.send(0, 1, "a1", 1, 1, 1, 2)
}

// electSecondLeader lets member 2 win term 2 without the entry of member 0, and write its own log.
func (s script) electSecondLeader() {
	s.replicate("a1")
	s.elect(2, 2, "", 3, 4)
	s.send(2, 2, "b2 c2", 0, 0)
}

// A request whose numbers contradict Propose says nothing about a log.
func TestRequestWithOtherNumbers(t *testing.T) {
	s := newScript()
	s.commitFirstEntry()
	s.elect(1, 2, "a1", 2, 4)
	s.proposed(1, 3, 2, "c")
	s.sendDropped(1, appendRequest(2, "c2", 0, 0))
	if _, logs := s.Followed(); logs || s.Violation() != nil {
		t.Errorf("logs are followed: %t; violation: %+v", logs, s.Violation())
	}
}

// A deposed leader may read its log while the next leader overwrites it. Such a request shows no log that ever existed.
func TestRequestOfDeposedLeader(t *testing.T) {
	mixed, overwrite := appendRequest(1, "a1 c2", 0, 0), appendRequest(2, "b2 c2", 0, 0)
	for name, depose := range map[string]func(script){
		"after its reply":  func(s script) { s.call(2, 0, overwrite) },
		"before its reply": func(s script) { s.deliver(2, 0, overwrite) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScript()
			s.electSecondLeader()
			depose(s)
			s.sendDropped(0, mixed)
			s.call(0, 3, mixed, rejected(2))
			if f := s.Violation(); f != nil || !slices.Contains(s.findings(), trace.EntryTerms) {
				t.Fatalf("want only a deviation while no member has accepted the request, got %+v", f)
			}

			s.call(0, 1, mixed)
			f := s.Violation()
			if f == nil || f.Property != "LogMatching" {
				t.Fatalf("the violation is not detected: %+v", f)
			}
			if last := f.Last(); last.Member != 1 || last.Kind != trace.ReplySent {
				t.Errorf("the last step is %+v", last)
			}
		})
	}
}

// A correct Raft may do these things, although they look suspicious.
func TestNoFalsePositives(t *testing.T) {
	for _, x := range []struct {
		name string
		run  func(script)
	}{
		{"a leader repeats requests of its earlier terms", func(s script) {
			s.replicate("a1", 1, 2)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1 -2", 1, 0)
			s.sendDropped(0, appendRequest(1, "a1", 0, 0))
			s.call(0, 1, appendRequest(2, "a1 -2", 1, 0))
			s.call(0, 2, appendRequest(2, "a1 -2", 1, 0))
			s.apply("a1 -2", 1, 0)
		}},
		{"a leader keeps requesting votes", func(s script) {
			s.replicate("a1", 1, 2)
			s.sendDropped(0, voteRequest(1, ""))
			s.apply("a1", 1, 0)
		}},
		{"a candidate follows, and repeats its old requests", func(s script) {
			s.elect(3, 1, "")
			s.replicate("a1", 3, 1)
			s.sendDropped(3, voteRequest(1, ""))
		}},
		{"a candidate repeats its request after the winner has replaced and compacted its last entry", func(s script) {
			s.replicate("a1")
			s.elect(0, 2, "a1")
			s.elect(1, 2, "", 2, 3)
			s.propose(1, "b2")
			s.send(1, 2, "b2", 0, 0, 0, 2)
			s.apply("b2", 1, 1)
			s.send(1, 2, "b2", 1, 1, 0)
			s.apply("b2", 1, 0)
			s.sendDropped(0, voteRequest(2, "a1"))
		}},
		{"a follower acknowledges an entry by a heartbeat, before it replies to the request with that entry", func(s script) {
			s.replicate("a1", 1)
			s.deliver(0, 2, appendRequest(1, "a1", 0, 0))
			s.send(0, 1, "a1", 1, 0, 2)
			s.apply("a1", 1, 0)
		}},
		{"an old leader's requests are refused", func(s script) {
			s.replicate("a1")
			s.elect(1, 2, "", 2, 3)
			s.send(1, 2, "-2", 0, 0, 2, 3)
			s.call(0, 2, appendRequest(1, "a1", 0, 0), rejected(2))
		}},
		{"the next leader commits the entries of a deposed one", func(s script) {
			s.replicate("a1", 1, 2)
			s.elect(1, 2, "a1", 2, 3)
			s.send(1, 2, "a1 -2", 0, 0, 0, 2, 3)
			s.apply("a1 -2", 1, 1)
			s.apply("a1 -2", 2, 1)
			s.send(1, 2, "a1 -2", 2, 2, 0)
			s.apply("a1 -2", 1, 0)
			s.apply("a1 -2", 2, 0)
		}},
		{"a leader loses entries that it has neither saved nor committed", func(s script) {
			s.replicate("a1")
			s.restart(0)
			s.elect(1, 2, "", 0, 2)
		}},
		{"a snapshot takes the place of entries that others lack", func(s script) {
			s.replicate("a1 b1", 1, 2)
			s.apply("a1 b1", 1, 0)
			s.apply("a1 b1", 2, 0)
			s.call(0, 3, snapshotRequest(1, 2, 1))
			s.install(3, 2)
			s.send(0, 1, "a1 b1 -1", 2, 2, 3)
			s.elect(3, 2, "a1 b1 -1", 1, 2)
		}},
		{"a follower applies an entry, and crashes before it has saved that and its snapshot", func(s script) {
			s.replicate("a1", 1, 2)
			s.send(0, 1, "a1", 1, 1, 1)
			s.apply("a1 b1", 1, 1)
			s.send(0, 1, "a1 b1", 1, 1, 2, 3)
			s.deliver(0, 1, appendRequest(1, "a1 b1", 1, 2))
			s.apply("a1 b1", 2, 1)
			s.restart(1)
			s.elect(1, 2, "a1")
		}},
		{"a snapshot takes the place of a deposed leader's entries", func(s script) {
			s.replicate("a1 b1", 1)
			s.elect(2, 2, "", 3, 4)
			s.propose(2, "c2")
			s.propose(2, "c2 d2")
			s.send(2, 2, "c2 d2", 0, 0, 3, 4)
			s.send(2, 2, "c2 d2", 2, 2, 3, 4)
			for _, id := range []int{2, 3, 4} {
				s.apply("c2 d2", 1, id)
				s.apply("c2 d2", 2, id)
			}

			s.send(0, 1, "a1 b1", 2, 0, 1)
			s.call(2, 0, snapshotRequest(2, 2, 2))
			s.install(0, 2)
			s.send(2, 2, "c2 d2 -2", 2, 2, 0)
		}},
		{"a snapshot is silently ignored", func(s script) {
			s.replicate("a1 b1", 1, 2)
			s.call(0, 3, snapshotRequest(1, 2, 1))
			s.elect(3, 2, "")
		}},
		{"a follower deletes what conflicts when it refuses entries", func(s script) {
			s.replicate("a1 b1", 1)
			s.elect(2, 2, "", 3, 4)
			s.call(2, 1, appendRequest(2, "-2 -2 -2", 2, 0), rejected(2))
			s.elect(1, 3, "a1")
		}},
		{"a follower deletes a conflicting entry that no message has revealed", func(s script) {
			s.elect(0, 1, "", 1, 2)
			s.send(0, 1, "a1 b1 c1", 2, 0, 1)
			s.elect(2, 2, "", 3, 4)
			s.call(2, 1, appendRequest(2, "-2 -2 -2", 2, 0), rejected(2))
			s.elect(1, 3, "a1")
		}},
		{"a vote is repeated without comparing the logs again", func(s script) {
			s.replicate("a1", 1, 2)
			s.call(0, 1, voteRequest(1, ""))
		}},
		{"a former leader acknowledges the next one, and restarts", func(s script) {
			s.replicate("a1", 1)
			s.elect(1, 2, "a1", 2, 3)
			s.propose(1, "a1 b2")
			s.send(1, 2, "a1 b2", 1, 0, 0)
			s.restart(0)
			s.send(1, 2, "a1 b2", 0, 0, 2)
			s.apply("a1 b2", 1, 1)
			s.apply("a1 b2", 2, 1)
		}},
		{"the indices of Propose and Apply don't count no-ops", func(s script) {
			s.elect(0, 1, "", 1, 2)
			s.proposed(0, 1, 1, "a")
			s.send(0, 1, "-1 a1", 0, 0, 1, 2)
			s.appliedAt(0, 1, "a")
			s.elect(1, 2, "-1 a1", 0, 2)
			s.proposed(1, 2, 2, "b")
			s.send(1, 2, "-1 a1 -2 b2", 0, 0, 0, 2)
			s.proposed(1, 3, 2, "c")
			s.appliedAt(1, 1, "a")
			s.appliedAt(1, 2, "b")
		}},
		{"a deposed leader accepts a command, and its successor's messages can't be read", func(s script) {
			s.proposed(0, 1, 1, "a")
			s.appliedAt(2, 2, "no-op")
			s.proposed(0, 2, 1, "b")
		}},
		{"a follower commits on a heartbeat but replies false", func(s script) {
			s.replicate("a1", 1, 2)
			s.call(0, 1, appendRequest(1, "a1", 1, 1), rejected(1))
			s.apply("a1", 1, 1)
		}},
		{"a follower accepts a heartbeat without checking its log", func(s script) {
			s.replicate("a1", 1, 2)
			s.send(0, 1, "a1", 1, 0, 3)
			s.elect(3, 2, "")
		}},
		{"a member waits for its disk before it replies", func(s script) {
			s.replicate("a1", 2, 3)
			toLeader := s.deliver(0, 1, appendRequest(1, "a1", 0, 1))
			toCandidate := s.deliver(2, 1, voteRequest(2, "a1"))
			s.apply("a1", 1, 1)
			s.elect(1, 3, "a1")
			toCandidate(accepted(2))
			toLeader(accepted(1))
		}},
		{"replies have no term", func(s script) {
			s.elect(0, 1, "", 1, 2)
			s.propose(0, "a1")
			s.call(0, 1, appendRequest(1, "a1", 0, 0), accepted(0))
			s.call(0, 2, appendRequest(1, "a1", 0, 0), accepted(0))
			s.apply("a1", 1, 0)
		}},
		{"replies have the term from before the request", func(s script) {
			s.elect(1, 1, "")
			s.call(0, 1, voteRequest(5, ""), accepted(1))
			s.call(0, 1, voteRequest(5, ""), accepted(5))
		}},
		{"votes can't be read", func(s script) {
			s.propose(0, "a1")
			s.send(0, 1, "a1", 0, 0, 1, 2)
		}},
		{"replies to AppendEntries can't be read", func(s script) {
			s.elect(0, 1, "", 1, 2)
			s.propose(0, "a1")
			s.call(0, 1, appendRequest(1, "a1", 0, 0), message.Message{})
			s.apply("a1", 1, 0)
			s.send(0, 1, "a1", 1, 1)
		}},
		{"commands are sent in another form", func(s script) {
			s.elect(0, 1, "", 1, 2)
			s.propose(0, "a1")
			s.send(0, 1, "A1", 0, 0, 1, 2)
			s.apply("a1", 1, 0)
			s.elect(1, 2, "A1", 2, 3)
			s.send(1, 2, "A1", 0, 0)
		}},
		{"the log begins at 0, and the state machine at 1", func(s script) {
			send := func(to int, r message.Message) {
				r.Index--
				r.Commit--
				s.call(0, to, r)
			}

			s.elect(0, 1, "", 1, 2)
			send(1, appendRequest(1, "-1", 0, 0))
			send(2, appendRequest(1, "-1", 0, 0))
			s.propose(0, "-1 b1")
			send(1, appendRequest(1, "-1 b1", 1, 1))
			send(2, appendRequest(1, "-1 b1", 1, 1))
			s.apply("-1 b1", 2, 0)
			r := voteRequest(2, "-1 b1")
			r.Index--
			s.call(1, 2, r)
		}},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := newScript()
			x.run(s)
			s.expectNoFinding(t)
		})
	}
}

// snapshotRequest returns an InstallSnapshot request.
func snapshotRequest(term, index, entryTerm int) message.Message {
	return message.Message{Class: message.InstallSnapshot, Term: term, Index: index, EntryTerm: entryTerm}
}

// What Propose returns may be late.
func TestClaimedLeadership(t *testing.T) {
	for name, x := range map[string]struct {
		run  func(script)
		want trace.Property
	}{
		"a term without a campaign": {
			func(s script) { s.elect(1, 2, "", 2, 3); s.send(1, 2, "", 0, 0); s.proposed(1, 1, 1, "a") },
			trace.LeaderTerm,
		},
		"a term that it has lost": {
			func(s script) { s.elect(1, 1, ""); s.elect(1, 2, "", 2, 3); s.proposed(1, 1, 1, "a") }, "",
		},
		"before its first heartbeat": {func(s script) { s.elect(1, 2, "", 2, 3); s.proposed(1, 1, 1, "a") }, ""},
		"a return after its next election": {
			func(s script) { s.elect(0, 2, "", 2, 3); s.send(0, 2, "", 0, 0); s.proposed(0, 1, 1, "a") }, "",
		},
		"no readable message": {func(s script) { s.proposed(1, 1, 1, "a") }, trace.ElectionSafety},
		"State":               {func(s script) { s.note(trace.ClaimedLeadership, 1, 0, 1, "") }, trace.ElectionSafety},
		"requests":            {func(s script) { s.send(1, 1, "", 0, 0) }, trace.ElectionSafety},
	} {
		s := newScript()
		s.replicate("")
		x.run(s)
		if f := s.Violation(); (f == nil) != (x.want == "") || (f != nil && f.Property != x.want) {
			t.Errorf("%s: got %+v, want %q", name, f, x.want)
		}
	}
}

// Reporting a term that nobody has won breaks no property, but a rule.
func TestClaimWithoutVotes(t *testing.T) {
	s := newScript()
	s.elect(0, 1, "", 1, 2)
	s.note(trace.ClaimedLeadership, 0, 0, 1, "")
	s.expectNoFinding(t)

	s.sendDropped(0, voteRequest(2, ""))
	s.note(trace.ClaimedLeadership, 0, 0, 2, "")
	if all := s.Deviations(); len(all) != 1 || all[0].Property != trace.MajorityVotes {
		t.Errorf("got %+v, want a deviation from MajorityVotes", all)
	}
}

// Term 0 is a term if an election has it. Otherwise, such an entry is a placeholder.
func TestTermZero(t *testing.T) {
	for firstTerm, want := range []bool{true, false} {
		s := newScript()
		s.elect(0, firstTerm, "", 1, 2)
		s.proposed(0, 1, firstTerm, "a")
		s.send(0, firstTerm, "a0", 0, 0, 1, 2)
		s.apply("a0", 1, 0)

		s.expectNoFinding(t)
		if _, logs := s.Followed(); logs != want || s.Leader() != 0 {
			t.Errorf("first term %d: logs are followed: %v, leader: %d", firstTerm, logs, s.Leader())
		}
	}
}
