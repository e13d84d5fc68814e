package etcdtest_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/etcdtest"
)

// A program that retries its writes doesn't lose any of them under faults.
func ExampleRun() {
	t := exampleT // in your code, t is the parameter of the test function

	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for written := 0; written < 10; {
			if _, err := client.Put(t.Context(), fmt.Sprint("job/", written), "queued"); err == nil {
				written++
			}
			time.Sleep(time.Second) // in virtual time
		}

		r, err := cluster.ReliableClient().Get(t.Context(), "job/", clientv3.WithPrefix())
		if err != nil {
			t.Fatal(err)
		}
		if r.Count != 10 {
			t.Errorf("found %d jobs, want 10", r.Count)
		}
	}, etcdtest.Seeds(2)) // the default is 100
}

// Two clients try to book the same seat. There is no schedule in which both succeed.
func ExampleExplore() {
	t := exampleT // in your code, t is the parameter of the test function

	etcdtest.Explore(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		booked := make(chan bool)
		for _, guest := range []string{"ann", "bob"} {
			client := cluster.Client()
			go func() {
				r, err := client.Txn(t.Context()).
					If(clientv3.Compare(clientv3.CreateRevision("seat"), "=", 0)).
					Then(clientv3.OpPut("seat", guest)).
					Commit()
				booked <- err == nil && r.Succeeded
			}()
		}

		if first, second := <-booked, <-booked; first && second {
			t.Error("the seat was booked twice")
		}
	}, etcdtest.MaxDelay(0)) // for a shorter search
}

// This test injects a specific fault: a put takes effect even though its client receives an error.
func ExampleNew() {
	t := exampleT // in your code, t is the parameter of the test function

	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		cluster.Do("when op-arrived of put drop response")
		if _, err := cluster.Client().Put(t.Context(), "job", "done"); err == nil {
			t.Error("the put succeeded without a response")
		}

		r, err := cluster.ReliableClient().Get(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		if r.Count != 1 {
			t.Error("the put did not take effect")
		}
		cluster.Check()
	})
}
