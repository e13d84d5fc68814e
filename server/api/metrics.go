package api

import (
	"net/http"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Metrics counts the gRPC calls of a Server, and serves /metrics. Package metrics implements it.
type Metrics interface {
	http.Handler
	// ForMethod returns the functions that count the start and the end of a method's calls. kind is "unary",
	// "server_stream" or "bidi_stream".
	ForMethod(kind, service, name string) (started func(), handled func(codes.Code))
	// CountReceived and CountSent count the size of a message.
	CountReceived(bytes int)
	CountSent(bytes int)
}

// noMetrics is the default of Config.Metrics.
type noMetrics struct{}

func (noMetrics) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "castaway: this server has no metrics; use castaway serve or castaway cluster", http.StatusNotFound)
}

func (noMetrics) ForMethod(_, _, _ string) (started func(), handled func(codes.Code)) {
	return func() {}, func(codes.Code) {}
}

func (noMetrics) CountReceived(int) {}
func (noMetrics) CountSent(int)     {}

// kind returns the kind of m for Metrics.ForMethod.
func (m *method) kind() string {
	switch {
	case m.is(manyRequests):
		return "bidi_stream"
	case m.stream != nil:
		return "server_stream"
	}
	return "unary"
}

// handledCode returns the status code that a client receives if a handler returns err.
func handledCode(err error) codes.Code {
	s, isStatus := status.FromError(err)
	if !isStatus {
		s = status.FromContextError(err) // gRPC maps context errors to status codes in the same way
	}
	return s.Code()
}
