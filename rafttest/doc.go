// Package rafttest tests your own implementation of Raft under random faults, without changes to its code. The test
// runs in virtual time: a simulated clock jumps ahead whenever all goroutines are waiting, so timeouts cost no real
// time.
//
// For the labs of MIT's course 6.824 or 6.5840, this is the whole test:
//
//	func TestCastaway(t *testing.T) { rafttest.Run(t, rafttest.Labrpc(Make)) }
//
// For a Raft in the style of etcd's RawNode, use [Drive]. For any other Raft, write a [Start] function, which connects
// one member to the simulated network, disk and state machine of a [Node].
//
// [Run] simulates hundreds of runs. Each run has a seed, a number that determines its faults. The test fails at the
// first run that violates a property of the Raft paper. The output shows the events that violate the property, their
// lines in your code, and the few faults that cause the failure. It ends with the path of an HTML report, and the
// command that repeats the run. [The guide] explains how to read the output.
//
// If one of your course's own tests fails now and then, use [VirtualTime] to find a seed that repeats the failure.
//
// # Reading messages
//
// The checker reads your requests and replies by reflection, and looks for the fields in Figure 2 of the Raft paper.
// The names may differ a little, such as PrevIndex for prevLogIndex. The test tells you if a field is missing or
// ambiguous. In that case, rename the field, or convert the message with [Decode].
//
// The verdict depends only on what members send, apply and return. Their variables are read only for the report.
//
// # Faults
//
// Most runs combine random crashes, partitions, and lost, late or duplicated messages. Some runs follow a fixed
// sequence that random faults would rarely produce, such as Figure 8 of the paper. Each run measures your election
// timeout and scales its faults to match, so any timeout from 5 milliseconds to a few minutes works.
//
// If a run breaks a rule of Figure 2 without violating safety, Run tries to provoke a violation: it repeats the run
// with more faults right after that point. These extra runs have seeds of 13 digits or more.
//
// If a member rejects the same request more than ten times in one election timeout, the network drops further replies
// to that request, even after all faults have ended. Otherwise, a leader that retries at once would never let the run
// end.
//
// # Design
//
// The code under test has its own goroutines, locks and timers. It runs under [testing/synctest], where an event loop
// delivers one message at a time and waits until all goroutines are blocked again. Seeds run in child processes, so
// that a panic or a deadlock can be reported like any other failure.
//
// The child processes run a second build of the test, which differs from yours in these ways:
//   - Mutexes let virtual time advance while a goroutine waits for them. The simulation can also pause a goroutine just
//     before it locks a mutex, to expose races.
//   - Timers fire about a millisecond late, as real ones do.
//   - A loop that polls without waiting is made to sleep, and the test prints a warning.
//   - After a client has retried 200 times, some of its requests are delayed.
//
// The second build reads your source files when the test runs, and ignores the flag -overlay. It changes only the main
// module, and no code in the module cache or behind a replace directive. If a mutex in such code stops virtual time
// while a goroutine is paused, the test stops pausing goroutines, and says so.
//
// [The guide]: https://github.com/castaway-kv/castaway/blob/main/docs/teach/your-raft.md
package rafttest
