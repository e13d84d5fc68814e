package etcdtest_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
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

	r, err := http.Post(cluster.Endpoint()+"/v3/kv/range", "application/json", strings.NewReader(`{"key": "aw=="}`))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	if body, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(body), `"value":"dg=="`) {
		t.Errorf("%s, %v", body, err)
	}
	if r, err := cluster.Client().Get(t.Context(), "k"); err != nil || r.Count != 1 {
		t.Errorf("a client within the process gets %v, %v", r, err)
	}
	cluster.Check()
}

// A client that has nothing but addresses reaches the cluster in virtual time, and behaves like the stock client.
func TestEndpointsInBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		first := strings.TrimPrefix(cluster.Endpoint(), "http://")
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{first}, AutoSyncInterval: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close() //nolint:errcheck // closing twice is part of the test
		time.Sleep(90 * time.Second)
		if got := client.Endpoints(); !slices.Equal(got, cluster.Endpoints()) {
			t.Errorf("the client has synced the endpoints %v, want %v", got, cluster.Endpoints())
		}
		if got := responders(t, client); len(got) != 3 {
			t.Errorf("the members %v respond, want all three in turn", got)
		}

		// Status makes a connection of its own, which belongs to the same client.
		cluster.Do("partition client c1 S2")
		for i, endpoint := range cluster.Endpoints() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := client.Status(ctx, endpoint); (err != nil) != (i == 1) {
				t.Errorf("the status of %s: %v", endpoint, err)
			}
			cancel()
		}
		if got := responders(t, client); len(got) != 2 || got[2] {
			t.Errorf("the members %v respond, want all but S2", got)
		}

		cluster.Do("heal")
		if got := responders(t, client); len(got) != 3 {
			t.Errorf("after heal, the members %v respond", got)
		}
		cluster.Check()
	})
}

// responders returns the IDs of the members that respond to some gets.
func responders(t *testing.T, client *clientv3.Client) map[uint64]bool {
	ids := map[uint64]bool{}
	for range 6 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		if r, err := client.Get(ctx, "k"); err == nil {
			ids[r.Header.MemberId] = true
		}
		cancel()
	}
	return ids
}

// After a long outage the stock client backs off for many seconds, unless the test ends the faults.
func TestBackoff(t *testing.T) {
	for _, endFaults := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cluster := etcdtest.New(t, etcdtest.Members(3))
			client := cluster.Client()
			responders(t, client)
			cluster.Do("crash S1 S2 S3")
			time.Sleep(5 * time.Minute)
			cluster.Do("restart")
			if endFaults {
				cluster.EndFaults()
			}

			restarted := time.Now()
			if _, err := client.Get(t.Context(), "k"); err != nil || endFaults != (time.Since(restarted) < 5*time.Second) {
				t.Errorf("EndFaults is %v: after %v: %v", endFaults, time.Since(restarted), err)
			}
		})
	}
}

// Faults that can't be applied are no failures.
func TestFaultsWithoutQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		client := cluster.Client()
		defer client.Close() //nolint:errcheck // closing twice is part of the test
		cluster.Do("disconnect c1")
		cluster.ExpireLease(1)
		for range 3 {
			if _, err := client.Put(t.Context(), "k", "v"); err != nil {
				t.Fatal(err)
			}
		}

		cluster.Do("crash S1 S2")
		cluster.Do("crash S1")
		cluster.Compact()
		cluster.EndFaults()
		cluster.Compact()
		cluster.Compact()
		if _, err := client.Get(t.Context(), "k", clientv3.WithRev(2)); !errors.Is(err, rpctypes.ErrCompacted) {
			t.Errorf("a read of an old revision: %v", err)
		}
		cluster.Check()
	})
}
