// Package authn authenticates the clients of etcd's API: it hashes and checks passwords, issues and verifies tokens,
// and reads client certificates. The result is an auth.Caller, which package kv/auth authorizes.
//
// This package is not a supported API, and may change in any release.
//
// All of this runs on the goroutine of the client's call. A login only reads the replicated state, so it writes nothing
// to the log or the disk, and a server that has restarted knows no simple token.
package authn

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/frontend"
)

// DefaultTTL is how long a simple token may stay unused, and how long a JWT lasts, as in etcd.
const DefaultTTL = 5 * time.Minute

// Tokens issues and verifies tokens. It must be safe for concurrent use.
type Tokens interface {
	// Issue returns a token for a user whose password was right at the given auth.State.Revision.
	Issue(user string, revision uint64) (string, error)
	// Verify returns the caller of a token. Its credential is auth.Invalid if the token is unknown or has expired.
	Verify(token string) auth.Caller
}

// ExpiringTokens is implemented by Tokens that expire at a fixed time.
type ExpiringTokens interface {
	// Expiry returns when a valid token will expire. It returns the zero time for any other, or if it never will.
	Expiry(token string) time.Time
}

// Passwords hashes and checks passwords. It must be safe for concurrent use.
type Passwords interface {
	Hash(user, password string) (string, error)
	// Matches reports whether hash is a result of Hash for this user and password.
	Matches(hash, user, password string) bool
}

// Authenticator identifies the clients of one member.
type Authenticator struct {
	Tokens    Tokens
	Passwords Passwords
	// CommonName makes the common name of a verified certificate the user of a gRPC call without a token, like etcd's
	// --client-cert-auth.
	CommonName bool
}

// Default returns an authenticator with etcd's defaults: simple tokens and bcrypt. Package authconfig has the other
// settings.
func Default() *Authenticator {
	return &Authenticator{Tokens: NewSimpleTokens(DefaultTTL), Passwords: Bcrypt(DefaultBcryptCost)}
}

// ErrNoPassword is returned for a login of a user who has no password. The text is etcd's.
var ErrNoPassword = errors.New("auth: authentication failed, password was given for no password user")

// Login checks a password against the newest state of b, and returns a token. The errors are auth.ErrNotEnabled,
// auth.ErrFailed, ErrNoPassword, and those of b and of a.Tokens.
func (a *Authenticator) Login(ctx context.Context, b backend.Backend, name, password string) (token string, err error) {
	// After this linearizable read, the status includes every change of a password that has been acknowledged.
	if _, err := b.Do(server.WithFullAccess(ctx), kv.AuthRequest{Action: kv.AuthStatus}); err != nil {
		return "", err
	}

	state := b.Status().Auth
	switch user := state.User(name); {
	case !state.Enabled():
		return "", auth.ErrNotEnabled
	case user != nil && user.NoPassword:
		return "", ErrNoPassword
	case user == nil || user.Hash == "":
		a.checkDecoy(state.Users(), name, password)
		return "", auth.ErrFailed
	case !a.Passwords.Matches(user.Hash, name, password):
		return "", auth.ErrFailed
	}

	// If the password has changed during the slow check, this revision makes the token invalid.
	return a.Tokens.Issue(name, state.Revision())
}

// checkDecoy checks a password against another user's hash and ignores the result. This makes a login take as long for
// an unknown user as for a known one, so its duration doesn't reveal which names exist.
func (a *Authenticator) checkDecoy(users []*auth.User, name, password string) {
	if i := slices.IndexFunc(users, func(u *auth.User) bool { return u.Hash != "" }); i >= 0 {
		a.Passwords.Matches(users[i].Hash, name, password)
	}
}

// Identify returns a context in which frontend.Caller is the sender of the gRPC call of ctx. As in etcd, a token takes
// precedence over a certificate, even if it is invalid.
func (a *Authenticator) Identify(ctx context.Context) context.Context {
	if token, ok := tokenOf(ctx); ok {
		return frontend.WithCaller(ctx, func() auth.Caller { return a.Tokens.Verify(token) })
	}

	if !a.CommonName {
		return ctx
	}
	if name := commonName(ctx); name != "" {
		caller := auth.Caller{Credential: auth.Certificate, User: name}
		return frontend.WithCaller(ctx, func() auth.Caller { return caller })
	}
	return ctx
}

// Expiry returns when the token of the gRPC call of ctx will expire, or the zero time if that isn't fixed. A simple
// token has no such time, because using it renews it.
func (a *Authenticator) Expiry(ctx context.Context) time.Time {
	token, _ := tokenOf(ctx)
	if tokens, ok := a.Tokens.(ExpiringTokens); ok {
		return tokens.Expiry(token)
	}
	return time.Time{}
}

func tokenOf(ctx context.Context) (token string, ok bool) {
	for _, key := range [...]string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger} {
		if values := metadata.ValueFromIncomingContext(ctx, key); len(values) > 0 {
			return strings.TrimPrefix(values[0], "Bearer "), true
		}
	}
	return "", false
}

// commonName returns the common name of the verified client certificate of a gRPC call, or "". The JSON gateway calls
// without TLS, so its clients never get a name (compare CVE-2018-16886).
func commonName(ctx context.Context) string {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return ""
	}

	info, _ := p.AuthInfo.(credentials.TLSInfo)
	if chains := info.State.VerifiedChains; len(chains) > 0 && len(chains[0]) > 0 {
		return chains[0][0].Subject.CommonName
	}
	return ""
}
