package raft

import (
	"encoding/binary"
	"fmt"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// transferContext marks etcd's votes in an election that the leader asked for.
const transferContext = "CampaignTransfer"

// An AppendEntries that stands for etcd's heartbeat says so in Sent, which its
// receiver hands back unread.
const heartbeatMark = time.Nanosecond

// toEtcd says one of our messages in etcd's words.
func toEtcd(from, to raft.ID, m raft.Message) []*pb.Message {
	envelope := func(t pb.MessageType, term raft.Term) *pb.Message {
		return &pb.Message{Type: t.Enum(), From: new(uint64(from)), To: new(uint64(to)), Term: new(uint64(term))}
	}
	switch m := m.(type) {
	case *raft.RequestVote:
		vote := envelope(pb.MsgVote, m.Term)
		setPosition(vote, m.Last)
		if m.Transfer {
			vote.Context = []byte(transferContext)
		}
		return []*pb.Message{vote}
	case *raft.RequestPreVote:
		vote := envelope(pb.MsgPreVote, m.Term)
		setPosition(vote, m.Last)
		return []*pb.Message{vote}
	case *raft.RequestVoteReply:
		reply := envelope(pb.MsgVoteResp, m.Term)
		reply.Reject = new(!m.Granted)
		return []*pb.Message{reply}
	case *raft.RequestPreVoteReply:
		reply := envelope(pb.MsgPreVoteResp, m.Term)
		reply.Reject = new(!m.Granted)
		return []*pb.Message{reply}
	case *raft.AppendEntries:
		return appendToEtcd(m, envelope)
	case *raft.AppendEntriesReply:
		return []*pb.Message{appendReplyToEtcd(m, envelope)}
	case *raft.InstallSnapshot:
		return snapshotToEtcd(m, envelope)
	case *raft.InstallSnapshotReply:
		return snapshotReplyToEtcd(m, envelope)
	case *raft.TimeoutNow:
		return []*pb.Message{envelope(pb.MsgTimeoutNow, m.Term)}
	case *raft.ForwardProposal:
		proposal := envelope(pb.MsgProp, 0)
		proposal.Entries = []*pb.Entry{{Data: []byte(m.Data)}}
		return []*pb.Message{proposal}
	case *raft.ReadIndex:
		read := envelope(pb.MsgReadIndex, 0)
		read.Entries = []*pb.Entry{{Data: encodeRequest(m.Request)}}
		return []*pb.Message{read}
	case *raft.ReadIndexReply:
		reply := envelope(pb.MsgReadIndexResp, m.Term)
		reply.Index = new(uint64(m.Index))
		reply.Entries = []*pb.Entry{{Data: encodeRequest(m.Request)}}
		return []*pb.Message{reply}
	}
	panic(fmt.Sprintf("etcd has no words for %T", m))
}

func setPosition(m *pb.Message, p raft.Position) {
	m.Index, m.LogTerm = new(uint64(p.Index)), new(uint64(p.Term))
}

// appendToEtcd splits an AppendEntries in two: only the answer to a heartbeat
// hands Round and Sent back.
func appendToEtcd(m *raft.AppendEntries, envelope func(pb.MessageType, raft.Term) *pb.Message) []*pb.Message {
	entries := envelope(pb.MsgApp, m.Term)
	setPosition(entries, m.Prev)
	entries.Commit = new(uint64(m.Commit))
	for i := range m.Entries {
		entries.Entries = append(entries.Entries, entryToEtcd(&m.Entries[i]))
	}
	return []*pb.Message{entries, heartbeatToEtcd(envelope(pb.MsgHeartbeat, m.Term), m.Round, m.Sent)}
}

func heartbeatToEtcd(heartbeat *pb.Message, round uint64, sent time.Duration) *pb.Message {
	heartbeat.Context = binary.LittleEndian.AppendUint64(nil, round)
	heartbeat.Context = binary.LittleEndian.AppendUint64(heartbeat.Context, uint64(sent))
	return heartbeat
}

func entryToEtcd(e *raft.Entry) *pb.Entry {
	if e.Kind == raft.ConfigChange {
		panic("a mixed cluster keeps its members")
	}
	return &pb.Entry{Term: new(uint64(e.Term)), Index: new(uint64(e.Index)), Data: []byte(e.Data)}
}

// appendReplyToEtcd tells etcd's leader to go back behind the whole conflicting
// term: it can't be told where that term begins.
func appendReplyToEtcd(m *raft.AppendEntriesReply, envelope func(pb.MessageType, raft.Term) *pb.Message) *pb.Message {
	if m.Sent == heartbeatMark {
		reply := envelope(pb.MsgHeartbeatResp, m.Term)
		if m.Round > 0 {
			reply.Context = binary.LittleEndian.AppendUint64(nil, m.Round)
		}
		return reply
	}
	reply := envelope(pb.MsgAppResp, m.Term)
	if m.Success {
		reply.Index = new(uint64(m.Match))
		return reply
	}
	reply.Reject, reply.Index = new(true), new(uint64(m.Prev))
	reply.RejectHint = new(uint64(max(m.Conflict.Index, 1) - 1))
	return reply
}

// toCastaway says a message of this member in our words.
func (e *Etcd) toCastaway(m *pb.Message) []raft.Message {
	term := raft.Term(m.GetTerm())
	position := raft.Position{Term: raft.Term(m.GetLogTerm()), Index: raft.Index(m.GetIndex())}
	switch m.GetType() {
	case pb.MsgVote:
		return []raft.Message{&raft.RequestVote{Term: term, Last: position, Transfer: string(m.Context) == transferContext}}
	case pb.MsgPreVote:
		return []raft.Message{&raft.RequestPreVote{Term: term, Last: position}}
	case pb.MsgVoteResp:
		return []raft.Message{&raft.RequestVoteReply{Term: term, Granted: !m.GetReject()}}
	case pb.MsgPreVoteResp:
		return []raft.Message{&raft.RequestPreVoteReply{Term: term, Granted: !m.GetReject()}}
	case pb.MsgApp:
		return []raft.Message{&raft.AppendEntries{
			Term: term, Prev: position, Entries: entriesToCastaway(m.GetEntries()), Commit: raft.Index(m.GetCommit()),
		}}
	case pb.MsgSnap:
		return []raft.Message{snapshotToCastaway(m)}
	case pb.MsgHeartbeat:
		return []raft.Message{e.heartbeatToCastaway(m)}
	case pb.MsgAppResp:
		return []raft.Message{appendReplyToCastaway(m)}
	case pb.MsgHeartbeatResp:
		return []raft.Message{heartbeatReplyToCastaway(m)}
	case pb.MsgTimeoutNow:
		return []raft.Message{&raft.TimeoutNow{Term: term}}
	case pb.MsgProp:
		return e.proposalsToCastaway(m)
	case pb.MsgReadIndex:
		return []raft.Message{&raft.ReadIndex{Term: e.Status().Term, Request: decodeRequest(m.GetEntries()[0].GetData())}}
	case pb.MsgReadIndexResp:
		return []raft.Message{&raft.ReadIndexReply{
			Term: term, Request: decodeRequest(m.GetEntries()[0].GetData()), Index: raft.Index(m.GetIndex()),
		}}
	default:
		panic(fmt.Sprintf("we have no words for %v", m.GetType()))
	}
}

func entriesToCastaway(entries []*pb.Entry) []raft.Entry {
	list := make([]raft.Entry, len(entries))
	for i, e := range entries {
		list[i] = raft.Entry{Term: raft.Term(e.GetTerm()), Index: raft.Index(e.GetIndex()), Data: string(e.GetData())}
		if len(e.GetData()) == 0 {
			list[i].Kind = raft.NoOp
		}
	}
	return list
}

// heartbeatToCastaway makes etcd's heartbeat an AppendEntries of nothing. Its
// Commit is at most the receiver's match, so the entry there is what it starts
// from; if that is compacted, the beginning of all logs.
func (e *Etcd) heartbeatToCastaway(m *pb.Message) raft.Message {
	beat := &raft.AppendEntries{
		Term: raft.Term(m.GetTerm()), Prev: e.position(m.GetCommit()), Commit: raft.Index(m.GetCommit()), Sent: heartbeatMark,
	}
	if len(m.GetContext()) > 0 {
		beat.Round = binary.LittleEndian.Uint64(m.GetContext())
	}
	return beat
}

func appendReplyToCastaway(m *pb.Message) raft.Message {
	reply := &raft.AppendEntriesReply{Term: raft.Term(m.GetTerm()), Success: !m.GetReject()}
	if reply.Success {
		reply.Match = raft.Index(m.GetIndex())
		return reply
	}
	reply.Prev = raft.Index(m.GetIndex())
	reply.Conflict.Index = raft.Index(m.GetRejectHint()) + 1
	return reply
}

// heartbeatReplyToCastaway hands back Round and Sent. It must not say anything of
// the log, so it is a rejection from so far back that it has been overtaken.
func heartbeatReplyToCastaway(m *pb.Message) raft.Message {
	reply := &raft.AppendEntriesReply{Term: raft.Term(m.GetTerm())}
	reply.Round = binary.LittleEndian.Uint64(m.GetContext())
	reply.Sent = time.Duration(binary.LittleEndian.Uint64(m.GetContext()[8:]))
	return reply
}

// proposalsToCastaway gives each command of a forwarded proposal the name and
// the term that our core asks for.
func (e *Etcd) proposalsToCastaway(m *pb.Message) (list []raft.Message) {
	for _, entry := range m.GetEntries() {
		e.sequence++
		list = append(list, &raft.ForwardProposal{
			Term: e.Status().Term, Leader: raft.ID(m.GetTo()), Data: string(entry.GetData()),
			Request: raft.RequestID{Member: e.id, Incarnation: e.life, Sequence: e.sequence}, Number: e.sequence,
		})
	}
	return list
}
