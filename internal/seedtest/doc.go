// Package seedtest is the seed runner behind simtest.Run, etcdtest.Run and rafttest.Run.
//
// All three test a subject with many seeds, each of which determines one run, and must make a failure easy to repeat.
// A test binary may import more than one of them, and a flag can be defined only once, so the flags live here:
//
//	-castaway.seeds=N      test the seeds 0 to N-1
//	-castaway.seed=N       test only seed N
//	-castaway.faults=2,5   with -castaway.seed: inject only these faults (etcdtest and rafttest)
//	-castaway.members=N    use clusters of N members (etcdtest and rafttest)
//	-castaway.report=FILE  write the report of the first failure to FILE
//
// Flags take precedence over the options in the test's code.
//
// A [Queue] hands out seeds in ascending order to parallel workers. After a failure, the caller can cancel all higher
// seeds. The lower ones still finish, so the lowest failing seed does not depend on the number of workers:
//
//	queue := seedtest.NewQueue(t, 100)
//	queue.RunSubtests(t, func(sub *testing.T, seed uint64) {
//		if err := simulate(seed); err != nil {
//			queue.StopAt(seed)
//			sub.Errorf("%v\nTo repeat it: %s", err, seedtest.Command(t.Name(), seedtest.SeedFlag(seed)))
//		}
//	})
//
// [Reexec] runs one test in a child process. That isolates code that may crash or hang, and lets a shrinker try a
// failing test many times without reporting each failure.
//
// The package imports only the standard library.
package seedtest
