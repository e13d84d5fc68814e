package raft

import (
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
)

// MessageKind is the kind of a message between members.
type MessageKind uint8

// The kinds of messages.
const (
	KindRequestVote MessageKind = iota
	KindRequestVoteReply
	KindRequestPreVote
	KindRequestPreVoteReply
	KindAppendEntries
	KindAppendEntriesReply
	KindForwardProposal
	KindReadIndex
	KindReadIndexReply
	KindInstallSnapshot
	KindInstallSnapshotReply
	KindTimeoutNow
	KindPing
	KindPingReply
)

// NumMessageKinds is the number of message kinds.
const NumMessageKinds = int(KindPingReply) + 1

func (k MessageKind) String() string {
	return [...]string{
		"RequestVote", "RequestVoteReply", "RequestPreVote", "RequestPreVoteReply",
		"AppendEntries", "AppendEntriesReply",
		"ForwardProposal", "ReadIndex", "ReadIndexReply", "InstallSnapshot", "InstallSnapshotReply", "TimeoutNow",
		"Ping", "PingReply",
	}[k]
}

// MessageKinds returns all kinds of messages.
func MessageKinds() []MessageKind {
	list := make([]MessageKind, NumMessageKinds)
	for k := range list {
		list[k] = MessageKind(k)
	}
	return list
}

// KindOf returns the kind of a message.
func KindOf(m Message) MessageKind {
	switch m.(type) {
	case *RequestVote:
		return KindRequestVote
	case *RequestVoteReply:
		return KindRequestVoteReply
	case *RequestPreVote:
		return KindRequestPreVote
	case *RequestPreVoteReply:
		return KindRequestPreVoteReply
	case *AppendEntries:
		return KindAppendEntries
	case *AppendEntriesReply:
		return KindAppendEntriesReply
	case *ForwardProposal:
		return KindForwardProposal
	case *ReadIndex:
		return KindReadIndex
	case *ReadIndexReply:
		return KindReadIndexReply
	case *InstallSnapshot:
		return KindInstallSnapshot
	case *InstallSnapshotReply:
		return KindInstallSnapshotReply
	case *TimeoutNow:
		return KindTimeoutNow
	case *Ping:
		return KindPing
	case *PingReply:
		return KindPingReply
	}
	panic("raft: unknown message")
}

// Name returns a member's display name: S1, S2, …
func Name(id ID) string { return "S" + strconv.FormatUint(uint64(id), 10) }

// Names returns the display names of members, separated by spaces.
func Names(list []ID) string { return strings.Join(lists.Map(list, Name), " ") }
