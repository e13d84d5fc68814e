// Package lab adapts solutions of the labs of MIT's course 6.824, now 6.5840, to rafttest.
//
// Students' code imports its own copy of the course's packages, whose paths and types change from year to year, so
// rafttest can't import them. Instead, the adapters take the student's constructor, such as
//
//	func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft
//
// and build its arguments by reflection. Each ClientEnd gets a request channel that leads to the simulated network,
// the Persister is filled with what the previous incarnation saved, and messages on applyCh go to the state machine.
//
// [RaftAdapter] does this for the Raft lab, and [ServiceAdapter] for the key-value lab. Their constructors check the
// types first, so that an unknown signature gives an error that says what to change. The names of fields and methods
// in this package's string literals are those of the course: https://pdos.csail.mit.edu/6.824/.
package lab
