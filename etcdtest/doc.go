// Package etcdtest gives Go tests a simulated etcd cluster. Your code keeps its usual client,
// go.etcd.io/etcd/client/v3, and there's no server to start:
//
//	client := etcdtest.New(t).Client() // an empty etcd that stops when the test ends
//
// [New] starts in milliseconds, so each test can have its own cluster. If your code creates its own client, give it
// [Cluster.Endpoints].
//
// # Testing with faults
//
// To find out whether your code survives leader crashes, lost responses, and expired leases, write a test with [Run].
// It calls your function many times, first aiming a fault at each request and then performing 100 random runs. A number
// called the seed determines all the faults and delays in a random run.
//
//	func TestCounter(t *testing.T) {
//		etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
//			client := cluster.Client() // or give cluster.Endpoints() to a library
//			// Run your code with client and check its results.
//		})
//	}
//
// For a short test, [Explore] tries every order of the requests, with each fault at each point. You can also inject
// specific faults into a cluster from New by calling [Cluster.Do].
//
// [The guide] covers the setup, your first tests, and how to read a failure.
//
// # Virtual time
//
// Run and Explore use the fake clock from [testing/synctest], which jumps ahead whenever all goroutines are waiting. In
// this virtual time, sleeps, timeouts, and leases take no real time. To use it with New, call synctest yourself:
//
//	synctest.Test(t, func(t *testing.T) {
//		cluster := etcdtest.New(t, etcdtest.Members(3))
//		cluster.Do("isolate leader")
//		// Run your code.
//		cluster.Check()
//	})
//
// Outside synctest.Test, the cluster runs in real time, and other processes can connect to [Cluster.Endpoints].
//
// The virtual clock can't advance while a goroutine is waiting for a mutex or for real I/O. If a mutex stops the clock,
// Run rebuilds the test with mutexes that let time pass and then starts over. If anything else stops it, the test
// fails unless it passes AimedRuns(0). Its random runs then use real time, up to a total set by -castaway.realtime.
//
// # One process per run
//
// Run starts a new copy of the test binary for each run, so that global state, leaked goroutines, panics, and hangs
// can't affect other runs. Each of these child processes also executes TestMain and the code around the call to Run,
// and the test fails if that code fails in any of them.
//
// As a result, runs don't share variables. To check a total over all random runs, pass -castaway.isolate=false, which
// keeps them in one process.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/etcd-clients.md
package etcdtest
