package authconfig

import (
	"crypto"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/authn"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// signedTokens implements etcd's JSON Web Tokens. They need no memory, and survive a restart.
type signedTokens struct {
	method jwt.SigningMethod
	// signingKey is nil if the server only verifies the tokens of another issuer.
	signingKey, verifyingKey any
	ttl                      time.Duration
}

// claims is the content of a token, with etcd's names.
type claims struct {
	jwt.RegisteredClaims
	User     *string `json:"username"`
	Revision *uint64 `json:"revision"`
}

// errVerifyOnly is returned for a login if there is no private key. The text is etcd's.
var errVerifyOnly = errors.New("auth: token signing attempted with verify-only key")

// Issue implements authn.Tokens.
func (t *signedTokens) Issue(user string, revision uint64) (string, error) {
	if t.signingKey == nil {
		return "", errVerifyOnly
	}

	c := claims{User: &user, Revision: &revision}
	c.ExpiresAt = jwt.NewNumericDate(time.Now().Add(t.ttl))
	return jwt.NewWithClaims(t.method, c).SignedString(t.signingKey)
}

// Verify implements authn.Tokens.
func (t *signedTokens) Verify(token string) auth.Caller {
	c, ok := t.parse(token)
	if !ok {
		return auth.Caller{Credential: auth.Invalid}
	}
	return auth.Caller{Credential: auth.JWT, User: *c.User, Revision: *c.Revision}
}

// Expiry implements authn.ExpiringTokens.
func (t *signedTokens) Expiry(token string) time.Time {
	if c, ok := t.parse(token); ok && c.ExpiresAt != nil {
		return c.ExpiresAt.Time
	}
	return time.Time{}
}

// parse returns the claims of a token, and reports whether it is valid.
func (t *signedTokens) parse(token string) (c claims, ok bool) {
	key := func(*jwt.Token) (any, error) { return t.verifyingKey, nil }
	_, err := jwt.ParseWithClaims(token, &c, key, jwt.WithValidMethods([]string{t.method.Alg()}))
	return c, err == nil && c.User != nil && c.Revision != nil
}

// newSignedTokens parses the comma-separated options after "jwt" in etcd's --auth-token, and reads the keys.
func newSignedTokens(list string) (_ authn.Tokens, err error) {
	options := map[string]string{}
	known := []string{"sign-method", "priv-key", "pub-key", "ttl"}
	for option := range strings.SplitSeq(list, ",") {
		name, value, _ := strings.Cut(option, "=")
		if !slices.Contains(known, name) || value == "" || options[name] != "" {
			return nil, fmt.Errorf("the option %q is unknown, empty, or repeated: expected NAME=VALUE for %s",
				name, strings.Join(known, ", "))
		}
		options[name] = value
	}

	t := &signedTokens{method: jwt.GetSigningMethod(options["sign-method"]), ttl: authn.DefaultTTL}
	if ttl := options["ttl"]; ttl != "" {
		if t.ttl, err = time.ParseDuration(ttl); err != nil || t.ttl <= 0 {
			return nil, fmt.Errorf("ttl: expected a positive duration such as 10m, found %q", ttl)
		}
	}

	private, public := options["priv-key"], options["pub-key"]
	switch t.method.(type) {
	case *jwt.SigningMethodRSA, *jwt.SigningMethodRSAPSS:
		err = readPair(t, private, public, jwt.ParseRSAPrivateKeyFromPEM, jwt.ParseRSAPublicKeyFromPEM)
	case *jwt.SigningMethodECDSA:
		err = readPair(t, private, public, jwt.ParseECPrivateKeyFromPEM, jwt.ParseECPublicKeyFromPEM)
	case *jwt.SigningMethodEd25519:
		err = readPair(t, private, public, jwt.ParseEdPrivateKeyFromPEM, jwt.ParseEdPublicKeyFromPEM)
	case *jwt.SigningMethodHMAC:
		t.signingKey, err = readKey("priv-key", private, parseSecret)
		t.verifyingKey = t.signingKey
	default:
		err = fmt.Errorf("sign-method: expected a method such as RS256, ES256, EdDSA, or HS256, found %q",
			options["sign-method"])
	}
	if err != nil {
		return nil, err
	}
	return t, t.checkKeys()
}

// checkKeys returns an error if t could not verify its own tokens.
func (t *signedTokens) checkKeys() error {
	if t.verifyingKey == nil {
		return errors.New("there is no key: add priv-key=FILE")
	}
	if t.signingKey == nil {
		// This server only verifies the tokens of another issuer.
		return nil
	}

	signature, err := t.method.Sign("", t.signingKey)
	if err != nil {
		return fmt.Errorf("priv-key does not suit sign-method=%s: %w", t.method.Alg(), err)
	}
	if t.method.Verify("", signature, t.verifyingKey) != nil {
		return errors.New("pub-key does not belong to priv-key")
	}
	return nil
}

// readPair sets the keys of t from the named files, either of which may be "".
func readPair[Private, Public any](
	t *signedTokens, private, public string,
	parsePrivate func([]byte) (Private, error), parsePublic func([]byte) (Public, error),
) (err error) {
	if t.signingKey, err = readKey("priv-key", private, parsePrivate); err != nil {
		return err
	}

	t.verifyingKey, err = readKey("pub-key", public, parsePublic)
	// Without a file for the public key, derive it from the private one.
	if signer, ok := t.signingKey.(crypto.Signer); ok && public == "" {
		t.verifyingKey = signer.Public()
	}
	return err
}

// readKey returns the key in the file that an option names, or nil if file is "".
func readKey[Key any](option, file string, parse func([]byte) (Key, error)) (key any, err error) {
	if file == "" {
		return key, nil
	}

	data, err := osdisk.ReadCredentials(file)
	if err == nil {
		key, err = parse(data)
	}
	if err != nil {
		return nil, fmt.Errorf("%s=%s: %w", option, file, err)
	}
	return key, nil
}

// parseSecret returns the key of an HMAC, which is the whole file.
func parseSecret(data []byte) ([]byte, error) {
	if len(data) == 0 {
		return nil, errors.New("the file is empty")
	}
	return data, nil
}
