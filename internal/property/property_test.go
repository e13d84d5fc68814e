package property

import (
	"slices"
	"strings"
	"testing"
)

func TestEachNameHasOneRow(t *testing.T) {
	for _, p := range All {
		if Named(p.Name) != p || !strings.HasSuffix(p.Meaning, ".") {
			t.Errorf("%s has two rows, or no sentence as its meaning", p.Name)
		}
	}
}

func TestBreaks(t *testing.T) {
	wrongData := []string{
		Linearizability, AppliedLog, SerializableReads, ExplicitRevisions, WatchIsComplete, Durability, Honesty,
		LockOwnership, Fencing, BankKeepsMoney,
	}
	newCluster := append(slices.Clip(wrongData), LeaseIsKept)
	for fault, want := range map[Fault][]string{
		StaleLeader: {Linearizability, ExplicitRevisions, LeaseIsKept},
		Divergence:  {AppliedLog, Honesty},
		WrongData:   wrongData,
		NewCluster:  newCluster,
		Amnesia: append(slices.Clip(newCluster),
			ElectionSafety, LogMatching, LeaderCompleteness, StateMachineSafety, LeaderAppendOnly,
			CommittedLogAppendOnly, CommittedIsDurable, ToleranceIsKept, MonotonicTerm, Liveness, StateIsPossible,
			CommitInLog, ProgressInLog, CommittedIsKept, RequestsAreHandled),
	} {
		if got := fault.Breaks(); !slices.Equal(got, want) {
			t.Errorf("fault %b breaks %v, want %v", fault, got, want)
		}
	}
}
