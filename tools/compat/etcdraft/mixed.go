package etcdraft

import (
	"encoding/binary"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// Two members that run etcd's Raft use package raft's message types only as containers. A member that runs package
// raft interprets the fields, so this file translates wherever the two protocols differ.

// runsCastaway reports whether member id runs package raft rather than etcd's Raft.
func (o Options) runsCastaway(id raft.ID) bool { return slices.Contains(o.Castaway, id) }

// receiveFromCastaway handles m from a member that runs package raft instead of etcd's Raft. It compensates for the
// differences between the two protocols.
func (c *Core) receiveFromCastaway(senderID raft.ID, m raft.Message) {
	switch m := m.(type) {
	case *raft.AppendEntries:
		c.leaderSent = m.Sent
		c.receive(senderID, m)
		c.stepHeartbeat(senderID, m.Term, m.Round, m.Sent)
	case *raft.Ping:
		c.stepHeartbeat(senderID, m.Term, m.Round, m.Sent)
	case *raft.PingReply:
		c.receive(senderID, &raft.AppendEntriesReply{Term: m.Term, Success: true, Round: m.Round, Sent: heartbeatMark})
	case *raft.InstallSnapshot:
		c.receiveChunk(senderID, m)
		c.stepHeartbeat(senderID, m.Term, m.Round, m.Sent)
	case *raft.AppendEntriesReply:
		// In a rejected AppendEntries, Castaway's Raft reports the first conflicting index, but etcd's expects the last
		// index that may match.
		reply := *m
		reply.Conflict = raft.Position{Index: max(m.Conflict.Index, 1) - 1}
		c.receive(senderID, &reply)
	case *raft.InstallSnapshotReply:
		// etcd's Raft acknowledges a snapshot with a MsgAppResp. Match is 0 until the snapshot is complete.
		if m.Match > 0 {
			c.receive(senderID, &raft.AppendEntriesReply{Term: m.Term, Success: true, Match: m.Match})
		}
	default:
		c.receive(senderID, m)
	}
}

// receiveChunk collects the chunks of a snapshot, because the adapter installs only whole ones.
func (c *Core) receiveChunk(from raft.ID, m *raft.InstallSnapshot) {
	whole := *m
	whole.Offset, whole.Data = 0, ""
	if c.chunks.Snapshot.Checksum == m.Snapshot.Checksum {
		whole.Data = c.chunks.Data
	}
	if have := uint64(len(whole.Data)); m.Offset <= have && have < m.Offset+m.Length {
		whole.Data += m.Data[have-m.Offset:]
	}
	whole.Length = uint64(len(whole.Data))
	c.chunks = whole

	if whole.Length == m.Snapshot.Size {
		c.receive(from, &whole)
	} else if m.Term == c.Term() {
		reply := &raft.InstallSnapshotReply{
			Term: m.Term, Checksum: m.Snapshot.Checksum, Offset: whole.Length, Sent: m.Sent,
		}
		c.out.Sends = append(c.out.Sends, raft.Send{To: from, After: c.pendingWrite(c.lastWrite), Message: reply})
	}
}

// stepHeartbeat passes RawNode a synthetic MsgHeartbeat whose context holds the leader's heartbeat round and sentAt. A
// leader that runs package raft needs both values echoed, and etcd echoes a context only in MsgHeartbeatResp.
func (c *Core) stepHeartbeat(from raft.ID, term raft.Term, round uint64, sentAt time.Duration) {
	m := toEtcd(from, c.config.ID, &raft.Ping{Term: term})
	m.Context = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, round), uint64(sentAt))
	c.stepNode(m)
}

// toCastawayMember converts the outgoing etcd message m for a recipient that runs package raft, whose heartbeats and
// rejection hints differ from etcd's.
func (c *Core) toCastawayMember(m *pb.Message) []raft.Message {
	converted := c.toCastaway(m)
	switch x := converted.(type) {
	case *raft.Ping:
		// A Castaway follower commits only up to a heartbeat's prevLogIndex, which etcd's heartbeats lack. Use the
		// heartbeat's commit index instead. That is safe because etcd caps it at the follower's match index.
		commit := raft.Index(m.GetCommit())
		heartbeat := &raft.AppendEntries{Term: x.Term, Commit: commit, Round: x.Round, Sent: heartbeatMark}
		if commit >= c.First()-1 {
			heartbeat.Prev = c.position(commit)
		}
		return []raft.Message{heartbeat, x} // the first may wait behind data
	case *raft.AppendEntriesReply:
		if m.GetType() == pb.MsgHeartbeatResp {
			// MsgHeartbeatResp says nothing about the log. Send it as a rejection at index 0, which a leader that
			// runs package raft treats as stale.
			x.Success = false
			x.Match = 0
			// stepHeartbeat has put the time of sending after the 8 bytes of the round.
			x.Sent = time.Duration(decodeContext(m.Context[8:]))
		} else if !x.Success {
			// etcd's hint is the last index that may match, but package raft expects the first that conflicts.
			x.Conflict = raft.Position{Index: x.Conflict.Index + 1}
			x.Sent = c.leaderSent
			if x.Prev <= c.Last().Index && x.Prev >= c.First() { // a term of 0 would mean that the log is too short
				x.Conflict.Term = c.position(x.Prev).Term
			}
		}
	}
	return []raft.Message{converted}
}
