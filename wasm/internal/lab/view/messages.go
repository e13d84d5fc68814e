package view

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Inspect describes the message with an ID, or returns nil if that is not in flight.
func Inspect(w *raftsim.World, id int64) *protocol.MessageDetails {
	flights := w.Inspector().InFlight()
	i := slices.IndexFunc(flights, func(x raftsim.MessageView) bool { return x.ID == id })
	if i < 0 {
		return nil
	}

	x := &flights[i]
	var m protocol.MessageDetails
	var f fieldList
	switch {
	case x.Message != nil:
		m.Kind = x.Name.Kind.String()
		m.Name = x.Name.String()
		m.IsRaft = true
		f = raftMessageFields(x)
	case x.WatchResponse != nil:
		m.Kind = "WatchResponse"
		f.add("response", x.WatchResponse)
	case x.Op < 0: // of a client's messages, only those of a watch belong to no operation
		m.Kind = "WatchRequest"
	case x.To != 0: // it goes to a member
		request := w.Record().Op(x.Op).Request
		m.Kind = reflect.TypeOf(request).Name()
		m.Name = "request of " + x.Client
		f.add("request", request)
	case x.Err != nil:
		m.Kind = "Error"
		m.Name = "response of " + x.Client
		f.add("error", x.Err)
	default:
		m.Kind = reflect.TypeOf(x.Response).Name()
		m.Name = "response of " + x.Client
		f.add("response", x.Response)
		f.add("revision", x.Response.At())
	}

	f.add("sent", x.Sent)
	f.add("arrives", x.Arrives)
	m.Fields = f
	return &m
}

// fieldList accumulates the name-value rows that the UI shows for a message or a member.
type fieldList []protocol.Field

// add appends a row with the given name and value, which it formats with fmt.Sprint.
func (f *fieldList) add(name string, value any) {
	*f = append(*f, protocol.Field{Name: name, Value: display.Clip(fmt.Sprint(value))})
}

// addPosition adds p as two fields that are named as in the Raft paper: prefix+"LogIndex" and prefix+"LogTerm".
func (f *fieldList) addPosition(prefix string, p raft.Position) {
	f.add(prefix+"LogIndex", p.Index)
	f.add(prefix+"LogTerm", p.Term)
}

// raftMessageFields returns the contents of a message between members, with the names from the paper's
// figures where they exist.
func raftMessageFields(x *raftsim.MessageView) (f fieldList) {
	sender := raft.Name(x.From)
	f.add("term", x.Message.MessageTerm())
	switch m := x.Message.(type) {
	case *raft.RequestVote:
		f.add("candidateId", sender)
		f.addPosition("last", m.Last)
		if m.Transfer {
			f.add("transfer", "the leader requested this election")
		}
	case *raft.RequestPreVote:
		f.add("candidateId", sender)
		f.addPosition("last", m.Last)
	case *raft.RequestVoteReply:
		f.add("voteGranted", m.Granted)
	case *raft.RequestPreVoteReply:
		f.add("voteGranted", m.Granted)
	case *raft.AppendEntries:
		f.add("leaderId", sender)
		f.addPosition("prev", m.Prev)
		f.add("entries", cmp.Or(formatEntries(m.Entries), "none (heartbeat)"))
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
		f.add("leaderId", sender)
		f.add("round", m.Round)
	case *raft.PingReply:
		f.addReplyHeader(m.ReplyHeader)
	case *raft.InstallSnapshot:
		f.add("leaderId", sender)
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

// formatEntries lists the first few entries, and counts the rest.
func formatEntries(entries []raft.Entry) string {
	const limit = 6
	text := strings.Join(lists.Map(lists.First(entries, limit), formatEntry), ", ")
	if more := len(entries) - limit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// formatEntry returns the position and the label of e.
func formatEntry(e raft.Entry) string {
	label, _ := display.FormatEntry(&e)
	return fmt.Sprintf("%v %s", e.Position(), label.Long)
}
