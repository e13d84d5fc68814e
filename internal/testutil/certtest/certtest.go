// Package certtest creates certificate authorities, certificates and revocation lists for tests of TLS.
package certtest

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/certs"
)

// Certificate is a certificate with its key.
type Certificate struct {
	certs.Certificate
	// issuer is nil for a root authority.
	issuer *Certificate
	// issued counts the certificates that this one has signed. It numbers them from 1, so the serial numbers of
	// different authorities collide.
	issued int64
}

// NewAuthority returns a self-signed certificate authority.
func NewAuthority(t testing.TB, name string) *Certificate { return create(t, name, nil, true) }

// NewIntermediate returns an authority that c has signed.
func (c *Certificate) NewIntermediate(t testing.TB, name string) *Certificate {
	return create(t, name, c, true)
}

// Issue returns a certificate that c has signed, for servers and clients with the given host name or at 127.0.0.1.
func (c *Certificate) Issue(t testing.TB, name string) *Certificate { return create(t, name, c, false) }

func create(t testing.TB, name string, issuer *Certificate, isAuthority bool) *Certificate {
	t.Helper()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA: isAuthority,
	}
	if isAuthority {
		template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	}

	var signer *certs.Certificate
	if issuer != nil {
		issuer.issued++
		signer = &issuer.Certificate
		template.SerialNumber = big.NewInt(issuer.issued)
	}

	c, err := certs.Issue(template, certs.Year, signer)
	check(t, err)
	return &Certificate{Certificate: *c, issuer: issuer}
}

// Revoke returns a revocation list in DER format that c has signed. It adds the revoked certificates to template.
func (c *Certificate) Revoke(t testing.TB, template x509.RevocationList, revoked ...*Certificate) []byte {
	t.Helper()
	template.Number = big.NewInt(1)
	if template.NextUpdate.IsZero() {
		template.NextUpdate = c.NotAfter
	}
	for _, r := range revoked {
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: r.SerialNumber, RevocationTime: time.Now()})
	}

	der, err := x509.CreateRevocationList(rand.Reader, &template, c.Certificate.Certificate, c.Key)
	check(t, err)
	return der
}

// WriteFile writes the certificate to a temporary file, and returns its path.
func (c *Certificate) WriteFile(t testing.TB) string { return TempFile(t, c.PEM()) }

// WriteFiles writes the certificate and its key to temporary files, and returns their paths.
func (c *Certificate) WriteFiles(t testing.TB) (certFile, keyFile string) {
	return c.WriteFile(t), TempFile(t, c.KeyPEM())
}

// TempFile writes data to a temporary file, and returns its path.
func TempFile(t testing.TB, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, data, 0o600))
	return path
}

// ClientConfig returns the configuration of a client that trusts c. With an identity, the client presents it and its
// intermediate authorities, whether or not the server names its root.
func (c *Certificate) ClientConfig(identity ...*Certificate) *tls.Config {
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	config.RootCAs.AddCert(c.Certificate.Certificate)
	for _, leaf := range identity {
		chain := &tls.Certificate{PrivateKey: leaf.Key}
		for link := leaf; link.issuer != nil; link = link.issuer {
			chain.Certificate = append(chain.Certificate, link.Raw)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return chain, nil }
	}
	return config
}

// Get requests url on a new connection, and returns an error unless the status is 200.
func Get(url string, config *tls.Config) error {
	_, err := GetState(url, config)
	return err
}

// GetState is like Get, and also returns the state of the TLS connection.
func GetState(url string, config *tls.Config) (*tls.ConnectionState, error) {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	response, err := client.Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // read-only

	if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", url, response.Status, body)
	}
	return response.TLS, nil
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
