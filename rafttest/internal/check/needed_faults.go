package check

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// NoElection is the note of a finding in which the cluster has no leader, and nobody tries to become one.
const NoElection = "There is no leader, and no member starts an election."

// ExplainByFaults names the mistake of a run that has none yet, from the faults without which it does not fail. The run
// must have been shrunk, so that it needs each fault in needed.
func ExplainByFaults(run *trace.Run, needed []faults.Fault) {
	f := run.Finding
	needs := func(a faults.Action) bool {
		return slices.ContainsFunc(needed, func(f faults.Fault) bool { return f.Action == a })
	}
	outOfRange := f.Property == "NoPanic" && strings.Contains(f.Summary, "out of range")
	switch again, ok := lastReelection(run.Events); {
	case f.Mistake != "":
	case outOfRange && ok:
		StaleIndices.Explain(f, again...)
	case outOfRange && needs(faults.Snapshots):
		WrongIndexAfterSnapshot.Explain(f)
	case f.Property == "ApplyOrder" && needs(faults.SlowApply):
		ConcurrentApply.Explain(f)
	case slices.Contains(f.Notes, NoElection) && needs(faults.ReplayStale):
		f.Summary = strings.Replace(f.Summary, "faults ended", "faults ended, except for old requests", 1)
		TimerAlwaysReset.Explain(f)
	case needs(faults.Snapshots):
		f.Notes = append(f.Notes, "Without snapshots, this run does not fail in this way.")
	}
}

// lastReelection reports whether the last event is a vote for a member that has led before, without a restart in
// between. It returns both events.
func lastReelection(events []trace.Event) (steps []trace.Step, ok bool) {
	if len(events) == 0 {
		return nil, false
	}
	vote := events[len(events)-1]
	if vote.Kind != trace.ReplyArrived || vote.Class != trace.RequestVote || !vote.OK {
		return nil, false
	}

	// In the event of a reply, Member is the voter and Peer the candidate.
	for _, e := range slices.Backward(events) {
		switch {
		case e.Member != vote.Peer:
		case e.Kind == trace.Started:
			return nil, false
		case e.Kind == trace.BecameLeader:
			return []trace.Step{
				event{e.At, e.Member, e.Kind}.step("%s", e.Text),
				event{vote.At, vote.Peer, vote.Kind}.step("gets the vote of member %d in a later term", vote.Member),
			}, true
		}
	}
	return nil, false
}
