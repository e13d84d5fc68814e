package exercises

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// Catch an ABA change: an editor changes the key draft twice, and sets the key status to "ready" after each edit. If a
// publisher finds that status, it reads the draft, and your transaction copies the text to the key live. It must fail
// if, and only if, an edit has begun since the status was read.
func TestABA(t *testing.T) {
	skipUnsolved(t) // remove this line, and correct the transaction
	exploreABA(t, func(txn clientv3.Txn, status key, text string) clientv3.Txn {
		return txn.If(clientv3.Compare(clientv3.Value("status"), "=", status.text())).Then(clientv3.OpPut("live", text))
	})
}

func exploreABA(t *testing.T, publish func(txn clientv3.Txn, status key, text string) clientv3.Txn) {
	explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		reliable := cluster.ReliableClient()
		setUp(t, reliable, "draft", "first", "live", "old", "other", "data")
		setUp(t, reliable, "status", "ready")

		var rules rules
		publisher := func() {
			client := cluster.Client()
			for range maxAttempts {
				status := get(t, client, "status")
				if status.text() != "ready" {
					return
				}

				text := get(t, client, "draft").text()
				r := commit(t, publish(client.Txn(t.Context()), status, text))

				rules.after(r, func(c change) {
					switch isEdited := c.before["status"].ModRevision != status.ModRevision; {
					case r.Succeeded && isEdited:
						t.Fatal("the transaction has missed an edit")
					case !r.Succeeded && !isEdited:
						t.Fatal("the transaction has failed, although no edit had begun")
					case r.Succeeded && c.after["live"].text() != c.before["draft"].text():
						t.Fatalf("the draft is %q, but live is %q", c.before["draft"].Value, c.after["live"].Value)
					case c.wrote("status") || c.wrote("draft") || (!r.Succeeded && c.wrote("live")):
						t.Fatal("the transaction may only write live, and only if it succeeds")
					}
				})
				if r.Succeeded {
					return
				}
			}
		}

		// The first edit restores the version of the status, and the second keeps its create revision.
		editor := func() {
			client := cluster.Client()
			for _, op := range []clientv3.Op{
				clientv3.OpDelete("status"), clientv3.OpPut("draft", "second"), clientv3.OpPut("status", "ready"),
				clientv3.OpPut("status", "editing"), clientv3.OpPut("draft", "third"), clientv3.OpPut("status", "ready"),
			} {
				if _, err := client.Do(t.Context(), op); err != nil {
					t.Error(err)
				}
			}
		}
		concurrently(publisher, editor)
		rules.check(t, cluster, reliable)
	}, 0)
}
