package direct

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A follower keeps conflicting entries that extend beyond the snapshot, and then rejects every AppendEntries.
func TestRaftSnapshot(t *testing.T) { catchUpBySnapshot(t, 20) }

// If the snapshot covers all the conflicting entries, the follower catches up.
func TestRaftSnapshotControl(t *testing.T) { catchUpBySnapshot(t, 2) }

// catchUpBySnapshot gives an isolated leader some commands that it can't commit. Its successor commits ten others and
// replaces them with a snapshot before the partition heals.
func catchUpBySnapshot(t *testing.T, uncommitted int) {
	synctest.Test(t, func(t *testing.T) {
		config := *raft.DefaultConfig()
		config.TrailingLogs = 1
		servers := startCluster(t, config, func(transport *raft.InmemTransport) raft.Transport { return transport }, new(atomic.Int64))
		old := awaitLeader(servers, nil)
		check(t, old.Apply([]byte("first"), 0).Error())
		time.Sleep(time.Second)

		isolate(servers, old)
		for range uncommitted {
			old.Apply([]byte("never committed"), 0)
		}
		next := awaitLeader(servers, old)
		for range 10 {
			check(t, next.Apply([]byte("in the snapshot"), 0).Error())
		}
		check(t, next.Snapshot().Error())

		heal(servers)
		check(t, next.Apply([]byte("last"), 0).Error())
		time.Sleep(time.Minute)

		hasCaughtUp, restores := old.machine.hasApplied("last"), old.machine.restores.Load()
		if !hasCaughtUp && restores > 10 {
			t.Errorf("a follower installs the same snapshot over and over (%d times)", restores)
		} else if !hasCaughtUp || restores == 0 {
			t.Fatalf("caught up: %t, after %d snapshots", hasCaughtUp, restores)
		}
	})
}
