// Package check verifies a Raft from its messages and applied entries alone, without access to its private state.
//
// A violation of safety usually appears long after the mistake that caused it. To connect the two, the [Checker] keeps
// a model of each member: the term, votes, log and commit index that Figure 2 of the paper requires, given the messages
// that the member has sent and acknowledged. It distinguishes three kinds of observations:
//
//   - A violation of a property, such as those of Figure 3, ends the run.
//   - A deviation is behavior that contradicts the model. It becomes the likely cause of a later violation, and is
//     reported on its own if none follows.
//   - A hint is suspicious behavior that a correct Raft may show too. It only ever explains a violation.
//
// For example, member 1 votes for 0 in term 5, restarts, and votes for 2 in term 5. That is the deviation
// [VoteNotSaved]. If 0 and 2 then both send AppendEntries in term 5, ElectionSafety is violated, and the finding shows
// the two votes and the restart.
//
// Where the model is incomplete, for instance while a request is being handled, the checks that depend on it are
// skipped: a correct Raft must never be reported.
//
// The paper is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014.
package check
