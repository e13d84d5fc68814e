// Package level lets a learner attack a cluster that lacks one rule of Raft. The lessons' page and `castaway grade`
// both use it, so one check decides a level.
//
// This package is not a supported API, and may change in any release.
//
// A move names a verb and a member, never a time: "crash S1", "write Ann sushi S1". After a move, the cluster runs
// until it is at rest, which means that only heartbeats are sent. Time stops earlier when a client gets an OK, with the
// leader's other messages still in flight. If the next move is a fault, or a read that a follower may serve, it happens
// before those messages arrive. Any other move lets them arrive first.
//
// Because moves have no times, an attack can be replayed under another rule: a request goes to whoever leads there, and
// a move that makes no sense is skipped.
//
// The remedy is the lesson's cluster with the missing rule. As in an experiment, a run of the same moves under the
// remedy is called the control. An attack wins if one of these holds, and does not hold in the control:
//
//   - A client is harmed: it gets a response that contradicts an earlier one; see raftplay.FindHarm.
//   - A client is unserved: its request fails although a majority is connected, and fails again in a fair retry. That
//     is a second attempt after the majority has had time to elect a leader. Without the retry, any lost election would
//     win most levels. Only a level with the feature NoRetry is won by the first failure.
//
// Hints come from a breadth-first search: first with all moves, and then deeper with those that resemble the level's
// attack. It merges positions that differ only in the phase of their timers, so finding no win is evidence, not proof.
// teach/lessons/README.md says how to write a level.
package level
