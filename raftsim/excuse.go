package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Excuse is a fault that Raft isn't designed to survive, such as a disk that silently loses synced data. If such a
// fault might have caused a violation, the violation isn't evidence of a bug.
type Excuse struct {
	// Fault describes what happened, as in "S3: a value in its store was corrupted".
	Fault string
	// At is the simulated time of the fault, and LogicalTime the number of client events before it.
	At          unit.Time
	LogicalTime int64
	// Breaks lists the properties that the fault can violate, directly or through its consequences.
	Breaks []string
}

// The values of Excuse.Breaks.
var (
	// brokenByStaleLeader is for a wrong clock under lease reads, which lets a deposed leader keep answering reads.
	brokenByStaleLeader = []string{"Linearizability", "ExplicitRevisions", "LeaseIsKept"}

	// brokenByWrongData is for a member that serves data which the log doesn't explain.
	brokenByWrongData = []string{
		"Linearizability", "AppliedLog", "SerializableReads", "ExplicitRevisions", "WatchIsComplete", "Durability",
		"Honesty", "LockOwnership", "Fencing", "BankKeepsMoney",
	}

	// brokenByDivergence is for a member whose store has taken another course. If it's the first to apply an entry, the
	// record of the applied log is wrong.
	brokenByDivergence = []string{"AppliedLog", "Honesty"}

	// brokenByNewCluster is for a disaster recovery after which clients can see two different pasts. The simulator
	// checks only the new cluster, whose Raft has no excuse.
	brokenByNewCluster = slices.Concat(brokenByWrongData, []string{"LeaseIsKept"})

	// brokenByAmnesia is for a member that has forgotten a vote or an entry. It breaks what members rely on each other
	// for, but not the rules that each member follows by itself.
	brokenByAmnesia = slices.Concat(brokenByNewCluster, []string{
		"ElectionSafety", "LogMatching", "LeaderCompleteness", "StateMachineSafety", "LeaderAppendOnly",
		"CommittedLogAppendOnly", "CommittedIsDurable", "ToleranceIsKept", "MonotonicTerm", "Liveness",
		"StateIsPossible", "CommitInLog", "CommittedIsKept", "ProgressInLog",
		"RequestsAreHandled", // the member reuses request numbers, which the leader takes for duplicates
	})
)

// Excuses returns the faults so far that Raft isn't designed to survive, with corrupted values last. It omits a fault
// that can't break anything new.
func (w *World) Excuses() []Excuse {
	excuses := slices.Clip(w.excuses)
	for _, c := range w.corruptions {
		excuses = append(excuses, *c.Excuse)
	}
	return excuses
}

// ExcuseFor returns a fault that can explain a violation of the property, or nil if there is none. logicalTime
// identifies the first client event that could have revealed the violation, and only earlier faults count. A corrupted
// value counts once it has had an effect.
func (w *World) ExcuseFor(property string, logicalTime int64) *Excuse {
	e := w.blanketExcuse(property, logicalTime)
	if e != nil || len(w.corruptions) == 0 || !slices.Contains(w.corruptions[0].Breaks, property) {
		return e
	}
	if property == "Liveness" {
		if w.settle.onlyStatesDiffer {
			return w.corruptions[0].Excuse
		}
		return nil
	}

	// The invariant of a workload depends only on what its own clients see.
	declares := func(c Client) bool {
		x, ok := c.Workload.(CheckedWorkload)
		return ok && string(x.Invariant().Name) == property
	}
	isDeclared := slices.ContainsFunc(w.config.Clients, declares)
	return w.seenCorruption(logicalTime, func(client int) bool {
		return !isDeclared || declares(w.config.Clients[client])
	})
}

// blanketExcuse returns the first fault before logicalTime that can explain any violation of the property, or nil.
func (w *World) blanketExcuse(property string, logicalTime int64) *Excuse {
	for _, e := range w.excuses {
		if e.LogicalTime < logicalTime && slices.Contains(e.Breaks, property) {
			return &e
		}
	}
	return nil
}

// addExcuse records a fault that has just happened.
func (w *World) addExcuse(fault string, breaks []string) {
	now := w.record.LogicalTime()
	if slices.ContainsFunc(breaks, func(property string) bool { return w.blanketExcuse(property, now+1) == nil }) {
		// Clip forces a copy, because clones of the world share the slice.
		w.excuses = append(slices.Clip(w.excuses), Excuse{fault, w.now, now, breaks})
	}
}
