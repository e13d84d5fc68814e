package raftsim

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Excuse is a fault that Raft isn't designed to survive, such as a disk that silently loses synced data. If such a
// fault might have caused a violation, the violation isn't evidence of a bug.
//
// Each kind of fault excuses different violations:
//
//   - a wrong clock with "lease-read": stale reads and leases that end early
//   - a wrong value in a store: that member's responses about that key, what clients do after seeing one, and stores
//     that never agree again unless the members compare them
//   - a recovery that loses a committed entry, raises the revision, or leaves the old cluster with a leader: anything
//     that clients see
//   - an undetected loss of a vote or an entry: anything that clients see, and the properties that depend on several
//     members, such as ElectionSafety and Liveness
//
// A wrong value can spread. It excuses the same responses of a member that has since received a snapshot, and all
// responses of a member that has compared the value in a transaction, because that member might have taken the wrong
// branch.
type Excuse struct {
	// Fault describes what happened, as in "S3: a value in its store was corrupted".
	Fault string
	// At is the simulated time of the fault, and LogicalTime the number of client events before it.
	At          unit.Time
	LogicalTime int64
	// Breaks lists the properties that the fault can violate, directly or through its consequences.
	Breaks []string
}

// Excuses returns the faults so far that Raft isn't designed to survive, with corrupted values last. It omits a fault
// that can't break anything new.
func (w *World) Excuses() []Excuse {
	excuses := slices.Clip(w.excuses)
	for _, c := range w.corruptions {
		excuses = append(excuses, *c.Excuse)
	}
	return excuses
}

// ExcuseFor returns a fault that can explain a violation of the named property, or nil if there is none. logicalTime
// identifies the first client event that could have revealed the violation, and only earlier faults count. A corrupted
// value counts once it has had an effect.
func (w *World) ExcuseFor(name string, logicalTime int64) *Excuse {
	e := w.blanketExcuse(name, logicalTime)
	if e != nil || len(w.corruptions) == 0 || !slices.Contains(w.corruptions[0].Breaks, name) {
		return e
	}
	if name == property.Liveness {
		if w.settle.onlyStatesDiffer {
			return w.corruptions[0].Excuse
		}
		return nil
	}

	// The invariant of a workload depends only on what its own clients see.
	declares := func(c Client) bool {
		x, ok := c.Workload.(CheckedWorkload)
		return ok && string(x.Invariant().Name) == name
	}
	isDeclared := slices.ContainsFunc(w.config.Clients, declares)
	return w.seenCorruption(logicalTime, func(client int) bool {
		return !isDeclared || declares(w.config.Clients[client])
	})
}

// blanketExcuse returns the first fault before logicalTime that can explain any violation of the property, or nil.
func (w *World) blanketExcuse(name string, logicalTime int64) *Excuse {
	for _, e := range w.excuses {
		if e.LogicalTime < logicalTime && slices.Contains(e.Breaks, name) {
			return &e
		}
	}
	return nil
}

// addExcuse records a fault that has just happened.
func (w *World) addExcuse(fault string, kind property.Fault) {
	breaks := kind.Breaks()
	now := w.record.LogicalTime()
	if slices.ContainsFunc(breaks, func(name string) bool { return w.blanketExcuse(name, now+1) == nil }) {
		// Clip forces a copy, because clones of the world share the slice.
		w.excuses = append(slices.Clip(w.excuses), Excuse{fault, w.now, now, breaks})
	}
}
