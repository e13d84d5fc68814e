package verify

import (
	"slices"
	"strings"
	"testing"
	"time"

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
			func(s script) { s.electSecondLeader("b2 c2"); s.send(2, 2, "a1 c2", 1, 0) },
			func(s script) { s.electSecondLeader("b2 c2"); s.send(2, 2, "b2 c2", 1, 0) },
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
			"LeaderCompleteness", "a leader has another entry",
			func(s script) { s.commitFirstEntry(); s.elect(3, 3, "-2", 1, 4); s.send(3, 3, "-2 -3", 1, 0) },
			func(s script) { s.commitFirstEntry(); s.elect(1, 3, "a1", 2, 4); s.send(1, 3, "a1 -3", 1, 0) },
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
			func(s script) { s.commitFirstEntry(); s.Restarted(0, 1, true); s.apply("a1", 1, 0) },
			func(s script) { s.commitFirstEntry(); s.Restarted(0, 0, true); s.apply("a1", 1, 0) },
		},
		{
			"ApplyOrder", "an old snapshot",
			func(s script) { s.commitFirstEntry(); s.SnapshotApplied(0, 0) },
			func(s script) { s.commitFirstEntry(); s.SnapshotApplied(0, 1) },
		},
		{
			"ApplyOrder", "a command is skipped",
			func(s script) { s.replicate("a1 b1 c1", 1, 2); s.apply("a1 b1 c1", 1, 0); s.apply("a1 b1 c1", 3, 0) },
			func(s script) { s.replicate("a1 -1 c1", 1, 2); s.apply("a1 -1 c1", 1, 0); s.apply("a1 -1 c1", 3, 0) },
		},
		{
			"Index", "a command moves",
			func(s script) { s.replicate("a1"); s.Applied(0, 2, "a") },
			func(s script) { s.replicate("a1", 1, 2); s.Applied(0, 1, "a") },
		},
		{
			"Index", "a command is replaced",
			func(s script) { s.replicate("a1 b1", 1, 2); s.Applied(0, 1, "<nil>"); s.Applied(0, 2, "b") },
			func(s script) { s.replicate("-1 b1", 1, 2); s.Applied(0, 1, "<nil>"); s.Applied(0, 2, "b") },
		},
		{
			"AppliedOnce", "a command comes twice",
			func(s script) { s.commitFirstEntry(); s.Proposed(0, 2, 1, "b"); s.Applied(0, 2, "a") },
			func(s script) {
				s.commitFirstEntry()
				s.Proposed(0, 2, 1, "b")
				s.send(0, 1, "a1 b1", 1, 1, 1, 2)
				s.Applied(0, 2, "b")
			},
		},
	} {
		t.Run(x.property+"/"+x.name, func(t *testing.T) {
			wrong := script{New(5)}
			x.wrong(wrong)
			if f := wrong.Violation(); f == nil || f.Property != x.property {
				t.Errorf("the violation is not detected: %+v", f)
			}
			right := script{New(5)}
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
func (s script) electSecondLeader(log string) {
	s.replicate("a1")
	s.elect(2, 2, "", 3, 4)
	s.send(2, 2, log, 0, 0)
}

// A deposed leader may read its log while the next leader overwrites it. Such a request shows no log that ever existed.
func TestRequestOfDeposedLeader(t *testing.T) {
	mixed, overwrite := appendRequest(1, "a1 c2", 0, 0), appendRequest(2, "b2 c2", 0, 0)
	overwrite.Readable = true
	for name, depose := range map[string]func(script){
		"after its reply":  func(s script) { s.call(2, 0, overwrite) },
		"before its reply": func(s script) { s.RequestArrived(0, &overwrite) },
	} {
		t.Run(name, func(t *testing.T) {
			s := script{New(5)}
			s.electSecondLeader("b2 c2")
			depose(s)
			s.sendDropped(0, mixed)
			s.call(0, 3, mixed, rejected(2))
			if f := s.Violation(); f != nil || !s.hasDeviation(EntryOfLaterTerm) {
				t.Fatalf("want only a deviation while no member has accepted the request, got %+v", f)
			}

			s.call(0, 1, mixed)
			f := s.Violation()
			if f == nil || f.Property != "LogMatching" {
				t.Fatalf("the violation is not detected: %+v", f)
			}
			if last := f.Steps[len(f.Steps)-1]; last.Member != 1 || last.Text != "accepts entry 2 after an entry of term 1" {
				t.Errorf("the last step is %+v", last)
			}
		})
	}
}

// A member that is handling a request without entries gains none by it.
func TestPendingHeartbeatIsNoReplica(t *testing.T) {
	s := script{New(5)}
	s.replicate("a1", 1)
	heartbeat := appendRequest(1, "a1", 1, 0)
	s.RequestArrived(2, &heartbeat)
	s.apply("a1", 1, 0)
	if !s.hasDeviation(CommitWithoutMajority) {
		t.Error("two of five members count as a majority")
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
			s.SnapshotTaken(0, 1)
			s.sendDropped(0, voteRequest(2, "a1"))
		}},
		{"a follower acknowledges an entry by a heartbeat, before it replies to the request with that entry", func(s script) {
			s.replicate("a1", 1)
			slow := appendRequest(1, "a1", 0, 0)
			s.RequestArrived(2, &slow)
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
			s.SnapshotTaken(0, 2)
			s.call(0, 3, snapshotRequest(1, 2, 1))
			s.SnapshotApplied(3, 2)
			s.send(0, 1, "a1 b1 -1", 2, 2, 3)
			s.elect(3, 2, "a1 b1 -1", 1, 2)
		}},
		{"a follower applies an entry, and crashes before it has saved that and its snapshot", func(s script) {
			s.replicate("a1", 1, 2)
			s.send(0, 1, "a1", 1, 1, 1)
			s.apply("a1 b1", 1, 1)
			r := appendRequest(1, "a1 b1", 1, 2)
			r.Readable = true
			s.RequestArrived(1, &r)
			s.apply("a1 b1", 2, 1)
			s.SnapshotTaken(1, 2)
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
				s.SnapshotTaken(id, 2)
			}

			s.send(0, 1, "a1 b1", 2, 0, 1)
			s.call(2, 0, snapshotRequest(2, 2, 2))
			s.SnapshotApplied(0, 2)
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
			s.Proposed(0, 1, 1, "a")
			s.send(0, 1, "-1 a1", 0, 0, 1, 2)
			s.Applied(0, 1, "a")
			s.elect(1, 2, "-1 a1", 0, 2)
			s.Proposed(1, 2, 2, "b")
			s.send(1, 2, "-1 a1 -2 b2", 0, 0, 0, 2)
			s.Proposed(1, 3, 2, "c")
			s.Applied(1, 1, "a")
			s.Applied(1, 2, "b")
		}},
		{"a deposed leader accepts a command, and its successor's messages can't be read", func(s script) {
			s.Proposed(0, 1, 1, "a")
			s.Applied(2, 2, "no-op")
			s.Proposed(0, 2, 1, "b")
		}},
		{"a follower commits on a heartbeat but replies false", func(s script) {
			s.replicate("a1", 1, 2)
			s.call(0, 1, appendRequest(1, "a1", 1, 1), rejected(1))
			s.apply("a1", 1, 1)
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
			s := script{New(5)}
			x.run(s)
			s.expectNoFinding(t)
		})
	}
}

// snapshotRequest returns an InstallSnapshot request.
func snapshotRequest(term, index, entryTerm int) message.Message {
	return message.Message{Class: trace.InstallSnapshot, Term: term, Index: index, EntryTerm: entryTerm}
}

// A deviation explains a violation only if both concern the same term or entry.
func TestUnrelatedDeviation(t *testing.T) {
	s := script{New(5)}
	s.elect(0, 1, "", 1)
	s.elect(2, 1, "", 1)
	s.Proposed(3, 1, 7, "a")
	s.deviations = s.deviations[:1] // only the second vote of term 1 remains
	s.ClaimedLeadership(4, 7)
	if f := s.Violation(); f == nil || f.Mistake != "" || len(f.Notes) != 1 {
		t.Errorf("got %+v, want a violation without a mistake, and with a note", f)
	}
}

// Many followers accept heartbeats without checking their log. That is harmless by itself.
func TestUncheckedHeartbeat(t *testing.T) {
	s := script{New(5)}
	s.replicate("a1", 1, 2)
	s.send(0, 1, "a1", 1, 0, 3)
	s.elect(3, 2, "")
	if f := s.Deviation(); f != nil {
		t.Errorf("false positive: %+v", *f)
	}
}

// A member may wait for its disk before it replies, and meanwhile handle other requests and apply entries.
func TestDelayedReplies(t *testing.T) {
	s := script{New(3)}
	s.elect(0, 1, "", 1)
	s.propose(0, "a1")
	begin := func(to int, r message.Message) *message.Message {
		r.Readable = true
		s.RequestArrived(to, &r)
		return &r
	}

	first := begin(1, appendRequest(1, "a1", 0, 0))
	second := begin(1, appendRequest(1, "a1", 1, 1))
	candidate := begin(1, voteRequest(2, "a1"))
	s.apply("a1", 1, 1)
	s.elect(1, 3, "a1")
	s.SetTime(s.now.at + time.Millisecond)
	for _, r := range []*message.Message{candidate, second, first} {
		reply := accepted(r.Term)
		s.RequestHandled(1, 0, r, &reply)
	}
	if f := s.Deviation(); f != nil || s.Violation() != nil {
		t.Errorf("false positive: %+v, %+v", f, s.Violation())
	}
}

// hasDeviation reports whether a deviation shows mistake m.
func (s script) hasDeviation(m *trace.Mistake) bool {
	return slices.ContainsFunc(s.deviations, func(d deviation) bool { return d.Mistake == m.Name })
}

// What Propose and State return is a claim. Only requests show that two members have led a term.
func TestClaimsAreNoLeadership(t *testing.T) {
	for name, x := range map[string]struct {
		run  func(script)
		want string
	}{
		"a term without a campaign": {
			func(s script) { s.elect(1, 2, "", 2, 3); s.send(1, 2, "", 0, 0); s.Proposed(1, 1, 1, "a") },
			"Propose has returned term 1, but member 1 has last sent AppendEntries in term 2.",
		},
		"a term that it has lost": {
			func(s script) { s.elect(1, 1, ""); s.elect(1, 2, "", 2, 3); s.Proposed(1, 1, 1, "a") }, "",
		},
		"before its first heartbeat": {func(s script) { s.elect(1, 2, "", 2, 3); s.Proposed(1, 1, 1, "a") }, ""},
		"a return after its next election": {
			func(s script) { s.elect(0, 2, "", 2, 3); s.send(0, 2, "", 0, 0); s.Proposed(0, 1, 1, "a") }, "",
		},
		"no readable message": {func(s script) { s.Proposed(1, 1, 1, "a") }, "have both claimed to lead term 1."},
		"State":               {func(s script) { s.ClaimedLeadership(1, 1) }, "have both claimed to lead term 1."},
		"requests":            {func(s script) { s.send(1, 1, "", 0, 0) }, "have both led term 1."},
	} {
		s := script{New(5)}
		s.replicate("")
		x.run(s)
		if f := s.Violation(); (f == nil) != (x.want == "") || (f != nil && !strings.HasSuffix(f.Summary, x.want)) {
			t.Errorf("%s: got %+v, want %q", name, f, x.want)
		}
	}
}

// A follower that applies an entry again has often been told an older commit index just before.
func TestRequestBeforeReapply(t *testing.T) {
	s := script{New(5)}
	s.commitFirstEntry()
	s.apply("a1", 1, 1)
	s.send(0, 1, "a1", 0, 0, 1)
	s.send(0, 1, "a1", 1, 1, 1)
	s.apply("a1", 1, 1)

	want := []string{"applies entry 1", "accepts AppendEntries that end at entry 1, with commit index 0", "applies entry 1: “a”"}
	if f := s.Violation(); f == nil || !slices.Equal(stepTexts(f), want) || !slices.Equal(f.Subject.Indices, []int{1}) {
		t.Errorf("got %+v, want the steps %q", f, want)
	}
}

// A member that skips an entry after a restart may have applied it before.
func TestSkipAfterRestart(t *testing.T) {
	s := script{New(5)}
	s.replicate("a1 b1 c1", 1, 2)
	s.apply("a1 b1 c1", 1, 0)
	s.apply("a1 b1 c1", 2, 0)
	s.Restarted(0, 1, true)
	s.apply("a1 b1 c1", 3, 0)

	const summary = "Member 0 has skipped entry 2, and applied entry 3."
	want := []string{"has the entries up to 1 in its state machine", "applies entry 3: “c”"}
	if f := s.Violation(); f == nil || f.Summary != summary || !slices.Equal(stepTexts(f), want) {
		t.Errorf("got %+v, want %q with the steps %q", f, summary, want)
	}
}

// If no message has shown the entries, their terms are unknown, and so is the election that matters.
func TestNoElectionOfUnknownTerm(t *testing.T) {
	s := script{New(5)}
	s.Applied(0, 1, "a")
	s.Applied(1, 1, "b")

	if f := s.Violation(); f == nil || len(f.Subject.Terms) > 0 {
		t.Errorf("got %+v, want a violation without a term", f)
	}
}
