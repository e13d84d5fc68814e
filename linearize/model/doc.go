// Package model provides the common models of Jepsen's and porcupine's tests by name: registers, locks, queues, sets,
// counters and a bank.
//
// Each model is a [linearize.Model] plus an adapter, which converts the untyped entries of package [history] to the
// model's inputs and outputs. An entry that the adapter does not understand is an error, and is never skipped. [Find]
// or [Guess] selects a model, and [Named.Prepare] converts a history and hides the type parameters behind [Prepared].
//
// The initial state may be given or unknown; see [ParseInitial]. If it is unknown, the state records what the
// responses have revealed so far, so that even a read can change it.
//
// To check other systems, write your own [linearize.Model], which takes about twenty lines.
package model
