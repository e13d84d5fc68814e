// Package verify finds events that contradict a property of Raft.
//
// The [Checker] has no model of a member's log or commit index, because a faulty Raft would not follow it. It keeps the
// events that a later one might contradict, such as each granted vote, and a finding consists of both.
//
// A violation, such as two leaders in a term, fails the run. It usually comes long after the mistake. So the checker
// also notes deviations from the rules of Figure 2, such as two votes in a term. They are warnings, and leads for the
// search.
//
// A violation rests only on entries that were carried or applied, and on what calls have returned. A field that merely
// describes a log, such as prevLogTerm, may be wrong while that log is right, so it can show no more than a deviation.
//
// A message shows its sender's state at some earlier moment: a handler can take any time, and a request can be sent or
// repeated long after it was built. Each check must hold for all these moments.
//
// The indices of Propose and Apply may differ from those in messages, and not by a constant: some Rafts hide their
// no-ops. The two are related through the proposed commands, each of which is unique.
//
// The paper is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014.
package verify
