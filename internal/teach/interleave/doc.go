// Package interleave runs small client programs against the real store, in any order of their requests.
//
// The store is linearizable, so each request takes effect at one instant, and everything that a cluster can do to its
// clients amounts to a choice of order. A [Task] gives the initial keys, the programs, the faults and the rules:
//
//	setup put n 41
//	client A
//	client B
//	program A B
//	  1 v, r = get n
//	  2 if mod(n) = r
//	    then put n v+1
//	  3 FAILURE: go to 1
//	rule No update is lost.
//	  never finished and value(n) != 43
//	    say Both clients added 1, but n is {value(n)}.
//
// docs/teach/exercises.md describes the language.
//
// A [State] is the store together with each client's place in its program. A [Move] is one thing that can happen next:
// a client's next request is served, or times out, or a delayed request arrives, or a lease expires. A schedule is a
// sequence of moves from the start until none is left. A lesson lets the learner choose one schedule with
// [State.Moves] and [State.Apply]. An exercise leaves transactions blank, which [Task.Fill] takes from an [Answer], and
// a [Search] then checks all schedules.
//
// # Counting schedules
//
// The number of schedules grows exponentially, but most of them pass through the same states: two reads give the same
// state in either order. The search therefore proceeds breadth first, and merges equal states of the same depth. The
// result is a directed acyclic graph whose paths are exactly the schedules. Rules see only a step and the states before
// and after it, so a violation belongs to an edge. One backward pass counts the paths from each node, and those without
// a violation. The counts are exact, the first violation found is a shortest one, and the n-th schedule can be found
// without listing the others. States are compared in full, not by a hash.
//
// The package is deterministic, and has no clock, goroutines or I/O. A task and its states must be used by one
// goroutine at a time.
package interleave
