// Package visit runs what a visitor does in the lab: a scenario, and the moves that were added to it.
//
// A visit is itself a scenario. Comments mark what the visitor has added, and hold what only a shell understands:
//
//	at 1.01s crash leader # move
//	# at 1.3s type Ann "put lunch pizza"
//	at 1.3001s client Ann@S2 put lunch pizza # etcdctl
//
// castaway run needs no shell for that, because the requests are ordinary actions. A [Script] is the same text without
// them. A [Run] types its commands again, which gives the same requests, or other ones after a rule has been switched.
// If somebody has edited a request, the statements win, and the commands are dropped.
//
// A Run has one position, which [Run.Seek] moves in either direction by replaying from a checkpoint. The shells stay at
// the latest time that it has reached. Every change is a new Script: a move, Undo, or a rule. [Run.SetScript] keeps
// what has happened before the first difference.
//
// # Terms
//
//   - A move is something that the visitor adds to the scenario: an action such as "crash S1", a typed command, or a
//     wait. The other lines are the scenario's own.
//   - An actor is a client that has a shell, so that the visitor can type commands for it.
//   - An instant is one point of simulated time. The simulator may make several steps in it, one for each event.
//   - The position is the instant that the visitor sees. The head is the latest instant that has been simulated with
//     the shells. After a rewind, the position is before the head.
//   - The story is the narration that the lab shows. It consists of steps: the moves or actions of one moment, with a
//     title and their consequences. The type step is one of those, and not a step of the simulator.
//   - The story follows some clients, which means that it narrates their requests. A run is busy while it has requests
//     that are too many to narrate.
//   - A link is a URL with a saved visit. Its text already has the requests that its commands will send, and anybody
//     may have edited it.
//   - A question is a scenario whose opening comment asks something, and which has a caption marked "# answer".
//
// The buttons Step and Back move between the stops of a run, which are derived from its news; stops.go defines both.
// Playback advances in beats, which pacing.go defines.
package visit
