package etcdraft

import (
	"encoding/binary"
	"fmt"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// heartbeatMark is a sentinel for the Sent field of an AppendEntries or its reply. It marks the message as etcd's
// MsgHeartbeat or MsgHeartbeatResp, where a Ping or its reply has no field for the index to send.
const heartbeatMark = time.Nanosecond

// transferContext marks a MsgVote that results from a leadership transfer.
const transferContext = "CampaignTransfer"

// toCastaway converts m, an outgoing etcd message, to the message type of package raft that the simulated network
// carries.
func (c *Core) toCastaway(m *pb.Message) raft.Message {
	term := raft.Term(m.GetTerm())
	at := raft.Position{Term: raft.Term(m.GetLogTerm()), Index: raft.Index(m.GetIndex())}
	commit := raft.Index(m.GetCommit())

	switch m.GetType() {
	case pb.MsgVote:
		return &raft.RequestVote{Term: term, Last: at, Transfer: string(m.Context) == transferContext}
	case pb.MsgPreVote:
		return &raft.RequestPreVote{Term: term, Last: at}
	case pb.MsgVoteResp:
		return &raft.RequestVoteReply{Term: term, Granted: !m.GetReject()}
	case pb.MsgPreVoteResp:
		return &raft.RequestPreVoteReply{Term: term, Granted: !m.GetReject()}
	case pb.MsgApp:
		return &raft.AppendEntries{Term: term, Prev: at, Entries: toEntries(m.GetEntries()), Commit: commit}
	case pb.MsgAppResp:
		return appendReply(m)
	case pb.MsgHeartbeat:
		// Sent carries the commit index here.
		return &raft.Ping{Term: term, Round: decodeContext(m.Context), Sent: time.Duration(commit)}
	case pb.MsgHeartbeatResp:
		// Match carries the applied index here; see recordFollowerApplied.
		return &raft.AppendEntriesReply{
			Term: term, Success: true, Match: c.durableApplied(), Round: decodeContext(m.Context), Sent: heartbeatMark,
		}
	case pb.MsgSnap:
		// RawNode always sends the storage's newest snapshot.
		return &raft.InstallSnapshot{Term: term, Snapshot: c.snapshot, Length: c.snapshot.Size}
	case pb.MsgTimeoutNow:
		return &raft.TimeoutNow{Term: term}
	case pb.MsgReadIndex:
		return &raft.ReadIndex{Term: c.Term(), Request: decodeRequest(m.GetEntries()[0].GetData())}
	case pb.MsgReadIndexResp:
		return &raft.ReadIndexReply{Term: term, Request: decodeRequest(m.GetEntries()[0].GetData()), Index: at.Index}
	default:
		panic(fmt.Sprintf("etcdraft: cannot convert %v", m.GetType()))
	}
}

// appendReply converts the MsgAppResp m to an AppendEntriesReply. For a rejection, LogTerm and RejectHint become
// Conflict.
func appendReply(m *pb.Message) *raft.AppendEntriesReply {
	reply := &raft.AppendEntriesReply{Term: raft.Term(m.GetTerm()), Success: !m.GetReject()}
	if reply.Success {
		reply.Match = raft.Index(m.GetIndex())
		return reply
	}

	reply.Prev = raft.Index(m.GetIndex())
	reply.Conflict = raft.Position{Term: raft.Term(m.GetLogTerm()), Index: raft.Index(m.GetRejectHint())}
	return reply
}

// toEtcd converts m, received from the simulated network, to an etcd message. It panics for snapshots, which need
// Core.installSnapshot.
func toEtcd(from, to raft.ID, m raft.Message) *pb.Message {
	x := &pb.Message{From: new(uint64(from)), To: new(uint64(to)), Term: new(uint64(m.MessageTerm()))}
	switch m := m.(type) {
	case *raft.RequestVote:
		setTypeAndPosition(x, pb.MsgVote, m.Last)
		if m.Transfer {
			x.Context = []byte(transferContext)
		}
	case *raft.RequestPreVote:
		setTypeAndPosition(x, pb.MsgPreVote, m.Last)
	case *raft.RequestVoteReply:
		x.Type = pb.MsgVoteResp.Enum()
		x.Reject = new(!m.Granted)
	case *raft.RequestPreVoteReply:
		x.Type = pb.MsgPreVoteResp.Enum()
		x.Reject = new(!m.Granted)
	case *raft.AppendEntries:
		setTypeAndPosition(x, pb.MsgApp, m.Prev)
		x.Entries, x.Commit = fromEntries(m.Entries), new(uint64(m.Commit))
	case *raft.Ping:
		x.Type = pb.MsgHeartbeat.Enum()
		x.Context, x.Commit = encodeContext(m.Round), new(uint64(m.Sent))
	case *raft.AppendEntriesReply:
		fillAppendReply(x, m)
	case *raft.TimeoutNow:
		x.Type = pb.MsgTimeoutNow.Enum()
	case *raft.ReadIndex:
		x.Type = pb.MsgReadIndex.Enum()
		// etcd's Raft forwards this message without a term.
		x.Term = nil
		x.Entries = []*pb.Entry{{Data: encodeRequest(m.Request)}}
	case *raft.ReadIndexReply:
		x.Type = pb.MsgReadIndexResp.Enum()
		x.Index = new(uint64(m.Index))
		x.Entries = []*pb.Entry{{Data: encodeRequest(m.Request)}}
	default:
		panic(fmt.Sprintf("etcdraft: cannot convert %T", m))
	}
	return x
}

// setTypeAndPosition sets x.Type to kind, and x.LogTerm and x.Index to the log position pos.
func setTypeAndPosition(x *pb.Message, kind pb.MessageType, pos raft.Position) {
	x.Type = kind.Enum()
	x.LogTerm = new(uint64(pos.Term))
	x.Index = new(uint64(pos.Index))
}

// fillAppendReply sets the fields of x to the MsgAppResp or MsgHeartbeatResp that m represents.
func fillAppendReply(x *pb.Message, m *raft.AppendEntriesReply) {
	switch {
	case m.Sent == heartbeatMark:
		x.Type = pb.MsgHeartbeatResp.Enum()
		x.Context = encodeContext(m.Round)
	case m.Success:
		x.Type = pb.MsgAppResp.Enum()
		x.Index = new(uint64(m.Match))
	default:
		setTypeAndPosition(x, pb.MsgAppResp, raft.Position{Term: m.Conflict.Term, Index: m.Prev})
		x.Reject = new(true)
		x.RejectHint = new(uint64(m.Conflict.Index))
	}
}

// encodeContext encodes id as the 8-byte Context with which etcd's heartbeats confirm ReadIndex requests. It returns
// nil for 0.
func encodeContext(id uint64) []byte {
	if id == 0 {
		return nil
	}
	return binary.BigEndian.AppendUint64(nil, id)
}

// decodeContext returns the number in the first 8 bytes of a message's Context, or 0 if context is empty.
func decodeContext(context []byte) uint64 {
	if len(context) == 0 {
		return 0
	}
	return binary.BigEndian.Uint64(context)
}

// encodeRequest returns the context of a ReadIndex request, which identifies the read in its ReadState.
func encodeRequest(r raft.RequestID) []byte { return encodeCommand(r, "") }

// decodeRequest is the inverse of encodeRequest.
func decodeRequest(b []byte) raft.RequestID {
	r, _ := decodeCommand(b)
	return r
}
