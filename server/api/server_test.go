package api

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/castaway-kv/castaway/server"
)

// gRPC and HTTP share a port, also with TLS, where both speak HTTP/2.
func TestOnePort(t *testing.T) {
	example := httptest.NewTLSServer(http.NotFoundHandler()) // for its certificate
	defer example.Close()
	trusted := example.Client().Transport.(*http.Transport).TLSClientConfig

	node, err := server.Open(server.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close() //nolint:errcheck // the test is over
	s, err := New(node, Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop() //nolint:errcheck // the test is over
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.Serve(l, &tls.Config{Certificates: example.TLS.Certificates}) }() // ends with Stop

	conn, err := grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(credentials.NewTLS(trusted)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // the test is over
	if _, err := pb.NewKVClient(conn).Put(t.Context(), &pb.PutRequest{Key: []byte("k")}); err != nil {
		t.Error(err)
	}
	for major := 1; major <= 2; major++ {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: trusted.Clone(), ForceAttemptHTTP2: major == 2}}
		resp, err := client.Get("https://" + l.Addr().String() + "/version") //nolint:noctx // the test ends it
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.ProtoMajor != major || resp.StatusCode != http.StatusOK {
			t.Errorf("by HTTP/%d: %s %s, %v", resp.ProtoMajor, resp.Status, text, err)
		}
		_ = resp.Body.Close() // it was read
	}
}
