package authconfig_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/authconfig"
	"github.com/castaway-kv/castaway/server/authn"
)

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

func tokens(options string) authn.Tokens {
	return must(authconfig.New(authconfig.Config{Token: options})).Tokens
}

// writeKeys writes a pair of keys to files, and returns the options that name them.
func writeKeys(t *testing.T, private, public any) (privateOption, publicOption string) {
	write := func(kind string, der []byte) string {
		return certtest.TempFile(t, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return ",priv-key=" + write("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(private))),
		",pub-key=" + write("PUBLIC KEY", must(x509.MarshalPKIXPublicKey(public)))
}

func ecdsaKeys(t *testing.T) (privateOption, publicOption string) {
	key := certtest.NewAuthority(t, "issuer").Key
	return writeKeys(t, key, key.Public())
}

var invalid = auth.Caller{Credential: auth.Invalid}

// A simple token expires when it is not used, and a JWT in any case.
func TestExpiry(t *testing.T) {
	private, _ := ecdsaKeys(t)
	for credential, options := range map[auth.Credential]string{auth.Token: "simple", auth.JWT: "jwt,sign-method=ES256" + private} {
		synctest.Test(t, func(t *testing.T) {
			source := tokens(options)
			used, unused := must(source.Issue("alice", 7)), must(source.Issue("alice", 7))
			valid := auth.Caller{Credential: credential, User: "alice", Revision: 7}
			time.Sleep(authn.DefaultTTL - time.Second)
			if source.Verify(used) != valid || source.Verify("x"+used[1:]) != invalid || source.Verify("") != invalid {
				t.Errorf("%s: a token is refused, or a wrong one accepted", options)
			}
			time.Sleep(2 * time.Second)
			must(source.Issue("bob", 7)) // deletes the expired tokens
			if source.Verify(unused) != invalid || (source.Verify(used) == valid) != (credential == auth.Token) {
				t.Errorf("%s: wrong tokens have expired", options)
			}
		})
	}
}

func TestSigningMethods(t *testing.T) {
	rsaKey := must(rsa.GenerateKey(rand.Reader, 1024))
	edKey := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	pair := func(private, public string) [2]string { return [2]string{private, public} }
	secret := ",priv-key=" + certtest.TempFile(t, []byte("secret"))
	for method, keys := range map[string][2]string{
		"RS256": pair(writeKeys(t, rsaKey, rsaKey.Public())), "PS256": pair(writeKeys(t, rsaKey, rsaKey.Public())),
		"ES256": pair(ecdsaKeys(t)), "EdDSA": pair(writeKeys(t, edKey, edKey.Public())), "HS256": {secret, secret},
	} {
		options := "jwt,sign-method=" + method
		verifier := tokens(options + keys[1])
		if got := verifier.Verify(must(tokens(options+keys[0]).Issue("alice", 2))); got.User != "alice" {
			t.Errorf("%s: %+v", method, got)
		}
		if _, err := verifier.Issue("root", 2); err == nil && method != "HS256" {
			t.Errorf("%s: a token is signed without a private key", method)
		}
	}
}

func TestForgedTokens(t *testing.T) {
	secret := []byte("secret")
	source := tokens("jwt,sign-method=HS256,priv-key=" + certtest.TempFile(t, secret))
	sign := func(method jwt.SigningMethod, key any, claims jwt.MapClaims) string {
		return must(jwt.NewWithClaims(method, claims).SignedString(key))
	}

	root := jwt.MapClaims{"username": "root", "revision": 2}
	if got := source.Verify(sign(jwt.SigningMethodHS256, secret, root)); got.User != "root" {
		t.Errorf("another issuer with the key: %+v", got)
	}

	for name, token := range map[string]string{
		"unsigned":       sign(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, root),
		"another method": sign(jwt.SigningMethodHS512, secret, root),
		"another key":    sign(jwt.SigningMethodHS256, []byte("guess"), root),
		"no user":        sign(jwt.SigningMethodHS256, secret, jwt.MapClaims{"revision": 2}),
		"no revision":    sign(jwt.SigningMethodHS256, secret, jwt.MapClaims{"username": "root"}),
		"wrong type":     sign(jwt.SigningMethodHS256, secret, jwt.MapClaims{"username": 1, "revision": -2}),
	} {
		if got := source.Verify(token); got != invalid {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// Checking this hash would take days.
func TestCostlyHashIsNotChecked(t *testing.T) {
	passwords := must(authconfig.New(authconfig.Config{BcryptCost: 4})).Passwords
	if hash := must(passwords.Hash("", "secret")); passwords.Matches(strings.Replace(hash, "$04$", "$31$", 1), "", "secret") {
		t.Error("the password matches")
	}
}

func TestInvalidSettings(t *testing.T) {
	private, _ := ecdsaKeys(t)
	_, otherPublic := ecdsaKeys(t)
	for want, c := range map[string]authconfig.Config{
		"--bcrypt-cost: expected a number from 4 to 31": {BcryptCost: 3},
		"must not be negative":                          {TTL: -1},
		"--auth-token: expected simple":                 {Token: "opaque"},
		`"kid" is unknown`:                              {Token: "jwt,kid=1"},
		"sign-method: expected":                         {Token: "jwt,sign-method=none"},
		"there is no key":                               {Token: "jwt,sign-method=ES256"},
		"ttl: expected":                                 {Token: "jwt,sign-method=ES256,ttl=5" + private},
		"priv-key=missing":                              {Token: "jwt,sign-method=ES256,priv-key=missing"},
		"the file is empty":                             {Token: "jwt,sign-method=HS256,priv-key=" + certtest.TempFile(t, nil)},
		"does not suit":                                 {Token: "jwt,sign-method=ES512" + private},
		"does not belong":                               {Token: "jwt,sign-method=ES256" + private + otherPublic},
	} {
		if _, err := authconfig.New(c); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: got %v, want %q", c, err, want)
		}
	}
}
