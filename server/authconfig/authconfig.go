// Package authconfig builds an authn.Authenticator from etcd's flags, and implements its JSON Web Tokens. It is
// separate from package authn, so that etcdtest does not depend on a JWT library.
//
// This package is not a supported API, and may change in any release.
package authconfig

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/castaway-kv/castaway/server/authn"
)

// Config holds etcd's settings for authentication. The zero value selects its defaults.
type Config struct {
	// Token is the kind of token (--auth-token): "simple", or "jwt" with options, such as
	// "jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m".
	Token string
	// TTL is how long a simple token may stay unused (--auth-token-ttl).
	TTL time.Duration
	// BcryptCost is the cost of hashing a new password (--bcrypt-cost), from 4 to 31. The default is 10.
	BcryptCost int
}

// Validate checks c, except for the options of JWTs, which name files. Errors name etcd's flag.
func (c Config) Validate() error {
	switch kind, _, _ := strings.Cut(c.Token, ","); {
	case c.BcryptCost != 0 && (c.BcryptCost < bcrypt.MinCost || c.BcryptCost > bcrypt.MaxCost):
		return fmt.Errorf("--bcrypt-cost: expected a number from %d to %d, found %d",
			bcrypt.MinCost, bcrypt.MaxCost, c.BcryptCost)
	case c.TTL < 0:
		return errors.New("--auth-token-ttl must not be negative")
	case c.Token != "" && c.Token != "simple" && kind != "jwt":
		return errors.New("--auth-token: expected simple, or jwt with options")
	}
	return nil
}

// New returns an authenticator with the given settings. It reads the key files of JWTs. Errors name etcd's flag.
func New(c Config) (_ *authn.Authenticator, err error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}

	a := &authn.Authenticator{Passwords: authn.Bcrypt(cmp.Or(c.BcryptCost, authn.DefaultBcryptCost))}
	if kind, options, _ := strings.Cut(c.Token, ","); kind != "jwt" {
		a.Tokens = authn.NewSimpleTokens(cmp.Or(c.TTL, authn.DefaultTTL))
	} else if a.Tokens, err = newSignedTokens(options); err != nil {
		return nil, fmt.Errorf("--auth-token: %w", err)
	}
	return a, nil
}
