// Package rafttest tests your own Raft implementation under random faults, without any changes to its code. Tests run
// in virtual time: whenever every goroutine is waiting, the clock jumps ahead to the next timer, so timeouts take no
// real time.
//
// For the labs of MIT's course 6.5840 (formerly 6.824), this is the whole test:
//
//	func TestCastaway(t *testing.T) { rafttest.Run(t, rafttest.Labrpc(Make)) }
//
// For a Raft in the style of etcd's RawNode, use [Drive]. For any other Raft, write a [Start] function that connects
// one member to the simulated network, disk, and state machine provided by a [Node].
//
// [Run] simulates hundreds of runs, each with faults determined by a number called its seed, and fails at the first one
// that violates a property from the Raft paper. The output shows the events behind the violation, the corresponding
// lines in your code, and the few faults needed to cause it. It ends with the path of an HTML report and a command that
// reproduces the run. [The guide] explains how to read it.
//
// If one of your course's own tests fails occasionally, use [VirtualTime] to find a seed that reproduces the failure.
//
// # Reading messages
//
// The checker reads your requests and replies by reflection, looking for the fields in Figure 2 of the Raft paper. Your
// names can differ a little, such as PrevIndex for prevLogIndex. If the test reports that a field is missing or
// ambiguous, rename the field or convert the message with [Decode].
//
// The verdict depends only on what members send, apply, and return. Their variables are read only for the report.
//
// # Faults
//
// Most runs combine random crashes, partitions, and lost, late, or duplicated messages. Some follow a fixed sequence
// that random faults would rarely produce, such as Figure 8 of the paper. Each run measures your election timeout and
// scales its faults to match, so any timeout from 5 milliseconds to a few minutes will work.
//
// If a run breaks a rule of Figure 2 without violating safety, Run tries to provoke a violation by retrying it with
// more faults right after that point. These extra runs have seeds of 13 or more digits.
//
// A leader that retries a rejected request immediately could keep a run from ever ending. To prevent this, once a
// member has rejected the same request more than ten times in one election timeout, the network drops further replies
// to that request, even after all faults have ended.
//
// # Debugging
//
// You can use the debugger Delve. Virtual time stops at a breakpoint, so no election times out while you look around.
// Build the test and pass it the seed and faults from your own report:
//
//	go test -run Castaway . -castaway.debug=raft.test
//	dlv exec ./raft.test -- -test.run Castaway -castaway.seed=2000000000015 -castaway.faults=2,3,4
//
// # Design
//
// The code under test keeps its own goroutines, locks, and timers. It runs under [testing/synctest], where an event
// loop delivers one message at a time and then waits until all goroutines are blocked again. The runs take place in
// child processes so that a panic or a deadlock can be reported like any other failure.
//
// The child processes use a second build of the test, which differs from yours in these ways:
//   - Mutexes let virtual time advance while a goroutine waits for them. To expose races, the simulation can also pause
//     a goroutine just before it locks a mutex.
//   - Timers fire about a millisecond late, as real ones do.
//   - A loop that polls without waiting is made to sleep, and the test prints a warning. Such a loop would stop
//     virtual time, and the sleep makes runs much slower. If the cluster then makes no progress, the test gives no
//     verdict, because it can't tell whether your Raft or the inserted sleep is to blame.
//   - After a client has retried 200 times, some of its requests are delayed.
//
// The second build reads your source files when the test runs and ignores the -overlay flag. It changes only the main
// module, leaving code in the module cache or behind a replace directive alone. If a mutex in such code blocks virtual
// time while a goroutine is paused, the test stops pausing goroutines and tells you so.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/teach/your-raft.md
package rafttest
