// Package record stores what happened in a simulated run, as input for the checkers. A check of your own can read the
// [Log] that [github.com/castaway-kv/castaway/raftsim.World.Record] returns. The methods that change a Log are for the
// simulator.
//
// A [Log] has two sides. One is what clients observed: operations, watch responses, and the locks that they believed
// they held. The other is what the cluster really did: the applied entries, and the [Effect] of each operation. For
// example, a put that timed out has an unknown outcome for its client, but its Effect shows whether it was applied.
//
// Virtual time can't order observations, because many share the same nanosecond. So each observation gets the next
// value of one counter, the logical time. It also identifies a prefix of the run: [Log.HistoryUntil] returns the
// history as it was at any earlier logical time.
//
// A timeline keeps many clones of a run that can have millions of operations. All lists are therefore copy-on-write,
// and older operations and entries are compressed in blocks, as varint-encoded differences between neighbours.
// A run with real clients can last for days, so [Log.PageOut] moves such blocks to a [Store], such as a file.
package record
