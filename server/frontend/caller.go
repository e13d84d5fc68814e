package frontend

import (
	"context"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
)

// callerKey is the context key of WithCaller.
type callerKey struct{}

// WithCaller returns a context that tells a backend who sends the requests made with it. The backend calls identify
// for each request and each new watcher, because a token can expire while a stream is open. Requests whose context has
// no caller are anonymous.
func WithCaller(ctx context.Context, identify func() auth.Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, identify)
}

// Caller returns the sender of a request that is made with ctx now.
func Caller(ctx context.Context) auth.Caller {
	if identify, ok := ctx.Value(callerKey{}).(func() auth.Caller); ok {
		return identify()
	}
	return auth.Caller{}
}

// clientIDKey is the context key of WithClientID.
type clientIDKey struct{}

// WithClientID returns a context that marks requests as coming from the client id. A node uses the ID to keep one
// client from using up all watchers; see watch.Config.MaxWatchers.
func WithClientID(ctx context.Context, id watch.ClientID) context.Context {
	return context.WithValue(ctx, clientIDKey{}, id)
}

// ClientID returns the ID of WithClientID, or 0.
func ClientID(ctx context.Context) watch.ClientID {
	id, _ := ctx.Value(clientIDKey{}).(watch.ClientID)
	return id
}
