package etcdtest_test

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
)

func ExampleRun() {
	var t *testing.T // the parameter of your test function

	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for range 30 {
			if _, err := client.Put(t.Context(), "k", "v"); err != nil {
				t.Logf("this put may or may not have taken effect: %v", err)
			}
			time.Sleep(time.Second) // virtual time
		}
	}, etcdtest.Seeds(20), etcdtest.Members(5))
}
