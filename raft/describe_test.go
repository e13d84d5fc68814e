package raft_test

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raft"
)

// memberName formats a member ID.
func memberName(id raft.ID) string {
	if id == 0 {
		return "nobody"
	}
	return fmt.Sprintf("S%d", id)
}

// formatRequestID formats an ID as member.incarnation.sequence.
func formatRequestID(id raft.RequestID) string {
	return fmt.Sprintf("%s.%d.%d", memberName(id.Member), id.Incarnation, id.Sequence)
}

func formatRole(s raft.State) string {
	if s.Role == raft.Follower {
		return fmt.Sprintf("follows %s in term %d", memberName(s.Leader), s.Term)
	}
	return fmt.Sprintf("is %v in term %d", s.Role, s.Term)
}

func (p packet) String() string {
	return fmt.Sprintf("%s>%s %s", memberName(p.from), memberName(p.to), describe(p.message))
}

// kindOf is the name of a message's type.
func kindOf(m raft.Message) string { return strings.TrimPrefix(fmt.Sprintf("%T", m), "*raft.") }

func describe(m raft.Message) string {
	text := fmt.Sprintf("%s term %d, ", kindOf(m), m.MessageTerm())
	switch m := m.(type) {
	case *raft.RequestVote:
		if m.Transfer {
			text += "for a transfer, "
		}
		return text + fmt.Sprintf("last %v", m.Last)
	case *raft.RequestPreVote:
		return text + fmt.Sprintf("last %v", m.Last)
	case *raft.RequestVoteReply:
		return text + formatGranted(m.Granted)
	case *raft.RequestPreVoteReply:
		return text + formatGranted(m.Granted)
	case *raft.AppendEntries:
		return text + fmt.Sprintf("prev %v, %s, commit %d%s", m.Prev, describeEntries(m.Entries), m.Commit, formatRound(m.Round))
	case *raft.AppendEntriesReply:
		return text + formatAppendReply(m) + formatReplyHeader(m.ReplyHeader)
	case *raft.InstallSnapshot:
		return text + fmt.Sprintf("%s, bytes %d to %d%s", describeSnapshot(m.Snapshot), m.Offset, m.Offset+m.Length, formatRound(m.Round))
	case *raft.InstallSnapshotReply:
		return text + formatSnapshotReply(m) + formatReplyHeader(m.ReplyHeader)
	case *raft.Ping:
		return strings.TrimSuffix(text, ", ") + formatRound(m.Round)
	case *raft.PingReply:
		return strings.TrimSuffix(text, ", ") + formatReplyHeader(m.ReplyHeader)
	case *raft.TimeoutNow:
		return strings.TrimSuffix(text, ", ")
	case *raft.ForwardProposal:
		return text + fmt.Sprintf("%s %s", formatRequestID(m.Request), m.Data)
	case *raft.ReadIndex:
		return text + formatRequestID(m.Request)
	case *raft.ReadIndexReply:
		return text + fmt.Sprintf("%s at %d", formatRequestID(m.Request), m.Index)
	}
	panic("unknown message")
}

func formatGranted(yes bool) string {
	if yes {
		return "granted"
	}
	return "refused"
}

// formatReplyHeader formats the round and the loss flag, if they are set.
func formatReplyHeader(e raft.ReplyHeader) string {
	text := formatRound(e.Round)
	if e.Lost {
		text += fmt.Sprintf(", incarnation %d has lost entries", e.Incarnation)
	}
	return text
}

func formatSnapshotReply(m *raft.InstallSnapshotReply) string {
	if m.Match > 0 {
		return fmt.Sprintf("match %d", m.Match)
	}
	return fmt.Sprintf("wants byte %d", m.Offset)
}

func describeSnapshot(s raft.Snapshot) string {
	return fmt.Sprintf("snapshot to %v of %d bytes", s.Last, s.Size)
}

func formatRound(n uint64) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(", round %d", n)
}

func formatAppendReply(m *raft.AppendEntriesReply) string {
	switch {
	case m.Success:
		return fmt.Sprintf("match %d", m.Match)
	case m.Conflict == raft.Position{}:
		return fmt.Sprintf("prev %d is from a stale term", m.Prev)
	case m.Conflict.Term == 0:
		return fmt.Sprintf("prev %d is missing, log ends before %d", m.Prev, m.Conflict.Index)
	}
	return fmt.Sprintf("prev %d is of term %d, which begins at %d", m.Prev, m.Conflict.Term, m.Conflict.Index)
}

func describeRecord(r raft.Record) string {
	switch r := r.(type) {
	case raft.TermVote:
		return fmt.Sprintf("term %d, vote %s", r.Term, memberName(r.Vote))
	case *raft.Append:
		return "append " + describeEntries(r.Entries)
	case raft.Truncate:
		return fmt.Sprintf("truncate to %v", r.Last)
	case raft.Loss:
		if r.Last == (raft.Position{}) {
			return "nothing is lost any more"
		}
		return fmt.Sprintf("lost up to %v", r.Last)
	case raft.Base:
		text := fmt.Sprintf("base: term %d, vote %s, %s, %v", r.Term, memberName(r.Vote), describeSnapshot(r.Snapshot), r.Snapshot.Members)
		if r.Lost != (raft.Position{}) {
			text += fmt.Sprintf(", lost up to %v", r.Lost)
		}
		return text + ", log " + describeEntries(r.Entries)
	}
	panic("unknown record")
}

func describeEntries(entries []raft.Entry) string {
	if len(entries) == 0 {
		return "empty"
	}
	var list []string
	for i := range entries {
		data := entries[i].Data
		switch entries[i].Kind {
		case raft.Normal:
		case raft.NoOp:
			data = "no-op"
		case raft.ConfigChange:
			c, _ := raft.DecodeConfiguration(data)
			data = c.String()
		}
		list = append(list, fmt.Sprintf("%v %s", entries[i].Position(), data))
	}
	return "[" + strings.Join(list, ", ") + "]"
}
