package monitor

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// The chunk at byte 2000 was sent at time 10. Only a reply that shows its fate releases another.
func TestResentChunks(t *testing.T) {
	config := replica.Config{Raft: raft.DefaultConfig(1)}
	snapshot := raft.Snapshot{Size: 3000, Members: raft.Configuration{Voters: []raft.ID{1, 2}}}
	node, err := raft.Restore(config.Raft, raft.Base{Snapshot: snapshot}, nil, 1)
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		sent                  time.Duration
		offset, chunk, length uint64
		isAllowed             bool
	}{
		{10, 2500, 2500, 500, true},
		{10, 2500, 2500, 0, false},
		{10, 2500, 2000, 1000, false},
		{11, 2000, 2000, 1000, true},
		{9, 2000, 2000, 1000, false},
		{9, 2000, 2000, 0, true},
	} {
		m := New(config, node).(*monitor)
		m.message = &raft.InstallSnapshotReply{Offset: test.offset, Sent: test.sent}
		chunk := &raft.InstallSnapshot{Snapshot: snapshot, Offset: test.chunk, Length: test.length}
		m.out = &raft.Output{Sends: []raft.Send{{To: 2, Message: chunk}}}
		f := &follower{id: 2, snapshot: snapshot, isInTransfer: true, offset: 2000, chunkSentAt: 10}
		m.checkSentChunks(f, &raft.FollowerState{State: snapshotting}, true)
		if (m.violation == nil) != test.isAllowed {
			t.Errorf("%+v: %v", test, m.violation)
		}
	}
}
