package api

import (
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/castaway-kv/castaway/server/internal/admission"
)

// The sizes that gRPC's buffer pool serves without much waste. gRPC does not report the release of a much smaller one.
const (
	minBufferBytes = 4 << 10
	maxBufferBytes = 32 << 10
)

// rawCodec is a gRPC codec that leaves encoding and decoding to call. Its messages are of type mem.BufferSlice.
type rawCodec struct{}

// Name implements encoding.CodecV2.
func (rawCodec) Name() string { return "proto" }

// Marshal implements encoding.CodecV2.
func (rawCodec) Marshal(v any) (mem.BufferSlice, error) { return v.(mem.BufferSlice), nil }

// Unmarshal implements encoding.CodecV2.
func (rawCodec) Unmarshal(data mem.BufferSlice, v any) error {
	// gRPC frees data after this call, so keep a reference.
	data.Ref()
	*v.(*mem.BufferSlice) = data
	return nil
}

// contiguous turns data into one buffer.
func contiguous(data mem.BufferSlice) mem.Buffer {
	if len(data) == 1 {
		return data[0]
	}

	defer data.Free()
	if data.Len() > maxBufferBytes {
		return data.MaterializeToBuffer(&largeBuffers)
	}
	return data.MaterializeToBuffer(mem.DefaultBufferPool())
}

// largeBuffers holds requests while they are decoded. gRPC's own pool would clear a whole MiB for each.
var largeBuffers unclearedPool

// unclearedPool is a mem.BufferPool for buffers that will be overwritten.
type unclearedPool struct{ pool sync.Pool }

// Get implements mem.BufferPool.
func (p *unclearedPool) Get(size int) *[]byte {
	if data, ok := p.pool.Get().(*[]byte); ok && cap(*data) >= size {
		return new((*data)[:size])
	}
	return new(make([]byte, size))
}

// Put implements mem.BufferPool.
func (p *unclearedPool) Put(data *[]byte) { p.pool.Put(data) }

// response is a proto.Message or a directMessage, with its encoded size.
type response struct {
	message any
	size    int
}

func newResponse(message any) response {
	if write, ok := message.(directMessage); ok {
		var measured fieldWriter
		write(&measured)
		return response{message, measured.size}
	}
	return response{message, proto.Size(message.(proto.Message))}
}

// marshalTo encodes r into data, whose length is r's size.
func (r response) marshalTo(data []byte) (err error) {
	if write, ok := r.message.(directMessage); ok {
		write(&fieldWriter{data: data[:0]})
	} else {
		_, err = proto.MarshalOptions{UseCachedSize: true}.MarshalAppend(data[:0], r.message.(proto.Message))
	}
	return err
}

// asProto returns a message that gRPC's default codec can encode.
func asProto(message any) any {
	write, ok := message.(directMessage)
	if !ok {
		return message
	}

	encoded := fieldWriter{data: make([]byte, 0, newResponse(message).size)}
	write(&encoded)
	// Unknown fields are encoded verbatim, so an empty message can carry any bytes.
	var raw emptypb.Empty
	raw.ProtoReflect().SetUnknown(encoded.data)
	return &raw
}

// encode returns r in buffers that release the grant once gRPC has written or dropped them, and their pool, which
// is nil if they need none.
func (r response) encode(grant admission.Grant) (mem.BufferSlice, *outgoing, error) {
	if grant == (admission.Grant{}) && r.size < minBufferBytes {
		data := make([]byte, r.size)
		return mem.BufferSlice{mem.SliceBuffer(data)}, nil, r.marshalTo(data)
	}

	out := &outgoing{grant: &grant, pooled: r.size <= maxBufferBytes}
	data := out.Get(r.size)
	if err := r.marshalTo(*data); err != nil {
		out.grant.Release()
		return nil, nil, err
	}

	out.grant.SetPending(true)
	// Each chunk that gRPC frees shows the client's progress. The last one includes the remainder.
	chunks := make(mem.BufferSlice, max(1, r.size/chunkBytes))
	out.unsent.Store(int32(len(chunks)))
	for i := range len(chunks) - 1 {
		chunks[i] = mem.NewBuffer(new((*data)[:chunkBytes]), out)
		*data = (*data)[chunkBytes:]
	}
	chunks[len(chunks)-1] = mem.NewBuffer(data, out)
	return chunks, out, nil
}

// outgoing is the mem.BufferPool of one encoded response. Through it, gRPC reports each chunk that it is done with.
type outgoing struct {
	grant  *admission.Grant
	pooled bool
	unsent atomic.Int32
}

// Get implements mem.BufferPool.
func (o *outgoing) Get(size int) *[]byte {
	if !o.pooled {
		return new(make([]byte, size))
	}

	data := mem.DefaultBufferPool().Get(max(size, minBufferBytes))
	*data = (*data)[:size]
	return data
}

// Put implements mem.BufferPool.
func (o *outgoing) Put(chunk *[]byte) {
	// The chunks share one allocation, which is only free after the last of them.
	if o.unsent.Add(-1) > 0 {
		o.grant.Progress(chunkBytes)
		return
	}

	o.grant.Release()
	if o.pooled {
		mem.DefaultBufferPool().Put(chunk)
	}
}
