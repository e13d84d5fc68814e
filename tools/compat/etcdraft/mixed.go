package etcdraft

import (
	"encoding/binary"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// Between two etcd members, our message types are only containers. A member that runs our core interprets them, so
// this file bridges the places where the two protocols differ.

func (o Options) runsCastaway(id raft.ID) bool { return slices.Contains(o.Castaway, id) }

// receiveFromCastaway handles a message from a member that runs our core.
func (c *Core) receiveFromCastaway(from raft.ID, m raft.Message) {
	switch m := m.(type) {
	case *raft.AppendEntries:
		c.receive(from, m)
		c.stepHeartbeat(from, m.Term, m.Round, m.Sent)
	case *raft.InstallSnapshot:
		c.receive(from, m)
		c.stepHeartbeat(from, m.Term, m.Round, m.Sent)
	case *raft.AppendEntriesReply:
		// Our hint is the first index that conflicts, etcd's the last one that may match.
		reply := *m
		reply.Conflict = raft.Position{Index: max(m.Conflict.Index, 1) - 1}
		c.receive(from, &reply)
	case *raft.InstallSnapshotReply:
		if m.Match > 0 {
			c.receive(from, &raft.AppendEntriesReply{Term: m.Term, Success: true, Match: m.Match})
		}
	case *raft.ForwardProposal:
		// The follower relies on the proposal being appended at most once, and only in this term.
		if m.Term == c.Term() && c.Role() == raft.Leader && !c.forwarded[m.Request] {
			c.forwarded[m.Request] = true
			entries := []*pb.Entry{{Data: encodeCommand(m.Request, m.Data)}}
			c.stepNode(&pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(from)), Entries: entries})
		}
	default:
		c.receive(from, m)
	}
}

// stepHeartbeat makes RawNode echo the Round and Sent of our leader's message. Only MsgHeartbeatResp echoes anything.
func (c *Core) stepHeartbeat(from raft.ID, term raft.Term, round uint64, sent time.Duration) {
	m := toEtcd(from, c.config.ID, &raft.AppendEntries{Term: term, Sent: heartbeatMark})
	m.Context = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, round), uint64(sent))
	c.stepNode(m)
}

// toCastawayMember converts an outgoing message for a member that runs our core.
func (c *Core) toCastawayMember(m *pb.Message) raft.Message {
	converted := c.toCastaway(m)
	switch x := converted.(type) {
	case *raft.AppendEntries:
		// Our follower commits only up to Prev. It is known to have the entry at a heartbeat's commit index.
		if m.GetType() == pb.MsgHeartbeat && x.Commit >= c.First()-1 {
			x.Prev = c.position(x.Commit)
		}
	case *raft.AppendEntriesReply:
		if m.GetType() == pb.MsgHeartbeatResp {
			// It says nothing about the log, so it becomes a rejection at index 0, which our leader treats as stale.
			x.Success, x.Match, x.Sent = false, 0, time.Duration(decodeContext(m.Context[8:]))
		} else if !x.Success {
			x.Conflict = raft.Position{Index: x.Conflict.Index + 1}
		}
	}
	return converted
}
