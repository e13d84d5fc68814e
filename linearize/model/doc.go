// Package model provides the common models of Jepsen's and porcupine's tests by name: registers, locks, queues, sets,
// counters and a bank.
//
// Each model is a [linearize.Model] plus an adapter, which converts the untyped entries of package [history] to the
// model's inputs and outputs. An entry that the adapter does not understand is an error, and is never skipped. [Find]
// or [Guess] selects a model, and [Named.Prepare] converts a history and hides the type parameters behind [Prepared].
//
// The initial state may be given or unknown; see [ParseInitial]. If it is unknown, the state records what the
// responses have revealed so far, so that even a read can change it. That of a queue, a stack, a lock or a semaphore
// can't be unknown. A queue's is listed with the head first, and a stack's with the top last.
//
// A string that is an integer, such as "7", equals that number. The owner of a lock is the client, or the one that the
// value names. A lock's responses can contain a fencing token, as in Jepsen's tests of Hazelcast:
// {:client "a" :fence 7}. An operation whose owner the history doesn't reveal matches any owner. [Prepared] lists such
// choices as assumptions, which belong with every verdict.
//
// To check other systems, write your own [linearize.Model], which takes about twenty lines.
//
// # Large states
//
// The checker keeps many states at once, so a step must not change the old one. Copying it would make a long history
// take quadratic time. Instead, a queue, a map, a set, or a text shares nearly all of its memory with the state that it
// came from, and updates its hash incrementally. A hash only ever shows that two states differ. To count as equal, they
// must also match in all the parts that they don't share.
//
// # Sets that only grow
//
// The general algorithms try the subsets of the timed-out adds, which is hopeless for twenty. But without removes, the
// reads must be in the order of their sizes, and each element appears just before the first read that has it. If
// everything takes effect as early as that order allows, and an operation is still too late, there is a violation.
//
// # Counters that only grow
//
// Without negative amounts, the reads must be in the order of their values. Bounds on each read, like those of Jepsen's
// checker, find most violations. It remains to assign adds to the gap before each read, so that they sum to the
// difference of the values. That is NP-complete, but small amounts leave few choices that matter: it never helps to
// skip an add and then take others with the same sum that could wait longer. A beam search keeps the most promising
// assignments after each gap. When none is left, it goes back and keeps more. It reports a violation only if it has
// dropped none.
//
// Both solvers need to know the initial state.
package model
