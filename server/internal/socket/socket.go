// Package socket serves a stream of the JSON gateway over a WebSocket. It is separate from package api, so that
// etcdtest does not depend on a WebSocket library.
package socket

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/castaway-kv/castaway/server/internal/admission"
)

// Serve upgrades r to a WebSocket, with one JSON object in each message. To stream, the socket looks like a POST with
// a streamed body. The caller must have checked r's origin, and must limit the size of messages.
func Serve(w http.ResponseWriter, r *http.Request, stream http.HandlerFunc) {
	options := websocket.AcceptOptions{InsecureSkipVerify: true}

	// Browsers can't set headers. As in etcd, they offer the subprotocols "Bearer" and the token instead.
	if token, ok := strings.CutPrefix(r.Header.Get("Sec-WebSocket-Protocol"), "Bearer,"); ok {
		options.Subprotocols = []string{"Bearer"}
		r.Header.Set("Authorization", strings.TrimSpace(token))
	}

	conn, err := websocket.Accept(w, r, &options)
	if err != nil {
		return // Accept has responded
	}
	conn.SetReadLimit(-1)

	socket := &webSocket{conn: conn, header: http.Header{}}
	r.Method = http.MethodPost
	r.Body = io.NopCloser(socket)
	stream(socket, r)

	// Close would wait for seconds if the client doesn't respond. The connection is closed in any case.
	deadline := time.Now().Add(admission.DrainInterval)
	_ = http.NewResponseController(w).SetReadDeadline(deadline)
	_ = http.NewResponseController(w).SetWriteDeadline(deadline)
	_ = conn.Close(websocket.StatusNormalClosure, "")
}

// webSocket presents a WebSocket as the body and the http.ResponseWriter of a request.
type webSocket struct {
	conn   *websocket.Conn
	header http.Header
	// in is the message that is being read, or nil.
	in io.Reader
}

// Read returns the contents of all messages. A WebSocket can't be half closed, so its end must not look like io.EOF,
// which the library's errors can wrap. Otherwise a watch would outlive its client.
func (s *webSocket) Read(p []byte) (n int, err error) {
	for n == 0 && len(p) > 0 {
		if s.in == nil {
			if _, s.in, err = s.conn.Reader(context.Background()); err != nil {
				return 0, net.ErrClosed
			}
		}

		if n, err = s.in.Read(p); err == io.EOF { //nolint:errorlint // only the end of a message is not wrapped
			s.in = nil
		} else if err != nil {
			return n, net.ErrClosed
		}
	}
	return n, nil
}

func (s *webSocket) Header() http.Header { return s.header }
func (*webSocket) WriteHeader(int)       {}
func (*webSocket) Flush()                {}

// Write sends p as one message, since the gateway writes each of its messages at once. It drops the final newline.
func (s *webSocket) Write(p []byte) (int, error) {
	if len(p) == 0 { // the gateway's delimiter
		return 0, nil
	}
	return len(p), s.conn.Write(context.Background(), websocket.MessageText, bytes.TrimSuffix(p, []byte("\n")))
}
