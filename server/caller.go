package server

import (
	"context"

	"github.com/castaway-kv/castaway/kv/auth"
)

// callerKey is the context key of WithCaller.
type callerKey struct{}

// WithCaller returns a context that tells a [Backend] who sends the requests made with it. The Backend calls identify
// for each request and each new watcher, because a token can expire while a stream is open. Requests whose context has
// no caller are anonymous.
func WithCaller(ctx context.Context, identify func() auth.Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, identify)
}

// WithFullAccess returns a context for the process's own requests, which may do everything even if authentication is
// enabled.
func WithFullAccess(ctx context.Context) context.Context {
	return WithCaller(ctx, func() auth.Caller { return fullAccess })
}

// fullAccess is the caller of the server's own requests.
var fullAccess = auth.Caller{Credential: auth.Internal}

// Caller returns the sender of a request that is made with ctx now.
func Caller(ctx context.Context) auth.Caller {
	if identify, ok := ctx.Value(callerKey{}).(func() auth.Caller); ok {
		return identify()
	}
	return auth.Caller{}
}
