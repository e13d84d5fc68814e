package view

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/display"
)

// A frame has what the logs figure draws: progress, voters, failed transactions, and entries that a disk only claims.
func TestLogsOfMembers(t *testing.T) {
	p := newPlayer(t, `castaway 1
members 2
benign
pin sector S2 1.0 1
at 1ms timeout S1
at 100ms client you txn --compare 'version(x) = 1' --then 'put x 1'
at 200ms client you txn --compare 'version(x) = 1' --then 'put x 2' --else 'put y 3'
at 300ms client you txn --compare 'version(x) = 0' --then 'put x 4'
at 400ms members add-learner S3
at 500ms disk S2 lose-sync
at 600ms client you put x 5
run 1s
`)

	members := p.seek(second).Members
	var unchanged []uint64
	for _, e := range members[0].Log {
		if e.Unchanged {
			unchanged = append(unchanged, e.Index)
		}
	}
	if !slices.Equal(unchanged, []uint64{2}) {
		t.Errorf("the entries %v changed nothing, want only 2", unchanged)
	}
	if e := members[0].Log[4]; e.Voters != "S1 S2" || e.Learners != "S3" {
		t.Errorf("the configuration is %+v", e)
	}

	want := []display.Peer{{ID: 2, Match: 6, Next: 7}, {ID: 3, Match: 6, Next: 7}}
	if !slices.Equal(members[0].Peers, want) {
		t.Errorf("the leader's progress is %+v, want %+v", members[0].Peers, want)
	}
	if members[0].Missing != 0 || members[1].Missing != 1 {
		t.Errorf("S1 and S2 miss %d and %d entries, want 0 and 1", members[0].Missing, members[1].Missing)
	}
}
