// Package linearize checks histories of a key-value store. It decides whether the responses
// that clients got can be explained by a single copy of the store that executes one
// operation at a time, each at some moment between its call and its response (Herlihy and
// Wing, "Linearizability: a correctness condition for concurrent objects", 1990). It also
// explains the verdict.
//
//	verdict := kvcheck.Check(history, linearize.Options{})
//	if verdict.Result != linearize.Linearizable {
//		fmt.Println(kvcheck.Explain(history, verdict, linearize.Options{}))
//	}
//
// A [History] contains every operation of every client, on a store that was empty at the
// beginning. The specification (spec.go) uses plain maps and slices and the types of
// package kv. It shares no code with the store, so that a bug in the store can't hide
// itself.
//
// The revisions in the responses determine the order of writes, so most histories are checked
// in nearly linear time (plan.go, witness.go). Some revisions may appear in no response.
// Which operation made them is read from the applied log, or else found by a search that
// uses what others read (facts.go, fill_search.go). Without revisions, [CheckValues], or
// [CheckModel] for your own [Model], keeps all states that are possible over time
// (model_sweep.go). If too many operations are concurrent, [porcupine] searches for an
// order. [Stream] and [ModelStream] judge a history while it is read.
//
// There are three results. The zero value is [Undecided]: it means that nothing is known,
// and never counts as a pass. A violation has a [Contradiction], a minimal set of responses
// that can't all be right.
//
// [CheckRecord] runs the checks beyond linearizability: serializable reads, reads at
// explicit revisions, watches, leases, locks and fencing, compaction, durability, and
// definite errors. [Record] contains their input.
//
// Subpackages: history reads and writes files, model contains common models by name, and
// report draws pictures.
//
// [porcupine]: https://github.com/anishathalye/porcupine
package linearize
