package embed_test

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/server/embed"
)

const freeTLSPort = "https://127.0.0.1:0"

// mutualTLS returns the configuration of a server whose client and metrics URLs require a certificate from ca.
func mutualTLS(t *testing.T, ca *certtest.Certificate) embed.Config {
	t.Helper()
	certFile, keyFile := ca.Issue(t, "server").WriteFiles(t)
	return embed.Config{
		ClientURLs: []string{freeTLSPort}, MetricsURLs: []string{freeTLSPort},
		TLS: embed.TLS{CertFile: certFile, KeyFile: keyFile, CAFile: ca.WriteFile(t)},
	}
}

// expect checks whether the server admits a client on new connections, for gRPC, HTTP and the metrics.
func (s testServer) expect(t *testing.T, isAdmitted bool, who string, client *tls.Config) {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:"+strings.TrimPrefix(s.ClientURLs()[0], "https://"),
		grpc.WithTransportCredentials(credentials.NewTLS(client)))
	check(t, err)

	_, err = pb.NewKVClient(conn).Put(t.Context(), &pb.PutRequest{Key: []byte("k")})
	check(t, conn.Close())
	for protocol, err := range map[string]error{
		"gRPC":    err,
		"HTTP":    certtest.Get(s.ClientURLs()[0]+"/version", client),
		"metrics": certtest.Get(s.MetricsURLs()[0]+"/metrics", client),
	} {
		if (err == nil) != isAdmitted {
			t.Errorf("%s, %s: the error is %v", who, protocol, err)
		}
	}
}

func crlPEM(lists ...[]byte) (text []byte) {
	for _, der := range lists {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})...)
	}
	return text
}

// version1CRL returns a revocation list without a version, as openssl ca writes it if it has no CRL number.
func version1CRL(t *testing.T, ca, revoked *certtest.Certificate) []byte {
	t.Helper()
	algorithm := pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2}} // ECDSA, SHA-256
	contents, err := asn1.Marshal([]any{
		algorithm, ca.Subject.ToRDNSequence(), time.Now().UTC(), []any{[]any{revoked.SerialNumber, time.Now().UTC()}},
	})
	check(t, err)

	digest := sha256.Sum256(contents)
	signature, err := ecdsa.SignASN1(rand.Reader, ca.Key, digest[:])
	check(t, err)
	der, err := asn1.Marshal([]any{
		asn1.RawValue{FullBytes: contents}, algorithm, asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)},
	})
	check(t, err)
	return der
}

func TestClientCertificates(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	config := mutualTLS(t, ca)
	config.TLS.AllowedHostnames = []string{"first", "second.example"}
	s := start(t, config)
	s.expect(t, true, "an allowed name", ca.ClientConfig(ca.Issue(t, "first")))
	s.expect(t, true, "a wildcard", ca.ClientConfig(ca.Issue(t, "*.example")))
	s.expect(t, false, "another name", ca.ClientConfig(ca.Issue(t, "third")))
	s.expect(t, false, "an allowed name on the issuer", ca.ClientConfig(ca.NewIntermediate(t, "first").Issue(t, "third")))
	s.expect(t, false, "another authority", ca.ClientConfig(certtest.NewAuthority(t, "ca").Issue(t, "first")))
	s.expect(t, false, "no certificate", ca.ClientConfig())

	for _, url := range []string{s.ClientURLs()[0], s.MetricsURLs()[0]} {
		if certtest.Get(strings.Replace(url, "https", "http", 1)+"/metrics", nil) == nil {
			t.Errorf("%s serves plain HTTP", url)
		}
	}
	_, err := s.Client().Put(t.Context(), "k", "the in-process client needs no certificate")
	check(t, err)
}

// The server follows the contents of the revocation list's file, and rejects everyone while they are invalid.
func TestRevocation(t *testing.T) {
	ca, other := certtest.NewAuthority(t, "ca"), certtest.NewAuthority(t, "other")
	intermediate := ca.NewIntermediate(t, "intermediate")
	a, b, c := ca.Issue(t, "a"), intermediate.Issue(t, "b"), other.Issue(t, "c") // c has intermediate's serial number
	var none x509.RevocationList
	both := crlPEM(other.Revoke(t, none, c), ca.Revoke(t, none, a))
	delta := x509.RevocationList{ExtraExtensions: []pkix.Extension{
		{Id: asn1.ObjectIdentifier{2, 5, 29, 27}, Critical: true, Value: []byte{2, 1, 1}},
	}}
	config := mutualTLS(t, ca)
	config.TLS.CAFile = certtest.TempFile(t, slices.Concat(ca.PEM(), other.PEM()))
	config.TLS.CRLFile = certtest.TempFile(t, ca.Revoke(t, none))
	s := start(t, config)
	for _, test := range []struct {
		name     string
		contents []byte
		// admitted has the names of the clients that can connect. It is empty for an invalid file.
		admitted string
	}{
		{"DER", ca.Revoke(t, none, a), "bc"},
		{"an intermediate authority", ca.Revoke(t, none, intermediate), "ac"},
		{"two lists in PEM", both, "b"},
		{"a truncated second list", both[:len(both)-40], ""},
		{"version 1", version1CRL(t, ca, a), "bc"},
		{"an empty file", []byte{}, ""},
		{"no file", nil, ""},
		{"a forged list", certtest.NewAuthority(t, "ca").Revoke(t, none), ""},
		{"a certificate", ca.PEM(), ""},
		{"a delta list", ca.Revoke(t, delta), ""},
		{"an outdated list", ca.Revoke(t, x509.RevocationList{NextUpdate: time.Unix(1, 0)}, a), "bc"},
		{"an empty list", ca.Revoke(t, none), "abc"},
	} {
		if test.contents == nil {
			check(t, os.Remove(config.TLS.CRLFile))
		} else {
			check(t, os.WriteFile(config.TLS.CRLFile, test.contents, 0o600))
		}

		for _, client := range []*certtest.Certificate{a, b, c} {
			name := client.Subject.CommonName
			s.expect(t, strings.Contains(test.admitted, name), test.name+", client "+name, ca.ClientConfig(client))
		}
		if test.admitted == "" {
			if _, err := embed.Start(config); err == nil || !strings.Contains(err.Error(), config.TLS.CRLFile) {
				t.Errorf("%s: at the start, the error is %v", test.name, err)
			}
		}
	}

	if invalid, outdated := s.log.count("until the files are fixed"), s.log.count("out of date"); invalid != 6 || outdated != 1 {
		t.Errorf("the log reports %d invalid and %d outdated lists, want 6 and 1", invalid, outdated)
	}
}

// A client can't resume its session after its certificate was revoked, or its authority removed.
func TestResumedSessions(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		for _, isRevoked := range []bool{true, false} {
			ca := certtest.NewAuthority(t, "ca")
			config := mutualTLS(t, ca)
			identity := ca.Issue(t, "client")
			file := config.TLS.CAFile
			contents := certtest.NewAuthority(t, "other").PEM()
			if isRevoked {
				config.TLS.CRLFile = certtest.TempFile(t, ca.Revoke(t, x509.RevocationList{}))
				file = config.TLS.CRLFile
				contents = ca.Revoke(t, x509.RevocationList{}, identity)
			}

			s := start(t, config)
			clients := map[string]*tls.Config{}
			for _, url := range []string{s.ClientURLs()[0] + "/version", s.MetricsURLs()[0] + "/version"} {
				client := ca.ClientConfig(identity)
				client.MaxVersion, client.ClientSessionCache, clients[url] = version, tls.NewLRUClientSessionCache(1), client
				check(t, certtest.Get(url, client))
				if state, err := certtest.GetState(url, client); err != nil || !state.DidResume {
					t.Fatalf("%s: the session was not resumed: %v", url, err)
				}
			}
			check(t, os.WriteFile(file, contents, 0o600))

			for url, client := range clients {
				if certtest.Get(url, client) == nil {
					t.Errorf("%s, %s, revoked %t: the client was admitted", url, tls.VersionName(version), isRevoked)
				}
			}
		}
	}
}

func TestAuthorityReload(t *testing.T) {
	ca, next := certtest.NewAuthority(t, "ca"), certtest.NewAuthority(t, "next")
	config := mutualTLS(t, ca)
	before, after := ca.ClientConfig(ca.Issue(t, "client")), ca.ClientConfig(next.Issue(t, "client"))
	s := start(t, config)
	s.expect(t, false, "an authority that is not yet trusted", after)
	check(t, os.WriteFile(config.TLS.CAFile, nil, 0o600))
	s.expect(t, false, "while the file is empty", before)
	check(t, os.WriteFile(config.TLS.CAFile, next.PEM(), 0o600))
	s.expect(t, true, "the new authority", after)
	s.expect(t, false, "the old authority", before)
}

func TestCertificateReload(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	config := mutualTLS(t, ca)
	client := ca.ClientConfig(ca.Issue(t, "client"))
	renewed := ca.Issue(t, "renewed")
	s := start(t, config)
	expectName := func(want string) {
		t.Helper()
		for _, url := range []string{s.ClientURLs()[0], s.MetricsURLs()[0]} {
			state, err := certtest.GetState(url+"/version", client)
			check(t, err)
			if got := state.PeerCertificates[0].Subject.CommonName; got != want {
				t.Errorf("%s has the certificate %s, want %s", url, got, want)
			}
		}
	}
	check(t, os.WriteFile(config.TLS.CertFile, renewed.PEM(), 0o600))
	expectName("server") // the key does not match yet
	check(t, os.WriteFile(config.TLS.KeyFile, renewed.KeyPEM(), 0o600))
	expectName("renewed")
	if n := s.log.count("can't be reloaded"); n != 1 {
		t.Errorf("the log reports the mismatch %d times", n)
	}
}

func TestVersionsAndCipherSuites(t *testing.T) {
	const allowed, other = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
	ca := certtest.NewAuthority(t, "ca")
	client := func(version uint16, suites ...uint16) *tls.Config {
		c := ca.ClientConfig(ca.Issue(t, "client"))
		c.MinVersion = version
		c.MaxVersion = version
		c.CipherSuites = suites
		return c
	}

	config := mutualTLS(t, ca)
	config.TLS.CipherSuites = []uint16{}
	s := start(t, config)
	s.expect(t, false, "TLS 1.1 by default", client(tls.VersionTLS11, tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA))
	s.expect(t, true, "TLS 1.2 by default", client(tls.VersionTLS12))

	config.TLS.MinVersion = tls.VersionTLS13
	s = start(t, config)
	s.expect(t, false, "below the minimum", client(tls.VersionTLS12))
	s.expect(t, true, "the minimum", client(tls.VersionTLS13))

	config.TLS.MinVersion = 0
	config.TLS.MaxVersion = tls.VersionTLS12
	config.TLS.CipherSuites = []uint16{allowed}
	s = start(t, config)
	s.expect(t, false, "above the maximum", client(tls.VersionTLS13))
	s.expect(t, false, "another suite", client(tls.VersionTLS12, other))
	s.expect(t, true, "the allowed suite", client(tls.VersionTLS12, other, allowed))
}

// A protection that can't take effect stops the start, and one that covers less than it seems to is logged.
func TestIneffectiveSettings(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	suites := []uint16{tls.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA}
	plaintext := []string{freePort}
	for want, change := range map[string]func(*embed.Config){
		"must be set together": func(c *embed.Config) { c.TLS.KeyFile = "" },
		"needs a certificate": func(c *embed.Config) {
			c.TLS = embed.TLS{}
			c.ClientURLs = plaintext
		},
		"--client-cert-auth need": func(c *embed.Config) {
			c.TLS.CAFile = ""
			c.TLS.ClientCertAuth = true
		},
		"--client-crl-file needs": func(c *embed.Config) { c.TLS.CAFile, c.TLS.CRLFile = "", "crl" },
		"allowed-hostname needs": func(c *embed.Config) {
			c.TLS.CAFile = ""
			c.TLS.AllowedHostnames = []string{"a"}
		},
		"no client URL uses TLS": func(c *embed.Config) { c.ClientURLs, c.MetricsURLs = plaintext, nil },
		"would admit everyone":   func(c *embed.Config) { c.ClientURLs = plaintext },
		"no certificate in PEM":  func(c *embed.Config) { c.TLS.CAFile = certtest.TempFile(t, nil) },
		"found PRIVATE KEY":      func(c *embed.Config) { c.TLS.CAFile = c.TLS.KeyFile },
		"must be TLS1.2 or":      func(c *embed.Config) { c.TLS.MinVersion = tls.VersionTLS11 },
		"is above":               func(c *embed.Config) { c.TLS.MinVersion, c.TLS.MaxVersion = tls.VersionTLS13, tls.VersionTLS12 },
		"applies only to TLS 1.2": func(c *embed.Config) {
			c.TLS.MinVersion = tls.VersionTLS13
			c.TLS.CipherSuites = suites
		},
		"is not a cipher suite": func(c *embed.Config) { c.TLS.CipherSuites = []uint16{1} },
		"is not a URL":          func(c *embed.Config) { c.ClientURLs = []string{"https://user:password@127.0.0.1:0"} },

		"ERROR msg=\"this URL does not use TLS": func(c *embed.Config) { c.ClientURLs = []string{freeTLSPort, freePort} },
		"WARN msg=\"this URL does not use TLS": func(c *embed.Config) {
			c.TLS.CAFile = ""
			c.ClientURLs = plaintext
		},
		"WARN msg=\"--cipher-suites does not": func(c *embed.Config) { c.TLS.CipherSuites = suites },
		"WARN msg=\"--cipher-suites allows":   func(c *embed.Config) { c.TLS.CipherSuites = suites },
		"WARN msg=\"--auto-tls has no effect": func(c *embed.Config) { c.TLS.Auto = true },
	} {
		config := mutualTLS(t, ca)
		change(&config)
		if strings.Contains(want, " msg=") {
			if start(t, config).log.count(want) != 1 {
				t.Errorf("the log lacks %s", want)
			}
		} else if _, err := embed.Start(config); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}

	if s := start(t, mutualTLS(t, ca)); s.log.count("\n") != 0 {
		t.Errorf("a complete configuration causes warnings: %s", &s.log.text)
	}
}
