package api

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"runtime"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/server/internal/admission"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// call is a gRPC call on a Server. It is the stream that the method's handler sees, and takes a grant from the server's
// budgets for everything that it receives or sends.
type call struct {
	grpc.ServerStream
	ctx    context.Context
	server *Server
	method *method
	// conn is the connection of the client. It is nil for calls through Server.Conn, which have no limits.
	conn *admission.Conn
	// gateway is the HTTP request that the call serves, if any. It already holds the grants for the request.
	gateway *exchange
	// transport is nil if this version of grpc-go does not offer it.
	transport transportStream
	// The grants that last as long as the call. slot is for a scan, a result, a clone or a password's hash.
	place, request, decoded, slot admission.Grant
	// working is set from the arrival of the request until the first response is ready.
	working bool
}

// transportStream is the part of grpc-go's own stream that grpc.ServerStream lacks: it tells the size of a message
// before reading it, and it can end a call whose handler is blocked. grpc-go does not guarantee these methods. Without
// them calls still work, but partly received requests count towards no budget, and streams end later in Shutdown.
type transportStream interface {
	ReadMessageHeader(header []byte) error
	Read(n int) (mem.BufferSlice, error)
	WriteStatus(*status.Status) error
}

// describe returns the function with which register adds the methods of s, for clients or for the gateway. To gRPC, all
// of them are streams, because it reads the request of a unary method before it calls any handler.
func (s *Server) describe(forGateway bool) func(*grpc.ServiceDesc, string, *method) {
	return func(d *grpc.ServiceDesc, name string, m *method) {
		countStarted, countHandled := s.config.Metrics.ForMethod(m.kind(), d.ServiceName, name)
		d.Streams = append(d.Streams, grpc.StreamDesc{
			StreamName: name, ServerStreams: m.stream != nil, ClientStreams: m.is(manyRequests),
			Handler: func(_ any, stream grpc.ServerStream) error {
				countStarted()
				c := &call{ServerStream: stream, server: s, method: m}
				err := c.serve(forGateway)
				countHandled(handledCode(err))
				if err != nil {
					s.service.logIfInvalidToken(c.conn, status.Convert(err).Message())
				}
				return err
			},
		})
	}
}

// serve admits the call and runs its handler.
func (c *call) serve(forGateway bool) error {
	defer c.release()
	ctx := c.ServerStream.Context()
	c.transport, _ = grpc.ServerTransportStreamFromContext(ctx).(transportStream)

	if forGateway {
		var err error
		if c.gateway, err = c.server.exchangeFor(ctx); err != nil {
			return err
		}
		if c.gateway != nil {
			c.conn = c.gateway.conn
		}
	} else if p, ok := peer.FromContext(ctx); ok {
		c.conn = admission.ConnAt(p.LocalAddr)
		c.conn.SetIdle(false)
		var ok bool
		if c.place, ok = c.server.service.acquireCall(ctx, c.conn, 1); !ok {
			return rpctypes.ErrGRPCRequestTooManyRequests
		}
	}

	if c.method.is(blocking) {
		ctx = coordination.WithRelease(ctx, c.releaseRequest)
	}
	c.ctx = withConn(ctx, c.conn)

	if c.method.unary != nil {
		return c.serveUnary()
	}
	// Only the client would end this stream, so end it when the server stops. The deferred call unregisters that.
	if c.method.is(endless) && c.transport != nil {
		defer context.AfterFunc(c.server.stopping, func() {
			_ = c.transport.WriteStatus(status.Convert(rpctypes.ErrGRPCStopped)) // fails if the client has left
		})()
	}
	return c.method.stream(c)
}

// Context implements grpc.ServerStream.
func (c *call) Context() context.Context { return c.ctx }

func (c *call) release() {
	c.endWork()
	c.slot.Release()
	c.decoded.Release()
	c.request.Release()
	c.place.Release()
}

// releaseRequest releases the grant for a request that nothing refers to any longer.
func (c *call) releaseRequest() {
	c.request.Release()
	if c.gateway != nil {
		c.gateway.releaseBody()
	}
}

func (c *call) endWork() {
	if c.working {
		c.working = false
		c.conn.EndWork()
	}
}

// serveUnary receives a request, executes it, and sends the response once there is memory for it.
func (c *call) serveUnary() error {
	ctx := c.Context()
	b := &c.server.budgets
	request := c.method.newRequest()
	if err := c.RecvMsg(request); err != nil {
		return err
	}

	execute := func() (response, int64, error) {
		message, err := c.method.unary(ctx, request)
		if err != nil {
			return response{}, 0, err
		}
		r := newResponse(message)
		return r, c.memoryFor(r), nil
	}

	// A read of many keys (a scan) can be repeated, so its result need not be kept while it waits for memory.
	d := estimate(request)
	if d.scans && !d.writes {
		c.request.SetPending(true) // it can wait for long, behind the connection's other scans
		r, grant, err := scan(ctx, b, c.conn, execute)
		if err != nil {
			return err
		}
		return c.send(r, grant)
	}

	// Any other request runs once. It first takes a slot if its result may be large, or if it scans.
	var err error
	hasLargeResult := d.keys > maxFewKeys
	if hasLargeResult {
		c.slot, err = acquire(ctx, b.results, c.conn, slotBytes)
	} else if d.scans {
		c.slot, err = acquire(ctx, b.scans, c.conn, slotBytes)
	}
	if err != nil {
		return err
	}

	r, bytes, err := execute()
	if err != nil {
		return err
	}
	holdsScanSlot := d.scans && !hasLargeResult
	if holdsScanSlot || c.method.is(usesPassword) { // the memory's holders may wait for this slot
		c.slot.Release()
	}

	wait := (*admission.Budget).Acquire
	// The write has taken effect, so lack of memory must not fail the call.
	if d.writes {
		wait = (*admission.Budget).AcquireCommitted
	}
	grant, err := wait(b.forResponse(bytes), ctx, c.conn, bytes)
	if err != nil {
		return admissionError(err)
	}
	return c.send(r, grant)
}

// RecvMsg implements grpc.ServerStream.
func (c *call) RecvMsg(message any) error {
	data, grant, err := c.read()
	if err == nil {
		err = c.decode(data, message)
	}
	// In a stream of requests, a grant ends with the decoding. A call's only request keeps its grant.
	if c.method.is(manyRequests) || err != nil {
		grant.Release()
		if errors.Is(err, io.EOF) && !c.method.is(manyRequests) {
			return status.Error(codes.Internal, "castaway: the call ended without a request")
		}
		return err
	}

	// A request that the client can make the server keep for any length of time must be subject to eviction.
	c.request = grant
	c.request.SetPending(c.method.is(blocking | endless | clones | usesPassword))
	if !c.method.is(endless) {
		c.working = true
		c.conn.BeginWork()
	}

	if c.method.is(clones | usesPassword) { // a call that is denied must not wait for one of their few slots
		_, err = c.method.admit(c.Context())
	}
	b := &c.server.budgets
	switch {
	case err != nil:
	case c.server.stopping.Err() != nil:
		err = rpctypes.ErrGRPCStopped
	case c.method.is(clones):
		c.slot, err = acquire(c.Context(), b.clones, c.conn, cloneBytes)
	case c.method.is(usesPassword):
		c.slot, err = acquire(c.Context(), b.passwords, c.conn, slotBytes)
	}
	return wireError(err)
}

// read returns the next encoded request and its grant, which the caller must release even after an error.
func (c *call) read() (data mem.BufferSlice, grant admission.Grant, err error) {
	if c.transport == nil {
		var whole mem.BufferSlice
		err = c.ServerStream.RecvMsg(&whole)
		return whole, grant, err
	}

	var header [5]byte // a flag for compression, and the size
	if err := c.transport.ReadMessageHeader(header[:]); err != nil {
		return nil, grant, err
	}

	size := int64(binary.BigEndian.Uint32(header[1:]))
	switch limit := c.server.config.maxMessageBytes(); {
	case size > int64(limit): // the text is that of gRPC, on which clients depend
		err = status.Errorf(codes.ResourceExhausted, "grpc: received message larger than max (%d vs. %d)", size, limit)
	case header[0] != 0:
		err = status.Error(codes.Unimplemented, "castaway: compressed requests are not supported")
	// A request through the gateway already has a grant for its HTTP body.
	case size > freeRequestBytes && c.gateway == nil:
		grant, err = acquire(c.Context(), c.server.budgets.requests, c.conn, size)
		grant.SetPending(true)
	}

	for size > 0 && err == nil {
		var chunk mem.BufferSlice
		n := min(size, chunkBytes)
		if chunk, err = c.transport.Read(int(n)); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			err = status.Error(codes.Internal, io.ErrUnexpectedEOF.Error())
		}

		size -= n
		if data == nil {
			data = chunk
		} else {
			data = append(data, chunk...)
		}
		grant.Progress(n)
	}
	grant.SetPending(false)

	if err != nil {
		data.Free()
		return nil, grant, err
	}
	return data, grant, nil
}

// decode decodes a request and frees data. It first makes sure that a request with lists is affordable.
func (c *call) decode(data mem.BufferSlice, message any) error {
	whole := contiguous(data)
	defer whole.Free()
	c.server.config.Metrics.CountReceived(whole.Len())

	switch message.(type) {
	case *pb.MemberAddRequest, *pb.MemberUpdateRequest:
		if err := checkURLs(whole.ReadOnlyData()); err != nil {
			return err
		}
	case *pb.TxnRequest:
		elements, err := checkTxn(whole.ReadOnlyData(), c.server.config.TxnOps)
		// For the gateway, bufferBody has taken this grant.
		if err == nil && elements > freeElements && c.gateway == nil {
			c.decoded, err = acquire(c.Context(), c.server.budgets.decoded, c.conn, int64(elements)*elementBytes)
		}
		if err != nil {
			return wireError(err)
		}
	}

	if err := proto.Unmarshal(whole.ReadOnlyData(), message.(proto.Message)); err != nil {
		return malformedRequest(err)
	}
	return nil
}

// SendMsg implements grpc.ServerStream for streaming methods.
func (c *call) SendMsg(message any) error {
	c.endWork()
	// While sending, the call's slot waits for the client, who counts as stalled if it does not read.
	c.slot.SetPending(true)
	defer c.slot.SetPending(false)

	r := newResponse(message)
	defer c.slot.Progress(int64(r.size))

	var grant admission.Grant
	// gRPC's own limit of 64 KiB for each stream suffices for small messages.
	if !mem.IsBelowBufferPoolingThreshold(r.size) {
		var err error
		if grant, err = acquire(c.Context(), c.server.budgets.streamed, c.conn, c.memoryFor(r)); err != nil {
			return err
		}
	}
	return c.send(r, grant)
}

// memoryFor returns the memory that r takes until the client has read it.
func (c *call) memoryFor(r response) int64 {
	bytes := max(int64(r.size), minBufferBytes)
	if c.gateway != nil {
		return bytes * jsonCopies
	}
	return bytes
}

// send encodes r and queues it for the client. The grant is released when the client has read it.
func (c *call) send(r response, grant admission.Grant) error {
	defer c.endWork()
	if c.gateway != nil {
		// The HTTP request takes over the grant, because the client reads the response from there.
		grant.SetPending(c.method.stream != nil)
		c.gateway.expect(grant)
		grant = admission.Grant{}
	}

	data, out, err := r.encode(grant)
	if err != nil {
		return status.Errorf(codes.Internal, "grpc: error while marshaling: %v", err)
	}

	c.server.config.Metrics.CountSent(r.size)
	err = c.ServerStream.SendMsg(data)
	if out != nil && c.Context().Err() != nil {
		// gRPC drops a message without freeing it if the call has just been canceled.
		runtime.AddCleanup(out, (*admission.Grant).Release, out.grant)
	}
	return err
}
