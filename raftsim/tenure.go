package raftsim

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Tenure is a period in which one leader can commit, as [Inspector.HasWorkingLeader] defines that, or else an outage.
// It lasts until the next one begins.
type Tenure struct {
	From unit.Time
	// Leader and Term are 0 in an outage.
	Leader raft.ID
	Term   raft.Term
}

// AppendTenure updates the tenures of a run after a step, and returns them. It begins a new one if the working leader
// or its term has changed. Only the state at the end of an instant counts.
func (in Inspector) AppendTenure(tenures []Tenure) []Tenure {
	w := in.world
	present := Tenure{From: w.now}
	if in.HasWorkingLeader() {
		present.Leader = w.Leader()
		present.Term = w.host(present.Leader).term
	}

	if last := len(tenures) - 1; last >= 0 && tenures[last].From == present.From {
		tenures = tenures[:last]
	}
	last := len(tenures) - 1
	if last >= 0 && tenures[last].Leader == present.Leader && tenures[last].Term == present.Term {
		return tenures
	}
	return append(tenures, present)
}
