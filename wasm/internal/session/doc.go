// Package session executes the playground's commands: [Session.Do] takes a protocol.Command and returns the resulting
// protocol.Frame. It has no dependency on the browser, so its tests run natively.
//
// A session owns a timeline, and for each of its branches a scenario and an undo history. Every user action is added
// to the scenario's text. Because the simulator is deterministic, that text is all it takes to share a run as a link,
// to restore it after a reload, or to mirror a live cluster. For example, "crash S2" at the head of the run appends a
// line such as "at 1.5s crash S2", and the same action in the past forks a branch with a scenario of its own.
//
// The engine is single-threaded and must stay responsive, so each command does a bounded amount of work. Long tasks
// (seeking far ahead, restoring a run) return early with Frame.Seeking or Frame.Restoring, and the UI repeats the
// command.
//
// Package view builds the frames.
package session
