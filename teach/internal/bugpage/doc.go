// Package bugpage builds the page of a known bug from its narrative and its scenario, both in examples/bugs. It runs
// at build time (teach/internal/bugsgen), so the pages need no engine, and the engine does not contain this package.
//
// A page shows two runs of the same scenario: one with the wrong rule, and one with the right rule. The simulator
// normally ends a run at the first violation. Here it continues, so that the page can show what a client then sees.
// The last step under the wrong rule marks the harmed client as bad, and its text says what that client gets.
//
// # Scripts
//
// The comments of a narrative (see markdown.Narrative) tie its text to these runs. The first one selects the figure:
//
//	logs 3          the members' logs, with index 3 in focus
//	votes           the members, and their election over time
//	store           the members, and the history of revisions
//	lanes 0s 12s    leases, keys and clients during that time
//	revisions       keys by revision, and what a watcher receives
//
// Each step has one line, whose fields are separated by "; ". The first field is the step's moment: a time, or a part
// of the description of an event after the previous step. The others are marks in the figure, or claims.
//
//	S1 applies index 3; S1 commit 3; S1 disk 2; bad S1 3 memory only; note copies; bad A
//
// A mark is "bad" (red) or "note", a target, and an optional index and text. The target is a member, a client (its
// latest request), a key (its latest value, or that at a revision), or "copies", which counts the disks that have the
// entry in focus.
//
// A claim is a fact that the step's text relies on. It must be one of the facts at that moment, or a part of the
// description of an event since the previous step. [Trace] lists both. [Build] fails if a claim is false, and also if
// the text names a member, a leader, a term, an entry or a value that the run does not have by then.
//
// A votes figure draws the messages since the previous step, except for those that crossed a link before it was cut.
// If a step is about a message, claim its arrival, as in "S2 receives AppendEntries". Then [Build] fails unless the
// figure draws that message.
package bugpage
