package api

import (
	"net/http"

	"golang.org/x/net/http/httpguts"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// isWebSocketUpgrade reports whether r is the opening handshake of a WebSocket.
func isWebSocketUpgrade(r *http.Request) bool {
	return httpguts.HeaderValuesContainsToken(r.Header["Connection"], "upgrade") &&
		httpguts.HeaderValuesContainsToken(r.Header["Upgrade"], "websocket")
}

// serveWebSocket serves a stream of the gateway over a WebSocket. If it returns an error, it has sent nothing.
func (x *exchange) serveWebSocket(gateway http.Handler, r *http.Request) error {
	serve := x.server.config.ServeWebSocket
	if serve == nil {
		return status.Error(codes.Unimplemented,
			"castaway: this server has no WebSockets; send a POST, or use castaway serve or castaway cluster")
	}

	// checkAccess has already checked the origin.
	serve(x.ResponseWriter, r, func(socket http.ResponseWriter, post *http.Request) {
		x.ResponseWriter = socket
		post.Body = &streamBody{ReadCloser: post.Body, exchange: x}
		gateway.ServeHTTP(x, post)
	})
	return nil
}
