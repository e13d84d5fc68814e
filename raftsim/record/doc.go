// Package record stores what happened in a simulated run, as input for the checkers. Your own checks can read the [Log]
// that [github.com/castaway-kv/castaway/raftsim.World.Record] returns, but only the simulator should change it.
//
// A [Log] has two sides. One is what clients observed: operations, watch responses, and the locks they believed they
// held. The other is what the cluster really did: the applied entries and the [Effect] of each operation. For example,
// a put that timed out has an unknown outcome for its client, but its Effect shows whether it was applied.
//
// Because many observations share the same nanosecond of virtual time, each one is also numbered by a counter called
// the logical time. A logical time identifies a prefix of the run, and [Log.HistoryUntil] returns the history as it was
// at that point.
//
// A timeline keeps many clones of a run that can have millions of operations. All lists are therefore copy-on-write,
// and older operations and entries are compressed in blocks, as varint-encoded differences between neighbors. Since a
// run with real clients can last for days, [Log.PageOut] can move these blocks to a [Store], such as a file.
package record
