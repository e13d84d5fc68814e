package etcdtest

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// TestLinknames explains a break after an update of clientv3 or grpc-go.
func TestLinknames(t *testing.T) {
	if linknameProblem != "" {
		t.Fatalf("%s; update linkname.go", linknameProblem)
	}
	c := New(t)
	client, err := clientv3.New(c.Config())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close() //nolint:errcheck // nothing was sent
	if c.numClients.Load() != 1 {
		t.Fatalf("grpc-go no longer calls DialOptionForTarget, or the target of clientv3 no longer ends in its first "+
			"endpoint: it is %q; update linkname.go or dialOptionsFor", client.ActiveConnection().Target())
	}
}
