// Package rafttest tests your own implementation of Raft, unmodified, in virtual time and with random faults.
//
// For the labs of MIT's course 6.824 or 6.5840, this is the whole test:
//
//	func TestCastaway(t *testing.T) { rafttest.Run(t, rafttest.Labrpc(Make)) }
//
// Any other Raft needs a function that starts a member and returns a [Raft]. The member's [Node] provides its
// network, its disk and its state machine.
//
// [Run] simulates hundreds of runs, each with different faults. The first one that violates a property of the Raft
// paper fails the test. The output quotes the events that contradict it, with their lines in your code, and the few
// faults that matter. It links to an HTML report, and ends with the command that repeats the run. The guide is at
// https://github.com/castaway-kv/castaway/blob/main/docs/teach/your-raft.md.
//
// [VirtualTime] runs the course's own tests with many seeds instead, and repeats the one that fails.
//
// # Reading messages
//
// Requests and replies need the fields of Figure 2. Their names may differ a little, such as PrevIndex for
// prevLogIndex. If a field is missing, or two could be meant, the test says so, and [Decode] can convert the message.
// A verdict rests only on what members send, apply and return. Their variables are read for the report.
//
// # Faults
//
// Most runs combine random crashes, partitions, and lost, late or duplicated messages. Some follow a sequence that
// chance would rarely produce, such as Figure 8 of the paper. Their durations are multiples of the election timeout,
// which each run measures: anything from 5 milliseconds to a few minutes works. A run that deviates from Figure 2 is
// repeated with more faults right after the deviation. These follow-ups have seeds of 13 digits or more.
//
// If a member rejects the same request more than ten times in one election timeout, the network drops the further
// replies, even after all faults have ended. A leader that retries at once would otherwise never let the run end.
//
// # Design
//
// The code under test has its own goroutines, locks and timers. It runs in a bubble of testing/synctest, where an
// event loop delivers one message at a time and waits until all goroutines are blocked again. A checker reads the
// messages by reflection and compares them with Figure 2 of the paper. Seeds run in child processes, so that a panic
// or a deadlock becomes a finding like any other.
//
// The child processes run a second build of the test, in which an overlay substitutes the mutexes and timers of the
// main module. The mutexes let virtual time advance while a goroutine waits, and let the simulation pause a goroutine
// before it locks. The timers fire about a millisecond late, as real ones do. A loop that polls without
// waiting is made to sleep, with a warning. Some requests of a client that has retried 200 times are delayed.
//
// That build reads the files as they are at that moment, and ignores the flag -overlay. Mutexes in the module cache or
// behind a replace directive remain. If one of them stalls a pause, the test continues without pauses, and says so.
package rafttest
