package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

const (
	// bodyTimeout is the time in which a client must send the body of a request, unless that is a stream.
	bodyTimeout = time.Minute
	// jsonCopies is how many times its size a message takes in memory on its way through the gateway.
	jsonCopies = 4
)

// exchange is an HTTP request on a Server, and the http.ResponseWriter that its handler sees. It is to HTTP what call
// is to gRPC.
type exchange struct {
	http.ResponseWriter
	server *Server
	conn   *admission.Conn
	// ownsConn is set for HTTP/1, where no other request uses conn at the same time.
	ownsConn bool
	ctx      context.Context
	// cancel ends the request. If the cause is a gRPC status error, the gateway sends that to the client.
	cancel context.CancelCauseFunc
	// working is set from the arrival of the body until the response is ready.
	working bool
	// body is the request's body if it is buffered, and bodyGrant its memory.
	body      bytes.Reader
	bodyGrant admission.Grant

	// mu protects the grants, which the goroutines of the gateway add.
	mu   sync.Mutex
	done bool
	// held lasts until the end. responses has a grant for each message that is on its way to the client, in order.
	held, responses []admission.Grant
}

// limit returns a handler that admits a request and reads its body, before it passes an *exchange to next. precheck
// may respond first, and then returns false.
func (s *Server) limit(next http.Handler, precheck func(http.ResponseWriter, *http.Request) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.enter() {
			panic(http.ErrAbortHandler) // the connection is already closed
		}
		defer s.running.Done()

		x := &exchange{ResponseWriter: w, server: s, conn: admission.FromContext(r.Context())}
		x.ctx, x.cancel = context.WithCancelCause(r.Context())
		defer x.release()
		r = r.WithContext(x.ctx)
		if x.conn != nil {
			// The gate has removed TLS, so net/http does not know of it.
			r.TLS = x.conn.TLS
			x.ownsConn = r.ProtoMajor == 1
		}
		if r.ContentLength != 0 { // net/http also reads the body of a request that was rejected
			x.setReadDeadline(time.Now().Add(bodyTimeout))
		}

		if !precheck(w, r) {
			return
		}
		if err := x.serve(next, r); err != nil {
			writeError(w, r, err)
		}
	})
}

// serve admits a request and calls its handler. If it returns an error, it has sent nothing.
func (x *exchange) serve(next http.Handler, r *http.Request) error {
	if r.ProtoMajor == 2 && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		// Only the first request of a connection can pass it to the gRPC server.
		x.Header().Set("Connection", "close")
		return status.Error(codes.Unavailable, "castaway: gRPC needs its own connection to --listen-client-urls")
	}

	token := metadata.MD{rpctypes.TokenFieldNameSwagger: r.Header.Values("Authorization")}
	ctx := metadata.NewIncomingContext(r.Context(), token)
	// A request with large headers counts as several calls.
	place, ok := x.server.service.acquireCall(ctx, x.conn, 1+headerBytes(r)/freeRequestBytes)
	if !ok {
		return rpctypes.ErrGRPCRequestTooManyRequests
	}
	x.hold(place)

	isStream := (r.URL.Path == watchPath || r.URL.Path == keepAlivePath) && !x.server.config.NoGateway
	switch {
	case isStream && isWebSocketUpgrade(r):
		return x.serveWebSocket(next, r)
	case isStream && r.ContentLength < 0:
		// The client may go on sending while it receives. Only closing the connection ends a read of HTTP/1.
		x.setReadDeadline(time.Time{})
		if r.ProtoMajor == 1 {
			_ = http.NewResponseController(x.ResponseWriter).EnableFullDuplex() // HTTP/1 supports it
			x.Header().Set("Connection", "close")
			defer func() { x.setReadDeadline(time.Now()) }()
		}
		r.Body = &streamBody{ReadCloser: r.Body, exchange: x}
	case r.ContentLength != 0:
		if err := x.bufferBody(r); err != nil {
			return err
		}
		if isStream {
			r.Body = &streamBody{ReadCloser: r.Body, exchange: x, granted: true}
		}
	}

	x.working = true
	x.conn.BeginWork()
	if x.server.stopping.Err() != nil {
		return rpctypes.ErrGRPCStopped
	}
	next.ServeHTTP(x, r)
	return nil
}

// headerBytes returns the size of r's headers, counted as in HTTP/2 (RFC 9113, §6.5.2).
func headerBytes(r *http.Request) int64 {
	const fieldOverhead = 32
	size := len(r.Method) + len(r.Host) + len(r.RequestURI)
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(value) + fieldOverhead
		}
	}
	return int64(size)
}

func (x *exchange) setReadDeadline(t time.Time) {
	_ = http.NewResponseController(x.ResponseWriter).SetReadDeadline(t) // fails if the connection is closed
}

// bufferBody reads r's body into memory. It makes sure that a transaction is affordable.
func (x *exchange) bufferBody(r *http.Request) error {
	body, grant, err := x.readBody(r)
	switch r.URL.Path {
	case watchPath, keepAlivePath, snapshotPath, lockPath, campaignPath, observePath:
		// The client can make these last for any length of time, so the grant stays subject to eviction.
	default:
		grant.SetPending(r.Method == http.MethodGet) // as can a watch of v2
	}
	x.bodyGrant = grant
	if err != nil {
		return err
	}

	x.setReadDeadline(time.Time{})
	x.body.Reset(body)
	r.Body = io.NopCloser(&x.body)

	if strings.HasPrefix(r.URL.Path, "/v3/cluster/") {
		return checkJSONURLs(body)
	}
	if r.URL.Path != txnPath {
		return nil
	}

	elements, err := checkJSONTxn(body, x.server.config.TxnOps)
	if err == nil && elements > freeElements {
		grant, err = acquire(x.ctx, x.server.budgets.decoded, x.conn, int64(elements)*elementBytes*2) // decoded twice
		x.hold(grant)
	}
	return wireError(err)
}

// acquireBody waits for the memory to decode a body or a message of the given size.
func (x *exchange) acquireBody(size int64) (admission.Grant, error) {
	budget := x.server.budgets.requests
	if size > maxSmallBodyBytes {
		budget = x.server.budgets.bodies
	}
	return acquire(x.ctx, budget, x.conn, size*jsonCopies)
}

// releaseBody frees the body, which the gateway must have finished reading.
func (x *exchange) releaseBody() {
	x.body.Reset(nil)
	x.bodyGrant.Release()
}

// readBody returns r's body and its grant, which the caller must release even after an error.
func (x *exchange) readBody(r *http.Request) (body []byte, grant admission.Grant, err error) {
	limit := x.server.config.maxBodyBytes()
	if r.ContentLength > limit {
		return nil, grant, x.server.config.bodyTooLarge()
	}

	// A small body needs no grant, and ends this read with io.EOF.
	var buffer bytes.Buffer
	_, err = io.CopyN(&buffer, r.Body, freeRequestBytes+1)
	if err == nil {
		// A body of unknown length (-1) needs a grant for the largest one allowed.
		size := cmp.Or(max(r.ContentLength, 0), limit)
		if grant, err = x.acquireBody(size); err != nil {
			return nil, grant, err
		}
		grant.SetPending(true)
		x.setReadDeadline(time.Now().Add(bodyTimeout)) // the wait was not the client's fault
		buffer.Grow(int(max(r.ContentLength, 0)) + bytes.MinRead)
	}

	for err == nil && int64(buffer.Len()) <= limit {
		_, err = io.CopyN(&buffer, r.Body, chunkBytes)
		grant.Progress(chunkBytes * jsonCopies)
	}

	switch failure, _ := errors.AsType[net.Error](err); {
	case int64(buffer.Len()) > limit:
		return nil, grant, x.server.config.bodyTooLarge()
	case errors.Is(err, io.EOF):
		return buffer.Bytes(), grant, nil
	case failure != nil && failure.Timeout():
		return nil, grant, status.Errorf(codes.DeadlineExceeded, "castaway: the body did not arrive in %v", bodyTimeout)
	}
	return nil, grant, status.Errorf(codes.InvalidArgument, "castaway: can't read the body: %v", err)
}

// streamBody is the body of a request that consists of any number of messages. It limits the size of each.
type streamBody struct {
	io.ReadCloser
	exchange *exchange
	// messageBytes counts what was read since the decoder began a message.
	messageBytes int64
	// granted is set once there was a large message. The decoder keeps its buffer, so the grant lasts to the end.
	granted bool
}

// Read implements io.Reader. Its errors end the request.
func (b *streamBody) Read(p []byte) (n int, err error) {
	x := b.exchange
	defer func() {
		if err != nil && !errors.Is(err, io.EOF) {
			x.cancel(err)
		}
	}()

	limit := x.server.config.maxBodyBytes()
	if b.messageBytes > limit {
		return 0, x.server.config.bodyTooLarge()
	}

	// A message's size is not known in advance, so the first large one takes a grant for the limit.
	if b.messageBytes > streamWindowBytes && !b.granted {
		grant, err := x.acquireBody(limit)
		if err != nil {
			return 0, err
		}
		grant.SetPending(true)
		x.hold(grant)
		b.granted = true
	}

	n, err = b.ReadCloser.Read(lists.First(p, streamWindowBytes))
	b.messageBytes += int64(n)
	return n, err
}

// discardRest reads what the decoder has given up on, and ends the request if the client leaves. As in etcd, a watch
// continues after an invalid message, but only a read can notice a closed connection or answer a WebSocket's pings and
// its close frame. Nothing is kept in memory, so the limit on messages doesn't apply.
func (b *streamBody) discardRest() {
	if _, err := io.Copy(io.Discard, b.ReadCloser); err != nil {
		b.exchange.cancel(err)
	}
}

// hold keeps a grant until the end of the request.
func (x *exchange) hold(grant admission.Grant) { x.add(&x.held, grant) }

// expect keeps a grant until the next message has been written and flushed, or until the end of the request.
func (x *exchange) expect(grant admission.Grant) { x.add(&x.responses, grant) }

func (x *exchange) add(to *[]admission.Grant, grant admission.Grant) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.done {
		grant.Release()
		return
	}
	*to = append(*to, grant)
}

// withResponse calls use with the grant for the message that is being written. It returns false if there is none.
func (x *exchange) withResponse(use func(*admission.Grant)) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.responses) > 0 {
		use(&x.responses[0])
	}
	return len(x.responses) > 0
}

// Write implements http.ResponseWriter. Instead of returning an error, which the gateway would print, it cancels the
// request.
func (x *exchange) Write(p []byte) (int, error) {
	x.endWork()

	markPending := func(g *admission.Grant) { g.SetPending(true) }
	if !x.withResponse(markPending) && len(p) > maxSmallResponseBytes {
		// An event of v2 was encoded without a grant. Waiting for one would keep it in memory all the same.
		grant, ok := x.server.budgets.streamed.TryAcquire(x.conn, int64(len(p)))
		if !ok {
			panic(http.ErrAbortHandler)
		}
		markPending(&grant)
		x.expect(grant)
	}

	if err := x.writeWithProgress(p); err != nil {
		x.cancel(err)
	}
	return len(p), nil
}

// writeWithProgress writes p, and credits the response's grant with each part that the client takes.
func (x *exchange) writeWithProgress(p []byte) error {
	progress := func(bytes int) {
		x.withResponse(func(g *admission.Grant) { g.Progress(int64(bytes) * jsonCopies) })
	}

	// In HTTP/1, each write becomes a chunk, which clients such as etcd3gw parse as one message. So only the
	// connection may split it.
	if x.ownsConn {
		defer x.conn.ReportWrites(progress)()
		_, err := x.ResponseWriter.Write(p)
		return err
	}

	for part := range slices.Chunk(p, chunkBytes) {
		if _, err := x.ResponseWriter.Write(part); err != nil {
			return err
		}
		progress(len(part))
	}
	return nil
}

// FlushError is called by http.ResponseController, once after each message of a stream. It fails as Write does.
func (x *exchange) FlushError() error {
	x.endWork()
	if err := http.NewResponseController(x.ResponseWriter).Flush(); err != nil {
		x.cancel(err)
	}

	x.withResponse(func(g *admission.Grant) {
		g.Release()
		x.responses = x.responses[1:]
	})
	return nil
}

// SetWriteDeadline is called by http.ResponseController.
func (x *exchange) SetWriteDeadline(t time.Time) error {
	return http.NewResponseController(x.ResponseWriter).SetWriteDeadline(t)
}

// endOnShutdown cancels the request when the server begins to stop, unless the returned function is called first.
func (x *exchange) endOnShutdown() (undo func() bool) {
	return context.AfterFunc(x.server.stopping, func() { x.cancel(rpctypes.ErrGRPCStopped) })
}

func (x *exchange) endWork() {
	if x.working {
		x.working = false
		x.conn.EndWork()
	}
}

func (x *exchange) release() {
	x.cancel(nil)
	x.endWork()
	x.bodyGrant.Release()

	x.mu.Lock()
	defer x.mu.Unlock()
	x.done = true
	for _, grant := range append(x.held, x.responses...) {
		grant.Release()
	}
}
