// Package raftplay turns a simulated run into pictures in which a reader can follow each message. The lab, the Raft
// lessons, the counterexamples of Write Figure 2 and the bug pages about elections all use it.
//
// This package is not a supported API, and may change in any release.
//
// A [Recorder] divides a run into turns, and each turn into beats. In a beat, some messages travel at the same time,
// and then the cluster changes. A write has these beats:
//
//	Ann → S1 "sushi"                           S1's log has #2 sushi
//	S1 → S2 "#2 sushi", S1 → S3 "#2 sushi"     so have the others
//	S2 → S1 "got it", S3 → S1 "got it"         it is committed
//	S1 → Ann "OK"                              Ann's card says OK
//
// Heartbeats that change nothing are omitted. So is everything outside the recorder's topics, which means that a page
// can't draw what its lesson has not introduced.
//
// A turn also has sentences, such as "S2 won’t vote for S3: its own log is longer". The recorder finds such a reason by
// applying the cluster's own rules to the member's state before the decision, so it is true under a wrong rule too.
// Where it finds none, it says only what has happened.
//
// The pages differ in how much they explain. Each difference is a field of [Options], so the narrator never asks which
// page it works for.
//
// [FindHarm] finds a stale read from the clients' requests and responses alone.
//
// # Terms
//
//   - A move is something that the reader or a script does, such as a write or a crash. A turn is a move and its
//     consequences. It ends with [Recorder.EndTurn].
//   - A step is one step of the simulator, such as the arrival of a message. It emits trace events.
//   - A card is the box in a picture that shows a client and its requests; see [HasCard].
//   - A client is narrated if Options.Follows accepts it. The requests of other clients get no sentences.
//   - A wrong rule is a bug that was put into the cluster's [raft.Rules] on purpose. A level is an exercise in which
//     the learner has to expose one.
//   - A sentence is routine if it says only that a request or an election went as usual.
//   - A tag says what a sentence is about, so that rewording it never changes what the narrator does. To withdraw a
//     sentence is to delete it from the current turn, as the response to a read does with "Ann sends a read to S1".
//   - A sentence about an election is moot if its message turned out to change nothing; see findMoot.
//   - A fact is news if it has not been reported yet; see factSet.
//
// In the lessons' sentences, a member's "plan" is its value of [LunchKey].
//
// In the narrate files, a describe method adds sentences to the current turn, and a format or name function only
// returns text. In messages.go, a describe method returns the arrow for a message.
package raftplay
