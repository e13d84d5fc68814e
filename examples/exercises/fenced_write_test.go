package exercises

import (
	"strconv"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// Fence off a late write: two clients take the key lock, read the key balance, add a deposit with your transaction, and
// unlock. One does this twice. A lease can expire at any point, or a request can time out.
func TestFencedWrite(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	exploreFencedWrite(t, func(txn clientv3.Txn, h holder, newBalance int) clientv3.Txn {
		return txn.If(clientv3.Compare(clientv3.Value("lock"), "=", h.name)).
			Then(clientv3.OpPut("balance", strconv.Itoa(newBalance)))
	})
}

// holder is a client that believes that it holds the lock. It has put its name into that key, with its lease, and
// token is the revision of that put.
type holder struct {
	name  string
	lease clientv3.LeaseID
	token int64
}

func exploreFencedWrite(t *testing.T, deposit func(txn clientv3.Txn, h holder, newBalance int) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "balance", "100", "other", "data")

		// Each turn has its own amount, so that the balance shows which turn has written it.
		var rules rules
		turns := map[string][]int{"A": {10, 200}, "B": {3000}}
		newProgram := func(name string) func() {
			client := cluster.Client()
			h := holder{name: name, lease: grant(t, client)}
			return func() {
				for _, amount := range turns[name] {
					if h.token = lock(t, client, h); h.token == 0 {
						return
					}

					newBalance := get(t, client, "balance").number() + amount
					r, err := deposit(client.Txn(t.Context()), h, newBalance).Commit()
					if err != nil && !isUnknown(err) {
						t.Fatal(err)
					}

					rules.addDeposit(t, h, newBalance, r)

					isHeld := clientv3.Compare(clientv3.CreateRevision("lock"), "=", h.token)
					_, _ = client.Txn(t.Context()).If(isHeld).Then(clientv3.OpDelete("lock")).Commit() // or the lease frees it
				}
			}
		}
		concurrently(newProgram("A"), newProgram("B"))
		rules.check(t, cluster, reliable)
	}, 1)
}

// lock returns the token, or 0 if the lock is taken, the lease has expired or the request times out.
func lock(t *testing.T, client *clientv3.Client, h holder) int64 {
	r, err := client.Txn(t.Context()).If(clientv3.Compare(clientv3.CreateRevision("lock"), "=", 0)).
		Then(clientv3.OpPut("lock", h.name, clientv3.WithLease(h.lease))).Commit()
	if err != nil || !r.Succeeded {
		return 0
	}
	return r.Header.Revision
}

// addDeposit adds the checks of a deposit. response is nil if it has timed out.
func (r *rules) addDeposit(t *testing.T, h holder, newBalance int, response *clientv3.TxnResponse) {
	isHolder := func(c change) bool { return c.before["lock"].CreateRevision == h.token }
	r.always(func(c change) {
		switch balance := c.after["balance"]; {
		case balance.Version == 0 || balance.Lease != 0:
			t.Fatal("the balance is gone, or will be with a lease")
		case c.wrote("balance") && balance.number() == newBalance && !isHolder(c):
			t.Fatalf("%s has written the balance with the stale token %d", h.name, h.token)
		}
	})
	if response == nil {
		return
	}

	r.after(response, func(c change) {
		switch {
		case isHolder(c) && (!response.Succeeded || c.after["balance"].number() != newBalance):
			t.Fatalf("%s held the lock, but its deposit has failed or left the wrong balance", h.name)
		case !isHolder(c) && (response.Succeeded || c.wrote("balance")):
			t.Fatalf("%s had lost the lock, but its deposit has not failed", h.name)
		case c.wrote("lock"):
			t.Fatalf("the deposit of %s has changed the lock", h.name)
		}
	})
}
