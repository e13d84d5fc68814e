package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/kv/auth"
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

// A certificate's common name is its user, and a token's time to live is that of the flag.
func TestAuthFlags(t *testing.T) {
	ca := certtest.NewAuthority(t, "ca")
	cert, key := ca.Issue(t, "member").WriteFiles(t)
	s, env := listenTLS(t, "--members 1 --auth-token-ttl 7 --client-cert-auth --cert-file "+cert+" --key-file "+key+" --trusted-ca-file "+ca.WriteFile(t))
	connect := func(user string) *clientv3.Client {
		client, err := clientv3.New(clientv3.Config{
			Endpoints: []string{env["ETCD_ENDPOINTS"]}, TLS: ca.ClientConfig(ca.Issue(t, user)), Logger: zap.NewNop(),
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = client.Close() })
		return client
	}

	root := connect("root")
	ctx := t.Context()
	_, addErr := root.UserAdd(ctx, "root", "secret")
	_, grantErr := root.UserGrantRole(ctx, "root", "root")
	_, enableErr := root.AuthEnable(ctx)
	_, putErr := root.Put(ctx, "k", "v")
	_, loginErr := root.Authenticate(ctx, "root", "secret")
	if err := errors.Join(addErr, grantErr, enableErr, putErr, loginErr); err != nil {
		t.Fatal(err)
	}
	if _, err := connect("anna").Put(ctx, "k", "v"); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("a put with another name: error = %v", err)
	}

	synctest.Test(t, func(t *testing.T) {
		tokens := s.cluster.Member(1).Authenticator().Tokens
		token, _ := tokens.Issue("root", 1)
		for _, step := range []struct {
			idle time.Duration
			want auth.Credential
		}{{7 * time.Second, auth.Token}, {8 * time.Second, auth.Invalid}} {
			time.Sleep(step.idle)
			if tokens.Verify(token).Credential != step.want {
				t.Errorf("after %v, want the credential %d", step.idle, step.want)
			}
		}
	})
}
