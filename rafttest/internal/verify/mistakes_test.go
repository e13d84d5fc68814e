package verify

import (
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// mistakeScripts has a script with each mistake, and a nearly identical correct one. There are five members.
var mistakeScripts = []struct {
	mistake      *trace.Mistake
	name         string
	wrong, right func(script)
}{
	{
		VotesAgainAfterRestart, "a vote",
		func(s script) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 1, "", 1) },
		func(s script) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 2, "", 1) },
	},
	{
		VotesAgainAfterRestart, "its own vote",
		func(s script) { s.elect(0, 1, ""); s.restart(0); s.elect(1, 1, "", 0) },
		func(s script) { s.elect(0, 1, ""); s.restart(0); s.elect(1, 2, "", 0) },
	},
	{
		VotesTwice, "",
		func(s script) { s.elect(0, 1, "", 1); s.elect(2, 1, "", 1) },
		func(s script) { s.elect(0, 1, "", 1); s.elect(0, 1, "", 1) }, // the same request arrives again
	},
	{
		NotElected, "a vote that was given away",
		func(s script) { s.elect(0, 1, "", 2, 3); s.elect(1, 1, "", 0); s.send(0, 1, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 2, 3); s.elect(1, 1, "", 0) },
	},
	{
		TermLostInRestart, "",
		func(s script) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 1, "") },
		func(s script) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 6, "") },
	},
	{
		TermDecreases, "",
		func(s script) { s.elect(1, 7, ""); s.elect(0, 6, "", 1) },
		func(s script) { s.elect(1, 7, ""); s.elect(0, 8, "", 1) },
	},
	{
		EntriesLostAfterRestart, "",
		func(s script) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "") },
		func(s script) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "a1") },
	},
	{
		EntriesLost, "never stored",
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "") },
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "a1") },
	},
	{
		StaleVotesCounted, "",
		func(s script) { s.elect(0, 2, ""); s.call(0, 1, voteRequest(1, "")); s.send(0, 2, "", 0, 0) },
		func(s script) { s.elect(0, 1, ""); s.elect(0, 2, "", 1, 2); s.send(0, 2, "", 0, 0) },
	},
	{
		NotElected, "old votes that may not have counted",
		func(s script) { s.elect(0, 1, "", 1, 2); s.restart(3); s.elect(0, 2, ""); s.send(0, 2, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 1, 2); s.restart(3); s.elect(0, 2, ""); s.send(0, 1, "", 0, 0) },
	},
	{
		WrongProposalTerm, "",
		func(s script) { s.replicate("a1", 1, 2); s.Proposed(0, 2, 3, "b") },
		func(s script) { s.replicate("a1", 1, 2); s.elect(0, 3, "a1", 1, 2); s.Proposed(0, 2, 3, "b") },
	},
	{
		OldTermAccepted, "",
		func(s script) {
			s.replicate("a1")
			s.elect(1, 2, "")
			s.call(0, 1, appendRequest(1, "a1", 0, 0), accepted(2))
		},
		func(s script) {
			s.replicate("a1")
			s.elect(1, 2, "")
			s.call(0, 1, appendRequest(1, "a1", 0, 0), rejected(2))
		},
	},
	{
		VoteForOlderLog, "",
		func(s script) { s.replicate("a1", 1); s.elect(2, 2, "", 1) },
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "a1", 2) },
	},
	{
		MismatchAccepted, "",
		func(s script) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.propose(2, "b2")
			s.send(2, 2, "b2 c2", 1, 0, 1)
		},
		func(s script) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.propose(2, "b2")
			s.send(2, 2, "b2 c2", 0, 0, 1)
		},
	},
	{
		EntriesLost, "truncated",
		func(s script) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1") },
		func(s script) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1 b1") },
	},
	{
		OldTermCommit, "",
		func(s script) {
			s.replicate("a1", 1)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1", 0, 0, 2)
			s.send(0, 2, "a1", 1, 1)
		},
		func(s script) {
			s.replicate("a1", 1)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1 b2", 0, 0, 1, 2)
			s.send(0, 2, "a1 b2", 2, 2)
		},
	},
	{
		CommitWithoutMajority, "",
		func(s script) { s.replicate("a1", 1); s.send(0, 1, "a1", 1, 1) },
		func(s script) { s.replicate("a1", 1, 2); s.send(0, 1, "a1", 1, 1) },
	},
	{
		UnconfirmedApply, "",
		func(s script) {
			s.replicate("a1 b1", 1, 2)
			s.send(0, 1, "a1 b1", 1, 1, 1)
			s.apply("a1 b1", 1, 1)
			s.apply("a1 b1", 2, 1)
		},
		func(s script) {
			s.replicate("a1 b1", 1, 2)
			s.send(0, 1, "a1 b1", 2, 2, 1)
			s.apply("a1 b1", 1, 1)
			s.apply("a1 b1", 2, 1)
		},
	},
	{
		NotElected, "too few votes",
		func(s script) { s.elect(0, 1, "", 1); s.send(0, 1, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 1, 2); s.send(0, 1, "", 0, 0) },
	},
	{
		NotElected, "no campaign",
		func(s script) { s.replicate("a1"); s.elect(1, 2, "a1", 0); s.send(0, 2, "a1", 0, 0) },
		func(s script) { s.replicate("a1"); s.elect(1, 2, "a1", 0); s.send(0, 1, "a1", 0, 0) },
	},
	{
		ConflictKept, "",
		func(s script) { s.replaceEntry(); s.apply("a1", 1, 1) },
		func(s script) { s.replaceEntry(); s.apply("b2", 1, 1) },
	},
	{
		EntryOfLaterTerm, "",
		func(s script) { s.replicate("a1"); s.send(0, 1, "a1 b2", 0, 0) },
		func(s script) { s.replicate("a1"); s.send(0, 1, "a1 b1", 0, 0) },
	},
	{
		WrongSnapshotTerm, "",
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.elect(1, 3, "a1 b2") },
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.elect(1, 3, "a1 b1") },
	},
	{
		OldSnapshot, "",
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.SnapshotApplied(1, 1) },
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.SnapshotApplied(1, 2) },
	},
	{
		AppliedAfterSnapshot, "",
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.SnapshotApplied(2, 1); s.apply("a1", 1, 2) },
		func(s script) { s.compactFollower("a1 b1", 2, 1); s.SnapshotApplied(2, 2) },
	},
	{
		NotReapplied, "a lost snapshot",
		func(s script) {
			s.compactFollower("a1 b1", 1, 1)
			s.restart(1)
			s.apply("a1 b1", 2, 1)
		},
		func(s script) { s.compactFollower("a1 b1", 1, 1); s.restart(1); s.apply("a1 b1", 1, 1) },
	},
	{
		NotReapplied, "no snapshot",
		func(s script) { s.compactFollower("a1 b1", 1, 1); s.restart(2); s.apply("a1 b1", 2, 2) },
		func(s script) { s.compactFollower("a1 b1", 1, 2); s.restart(2); s.apply("a1 b1", 1, 2) },
	},
	{
		EntriesLost, "a stale suffix",
		func(s script) { s.contradictLog(); s.elect(1, 3, "b2 -1 -1") },
		func(s script) { s.contradictLog(); s.elect(1, 3, "b2") },
	},
	{
		EntriesLost, "behind its snapshot",
		func(s script) { s.compactFollower("a1 b1 c1", 3, 1); s.elect(1, 2, "a1") },
		func(s script) { s.compactFollower("a1 b1 c1", 2, 1); s.elect(1, 2, "a1 b1 c1") },
	},
}

// replicate makes member 0 win term 1, propose the commands of log, and send it to the followers. "-1" is a no-op.
func (s script) replicate(log string, followers ...int) {
	s.elect(0, 1, "", 1, 2)
	for i, e := range parseLog(log) {
		if e.Command != "-" {
			s.Proposed(0, i+1, e.Term, e.Command)
		}
	}
	s.send(0, 1, log, 0, 0, followers...)
}

// compactFollower gives a follower a log that is compacted up to index.
func (s script) compactFollower(log string, index, follower int) {
	s.replicate(log, 1, 2)
	s.send(0, 1, log, len(parseLog(log)), index, follower)
	for i := range index {
		s.apply(log, i+1, follower)
	}
	s.SnapshotTaken(follower, index)
}

// replaceEntry gives member 1 an entry of term 1, and then a committed one of term 2 in its place.
func (s script) replaceEntry() {
	s.replicate("a1", 1)
	s.elect(2, 2, "", 3, 4)
	s.propose(2, "b2")
	s.send(2, 2, "b2", 0, 0, 3, 4)
	s.send(2, 2, "b2", 0, 1, 1)
}

// contradictLog gives member 1 three entries of term 1, and then a snapshot that ends with entry 1 of term 2.
func (s script) contradictLog() {
	s.replicate("x1 y1 z1", 1)
	s.elect(2, 2, "", 3, 4)
	s.propose(2, "b2")
	s.send(2, 2, "b2", 0, 0, 3, 4)
	s.apply("b2", 1, 2)
	s.call(2, 1, snapshotRequest(2, 1, 2))
	s.SnapshotApplied(1, 1)
}

// likelyCause returns a violation that names its mistake, or else the first deviation.
func (s script) likelyCause() *trace.Finding {
	if f := s.Violation(); f != nil && f.Mistake != "" {
		return f
	}
	return s.Deviation()
}

func TestNoSecondElection(t *testing.T) {
	s := script{New(3)}
	s.elect(0, 1, "", 1)
	var recent, silent trace.Finding
	s.ExplainNoProgress(&recent, s.now.at)
	s.ExplainNoProgress(&silent, s.now.at+1)
	if recent.Mistake != "" || silent.Mistake != NoSecondElection.Name {
		t.Errorf("a recent candidate gives %q, and a silent one %q", recent.Mistake, silent.Mistake)
	}
}

// Each of these is safe, although Figure 2 does not do it.
func TestSafeDepartures(t *testing.T) {
	for name, run := range map[string]func(script){
		"a leader saves its role": func(s script) { s.replicate("a1", 1); s.restart(0); s.send(0, 1, "a1", 0, 0) },
		"a member saves the commit index of a request that it never replies to": func(s script) {
			s.replicate("a1", 1, 2)
			r := appendRequest(1, "a1", 1, 1)
			r.Readable = true
			s.RequestSent(0, &r)
			s.RequestArrived(1, &r)
			s.elect(1, 2, "a1", 2, 3)
			s.restart(1)
			s.apply("a1", 1, 1)
			s.elect(1, 3, "a1", 2, 3)
			s.send(1, 3, "a1", 1, 1)
		},
		"a new leader knows what the last one has committed": func(s script) {
			s.replicate("a1", 1, 2)
			s.elect(1, 2, "a1", 2, 3)
			s.send(1, 2, "a1", 1, 1)
		},
		"a follower commits what its leader has sent before": func(s script) {
			s.replicate("a1 b1", 1, 2)
			s.send(0, 1, "a1", 1, 2, 1)
			s.apply("a1 b1", 1, 1)
			s.apply("a1 b1", 2, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := script{New(5)}
			run(s)
			s.expectNoFinding(t)
		})
	}
}

// The same messages can have different causes in the code, so the finding names none, and lists what happened.
func TestStepsInsteadOfCause(t *testing.T) {
	s := script{New(5)}
	s.replicate("a1 b1", 1)
	s.restart(1)
	s.send(0, 1, "a1", 0, 0, 1)
	s.elect(2, 2, "a1", 1)

	f := s.Deviation()
	want := []string{
		"has entry 2 of term 1", "restarts", "accepts AppendEntries that end at entry 1",
		"votes for member 2, whose last entry is 1 of term 1",
	}
	if f == nil || f.Mistake != VoteForOlderLog.Name || !slices.Equal(stepTexts(f), want) {
		t.Errorf("got %+v, want the steps %q", f, want)
	}
}

// A deposed leader that sends AppendEntries in its new term has no vote of that term, not even its own.
func TestVotesWithoutCampaign(t *testing.T) {
	s := script{New(5)}
	s.replicate("a1")
	s.call(1, 0, voteRequest(2, ""), rejected(2))
	s.send(0, 2, "a1", 0, 0)

	want := []string{"leads term 2, but has at most 1 of 5 votes of this term"}
	if f := s.Deviation(); f == nil || !slices.Equal(stepTexts(f), want) {
		t.Errorf("got %+v, want the steps %q", f, want)
	}
}

func stepTexts(f *trace.Finding) (texts []string) {
	for _, s := range f.Steps {
		texts = append(texts, s.Text)
	}
	return texts
}

// During a pause, a stale reply proves nothing, but leading without votes does.
func TestPausedDeviations(t *testing.T) {
	s := script{New(5)}
	s.Paused(1, time.Hour)
	s.elect(1, 7, "")
	s.elect(0, 6, "", 1)
	var f trace.Finding
	if s.explain(&f, termScope(6, 8)) {
		t.Errorf("a paused member is blamed: %+v", f)
	}
	s.send(1, 8, "", 0, 0)
	if !s.explain(&f, termScope(6, 8)) || f.Mistake != NotElected.Name {
		t.Errorf("got %+v", f)
	}
}

func TestMistakes(t *testing.T) {
	for _, x := range mistakeScripts {
		t.Run(x.mistake.Name+"/"+x.name, func(t *testing.T) {
			wrong := script{New(5)}
			x.wrong(wrong)
			if f := wrong.likelyCause(); f == nil || f.Mistake != x.mistake.Name {
				t.Errorf("the mistake is not detected: %+v", f)
			}
			right := script{New(5)}
			x.right(right)
			right.expectNoFinding(t)
		})
	}
}

// expectNoFinding checks that the checker has recorded nothing.
func (s script) expectNoFinding(t *testing.T) {
	t.Helper()
	if s.Violation() != nil {
		t.Errorf("false positive: %+v", *s.Violation())
	}
	if f := s.likelyCause(); f != nil {
		t.Errorf("false positive: %+v", *f)
	}
}
