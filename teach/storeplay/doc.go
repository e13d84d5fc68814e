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
// docs/teach/exercises.md explains how to add a lesson.
//
// A [Run] is a pure function of its moves. Time passes only as part of a move, and the store's own lessor decides
// when a lease is due. The narration first says what the store did, in sentences that this package builds from the
// requests and responses, and then adds the first remark whose condition holds for the step.
//
// Programs loop, and time and revisions only grow, so a search is too slow to run after each move. A lesson therefore
// declares its dead ends. The tests check both directions: from every other state that they visit, they find a way to
// the goals, and from a dead end, they try every sequence of moves that fits into a run.
//
// # Format
//
// A lesson adds these lines to a task:
//
//	opening TEXT                 the first is the headline before any move, and the others are its paragraphs
//	goal TEXT                    followed by "reached CONDITION", and optionally "hint TEXT"
//	lost CONDITION               after such a step, the goal above can't be reached; "because TEXT" says why
//	on CONDITION                 the first that holds for a step adds its "headline", "text" and "explain" lines
//	part LABEL                   a part with its own programs and goals, on a fresh store; lines above the first
//	                             part belong to all
//	fault timeout                offers to drop a response or delay a request, any number of times
//	clock                        each request takes 1 s, the learner can wait, and each client's LEASE expires when
//	                             it is due; needs "fault expiry"
//	clock with keep-alives       clients also renew that lease every 2 s, unless the learner pauses them
//	show v [r]                   the variables to draw; brackets mark a revision
//	columns create mod           the fields of the keys to draw; also version and lease
//	status 4 5 TEXT              what a client believes while one of these statements is next
//	caption 6 TEXT, hide 3 7     draws a statement in plain words, or not at all; the others are renumbered
//	draw revisions               adds keys by revision
//	draw lanes lock A balance B  adds lanes for these keys and clients, with requests between neighbours
//
// "explain" is for what is true of every run. In a text, [7] is drawn as a revision, and [7 stale] as an outdated one.
// A step that violates a rule is drawn in red, with the rule's "say" as its note.
//
// In a condition, now is the time in seconds, paused how long the client has been paused in all, and watching whether
// its watch is open. A variable named REV receives the store's revision, as in "v, REV = get price". The statement
// "v, REV = watch price --rev=REV+1" receives the events since that revision, and assigns the last. If the program
// returns to it, the watch stays open until the learner disconnects it.
//
// In the Markdown's section on etcd, a numbered list holds commands, each followed by parts of its output as code.
// tools/compat runs them against etcd and against castaway serve.
package storeplay
