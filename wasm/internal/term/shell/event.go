package shell

// Kind says what an [Event] reports.
type Kind string

// The kinds of events.
const (
	// Echo is a line of input at the moment when it is read: Text, after Prompt.
	Echo Kind = "echo"
	// Skipped is a line of a pasted transcript that is not run, because it is the output of a command.
	Skipped Kind = "skipped"
	// Stdout is a line of standard output: Text, without its line break.
	Stdout Kind = "stdout"
	// Stderr is a line of standard error.
	Stderr Kind = "stderr"
	// Remark has a Note about the most recent line of the job. One line can get several.
	Remark Kind = "note"
	// Started reports that the command line in Text goes on as a new Job, in the given State.
	Started Kind = "started"
	// Changed reports a new State of a Job.
	Changed Kind = "changed"
	// Ended reports the exit Status of a Job, or of a command line in the foreground.
	Ended Kind = "ended"
	// Ready reports that all input has been read, and that more is expected after Prompt. Until the next Ready, any
	// input is queued.
	Ready Kind = "ready"
)

// Prompt says who reads a line.
type Prompt string

// The prompts.
const (
	// CommandPrompt precedes a new command.
	CommandPrompt Prompt = "$ "
	// ContinuationPrompt precedes more of an incomplete command, such as a line of a here-document.
	ContinuationPrompt Prompt = "> "
	// InputPrompt precedes a line that a program reads, such as a comparison of etcdctl txn.
	InputPrompt Prompt = ""
)

// State says what a job is doing. The page that shows the job has the words for it.
type State string

// The states of a job.
const (
	// Running is the state of a command that ends in &, and Waiting that of one which was moved out of the foreground.
	Running State = "running"
	Waiting State = "waiting"

	// The states of etcdctl's commands.
	Watching       State = "watching"
	RenewingLease  State = "renewing-lease"
	WaitingForLock State = "waiting-for-lock"
	HoldingLock    State = "holding-lock"
	WaitingToLead  State = "waiting-to-lead"
	Leading        State = "leading"
	Listening      State = "listening"
	LostKey        State = "lost-key"
)

// Event is something that a terminal shows. Only the fields that its Kind names are set.
type Event struct {
	Kind Kind `json:"kind"`
	// Job is the number of the job that the event belongs to, counting from 1. 0 is the foreground.
	Job    int    `json:"job"`
	Text   string `json:"text"`
	Prompt Prompt `json:"prompt"`
	State  State  `json:"state,omitempty"`
	// Status is an exit status: 0 for success, and 130 after an interrupt.
	Status int   `json:"status,omitempty"`
	Note   *Note `json:"note,omitempty"`
}

// Note is an explanation for the margin. It is not part of the output.
type Note struct {
	// Text is a phrase or a few sentences. It is empty if the note only has a Revision.
	Text string `json:"text,omitempty"`
	// Revision is the revision of the change that the line reports.
	Revision int64 `json:"revision,omitempty"`
	// Failed marks the line FAILURE of a transaction.
	Failed bool `json:"failed,omitempty"`
	// Suggestion is input to offer to the user, such as a corrected command. It can have several lines.
	Suggestion string `json:"suggestion,omitempty"`
}
