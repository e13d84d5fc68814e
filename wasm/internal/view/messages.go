package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxMessages is the maximum number of in-flight messages that the UI draws. The oldest ones are omitted.
const maxMessages = 400

// messagesInFlight returns the newest maxMessages messages that are traveling on w's network, for display.
func messagesInFlight(w *raftsim.World) []protocol.Message {
	flights := w.Inspector().InFlight()
	list := make([]protocol.Message, 0, len(flights))
	for i := range flights {
		list = append(list, toProtocolMessage(w, &flights[i]))
	}
	return newestMessages(list)
}

// toProtocolMessage converts the in-flight Raft, client or watch message x to the UI's representation.
func toProtocolMessage(w *raftsim.World, x *raftsim.MessageView) protocol.Message {
	m := protocol.Message{
		ID:          x.ID,
		From:        int(x.From),
		To:          int(x.To),
		Client:      x.Client,
		Sent:        int64(x.Sent),
		Arrives:     int64(x.Arrives),
		Lost:        x.Lost,
		Significant: IsSignificant(w, x),
	}

	switch {
	case x.Message != nil:
		m.Name = x.Name.String()
		describeRaftMessage(&m, x.Message)
		m.Fields = raftMessageFields(x)
	case x.StreamKind != raftsim.NoStream:
		describeWatchMessage(&m, x)
	default:
		describeClientMessage(&m, w.Record().Op(x.Op), x)
	}
	return m
}

// newestMessages returns the maxMessages most recently sent messages of list, in their original order.
func newestMessages(list []protocol.Message) []protocol.Message {
	if len(list) <= maxMessages {
		return list
	}

	sent := make([]int64, len(list))
	for i := range list {
		sent[i] = list[i].Sent
	}
	slices.Sort(sent)
	oldest := sent[len(sent)-maxMessages]

	kept := slices.DeleteFunc(list, func(m protocol.Message) bool { return m.Sent < oldest })
	// There can be too many if several were sent at the time oldest.
	return kept[:maxMessages]
}

// describeRaftMessage fills in m's kind, term and label from the Raft message x.
func describeRaftMessage(m *protocol.Message, x raft.Message) {
	m.Term = uint64(x.MessageTerm())
	switch x := x.(type) {
	case *raft.RequestVote:
		m.Kind = protocol.MsgVoteRequest
		m.Label = fmt.Sprintf("requests a vote in term %d; its log ends at %v", x.Term, x.Last)
		m.Entry = entryAt(x.Last)
	case *raft.RequestPreVote:
		m.Kind, m.Label = protocol.MsgPreVoteRequest, fmt.Sprintf("requests a pre-vote for term %d", x.Term)
		m.Entry = entryAt(x.Last)
	case *raft.RequestVoteReply:
		m.Kind = protocol.MsgVoteReply
		m.Positive = x.Granted
		m.Label = formatVote(x.Granted, "the vote")
	case *raft.RequestPreVoteReply:
		m.Kind = protocol.MsgPreVoteReply
		m.Positive = x.Granted
		m.Label = formatVote(x.Granted, "the pre-vote")
	case *raft.AppendEntries:
		m.Count = len(x.Entries)
		m.Kind, m.Label = protocol.MsgHeartbeat, fmt.Sprintf("heartbeat; commit index %d", x.Commit)
		if m.Count > 0 {
			m.Kind = protocol.MsgEntries
			noun := english.Plural(m.Count, "entry", "entries")
			m.Label = fmt.Sprintf("%d %s after %v; commit index %d", m.Count, noun, x.Prev, x.Commit)
			m.Entry = entryAt(x.Entries[0].Position())
			label, _ := display.FormatEntry(&x.Entries[0])
			m.Entry.Label, m.Entry.ShortLabel = label.Long, label.Short
		}
	case *raft.AppendEntriesReply:
		m.Kind, m.Positive = protocol.MsgAppendReply, x.Success
		m.Label = fmt.Sprintf("log matches up to index %d", x.Match)
		if !x.Success {
			m.Label = fmt.Sprintf("does not have the entry at index %d", x.Prev)
		}
	case *raft.Ping:
		m.Kind, m.Label = protocol.MsgHeartbeat, "ping: a heartbeat that does not wait behind entries"
	case *raft.PingReply:
		m.Kind, m.Positive, m.Label = protocol.MsgAppendReply, true, "replies to a ping"
	case *raft.ForwardProposal:
		m.Kind, m.Label = protocol.MsgForward, "forwards a client's request to the leader"
	case *raft.ReadIndex:
		m.Kind, m.Label = protocol.MsgReadIndex, "requests a read index: how recent a read must be"
		if x.Query != "" {
			m.Label = "forwards a lease request, because only the leader tracks expiry"
		}
	case *raft.ReadIndexReply:
		m.Kind, m.Positive = protocol.MsgReadIndexReply, true
		m.Label = fmt.Sprintf("a read must include index %d", x.Index)
		if x.Result != "" {
			m.Label = "responds to a lease request"
		}
	case *raft.InstallSnapshot:
		m.Kind = protocol.MsgSnapshotChunk
		m.Label = fmt.Sprintf("a snapshot up to index %d, %d of %d bytes",
			x.Snapshot.Last.Index, x.Offset+x.Length, x.Snapshot.Size)
		if x.Length == 0 {
			m.Label = "a heartbeat, which asks how much of the snapshot has arrived"
		}
	case *raft.InstallSnapshotReply:
		m.Kind, m.Positive = protocol.MsgSnapshotReply, true
		m.Label = fmt.Sprintf("has %d bytes of the snapshot", x.Offset)
		if x.Match > 0 {
			m.Label = fmt.Sprintf("has the snapshot, and matches up to index %d", x.Match)
		}
	case *raft.TimeoutNow:
		m.Kind, m.Label = protocol.MsgTimeoutNow, "tells the receiver to start an election now"
	default:
		panic(fmt.Sprintf("view: unknown message %T", x))
	}
}

func entryAt(p raft.Position) *display.Entry {
	return &display.Entry{Index: uint64(p.Index), Term: uint64(p.Term)}
}

// formatVote returns "grants " or "refuses ", followed by subject, such as "the pre-vote".
func formatVote(granted bool, subject string) string {
	if granted {
		return "grants " + subject
	}
	return "refuses " + subject
}

// fieldList accumulates the name-value rows that the UI shows for a message or a member.
type fieldList []protocol.Field

// add appends a row with the given name and value, which it formats with fmt.Sprint.
func (f *fieldList) add(name string, value any) {
	*f = append(*f, protocol.Field{Name: name, Value: fmt.Sprint(value)})
}

// addPosition adds p as two fields that are named as in the Raft paper: prefix+"LogIndex" and prefix+"LogTerm".
func (f *fieldList) addPosition(prefix string, p raft.Position) {
	f.add(prefix+"LogIndex", p.Index)
	f.add(prefix+"LogTerm", p.Term)
}

// raftMessageFields returns the contents of a message between members, with the names from the paper's
// figures where they exist.
func raftMessageFields(x *raftsim.MessageView) fieldList {
	var f fieldList
	f.add("term", x.Message.MessageTerm())
	switch m := x.Message.(type) {
	case *raft.RequestVote:
		f.add("candidateId", raft.Name(x.From))
		f.addPosition("last", m.Last)
		if m.Transfer {
			f.add("transfer", "the leader requested this election")
		}
	case *raft.RequestPreVote:
		f.add("candidateId", raft.Name(x.From))
		f.addPosition("last", m.Last)
	case *raft.RequestVoteReply:
		f.add("voteGranted", m.Granted)
	case *raft.RequestPreVoteReply:
		f.add("voteGranted", m.Granted)
	case *raft.AppendEntries:
		f.add("leaderId", raft.Name(x.From))
		f.addPosition("prev", m.Prev)
		f.add("entries", cmp.Or(formatFirst(m.Entries, formatEntry), "none: a heartbeat"))
		f.add("leaderCommit", m.Commit)
		f.add("round", m.Round)
	case *raft.AppendEntriesReply:
		f.add("success", m.Success)
		f.add("prevLogIndex", m.Prev)
		if m.Success {
			f.add("matchIndex", m.Match)
		} else {
			f.add("conflictIndex", m.Conflict.Index)
			f.add("conflictTerm", m.Conflict.Term)
		}
		f.addReplyHeader(m.ReplyHeader)
	case *raft.Ping:
		f.add("leaderId", raft.Name(x.From))
		f.add("round", m.Round)
	case *raft.PingReply:
		f.addReplyHeader(m.ReplyHeader)
	case *raft.InstallSnapshot:
		f.add("leaderId", raft.Name(x.From))
		f.add("lastIncludedIndex", m.Snapshot.Last.Index)
		f.add("lastIncludedTerm", m.Snapshot.Last.Term)
		f.add("offset", m.Offset)
		f.add("data", fmt.Sprintf("%d of %d bytes", m.Length, m.Snapshot.Size))
		f.add("done", m.Offset+m.Length == m.Snapshot.Size)
		f.add("configuration", m.Snapshot.Members)
	case *raft.InstallSnapshotReply:
		f.add("offset", m.Offset)
		f.add("matchIndex", m.Match)
		f.addReplyHeader(m.ReplyHeader)
	case *raft.ForwardProposal:
		f.add("leaderId", raft.Name(m.Leader))
		_, request := display.FormatEntry(&raft.Entry{Kind: raft.Normal, Data: m.Data})
		f.add("request", request)
	case *raft.ReadIndex:
		f.add("request", formatRequestID(m.Request))
	case *raft.ReadIndexReply:
		f.add("request", formatRequestID(m.Request))
		f.add("index", m.Index)
	}
	return f
}

// addReplyHeader adds the fields that all replies to a leader have in common.
func (f *fieldList) addReplyHeader(e raft.ReplyHeader) {
	f.add("round", e.Round)
	f.add("incarnation", e.Incarnation)
	if e.Lost {
		f.add("lost", "entries from its log or snapshot")
	}
}

// formatRequestID formats id as, for example, "number 7 of S1".
func formatRequestID(id raft.RequestID) string {
	return fmt.Sprintf("number %d of %s", id.Sequence, raft.Name(id.Member))
}

// formatFirst lists the first few items, and counts the rest.
func formatFirst[T any](items []T, format func(*T) string) string {
	const limit = 6
	var parts []string
	for i := range min(limit, len(items)) {
		parts = append(parts, format(&items[i]))
	}

	text := strings.Join(parts, ", ")
	if more := len(items) - limit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// formatEntry returns the position and the label of e.
func formatEntry(e *raft.Entry) string {
	label, _ := display.FormatEntry(e)
	return fmt.Sprintf("%v %s", e.Position(), label.Long)
}

// describeClientMessage fills in m's kind, label and fields from x, the request or the response of operation op.
func describeClientMessage(m *protocol.Message, op record.Op, x *raftsim.MessageView) {
	request := display.Clip(fmt.Sprint(op.Request))
	var f fieldList
	f.add("operation", x.Op)
	f.add("request", request)
	if x.Retry > 0 {
		f.add("attempt", x.Retry+1)
	}

	m.Kind = protocol.MsgClientRequest
	m.Label = request
	m.Read = readKind(op.Request)
	// Member 0 stands for the client.
	if x.To == 0 {
		m.Kind = protocol.MsgClientReply
		m.Positive = x.Err == nil
		m.Label = "response to " + request
		if x.Err != nil {
			f.add("error", display.Clip(x.Err.Error()))
		} else if x.Response != nil {
			f.add("response", display.Clip(fmt.Sprint(x.Response)))
			f.add("revision", x.Response.At())
		}
	}
	m.Fields = f
}

// describeWatchMessage fills in m's kind, label and fields from x, a message on a watch stream.
func describeWatchMessage(m *protocol.Message, x *raftsim.MessageView) {
	var f fieldList
	f.add("stream", x.Stream)
	m.Kind = protocol.MsgWatchRequest
	switch x.StreamKind {
	case raftsim.StreamOpen:
		m.Label = "starts a watch"
	case raftsim.StreamCredit:
		m.Label = "is ready for the next response"
	case raftsim.StreamProgress:
		m.Label = "requests a progress notification"
	case raftsim.StreamClose:
		m.Label = "cancels the watch"
	case raftsim.StreamResponse:
		m.Kind = protocol.MsgWatchResponse
		m.Positive = !x.WatchResponse.Canceled
		m.Label = display.Clip(x.WatchResponse.String())
		m.Count = len(x.WatchResponse.Events)
		f.add("revision", x.WatchResponse.Revision)
		f.add("events", cmp.Or(formatFirst(x.WatchResponse.Events, formatWatchEvent), "none"))
	case raftsim.NoStream:
	}
	m.Fields = f
}

// formatWatchEvent returns "key=value", or "−key" for a deletion.
func formatWatchEvent(e *kv.Event) string {
	key := display.Truncate(e.KV.Key, 20)
	if e.Kind == kv.EventDelete {
		return "−" + key
	}
	return key + "=" + display.Truncate(e.KV.Value, 20)
}

// IsSignificant reports whether x advances an election, replication or a client's request. Heartbeats, redundant
// acknowledgments and lost messages don't, so playback can skip over them.
func IsSignificant(w *raftsim.World, x *raftsim.MessageView) bool {
	if x.Lost {
		return false
	}
	switch m := x.Message.(type) {
	case *raft.AppendEntries:
		return len(m.Entries) > 0
	case *raft.AppendEntriesReply:
		return !m.Success || (m.Match > w.Inspector().CommitIndex() && m.Match > matchIndex(w, x.To, x.From))
	case *raft.InstallSnapshotReply, *raft.Ping, *raft.PingReply:
		return false
	}
	return true
}

// matchIndex returns up to where leader knows that follower has its log. While an entry lacks a quorum, every reply to
// a heartbeat repeats that index.
func matchIndex(w *raftsim.World, leader, follower raft.ID) raft.Index {
	if r := w.Replica(leader); r != nil {
		for _, f := range r.Node().State().Followers {
			if f.ID == follower {
				return f.Match
			}
		}
	}
	return 0
}

// readKind returns the consistency level of r, or "" if r is not read-only.
func readKind(r kv.Request) protocol.ReadKind {
	switch {
	case r == nil || !kv.ReadOnly(r):
		return ""
	case display.IsSerializable(r):
		return protocol.ReadSerializable
	}
	return protocol.ReadLinearizable
}
