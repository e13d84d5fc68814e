package simserver

import (
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/metadata"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/api"
)

// The summary counts a lost session and an unknown outcome only if there is one, and the steps explain both.
func TestSummaryAndSteps(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		do := func(request kv.Request) error {
			_, err := c.Member(1).Do(c.clientContext(), request)
			return err
		}

		for id := range kv.LeaseID(3) {
			must(t, do(kv.LeaseGrantRequest{ID: id + 1, TTL: 5}))
		}
		must(t, do(kv.LeaseKeepAliveRequest{ID: 1}))
		must(t, do(kv.LeaseKeepAliveRequest{ID: 2}))
		must(t, do(kv.LeaseRevokeRequest{ID: 2}))
		if do(kv.LeaseRevokeRequest{ID: 2}) == nil {
			t.Error("a lease was revoked twice")
		}

		must(t, c.Exec("pass-revisions"))
		if got, want := c.Summary(), (Summary{Requests: 7, Leases: 2}); got != want {
			t.Errorf("without faults: %v, want %v", got, want)
		}

		must(t, c.Exec("when op-invoked of write drop response"))
		must(t, do(kv.TxnRequest{Success: []kv.Request{kv.RangeRequest{Key: "k"}}}))
		if c.put(1, "k") == nil {
			t.Error("the response to the first write was not dropped")
		}

		time.Sleep(time.Minute) // lease 3 expires too, but nobody has kept it alive
		for range 100 {
			must(t, c.put(1, "last"))
		}
		if got, want := c.Summary(), (Summary{Requests: 109, Leases: 2, SessionsLost: 1, UnknownOutcomes: 1}); got != want {
			t.Errorf("with faults: %v, want %v", got, want)
		}

		text := c.Recorder().Steps().String()
		for _, want := range []string{
			"the response to c1 is dropped", "lease c1 expires, last renewal", "lease c1#3 expires, no renewal",
			"but it was executed", "put last v → OK [revision 104]",
		} {
			if !strings.Contains(text, want) || strings.Count(text, "\n") > 20 {
				t.Errorf("want a few steps with %q:\n%s", want, text)
			}
		}
	})
}

// The members record the watches and the refusals of a client in another process.
func TestStepsOfOtherProcesses(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.Member(2).Watch(c.clientContext()).Create(watch.CreateRequest{Key: "k", Start: 1})
		must(t, c.put(1, "k"))
		time.Sleep(time.Second)
		must(t, c.Exec("isolate S2"))
		time.Sleep(10 * time.Second)

		ctx := metadata.NewIncomingContext(t.Context(), metadata.Pairs(api.ClientKey, "c1", "hasleader", "true"))
		_ = c.Member(2).Intercept(ctx, api.Call{Method: "Range", Request: &pb.RangeRequest{Key: []byte("k")}}, nil)

		text := c.Recorder().Steps().String()
		for _, want := range []string{
			"c1 via S2: watch k --rev=1 → k = v at revision 2", "c1 via S2: get k → error: no leader", "still open",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("want %q in:\n%s", want, text)
			}
		}
	})
}

func TestInvalidCommands(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		must(t, c.Join("c1"))
		for command, want := range map[string]string{
			"partition client":       "expected a client",
			"partition client c2":    `no client "c2"`,
			"partition client c1 S4": `no member "S4": the cluster has only S1 S2 S3`,
			"crash S9":               "S9",
			"compact now":            "compact",
		} {
			if err := c.Exec(command); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want an error with %s", command, err, want)
			}
		}
	})
}
