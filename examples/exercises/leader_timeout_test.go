package exercises

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// Win without knowing it: a client retries a campaign that times out, and runs your transaction if the campaign
// fails. The client concedes if your transaction succeeds, and otherwise leads after all.
func TestLeaderTimeout(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	exploreLeaderTimeout(t, func(txn clientv3.Txn, me string, lease clientv3.LeaseID) clientv3.Txn {
		return txn.If()
	})
}

func exploreLeaderTimeout(t *testing.T, concede func(txn clientv3.Txn, me string, lease clientv3.LeaseID) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "other", "data")

		var rules rules
		newProgram := func(me string) func() {
			client := cluster.Client()
			lease := grant(t, reliable)
			return func() {
				campaign := commitUntilKnown(t, func() clientv3.Txn {
					return client.Txn(t.Context()).
						If(clientv3.Compare(clientv3.CreateRevision("leader"), "=", 0)).
						Then(clientv3.OpPut("leader", me, clientv3.WithLease(lease)))
				})
				if !campaign.Succeeded {
					r := commitUntilKnown(t, func() clientv3.Txn { return concede(client.Txn(t.Context()), me, lease) })
					rules.after(r, func(c change) { checkConcession(t, me, r.Succeeded, c) })
				}
			}
		}
		concurrently(newProgram("A"), newProgram("B"))
		rules.check(t, cluster, reliable)
	}, 1, faults.LeaseOutage)
}

// commitUntilKnown commits new transactions until one of them receives a response.
func commitUntilKnown(t *testing.T, newTxn func() clientv3.Txn) *clientv3.TxnResponse {
	for {
		r, err := newTxn().Commit()
		if err == nil {
			return r
		} else if !isUnknown(err) {
			t.Fatal(err)
		}
	}
}

func checkConcession(t *testing.T, me string, hasConceded bool, c change) {
	before, after := c.before["leader"], c.after["leader"]
	switch {
	case hasConceded && before.text() == me:
		t.Fatalf("%s conceded to itself, so nobody leads", me)
	case !hasConceded && before.text() != me:
		t.Fatalf("%s leads, although %s won", me, before.Value)
	case after.text() != before.text() || after.Lease != before.Lease:
		t.Fatalf("%s changed the winner's key", me)
	}
}
