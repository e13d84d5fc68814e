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
// # Rebuilds
//
// The time spent recompiling a test with the modified sync package counts toward the go test timeout. To compile ahead
// of time, run the command below with your usual build flags, such as -race. Replace TestBook with any test or subtest
// that calls Run, and keep /none so that nothing runs:
//
//	go test -run TestBook/none -timeout=0 -castaway.rebuild
//
// In the rebuilt test, goroutines acquire a mutex in the order they asked for it. A deadlock between goroutines fails
// the test, and the report shows where each one is waiting. A background goroutine that waits for a mutex it already
// holds only causes a warning, because it might be using the mutex as a semaphore.
//
// A rebuild uses whatever source files are on disk at the time. It can't reproduce the build flags -overlay, -modfile,
// -toolexec, or the combination of -ldflags and -trimpath, so pass -castaway.rebuild=false if you use those. Tests are
// never rebuilt with etcdtest.New or -castaway.isolate=false.
//
// In any rebuilt test, calls to math/rand/v2 outside the test function return the same numbers in every process.
//
// # Subtests and goroutine leaks
//
// t.Run, t.Parallel, and t.Deadline work inside Run, but not inside Explore. A run has no deadline, except with
// -castaway.isolate=false, where t.Deadline returns the real one, which has passed in virtual time. A report names the
// subtests that failed. Eventually fails the whole run instead of a subtest, so name the case in the error you return.
//
// goleak works in TestMain or around Run and Explore, but not inside the test function, where the cluster is still
// running. If your test binary contains goleak, each run closes its clients after it ends, so stop the program's
// goroutines by then. Leaks are ignored in a run of Run in which a Process crashed. With New, add defer cluster.Close()
// after defer goleak.VerifyNone(t).
//
// # The steps in a report
//
// A report without a hazard lists the twelve steps closest to a fault or to the end, with the lines of your program
// taking turns. With -v, it lists up to 80, and the HTML report shows up to 500, outlining the hazard's steps. Under
// Run, it also links to the same run in the lab.
//
// The steps don't always correspond one-to-one to the calls in your code:
//   - When clientv3 retries a request by itself, each attempt is a separate step.
//   - Background lease renewals appear only when they fail and when they start succeeding again.
//   - Watches that start at the same instant can't be told apart, so their source lines are joined by or.
//   - A cluster from New shows source lines for at most 50 watches (fewer if the process has 100 or more goroutines),
//     because finding them is slow.
//   - If a panic or an exit can't be reproduced, the report contains only the first 100 steps and the next 50 faults
//     and errors.
//
// The steps are followed by the last 20 lines that your program printed or logged before the failure, or up to 200 in
// the HTML report. To see the whole log, or the log of a passing run, use -castaway.isolate=false.
//
// If a reported run called t.Attr, the test gets its attributes. With go test -artifacts, the files that it wrote to
// t.ArtifactDir() are kept too, and the report says where. The files of all other runs are deleted.
//
// # Side effects of importing etcdtest
//
// In the test binary, etcdtest makes these changes:
//   - It adds the -castaway.* flags.
//   - It replaces a private channel in clientv3 that would block virtual time.
//   - It registers two load balancers and a hook with gRPC. The hook only affects connections to simulated members,
//     where it replaces the dialer and TLS configuration, keeps your other dial options, and seeds gRPC's random
//     choices.
//
// Run and Explore also start copies of the test binary as single-threaded child processes.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/etcd-clients.md
package etcdtest
