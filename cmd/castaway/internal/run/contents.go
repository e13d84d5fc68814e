package run

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/display"
)

// object is a JSON object. Its keys are part of the format of castaway run --json, and must not change.
type object map[string]any

// messageContents returns what m says, except for its term, which the event has, and the bytes of a snapshot.
func messageContents(m raft.Message) object {
	switch m := m.(type) {
	case *raft.RequestVote:
		return object{"last": position(m.Last), "transfer": m.Transfer}
	case *raft.RequestPreVote:
		return object{"last": position(m.Last)}
	case *raft.RequestVoteReply:
		return object{"granted": m.Granted}
	case *raft.RequestPreVoteReply:
		return object{"granted": m.Granted}
	case *raft.AppendEntries:
		entries := make([]object, len(m.Entries))
		for i, e := range m.Entries {
			entries[i] = position(e.Position())
			_, entries[i]["text"] = display.FormatEntry(&e)
		}
		return object{
			"prev": position(m.Prev), "entries": entries, "commit": m.Commit, "round": m.Round,
		}
	case *raft.AppendEntriesReply:
		return withHeader(m.ReplyHeader,
			object{"success": m.Success, "prev_index": m.Prev, "match": m.Match, "conflict": position(m.Conflict)})
	case *raft.Ping:
		return object{"round": m.Round}
	case *raft.PingReply:
		return withHeader(m.ReplyHeader, object{})
	case *raft.InstallSnapshot:
		return object{
			"last": position(m.Snapshot.Last), "size": m.Snapshot.Size, "offset": m.Offset, "length": m.Length,
			"round": m.Round,
		}
	case *raft.InstallSnapshotReply:
		return withHeader(m.ReplyHeader, object{"offset": m.Offset, "match": m.Match})
	case *raft.ForwardProposal:
		_, text := display.FormatEntry(&raft.Entry{Data: m.Data})
		return object{"id": requestID(m.Request), "text": text}
	case *raft.ReadIndex:
		return object{"id": requestID(m.Request)}
	case *raft.ReadIndexReply:
		return object{"id": requestID(m.Request), "index": m.Index}
	case *raft.TimeoutNow:
		return nil
	}
	panic(fmt.Sprintf("run: unknown message %T", m))
}

// withHeader adds the fields that all replies to a leader have to reply.
func withHeader(h raft.ReplyHeader, reply object) object {
	reply["round"] = h.Round
	reply["incarnation"] = h.Incarnation
	reply["lost"] = h.Lost
	return reply
}

func position(p raft.Position) object { return object{"index": p.Index, "term": p.Term} }

func requestID(id raft.RequestID) object {
	return object{"member": raft.Name(id.Member), "incarnation": id.Incarnation, "sequence": id.Sequence}
}

// watchContents returns the revision and all changes in r. The event's text has only the first few changes.
func watchContents(r *watch.Response) object {
	changes := make([]string, len(r.Events))
	for i := range r.Events {
		changes[i] = trace.FormatChange(&r.Events[i])
	}
	return object{"revision": r.Revision, "changes": changes}
}
