package etcdtest_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestEndpoints(t *testing.T) {
	cluster := etcdtest.New(t, etcdtest.Members(3))
	client, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	if _, err := client.Put(t.Context(), "k", "v"); err != nil {
		t.Fatal(err)
	}
	r, err := http.Post(cluster.Endpoint()+"/v3/kv/range", "application/json", strings.NewReader(`{"key": "aw=="}`)) //nolint:noctx // it ends with the cluster
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	if body, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(body), `"value":"dg=="`) {
		t.Errorf("%s, %v", body, err)
	}
	cluster.Check()
}

// fatalRecorder records the message of Fatal instead of failing the test.
type fatalRecorder struct {
	testing.TB
	text string
}

func (f *fatalRecorder) Fatal(text ...any) {
	f.text = text[0].(string)
	f.SkipNow()
}

func TestEndpointsInBubble(t *testing.T) {
	f := &fatalRecorder{}
	t.Run("bubble", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f.TB = t
			etcdtest.New(f).Endpoint()
		})
	})
	if !strings.Contains(f.text, "need real time") {
		t.Errorf("it fails with %q", f.text)
	}
}
