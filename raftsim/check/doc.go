// Package check decides whether a simulated run was correct from its clients' point of view.
//
// A [raftsim.World] checks Raft's safety properties itself, but those don't cover everything that clients see. For
// example, an isolated leader can serve a stale read without violating any property of Raft's log. [Run] therefore
// reads the world's record of what clients observed and combines four results into one [Verdict]:
//
//   - the cluster property that the world found violated, if any;
//   - linearizability of the requests to the store (Herlihy and Wing, 1990), which is what catches that stale read;
//   - linearizability of the requests to a custom state machine, checked by replaying its log;
//   - the other client guarantees, such as complete watches, and the invariants of locks, leases, and workloads.
//
// A check that exhausts its budget is undecided, which never counts as a pass.
//
// A verdict alone doesn't tell you whether the run tested what it was meant to. [Gather] adds the remaining [Facts],
// such as skipped faults, and [Judge] turns them into a [List] of checks, each of which held, failed, or wasn't made.
// Every tool derives its result from that list, and a [Tally] combines the lists of many runs.
//
// Because Run processes the whole history, it's too slow to call after every event. [Incremental] instead compares each
// response once with the state at its position in the applied log. A mismatch is only a suspected violation, which
// [RunUntil] can confirm. Both identify a point in the run by its logical time, a counter that orders all calls,
// returns, and watch events.
//
// For a second opinion, [CrossCheckAll] passes the history to porcupine, and [WriteHistory] exports it.
package check
