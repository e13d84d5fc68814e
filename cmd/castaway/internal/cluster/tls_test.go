package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/certtest"
)

// listenTLS starts a session that serves TLS, and returns it with its environment.
func listenTLS(t *testing.T, flags string) (*session, map[string]string) {
	t.Helper()
	s := startSession(t, "--port 0 "+flags, "")
	t.Cleanup(s.tls.removeFiles)
	if err := s.tls.load(s.addr, t.Output()); err != nil {
		t.Fatal(err)
	}
	if err := s.listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	env := map[string]string{}
	for _, variable := range s.environment() {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	return s, env
}

// The environment has all that a client needs, also for a member that is added later.
func TestGeneratedCertificates(t *testing.T) {
	s, env := listenTLS(t, "--auto-tls --client-cert-auth")
	anonymous := &tls.Config{RootCAs: x509.NewCertPool()}
	if ca, err := os.ReadFile(env["ETCDCTL_CACERT"]); err != nil || !anonymous.RootCAs.AppendCertsFromPEM(ca) {
		t.Fatalf("no authority in %v: %v", env, err)
	}
	pair, err := tls.LoadX509KeyPair(env["ETCDCTL_CERT"], env["ETCDCTL_KEY"])
	if err != nil {
		t.Fatal(err)
	}
	client := &tls.Config{RootCAs: anonymous.RootCAs, Certificates: []tls.Certificate{pair}}
	mustExecute(t, s, "members add S4")
	urls := append(strings.Split(env["ETCD_ENDPOINTS"], ","), "https://"+env["ETCD_HOST"]+":"+env["ETCD_PORT"])
	for _, url := range urls {
		if err := certtest.Get(url+"/version", client); err != nil {
			t.Error(err)
		}
		if certtest.Get(url+"/version", anonymous) == nil {
			t.Errorf("%s admits a client without a certificate", url)
		}
	}
	if url := s.status().Members[3].URL; !strings.HasPrefix(url, "https://127.0.0.1:") {
		t.Errorf("the new member has the URL %q", url)
	}
}

func TestOwnCertificates(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	cert, key := ca.Issue(t, "member").WriteFiles(t)
	_, env := listenTLS(t, "--advertise-addr localhost --cert-file "+cert+" --key-file "+key+" --trusted-ca-file "+ca.WriteFile(t))
	url := "https://127.0.0.1:" + env["ETCD_PORT"] + "/version"
	if err := certtest.Get(url, ca.ClientConfig(ca.Issue(t, "client"))); err != nil || env["ETCD_HOST"] != "localhost" {
		t.Errorf("%v in %v", err, env)
	}
	if certtest.Get(url, ca.ClientConfig(certtest.NewAuthority(t, "other").Issue(t, "client"))) == nil {
		t.Error("a client of another authority is admitted")
	}
}
