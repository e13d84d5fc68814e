package replica_test

import (
	"errors"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// openAndStep opens a member and returns it with the segments of its log after its first step.
func openAndStep(t *testing.T, c replica.Config, log [][]byte) (*replica.Replica, [][]byte) {
	t.Helper()
	r, _, err := replica.Open(c, replica.DiskContents{Log: log})
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range r.Step(0, replica.Wake{}).Write {
		if x.Base {
			log = append(log, nil)
		}
		log[len(log)-1] = append(log[len(log)-1], x.Data...)
	}
	return r, log
}

// One of three members becomes a cluster of its own and elects itself. A member without data can't.
func TestForceNewCluster(t *testing.T) {
	c := replica.DefaultConfig(2, 1, 2, 3)
	if _, err := replica.ForceNewCluster(c, replica.DiskContents{}); !errors.Is(err, replica.ErrWiped) {
		t.Error(err)
	}

	c.FirstStart = true
	_, log := openAndStep(t, c, nil)
	c.FirstStart = false
	base, err := replica.ForceNewCluster(c, replica.DiskContents{Log: log})
	if err != nil || !base.Base {
		t.Fatal(base, err)
	}

	r, _ := openAndStep(t, c, [][]byte{base.Data})
	r.Step(0, replica.Campaign{})
	r.Step(0, replica.Synced{}) // what Open wrote
	r.Step(0, replica.Synced{}) // the vote for itself
	if n := r.Node(); n.Role() != raft.Leader || n.Members().String() != "voters [2]" {
		t.Errorf("%v", n.State())
	}
}
