package exercises

import (
	"strconv"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// Lose no update: two clients each add 1 to the key n, twice. A client reads n, runs your transaction, and starts over
// if it fails. v is the value that it has read, and r the mod revision.
func TestCounter(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	exploreCounter(t, func(txn clientv3.Txn, v int, r int64) clientv3.Txn {
		return txn.Then(clientv3.OpPut("n", strconv.Itoa(v+1)))
	})
}

func exploreCounter(t *testing.T, increment func(txn clientv3.Txn, v int, r int64) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "n", "97", "other", "data")
		setUp(t, reliable, "n", "98")

		var rules rules
		program := func() {
			client := cluster.Client()
			for attempt, added := 0, 0; attempt < maxAttempts && added < 2; attempt++ {
				n := get(t, client, "n")
				r := commit(t, increment(client.Txn(t.Context()), n.number(), n.ModRevision))
				if r.Succeeded {
					// This keeps revisions from moving in step with the counter's value and version.
					commit(t, client.Txn(t.Context()).Then(clientv3.OpPut("last", "")))
					added++
				}

				rules.after(r, func(c change) {
					switch {
					case r.Succeeded && c.added("n") != 1:
						t.Fatalf("a transaction has changed n from %q to %q", c.before["n"].Value, c.after["n"].Value)
					case !r.Succeeded && c.wrote("n"):
						t.Fatal("a transaction has failed, but written n")
					case !r.Succeeded && c.before["n"].ModRevision == n.ModRevision:
						t.Fatal("a transaction has failed, although n had not changed since the read")
					}
				})
			}
		}
		concurrently(program, program)
		rules.check(t, cluster, reliable)
	}, 0)
}
