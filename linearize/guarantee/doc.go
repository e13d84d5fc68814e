// Package guarantee checks what an etcd-like store guarantees in addition to linearizability: serializable reads,
// reads at explicit revisions, watches, durability, and definite errors. The guarantees follow etcd's
// "KV API guarantees".
//
// Most of them can't be checked from a history alone. For example, a stale read is allowed, but only if the store once
// held that data. A [Record] therefore also contains the log that the members applied. [Check] replays the log on the
// sequential specification to get the contents and events of every revision, then compares those with what the clients
// saw. If a guarantee's input is missing, it is reported as not checked, never as holding.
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
// A write's expected response is computed when its entry is applied. A read of keys is compared with their past
// versions, while for a read of leases, the checker undoes the latest entries and then reapplies them.
//
// The checker keeps only a window of entries reaching back to the oldest operation in flight. When it needs an older
// revision, it replays the log and keeps the result until it is compacted, as a member would. Its memory use therefore
// depends on the size of the store and the number of unfinished or timed-out operations, not on the length of the run.
//
// A mismatch shows that the responses contradict the log, but since another order might still explain them, it is only
// a suspected violation. If the history fits in memory, kvcheck.Check and [Check] can settle the question.
package guarantee
