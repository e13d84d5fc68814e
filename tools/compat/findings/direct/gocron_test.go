package direct

import (
	"testing"
	"time"

	elector "github.com/go-co-op/gocron-etcd-elector"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// After one error from Campaign, Start keeps running but doesn't campaign again.
func TestGocron(t *testing.T) {
	proxy := startProxy(t, startEtcd(t))
	candidate := must(elector.NewElectorWithClient(t.Context(), connect(t, proxy.address), elector.WithTTL(ttlSeconds)))

	// The first campaign request carries the candidate's ID.
	proxy.requests.loseNext(candidate.GetID())
	stopped := make(chan error, 1)
	go func() { stopped <- candidate.Start("my-election") }()

	select {
	case err := <-stopped:
		t.Logf("Start returned %v, so the caller can try again", err)
	case <-time.After(3 * ttl):
		if candidate.IsLeader(t.Context()) != nil {
			t.Error("the only candidate never becomes the leader")
		}
	}
}

// A candidate that campaigns again survives the same fault.
func TestCampaignControl(t *testing.T) {
	proxy := startProxy(t, startEtcd(t))
	election := concurrency.NewElection(newSession(connect(t, proxy.address)), "my-election")

	proxy.requests.loseNext("my-id")
	if election.Campaign(t.Context(), "my-id") == nil {
		t.Fatal("the request wasn't lost")
	}

	if err := election.Campaign(within(t, 3*ttl), "my-id"); err != nil {
		t.Errorf("the only candidate never becomes the leader: %v", err)
	}
}
