package api

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

// audience says who may call a method while authentication is enabled. Whatever the method then requests from the
// backend is authorized there, when it is executed; see auth.State.Authorize.
type audience uint8

const (
	// rootOnly admits only users with the role root.
	rootOnly audience = iota
	// anyUser admits every authenticated caller.
	anyUser
	// anybody is for methods that reveal and change nothing, except through the requests that the backend authorizes.
	anybody
)

// admit identifies the caller of a method with the audience a. It returns the context for the method's requests.
func (s *service) admit(ctx context.Context, a audience) (context.Context, error) {
	ctx = s.config.Authenticator.Identify(ctx)
	if a == anybody {
		return ctx, nil
	}

	state := s.backend.Status().Auth
	if a == rootOnly {
		return ctx, state.RequireRoot(frontend.Caller(ctx))
	}
	return ctx, state.RequireUser(frontend.Caller(ctx))
}

// logIfInvalidToken logs the client of c, if an invalid token is the reason for which its call or watcher has ended. As
// in etcd's clients, the text identifies the error: locks, elections and watchers report it without a status code.
func (s *service) logIfInvalidToken(c *admission.Conn, reason string) {
	if reason == auth.ErrInvalidToken.Error() {
		s.log.Warn("rejected a token that is unknown, expired, or revoked", "remote-addr", c.RemoteHost())
	}
}

// guard returns m with each call passed through admit, and with a status code for each error of its handler.
func (s *service) guard(m method, a audience) method {
	unary := m.unary
	stream := m.stream
	m.admit = func(ctx context.Context) (context.Context, error) { return s.admit(ctx, a) }

	if unary != nil {
		m.unary = func(ctx context.Context, request any) (response any, err error) {
			if ctx, err = m.admit(ctx); err == nil {
				response, err = unary(ctx, request)
			}
			return response, m.wireError(err)
		}
		return m
	}

	m.stream = func(call grpc.ServerStream) error {
		ctx, err := m.admit(call.Context())
		if err != nil {
			return m.wireError(err)
		}

		if m.is(watches) {
			if expiry := s.config.Authenticator.Expiry(ctx); !expiry.IsZero() {
				var cancel context.CancelFunc
				ctx, cancel = context.WithDeadlineCause(ctx, expiry, errTokenExpired)
				defer cancel()
			}
		}
		err = stream(withContext(call, ctx))
		if errors.Is(context.Cause(ctx), errTokenExpired) {
			return errTokenExpired
		}
		return m.wireError(err)
	}
	return m
}

// errTokenExpired ends a stream of events when its JWT expires. With this code, etcd's Go client logs in again and
// resumes its watches, whereas Unauthenticated would close their channels.
var errTokenExpired = status.Error(codes.Unavailable, "castaway: the stream's auth token has expired; log in again")
