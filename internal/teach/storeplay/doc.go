// Package storeplay runs the lessons of the track "Transactions and CAS".
//
// A lesson is a task of package interleave, with goals and remarks added. An exercise checks all schedules of a task.
// In a lesson, the learner picks one schedule, a move at a time:
//
//	goal Lose an update.
//	  reached statement = 2 and old(value(n)) != v
//	on statement = 2 and old(value(n)) != v
//	  headline An update is lost
//	  text {ME} added 1 to the {v} that it had read, but `n` was {old(value(n))} by then.
//
// docs/teach/exercises.md describes the format.
//
// A [Run] is a pure function of its moves. Time passes only as part of a move, and the store's own lessor decides
// when a lease is due. The narration first says what the store did, in sentences that this package builds from the
// requests and responses, and then adds the first remark whose condition holds for the step.
//
// Programs loop, and time and revisions only grow, so a search is too slow to run after each move. A lesson therefore
// declares its dead ends. The tests check both directions: from every other state that they visit, they find a way to
// the goals, and from a dead end, they try every sequence of moves that fits into a run.
package storeplay
