// Package model provides the models commonly used in Jepsen and porcupine tests, selected by name: registers, locks,
// queues, sets, counters, and a bank.
//
// Each model is a [linearize.Model] plus an adapter, which converts the untyped entries of package [history] to the
// model's inputs and outputs. An entry that the adapter does not understand is an error and is never skipped. [Find]
// or [Guess] selects a model, and [Named.Prepare] converts a history and hides the type parameters behind [Prepared].
//
// The initial state can be given or left unknown (see [ParseInitial]). If it is unknown, the state records what the
// responses have revealed so far, so even a read can change it. Queues, stacks, locks, and semaphores need a known
// initial state. List a queue's elements with the head first and a stack's with the top last.
//
// A string that contains an integer, such as "7", equals that number, unless you call [Named.DistinguishTypes] first.
//
// A lock's owner is the client, unless the value names another. Its responses can contain a fencing token, as in
// Jepsen's Hazelcast tests: {:client "a" :fence 7}. If the history doesn't reveal an operation's owner, it matches any
// owner. [Prepared] lists such choices as assumptions, which you should show with every verdict.
//
// To check other systems, write your own [linearize.Model], which takes about twenty lines.
//
// # Large states
//
// The checker keeps many states at once, so a step must not change the old one, but copying it would make a long
// history take quadratic time. Instead, each queue, map, set, or string shares nearly all of its memory with the state
// it came from and updates its hash incrementally. Hashes are only used to show that two states differ. To count as
// equal, the states must also match in every part they don't share.
//
// # Sets that only grow
//
// The general algorithms try the subsets of the timed-out adds, which is hopeless with twenty of them. Without
// removes, however, the reads must be ordered by size, and each element can be added just before the first read that
// contains it. If everything takes effect as early as that order allows and an operation is still too late, there is a
// violation.
//
// # Counters that only grow
//
// Without negative amounts, the reads must be ordered by value. Bounds on each read, like those in Jepsen's checker,
// find most violations. What remains is to assign adds to the gap before each read so that they sum to the difference
// between the values. That problem is NP-complete, but small amounts leave few choices that matter, because it never
// helps to skip an add in favor of others with the same sum that could wait longer. A beam search keeps the most
// promising assignments after each gap, and if they all fail, it goes back and keeps more. It reports a violation only
// if it never had to drop one.
//
// Both solvers need to know the initial state.
package model
