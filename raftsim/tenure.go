package raftsim

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Tenure is either a period in which one leader can commit (see [Inspector.HasWorkingLeader]) or an outage. It lasts
// until the next Tenure begins.
type Tenure struct {
	From unit.Time
	// Leader and Term are 0 in an outage.
	Leader raft.ID
	Term   raft.Term
}

// AppendTenure returns tenures updated for the latest step, beginning a new one if the working leader or its term has
// changed. If several steps happen at the same instant, only the state after the last one counts.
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
