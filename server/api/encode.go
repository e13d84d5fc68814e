package api

import (
	"encoding/binary"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

// directMessage is a response that writes its own fields, with the numbers from etcd's rpc.proto and kv.proto. It is
// for responses with many keys or events, for which etcd's generated types take several times as long. It also copies
// nothing until it's encoded, so thousands of streams can share the events of a revision while they wait for memory.
//
// It is called twice, to measure the message and then to encode it.
type directMessage func(*fieldWriter)

// isDirect reports whether keyMessage can encode a response. That excludes nested transactions, which it would measure
// once more for each level.
func isDirect(response kv.Response) bool {
	if txn, ok := response.(kv.TxnResponse); ok {
		return !slices.ContainsFunc(txn.Responses, func(op kv.Response) bool { return operationField(op) == 0 })
	}
	return operationField(response) != 0
}

// operationField returns the field of ResponseOp for the response to a range, a put, or a delete, and otherwise 0.
func operationField(response kv.Response) byte {
	switch response.(type) {
	case kv.RangeResponse:
		return 1
	case kv.PutResponse:
		return 2
	case kv.DeleteRangeResponse:
		return 3
	}
	return 0
}

// keyMessage returns the response to a request about keys. header may be nil.
func keyMessage(header *pb.ResponseHeader, response kv.Response) directMessage {
	return func(w *fieldWriter) { w.response(header, response) }
}

// rangeStreamMessage returns a RangeStreamResponse. header may be nil.
func rangeStreamMessage(header *pb.ResponseHeader, page kv.Response) directMessage {
	return func(w *fieldWriter) { w.message(1, func() { w.response(header, page) }) }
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

		w.fields(head)
		for i := range events {
			w.message(11, func() { w.event(&events[i]) })
		}
	}
}

// fieldWriter appends protobuf fields to data. If that is nil, it only adds their length to size, in bytes.
// Field numbers must be below 16, so that each tag takes one byte.
type fieldWriter struct {
	data []byte
	size int
}

// message writes a field whose value is the message that write writes to w.
func (w *fieldWriter) message(field byte, write func()) {
	// The message is preceded by its length, so measure it first.
	outer := *w
	*w = fieldWriter{}
	write()
	size := w.size
	*w = outer

	if w.begin(field, size) {
		write()
	}
}

// response writes the fields of a response for which isDirect is true. header may be nil.
func (w *fieldWriter) response(header *pb.ResponseHeader, response kv.Response) {
	if header != nil {
		w.message(1, func() { w.header(header) })
	}

	switch r := response.(type) {
	case kv.RangeResponse:
		w.pairs(2, r.KVs)
		w.flag(3, r.More)
		w.integer(4, r.Count)
	case kv.PutResponse:
		w.pair(2, r.PrevKV)
	case kv.DeleteRangeResponse:
		w.integer(2, r.Deleted)
		w.pairs(3, r.PrevKVs)
	case kv.TxnResponse:
		w.flag(2, r.Succeeded)
		for _, op := range r.Responses {
			write := func() { w.response(&pb.ResponseHeader{Revision: int64(op.At())}, op) }
			w.message(3, func() { w.message(operationField(op), write) })
		}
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
	w.flag(1, e.Kind == kv.EventDelete) // PUT is 0, and DELETE is 1
	w.pair(2, &e.KV)
	w.pair(3, e.Prev)
}

func (w *fieldWriter) pairs(field byte, pairs []kv.KeyValue) {
	for i := range pairs {
		w.pair(field, &pairs[i])
	}
}

// pair writes a field of type mvccpb.KeyValue, unless p is nil. Nearly all the time goes here, so it computes the size
// instead of calling message.
func (w *fieldWriter) pair(field byte, p *kv.KeyValue) {
	if p == nil {
		return
	}

	size := textSize(p.Key) + integerSize(int64(p.CreateRevision)) + integerSize(int64(p.ModRevision)) +
		integerSize(p.Version) + textSize(p.Value) + integerSize(int64(p.Lease))
	if !w.begin(field, size) {
		return
	}

	data := appendText(w.data, 1, p.Key)
	data = appendInteger(data, 2, int64(p.CreateRevision))
	data = appendInteger(data, 3, int64(p.ModRevision))
	data = appendInteger(data, 4, p.Version)
	data = appendText(data, 5, p.Value)
	w.data = appendInteger(data, 6, int64(p.Lease))
}

// begin starts a field whose value has the given size. It reports whether the caller must write that value.
func (w *fieldWriter) begin(field byte, size int) bool {
	if w.data == nil {
		w.size += 1 + protowire.SizeBytes(size)
		return false
	}
	w.data = appendLength(w.data, field, size)
	return true
}

func (w *fieldWriter) integer(field byte, n int64) {
	if w.data == nil {
		w.size += integerSize(n)
	} else {
		w.data = appendInteger(w.data, field, n)
	}
}

func (w *fieldWriter) flag(field byte, isSet bool) {
	if isSet {
		w.integer(field, 1)
	}
}

// fields writes fields that are already encoded.
func (w *fieldWriter) fields(encoded []byte) {
	if w.data == nil {
		w.size += len(encoded)
	} else {
		w.data = append(w.data, encoded...)
	}
}

// As in protobuf, these functions omit a field that is 0 or empty.

func integerSize(n int64) int {
	if n == 0 {
		return 0
	}
	return 1 + protowire.SizeVarint(uint64(n))
}

func textSize(s string) int { return integerSize(int64(len(s))) + len(s) }

func appendInteger(data []byte, field byte, n int64) []byte {
	if n == 0 {
		return data
	}
	return binary.AppendUvarint(append(data, field<<3|byte(protowire.VarintType)), uint64(n))
}

func appendText(data []byte, field byte, s string) []byte {
	if s == "" {
		return data
	}
	return append(appendLength(data, field, len(s)), s...)
}

func appendLength(data []byte, field byte, n int) []byte {
	return binary.AppendUvarint(append(data, field<<3|byte(protowire.BytesType)), uint64(n))
}
