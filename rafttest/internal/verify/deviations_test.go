package verify

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// mistakeScripts has a script with each mistake, and a nearly identical correct one. There are five members.
var mistakeScripts = []struct {
	property     trace.Property
	name         string
	wrong, right func(script)
}{
	{
		trace.SingleVote, "a vote",
		func(s script) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 1, "", 1) },
		func(s script) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 2, "", 1) },
	},
	{
		trace.SingleVote, "its own vote",
		func(s script) { s.elect(0, 1, ""); s.restart(0); s.elect(1, 1, "", 0) },
		func(s script) { s.elect(0, 1, ""); s.restart(0); s.elect(1, 2, "", 0) },
	},
	{
		trace.SingleVote, "votes twice",
		func(s script) { s.elect(0, 1, "", 1); s.elect(2, 1, "", 1) },
		func(s script) { s.elect(0, 1, "", 1); s.elect(0, 1, "", 1) }, // the same request arrives again
	},
	{
		trace.SingleVote, "a vote that was given away",
		func(s script) { s.elect(0, 1, "", 2, 3); s.elect(1, 1, "", 0); s.send(0, 1, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 2, 3); s.elect(1, 2, "", 0) },
	},
	{
		trace.CurrentTerm, "term lost in restart",
		func(s script) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 1, "") },
		func(s script) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 6, "") },
	},
	{
		trace.CurrentTerm, "term decreases",
		func(s script) { s.elect(1, 7, ""); s.elect(0, 6, "", 1) },
		func(s script) { s.elect(1, 7, ""); s.elect(0, 8, "", 1) },
	},
	{
		trace.KeptEntries, "entries lost after restart",
		func(s script) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "") },
		func(s script) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "a1") },
	},
	{
		trace.KeptEntries, "never stored",
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "") },
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "a1") },
	},
	{
		trace.MajorityVotes, "stale votes counted",
		func(s script) { s.elect(0, 2, ""); s.call(0, 1, voteRequest(1, "")); s.send(0, 2, "", 0, 0) },
		func(s script) { s.elect(0, 1, ""); s.elect(0, 2, "", 1, 2); s.send(0, 2, "", 0, 0) },
	},
	{
		trace.MajorityVotes, "old votes that may not have counted",
		func(s script) { s.elect(0, 1, "", 1, 2); s.restart(3); s.elect(0, 2, ""); s.send(0, 2, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 1, 2); s.restart(3); s.elect(0, 2, ""); s.send(0, 1, "", 0, 0) },
	},
	{
		trace.LeaderTerm, "wrong proposal term",
		func(s script) { s.replicate("a1", 1, 2); s.proposed(0, 2, 3, "b") },
		func(s script) { s.replicate("a1", 1, 2); s.elect(0, 3, "a1", 1, 2); s.proposed(0, 2, 3, "b") },
	},
	{
		trace.CurrentTerm, "old term accepted",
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
		trace.KeptEntries, "vote for older log",
		func(s script) { s.replicate("a1", 1); s.elect(2, 2, "", 1) },
		func(s script) { s.replicate("a1", 1); s.elect(1, 2, "a1", 2) },
	},
	{
		trace.StateMachineSafety, "mismatch accepted",
		func(s script) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.propose(2, "b2")
			s.send(2, 2, "b2 c2", 1, 0, 1, 3)
			s.apply("b2", 1, 2)
			s.apply("a1", 1, 1)
		},
		func(s script) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.propose(2, "b2")
			s.send(2, 2, "b2 c2", 0, 0, 1)
		},
	},
	{
		trace.KeptEntries, "truncated",
		func(s script) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1") },
		func(s script) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1 b1") },
	},
	{
		trace.LeaderCommit, "old term commit",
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
		trace.LeaderCommit, "commit without majority",
		func(s script) { s.replicate("a1", 1); s.send(0, 1, "a1", 1, 1) },
		func(s script) { s.replicate("a1", 1, 2); s.send(0, 1, "a1", 1, 1) },
	},
	{
		trace.FollowerCommit, "unconfirmed apply",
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
		trace.MajorityVotes, "too few votes",
		func(s script) { s.elect(0, 1, "", 1); s.send(0, 1, "", 0, 0) },
		func(s script) { s.elect(0, 1, "", 1, 2); s.send(0, 1, "", 0, 0) },
	},
	{
		trace.MajorityVotes, "no campaign",
		func(s script) { s.replicate("a1"); s.elect(1, 2, "a1", 0); s.send(0, 2, "a1", 0, 0) },
		func(s script) { s.replicate("a1"); s.elect(1, 2, "a1", 0); s.send(0, 1, "a1", 0, 0) },
	},
	{
		trace.StateMachineSafety, "conflict kept",
		func(s script) { s.replaceEntry(); s.apply("a1", 1, 1) },
		func(s script) { s.replaceEntry(); s.apply("b2", 1, 1) },
	},
	{
		trace.EntryTerms, "entry of later term",
		func(s script) { s.replicate("a1"); s.send(0, 1, "a1 b2", 0, 0) },
		func(s script) { s.replicate("a1"); s.send(0, 1, "a1 b1", 0, 0) },
	},
	{
		trace.EntryTerms, "prevLogTerm of applied entry",
		func(s script) { s.commitFirstEntry(); s.elect(1, 3, "a1", 2, 4); s.send(1, 3, "a2 -3", 1, 0) },
		func(s script) { s.commitFirstEntry(); s.elect(1, 3, "a1", 2, 4); s.send(1, 3, "a1 -3", 1, 0) },
	},
	{
		trace.EntryTerms, "prevLogTerm before known entry",
		func(s script) { s.electSecondLeader(); s.send(2, 2, "b1 c2", 1, 0) },
		func(s script) { s.electSecondLeader(); s.send(2, 2, "b2 c2", 1, 0) },
	},
	{
		trace.EntryTerms, "wrong snapshot term",
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.elect(1, 3, "a1 b2") },
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.elect(1, 3, "a1 b1") },
	},
	{
		trace.ApplyOrder, "old snapshot",
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.install(1, 1) },
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.install(1, 2) },
	},
	{
		trace.ApplyOrder, "applied after snapshot",
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.install(2, 1); s.apply("a1", 1, 2) },
		func(s script) { s.applyAtFollower("a1 b1", 2, 1); s.install(2, 2) },
	},
	{
		trace.ApplyOrder, "a lost snapshot",
		func(s script) {
			s.applyAtFollower("a1 b1", 1, 1)
			s.restart(1)
			s.apply("a1 b1", 2, 1)
		},
		func(s script) { s.applyAtFollower("a1 b1", 1, 1); s.restart(1); s.apply("a1 b1", 1, 1) },
	},
	{
		trace.ApplyOrder, "no snapshot",
		func(s script) { s.applyAtFollower("a1 b1", 1, 1); s.restart(2); s.apply("a1 b1", 2, 2) },
		func(s script) { s.applyAtFollower("a1 b1", 1, 2); s.restart(2); s.apply("a1 b1", 1, 2) },
	},
	{
		trace.KeptEntries, "a stale suffix",
		func(s script) { s.contradictLog(); s.elect(1, 3, "b2 -1 -1") },
		func(s script) { s.contradictLog(); s.elect(1, 3, "b2") },
	},
	{
		trace.KeptEntries, "behind its snapshot",
		func(s script) { s.applyAtFollower("a1 b1 c1", 3, 1); s.elect(1, 2, "a1") },
		func(s script) { s.applyAtFollower("a1 b1 c1", 2, 1); s.elect(1, 2, "a1 b1 c1") },
	},
}

// replicate makes member 0 win term 1, propose the commands of log, and send it to the followers. "-1" is a no-op.
func (s script) replicate(log string, followers ...int) {
	s.elect(0, 1, "", 1, 2)
	for i, e := range parseLog(log) {
		if e.Command != "-" {
			s.proposed(0, i+1, e.Term, e.Command)
		}
	}
	s.send(0, 1, log, 0, 0, followers...)
}

// applyAtFollower gives a follower a log that it applies up to index.
func (s script) applyAtFollower(log string, index, follower int) {
	s.replicate(log, 1, 2)
	s.send(0, 1, log, len(parseLog(log)), index, follower)
	for i := range index {
		s.apply(log, i+1, follower)
	}
}

// replaceEntry gives member 1 an entry of term 1, and then a committed one of term 2 in its place.
func (s script) replaceEntry() {
	s.replicate("a1", 1)
	s.elect(2, 2, "", 3, 4)
	s.propose(2, "b2")
	s.send(2, 2, "b2", 0, 0, 3, 4)
	s.send(2, 2, "b2", 0, 1, 1)
	s.apply("b2", 1, 2)
}

// contradictLog gives member 1 three entries of term 1, and then a snapshot that ends with entry 1 of term 2.
func (s script) contradictLog() {
	s.replicate("x1 y1 z1", 1)
	s.elect(2, 2, "", 3, 4)
	s.propose(2, "b2")
	s.send(2, 2, "b2", 0, 0, 3, 4)
	s.apply("b2", 1, 2)
	s.call(2, 1, snapshotRequest(2, 1, 2))
	s.install(1, 1)
}

// Each of these is safe, although Figure 2 does not do it.
func TestSafeDepartures(t *testing.T) {
	for name, run := range map[string]func(script){
		"a leader saves its role": func(s script) { s.replicate("a1", 1); s.restart(0); s.send(0, 1, "a1", 0, 0) },
		"a member saves the commit index of a request that it never replies to": func(s script) {
			s.replicate("a1", 1, 2)
			s.deliver(0, 1, appendRequest(1, "a1", 1, 1))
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
			s := newScript()
			run(s)
			s.expectNoFinding(t)
		})
	}
}

func TestDeviations(t *testing.T) {
	for _, x := range mistakeScripts {
		t.Run(string(x.property)+"/"+x.name, func(t *testing.T) {
			wrong, right := newScript(), newScript()
			x.wrong(wrong)
			if !slices.Contains(wrong.findings(), x.property) {
				t.Errorf("found only %v", wrong.findings())
			}
			x.right(right)
			right.expectNoFinding(t)
		})
	}
}

func (s script) findings() (list []trace.Property) {
	for _, f := range append(s.Deviations(), s.Violation()) {
		if f != nil {
			list = append(list, f.Property)
		}
	}
	return list
}

func (s script) expectNoFinding(t *testing.T) {
	t.Helper()
	if list := s.findings(); len(list) > 0 {
		t.Errorf("false positives: %v", list)
	}
}
