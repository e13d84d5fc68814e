package protocol

import (
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Frame is everything that the playground shows at one point of a run. Times are simulated nanoseconds since the
// start of the run. Members are numbered from 1.
type Frame struct {
	// Time is the simulated time that this frame shows (the playhead), in nanoseconds.
	Time int64 `json:"time"`
	// Head is the latest time simulated so far: the right end of the timeline.
	Head int64 `json:"head"`
	// Next is the simulated time of the next event, or 0 if there is none. It lets the UI skip idle periods.
	Next int64 `json:"next"`
	// Events is the number of simulation events executed up to the playhead.
	Events int64 `json:"events"`
	// Hash is the run's fingerprint: a hash of all events up to the playhead, as 16 hex digits.
	Hash string `json:"hash"`
	// Rules names the preset of Raft options in use: "paper" or "etcd".
	Rules string `json:"rules"`
	// Seed determines the run's random choices. It is a JSON string, because JavaScript's numbers are exact only up
	// to 2^53.
	Seed uint64 `json:"seed,string"`
	// Bug is the name of the injected bug, or "" for none.
	Bug string `json:"bug"`
	// Start and End are the simulated times between which to play: from shortly before the scenario's first action to
	// the scenario's end. They are set only in the first frame of a run, and End also after an edit or a switch to
	// another branch.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// Key is the key of Member.Value, or "" if the store is empty.
	Key string `json:"key,omitempty"`
	// Summary describes the state of the cluster in one sentence.
	Summary string `json:"summary"`
	// Caption is the narration from the scenario's latest `say` line, or "" for none.
	Caption string `json:"caption,omitempty"`
	// Goals are those of the scenario, if it has any.
	Goals []Goal `json:"goals,omitempty"`
	// Notice is a message to show once, such as whether a shared link reproduced the original run.
	Notice  string           `json:"notice,omitempty"`
	Members []display.Member `json:"members"`
	// Leader is the member that can commit entries: it leads a majority in which nobody has a later term. 0 is none.
	Leader int `json:"leader,omitempty"`
	// Membership is the newest Raft configuration in the leader's log, committed or not.
	Membership   display.Membership    `json:"membership"`
	BlockedLinks []display.BlockedLink `json:"blockedLinks"`
	// Links lists the network links whose settings differ from the default.
	Links []LinkState `json:"links,omitempty"`
	// Clients lists up to 12 clients.
	Clients  []ClientState `json:"clients"`
	Messages []Message     `json:"messages"`
	Store    Store         `json:"store"`
	// Trace lists the latest notable events, oldest first. Half of its capacity is reserved for responses to clients
	// and half for other events, so that neither displaces the other.
	Trace []TraceLine `json:"trace"`
	// TracePatch, if set, is sent instead of Trace to save space. It lists the lines removed and added since the
	// previous frame.
	TracePatch *TracePatch `json:"tracePatch,omitempty"`
	// Console lists the etcdctl requests that the user has typed into the playground's console, oldest first.
	Console []Op    `json:"console"`
	Verdict Verdict `json:"verdict"`
	// Branches lists the alternative versions of the run that the user has forked. Branch is the ID of the one shown.
	Branches []Branch `json:"branches"`
	Branch   int      `json:"branch"`
	// CanUndo and CanRedo report whether there is a user action to undo or redo.
	CanUndo bool `json:"canUndo"`
	CanRedo bool `json:"canRedo"`
	// Inspection holds the Raft variables and disk files of the member selected in the UI, or nil if there is none.
	Inspection *Inspection `json:"inspection,omitempty"`
	// SpaceTime is the message sequence diagram for the last ViewOptions.Window nanoseconds, or nil if it is hidden.
	SpaceTime *SpaceTime `json:"spaceTime,omitempty"`
	// Comparison is the state of a second timeline branch, shown side by side, or nil if there is none.
	Comparison *Comparison `json:"comparison,omitempty"`
	// Completions lists the console's autocomplete suggestions, in response to CmdComplete.
	Completions []Completion `json:"completions,omitempty"`
	// TxnPreview is an if/then/else rendering of the transaction that the user is typing in the console. It is set in
	// response to CmdComplete, if the transaction is valid.
	TxnPreview string `json:"txnPreview,omitempty"`
	// Link is a shareable URL fragment that encodes the run. It is set in response to CmdShare.
	Link string `json:"link,omitempty"`
	// Grade is set in response to CmdGrade.
	Grade *Grade `json:"grade,omitempty"`
	// History holds the clients' operations as JSON lines. It is set in response to CmdExport.
	History string `json:"history,omitempty"`
	// Tracks is the content of the timeline panel. It is absent if it has not changed since the previous frame, or if
	// TracksPatch contains the changes.
	Tracks      *Tracks      `json:"tracks,omitempty"`
	TracksPatch *TracksPatch `json:"tracksPatch,omitempty"`
	// Scenario is the run as text, including the user's actions. It is absent if it has not changed.
	Scenario string `json:"scenario,omitempty"`
	// Saved is the serialized session, which the UI stores and passes to CmdRestore after a page reload. It is absent
	// if it has not changed since the previous frame.
	Saved string `json:"saved,omitempty"`
	// Restoring is set while a saved session is only partly replayed. The UI must resend CmdRestore to continue.
	Restoring bool `json:"restoring,omitempty"`
	// Seeking is set if a command hit its work limit before playback reached the requested time. The UI must resend
	// the command to continue.
	Seeking bool `json:"seeking,omitempty"`
	// Problem explains why the last command failed. In that case nothing has changed.
	Problem *Problem `json:"problem,omitempty"`
	// Panicked is set if the engine has panicked and discarded its simulation. The frame then contains only the error
	// (Problem) and, if a run was open, a share link to that run (Link).
	Panicked bool `json:"panicked,omitempty"`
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

// ClientState is the displayed state of a simulated client: its pending request and its last response.
type ClientState struct {
	Name string `json:"name"`
	// Member is the ID of the member that got the client's latest request, or 0 before the first request.
	Member int `json:"member"`
	// Request describes the client's pending request, or is "" if there is none.
	Request string `json:"request"`
	// Since is the simulated time at which the client sent its pending request.
	Since int64 `json:"since"`
	// Serializable is set if the pending request is a serializable read, which may return stale data.
	Serializable bool `json:"serializable"`
	// Outcome is the result of the client's last completed operation, or OpPending if none has completed.
	Outcome display.OpOutcome `json:"outcome"`
	// Response describes the response to the client's last completed operation, or is "" if none has completed.
	Response string `json:"response"`
	Paused   bool   `json:"paused"`
	// Latest is the pending operation, or else the last completed one. It is not set before the first request.
	Latest *Exchange `json:"latest,omitempty"`
	// Workload describes the client's program and its progress. It is "" for a client that only sends scheduled or
	// typed commands.
	Workload string `json:"workload,omitempty"`
}

// Exchange labels one request and its own response, for a client's card. Each list has alternatives, longest first.
type Exchange struct {
	Request []string `json:"request"`
	// Response is empty while the request is pending, and if the outcome says it all.
	Response []string `json:"response,omitempty"`
}

// ReadKind is the consistency level of a read-only operation.
type ReadKind string

// The consistency levels of reads. Operations that write have the empty ReadKind.
const (
	ReadLinearizable ReadKind = "linearizable"
	// Serializable reads may return stale data.
	ReadSerializable ReadKind = "serializable"
)

// MessageKind is the type of a message, which determines how it is drawn.
type MessageKind string

// The types of Raft and client messages that the UI draws differently.
const (
	MsgVoteRequest    MessageKind = "vote-request"
	MsgVoteReply      MessageKind = "vote-reply"
	MsgHeartbeat      MessageKind = "heartbeat"
	MsgEntries        MessageKind = "entries"
	MsgAppendReply    MessageKind = "append-reply"
	MsgForward        MessageKind = "forward"
	MsgReadIndex      MessageKind = "read-index"
	MsgReadIndexReply MessageKind = "read-index-reply"
	MsgClientRequest  MessageKind = "client-request"
	MsgClientReply    MessageKind = "client-reply"
	// MsgPreVoteRequest asks whether the sender could win an election, without starting one.
	MsgPreVoteRequest MessageKind = "pre-vote-request"
	MsgPreVoteReply   MessageKind = "pre-vote-reply"
	// MsgSnapshotChunk carries part of a snapshot to a follower, whose reply says how many bytes have arrived.
	MsgSnapshotChunk MessageKind = "snapshot"
	MsgSnapshotReply MessageKind = "snapshot-reply"
	// MsgTimeoutNow tells a member to start an election immediately.
	MsgTimeoutNow MessageKind = "timeout-now"
	// Watch requests and responses travel on a client's watch stream.
	MsgWatchRequest  MessageKind = "watch-request"
	MsgWatchResponse MessageKind = "watch-response"
)

// Message is one message in flight.
type Message struct {
	// ID identifies the message uniquely within a simulation run.
	ID   int64       `json:"id"`
	Kind MessageKind `json:"kind"`
	// From and To are the member IDs of the sender and the receiver. Either is 0 if that end is a client, whose name
	// is then in the Client field.
	From   int    `json:"from"`
	To     int    `json:"to"`
	Client string `json:"client,omitempty"`
	Term   uint64 `json:"term"`
	// Sent is the simulated time at which the message was sent, in nanoseconds.
	Sent int64 `json:"sent"`
	// Arrives is the simulated time at which the message is due at its receiver, in nanoseconds.
	Arrives int64 `json:"arrives"`
	// Count is the number of log entries or watch events in the message.
	Count int `json:"count"`
	// Positive is set for a successful reply, such as a granted vote or an accepted append.
	Positive bool `json:"positive"`
	// Lost means that a partition currently blocks the message.
	Lost bool `json:"lost"`
	// Significant is set if the message advances an election, replication or a client's request, unlike a heartbeat.
	Significant bool `json:"significant,omitempty"`
	// Read is the consistency level, if the message is the request or response of a read-only operation.
	Read ReadKind `json:"read,omitempty"`
	// Entry is the first entry of an AppendEntries, or the index and term of a candidate's last entry.
	Entry *display.Entry `json:"entry,omitempty"`
	// Label describes the message in a few words.
	Label string `json:"label"`
	// Name identifies the message in scenario actions, such as "S1>S2 AppendEntries 3.7". It may be "".
	Name string `json:"name,omitempty"`
	// Fields lists the message's fields, such as term and prevLogIndex, formatted for display.
	Fields []Field `json:"fields"`
}

// Field is a named value of a message or member, formatted for display.
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Changed is set if the member's most recent event changed the value, so that the UI can highlight it.
	Changed bool `json:"changed,omitempty"`
}

// Store is the displayed content of one member's key-value store: keys, leases and watchers.
type Store struct {
	Member   int   `json:"member"`
	Revision int64 `json:"revision"`
	// Keys lists the first 200 keys in order.
	Keys []Key `json:"keys"`
	// Count is the total number of keys at the revision shown, including those omitted from Keys.
	Count int64 `json:"count"`
	// At is the store revision at which the displayed keys were read.
	At int64 `json:"at"`
	// Compacted is the revision of the store's latest compaction, or 0 if there has been none.
	Compacted int64 `json:"compacted"`
	// Leases lists the current leases, even if the keys are shown at an older revision. So does Watchers for watches.
	Leases   []Lease   `json:"leases"`
	Watchers []Watcher `json:"watchers"`
}

// Lease is an etcd lease as the UI shows it, with its remaining time and attached keys.
type Lease struct {
	// ID is in hexadecimal, as etcdctl prints it.
	ID string `json:"id"`
	// TTL is the lease's granted time to live, in simulated nanoseconds.
	TTL int64 `json:"ttl"`
	// Remaining is the time until the lease expires by the leader's clock, in nanoseconds. It is -1 if no leader is
	// tracking the lease.
	Remaining int64    `json:"remaining"`
	Keys      []string `json:"keys"`
}

// Watcher is a client's open watch, and how far event delivery has progressed.
type Watcher struct {
	Client string `json:"client"`
	// Member is the member that serves the watch.
	Member int `json:"member"`
	// Span is the watched key or key range, formatted for display.
	Span string `json:"span"`
	// Next is the next revision to send to the watcher. Lagging is set if that revision is already committed.
	Next    int64 `json:"next"`
	Lagging bool  `json:"lagging"`
	// Received counts the events that the client has received. Changes describes the last few of
	// them, oldest first.
	Received int64    `json:"received"`
	Changes  []string `json:"changes"`
}

// Key is a key-value pair with its MVCC metadata, like etcd's KeyValue.
type Key struct {
	Key            string `json:"key"`
	Value          string `json:"value"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	Version        int64  `json:"version"`
	// Lease is the lease that the key is attached to, "" for none.
	Lease string `json:"lease,omitempty"`
}

// TraceLine is one simulation event, such as a crash or an election, formatted for the UI's event log.
type TraceLine struct {
	Time int64    `json:"time"`
	Kind LineKind `json:"kind"`
	Text string   `json:"text"`
}

// TracePatch is an incremental update of the displayed event trace. The UI deletes the lines at the indexes in Removed
// from its previous copy, and then appends Lines.
type TracePatch struct {
	Removed []int       `json:"removed"`
	Lines   []TraceLine `json:"lines"`
}

// LineKind is the category of an event in the trace, which determines its style.
type LineKind string

// The categories of lines in the event trace.
const (
	LineElection LineKind = "election"
	LineFault    LineKind = "fault"
	LineResponse LineKind = "response"
	LineStale    LineKind = "stale"
	LineRefused  LineKind = "refused"
	LineUnknown  LineKind = "unknown"
	LineOther    LineKind = "other"
)

// Op is a client operation in the history, formatted for display: its request, response and timing.
type Op struct {
	// ID is the operation's index in the history.
	ID     int    `json:"id"`
	Client string `json:"client"`
	// Member is the member that the request was sent to.
	Member int   `json:"member"`
	Call   int64 `json:"call"`
	// Return is the completion time, or 0 while the operation is pending.
	Return  int64             `json:"return"`
	Outcome display.OpOutcome `json:"outcome"`
	// Request is the formatted request. A transaction has a line for each condition and each step:
	// "txn", "if …", "and …", "then …", "else …".
	Request string `json:"request"`
	// Command is the request in etcdctl syntax, so that the user can send it again. It is set only for transactions
	// that were typed or scheduled, rather than generated by a workload.
	Command string `json:"command,omitempty"`
	// Response describes the response and its revision, or why there was no response.
	Response string `json:"response"`
	// Serializable means that the response may be stale, because the member served it locally.
	Serializable bool `json:"serializable"`
	// Effect is the simulated time at which a member first applied the operation, or 0 if none has. Revision is the
	// store's revision at that time.
	Effect   int64 `json:"effect"`
	Revision int64 `json:"revision"`
}

// Tracks holds the rows of the timeline panel: members' roles, faults and client operations over the whole run.
type Tracks struct {
	Roles []RoleSpan `json:"roles"`
	// Faults are drawn as bands over the time axis: crashes, pauses and partitions.
	Faults []FaultSpan `json:"faults"`
	// Ops lists the latest 500 client operations that began before the end of the displayed period.
	Ops     []Op     `json:"ops"`
	Clients []string `json:"clients"`
	// Marks lists the scenario's bookmarks and captions, which are drawn on the time axis.
	Marks []Mark `json:"marks"`
	// Violation is the simulated time at which the run first violated a checked property, or -1 if it has not.
	Violation int64 `json:"violation"`
}

// TracksPatch is an incremental update of the timeline panel's data (Tracks). To apply it to Roles, drop the first
// RolesRemoved elements, then store each Roles[i] at index RolesAt[i], which may extend the list. Faults and Ops work
// the same way.
type TracksPatch struct {
	RolesRemoved  int         `json:"rolesRemoved"`
	RolesAt       []int       `json:"rolesAt"`
	Roles         []RoleSpan  `json:"roles"`
	FaultsRemoved int         `json:"faultsRemoved"`
	FaultsAt      []int       `json:"faultsAt"`
	Faults        []FaultSpan `json:"faults"`
	OpsRemoved    int         `json:"opsRemoved"`
	OpsAt         []int       `json:"opsAt"`
	Ops           []Op        `json:"ops"`
	Violation     int64       `json:"violation"`
}

// Mark is a labeled point on the timeline, from a `mark` (bookmark) or `say` (caption) line of the scenario.
type Mark struct {
	Time int64  `json:"time"`
	Text string `json:"text"`
}

// RoleSpan is a period in which a member kept its role and term. Until is 0 if it has not
// ended.
type RoleSpan struct {
	Member int          `json:"member"`
	From   int64        `json:"from"`
	Until  int64        `json:"until"`
	Role   display.Role `json:"role"`
	Term   uint64       `json:"term"`
}

// FaultSpan is the period of a fault. Members are the affected members. Until is 0 if the fault has not ended.
type FaultSpan struct {
	From    int64  `json:"from"`
	Until   int64  `json:"until"`
	Members []int  `json:"members"`
	Label   string `json:"label"`
}

// VerdictResult is the result of checking a history or a single property.
type VerdictResult string

// The possible results of a check. For properties other than linearizability, ResultLinearizable means "holds".
const (
	ResultLinearizable VerdictResult = "linearizable"
	ResultViolation    VerdictResult = "violation"
	ResultUndecided    VerdictResult = "undecided"
)

// Verdict says whether the run, up to the playback position, is linearizable and satisfies the other checked
// properties.
type Verdict struct {
	Result     VerdictResult `json:"result"`
	Operations int           `json:"operations"`
	// Reason explains a violation or an undecided result in a sentence.
	Reason string `json:"reason,omitempty"`
	// Checks has one result for each checked property, such as election safety or linearizability.
	Checks []Check `json:"checks"`
	// ExcusedBy describes an earlier fault that no replicated system can tolerate, or is "". Violations after such a
	// fault prove nothing.
	ExcusedBy string `json:"excusedBy,omitempty"`
	// Cause says which property was violated, when, and by which operations. It is nil if there is no violation.
	Cause *Cause `json:"cause,omitempty"`
	// CrossCheck is porcupine's second opinion on the history. It is nil before the scenario's end, and for an empty
	// history.
	CrossCheck *CrossCheck `json:"crossCheck,omitempty"`
}

// CrossCheck says whether porcupine confirms the verdict on the linearizability of the history.
type CrossCheck struct {
	Text string `json:"text"`
	// Disagreed is set if porcupine and Castaway's checker reach opposite verdicts, which is a bug in Castaway.
	Disagreed bool `json:"disagreed"`
}

// Check says whether a run satisfies one property, such as election safety or linearizability.
type Check struct {
	Name   string        `json:"name"`
	Result VerdictResult `json:"result"`
	Reason string        `json:"reason,omitempty"`
}

// Cause explains a violation to the user: which property failed, when, and which operations and members are involved.
type Cause struct {
	// Time is the simulated time at which the violation first became observable.
	Time int64 `json:"time"`
	// Property is the name of the violated property. Text explains the violation in sentences.
	Property string   `json:"property"`
	Text     []string `json:"text"`
	// Ops holds the history indexes of the client operations that contradict each other.
	Ops []int `json:"ops"`
	// Members holds the IDs of the cluster members involved in the violation.
	Members []int `json:"members"`
	// Bars holds the operations to draw, if the property is linearizability. Text is then one sentence.
	Bars []Bar `json:"bars,omitempty"`
}

// Bar is an operation in the figure of a violation of linearizability.
type Bar struct {
	Client string `json:"client"`
	Member int    `json:"member"`
	// Call and Return are logical times, so no two are equal. Return and Revision are 0 if the outcome is unknown.
	Call     int64 `json:"call"`
	Return   int64 `json:"return"`
	Revision int64 `json:"revision"`
	// Request and Response are labels, such as "read lunch" and "pizza".
	Request  string `json:"request"`
	Response string `json:"response"`
	// Blamed marks the response that the checker could not explain.
	Blamed bool `json:"blamed"`
}

// Problem is the error that the UI shows when the engine rejects a Command.
type Problem struct {
	// Line and Column are the 1-based position in the scenario, or 0 if the problem is not in the scenario.
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Text   string `json:"text"`
}

// Branch is one alternative version of the run. The user forks a branch by rewinding and then acting.
type Branch struct {
	ID int `json:"id"`
	// Parent is the branch that this one forked from, or -1 for the main branch.
	Parent int `json:"parent"`
	// At is the simulated time at which this branch forked from its parent.
	At int64 `json:"at"`
	// Head is the latest time up to which this branch has been simulated.
	Head int64 `json:"head"`
	// Events counts the events simulated in this branch. It tells apart positions that have the same time.
	Events int64 `json:"events"`
	// Label describes the branch's first action in a few words: "crash S1".
	Label string `json:"label"`
}

// Comparison is the state of a second timeline branch, shown beside the current one, and where the two first differ.
type Comparison struct {
	Branch int `json:"branch"`
	// At is the simulated time at which the two compared versions of the run first differ, or -1 if they don't.
	At int64 `json:"at"`
	// Left describes the first differing event in the current branch, and Right its counterpart in the other branch.
	Left  string `json:"left"`
	Right string `json:"right"`
	// Members holds the state of each member in the branch shown beside the current one, at the same simulated time.
	Members []display.Member `json:"members"`
	Store   Store            `json:"store"`
	// Tracks is the content of this branch's timeline panel. It is nil if it has not changed since the previous
	// frame, or if TracksPatch contains the changes.
	Tracks      *Tracks      `json:"tracks,omitempty"`
	TracksPatch *TracksPatch `json:"tracksPatch,omitempty"`
	Verdict     Verdict      `json:"verdict"`
}

// Inspection is the content of the inspector panel: one member's Raft variables and disk files.
type Inspection struct {
	Member int `json:"member"`
	// Persistent and Volatile hold the state that Figure 2 of the Raft paper lists for all servers, in that order.
	Persistent []Field `json:"persistent"`
	Volatile   []Field `json:"volatile"`
	// Extra holds the member state that Figure 2 of the Raft paper omits, such as the snapshot and configuration.
	Extra []Field `json:"extra"`
	// Peers lists a leader's replication progress for each follower, or the votes that a candidate has received.
	Peers []display.Peer `json:"peers"`
	Files []File         `json:"files"`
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

// SpaceTime is a space-time (message sequence) diagram of the period From to Until, with one line per member.
type SpaceTime struct {
	From   int64   `json:"from"`
	Until  int64   `json:"until"`
	Arrows []Arrow `json:"arrows"`
	// Points lists events at members: crashes, elections, commits, faults.
	Points []Point `json:"points"`
}

// Arrow is a message in the space-time diagram, drawn from its sender to its receiver.
type Arrow struct {
	ID     int64       `json:"id"`
	Kind   MessageKind `json:"kind"`
	From   int         `json:"from"`
	To     int         `json:"to"`
	Client string      `json:"client,omitempty"`
	Term   uint64      `json:"term"`
	Sent   int64       `json:"sent"`
	// Arrived is when the message was delivered or dropped. If InFlight is set, it is the expected delivery time.
	Arrived  int64  `json:"arrived"`
	InFlight bool   `json:"inFlight"`
	Dropped  string `json:"dropped,omitempty"`
	// LostInTransit is set if the network dropped the message on the way, so that its arrow ends before the receiver.
	LostInTransit bool   `json:"lostInTransit,omitempty"`
	Label         string `json:"label"`
	// Count is the number of log entries or watch events in the message.
	Count int `json:"count"`
	// Entry is that of Message.
	Entry *display.Entry `json:"entry,omitempty"`
	// Positive is set for a successful reply, such as a granted vote or an accepted append.
	Positive bool `json:"positive"`
	// Read is the consistency level, if the message belongs to a read-only operation.
	Read ReadKind `json:"read,omitempty"`
}

// Point is an event at one member, such as a crash, drawn as a dot in the space-time (message sequence) diagram.
type Point struct {
	Time   int64    `json:"time"`
	Member int      `json:"member"`
	Kind   LineKind `json:"kind"`
	Text   string   `json:"text"`
}

// Completion is an autocomplete suggestion for the etcdctl command being typed in the console.
type Completion struct {
	// Text is the whole command line after accepting the suggestion. Word is the suggested word alone.
	Text string `json:"text"`
	Word string `json:"word"`
	// Hint is a short help text that is shown next to the suggested word.
	Hint string `json:"hint"`
}

// SearchCommand makes the engine's search service inject a bug, and look for a run that exposes it. Repeating the
// command with the same bug continues the search.
type SearchCommand struct {
	// Play, if it is set, is executed instead, and leaves the search in progress alone.
	Play *Play `json:"play,omitempty"`
	// Bug is the name of a known bug, or a student's statement `rule NAME EXPRESSION`.
	Bug string `json:"bug"`
	// ParseOnly only checks Bug, and leaves the search in progress alone.
	ParseOnly bool `json:"parseOnly,omitempty"`
	// Runs is the maximum number of simulations that this command runs.
	Runs int `json:"runs"`
}

// Play asks for the view of a level after some moves.
type Play struct {
	Level level.Level `json:"level"`
	Query level.Query `json:"query"`
}

// SearchState is the response to a SearchCommand: the progress of the search.
type SearchState struct {
	// Problem says why the command failed. If it is set, no other field is.
	Problem string      `json:"problem,omitempty"`
	Played  *level.View `json:"played,omitempty"`
	Bug     string      `json:"bug"`
	// Runs is the number of simulations that the fuzzer has run so far.
	Runs int `json:"runs"`
	// Simulated is the total simulated time of the fuzzer's runs, in nanoseconds.
	Simulated int64 `json:"simulated"`
	// Features is the number of distinct coverage features that the fuzzer's runs have reached.
	Features int `json:"features"`
	// Property names the violated property once the fuzzer has found a failing run. Until then it is "".
	Property string `json:"property,omitempty"`
	// ShrinkAttempts counts the attempts to minimize the failing scenario that the fuzzer found.
	ShrinkAttempts int `json:"shrinkAttempts"`
	// Lines is the number of lines in the smallest failing scenario so far.
	Lines int `json:"lines"`
	// Scenario is the text of the minimized failing scenario. It is "" until Done is set.
	Scenario string `json:"scenario,omitempty"`
	Done     bool   `json:"done"`
	// Agrees is set if a student's rule has the results of the paper's. Otherwise Evaluation shows a difference.
	Agrees     bool        `json:"agrees,omitempty"`
	Evaluation *Evaluation `json:"evaluation,omitempty"`
	// Counterexample is set if a student's rule is refuted. Evaluation is then the one that leads to the violation.
	Counterexample *Counterexample `json:"counterexample,omitempty"`
}

// Evaluation has the values of a rule's variables, and the results of the student's rule and of the paper's.
type Evaluation struct {
	Values   []string `json:"values"`
	Result   string   `json:"result"`
	Expected string   `json:"expected"`
	// Parts are the student's expression, cut into its variables and the text between them.
	Parts []ExpressionPart `json:"parts"`
}

// ExpressionPart is a piece of the text of a student's rule.
type ExpressionPart struct {
	Text string `json:"text"`
	// Variable is the index of the variable that Text names, or -1.
	Variable int `json:"variable"`
}

// Counterexample is a run that violates a property under a student's rule, and none under the paper's.
type Counterexample struct {
	// Detail describes the violation, and Harm what happens to a client, if the search has found that.
	Detail string `json:"detail"`
	Harm   string `json:"harm"`
	// Link is the URL fragment of the run in the lab.
	Link string `json:"link"`
	// Wrong and Paper are the run under either rule.
	Wrong []raftplay.Turn `json:"wrong"`
	Paper []raftplay.Turn `json:"paper"`
	// Member makes the evaluation that leads to the violation, at the end of Wrong[Turn].
	Member int `json:"member"`
	Turn   int `json:"turn"`
}

// Goal is a task for the learner.
type Goal struct {
	Text    string `json:"text"`
	Reached bool   `json:"reached"`
	// Hints are revealed one at a time.
	Hints []string `json:"hints"`
}
