// Package verify verifies a Raft from its messages and applied entries alone, without access to its private state.
//
// A violation of safety usually appears long after the mistake that caused it. To connect the two, the [Checker] keeps
// a model of each member: the term, votes, log and commit index that Figure 2 of the paper requires, given the messages
// that the member has sent and acknowledged. It distinguishes two kinds of observations:
//
//   - A violation of a property, such as those of Figure 3, fails the run. It rests only on what members have sent,
//     returned from Propose, or applied, and never on the model.
//   - A deviation is behavior that contradicts the model. It is a warning, and a lead for the search. It is reported
//     with a later violation only if both concern the same term or entry.
//
// For example, member 1 votes for 0 in term 5, restarts, and votes for 2 in term 5. That is the deviation
// [VotesAgainAfterRestart]. If 0 and 2 then both send AppendEntries in term 5, ElectionSafety is violated, and the
// finding shows the two votes and the restart.
//
// A mistake is named for what its steps show, never for a presumed cause in the code. In the example, the vote may not
// have been saved, not restored, or not consulted, and the messages are the same in each case.
//
// The model uses the log indices of the messages. Those of Propose and Apply may differ, and not by a constant: some
// Rafts hide their no-ops. The two are related through the proposed commands, each of which is unique.
//
// Where the model is incomplete, for instance while a request is being handled, the checks that depend on it are
// skipped: a correct Raft must never be reported.
//
// The paper is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014.
package verify
