package embed

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/certs"
)

// TLS configures the https and unixs URLs of a Server.
type TLS struct {
	// CertFile and KeyFile contain the server's certificate and key in PEM format (--cert-file, --key-file). New
	// connections use the files' current contents. If the files are invalid, as they might be in the middle of a
	// renewal, the server keeps using the previous certificate.
	CertFile, KeyFile string
	// Auto generates a self-signed certificate on each start if there is no CertFile (--auto-tls). The certificate is
	// valid for AutoValidity (--self-signed-cert-validity), which defaults to a year.
	Auto         bool
	AutoValidity time.Duration

	// CAFile contains the trusted certificate authorities in PEM format (--trusted-ca-file). If it is set, every client
	// needs a certificate from one of them. A [Server] rereads CAFile and CRLFile every second and on each handshake,
	// closing any connections they no longer allow. While either file is missing or invalid, it rejects new connections
	// but keeps existing ones.
	CAFile string
	// ClientCertAuth requires client certificates (--client-cert-auth), making it an error to omit CAFile. When
	// authentication is enabled, a certificate's common name identifies the user.
	ClientCertAuth bool
	// CRLFile holds a certificate revocation list in DER format, or several in PEM format (--client-crl-file), each
	// signed by an authority in CAFile.
	CRLFile string
	// AllowedHostnames, if not empty, admits only clients whose certificate is valid for one of these host names or
	// IP addresses (--client-cert-allowed-hostname).
	AllowedHostnames []string

	// MinVersion and MaxVersion are tls.VersionTLS12 or tls.VersionTLS13 (--tls-min-version, --tls-max-version). By
	// default, both versions are allowed.
	MinVersion, MaxVersion uint16
	// CipherSuites restricts the cipher suites for TLS 1.2 (--cipher-suites). TLS 1.3's suites aren't configurable.
	CipherSuites []uint16
}

func (t *TLS) hasCertificate() bool { return t.CertFile != "" || t.Auto }

// Load validates the settings, reads the files, and returns a TLS configuration for your own listener. You don't need
// to call it for a [Server]. Warnings and any later failures to reload a file are written to log.
//
// The configuration only checks client certificates during handshakes, so it won't close an open connection when its
// certificate is revoked.
func (t *TLS) Load(log *slog.Logger) (*tls.Config, error) {
	if err := t.validate(nil, nil); err != nil {
		return nil, err
	}
	if !t.hasCertificate() {
		return nil, errors.New("TLS needs a certificate: set --cert-file and --key-file, or --auto-tls")
	}
	config, _, err := t.load(log)
	return config, err
}

// validate returns an error if the settings contradict each other, or can't take effect at the given endpoints.
func (t *TLS) validate(clients, others []endpoint) error {
	endpoints := slices.Concat(clients, others)
	firstTLS := slices.IndexFunc(endpoints, endpoint.usesTLS)

	// Client URLs come first. Without any, the others count.
	lacksTLS := firstTLS < 0 || (len(clients) > 0 && firstTLS >= len(clients))
	switch {
	case (t.CertFile == "") != (t.KeyFile == ""):
		return errors.New("--cert-file and --key-file must be set together")
	case firstTLS >= 0 && !t.hasCertificate():
		return fmt.Errorf("%v needs a certificate: set --cert-file and --key-file, or --auto-tls", endpoints[firstTLS])
	case t.AutoValidity < 0:
		return errors.New("--self-signed-cert-validity must not be negative")
	// etcd falls back on the system's authorities, which admits everyone who has a certificate for a web site.
	case t.CAFile == "" && t.ClientCertAuth:
		return errors.New("--client-cert-auth needs --trusted-ca-file to verify client certificates")
	case t.CAFile == "" && t.CRLFile != "":
		return errors.New("--client-crl-file needs --trusted-ca-file: without it, clients need no certificate")
	case t.CAFile == "" && len(t.AllowedHostnames) > 0:
		return errors.New("--client-cert-allowed-hostname needs --trusted-ca-file: " +
			"without it, clients need no certificate")
	case t.CAFile != "" && len(endpoints) > 0 && lacksTLS:
		return fmt.Errorf("--trusted-ca-file requires certificates from clients, but no client URL uses TLS, so %v "+
			"would admit everyone: use https or unixs in --listen-client-urls", endpoints[0])
	}
	return t.validateProtocol()
}

// validateProtocol checks the TLS versions and cipher suites.
func (t *TLS) validateProtocol() error {
	versions := []uint16{0, tls.VersionTLS12, tls.VersionTLS13}
	switch {
	case !slices.Contains(versions, t.MinVersion) || !slices.Contains(versions, t.MaxVersion):
		return errors.New("--tls-min-version and --tls-max-version must be TLS1.2 or TLS1.3")
	case t.MaxVersion != 0 && t.MinVersion > t.MaxVersion:
		return errors.New("--tls-min-version is above --tls-max-version, so no client could connect")
	case t.MinVersion == tls.VersionTLS13 && len(t.CipherSuites) > 0:
		return errors.New("--cipher-suites applies only to TLS 1.2, which --tls-min-version excludes: remove one")
	}

	known := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	for _, id := range t.CipherSuites {
		if !slices.ContainsFunc(known, func(s *tls.CipherSuite) bool { return s.ID == id }) {
			return fmt.Errorf("--cipher-suites: %#04x is not a cipher suite of package crypto/tls", id)
		}
	}
	return nil
}

// load reads the files, and returns the configuration of the TLS listeners. It does not use etcd's package transport,
// which neither verifies a revocation list's signature nor reads one in PEM format. The guard is nil if clients don't
// need certificates.
func (t *TLS) load(log *slog.Logger) (config *tls.Config, guard *clientGuard, err error) {
	config = &tls.Config{
		MinVersion: cmp.Or(t.MinVersion, tls.VersionTLS12), MaxVersion: t.MaxVersion,
		CipherSuites: append([]uint16(nil), t.CipherSuites...), // an empty list that is not nil would allow no suite
	}
	t.warnAboutCipherSuites(log)

	switch {
	case t.CertFile != "":
		if t.Auto {
			log.Warn("--auto-tls has no effect: --cert-file is set")
		}
		config.GetCertificate, err = reloadCertificate(t.CertFile, t.KeyFile, log)
	case t.Auto:
		config.Certificates = make([]tls.Certificate, 1)
		config.Certificates[0], err = selfSignedCertificate(cmp.Or(t.AutoValidity, certs.Year))
	}

	if err == nil && t.CAFile != "" {
		guard, err = t.requireClientCertificates(config, log)
	}
	return config, guard, err
}

// warnAboutCipherSuites logs where the list of cipher suites protects less than it seems to.
func (t *TLS) warnAboutCipherSuites(log *slog.Logger) {
	if len(t.CipherSuites) > 0 && t.MaxVersion != tls.VersionTLS12 {
		log.Warn("--cipher-suites does not restrict TLS 1.3, whose suites are fixed: " +
			"to allow only the listed ones, set --tls-max-version TLS1.2")
	}
	for _, suite := range tls.InsecureCipherSuites() {
		if slices.Contains(t.CipherSuites, suite.ID) {
			log.Warn("--cipher-suites allows a suite with known weaknesses", "suite", suite.Name)
		}
	}
}

// warnAboutPlaintext logs each client URL that the TLS settings do not protect. As in etcd, such a URL is served. One
// that bypasses client certificates is logged as an error, so that no log level hides it.
func (t *TLS) warnAboutPlaintext(listeners []listener, log *slog.Logger) {
	isConfigured := t.hasCertificate() || t.MinVersion != 0 || t.MaxVersion != 0 || len(t.CipherSuites) > 0
	for i, url := range boundURLs(listeners) {
		switch {
		case listeners[i].usesTLS():
		case t.CAFile != "":
			log.Error("this URL does not use TLS: its clients can read and write without a certificate", "url", url)
		case isConfigured:
			log.Warn("this URL does not use TLS: the TLS settings have no effect on it", "url", url)
		}
	}
}

// reloadCertificate returns a tls.Config.GetCertificate function that follows changes of the two files.
func reloadCertificate(
	certFile, keyFile string, log *slog.Logger,
) (func(*tls.ClientHelloInfo) (*tls.Certificate, error), error) {
	pair := &reloader[*tls.Certificate]{
		paths: []string{certFile, keyFile},
		parse: func(contents [][]byte) (*tls.Certificate, error) {
			certificate, err := tls.X509KeyPair(contents[0], contents[1])
			return &certificate, err
		},
		log: log, failureMessage: "the certificate can't be reloaded: the previous one stays in use",
	}
	if _, err := pair.load(); err != nil {
		return nil, fmt.Errorf("--cert-file %s and --key-file %s: %w", certFile, keyFile, err)
	}

	return func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		certificate, _ := pair.load() // the error has been logged, and certificate is the last valid one
		return certificate, nil
	}, nil
}

// selfSignedCertificate generates a self-signed certificate for localhost.
func selfSignedCertificate(validity time.Duration) (tls.Certificate, error) {
	c, err := certs.Issue(&x509.Certificate{
		Subject:     pkix.Name{Organization: []string{"castaway"}},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames:    []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	}, validity, nil)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(c.PEM(), c.KeyPEM())
}
