package check

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestExplainNoProgress(t *testing.T) {
	const log = "a1 b1 c1 d1 e1 f1 g1 h1"
	replicated := func(s script) { s.replicate(log, 1, 2) }
	// Member 2 has entry 1, and member 3 has none.
	refuse := func(candidate, voter int, logs ...string) func(script, int) {
		return func(s script, round int) {
			s.elect(voter, 2+2*round, logs[voter])
			s.call(candidate, voter, voteRequest(3+2*round, logs[candidate]), rejected(3+2*round))
		}
	}
	rejectAfter := func(index func(round int) int) func(script, int) {
		return func(s script, round int) { s.call(0, 3, appendRequest(1, log, index(round), 8), rejected(1)) }
	}
	for name, x := range map[string]struct {
		want   *trace.Mistake
		before func(script)
		repeat func(s script, round int)
	}{
		"a newer log is refused":  {VoteRefused, func(s script) { s.replicate("a1", 2) }, refuse(2, 3, "", "", "a1", "")},
		"an older log is refused": {nil, func(s script) { s.replicate("a1", 2) }, refuse(3, 2, "", "", "a1", "")},
		"nextIndex stays":         {NoBacktracking, replicated, rejectAfter(func(int) int { return 4 })},
		"nextIndex falls":         {nil, replicated, rejectAfter(func(round int) int { return 4 - round })},
		"nextIndex stays at the snapshot": {
			SnapshotNotSent, func(s script) { replicated(s); s.SnapshotTaken(0, 4) }, rejectAfter(func(int) int { return 4 }),
		},
		"nothing is applied":   {NotApplied, replicated, func(s script, _ int) { s.send(0, 1, log, 8, 8, 1) }},
		"nothing is committed": {NotCommitted, replicated, func(s script, _ int) { s.send(0, 1, log, 8, 0, 1) }},
		"heartbeats omit what the leader has committed": {
			nil,
			func(s script) {
				replicated(s)
				for index := range 8 {
					s.apply(log, index+1, 0)
				}
			},
			func(s script, _ int) { s.send(0, 1, log, 8, 0, 1) },
		},
		"a former leader is not told what it could have committed": {
			NotCommitted,
			func(s script) {
				replicated(s)
				s.restart(0)
				s.elect(1, 2, log, 0, 2)
				s.send(1, 2, log+" i2", 8, 0, 0, 2)
			},
			func(s script, _ int) { s.send(1, 2, log+" i2", 9, 0, 0) },
		},
		"there is no majority": {nil, func(s script) { s.replicate(log, 1) }, func(s script, _ int) { s.send(0, 1, log, 8, 0, 1) }},
	} {
		s := script{New(5)}
		x.before(s)
		for round := range 3 {
			s.SetTime(time.Duration(round+1) * time.Second)
			x.repeat(s, round)
		}
		var got, want trace.Finding
		s.ExplainNoProgress(&got, 2*time.Second)
		if x.want.Explain(&want); got.Mistake != want.Mistake {
			t.Errorf("%s: got %q, want %q", name, got.Mistake, want.Mistake)
		}
	}
}

func TestExplainByFaults(t *testing.T) {
	led := trace.Event{Kind: trace.BecameLeader, Member: 1}
	vote := trace.Event{Kind: trace.ReplyArrived, Class: trace.RequestVote, OK: true, Peer: 1}
	panics := trace.Finding{Property: "NoPanic", Summary: "index out of range"}
	for name, x := range map[string]struct {
		want    *trace.Mistake
		finding trace.Finding
		needs   faults.Action
		events  []trace.Event
	}{
		"a second election":     {StaleIndices, panics, faults.Isolate, []trace.Event{led, vote}},
		"a first election":      {nil, panics, faults.Isolate, []trace.Event{vote}},
		"a restart in between":  {nil, panics, faults.Crash, []trace.Event{led, {Kind: trace.Started, Member: 1}, vote}},
		"a snapshot":            {WrongIndexAfterSnapshot, panics, faults.Snapshots, nil},
		"a slow state machine":  {ConcurrentApply, trace.Finding{Property: "ApplyOrder"}, faults.SlowApply, nil},
		"a fast state machine":  {nil, trace.Finding{Property: "ApplyOrder"}, faults.Isolate, nil},
		"stale requests":        {TimerAlwaysReset, trace.Finding{Notes: []string{NoElection}}, faults.ReplayStale, nil},
		"only a stopped leader": {nil, trace.Finding{Notes: []string{NoElection}}, faults.StopLeader, nil},
	} {
		ExplainByFaults(&trace.Run{Finding: &x.finding, Events: x.events}, []faults.Fault{{Action: x.needs}})
		var want trace.Finding
		if x.want.Explain(&want); x.finding.Mistake != want.Mistake {
			t.Errorf("%s: got %q, want %q", name, x.finding.Mistake, want.Mistake)
		}
	}
}
