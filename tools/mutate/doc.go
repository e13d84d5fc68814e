// Mutate measures how many small mistakes the fuzzer and the tests notice, by mutation testing (DeMillo, Lipton and
// Sayward, "Hints on Test Data Selection", 1978). Run it in the root of the repository: make soak PART=mutants.
//
// A mutant is the code with one change, such as a flipped operator, a dropped statement or a dropped clone. It is
// killed if castaway fuzz reports a violation within a limit of CPU time, or else if a test of its top-level folder
// fails. A mutant that crashes, hangs or uses up memory is killed, too. The survivors show what nothing checks.
//
// A second campaign treats our Raft core as a foreign one: without the monitor, the audit, clones and the core's own
// assertions. Its score says how well the fuzzer tests code whose inside it does not know.
//
// Building the fuzzer takes longer than killing most mutants. So all mutants of a sample are compiled into one program
// (Untch, Offutt and Harrold, "Mutation Analysis Using Mutant Schemata", 1993). A build overlay puts a changed copy of
// a function's body in front of the original, and an environment variable selects which one runs:
//
//	func f() int {
//		if mutant.Is(7) {
//			return a - b
//		}
//		return a + b
//	}
//
// The tests first run without a mutant, which shows how long each package's tests take and which mutants they reach.
// For each mutant, only those that reach it run, the fastest first.
//
// gremlins and go-mutesting build once for each mutant, and neither drops clones.
//
// The sample consists of the mutants with the lowest hashes of the seed and the mutant's text. An edit elsewhere in the
// code therefore does not change it. Formatting, panics and the assertions in files named invariant.go are not
// mutated, and the mutants in equivalent.txt are skipped.
//
// # Results
//
// This command tests 100 mutants of raft, replica, and kv, with 15 s of CPU time each:
//
//	make soak PART=mutants ARGS="-seed 27010201 -limit 15s"
//
// The fuzzer kills 79 with all its checks and 55 in the second campaign, including 26 and 16 of the 33 mutants in raft.
// Together, the fuzzer and the tests kill 89, which is optimistic because tests were written for six mutants of this
// sample. The seed picks mutants from the current code, so a later version will get a partly different sample.
package main
