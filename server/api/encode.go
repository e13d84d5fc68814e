package api

import (
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

// directMessage is a response that writes its own fields, with the numbers from etcd's rpc.proto and kv.proto. It is
// for responses with many keys or events, for which etcd's generated types take several times as long. It also copies
// nothing until it's encoded, so thousands of streams can share the events of a revision while they wait for memory.
//
// It is called twice, to measure the message and then to encode it.
type directMessage func(*fieldWriter)

// rangeMessage returns a RangeResponse. header may be nil.
func rangeMessage(header *pb.ResponseHeader, r kv.RangeResponse) directMessage {
	return func(w *fieldWriter) {
		if header != nil {
			w.message(1, func() { w.header(header) })
		}
		for i := range r.KVs {
			w.message(2, func() { w.pair(&r.KVs[i]) })
		}
		if r.More {
			w.integer(3, 1)
		}
		w.integer(4, r.Count)
	}
}

// rangeStreamMessage returns a RangeStreamResponse. header may be nil.
func rangeStreamMessage(header *pb.ResponseHeader, r kv.RangeResponse) directMessage {
	write := rangeMessage(header, r)
	return func(w *fieldWriter) { w.message(1, func() { write(w) }) }
}

// maxParallelEvents is the size from which responses are encoded one at a time. Otherwise the streams of one large
// revision would occupy all processors, and other requests would wait behind them.
const maxParallelEvents = 4096

// watchMessage returns a WatchResponse. head is the encoding of its other fields. It holds mu while it writes more than
// maxParallelEvents.
func watchMessage(mu *sync.Mutex, head []byte, events []kv.Event) directMessage {
	return func(w *fieldWriter) {
		if len(events) > maxParallelEvents {
			mu.Lock()
			defer mu.Unlock()
		}

		w.bytes(head)
		for i := range events {
			w.message(11, func() { w.event(&events[i]) })
		}
	}
}

// fieldWriter appends protobuf fields to data. If that is nil, it only adds their length to size, in bytes.
type fieldWriter struct {
	data []byte
	size int
}

// message writes a field whose value is the message that write writes to w.
func (w *fieldWriter) message(field protowire.Number, write func()) {
	// The message is preceded by its length, so measure it first.
	outer := *w
	*w = fieldWriter{}
	write()
	size := w.size
	*w = outer

	w.length(field, size)
	if w.data == nil {
		w.size += size
	} else {
		write()
	}
}

// header writes the fields of a ResponseHeader.
func (w *fieldWriter) header(h *pb.ResponseHeader) {
	w.integer(1, int64(h.ClusterId))
	w.integer(2, int64(h.MemberId))
	w.integer(3, h.Revision)
	w.integer(4, int64(h.RaftTerm))
}

// event writes the fields of an mvccpb.Event.
func (w *fieldWriter) event(e *kv.Event) {
	if e.Kind == kv.EventDelete {
		w.integer(1, int64(mvccpb.Event_DELETE))
	}
	w.message(2, func() { w.pair(&e.KV) })
	if e.Prev != nil {
		w.message(3, func() { w.pair(e.Prev) })
	}
}

// pair writes the fields of an mvccpb.KeyValue.
func (w *fieldWriter) pair(pair *kv.KeyValue) {
	w.text(1, pair.Key)
	w.integer(2, int64(pair.CreateRevision))
	w.integer(3, int64(pair.ModRevision))
	w.integer(4, pair.Version)
	w.text(5, pair.Value)
	w.integer(6, int64(pair.Lease))
}

// integer writes an integer field, unless it is 0.
func (w *fieldWriter) integer(field protowire.Number, n int64) {
	if n != 0 {
		w.varint(protowire.EncodeTag(field, protowire.VarintType))
		w.varint(uint64(n))
	}
}

// text writes a field of bytes, unless it is empty.
func (w *fieldWriter) text(field protowire.Number, s string) {
	if s != "" {
		w.length(field, len(s))
		w.bytes(readOnlyBytes(s))
	}
}

// bytes writes b as it is.
func (w *fieldWriter) bytes(b []byte) {
	if w.data == nil {
		w.size += len(b)
	} else {
		w.data = append(w.data, b...)
	}
}

// length begins a field of n bytes.
func (w *fieldWriter) length(field protowire.Number, n int) {
	w.varint(protowire.EncodeTag(field, protowire.BytesType))
	w.varint(uint64(n))
}

// varint writes n.
func (w *fieldWriter) varint(n uint64) {
	if w.data == nil {
		w.size += protowire.SizeVarint(n)
	} else {
		w.data = protowire.AppendVarint(w.data, n)
	}
}
