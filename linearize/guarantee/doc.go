// Package guarantee checks what an etcd-like store guarantees in addition to linearizability: serializable reads,
// reads at explicit revisions, watches, durability, and definite errors. The guarantees follow etcd's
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
// The response that a write must get is computed when its entry is applied. A read is compared with the past versions
// of its keys, and for a read of leases the checker undoes the latest entries and then reapplies them. It keeps only a
// window of entries, which reaches back to the oldest operation in flight. For older revisions it replays the log on
// demand, and then keeps them until they are compacted, as a member does. Its memory therefore depends on the size of
// the store and the number of unfinished or timed-out operations, rather than on the length of the run.
//
// A mismatch shows that the responses contradict the log. It is only a suspected violation, because another order
// might explain them. If the history fits into memory, kvcheck.Check and [Check] can decide that.
package guarantee
