package protocol

// Command is a request from the UI to the engine. The comment of each field names, in parentheses, the kinds of
// commands that use it.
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
	// Events is the number of events to step (step) or marks to skip (find), negative for backwards; the maximum
	// number of runs (searchBug); or Frame.Events (restore).
	Events int `json:"events,omitempty"`
	// Heads and Counts are the Head and Events values of Frame.Branches (restore). Without Counts, each branch
	// includes all events at the time of its head.
	Heads  []int64 `json:"heads,omitempty"`
	Counts []int64 `json:"counts,omitempty"`
	// StopAtActivity stops the playhead early when a significant message is sent or a member changes its role
	// (advance).
	StopAtActivity bool `json:"stopAtActivity,omitempty"`
	// Mark is the kind of mark to find (find).
	Mark MarkKind `json:"mark,omitempty"`
	// View selects what frames show from now on (setView).
	View *ViewOptions `json:"view,omitempty"`
	// Branch is the branch to go to, to delete, or to compare with the current one (switch,
	// drop, compare).
	Branch int `json:"branch,omitempty"`
	// Hash is the live cluster's hash of all events up to the end of Text, or "" if it is unknown (follow, extend).
	Hash string `json:"hash,omitempty"`
	// SeekToEnd moves the playhead to the live cluster's current time (follow, extend).
	SeekToEnd bool `json:"seekToEnd,omitempty"`
}

// CommandKind names the kind of a Command.
type CommandKind string

// The kinds of commands.
const (
	// CmdOpen starts a scenario from its beginning.
	CmdOpen CommandKind = "open"
	// CmdOpenLink starts the scenario in a link. Frame.Notice says whether the run is the same as
	// in the engine that made the link.
	CmdOpenLink CommandKind = "openLink"
	// CmdRestore replays a saved run with all its branches, and returns to the saved playhead. While Frame.Restoring is
	// set, the UI must send it again without Text. The previous run stays open until the replay is complete.
	CmdRestore CommandKind = "restore"
	// CmdFollow starts mirroring a live cluster. Text is the first part of its run: a scenario with all requests and
	// faults up to now.
	CmdFollow CommandKind = "follow"
	// CmdExtend adds the next part of a live run: a scenario with all clients, and the actions since the previous part.
	// While Frame.Seeking is set, the UI sends it again without Text to simulate the rest.
	CmdExtend CommandKind = "extend"
	// CmdDetach stops mirroring a live cluster, and turns its run so far into an ordinary, editable one.
	CmdDetach CommandKind = "detach"
	// CmdEdit replaces the text of the scenario and keeps the playhead. If only later parts
	// differ, it starts a branch. Otherwise the run starts again and continues to the playhead.
	CmdEdit CommandKind = "edit"
	// CmdPlantBug restarts the run with the bug named in Text, or without a bug if Text is empty.
	CmdPlantBug CommandKind = "plant"
	// CmdAdvance moves the playhead forward by Time and simulates what is new. It may stop early,
	// after a limited number of events, so that a call never takes long. Frame.Time is the time
	// that it reached.
	CmdAdvance CommandKind = "advance"
	// CmdSeek moves the playhead to Time, forwards or backwards.
	CmdSeek CommandKind = "seek"
	// CmdStep moves the playhead by single events.
	CmdStep CommandKind = "step"
	// CmdFind moves the playhead to the next or previous mark.
	CmdFind CommandKind = "find"
	// CmdAct performs an action at the playhead. In the past, it starts a branch, and the old
	// branch keeps its future.
	CmdAct CommandKind = "act"
	// CmdUndo removes the last user action of the current branch and seeks to its time.
	CmdUndo CommandKind = "undo"
	// CmdRedo repeats the action that was undone last.
	CmdRedo CommandKind = "redo"
	// CmdSwitchBranch moves the playhead to another branch, at the same time.
	CmdSwitchBranch CommandKind = "switch"
	// CmdDropBranch deletes a branch.
	CmdDropBranch CommandKind = "drop"
	// CmdCompare shows another branch next to the current one, in Frame.Comparison. Branch -1 ends
	// the comparison.
	CmdCompare CommandKind = "compare"
	// CmdShowViolation moves the playhead to the first violation.
	CmdShowViolation CommandKind = "showViolation"
	// CmdSetView changes what frames show.
	CmdSetView CommandKind = "setView"
	// CmdComplete returns completions of a console command in Frame.Completions.
	CmdComplete CommandKind = "complete"
	// CmdCheckText reports errors in the scenario in Text as Frame.Problem, without opening it.
	CmdCheckText CommandKind = "check"
	// CmdShare returns a link to the run in Frame.Link.
	CmdShare CommandKind = "share"
	// CmdExport returns the history so far in Frame.History, as JSON lines for castaway check.
	CmdExport CommandKind = "export"
	// CmdSearchBug searches for a run that violates a property with a planted bug, and makes at most
	// Events runs. A new Text starts a new search. Frame.Search shows the progress. It needs no
	// open scenario.
	CmdSearchBug CommandKind = "searchBug"
)

// ViewOptions selects the optional parts of frames.
type ViewOptions struct {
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

// MarkKind is a kind of event that the find command can seek to.
type MarkKind string

// The marks.
const (
	MarkElection MarkKind = "election"
	MarkCommit   MarkKind = "commit"
	MarkResponse MarkKind = "response"
	MarkFault    MarkKind = "fault"
	// MarkCaption is a caption or a mark of the scenario.
	MarkCaption MarkKind = "caption"
)
