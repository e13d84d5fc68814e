package etcdraft

import (
	"encoding/binary"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/raft"
)

// The data of an etcd entry is the request ID followed by the command. A membership change carries both in the
// context of its ConfChangeV2. Entries therefore convert in both directions without loss.

// encodeCommand returns the payload of an etcd entry: the request ID r as varints, followed by data.
func encodeCommand(r raft.RequestID, data string) []byte {
	b := binary.AppendUvarint(nil, uint64(r.Member))
	b = binary.AppendUvarint(b, uint64(r.Incarnation))
	b = binary.AppendUvarint(b, r.Sequence)
	return append(b, data...)
}

// decodeCommand splits the payload of an etcd entry into the request ID and the command; see encodeCommand.
func decodeCommand(b []byte) (r raft.RequestID, data string) {
	var words [3]uint64
	for i := range words {
		x, n := binary.Uvarint(b)
		words[i] = x
		b = b[n:]
	}
	return raft.RequestID{
		Member: raft.ID(words[0]), Incarnation: raft.Incarnation(words[1]), Sequence: words[2],
	}, string(b)
}

// toEntries converts log entries from etcd's format to that of package raft.
func toEntries(list []*pb.Entry) []raft.Entry {
	out := make([]raft.Entry, len(list))
	for i, e := range list {
		out[i] = toEntry(e)
	}
	return out
}

// toEntry converts a log entry from etcd's format to that of package raft.
func toEntry(e *pb.Entry) raft.Entry {
	x := raft.Entry{Term: raft.Term(e.GetTerm()), Index: raft.Index(e.GetIndex())}
	switch {
	case e.GetType() == pb.EntryConfChangeV2:
		change := &pb.ConfChangeV2{}
		must(proto.Unmarshal(e.GetData(), change))
		x.Kind = raft.ConfigChange
		x.Request, x.Data = decodeCommand(change.GetContext())
	case len(e.GetData()) == 0:
		x.Kind = raft.NoOp
	default:
		x.Request, x.Data = decodeCommand(e.GetData())
	}
	return x
}

// fromEntries converts log entries from the format of package raft to etcd's.
func fromEntries(list []raft.Entry) []*pb.Entry {
	var out []*pb.Entry
	for i := range list {
		out = append(out, fromEntry(&list[i]))
	}
	return out
}

// fromEntry converts an entry to etcd's format. It omits the individual changes of a ConfChangeV2, which applyChange
// derives from the context.
func fromEntry(e *raft.Entry) *pb.Entry {
	x := &pb.Entry{Term: new(uint64(e.Term)), Index: new(uint64(e.Index))}
	switch e.Kind {
	case raft.ConfigChange:
		data, err := proto.Marshal(&pb.ConfChangeV2{Context: encodeCommand(e.Request, e.Data)})
		must(err)
		x.Type = pb.EntryConfChangeV2.Enum()
		x.Data = data
	case raft.Normal:
		x.Data = encodeCommand(e.Request, e.Data)
	case raft.NoOp:
	}
	return x
}

// must panics on errors of in-memory operations, which cannot fail.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
