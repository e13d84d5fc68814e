package protocol

// Frame is everything that the playground shows at one point of a run. Times are simulated nanoseconds since the
// start of the run. Members are numbered from 1.
type Frame struct {
	// Time is the position of the playhead.
	Time int64 `json:"time"`
	// Head is the latest time simulated so far: the right end of the timeline.
	Head int64 `json:"head"`
	// Next is the time of the next event, or 0 if there is none. It lets the UI skip idle periods.
	Next int64 `json:"next"`
	// Events counts the events up to the playhead.
	Events int64 `json:"events"`
	// Hash covers all events up to the playhead, as 16 hex digits.
	Hash string `json:"hash"`
	// Rules is "paper" or "etcd".
	Rules string `json:"rules"`
	// Seed is a string in JSON, because JavaScript's numbers are exact only up to 2^53.
	Seed uint64 `json:"seed,string"`
	// Bug is the planted bug, "" for none.
	Bug string `json:"bug"`
	// Start and End bound the interesting part of the run, which begins shortly before the scenario's first action.
	// They are set only in the first frame of a run.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// Summary describes the state of the cluster in one sentence.
	Summary string `json:"summary"`
	// Caption is the scenario's current caption, "" for none.
	Caption string `json:"caption,omitempty"`
	// Lesson is set if the scenario has goals.
	Lesson *Lesson `json:"lesson,omitempty"`
	// Notice is a message to show once, such as whether a shared link reproduced the original run.
	Notice  string   `json:"notice,omitempty"`
	Members []Member `json:"members"`
	// Membership is the newest configuration in the leader's log.
	Membership   Membership    `json:"membership"`
	BlockedLinks []BlockedLink `json:"blockedLinks"`
	// Links lists the network links whose settings differ from the default.
	Links []LinkState `json:"links,omitempty"`
	// Clients lists up to 12 clients. ClientCount is the total number.
	Clients     []ClientState `json:"clients"`
	ClientCount int           `json:"clientCount"`
	Messages    []Message     `json:"messages"`
	Store       Store         `json:"store"`
	// Trace lists the latest notable events, oldest first. Half of its capacity is reserved for responses to clients
	// and half for other events, so that neither displaces the other.
	Trace []TraceLine `json:"trace"`
	// TracePatch, if set, is sent instead of Trace and applies to the previous frame's Trace.
	TracePatch *TracePatch `json:"tracePatch,omitempty"`
	// Console lists the operations that the user sent as client "you", oldest first.
	Console []Op    `json:"console"`
	Verdict Verdict `json:"verdict"`
	// Branches lists all branches of the run. Branch is the current one.
	Branches []Branch `json:"branches"`
	Branch   int      `json:"branch"`
	// CanUndo and CanRedo report whether there is a user action to undo or redo.
	CanUndo bool `json:"canUndo"`
	CanRedo bool `json:"canRedo"`
	// Inspection shows the member selected by ViewOptions.Inspect.
	Inspection *Inspection `json:"inspection,omitempty"`
	// SpaceTime is the diagram of the period ViewOptions.Window before the playhead.
	SpaceTime *SpaceTime `json:"spaceTime,omitempty"`
	// Comparison is set while branches are compared.
	Comparison *Comparison `json:"comparison,omitempty"`
	// Completions is the result of the complete command.
	Completions []Completion `json:"completions,omitempty"`
	// TxnPreview is the transaction being typed, formatted like Op.Request. It is set by the complete command if its
	// text is a valid transaction.
	TxnPreview string `json:"txnPreview,omitempty"`
	// Link, History and Search are the results of the share, export and searchBug commands.
	Link    string       `json:"link,omitempty"`
	History string       `json:"history,omitempty"`
	Search  *SearchState `json:"search,omitempty"`
	// Tracks is absent if it has not changed, or if TracksPatch contains the changes.
	Tracks      *Tracks      `json:"tracks,omitempty"`
	TracksPatch *TracksPatch `json:"tracksPatch,omitempty"`
	// Scenario is the run as text, including the user's actions. It is absent if it has not changed.
	Scenario string `json:"scenario,omitempty"`
	// Saved is the serialized session, which the restore command takes along with Time, Events and the heads of the
	// branches. It is absent if it has not changed.
	Saved string `json:"saved,omitempty"`
	// Restoring means that the restore command has not finished and must be sent again.
	Restoring bool `json:"restoring,omitempty"`
	// Seeking means that the playhead has not reached its target yet, so the command must be sent again.
	Seeking bool `json:"seeking,omitempty"`
	// Problem explains why the last command failed. In that case nothing has changed.
	Problem *Problem `json:"problem,omitempty"`
	// Panicked is set if the engine has panicked and closed the run. The frame then contains only
	// Problem, and Link if there was a run.
	Panicked bool `json:"panicked,omitempty"`
}

// Role is the current role of a member.
type Role string

// The roles. RoleDown is a crashed member.
const (
	RoleFollower     Role = "follower"
	RolePreCandidate Role = "pre-candidate"
	RoleCandidate    Role = "candidate"
	RoleLeader       Role = "leader"
	RoleDown         Role = "down"
)

// Member is one member of the cluster.
type Member struct {
	ID   int    `json:"id"`
	Name string `json:"name"`
	Role Role   `json:"role"`
	Term uint64 `json:"term"`
	// Vote is the candidate that the member voted for in this term, or 0.
	Vote int `json:"vote"`
	// Leader is the leader as far as this member knows, or 0.
	Leader int `json:"leader"`
	// Isolated means that the member can't reach a majority.
	Isolated bool `json:"isolated"`
	// TimerFrom and TimerUntil are the start and end of the running election or heartbeat
	// timer, both 0 if there is none.
	TimerFrom  int64 `json:"timerFrom"`
	TimerUntil int64 `json:"timerUntil"`
	// Last, Durable, Commit and Applied are log indexes.
	Last    uint64 `json:"last"`
	Durable uint64 `json:"durable"`
	Commit  uint64 `json:"commit"`
	Applied uint64 `json:"applied"`
	// Revision is the current revision of the member's store.
	Revision int64 `json:"revision"`
	// Log is the tail of the member's log. All members show the same range of indexes.
	Log []Entry `json:"log"`
	// LogPatch, if set, is sent instead of Log and applies to the previous frame's Log.
	LogPatch *LogPatch `json:"logPatch,omitempty"`
	// DiskBytes is the size of its log file. UnsyncedBytes is the part of it that a crash can
	// lose now.
	DiskBytes     int64 `json:"diskBytes"`
	UnsyncedBytes int64 `json:"unsyncedBytes"`
	// Kind is the member's voting status in the newest configuration.
	Kind MemberKind `json:"kind"`
	// Paused means that the process is suspended. FatalError, if set, is why the member can never restart.
	Paused     bool   `json:"paused"`
	FatalError string `json:"fatalError,omitempty"`
	// ClockOffset is how far the member's clock is ahead of simulated time. ClockRate is its drift in parts per
	// million.
	ClockOffset int64 `json:"clockOffset"`
	ClockRate   int64 `json:"clockRate"`
	// DiskState describes a problem of its disk in a few words: "full", "slow x20", "fails to
	// sync". It is "" if there is none.
	DiskState string `json:"diskState,omitempty"`
	// SnapshotIndex is the last entry of its newest snapshot, 0 if it has none.
	SnapshotIndex uint64 `json:"snapshotIndex"`
	// LostLog describes how far the log reached before a disk fault destroyed part of it. It is "" if nothing was
	// lost.
	LostLog string `json:"lostLog,omitempty"`
	// Value is the value of ViewOptions.Key in the member's store, or "".
	Value string `json:"value,omitempty"`
}

// MemberKind is a member's voting status in a configuration.
type MemberKind string

// The kinds of members.
const (
	MemberVoter MemberKind = "voter"
	// Learners receive the log but do not vote.
	MemberLearner MemberKind = "learner"
	// A joining or leaving member votes in only one of the two majorities of a joint configuration.
	MemberJoining MemberKind = "joining"
	MemberLeaving MemberKind = "leaving"
	// An outsider has been removed, or has not been added yet.
	MemberOutsider MemberKind = "outsider"
)

// Membership is a configuration of the cluster.
type Membership struct {
	// Index is the index of its log entry, 0 for the initial configuration.
	Index     uint64 `json:"index"`
	Committed bool   `json:"committed"`
	// Joint says that decisions need a majority of both Voters and Outgoing.
	Joint    bool  `json:"joint"`
	Voters   []int `json:"voters"`
	Outgoing []int `json:"outgoing"`
	Learners []int `json:"learners"`
}

// Entry is one entry of a member's log.
type Entry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Label is a short text: "x=4", or "∅" for a leader's empty entry.
	Label string `json:"label"`
	// Detail is the complete command.
	Detail string `json:"detail"`
}

// LogPatch turns the previous frame's log into this one's: delete the entries at the positions in Removed, then
// append Entries.
type LogPatch struct {
	Removed []int   `json:"removed"`
	Entries []Entry `json:"entries"`
}

// BlockedLink is one direction of a network link that a partition blocks.
type BlockedLink struct {
	From int `json:"from"`
	To   int `json:"to"`
}

// LinkState describes how a network link differs from the default.
type LinkState struct {
	From int `json:"from"`
	To   int `json:"to"`
	// Text is short: "100ms..200ms", "drops 10%", "flaps every 500ms".
	Text string `json:"text"`
}

// ClientState is a client at the playhead.
type ClientState struct {
	Name string `json:"name"`
	// Member is the member that it last sent a request to, 0 for none yet.
	Member int `json:"member"`
	// Request is the request in flight, formatted like Op.Request, or "". Since is when it was sent.
	Request string `json:"request"`
	Since   int64  `json:"since"`
	// Serializable means that Request may return stale data.
	Serializable bool `json:"serializable"`
	// Outcome and Response describe the last completed operation. Until there is one, Outcome is pending and Response
	// is "".
	Outcome  OpOutcome `json:"outcome"`
	Response string    `json:"response"`
	Paused   bool      `json:"paused"`
	// Workload describes the client's program. It is "" for a manual client.
	Workload string `json:"workload,omitempty"`
}

// ReadKind is the consistency level of a read-only operation.
type ReadKind string

// The kinds of reads; everything else is "".
const (
	ReadLinearizable ReadKind = "linearizable"
	// Serializable reads may return stale data.
	ReadSerializable ReadKind = "serializable"
)

// MessageKind is the type of a message, which determines how it is drawn.
type MessageKind string

// The kinds of messages.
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
	// A pre-vote finds out whether an election could be won, without starting one.
	MsgPreVoteRequest MessageKind = "pre-vote-request"
	MsgPreVoteReply   MessageKind = "pre-vote-reply"
	// A snapshot is sent in chunks. Each reply says how many bytes have arrived.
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
	// ID is unique within the run.
	ID   int64       `json:"id"`
	Kind MessageKind `json:"kind"`
	// From and To are members; 0 stands for the client named Client.
	From   int    `json:"from"`
	To     int    `json:"to"`
	Client string `json:"client,omitempty"`
	Term   uint64 `json:"term"`
	// Sent and Arrives are the times of departure and delivery.
	Sent    int64 `json:"sent"`
	Arrives int64 `json:"arrives"`
	// Count is the number of entries it carries.
	Count int `json:"count"`
	// Positive means that a reply grants or accepts something.
	Positive bool `json:"positive"`
	// Lost means that a partition currently blocks the message.
	Lost bool `json:"lost"`
	// Significant means that a vote, new entries or a client's request depend on the message, unlike a heartbeat.
	Significant bool `json:"significant,omitempty"`
	// Read is set for the request and response of a read-only operation.
	Read ReadKind `json:"read,omitempty"`
	// Label describes the message in a few words.
	Label string `json:"label"`
	// Name identifies the message in scenario actions, such as "S1>S2 AppendEntries 3.7". It may be "".
	Name string `json:"name,omitempty"`
	// Fields describes its contents.
	Fields []Field `json:"fields"`
}

// Field is a named value of a message or member, formatted for display.
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Changed means that the last event changed the value.
	Changed bool `json:"changed,omitempty"`
}

// Store is the store of one member at the playhead.
type Store struct {
	Member   int   `json:"member"`
	Revision int64 `json:"revision"`
	// Keys lists the first 200 keys in order.
	Keys []Key `json:"keys"`
	// Count is the number of all keys.
	Count int64 `json:"count"`
	// At is the revision shown. Compacted is the highest revision that can't be shown any more.
	At        int64 `json:"at"`
	Compacted int64 `json:"compacted"`
	// Leases and Watchers are always current, whatever revision is shown.
	Leases   []Lease   `json:"leases"`
	Watchers []Watcher `json:"watchers"`
}

// Lease is a lease of a store.
type Lease struct {
	// ID is in hexadecimal, as etcdctl prints it.
	ID string `json:"id"`
	// TTL and Remaining are in simulated nanoseconds. Remaining is measured by the leader's
	// clock, and is -1 if there is no leader that measures it.
	TTL       int64    `json:"ttl"`
	Remaining int64    `json:"remaining"`
	Keys      []string `json:"keys"`
}

// Watcher is a watch of a client.
type Watcher struct {
	Client string `json:"client"`
	// Member is the member that serves the watch.
	Member int `json:"member"`
	// Span describes the keys that it watches.
	Span string `json:"span"`
	// Next is the next revision to send. Lagging means that the store has already reached it.
	Next    int64 `json:"next"`
	Lagging bool  `json:"lagging"`
	// Received counts the events that the client has received. Changes describes the last few of
	// them, oldest first.
	Received int64    `json:"received"`
	Changes  []string `json:"changes"`
}

// Key is one key of a store.
type Key struct {
	Key            string `json:"key"`
	Value          string `json:"value"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	Version        int64  `json:"version"`
	// Lease is the lease that the key is attached to, "" for none.
	Lease string `json:"lease,omitempty"`
}

// TraceLine describes one event of the trace.
type TraceLine struct {
	Time int64    `json:"time"`
	Kind LineKind `json:"kind"`
	Text string   `json:"text"`
}

// TracePatch turns the previous frame's trace into this one's, like LogPatch.
type TracePatch struct {
	Removed []int       `json:"removed"`
	Lines   []TraceLine `json:"lines"`
}

// LineKind is the category of an event in the trace, which determines its style.
type LineKind string

// The kinds of lines.
const (
	LineElection LineKind = "election"
	LineFault    LineKind = "fault"
	LineResponse LineKind = "response"
	LineRefused  LineKind = "refused"
	LineUnknown  LineKind = "unknown"
	LineOther    LineKind = "other"
)

// OpOutcome is the result of a client's operation.
type OpOutcome string

// The outcomes. OpFailed is a transaction whose comparison was false. OpRefused is a definite error: the request had
// no effect.
const (
	OpPending   OpOutcome = "pending"
	OpSucceeded OpOutcome = "succeeded"
	OpFailed    OpOutcome = "failed"
	OpRefused   OpOutcome = "refused"
	OpUnknown   OpOutcome = "unknown"
)

// Op is one operation of a client.
type Op struct {
	// ID is the operation's index in the history.
	ID     int    `json:"id"`
	Client string `json:"client"`
	// Member is the member that the request was sent to.
	Member int   `json:"member"`
	Call   int64 `json:"call"`
	// Return is the completion time, or 0 while the operation is pending.
	Return  int64     `json:"return"`
	Outcome OpOutcome `json:"outcome"`
	// Request is the formatted request. A transaction has a line for each condition and each step:
	// "txn", "if …", "and …", "then …", "else …".
	Request string `json:"request"`
	// Command is the console command for Request, if the two differ.
	Command string `json:"command,omitempty"`
	// Response describes the response and its revision, or why there was no response.
	Response string `json:"response"`
	// Serializable means that the response may be stale, because the member served it locally.
	Serializable bool `json:"serializable"`
	// Effect is when the operation was first applied by any member, or 0. Revision is the store's revision at that
	// time.
	Effect   int64 `json:"effect"`
	Revision int64 `json:"revision"`
}

// Tracks holds the contents of the timeline's tracks, for the whole run up to Frame.Head.
type Tracks struct {
	Roles []RoleSpan `json:"roles"`
	// Faults are drawn as bands over the time axis: crashes, pauses and partitions.
	Faults []FaultSpan `json:"faults"`
	// Ops lists up to 500 operations: the newest ones, or the last that began before ViewOptions.Until.
	Ops     []Op     `json:"ops"`
	Clients []string `json:"clients"`
	// Marks lists the named moments and captions of the scenario.
	Marks []Mark `json:"marks"`
	// Violation is the time of the first violation, -1 if there is none.
	Violation int64 `json:"violation"`
}

// TracksPatch turns the previous frame's Tracks into this one's. First, delete the first …Removed
// elements of each list. Then put element i of the new ones at index …At[i], where it replaces
// the old element or extends the list.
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

// Mark is a moment of the scenario with a name or a caption.
type Mark struct {
	Time int64  `json:"time"`
	Text string `json:"text"`
}

// RoleSpan is a period in which a member kept its role and term. Until is 0 if it has not
// ended.
type RoleSpan struct {
	Member int    `json:"member"`
	From   int64  `json:"from"`
	Until  int64  `json:"until"`
	Role   Role   `json:"role"`
	Term   uint64 `json:"term"`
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

// The verdicts; an empty result does not occur.
const (
	ResultLinearizable VerdictResult = "linearizable"
	ResultViolation    VerdictResult = "violation"
	ResultUndecided    VerdictResult = "undecided"
)

// Verdict is the checker's result for the history up to the playhead.
type Verdict struct {
	Result     VerdictResult `json:"result"`
	Operations int           `json:"operations"`
	// Reason explains a violation or an undecided result in a sentence.
	Reason string `json:"reason,omitempty"`
	// Checks lists the result for each property.
	Checks []Check `json:"checks"`
	// ExcusedBy describes an earlier fault that no replicated system can tolerate, or is "". Violations after such a
	// fault prove nothing.
	ExcusedBy string `json:"excusedBy,omitempty"`
	// Cause is set for a violation.
	Cause *Cause `json:"cause,omitempty"`
	// CrossCheck is set from the end of the scenario on, if it has operations.
	CrossCheck *CrossCheck `json:"crossCheck,omitempty"`
}

// CrossCheck says whether porcupine confirms the verdict on the linearizability of the history.
type CrossCheck struct {
	Text string `json:"text"`
	// Disagreed is set if the checkers have opposite results, which is a bug in Castaway.
	Disagreed bool `json:"disagreed"`
}

// Check is the result for one property of the run.
type Check struct {
	Name   string        `json:"name"`
	Result VerdictResult `json:"result"`
	Reason string        `json:"reason,omitempty"`
}

// Cause explains a violation.
type Cause struct {
	// Time is when the violation becomes visible.
	Time int64 `json:"time"`
	// Property is the name of the violated property. Text explains the violation in sentences.
	Property string   `json:"property"`
	Text     []string `json:"text"`
	// Ops lists the contradicting operations by ID. Members lists the affected members.
	Ops     []int `json:"ops"`
	Members []int `json:"members"`
}

// Problem explains why a command failed.
type Problem struct {
	// Line and Column are the 1-based position in the scenario, or 0 if the problem is not in the scenario.
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Text   string `json:"text"`
}

// Branch is one version of the run.
type Branch struct {
	ID int `json:"id"`
	// Parent is the branch that this one forked from, or -1 for the main branch.
	Parent int `json:"parent"`
	// At is the time of the fork. Head is how far the branch has been simulated, and Events is the number of events
	// up to there, which may include only some of the events at time Head.
	At     int64 `json:"at"`
	Head   int64 `json:"head"`
	Events int64 `json:"events"`
	// Label describes the branch's first action in a few words: "crash S1".
	Label string `json:"label"`
}

// Comparison shows another branch next to the current one.
type Comparison struct {
	Branch int `json:"branch"`
	// At is the time of the first difference, -1 if there is none. Left is the event in the
	// current branch, and Right the one in the other.
	At    int64  `json:"at"`
	Left  string `json:"left"`
	Right string `json:"right"`
	// Summary describes the state of the other branch's cluster at the playhead.
	Summary string `json:"summary"`
	// Members, Store and Tracks are those of the other branch at that time. Tracks and TracksPatch
	// are absent in the same cases as in Frame.
	Members     []Member     `json:"members"`
	Store       Store        `json:"store"`
	Tracks      *Tracks      `json:"tracks,omitempty"`
	TracksPatch *TracksPatch `json:"tracksPatch,omitempty"`
	Verdict     Verdict      `json:"verdict"`
}

// Inspection shows the internal state of a member.
type Inspection struct {
	Member int `json:"member"`
	// Persistent and Volatile are the variables of Figure 2 of the Raft paper, in the same order. The leader's
	// variables are in Peers. Extra lists variables that the figure does not have.
	Persistent []Field `json:"persistent"`
	Volatile   []Field `json:"volatile"`
	Extra      []Field `json:"extra"`
	// Peers lists what a leader or candidate knows about the others.
	Peers []Peer `json:"peers"`
	Files []File `json:"files"`
}

// Peer is what a member knows about another one.
type Peer struct {
	ID int `json:"id"`
	// Next and Match are the leader's nextIndex and matchIndex.
	Next  uint64 `json:"next"`
	Match uint64 `json:"match"`
	// Vote is the peer's response to a candidate: "granted", "refused", or "" for none.
	Vote string `json:"vote,omitempty"`
	// Changed means that the last event changed one of these values.
	Changed bool `json:"changed,omitempty"`
}

// File is a file on a member's disk.
type File struct {
	Name string `json:"name"`
	// Cached is the file's size in bytes as the process sees it, and Durable its size on the medium.
	Cached  int64 `json:"cached"`
	Durable int64 `json:"durable"`
	// Sectors has one character for each of the last 512 sectors: "d" durable, "c" only in the
	// page cache, "x" damaged.
	Sectors string `json:"sectors"`
	// Records describes the newest records of a log, newest last.
	Records []string `json:"records"`
}

// SpaceTime is a part of the run as a diagram, with time running downwards and a track for each
// member.
type SpaceTime struct {
	From   int64   `json:"from"`
	Until  int64   `json:"until"`
	Arrows []Arrow `json:"arrows"`
	// Points lists events at members: crashes, elections, commits, faults.
	Points []Point `json:"points"`
}

// Arrow is the path of a message.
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
	// LostInTransit is set if the network dropped the message. Other dropped messages are drawn up to their receiver.
	LostInTransit bool   `json:"lostInTransit,omitempty"`
	Label         string `json:"label"`
	// Count, Positive and Read have the same meaning as in Message.
	Count    int      `json:"count"`
	Positive bool     `json:"positive"`
	Read     ReadKind `json:"read,omitempty"`
}

// Point marks an event on a member's track in the space-time diagram.
type Point struct {
	Time   int64    `json:"time"`
	Member int      `json:"member"`
	Kind   LineKind `json:"kind"`
	Text   string   `json:"text"`
}

// Completion is one possible continuation of a command.
type Completion struct {
	// Text is the complete command, and Word its last word.
	Text string `json:"text"`
	Word string `json:"word"`
	// Hint explains the word.
	Hint string `json:"hint"`
}

// SearchState is the progress of the fuzzer's search for a run that exposes a bug.
type SearchState struct {
	Bug string `json:"bug"`
	// Runs, Simulated and Features are the number of runs, their simulated time, and the
	// features that they covered.
	Runs      int   `json:"runs"`
	Simulated int64 `json:"simulated"`
	Features  int   `json:"features"`
	// Property is the property that the failing run violates, or "" until one is found. ShrinkAttempts counts the
	// attempts to shrink it, and Lines is the length of the smallest scenario so far.
	Property       string `json:"property,omitempty"`
	ShrinkAttempts int    `json:"shrinkAttempts"`
	Lines          int    `json:"lines"`
	// Scenario is the smallest scenario, once Done is set.
	Scenario string `json:"scenario,omitempty"`
	Done     bool   `json:"done"`
}

// Lesson is the interactive part of a scenario: its quiz question and goals.
type Lesson struct {
	Goals []Goal `json:"goals"`
	// Question is the scenario's first question, if it has one.
	Question *Question `json:"question,omitempty"`
}

// Question is a multiple-choice question that is shown before the run continues from time At.
type Question struct {
	At      int64            `json:"at"`
	Text    string           `json:"text"`
	Choices []QuestionChoice `json:"choices"`
}

// QuestionChoice is a possible answer.
type QuestionChoice struct {
	Text    string `json:"text"`
	Correct bool   `json:"correct"`
}

// Goal is a task for the reader of a lesson. Goals can be reached in any order.
type Goal struct {
	Text string `json:"text"`
	// Reached reports whether the goal has been reached at the playhead. At is when, or 0.
	Reached bool  `json:"reached"`
	At      int64 `json:"at"`
	// Hints are shown one after the other.
	Hints []string `json:"hints"`
	// Offers are actions that lead to the goal, in this order.
	Offers []Offer `json:"offers"`
}

// Offer is a suggested action, shown as a button.
type Offer struct {
	Text string `json:"text"`
	// Action is the text for the act command.
	Action string `json:"action"`
	// Member and Client are the targets of the action, or 0 and "".
	Member int    `json:"member"`
	Client string `json:"client"`
}
