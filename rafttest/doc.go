// Package rafttest tests somebody's own Raft, unmodified, in virtual time and with random faults.
//
// For the labs of MIT's course 6.824 or 6.5840, this is the whole test:
//
//	func TestCastaway(t *testing.T) { rafttest.Run(t, rafttest.Labrpc(Make)) }
//
// Any other Raft needs a function that starts a member and returns a [Raft]; its [Node] is the way to the others, to a disk, and to a
// state machine.
//
// Run makes hundreds of runs, each with other faults. The first one that breaks a property of the paper fails the test: with the likely
// mistake, the few faults that matter, a page with pictures, and a command that repeats it. docs/teach/your-raft.md explains all of that.
package rafttest
