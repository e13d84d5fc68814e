package libraries

import (
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/rafttest"
)

func TestEtcd(t *testing.T) { rafttest.Run(t, rafttest.Drive(newStorage, open)) }

func newStorage(ids []uint64) *raft.MemoryStorage {
	s := raft.NewMemoryStorage()
	_ = s.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{ConfState: &pb.ConfState{Voters: ids}}})
	return s
}

type core struct {
	*raft.RawNode
	storage *raft.MemoryStorage
}

func open(id uint64, s *raft.MemoryStorage) rafttest.Core[*pb.Message, raft.Ready] {
	node, _ := raft.NewRawNode(&raft.Config{
		ID: id, Storage: s, ElectionTick: 10, HeartbeatTick: 2, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 16,
	})
	return core{node, s}
}

func (c core) Advance(ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		_ = c.storage.ApplySnapshot(ready.Snapshot)
	}
	if !raft.IsEmptyHardState(ready.HardState) {
		_ = c.storage.SetHardState(ready.HardState)
	}
	_ = c.storage.Append(ready.Entries)
	c.RawNode.Advance(ready)
	for _, m := range ready.Messages {
		if m.GetType() == pb.MsgSnap { // until it is told, the leader sends this follower nothing
			c.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
}

func (c core) Leads() (term uint64, leader bool) {
	return c.BasicStatus().GetTerm(), c.BasicStatus().RaftState == raft.StateLeader
}

func (c core) Compact(index uint64, snapshot []byte) {
	_, _ = c.storage.CreateSnapshot(index, nil, snapshot)
	_ = c.storage.Compact(index)
}
