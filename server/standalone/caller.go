package standalone

import (
	"context"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/frontend"
)

// WithFullAccess implements server.WithFullAccess.
func WithFullAccess(ctx context.Context) context.Context {
	return frontend.WithCaller(ctx, func() auth.Caller { return fullAccess })
}

// fullAccess is the caller of the server's own requests.
var fullAccess = auth.Caller{Credential: auth.Internal}
