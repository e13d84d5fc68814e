// Package kvcheck checks whether a history of requests to an etcd-like store is linearizable.
//
//	verdict := kvcheck.Check(history, linearize.Options{})
//	if verdict.Result != linearize.Linearizable {
//		fmt.Println(kvcheck.Explain(history, verdict, linearize.Options{}))
//	}
//
// The history must contain every operation of every client, starting from an empty store. Responses are compared
// with a sequential specification that shares no code with Castaway's store. [CheckValues] checks a history whose
// revisions are missing or are not etcd's.
//
// # Revision order
//
// A general checker has to search for the order of operations. However, every etcd response carries the store's
// revision, and every write increments it, so the responses reveal the order of writes. With that order known,
// checking takes O(n log n) time (Gibbons and Korach, "Testing Shared Memories", 1997).
//
// An operation that created revision r gets slot 2r, and one that returned r without changing a key gets slot
// 2r+1. Since any linearization must be sorted by slot, [Check] sorts the history and verifies that no two writes
// share a slot and that the order respects real time. It then replays the history on the specification, comparing
// every response.
//
//	operation    response                                  slot
//	put x 1      revision 2                                4
//	put x 2      timeout
//	put y 9      timeout
//	get x        revision 4: x=2, modified at revision 4   9
//
// # Filling gaps
//
// A gap is a revision that no acknowledged write accounts for, such as 3 and 4 above. It must come from a lease
// that ended, or from a write with an unknown outcome that was called before any later operation returned.
//
// If the caller supplies the applied log, it names the operation in each gap. The log is only a hint: the choice
// must still agree with the history, and if the replay fails, the log is ignored.
//
// Otherwise, a backtracking search fills the gaps, starting with evidence from all responses and watch events. A mod
// revision or create revision that falls in a gap identifies a required write. In the example, gap 4 must put x=2,
// which reserves the second put and leaves the third for gap 3. A key that disappeared, or a version that rose by more
// than the acknowledged puts explain, constrains a range of gaps. At each gap, the search tries the required write if
// there is one. If not, it tries the candidates that help satisfy an open constraint, and then all the others. Recent
// calls come first because most requests take effect soon after they are sent.
//
// A wrong choice might not show until many gaps later, and revising every choice in between would take exponential
// time. Instead, the search tracks the keys that the mismatch depends on and jumps back to the latest gap that can
// affect one of them (conflict-directed backjumping: Prosser, "Hybrid Algorithms for the Constraint Satisfaction
// Problem", 1993). If that still takes too many steps, porcupine gets a turn with the same budget.
//
// # Leases and compactions
//
// Compactions and most lease requests change the store without creating a revision, so their order within a slot
// is unknown. A small search per slot picks the valid order that uses the fewest timed-out grants and leaves the most
// leases alive. Because that choice is never revisited, a later mismatch that might depend on it doesn't prove a
// violation, so porcupine is asked to decide.
//
// # Explanations
//
// Most violations involve only two responses, such as a read and the write that it missed, and [Explain] looks for such
// a pair first. Otherwise it minimizes the history as described under "Minimal explanations" in package [linearize].
package kvcheck
