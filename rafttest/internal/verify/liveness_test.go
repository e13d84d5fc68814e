package verify

import (
	"testing"
	"time"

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
		"nextIndex stays":         {RejectionRepeated, replicated, rejectAfter(func(int) int { return 4 })},
		"nextIndex falls":         {nil, replicated, rejectAfter(func(round int) int { return 4 - round })},
		"nextIndex stays at the snapshot": {
			RejectionRepeated, func(s script) { replicated(s); s.SnapshotTaken(0, 4) }, rejectAfter(func(int) int { return 4 }),
		},
		"the entries are accepted": {nil, replicated, func(s script, _ int) { s.send(0, 1, log, 8, 0, 1) }},
	} {
		s := script{New(5)}
		x.before(s)
		for round := range 3 {
			s.SetTime(time.Duration(round+1) * time.Second)
			x.repeat(s, round)
		}
		var got, want trace.Finding
		s.ExplainNoProgress(&got, 2*time.Second)
		x.want.Explain(&want)
		if got.Mistake != want.Mistake {
			t.Errorf("%s: got %q, want %q", name, got.Mistake, want.Mistake)
		}
	}
}
