package explain

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// message is one request or reply, with the times at which it was sent and was delivered or lost.
type message struct {
	spacetime.Message
	sent  trace.Event
	reply bool
}

// collectMessages returns all messages of run, in the order in which they were sent. A duplicated message is listed
// once per delivery.
func collectMessages(run *trace.Run) []message {
	type key struct {
		rpc   int
		reply bool
	}
	var list []message
	latest := map[key]int{}
	for _, e := range run.Events {
		k := key{e.RPC, e.Kind.IsReply()}
		fate := spacetime.Delivered
		switch e.Kind {
		case trace.RequestSent, trace.ReplySent:
			latest[k] = len(list)
			list = append(list, message{
				spacetime.Message{From: e.Member, To: e.Peer, Sent: e.At, Class: diagramClass(e.Class, k.reply)},
				e, k.reply,
			})
			continue
		case trace.RequestLost, trace.ReplyLost:
			fate = spacetime.Dropped
		case trace.RequestArrived, trace.ReplyArrived:
		default:
			continue
		}

		i, ok := latest[k]
		if !ok {
			continue
		}
		if list[i].Status != spacetime.InFlight { // a duplicate
			list = append(list, list[i])
			i = len(list) - 1
		}
		list[i].Ended, list[i].Status = e.At, fate
	}

	for i, m := range list {
		list[i].Text = fmt.Sprintf("member %d %s\n%s\nsent at %s, %s",
			m.From, m.sent.Text, m.sent.Fields, formatTime(m.Sent), m.formatStatus())
	}
	return list
}

// diagramClass returns the drawing style for a request or reply of the given RPC type. Unknown RPCs are drawn like
// heartbeats.
func diagramClass(class trace.Class, reply bool) spacetime.Class {
	switch {
	case class == trace.RequestVote:
		return spacetime.Votes
	case class == trace.InstallSnapshot:
		return spacetime.Snapshots
	case class == trace.AppendEntries && !reply:
		return spacetime.Entries
	case class == trace.AppendEntries:
		return spacetime.Replies
	default:
		return spacetime.Heartbeats
	}
}

// formatStatus formats the delivery status of a message.
func (m *message) formatStatus() string {
	switch m.Status {
	case spacetime.Delivered:
		return "arrived at " + formatTime(m.Ended)
	case spacetime.Dropped:
		return "dropped"
	default:
		return "in flight"
	}
}

// arrowLabel returns the short label of a message's arrow.
func (m *message) arrowLabel() string {
	ok := m.sent.OK
	switch class := m.sent.Class; {
	case m.reply && (m.sent.Problem != "" || class == trace.InstallSnapshot):
		return "reply"
	case class == trace.RequestVote && !m.reply:
		return "request"
	case class == trace.RequestVote && ok:
		return "vote"
	case class == trace.RequestVote:
		return "no vote"
	case class == trace.InstallSnapshot:
		return "snapshot"
	case class == trace.OtherRPC:
		return "call"
	case m.reply && ok:
		return "accepts"
	case m.reply:
		return "refuses"
	case class == trace.Heartbeat:
		return "heartbeat"
	default:
		return "entries"
	}
}

// hasEventIn reports whether m was sent, delivered or lost between the virtual times from and to.
func (m *message) hasEventIn(from, to time.Duration) bool {
	here := func(t time.Duration) bool { return from <= t && t <= to }
	return here(m.Sent) || (m.Status != spacetime.InFlight && here(m.Ended))
}

// formatTime returns a time in seconds, rounded like the times in the texts of events.
func formatTime(t time.Duration) string { return fmt.Sprintf("%.4f s", t.Seconds()) }
