package protocol

// Command is a request from the playground's UI to its WebAssembly engine. Kind determines which other fields apply.
type Command struct {
	Kind CommandKind `json:"kind"`
	// Text is the command's string argument, whose meaning depends on Kind:
	//   - CmdOpen, CmdEdit: a scenario.
	//   - CmdOpenLink: a share link.
	//   - CmdAct: an action, such as "crash S2".
	//   - CmdComplete: a partly typed etcdctl command.
	//   - CmdInjectBug: the name of a bug.
	//   - CmdRestore: a serialized session, from Frame.Saved.
	//   - CmdFollow, CmdExtend: a scenario with an external cluster's requests and faults.
	Text string `json:"text,omitempty"`
	// Time is in simulated nanoseconds: a duration for CmdAdvance, and the target time for CmdSeek and CmdRestore.
	// For a CmdFind that is resent, it is how far the search has already moved the playhead.
	Time int64 `json:"time,omitempty"`
	// Events is the command's count argument, whose meaning depends on Kind:
	//   - CmdStep: how many events to move by; negative moves backwards.
	//   - CmdFind: 1 for the next event, and -1 for the previous one.
	//   - CmdRestore: how many events precede the saved playback position.
	Events int `json:"events,omitempty"`
	// Heads holds, for each timeline branch of a saved session, the simulated time up to which CmdRestore replays it.
	Heads []int64 `json:"heads,omitempty"`
	// Counts holds, for each timeline branch of a saved session, the number of events that CmdRestore replays.
	Counts []int64 `json:"counts,omitempty"`
	// StopAtActivity makes CmdAdvance stop early when a member changes its role, or when a message other than a
	// routine heartbeat is sent (see Message.Significant).
	StopAtActivity bool `json:"stopAtActivity,omitempty"`
	// Mark is the kind of event that CmdFind jumps to, such as an election or a fault.
	Mark MarkKind `json:"mark,omitempty"`
	// View holds the new display options for CmdSetView. They apply to all later frames.
	View *ViewOptions `json:"view,omitempty"`
	// Branch is the ID of the timeline branch that CmdSwitchBranch, CmdDropBranch or CmdCompare acts on.
	Branch int `json:"branch,omitempty"`
	// Hash lets CmdFollow and CmdExtend detect that the browser's replay has diverged from an external cluster. It
	// is that cluster's event hash at the end of the scenario in Text, or "" to skip the check.
	Hash string `json:"hash,omitempty"`
	// SeekToEnd applies while the UI mirrors an external cluster. If it is set, playback jumps to the latest time
	// that the cluster has reported.
	SeekToEnd bool `json:"seekToEnd,omitempty"`
}

// CommandKind selects what a Command does, such as opening a scenario or seeking.
type CommandKind string

// The commands that the UI can send to the engine.
const (
	// CmdOpen starts a scenario from its beginning.
	CmdOpen CommandKind = "open"
	// CmdOpenLink starts the scenario in the share link in Text. Frame.Notice later reports whether the replay
	// matches the run that was shared.
	CmdOpenLink CommandKind = "openLink"
	// CmdRestore replays a saved run with all its branches, and returns to the saved playhead. While Frame.Restoring is
	// set, the UI must send it again without Text. The previous run stays open until the replay is complete.
	CmdRestore CommandKind = "restore"
	// CmdFollow starts mirroring a cluster that runs outside the browser. Text is a scenario with all of that
	// cluster's requests and faults so far.
	CmdFollow CommandKind = "follow"
	// CmdExtend updates the browser's replay of an external cluster, which CmdFollow started. Command.Text is a
	// scenario with all clients and the new requests and faults. While Frame.Seeking is set, the replay is still
	// catching up, and the UI resends the command with empty text.
	CmdExtend CommandKind = "extend"
	// CmdDetach stops mirroring a live cluster, and turns its run so far into an ordinary, editable one.
	CmdDetach CommandKind = "detach"
	// CmdEdit replaces the scenario with Text, and keeps the playhead's time. If only actions after the playhead
	// differ, the run continues or forks from there. Otherwise it is replayed from the start.
	CmdEdit CommandKind = "edit"
	// CmdInjectBug restarts the run with the bug named in Text, or without a bug if Text is empty.
	CmdInjectBug CommandKind = "inject"
	// CmdAdvance moves the playhead forward by Time, simulating as needed. To keep the UI responsive, it stops early
	// after a limited number of events. Frame.Time is the time actually reached.
	CmdAdvance CommandKind = "advance"
	// CmdSeek moves the playhead to Time, forwards or backwards.
	CmdSeek CommandKind = "seek"
	// CmdStep moves the playhead by Command.Events simulation events, backwards if that is negative.
	CmdStep CommandKind = "step"
	// CmdFind moves the playhead to the next or previous event of kind Command.Mark, such as an election.
	CmdFind CommandKind = "find"
	// CmdAct performs the action in Text, such as "crash S2", at the playhead. If the user has rewound, it forks a
	// new branch, so that the events already simulated are kept.
	CmdAct CommandKind = "act"
	// CmdUndo removes the last user action of the current branch and seeks to its time.
	CmdUndo CommandKind = "undo"
	// CmdRedo repeats the action that was undone last.
	CmdRedo CommandKind = "redo"
	// CmdSwitchBranch shows another version of the run, the branch with ID Command.Branch, at the same simulated
	// time.
	CmdSwitchBranch CommandKind = "switch"
	// CmdDropBranch deletes a forked version of the run: the branch with ID Command.Branch.
	CmdDropBranch CommandKind = "drop"
	// CmdCompare shows the branch with ID Command.Branch side by side with the current one. ID -1 ends the
	// comparison.
	CmdCompare CommandKind = "compare"
	// CmdShowViolation moves playback to the run's first property violation, such as a stale read.
	CmdShowViolation CommandKind = "showViolation"
	// CmdSetView replaces the display options with Command.View.
	CmdSetView CommandKind = "setView"
	// CmdComplete returns completions of a console command in Frame.Completions.
	CmdComplete CommandKind = "complete"
	// CmdShare encodes the current run as a shareable link, and returns it in Frame.Link.
	CmdShare CommandKind = "share"
	// CmdGrade is like CmdShare, and also checks the run as castaway grade would check that link. Command.Text is the
	// task, as a link or a scenario, or "" for the run itself. The result is in Frame.Grade.
	CmdGrade CommandKind = "grade"
	// CmdExport returns the clients' operations so far in Frame.History, as JSON lines that `castaway check` reads.
	CmdExport CommandKind = "export"
)

// ViewOptions holds the UI's display settings, which determine the optional data that each Frame includes.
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
	// Until is the simulated time at which the timeline panel ends, or 0 to show everything simulated so far.
	Until int64 `json:"until"`
	// Key is a store key whose local value is displayed on every member. The default is the busiest key.
	Key string `json:"key,omitempty"`
}

// MarkKind is a kind of event, such as an election or a fault, to which CmdFind can move the playhead.
type MarkKind string

// The kinds of events that CmdFind can jump to.
const (
	MarkElection MarkKind = "election"
	MarkCommit   MarkKind = "commit"
	MarkResponse MarkKind = "response"
	MarkFault    MarkKind = "fault"
	// MarkCaption is the time of a `say` (caption) or `mark` (bookmark) line in the scenario.
	MarkCaption MarkKind = "caption"
)
