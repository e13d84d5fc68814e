package api

import (
	"errors"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

// watchResponse is a gogoMessage that encodes the events of etcd's WatchResponse directly. Thousands of streams may
// share the events of a large revision while they wait for memory to encode them in, and etcd's messages would be a
// copy for each stream.
type watchResponse struct {
	// mu is held to measure or encode more than maxParallelEvents. All responses of a server share it.
	mu *sync.Mutex
	// head is the encoded response without its events.
	head   []byte
	events []kv.Event
}

// maxParallelEvents is the size from which responses are encoded one at a time. Otherwise the streams of one large
// revision would occupy all processors, and other requests would wait behind them.
const maxParallelEvents = 4096

// The field numbers of WatchResponse.events and of mvccpb.Event.
const (
	eventsField                         = 11
	typeField, kvField, previousKVField = 1, 2, 3
)

// Size returns the length of the encoded response, in bytes.
func (r watchResponse) Size() int {
	w := fieldWriter{size: len(r.head)}
	r.writeEvents(&w)
	return w.size
}

// MarshalToSizedBuffer encodes the response into data, whose length must be its Size. It never fails.
func (r watchResponse) MarshalToSizedBuffer(data []byte) (int, error) {
	r.writeEvents(&fieldWriter{data: data[:copy(data, r.head)]})
	return len(data), nil
}

// Unmarshal returns errors.ErrUnsupported, because a server never receives a response.
func (watchResponse) Unmarshal([]byte) error { return errors.ErrUnsupported }

// writeEvents writes the field WatchResponse.events.
func (r watchResponse) writeEvents(w *fieldWriter) {
	if len(r.events) > maxParallelEvents {
		r.mu.Lock()
		defer r.mu.Unlock()
	}

	for i := range r.events {
		// An event is preceded by its length, so measure it first. A writer without data only measures.
		var measured fieldWriter
		measured.event(&r.events[i])
		w.length(eventsField, measured.size)
		if w.data == nil {
			w.size += measured.size
		} else {
			w.event(&r.events[i])
		}
	}
}

// fieldWriter appends protobuf fields to data. If that is nil, it only adds their length to size, in bytes.
type fieldWriter struct {
	data []byte
	size int
}

// event writes the fields of an mvccpb.Event.
func (w *fieldWriter) event(e *kv.Event) {
	if e.Kind == kv.EventDelete {
		// 1 is DELETE. PUT is 0, which protobuf omits.
		w.integer(typeField, 1)
	}
	w.pairField(kvField, &e.KV)
	if e.Prev != nil {
		w.pairField(previousKVField, e.Prev)
	}
}

// pairField writes a field of type mvccpb.KeyValue.
func (w *fieldWriter) pairField(field protowire.Number, pair *kv.KeyValue) {
	// The pair is preceded by its length, so measure it first. A writer without data only measures.
	var measured fieldWriter
	measured.pair(pair)
	w.length(field, measured.size)
	if w.data == nil {
		w.size += measured.size
	} else {
		w.pair(pair)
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
	if s == "" {
		return
	}

	w.length(field, len(s))
	if w.data == nil {
		w.size += len(s)
	} else {
		w.data = append(w.data, s...)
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
