// Package certs generates X.509 certificates, for the flags --auto-tls and for tests.
package certs

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"time"
)

// Year is the usual validity of a certificate.
const Year = 365 * 24 * time.Hour

// Certificate is a certificate with its key.
type Certificate struct {
	*x509.Certificate
	Key *ecdsa.PrivateKey
}

// Issue completes and signs template, with a new key. If issuer is nil, the certificate is self-signed.
func Issue(template *x509.Certificate, validity time.Duration, issuer *Certificate) (*Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	template.NotBefore = time.Now().Add(-time.Hour) // for a client whose clock is behind
	template.NotAfter = time.Now().Add(validity)
	template.KeyUsage |= x509.KeyUsageDigitalSignature
	template.BasicConstraintsValid = true

	c := &Certificate{template, key}
	issuer = cmp.Or(issuer, c)
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Certificate, key.Public(), issuer.Key)
	if err != nil {
		return nil, err
	}
	c.Certificate, err = x509.ParseCertificate(der)
	return c, err
}

// PEM returns the certificate in PEM format.
func (c *Certificate) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// KeyPEM returns the key in PEM format.
func (c *Certificate) KeyPEM() []byte {
	der, _ := x509.MarshalPKCS8PrivateKey(c.Key) // fails only for other kinds of keys
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}
