package exercises

import (
	"strconv"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// Transfer between two keys: one client moves 30 from alice to bob, and another 20 from bob to carol, twice each. A
// client reads both accounts, runs your transaction, and starts over if it fails.
func TestTransfer(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	exploreTransfer(t, func(txn clientv3.Txn, from, to account, amount int) clientv3.Txn {
		return txn.Then(
			clientv3.OpPut(from.name, strconv.Itoa(from.balance-amount)),
			clientv3.OpPut(to.name, strconv.Itoa(to.balance+amount)),
		)
	})
}

// account is what a client has read of a key.
type account struct {
	name        string
	balance     int
	modRevision int64
}

func exploreTransfer(t *testing.T, transfer func(txn clientv3.Txn, from, to account, amount int) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "alice", "100", "bob", "50", "carol", "0", "other", "data")

		var rules rules
		program := func(from, to string, amount int) {
			client := cluster.Client()
			read := func(name string) account {
				k := get(t, client, name)
				return account{name, k.number(), k.ModRevision}
			}

			for attempt, moved := 0, 0; attempt < maxAttempts && moved < 2; attempt++ {
				a, b := read(from), read(to)
				r := commit(t, transfer(client.Txn(t.Context()), a, b, amount))
				if r.Succeeded {
					moved++
				}

				rules.after(r, func(c change) {
					isUnchanged := c.before[from].ModRevision == a.modRevision && c.before[to].ModRevision == b.modRevision
					switch {
					case r.Succeeded && (c.added(from) != -amount || c.added(to) != amount):
						t.Fatalf("moving %d has changed %s by %d and %s by %d", amount, from, c.added(from), to, c.added(to))
					case c.added("alice")+c.added("bob")+c.added("carol") != 0:
						t.Fatal("the total is no longer 150")
					case !r.Succeeded && (c.wrote("alice") || c.wrote("bob") || c.wrote("carol")):
						t.Fatal("a transaction has failed, but written an account")
					case !r.Succeeded && isUnchanged:
						t.Fatal("a transaction has failed, although neither account had changed since the read")
					}
				})
			}
		}
		concurrently(func() { program("alice", "bob", 30) }, func() { program("bob", "carol", 20) })
		rules.check(t, cluster, reliable)
	}, 0)
}
