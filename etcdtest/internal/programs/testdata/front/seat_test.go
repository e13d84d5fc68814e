// The site's front page shows this test and output.txt.
package front

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

func TestRetry(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client, put := cluster.Client(), clientv3.OpPut("seat", "Ann")
		free := clientv3.Compare(clientv3.CreateRevision("seat"), "=", 0)
		for {
			r, err := client.Txn(t.Context()).If(free).Then(put).Commit()
			if err != nil {
				continue // no response, so try again
			}
			if !r.Succeeded {
				t.Error("the seat is taken, but nobody else books seats")
			}
			return
		}
	})
}
