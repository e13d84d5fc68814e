package protocol

import (
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/term/board"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Frame is everything that the lab shows at one moment of a run. Times are simulated nanoseconds since its start.
type Frame struct {
	Time int64 `json:"time"`
	// End is the latest time that the run has reached, or that its scenario mentions.
	End int64 `json:"end"`
	// Simulated is the latest time that the run has reached.
	Simulated int64 `json:"simulated"`
	// Hash covers all events up to Time, as 16 hex digits.
	Hash string `json:"hash"`
	// Beat says how playback continues.
	Beat Beat `json:"beat"`
	// Halt is a reason for playback to pause, or "". It counts when it appears.
	Halt string `json:"halt"`

	Timing   Timing        `json:"timing"`
	Setup    Setup         `json:"setup"`
	Headline raftplay.Note `json:"headline"`
	// Waits says which messages and fsyncs the cluster is waiting for, or is "". It is the headline at a stop.
	Waits   string  `json:"waits"`
	Story   []Step  `json:"story"`
	Strip   Strip   `json:"strip"`
	Offers  []Offer `json:"offers"`
	Goals   []Goal  `json:"goals"`
	Verdict Verdict `json:"verdict"`

	// Cluster is the figure, and Flying are the messages on their way.
	Cluster raftplay.Cluster   `json:"cluster"`
	Flying  []raftplay.Message `json:"flying"`
	Cards   []Card             `json:"cards"`
	// Links lists the links whose settings differ from the default.
	Links []LinkState `json:"links"`
	// Members has the logs, and what the menus need.
	Members []display.Member `json:"members"`
	Store   Store            `json:"store"`
	// Requests are the last ones, or those that conflict.
	Requests []Bar `json:"requests"`

	// These are empty unless ViewOptions asks for them.
	SpaceTime []raftplay.Message `json:"spaceTime"`
	Details   []MemberDetails    `json:"details"`
	LogTable  LogTable           `json:"logTable"`
	Scenario  string             `json:"scenario"`

	Result Result `json:"result"`
}

// Setup is what changes only with a move or a new run.
type Setup struct {
	// Question or else Description is from the comments at the top of the scenario.
	Question    string `json:"question"`
	Description string `json:"description"`
	// Seed is a string, because JavaScript's numbers are exact only up to 2^53.
	Seed  string `json:"seed"`
	Rules []Rule `json:"rules"`
	// Options are those of "pre-vote", "check-quorum" and "etcd" that are on.
	Options []string `json:"options"`
	// Bug is a known bug, or the statements of rules that have no switch, or "".
	Bug string `json:"bug"`
	// IsOwn is set if the run has begun as the lab's own cluster.
	IsOwn      bool `json:"isOwn"`
	IsLive     bool `json:"isLive"`
	HasMoves   bool `json:"hasMoves"`
	HasTraffic bool `json:"hasTraffic"`
	// NextMember is the ID for a new member.
	NextMember int  `json:"nextMember"`
	CanUndo    bool `json:"canUndo"`
}

// Timing is what the dials show. Its durations are averages.
type Timing struct {
	// Sync is the duration of an fsync on a disk that is not slowed.
	Sync    int64          `json:"sync"`
	Members []MemberTiming `json:"members"`
	// A member's election timeout is random, from MinElection to MaxElection.
	MinElection int64 `json:"minElection"`
	MaxElection int64 `json:"maxElection"`
	Heartbeat   int64 `json:"heartbeat"`
}

// MemberTiming says how slow a member is.
type MemberTiming struct {
	Name string `json:"name"`
	Sync int64  `json:"sync"`
	// Latencies has that of the link to each of Timing.Members.
	Latencies []int64 `json:"latencies"`
}

// Result is the outcome of one command.
type Result struct {
	// IsPending is set if the command needs more time. The frame is then empty, and the page sends CmdContinue.
	IsPending bool `json:"isPending,omitempty"`
	// Problem says why the command has failed, in which case nothing has changed.
	Problem *Problem `json:"problem,omitempty"`
	// Panicked is set if the engine has discarded its run, to which Link then leads.
	Panicked bool `json:"panicked,omitempty"`
	// Notice is a message to show once, such as whether a link has reproduced its run.
	Notice string `json:"notice,omitempty"`
	// Saved is the scenario that restores the visit, if that has changed.
	Saved string `json:"saved,omitempty"`
	// SavedLines comes with Saved, and is like Outline.Lines.
	SavedLines []OutlineLine `json:"savedLines,omitempty"`
	// Outline is the result of CmdOutline.
	Outline *Outline `json:"outline,omitempty"`

	// Link is a URL fragment, and Text a scenario or a history.
	Link  string `json:"link,omitempty"`
	Text  string `json:"text,omitempty"`
	Grade *Grade `json:"grade,omitempty"`
	// Completions are whole command lines.
	Completions []string        `json:"completions,omitempty"`
	Message     *MessageDetails `json:"message,omitempty"`
}

// Beat is a stretch of playback. The page moves the flying messages and the timers, and then sends CmdPlay.
type Beat struct {
	Kind  BeatKind `json:"kind"`
	Until int64    `json:"until"`
	// Seconds is its time on screen at the normal speed.
	Seconds float64 `json:"seconds"`
	// IsWaitMove is set during a MoveWait, which skips time even at the speed "Real time".
	IsWaitMove bool `json:"isWaitMove,omitempty"`
	// Timers has the Elapsed of each member of the cluster at its end. It may be empty.
	Timers []int `json:"timers"`
}

// BeatKind says what happens in a Beat.
type BeatKind string

// The kinds of beats.
const (
	// BeatMove shows consequences of the last step. The page speeds up if there are many.
	BeatMove BeatKind = "move"
	// BeatRest leads on to the next step of the story.
	BeatRest BeatKind = "rest"
	// BeatRealTime is a sample of a busy run.
	BeatRealTime BeatKind = "real time"
	// BeatIdle has nothing but heartbeats, and no step follows.
	BeatIdle BeatKind = "idle"
)

// Step is a move with its consequences. One in the future has only its title.
type Step struct {
	// Number is 0 for the start of the cluster.
	Number   int    `json:"number"`
	Time     int64  `json:"time"`
	Title    string `json:"title"`
	IsFuture bool   `json:"isFuture,omitempty"`
	// Caption is from the scenario's `say` lines.
	Caption string          `json:"caption,omitempty"`
	Lines   []Line          `json:"lines,omitempty"`
	Notes   []raftplay.Note `json:"notes,omitempty"`
	// Answer is that of Setup.Question. The last of the question's steps gets it once its consequences are over.
	Answer string `json:"answer,omitempty"`
	// Duration is that of the step's requests that have ended, such as "21 ms". IsSlow is set if one has taken over
	// twice the usual time, and Delay then says what it has waited for, if that is known.
	Duration string `json:"duration,omitempty"`
	IsSlow   bool   `json:"isSlow,omitempty"`
	Delay    string `json:"delay,omitempty"`
}

// Strip is the time axis below the story. It covers the run up to Frame.Simulated.
type Strip struct {
	// From is the time at which the axis begins.
	From int64 `json:"from"`
	// IsBusy is set if the cluster also works between the requests, for clients that have no lane.
	IsBusy   bool          `json:"isBusy"`
	Tenures  []Tenure      `json:"tenures"`
	Requests []RequestSpan `json:"requests"`
	// Stops has the times of the stops that are known so far, except for those of the moves themselves.
	Stops []int64 `json:"stops"`
}

// Span is a stretch of time. To is 0 if it has not ended.
type Span struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Duration is rounded as in the story, or "" if the span has not ended.
	Duration string `json:"duration"`
}

// Tenure is a time in which one leader has a quorum. If Leader is 0, it is an outage, in which none has.
type Tenure struct {
	Span   Span  `json:"span"`
	Leader int   `json:"leader"`
	Term   int64 `json:"term"`
}

// RequestSpan is the time from a request to its response, or until its client has given up.
type RequestSpan struct {
	Span Span `json:"span"`
	// Client is as in Card.
	Client    string `json:"client"`
	HasFailed bool   `json:"hasFailed,omitempty"`
	IsSlow    bool   `json:"isSlow,omitempty"`
	// LongestWait is set if the story explains why the request was slow.
	LongestWait *Span `json:"longestWait,omitempty"`
}

// Line is a line of a command or of its output, which may have been printed Count times.
type Line struct {
	Kind  shell.Kind `json:"kind"`
	Text  string     `json:"text"`
	Count int        `json:"count"`
	// Suggestion is a command to offer, such as a corrected one.
	Suggestion string `json:"suggestion,omitempty"`
}

// Offer is a button for a move.
type Offer struct {
	Label string `json:"label"`
	Move  Move   `json:"move"`
}

// Rule is the switch for a rule of Raft.
type Rule struct {
	Name string `json:"name"`
	Text string `json:"text"`
	// Source is its name in the paper, and Effect what happens without it.
	Source string `json:"source"`
	Effect string `json:"effect"`
	// Lesson is the name of its page.
	Lesson string `json:"lesson"`
	IsOn   bool   `json:"isOn"`
	// IsAttacked is set if the rule is off, and the run begins with the known attack on it.
	IsAttacked bool `json:"isAttacked"`
}

// Card is a client in the figure.
type Card struct {
	// Client is its name in moves, or "" if the visitor does not control it.
	Client string `json:"client"`
	Name   string `json:"name"`
	// Member is the one that it uses.
	Member   int           `json:"member"`
	Status   string        `json:"status"`
	Tone     raftplay.Tone `json:"tone"`
	IsPaused bool          `json:"isPaused"`
	// Dish is what it would write next, and SeenRevision the mod revision of the lunch when it last saw that.
	Dish         string       `json:"dish"`
	SeenRevision int64        `json:"seenRevision"`
	Prompt       shell.Prompt `json:"prompt"`
	Jobs         []Job        `json:"jobs"`
}

// Outline contains what the page needs to list saved visits and tell them apart.
type Outline struct {
	// Heading is the first line of the opening comment.
	Heading string `json:"heading"`
	// LastActions contains up to two actions or typed commands.
	LastActions []string `json:"lastActions"`
	// Lines contains everything that somebody wrote or did, but not what the engine derives from that.
	Lines []OutlineLine `json:"lines"`
}

// OutlineLine is a line of a scenario in canonical form. IsTimed is set unless it's a setting or a comment.
type OutlineLine struct {
	Text    string `json:"text"`
	IsTimed bool   `json:"isTimed,omitempty"`
}

// Job is a command that has not ended. Number 0 is the foreground.
type Job struct {
	Number int         `json:"number"`
	Text   string      `json:"text"`
	State  shell.State `json:"state,omitempty"`
}

// Store is the content of one member's store.
type Store struct {
	// Member is 0 if none runs.
	Member  int           `json:"member"`
	Figures board.Figures `json:"figures"`
	Lanes   []Lane        `json:"lanes"`
	// Notes name the members whose stores are older.
	Notes []string `json:"notes"`
}

// Lane is the place of a client's last read, or of its watch, among the revisions of the store.
type Lane struct {
	Client string `json:"client"`
	// Text is such as "has read at 5".
	Text string `json:"text"`
	// Revision is the one that was read, or else the first one that the watch has not got yet.
	Revision  int64 `json:"revision"`
	HasFailed bool  `json:"hasFailed,omitempty"`
	IsWatch   bool  `json:"isWatch,omitempty"`
	// Pending has the revisions with changes that the watch has yet to get.
	Pending []int64 `json:"pending,omitempty"`
}

// MemberDetails has a member's variables, with the names of Figure 2 where they have one, and the files on its disk.
type MemberDetails struct {
	Name    string  `json:"name"`
	Figure2 []Field `json:"figure2"`
	Extra   []Field `json:"extra"`
	Files   []File  `json:"files"`
}

// MessageDetails describes a message.
type MessageDetails struct {
	// Kind is its name in the paper or in etcd, such as "AppendEntries".
	Kind   string  `json:"kind"`
	Fields []Field `json:"fields"`
	// Name selects it in the actions drop and delay, or is "". IsRaft is set if it can also be duplicated.
	Name   string `json:"name"`
	IsRaft bool   `json:"isRaft"`
}

// Goal is a task for the learner.
type Goal struct {
	Text    string `json:"text"`
	Reached bool   `json:"reached"`
	// Hints are revealed one at a time.
	Hints []string `json:"hints"`
}

// Grade says whether a run would be accepted as homework.
type Grade struct {
	// Earned says for each goal of the task whether it counts.
	Earned []bool `json:"earned"`
	// Reason says why the run would not get full marks, or is "" if it would.
	Reason string `json:"reason"`
}

// LinkState describes a network link whose latency, loss or other settings a fault has changed.
type LinkState struct {
	From int `json:"from"`
	To   int `json:"to"`
	// Text summarizes the link's non-default settings, such as "drops 10%" or "flaps every 500ms".
	Text string `json:"text"`
}

// Field is a named value of a message or member, formatted for display.
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// File is a file on a member's disk.
type File struct {
	Name string `json:"name"`
	// Cached is the file's size in bytes, including unsynced writes in the page cache.
	Cached int64 `json:"cached"`
	// Durable is the file's size in bytes on stable storage.
	Durable int64 `json:"durable"`
	// Sectors has one character for each of the last 512 sectors: "d" durable, "c" only in the
	// page cache, "x" damaged.
	Sectors string `json:"sectors"`
	// Records describes the file's last records, oldest first, if it is the current write-ahead log file.
	Records []string `json:"records"`
}

// LogTable has the terms in all logs, from one index on.
type LogTable struct {
	FirstIndex uint64 `json:"firstIndex"`
	// Terms has a row for each of the frame's Members. An entry that a snapshot has replaced has the term 0.
	Terms [][]uint64 `json:"terms"`
}

// Problem is the error that the UI shows when the engine rejects a Command.
type Problem struct {
	// Line and Column are the 1-based position in the scenario, or 0 if the problem is not in the scenario.
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Text   string `json:"text"`
}
