package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"github.com/castaway-kv/castaway/internal/certs"
	"github.com/castaway-kv/castaway/server/embed"
)

// tlsOptions are the TLS flags, which have etcd's names.
type tlsOptions struct {
	embed.TLS
	// config is nil without TLS.
	config *tls.Config
	// dir holds the certificates that --auto-tls has generated, or is "".
	dir string
}

func (t *tlsOptions) addFlags(f *pflag.FlagSet) {
	f.BoolVar(&t.Auto, "auto-tls", false, "serve TLS with generated certificates and pass their paths to clients")
	f.BoolVar(&t.ClientCertAuth, "client-cert-auth", false,
		"require a client certificate and use its common name as the user name")
	f.StringVar(&t.CertFile, "cert-file", "", "serve TLS with the certificate in this `file`")
	f.StringVar(&t.KeyFile, "key-file", "", "`file` with the private key for --cert-file")
	f.StringVar(&t.CAFile, "trusted-ca-file", "", "require a client certificate signed by a CA in this `file`")
}

func (t *tlsOptions) hasFiles() bool { return t.CertFile != "" || t.KeyFile != "" || t.CAFile != "" }

func (t *tlsOptions) validate() error {
	switch {
	case t.Auto && t.hasFiles():
		return errors.New("--auto-tls generates all certificates: omit --cert-file, --key-file, and --trusted-ca-file")
	case t.ClientCertAuth && !t.Auto && !t.hasFiles():
		return errors.New("--client-cert-auth needs --auto-tls, or --cert-file, --key-file, and --trusted-ca-file")
	}
	return nil
}

// load sets t.config. Generated certificates are valid for host, which clients dial, and must be removed with
// removeFiles.
func (t *tlsOptions) load(host string, warnings io.Writer) (err error) {
	if t.Auto {
		err = t.generate(host)
	}
	if err == nil && t.hasFiles() {
		t.config, err = t.Load(slog.New(slog.NewTextHandler(warnings, nil)))
	}
	if err != nil {
		t.removeFiles()
	}
	return err
}

func (t *tlsOptions) removeFiles() {
	if t.dir != "" {
		_ = os.RemoveAll(t.dir) // they protect nothing once the cluster has ended
	}
}

func (t *tlsOptions) path(name string) string { return filepath.Join(t.dir, name) }

// environment returns the variables that tell clients where the generated certificates are.
func (t *tlsOptions) environment() (env []string) {
	if t.dir != "" {
		env = append(env, "ETCDCTL_CACERT="+t.path("ca.crt"))
	}
	if t.dir != "" && t.ClientCertAuth {
		env = append(env, "ETCDCTL_CERT="+t.path("client.crt"), "ETCDCTL_KEY="+t.path("client.key"))
	}
	return env
}

// generate creates an authority, and certificates for the members and for clients. Unlike with etcd's --auto-tls,
// clients can therefore verify the members.
func (t *tlsOptions) generate(host string) (err error) {
	if t.dir, err = os.MkdirTemp("", "castaway-tls-"); err != nil {
		return fmt.Errorf("--auto-tls: %w", err)
	}

	ca, err := t.issue("ca", &x509.Certificate{IsCA: true, KeyUsage: x509.KeyUsageCertSign}, nil)
	if err == nil {
		_, err = t.issue("member", memberTemplate(host), ca)
	}
	if err == nil {
		_, err = t.issue("client", &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, ca)
	}
	if err != nil {
		return fmt.Errorf("--auto-tls: %w", err)
	}

	// From here on, treat the generated files as if the flags had named them.
	t.Auto = false
	t.CertFile = t.path("member.crt")
	t.KeyFile = t.path("member.key")
	if t.ClientCertAuth {
		t.CAFile = t.path("ca.crt")
	}
	return nil
}

// memberTemplate returns a server certificate for host, and for all names and addresses of this machine that it knows.
func memberTemplate(host string) *x509.Certificate {
	c := &x509.Certificate{
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames:    []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
	}
	if ip := net.ParseIP(host); ip != nil {
		c.IPAddresses = append(c.IPAddresses, ip)
	} else {
		c.DNSNames = append(c.DNSNames, host)
	}

	if name, err := os.Hostname(); err == nil {
		c.DNSNames = append(c.DNSNames, name)
	}
	addresses, _ := net.InterfaceAddrs() // without them, the certificate is still valid for host
	for _, a := range addresses {
		if network, ok := a.(*net.IPNet); ok {
			c.IPAddresses = append(c.IPAddresses, network.IP)
		}
	}
	return c
}

// issue completes and signs template, and writes NAME.crt and NAME.key. If issuer is nil, the certificate is
// self-signed, and its key is not written.
func (t *tlsOptions) issue(
	name string, template *x509.Certificate, issuer *certs.Certificate,
) (*certs.Certificate, error) {
	// etcd's JSON gateway takes a common name for a user's name, so the subject has none.
	template.Subject = pkix.Name{Organization: []string{"Castaway"}, OrganizationalUnit: []string{name}}
	c, err := certs.Issue(template, certs.Year, issuer)
	if err == nil && issuer != nil {
		err = os.WriteFile(t.path(name+".key"), c.KeyPEM(), 0o600)
	}
	if err != nil {
		return nil, err
	}
	return c, os.WriteFile(t.path(name+".crt"), c.PEM(), 0o600)
}
