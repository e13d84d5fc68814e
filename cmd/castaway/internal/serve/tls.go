package serve

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"time"

	"github.com/spf13/pflag"
)

// tlsFlags holds the flags of castaway serve that configure TLS for client connections.
type tlsFlags struct {
	cert, key, ca    string
	clientAuth, auto bool
}

// addTo registers the TLS flags in f, bound to the fields of c.
func (c *tlsFlags) addTo(f *pflag.FlagSet) {
	f.StringVar(&c.cert, "cert-file", "", "`file` with the server's certificate, for https URLs")
	f.StringVar(&c.key, "key-file", "", "`file` with the key of the certificate")
	f.StringVar(&c.ca, "trusted-ca-file", "", "`file` with the authorities that sign clients' certificates")
	f.BoolVar(&c.clientAuth, "client-cert-auth", false, "accept only clients with a certificate")
	f.BoolVar(&c.auto, "auto-tls", false, "generate a self-signed certificate at startup")
}

// tlsConfig builds the TLS configuration for client connections from the flags. It returns nil if no certificate is
// configured.
func (o *serveOptions) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	switch {
	case o.cert != "" && o.key != "":
		pair, err := tls.LoadX509KeyPair(o.cert, o.key)
		if err != nil {
			return nil, fmt.Errorf("--cert-file and --key-file: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	case o.cert != "" || o.key != "":
		return nil, errors.New("--cert-file and --key-file must be set together")
	case o.auto:
		pair, err := selfSignedCert()
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	default:
		for _, u := range o.clientURLs {
			if u.Scheme == "https" || u.Scheme == "unixs" {
				return nil, fmt.Errorf("%v needs a certificate: set --cert-file and --key-file, or --auto-tls", u)
			}
		}
		return nil, nil
	}
	if o.ca != "" {
		data, err := os.ReadFile(o.ca)
		if err != nil {
			return nil, fmt.Errorf("--trusted-ca-file: %w", err)
		}
		config.ClientCAs = x509.NewCertPool()
		if !config.ClientCAs.AppendCertsFromPEM(data) {
			return nil, fmt.Errorf("--trusted-ca-file: %s has no certificate in PEM format", o.ca)
		}
	}
	if o.clientAuth || o.ca != "" {
		config.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return config, nil
}

// selfSignedCert generates a self-signed certificate for localhost. It is valid for a year, as in etcd.
func selfSignedCert() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 128))
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{Organization: []string{"castaway"}},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}
