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
// {:client "a" :fence 7}.
//
// To check other systems, write your own [linearize.Model], which takes about twenty lines.
package model
