// Package crosscheck gets a second verdict on a history from [porcupine], to detect bugs in Castaway's own
// checkers.
//
// Those checkers are fast because they sort by revision, use the applied log, and prune their searches, but a mistake
// in any of those shortcuts could produce a wrong verdict. To stay independent, this package doesn't import kvcheck or
// guarantee and calls none of the searches in package linearize. The only checking logic it shares with them is the
// sequential specification, so it can't detect mistakes there. Porcupine receives the call and return times as they
// were recorded, and an operation with an unknown outcome never returns.
//
// [Run] checks a history of the store with a fixed budget and compares the result with the main checker's.
// [ForStore], [ForValues], and [ForModel] return a [Checker] for using porcupine alone.
//
// # The store as a porcupine model
//
// Because a lease can expire at any time and no operation shows when, the model is nondeterministic. Any leases may
// expire before each operation, and a state is the set of all stores that could result. For example, after a put of x
// with a lease, a read may or may not find x, and its response determines which stores remain.
//
// Since revisions never decrease, the model rejects a new revision while a response with an older one has yet to be
// linearized. It also doesn't let an expiry or a timed-out write take a revision that a response claims. Without these
// two rules, porcupine would try every permutation of the timed-out writes before each response. The rules ignore time
// and can only reject an order, so a mistake in them can't make a history pass.
//
// [porcupine]: https://github.com/anishathalye/porcupine
package crosscheck
