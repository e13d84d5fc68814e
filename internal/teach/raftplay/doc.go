// Package raftplay plays a lesson of the Raft track: it decides which moves the learner is offered, describes what each
// one leads to, paces its animation, and notices when the goals have become unreachable.
//
// A lesson is a scenario with goals, and is played in turns. A move is one action, such as "crash S1", or Wait. After
// it the cluster runs for a fixed simulated time, and then stands still until the next move. A run is therefore a
// function of its moves alone, however long the learner thinks about them, and a test can play what a person would see.
// Holding, delivering or dropping a message is a move too: it cuts the last turn short, and begins the next.
//
// All text about the run is derived from the simulation's events and states. For example, "isolate S1" may yield:
//
//	The network now separates S1 from S2 and S3.
//	S3 timed out and became a candidate in term 2.
//	S3 won term 2 with 2 of 3 votes, from S2 and S3.
//	S1 still acts as the leader of term 1, because it has not heard of term 2.
//
// After each move, a best-first search over the offered moves looks for a way to the remaining goals. It treats two
// states as equal if they differ only in timers and in the size of the gaps between high terms, which makes the search
// finite. If it runs out of states, the learner is at a dead end.
package raftplay
