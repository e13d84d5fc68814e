package session

// Frame is everything that the page shows at one time of a run. Times are simulated nanoseconds
// since the start of the run. Members are numbered from 1.
type Frame struct {
	// Time is the position of the playhead.
	Time int64 `json:"time"`
	// Head is the latest time simulated so far: the right end of the timeline.
	Head int64 `json:"head"`
	// Next is the time of the next event, so that the page can skip quiet periods; 0 if there
	// is none.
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
	// Start and End are set when a run has begun: the part of it that is worth watching. It starts
	// a little before the first thing that the scenario makes happen.
	Start int64 `json:"start,omitempty"`
	End   int64 `json:"end,omitempty"`
	// Sentence describes the current situation.
	Sentence string `json:"sentence"`
	// Caption is the scenario's current caption, "" for none.
	Caption string `json:"caption,omitempty"`
	// Lesson is set if the scenario has goals.
	Lesson *Lesson `json:"lesson,omitempty"`
	// Notice is a message to show once, such as the comparison of a link's run with this one.
	Notice  string   `json:"notice,omitempty"`
	Members []Member `json:"members"`
	// Membership is the newest configuration in the leader's log.
	Membership Membership `json:"membership"`
	Cuts       []Cut      `json:"cuts"`
	// Links lists the links with special settings.
	Links []LinkState `json:"links,omitempty"`
	// Clients lists up to maxClients clients. ClientCount is the number of all clients.
	Clients     []ClientState `json:"clients"`
	ClientCount int           `json:"clientCount"`
	Messages    []Message     `json:"messages"`
	Store       Store         `json:"store"`
	// Story lists the newest important events, oldest first. One half is for answers to clients
	// and one for all others, so that neither displaces the other.
	Story []Line `json:"story"`
	// StoryPatch, if set, turns the previous frame's Story into this one's.
	StoryPatch *StoryPatch `json:"storyPatch,omitempty"`
	// Console lists the commands that the page sent as client "you", oldest first.
	Console []Op    `json:"console"`
	Verdict Verdict `json:"verdict"`
	// Branches lists all branches of the run. Branch is the current one.
	Branches []Branch `json:"branches"`
	Branch   int      `json:"branch"`
	// CanUndo and CanRedo report whether Undo and Redo have something to do.
	CanUndo bool `json:"canUndo"`
	CanRedo bool `json:"canRedo"`
	// Inspection shows the member of Look.Inspect.
	Inspection *Inspection `json:"inspection,omitempty"`
	// SpaceTime shows the last Look.Window of the run before the playhead.
	SpaceTime *SpaceTime `json:"spaceTime,omitempty"`
	// Comparison is set while branches are compared.
	Comparison *Comparison `json:"comparison,omitempty"`
	// Completions, Link, History and Search are the results of the commands Complete, Share,
	// Export and SearchBug.
	Completions []Completion `json:"completions,omitempty"`
	// Typed is the transaction in the text of Complete, in the words of Op.Request; "" if there is
	// none, or it is not complete.
	Typed   string       `json:"typed,omitempty"`
	Link    string       `json:"link,omitempty"`
	History string       `json:"history,omitempty"`
	Search  *SearchState `json:"search,omitempty"`
	// Tracks is absent if it has not changed, or if TracksPatch contains the changes.
	Tracks      *Tracks      `json:"tracks,omitempty"`
	TracksPatch *TracksPatch `json:"tracksPatch,omitempty"`
	// Scenario is the run as text, including the actions of the page. It is absent if it has
	// not changed.
	Scenario string `json:"scenario,omitempty"`
	// Saved is the run as text for Restore, together with Time, Events and how far the branches
	// were seen. It is absent if it has not changed.
	Saved string `json:"saved,omitempty"`
	// Restoring means that Restore must be sent again.
	Restoring bool `json:"restoring,omitempty"`
	// OnTheWay means that the playhead has not reached its target yet, so that the command must
	// be sent again.
	OnTheWay bool `json:"onTheWay,omitempty"`
	// Problem explains why the last command failed. In that case nothing has changed.
	Problem *Problem `json:"problem,omitempty"`
	// Panicked is set if the engine has panicked and closed the run. The frame then contains only
	// Problem, and Link if there was a run.
	Panicked bool `json:"panicked,omitempty"`
}

// Role is the current role of a member.
type Role string

// The roles. Down is a crashed member.
const (
	Follower     Role = "follower"
	PreCandidate Role = "pre-candidate"
	Candidate    Role = "candidate"
	Leader       Role = "leader"
	Down         Role = "down"
)

// Member is one member of the cluster.
type Member struct {
	ID   int    `json:"id"`
	Name string `json:"name"`
	Role Role   `json:"role"`
	Term uint64 `json:"term"`
	// Vote is the member that it voted for in this term, 0 for none.
	Vote int `json:"vote"`
	// Leads is the member that it considers the leader, 0 for none.
	Leads int `json:"leads"`
	// CutOff means that it can't reach a majority.
	CutOff bool `json:"cutOff"`
	// TimerFrom and TimerUntil are the start and end of the running election or heartbeat
	// timer, both 0 if there is none.
	TimerFrom  int64 `json:"timerFrom"`
	TimerUntil int64 `json:"timerUntil"`
	// Last, Durable, Commit and Applied are log indexes.
	Last    uint64 `json:"last"`
	Durable uint64 `json:"durable"`
	Commit  uint64 `json:"commit"`
	Applied uint64 `json:"applied"`
	// Revision of its store.
	Revision int64 `json:"revision"`
	// Log is the end of its log. All members show the same range of indexes.
	Log []Entry `json:"log"`
	// LogPatch, if set, turns the previous frame's Log into this one's.
	LogPatch *LogPatch `json:"logPatch,omitempty"`
	// DiskBytes is the size of its log file. UnsyncedBytes is the part of it that a crash can
	// lose now.
	DiskBytes     int64 `json:"diskBytes"`
	UnsyncedBytes int64 `json:"unsyncedBytes"`
	// Kind is its place in the newest configuration.
	Kind MemberKind `json:"kind"`
	// Paused means that its process is stopped. Dead is the reason why it can never start
	// again, if there is one.
	Paused bool   `json:"paused"`
	Dead   string `json:"dead,omitempty"`
	// ClockOffset is how far its clock is ahead of simulated time. ClockRate is how fast it
	// gains, in millionths.
	ClockOffset int64 `json:"clockOffset"`
	ClockRate   int64 `json:"clockRate"`
	// DiskState describes a problem of its disk in a few words: "full", "slow x20", "fails to
	// sync". It is "" if there is none.
	DiskState string `json:"diskState,omitempty"`
	// SnapshotIndex is the last entry of its newest snapshot, 0 if it has none.
	SnapshotIndex uint64 `json:"snapshotIndex"`
	// Lost describes how far its log once reached, if it has lost a part of it, and otherwise
	// "".
	Lost string `json:"lost,omitempty"`
	// Value of the key Look.Key in its store, "" for none.
	Value string `json:"value,omitempty"`
}

// MemberKind is a member's place in a configuration.
type MemberKind string

// The kinds of members.
const (
	Voter MemberKind = "voter"
	// Learner members receive the log but have no vote.
	Learner MemberKind = "learner"
	// Joining and Leaving members vote in only one of the two majorities of a joint
	// configuration.
	Joining MemberKind = "joining"
	Leaving MemberKind = "leaving"
	// Outsider members have been removed, or have not been added yet.
	Outsider MemberKind = "outsider"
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

// LogPatch turns the previous frame's log into this one's: delete the entries at the indices
// Gone, then append Entries.
type LogPatch struct {
	Gone    []int   `json:"gone"`
	Entries []Entry `json:"entries"`
}

// Cut is a link that delivers no messages.
type Cut struct {
	From int `json:"from"`
	To   int `json:"to"`
}

// LinkState describes the special settings of a link.
type LinkState struct {
	From int `json:"from"`
	To   int `json:"to"`
	// Text is short: "100ms..200ms", "loses 10%", "flaps every 500ms".
	Text string `json:"text"`
}

// ClientState is a client at the playhead.
type ClientState struct {
	Name string `json:"name"`
	// Member is the member that it last sent a request to, 0 for none yet.
	Member int `json:"member"`
	// Request is the request that has no answer yet, "" if there is none, in the words of
	// Op.Request. Since is when it was sent.
	Request string `json:"request"`
	Since   int64  `json:"since"`
	// Serializable means that Request may return old data.
	Serializable bool `json:"serializable"`
	// Outcome and Answer are those of the last completed operation. Before the first one,
	// Outcome is pending and Answer is "".
	Outcome OpOutcome `json:"outcome"`
	Answer  string    `json:"answer"`
	Paused  bool      `json:"paused"`
	// About describes the workload, "" for a manual client.
	About string `json:"about,omitempty"`
}

// ReadKind marks messages of operations that only read.
type ReadKind string

// The kinds of reads; everything else is "".
const (
	ReadLinearizable ReadKind = "linearizable"
	// ReadSerializable reads may return old data.
	ReadSerializable ReadKind = "serializable"
)

// MessageKind distinguishes messages, which have different shapes on the page.
type MessageKind string

// The kinds of messages.
const (
	VoteRequest    MessageKind = "vote-request"
	VoteReply      MessageKind = "vote-reply"
	Heartbeat      MessageKind = "heartbeat"
	Entries        MessageKind = "entries"
	AppendReply    MessageKind = "append-reply"
	Forward        MessageKind = "forward"
	ReadIndex      MessageKind = "read-index"
	ReadIndexReply MessageKind = "read-index-reply"
	ClientRequest  MessageKind = "client-request"
	ClientReply    MessageKind = "client-reply"
	// PreVoteRequest and PreVoteReply ask whether an election could be won.
	PreVoteRequest MessageKind = "pre-vote-request"
	PreVoteReply   MessageKind = "pre-vote-reply"
	// SnapshotChunk is a part of a snapshot. SnapshotReply says how much has arrived.
	SnapshotChunk MessageKind = "snapshot"
	SnapshotReply MessageKind = "snapshot-reply"
	// TimeoutNow tells a member to start an election immediately.
	TimeoutNow MessageKind = "timeout-now"
	// WatchRequest and WatchResponse belong to a client's watch.
	WatchRequest  MessageKind = "watch-request"
	WatchResponse MessageKind = "watch-response"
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
	// Sent and Arrives are the start and end of its way.
	Sent    int64 `json:"sent"`
	Arrives int64 `json:"arrives"`
	// Count is the number of entries it carries.
	Count int `json:"count"`
	// Positive means that a reply grants or accepts something.
	Positive bool `json:"positive"`
	// Lost means that a cut currently blocks it.
	Lost bool `json:"lost"`
	// Matters means that a vote, new entries or a client's request depend on it, so that it is
	// worth watching.
	Matters bool `json:"matters,omitempty"`
	// Read says that a client's message is about a read.
	Read ReadKind `json:"read,omitempty"`
	// Label describes it in a few words.
	Label string `json:"label"`
	// Name is its name in actions, such as "S1>S2 AppendEntries 3.7", or "" if it has none.
	Name string `json:"name,omitempty"`
	// Fields describes its contents.
	Fields []Field `json:"fields"`
}

// Field is a name with a value, in words.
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
	// ID as etcdctl writes it, in hexadecimal.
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
	// Member that serves it.
	Member int `json:"member"`
	// Span describes the keys that it watches.
	Span string `json:"span"`
	// Next is the next revision to send. Lags means that the store already has it.
	Next int64 `json:"next"`
	Lags bool  `json:"lags"`
	// Heard counts the events that the client has received. Changes describes the last few of
	// them, oldest first.
	Heard   int64    `json:"heard"`
	Changes []string `json:"changes"`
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

// Line is the sentence for one event of the story.
type Line struct {
	Time int64    `json:"time"`
	Kind LineKind `json:"kind"`
	Text string   `json:"text"`
}

// StoryPatch turns the previous frame's story into this one's, like LogPatch.
type StoryPatch struct {
	Gone  []int  `json:"gone"`
	Lines []Line `json:"lines"`
}

// LineKind groups the sentences of the story.
type LineKind string

// The kinds of lines.
const (
	LineElection LineKind = "election"
	LineFault    LineKind = "fault"
	LineAnswer   LineKind = "answer"
	LineRefused  LineKind = "refused"
	LineUnknown  LineKind = "unknown"
	LineOther    LineKind = "other"
)

// OpOutcome is the result of a client's operation.
type OpOutcome string

// The outcomes. Failed is an answer that says no: a transaction whose
// comparison did not hold. Refused is a definite error: it did not happen.
const (
	Pending  OpOutcome = "pending"
	Answered OpOutcome = "answered"
	Failed   OpOutcome = "failed"
	Refused  OpOutcome = "refused"
	Unknown  OpOutcome = "unknown"
)

// Op is one operation of a client.
type Op struct {
	// ID is its number in the history, from 0.
	ID     int    `json:"id"`
	Client string `json:"client"`
	// Member it was sent to.
	Member int   `json:"member"`
	Call   int64 `json:"call"`
	// Return is 0 while it is pending.
	Return  int64     `json:"return"`
	Outcome OpOutcome `json:"outcome"`
	// Request is the request in words. A transaction has a line for each condition and each step:
	// "txn", "if …", "and …", "then …", "else …".
	Request string `json:"request"`
	// Command is what a person types for Request, if that is different.
	Command string `json:"command,omitempty"`
	// Answer describes the answer with its revision, or the reason why there was none.
	Answer string `json:"answer"`
	// Serializable means that the answer may contain old data, because the member did not ask
	// the others.
	Serializable bool `json:"serializable"`
	// Effect is when it took effect at the first member, 0 if it has not. Revision is the
	// store's revision at that time.
	Effect   int64 `json:"effect"`
	Revision int64 `json:"revision"`

	// raw is the operation as JSON, if it is known: most are sent many times.
	raw []byte
}

// Tracks holds the contents of the timeline's tracks, for the whole run up to Frame.Head.
type Tracks struct {
	Roles []RoleSpan `json:"roles"`
	// Faults are shown as bands over the time axis: crashes and cuts.
	Faults []FaultSpan `json:"faults"`
	// Ops lists up to 500 operations: the newest ones, or the last that began before
	// Look.Until.
	Ops     []Op     `json:"ops"`
	Clients []string `json:"clients"`
	// Marks lists the named moments and captions of the scenario.
	Marks []Mark `json:"marks"`
	// Violation is the time of the first violation, -1 if there is none.
	Violation int64 `json:"violation"`
}

// TracksPatch turns the previous frame's Tracks into this one's. First, delete the first …Gone
// elements of each list. Then put element i of the new ones at index …At[i], where it replaces
// the old element or extends the list.
type TracksPatch struct {
	RolesGone  int         `json:"rolesGone"`
	RolesAt    []int       `json:"rolesAt"`
	Roles      []RoleSpan  `json:"roles"`
	FaultsGone int         `json:"faultsGone"`
	FaultsAt   []int       `json:"faultsAt"`
	Faults     []FaultSpan `json:"faults"`
	OpsGone    int         `json:"opsGone"`
	OpsAt      []int       `json:"opsAt"`
	Ops        []Op        `json:"ops"`
	Violation  int64       `json:"violation"`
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

// FaultSpan is the period of a fault. Members are those that were cut off or crashed. Until is
// 0 if it has not ended.
type FaultSpan struct {
	From    int64  `json:"from"`
	Until   int64  `json:"until"`
	Members []int  `json:"members"`
	Label   string `json:"label"`
}

// VerdictResult is the judge's result.
type VerdictResult string

// The verdicts; an empty result does not occur.
const (
	Linearizable VerdictResult = "linearizable"
	Violation    VerdictResult = "violation"
	Undecided    VerdictResult = "undecided"
)

// Verdict is the judge's result for the history up to the playhead.
type Verdict struct {
	Result     VerdictResult `json:"result"`
	Operations int           `json:"operations"`
	// Reason explains a violation or an undecided result in a sentence.
	Reason string `json:"reason,omitempty"`
	// Checks lists everything that was checked. The cluster's own properties appear only if
	// they are broken.
	Checks []Check `json:"checks"`
	// Excuse is an earlier fault that no replicated system can survive, "" if there was none.
	// Violations after it prove nothing.
	Excuse string `json:"excuse,omitempty"`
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

// Check is one promise to clients, and whether the run keeps it.
type Check struct {
	Name   string        `json:"name"`
	Result VerdictResult `json:"result"`
	Reason string        `json:"reason,omitempty"`
}

// Cause explains a violation.
type Cause struct {
	// Time is the time to look at.
	Time int64 `json:"time"`
	// Property is the name of the broken property. Text explains the violation in sentences.
	Property string   `json:"property"`
	Text     []string `json:"text"`
	// Ops lists the contradicting operations by ID. Members lists the affected members.
	Ops     []int `json:"ops"`
	Members []int `json:"members"`
}

// Problem explains why a command failed.
type Problem struct {
	// Line and Column are the place in the scenario, from 1, or 0 if the problem is not in the
	// scenario.
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Text   string `json:"text"`
}

// Branch is one version of the run.
type Branch struct {
	ID int `json:"id"`
	// Parent is the branch that it left, -1 for the first.
	Parent int `json:"parent"`
	// At is the time at which it left its parent. Head is how far it was seen, and Events the
	// number of events seen, which may not be all of its last moment.
	At     int64 `json:"at"`
	Head   int64 `json:"head"`
	Events int64 `json:"events"`
	// Label describes its first action in a few words: "cut S1".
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
	// Sentence describes the situation in the other branch at the playhead.
	Sentence string `json:"sentence"`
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
	// Persistent and Volatile are the variables of Figure 2 of the paper, in its order. Those
	// of leaders are in Peers. Beyond lists variables that the figure does not have.
	Persistent []Field `json:"persistent"`
	Volatile   []Field `json:"volatile"`
	Beyond     []Field `json:"beyond"`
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
	// Vote is its answer to a candidate: "granted", "refused", or "" for none.
	Vote string `json:"vote,omitempty"`
	// Changed means that the last event changed one of these values.
	Changed bool `json:"changed,omitempty"`
}

// File is a file on a member's disk.
type File struct {
	Name string `json:"name"`
	// Cached and Durable are its sizes in bytes: for the process, and on the medium.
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
	// Arrived is when it arrived or was dropped. If Flying is set, it is when it is due.
	Arrived int64  `json:"arrived"`
	Flying  bool   `json:"flying"`
	Dropped string `json:"dropped,omitempty"`
	// Halfway is set if it was lost between the members. Otherwise a dropped message came as far as its receiver.
	Halfway bool   `json:"halfway,omitempty"`
	Label   string `json:"label"`
	// Count, Positive and Read have the same meaning as in Message.
	Count    int      `json:"count"`
	Positive bool     `json:"positive"`
	Read     ReadKind `json:"read,omitempty"`
}

// Point is an event at a member.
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

// SearchState is the progress of a search.
type SearchState struct {
	Bug string `json:"bug"`
	// Runs, Simulated and Features are the number of runs, their simulated time, and the
	// features that they covered.
	Runs      int   `json:"runs"`
	Simulated int64 `json:"simulated"`
	Features  int   `json:"features"`
	// Property is the property that the found run breaks, "" until one is found. Tries counts
	// the attempts to shrink it, and Lines is the length of the smallest scenario so far.
	Property string `json:"property,omitempty"`
	Tries    int    `json:"tries"`
	Lines    int    `json:"lines"`
	// Scenario is the smallest scenario, once Done is set.
	Scenario string `json:"scenario,omitempty"`
	Done     bool   `json:"done"`
}
