package exercises

import (
	"slices"
	"strconv"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// Pay exactly once: two clients each pay one order from the key balance. A client stops once its receipt, a key, exists.
// Until then it reads the balance and runs your transaction, which can time out once. v is the balance that it has
// read, and r the mod revision.
func TestPayOnce(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	explorePayOnce(t, func(txn clientv3.Txn, receipt string, price, v int, r int64) clientv3.Txn {
		return txn.If(clientv3.Compare(clientv3.ModRevision("balance"), "=", r)).
			Then(clientv3.OpPut("balance", strconv.Itoa(v-price)), clientv3.OpPut(receipt, "yes"))
	})
}

func explorePayOnce(t *testing.T, pay func(txn clientv3.Txn, receipt string, price, v int, r int64) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "balance", "100", "other", "data")

		var rules rules
		program := func(receipt string, price int) {
			client := cluster.Client()
			for attempt := 0; attempt < maxAttempts && get(t, client, receipt).Version == 0; attempt++ {
				balance := get(t, client, "balance")
				r, err := pay(client.Txn(t.Context()), receipt, price, balance.number(), balance.ModRevision).Commit()
				if isUnknown(err) {
					continue
				} else if err != nil {
					t.Fatal(err)
				}

				rules.after(r, func(c change) {
					isUnchanged := c.before["balance"].ModRevision == balance.ModRevision
					switch {
					case r.Succeeded && c.added("balance") != -price:
						t.Fatalf("a payment of %d has changed the balance by %d", price, c.added("balance"))
					case !r.Succeeded && c.wrote("balance"):
						t.Fatal("a transaction has failed, but written the balance")
					case !r.Succeeded && isUnchanged && c.before[receipt].Version == 0:
						t.Fatal("a transaction has failed, although the order was open and the balance unchanged")
					}
				})
				if r.Succeeded {
					return
				}
			}
		}

		concurrently(func() { program("receipt/A", 30) }, func() { program("receipt/B", 20) })

		var charges []int
		rules.always(func(c change) {
			if c.wrote("balance") {
				charges = append(charges, -c.added("balance"))
			}
		})
		rules.check(t, cluster, reliable)
		if !slices.Equal(slices.Sorted(slices.Values(charges)), []int{20, 30}) {
			t.Errorf("the orders cost 30 and 20, but the balance was charged %v", charges)
		}
	}, 1)
}
