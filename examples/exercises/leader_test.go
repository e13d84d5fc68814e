package exercises

import (
	"errors"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// Elect a leader: a campaign puts the client's name into the key leader if that is free, and otherwise reads who has
// won. The loser tries once more, and the winner resigns. A lease can expire at any point, and its key must go with it.
func TestLeader(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transactions
	campaign := func(txn clientv3.Txn, me string, lease clientv3.LeaseID) clientv3.Txn {
		return txn.Then(clientv3.OpPut("leader", me))
	}
	resign := func(txn clientv3.Txn, me string, lease clientv3.LeaseID) clientv3.Txn {
		return txn.Then(clientv3.OpDelete("leader"))
	}
	exploreLeader(t, campaign, resign)
}

func exploreLeader(t *testing.T, campaign, resign func(txn clientv3.Txn, me string, lease clientv3.LeaseID) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "other", "data")

		var rules rules
		newProgram := func(me string) func() {
			client := cluster.Client()
			lease := grant(t, client)
			hasWon := func() bool {
				r, err := campaign(client.Txn(t.Context()), me, lease).Commit()
				if errors.Is(err, rpctypes.ErrLeaseNotFound) {
					return false
				} else if err != nil {
					t.Fatal(err)
				}
				rules.after(r, func(c change) { checkCampaign(t, me, lease, r, c) })
				return r.Succeeded
			}

			return func() {
				if hasWon() || hasWon() { //nolint:staticcheck // the second attempt
					r := commit(t, resign(client.Txn(t.Context()), me, lease))
					rules.after(r, func(c change) { checkResignation(t, me, c) })
				}
			}
		}
		concurrently(newProgram("A"), newProgram("B"))
		rules.check(t, cluster, reliable)
	}, 2, faults.LostRequest, faults.LostResponse, faults.LateWrite)
}

// grant returns a new lease. clientv3 repeats the request if it times out.
func grant(t *testing.T, client *clientv3.Client) clientv3.LeaseID {
	r, err := client.Grant(t.Context(), 10)
	if err != nil {
		t.Fatal(err)
	}
	return r.ID
}

func checkCampaign(t *testing.T, me string, lease clientv3.LeaseID, r *clientv3.TxnResponse, c change) {
	before, after := c.before["leader"], c.after["leader"]
	hasReadWinner := slices.ContainsFunc(r.Responses, func(op *pb.ResponseOp) bool {
		return newStore(op.GetResponseRange().GetKvs())["leader"].text() == before.text()
	})

	switch isFree := before.Version == 0; {
	case r.Succeeded && !isFree:
		t.Fatalf("%s has won, although %s had the key", me, before.Value)
	case !r.Succeeded && isFree:
		t.Fatalf("%s has lost, although the key was free", me)
	case r.Succeeded && after.text() != me:
		t.Fatalf("%s has won, but the key has the value %q", me, after.Value)
	case r.Succeeded && after.Lease != int64(lease):
		t.Fatalf("the key would outlive the lease of %s", me)
	case !r.Succeeded && c.wrote("leader"):
		t.Fatalf("%s has lost, but changed the key", me)
	case !r.Succeeded && !hasReadWinner:
		t.Fatalf("%s has lost, and does not know to whom", me)
	}
}

func checkResignation(t *testing.T, me string, c change) {
	switch owner := c.before["leader"].text(); {
	case owner != me && owner != "" && c.wrote("leader"):
		t.Fatalf("%s has deleted or overwritten the key of %s", me, owner)
	case (owner == me || owner == "") && c.after["leader"].Version > 0:
		t.Fatalf("%s has resigned, but left a key behind", me)
	}
}
