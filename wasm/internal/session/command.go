// Package session is one playground run: a Command in, a Frame out. It holds
// the engine's side of the page; package wasm binds it to JavaScript, and the
// TypeScript types of the page are generated from Command and Frame.
package session

// Command is a request of the page to the engine. Kind selects it. The comments of the other
// fields name the kinds that use them.
type Command struct {
	Kind CommandKind `json:"kind"`
	// Text is a scenario (open, edit), a link (openLink), an action as written after "at 1s" in
	// a scenario, such as "crash S2" or "client you@S1 put x 1" (act), the beginning of a
	// client's command (complete), the name of a bug (plant, searchBug), Frame.Saved (restore), or a
	// part of a live run (follow, extend).
	Text string `json:"text,omitempty"`
	// Time is a duration (advance) or a time of the run (seek, restore), in simulated
	// nanoseconds.
	Time int64 `json:"time,omitempty"`
	// Events is the number of events to step (step) or marks to go (find), negative for
	// backwards; the maximum number of runs (searchBug); or Frame.Events (restore).
	Events int `json:"events,omitempty"`
	// Heads and Counts are the Head and Events values of Frame.Branches (restore). Without
	// Counts, all events of a branch's last moment count as seen.
	Heads  []int64 `json:"heads,omitempty"`
	Counts []int64 `json:"counts,omitempty"`
	// Calm makes the playhead stop where calm ends: when a message is sent that matters, or a
	// member changes its role (advance).
	Calm bool `json:"calm,omitempty"`
	// Mark is the kind of mark to find (find).
	Mark MarkKind `json:"mark,omitempty"`
	// Look selects what frames show from now on (look).
	Look *Look `json:"look,omitempty"`
	// Branch is the branch to go to, to delete, or to compare with the current one (switch,
	// drop, compare).
	Branch int `json:"branch,omitempty"`
	// Hash is the cluster's hash of all events up to the end of the part, "" if it is not known
	// (follow, extend).
	Hash string `json:"hash,omitempty"`
	// Present moves the playhead to the end of the part (follow, extend).
	Present bool `json:"present,omitempty"`
}

// CommandKind names the kind of a Command.
type CommandKind string

// The kinds of commands.
const (
	// Open starts a scenario from its beginning.
	Open CommandKind = "open"
	// OpenLink starts the scenario in a link. Frame.Notice says whether the run is the same as
	// in the engine that made the link.
	OpenLink CommandKind = "openLink"
	// Restore repeats a saved run with all its branches, and returns to the saved playhead.
	// While Frame.Restoring is set, the page must send it again without Text. The previous run
	// stays until it is complete.
	Restore CommandKind = "restore"
	// Follow starts the run of a live cluster. Text is its first part: a scenario with all that
	// was done to the cluster, which ends at the present.
	Follow CommandKind = "follow"
	// Extend adds the next part: a scenario with all clients, and with what was done since the
	// previous part. Without Text, it only simulates what is known. While Frame.OnTheWay is set,
	// not all of it is simulated.
	Extend CommandKind = "extend"
	// Keep makes an ordinary run of a live one, which ends with the last part.
	Keep CommandKind = "keep"
	// Edit replaces the text of the scenario and keeps the playhead. If only later parts
	// differ, it starts a branch. Otherwise the run starts again and continues to the playhead.
	Edit CommandKind = "edit"
	// Plant replaces a rule by the wrong one of a bug, or removes the bug if Text is empty. The
	// run starts again.
	Plant CommandKind = "plant"
	// Advance moves the playhead forward by Time and simulates what is new. It may stop early,
	// after a limited number of events, so that a call never takes long. Frame.Time is the time
	// that it reached.
	Advance CommandKind = "advance"
	// Seek moves the playhead to Time, forwards or backwards.
	Seek CommandKind = "seek"
	// Step moves the playhead by single events.
	Step CommandKind = "step"
	// Find moves the playhead to the next or previous mark.
	Find CommandKind = "find"
	// Act performs an action at the playhead. In the past, it starts a branch, and the old
	// branch keeps its future.
	Act CommandKind = "act"
	// Undo removes the last Act of the current branch and goes to its time.
	Undo CommandKind = "undo"
	// Redo repeats what Undo removed.
	Redo CommandKind = "redo"
	// Switch moves the playhead to another branch, at the same time.
	Switch CommandKind = "switch"
	// Drop deletes a branch.
	Drop CommandKind = "drop"
	// Compare shows another branch next to the current one, in Frame.Comparison. Branch -1 ends
	// the comparison.
	Compare CommandKind = "compare"
	// ShowViolation moves the playhead to the first violation.
	ShowViolation CommandKind = "showViolation"
	// LookAt changes what frames show.
	LookAt CommandKind = "look"
	// Complete asks for completions of a client's command: Frame.Completions.
	Complete CommandKind = "complete"
	// CheckText checks whether Text is a valid scenario. Frame.Problem is the same as for Edit,
	// and nothing changes. It needs no open scenario.
	CheckText CommandKind = "check"
	// Share asks for a link to the run: Frame.Link.
	Share CommandKind = "share"
	// Export asks for the history so far as JSON lines for castaway check: Frame.History.
	Export CommandKind = "export"
	// SearchBug searches for a run that breaks a property with a planted bug, and makes at most
	// Events runs. A new Text starts a new search. Frame.Search shows the progress. It needs no
	// open scenario.
	SearchBug CommandKind = "searchBug"
)

// Look selects the optional parts of frames.
type Look struct {
	// Member is the member whose store is shown, 0 for the leader.
	Member int `json:"member"`
	// Revision is the revision of the store to show, 0 for the newest.
	Revision int64 `json:"revision"`
	// Inspect is the member whose variables and disk are shown, 0 for none.
	Inspect int `json:"inspect"`
	// Window is how much of the past the space-time diagram shows, in simulated nanoseconds, 0
	// for no diagram.
	Window int64 `json:"window"`
	// Until is the end of the timeline's tracks, 0 for all that was simulated.
	Until int64 `json:"until"`
	// Key is the key whose value each member shows, "" for none.
	Key string `json:"key,omitempty"`
}

// MarkKind is a kind of event that Find can search for.
type MarkKind string

// The marks.
const (
	MarkElection MarkKind = "election"
	MarkCommit   MarkKind = "commit"
	MarkAnswer   MarkKind = "answer"
	MarkFault    MarkKind = "fault"
	// MarkCaption is a caption or a mark of the scenario.
	MarkCaption MarkKind = "caption"
)
