// Package guarantee checks what an etcd-like store guarantees in addition to linearizability: serializable reads,
// reads at explicit revisions, watches, compaction, durability, and definite errors. The guarantees follow etcd's
// "KV API guarantees".
//
// Most of them can't be checked from a history alone: a stale read is allowed, but only if the store really once
// held that data. So a [Record] also contains the log that the members applied. [Check] replays that log on the
// sequential specification, which yields the contents and events of every revision, and compares what clients saw
// with them. A guarantee whose input is missing is reported as not checked, never as holding.
//
// # Incremental checking
//
// Checking the whole history after every step of a long run would take quadratic time. [Incremental] instead
// checks each response once, when it arrives, and covers linearizability too. It needs no search, because the log
// proposes the linearization, and only has to be verified.
//
// Log entry k has position 2k, and a read between entries k and k+1 has position 2k+1. When an operation is
// called, it notes the highest position of any response so far. When it returns, its own position must be at least
// that high, and the specification at that position must give the same response:
//
//	entry 1 applied: put x 1     position 2
//	entry 2 applied: put x 2     position 4
//	A calls get x
//	put x 2 returns              the highest position is now 4
//	B calls get x
//	A gets 1                     position 3: valid, because A was called before the put returned
//	B gets 1                     position 3 is below 4: a stale read
//
// To visit an earlier position, the checker undoes the latest entries and then reapplies them. It keeps only a
// window of entries, and rebuilds older revisions from the log on demand. Its memory therefore depends on the
// number of keys and of unfinished or timed-out operations, rather than on the length of the run.
//
// A mismatch is only a suspected violation. An order other than the log's might explain the responses, or the data
// that was needed may have left the window. The caller then runs kvcheck.Check and [Check] on the whole history.
package guarantee
