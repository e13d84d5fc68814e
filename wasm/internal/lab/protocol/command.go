package protocol

// Command is a request from the lab to its engine. Kind determines which other fields apply.
type Command struct {
	Kind CommandKind `json:"kind"`
	Text string      `json:"text,omitempty"`
	// Time is in simulated nanoseconds.
	Time int64        `json:"time,omitempty"`
	Move *Move        `json:"move,omitempty"`
	View *ViewOptions `json:"view,omitempty"`
	// ID is that of a raftplay.Message.
	ID   int64 `json:"id,omitempty"`
	IsOn bool  `json:"isOn,omitempty"`
	// IsOwn says that the visitor has just made the run in CmdOpenLink, so that there is nothing to compare it with.
	IsOwn bool `json:"isOwn,omitempty"`
	// Finishes skips to the end of the step in progress before CmdMove, or to the present after CmdExtend.
	Finishes bool `json:"finishes,omitempty"`
	// Hash is that of a live cluster at the end of the scenario in Text, or "".
	Hash string `json:"hash,omitempty"`
}

// CommandKind selects what a Command does.
type CommandKind string

// The commands that open a run. They go to Time if that is set. Otherwise, a visit opens at its end, a scenario with a
// violation at that, and a question or any other scenario before its first step.
const (
	// CmdOpen opens the scenario in Text, and CmdOpenLink the one in a link.
	CmdOpen     CommandKind = "open"
	CmdOpenLink CommandKind = "openLink"
	// CmdExample opens one of visit.Example before its first move.
	CmdExample CommandKind = "example"
	// CmdFollow mirrors a cluster outside the browser, whose run so far is in Text. CmdExtend has the next part, and
	// CmdDetach turns it into an ordinary run.
	CmdFollow CommandKind = "follow"
	CmdExtend CommandKind = "extend"
	CmdDetach CommandKind = "detach"
)

// The commands that move through a run.
const (
	// CmdContinue goes on with a command whose result is pending. Any other command cancels that.
	CmdContinue CommandKind = "continue"
	// CmdPlay goes to Time, the end of a beat. CmdSeek goes to any Time.
	CmdPlay CommandKind = "play"
	CmdSeek CommandKind = "seek"
	// CmdStep goes to the next stop of the run, and CmdBack to the previous one. Every message, fsync and timeout that
	// matters is in progress at a stop, and its effects are at a later one.
	CmdStep CommandKind = "step"
	CmdBack CommandKind = "back"
	// CmdSnap goes to the last stop up to Time.
	CmdSnap CommandKind = "snap"
	// CmdFinish skips to the end of the step in progress, after a CmdSeek if Time is set.
	CmdFinish CommandKind = "finish"
)

// The commands that change a run. They can be undone.
const (
	// CmdMove makes Move, after a CmdSeek if Time is set.
	CmdMove CommandKind = "move"
	CmdUndo CommandKind = "undo"
	CmdRedo CommandKind = "redo"
	// CmdEdit runs the scenario in Text instead.
	CmdEdit CommandKind = "edit"
	// CmdSetRule, CmdSetBug and CmdSetSeed replay the moves with the rule or option, the known bug or the seed in Text.
	CmdSetRule CommandKind = "setRule"
	CmdSetBug  CommandKind = "setBug"
	CmdSetSeed CommandKind = "setSeed"
	// CmdSetTimeout starts the run over with the shortest election timeout in Text, such as "1s". The visitor's moves
	// go, because their times were chosen for the old timeout.
	CmdSetTimeout CommandKind = "setTimeout"
)

// The commands that ask for something.
const (
	CmdSetView CommandKind = "setView"
	// CmdComplete completes the last word of the command line in Text.
	CmdComplete CommandKind = "complete"
	// CmdDecode returns the text of a file whose bytes are in Text, in base64.
	CmdDecode CommandKind = "decode"
	// CmdOutline returns the Outline of the scenario in Text, without opening it.
	CmdOutline CommandKind = "outline"
	// CmdInspect describes the message ID, which was sent at Time.
	CmdInspect CommandKind = "inspect"
	// CmdScenario returns the visit as a scenario, and CmdShare as a link.
	CmdScenario CommandKind = "scenario"
	CmdShare    CommandKind = "share"
	// CmdExperiment is like CmdScenario, but prepares the scenario for runs with many seeds.
	CmdExperiment CommandKind = "experiment"
	// CmdGrade is like CmdShare, and checks the run as castaway grade would check that link. Text is the task, as a
	// link or a scenario, or "" for the run itself.
	CmdGrade CommandKind = "grade"
	// CmdExport returns the history so far, as JSON lines that castaway check reads.
	CmdExport CommandKind = "export"
)

// Move is something that a visitor does to the cluster.
type Move struct {
	Kind   MoveKind `json:"kind"`
	Client string   `json:"client,omitempty"`
	Text   string   `json:"text"`
}

// MoveKind says what the Text of a Move is.
type MoveKind string

// The kinds of moves. Their values appear in scenarios.
const (
	// MoveAction has an action of a scenario, such as "crash S1".
	MoveAction MoveKind = "move"
	// MoveTraffic pauses or resumes the workloads, and has no text.
	MoveTraffic MoveKind = "traffic"
	// MoveType has lines for the shell of Client. It becomes MoveInput if they continue a command.
	MoveType  MoveKind = "type"
	MoveInput MoveKind = "input"
	// MoveStop has the number of a job of Client, and MoveConnect the name of the member that it should use.
	MoveStop    MoveKind = "stop"
	MoveConnect MoveKind = "connect"
	// MoveWait has a duration.
	MoveWait MoveKind = "wait"
)

// ViewOptions selects the optional parts of frames.
type ViewOptions struct {
	// Store is the member whose store is shown, or 0 for the newest.
	Store     int  `json:"store,omitempty"`
	SpaceTime bool `json:"spaceTime,omitempty"`
	Details   bool `json:"details,omitempty"`
	LogTable  bool `json:"logTable,omitempty"`
	Scenario  bool `json:"scenario,omitempty"`
}
