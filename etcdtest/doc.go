// Package etcdtest tests programs that use etcd against a simulated cluster with injected faults.
//
// The program uses the unmodified go.etcd.io/etcd/client/v3, and the members run in the same process, without ports.
// [Run] tries many seeds, each with different faults:
//
//	func TestCounter(t *testing.T) {
//		etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
//			client := cluster.Client() // or give cluster.Endpoints() to a library
//			… // your code
//		})
//	}
//
// In a bubble of testing/synctest, time is virtual: hours pass in seconds, and the same seed gives the same run. Run
// creates the bubble for you. With [New], you create it yourself:
//
//	synctest.Test(t, func(t *testing.T) {
//		cluster := etcdtest.New(t, etcdtest.Members(3))
//		cluster.Do("isolate leader")
//		… // your code
//		cluster.Check()
//	})
//
// [Explore] runs a short test under every order of its requests instead, with each fault at each place.
//
// Without a bubble, the same cluster runs in real time, and Endpoints serves programs in other processes.
//
// # A process for each seed
//
// Libraries keep global state, leak goroutines, panic and hang, and a bubble survives none of that. So Run starts the
// test binary again for each seed. The child process runs the test up to the same call of Run, runs its one seed, and
// appends what happens to a file. A goroutine outside the bubble watches the virtual clock. If the clock stops because
// of a mutex, the parent rebuilds the test with mutexes that let time pass, and starts over. If it stops for another
// reason, the parent repeats the seed in real time. After a failure, it repeats the seed with fewer faults.
//
// [The guide] begins with a first test and continues with common mistakes.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/etcd-clients.md
package etcdtest
