package monitor

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// A leader may send a chunk again only if the reply lacks it, or shows that the follower has discarded the file.
func TestResentChunks(t *testing.T) {
	config := replica.Config{Raft: raft.DefaultConfig(1)}
	snapshot := raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2}}}
	node, err := raft.Restore(config.Raft, raft.Base{Snapshot: snapshot}, nil, 1)
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		replyOffset, chunkOffset uint64
		isAllowed                bool
	}{{2000, 2000, true}, {2000, 1000, false}, {3000, 0, false}, {1000, 0, true}} {
		m := New(config, node).(*monitor)
		m.before.Followers = []raft.FollowerState{{ID: 2, State: snapshotting}}
		f := &follower{id: 2, snapshot: snapshot, offset: 4000, received: 2000}
		chunk := &raft.InstallSnapshot{Snapshot: snapshot, Offset: test.chunkOffset, Length: 1000}
		m.checkSentChunk(f, chunk, &raft.InstallSnapshotReply{Offset: test.replyOffset})
		if (m.violation == nil) != test.isAllowed {
			t.Errorf("%+v: %v", test, m.violation)
		}
	}
}
