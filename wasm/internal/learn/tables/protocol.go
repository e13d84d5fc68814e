package tables

import "github.com/castaway-kv/castaway/teach/logtable"

// Command is a request of the page. No command depends on an earlier one.
type Command struct {
	Kind CommandKind `json:"kind"`
	// Text is a table, as logtable.Parse reads it.
	Text string `json:"text,omitempty"`

	// Member is the one whose future is wanted, and Entry is what that run is about, if anything.
	Member int            `json:"member,omitempty"`
	Entry  *logtable.Cell `json:"entry,omitempty"`

	// Level and Seed select a practice position. Seed is as logtable.ParseSeed reads it.
	Level   int               `json:"level,omitempty"`
	Seed    string            `json:"seed,omitempty"`
	Attempt *logtable.Attempt `json:"attempt,omitempty"`
}

// CommandKind selects what a Command does.
type CommandKind string

// The commands.
const (
	// CmdSolve returns the Table in Text, and its Answers.
	CmdSolve CommandKind = "solve"
	// CmdHistory returns the Run that leads to the table in Text.
	CmdHistory CommandKind = "history"
	// CmdFuture returns the Run that goes on from the table in Text until Member has won.
	CmdFuture CommandKind = "future"
	// CmdPractice returns the Table of a practice position, and what it Asks. With an Attempt, it adds Feedback and
	// the Answers.
	CmdPractice CommandKind = "practice"
)

// Response is the result of a Command.
type Response struct {
	// Problem says why there is no other result.
	Problem  string              `json:"problem,omitempty"`
	Table    *Table              `json:"table,omitempty"`
	Answers  *Answers            `json:"answers,omitempty"`
	Run      *Run                `json:"run,omitempty"`
	Asks     *logtable.Questions `json:"asks,omitempty"`
	Feedback *logtable.Feedback  `json:"feedback,omitempty"`
}

// Table has a row for each member.
type Table struct {
	Rows []Row `json:"rows"`
}

// Row is the log of a member.
type Row struct {
	Terms    []int `json:"terms"`
	IsHidden bool  `json:"isHidden,omitempty"`
	// LeadsTerm is set for the latest leader, if that is known.
	LeadsTerm int `json:"leadsTerm,omitempty"`
}

// Answers has all that the page can say about a table without a run.
type Answers struct {
	Possible logtable.Statement `json:"possible"`
	// Reason is set if the logs can't occur.
	Reason     *logtable.Reason `json:"reason,omitempty"`
	HasHistory bool             `json:"hasHistory"`
	// Majority is the number of votes that a winner needs.
	Majority int `json:"majority"`

	// Exactly one of Future and WhyNoFuture is set.
	Future      *Future `json:"future,omitempty"`
	WhyNoFuture string  `json:"whyNoFuture,omitempty"`
}

// Future says who can win, and what is safe.
type Future struct {
	Winners logtable.Statement `json:"winners"`
	Safe    logtable.Statement `json:"safe"`
	// Commit says what the marked leader may commit, if there is one.
	Commit  string   `json:"commit,omitempty"`
	Members []Member `json:"members"`
}

// Member has the prospects of a member, and of each entry in its log.
type Member struct {
	Statement logtable.Statement `json:"statement"`
	Voters    []int              `json:"voters"`
	// Refusing has the last entries of the members that refuse.
	Refusing []logtable.Cell `json:"refusing"`
	// IsWinner is about the next election. HasRun is also set if the member can only win a later one.
	IsWinner bool    `json:"isWinner"`
	HasRun   bool    `json:"hasRun"`
	Entries  []Entry `json:"entries"`
}

// Entry says what can become of an entry.
type Entry struct {
	Fate      logtable.Fate      `json:"fate"`
	Statement logtable.Statement `json:"statement"`
	Copies    []logtable.Cell    `json:"copies"`
	// Committer is a member in whose future the entry is committed, and Overwriter one in whose future it is lost.
	// Either may be logtable.Nobody.
	Committer  int `json:"committer"`
	Overwriter int `json:"overwriter"`
}

// Run is a history or a future that the simulator has performed.
type Run struct {
	Title        string `json:"title"`
	Introduction string `json:"introduction"`
	Steps        []Step `json:"steps"`
	// Conclusion belongs to the last step of a future.
	Conclusion *logtable.Statement `json:"conclusion,omitempty"`
	// Lost has the copies, in the table, of the entry that the run is about, if the run overwrites them.
	Lost []logtable.Cell `json:"lost"`

	// Link opens the run in the lab. It begins with "#".
	Link string `json:"link"`
	// TableTime is the time at which the members have the table's logs, in nanoseconds.
	TableTime int64 `json:"tableTime"`
}

// Step is one term of a Run.
type Step struct {
	Term   int   `json:"term"`
	Leader int   `json:"leader"`
	Voters []int `json:"voters"`
	// Before has each member's terms at the election, and After at the end of the term.
	Before [][]int `json:"before"`
	After  [][]int `json:"after"`
	// Text says what happens, and Election why the leader has won.
	Text     string `json:"text"`
	Election string `json:"election"`
}
