// Package tracehash computes the hash that identifies a run from its trace events.
package tracehash

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Event adds e to h, the hash that identifies a run. It omits text that Castaway formats, so that rewording changes no
// hash. It also omits an action's parameters, because the resulting events already reflect them.
func Event(h *mix.Hash, e *trace.Event) {
	// Small fields share a word, for speed. Changing how they are packed changes the hash of every run.
	h.Word(uint64(e.Time))
	h.Word(uint64(e.Kind) | uint64(e.Cause)<<8 | uint64(e.Role)<<16 | uint64(e.Member)<<24 |
		uint64(e.Peer)<<32 | uint64(e.Op)<<40)
	h.Word(uint64(e.Term))
	h.Word(uint64(e.Index) ^ e.N<<32)

	if e.Message != nil {
		hashMessage(h, e.Message)
	}
	if e.Request != nil && e.Kind != trace.OpArrived { // OpInvoked has already hashed that request
		h.Bytes(kv.AppendRequest(make([]byte, 0, 128), e.Request))
	}
	Response(h, e.Response)
	if e.Claim != nil {
		h.String(e.Claim.Key)
		h.Word(uint64(e.Claim.Token))
	}
	if e.Watch != nil {
		hashWatchRequest(h, e.Watch)
	}
	if e.WatchResponse != nil {
		hashWatchResponse(h, e.WatchResponse)
	}
	if e.Err != nil {
		hashError(h, e.Err.Error())
	}
	if e.Members != nil {
		h.String(e.Members.Encode())
	}
}

// hashError adds an error message to h: in full for etcd's errors, whose text is part of its protocol, and otherwise
// only whether there is an error.
func hashError(h *mix.Hash, text string) {
	h.Word(bit(text != ""))
	if strings.HasPrefix(text, "etcdserver: ") {
		h.String(text)
	}
}

// hashWatchRequest adds r's key range, ID, start revision and options to h.
func hashWatchRequest(h *mix.Hash, r *watch.CreateRequest) {
	h.String(r.Key)
	h.String(r.End)
	h.Word(uint64(r.ID))
	h.Word(uint64(r.Start))
	h.Word(bit(r.PrevKV) | bit(r.Fragment)<<1 | bit(r.ProgressNotify)<<2 | bit(r.NoPut)<<3 | bit(r.NoDelete)<<4)
}

// hashMessage adds the type, term and contents of Raft message m to h.
func hashMessage(h *mix.Hash, m raft.Message) {
	h.Word(uint64(m.MessageTerm())<<8 | uint64(raft.KindOf(m)))
	switch m := m.(type) {
	case *raft.RequestVote:
		hashPosition(h, m.Last)
		h.Word(bit(m.Transfer))
	case *raft.RequestPreVote:
		hashPosition(h, m.Last)
	case *raft.RequestVoteReply:
		h.Word(bit(m.Granted))
	case *raft.RequestPreVoteReply:
		h.Word(bit(m.Granted))
	case *raft.AppendEntries:
		hashPosition(h, m.Prev)
		h.Word(uint64(m.Commit))
		h.Word(m.Round)
		for i := range m.Entries {
			*h = mix.Hash(m.Entries[i].Hash(h.Sum()))
		}
	case *raft.AppendEntriesReply:
		h.Word(uint64(m.Prev)<<1 | bit(m.Success))
		h.Word(uint64(m.Match))
		hashPosition(h, m.Conflict)
		hashReplyHeader(h, m.ReplyHeader)
	case *raft.Ping:
		h.Word(m.Round)
	case *raft.PingReply:
		hashReplyHeader(h, m.ReplyHeader)
	case *raft.InstallSnapshot:
		hashPosition(h, m.Snapshot.Last)
		h.Word(m.Snapshot.Checksum)
		h.Word(m.Offset)
		h.Word(m.Length)
		h.Word(m.Round)
	case *raft.InstallSnapshotReply:
		h.Word(m.Checksum)
		h.Word(m.Offset)
		h.Word(uint64(m.Match))
		hashReplyHeader(h, m.ReplyHeader)
	case *raft.ForwardProposal:
		h.Word(m.Request.Sequence)
		h.String(m.Data)
	case *raft.ReadIndex:
		h.Word(m.Request.Sequence)
		if m.Query != "" {
			h.String(m.Query)
		}
	case *raft.ReadIndexReply:
		h.Word(m.Request.Sequence)
		h.Word(uint64(m.Index))
		if m.Result != "" {
			h.String(m.Result)
		}
	}
}

// hashReplyHeader adds the fields that all replies to a leader share to h.
func hashReplyHeader(h *mix.Hash, e raft.ReplyHeader) {
	h.Word(e.Round)
	h.Word(uint64(e.Incarnation)<<1 | bit(e.Lost))
}

// Response adds the complete response to the hash. It adds nothing for nil.
func Response(h *mix.Hash, r kv.Response) {
	if r == nil {
		return
	}

	h.Word(uint64(r.At()))
	switch r := r.(type) {
	case kv.RangeResponse:
		h.Word(uint64(r.Count)<<1 | bit(r.More))
		for i := range r.KVs {
			hashKeyValue(h, &r.KVs[i])
		}
	case kv.PutResponse:
		hashPrevKV(h, r.PrevKV)
	case kv.DeleteRangeResponse:
		h.Word(uint64(r.Deleted))
		for i := range r.PrevKVs {
			hashKeyValue(h, &r.PrevKVs[i])
		}
	case kv.CommandResponse:
		h.String(r.Result)
	case kv.LeaseGrantResponse:
		h.Word(uint64(r.ID))
		h.Word(uint64(r.TTL))
	case kv.LeaseKeepAliveResponse:
		h.Word(uint64(r.ID))
		h.Word(uint64(r.TTL))
	case kv.LeaseTimeToLiveResponse:
		h.Word(uint64(r.ID))
		h.Word(uint64(r.TTL))
		h.Word(uint64(r.Granted))
		for _, key := range r.Keys {
			h.String(key)
		}
	case kv.LeaseListResponse:
		for _, id := range r.Leases {
			h.Word(uint64(id))
		}
	case kv.AuthResponse:
		h.Word(r.AuthRevision<<1 | bit(r.Enabled))
		for _, name := range r.Names {
			h.String(name)
		}
		for _, p := range r.Permissions {
			h.Word(uint64(p.Access))
			h.String(p.Key)
			h.String(p.End)
		}
	case kv.TxnResponse:
		h.Word(uint64(len(r.Responses))<<1 | bit(r.Succeeded))
		for _, x := range r.Responses {
			Response(h, x)
		}
	}
}

// hashKeyValue adds p's key, value, revisions, version and lease to h.
func hashKeyValue(h *mix.Hash, p *kv.KeyValue) {
	h.String(p.Key)
	h.String(p.Value)
	h.Word(uint64(p.CreateRevision))
	h.Word(uint64(p.ModRevision))
	h.Word(uint64(p.Version))
	h.Word(uint64(p.Lease))
}

// hashPrevKV adds p, a previous key-value pair, to h unless p is nil.
func hashPrevKV(h *mix.Hash, p *kv.KeyValue) {
	if p != nil {
		hashKeyValue(h, p)
	}
}

// hashWatchResponse adds a complete watch response to the hash.
func hashWatchResponse(h *mix.Hash, r *watch.Response) {
	h.Word(uint64(r.ID))
	h.Word(uint64(r.Revision))
	h.Word(uint64(r.CompactRevision)<<3 | bit(r.Created)<<2 | bit(r.Canceled)<<1 | bit(r.Fragment))
	hashError(h, r.Reason)

	h.Word(uint64(len(r.Events)))
	for i := range r.Events {
		e := &r.Events[i]
		h.Word(uint64(e.Kind)<<1 | bit(e.Prev != nil))
		hashKeyValue(h, &e.KV)
		hashPrevKV(h, e.Prev)
	}
}

// hashPosition adds the term and index of log position p to h.
func hashPosition(h *mix.Hash, p raft.Position) {
	h.Word(uint64(p.Term))
	h.Word(uint64(p.Index))
}

// Equal reports whether two events are equal, including their times.
func Equal(e, f *trace.Event) bool {
	var x, y mix.Hash
	Event(&x, e)
	Event(&y, f)
	if x != y || e.Client != f.Client {
		return false
	}
	// The hash ignores the parameters of actions and most error messages, so compare those as text.
	return (e.Action == nil && e.Err == nil) || fmt.Sprint(e.Action, e.Err) == fmt.Sprint(f.Action, f.Err)
}

// bit returns 1 for true and 0 for false.
func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
