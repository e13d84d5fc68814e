package embed_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/castaway-kv/castaway/internal/certs"
	"github.com/castaway-kv/castaway/internal/testutil/certtest"
)

// createWatch is a request to the JSON gateway for a watch on the key "k".
const createWatch = `{"create_request":{"key":"aw=="}}`

// watchOverTLS watches the key "k" over each protocol, on separate connections that never reconnect. It returns a
// function per protocol that waits for the next response.
func watchOverTLS(t *testing.T, url string, config *tls.Config) map[string]func() error {
	t.Helper()
	address := strings.TrimPrefix(url, "https://")
	conn, err := grpc.NewClient("passthrough:"+address, grpc.WithTransportCredentials(credentials.NewTLS(config)),
		grpc.WithDisableRetry())
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	stream, err := pb.NewWatchClient(conn).Watch(t.Context())
	check(t, err)
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("k")}}
	check(t, stream.Send(&pb.WatchRequest{RequestUnion: create}))

	socket, _, err := websocket.Dial(t.Context(), url+"/v3/watch", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: config.Clone()}},
	})
	check(t, err)
	t.Cleanup(func() { _ = socket.CloseNow() })
	check(t, socket.Write(t.Context(), websocket.MessageText, []byte(createWatch)))

	receivers := map[string]func() error{
		"gRPC":      func() error { return errOf(stream.Recv()) },
		"WebSocket": func() error { return wsjson.Read(t.Context(), socket, new(any)) },
	}
	for name, usesHTTP2 := range map[string]bool{"HTTP/1": false, "HTTP/2": true} {
		client := http.Client{Transport: &http.Transport{TLSClientConfig: config.Clone(), ForceAttemptHTTP2: usesHTTP2}}
		response, err := client.Post(url+"/v3/watch", "", strings.NewReader(createWatch))
		check(t, err)
		t.Cleanup(func() { _ = response.Body.Close() })
		if response.TLS.DidResume != (config.ClientSessionCache != nil) {
			t.Fatalf("%s: the session was resumed: %t", name, response.TLS.DidResume)
		}
		decoder := json.NewDecoder(response.Body)
		receivers[name] = func() error { return decoder.Decode(new(any)) }
	}

	for _, receive := range receivers {
		check(t, receive()) // the watcher has been created
	}
	return receivers
}

// Idle connections are closed when their certificates are revoked, without a new handshake to trigger the reload.
func TestRevocationClosesConnections(t *testing.T) {
	ca, removed := certtest.NewAuthority(t, "ca"), certtest.NewAuthority(t, "removed")
	intermediate := ca.NewIntermediate(t, "intermediate")
	revoked := ca.Issue(t, "revoked")
	config := mutualTLS(t, ca)
	config.TLS.CAFile = certtest.TempFile(t, slices.Concat(ca.PEM(), removed.PEM()))
	config.TLS.CRLFile = certtest.TempFile(t, ca.Revoke(t, x509.RevocationList{}))
	s := start(t, config)
	url := s.ClientURLs()[0]

	resuming := ca.ClientConfig(revoked)
	resuming.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	check(t, certtest.Get(url+"/version", resuming))
	kept := watchOverTLS(t, url, ca.ClientConfig(ca.Issue(t, "kept")))
	ofRemoved := watchOverTLS(t, url, ca.ClientConfig(removed.Issue(t, "client")))
	ofRevoked := []map[string]func() error{
		watchOverTLS(t, url, ca.ClientConfig(revoked)),
		watchOverTLS(t, url, resuming),
		watchOverTLS(t, url, ca.ClientConfig(intermediate.Issue(t, "client"))),
	}

	expect := func(when string, isOpen bool, clients ...map[string]func() error) {
		t.Helper()
		if isOpen {
			check(t, errOf(s.Client().Put(t.Context(), "k", when)))
		}
		for i, receivers := range clients {
			for protocol, receive := range receivers {
				if err := receive(); (err == nil) != isOpen {
					t.Errorf("%s, client %d receives the error %v over %s", when, i, err, protocol)
				}
			}
		}
	}

	check(t, os.WriteFile(config.TLS.CRLFile, nil, 0o600))
	s.expect(t, false, "while the list is invalid", ca.ClientConfig(revoked))
	expect("while the list is invalid", true, append(ofRevoked, kept, ofRemoved)...)

	check(t, os.WriteFile(config.TLS.CRLFile, ca.Revoke(t, x509.RevocationList{}, revoked, intermediate), 0o600))
	expect("after the revocation", false, ofRevoked...)
	expect("after the revocation", true, kept, ofRemoved)

	// The remaining authority gets a new certificate for the same key.
	template := *ca.Certificate.Certificate
	template.NotAfter = template.NotAfter.Add(certs.Year)
	renewed, err := x509.CreateCertificate(rand.Reader, &template, &template, ca.Key.Public(), ca.Key)
	check(t, err)
	check(t, os.WriteFile(config.TLS.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: renewed}), 0o600))
	expect("after an authority was removed", false, ofRemoved)
	expect("after an authority was renewed", true, kept)
}
