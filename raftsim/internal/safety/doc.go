// Package safety checks Raft's safety properties (Figure 3 of the paper, and a few more) across a whole cluster,
// after every step of every member.
//
// Comparing all logs after each step would take time proportional to their length. Instead, the [Checker] keeps a
// hash chain for each log: the digest at index i covers entry i and the digest at i−1, so two logs are equal up to i
// exactly if their digests at i are equal. It keeps the same chain for the committed log. Each property then needs
// only a comparison or two. For example, Leader Completeness holds if the new leader's digest at the commit index
// equals the committed one.
//
// The checker also tracks each member's acknowledged state: the term, vote and log on which other members rely.
// If a disk silently loses some of it, the checker tells the simulation whether a correct cluster can tolerate that
// (see docs/reference/faults.md).
//
// The simulation reports what members do by calling the checker's methods. Those that check a property return the
// first violation that they find, or nil.
package safety
