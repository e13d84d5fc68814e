package bugpage

import (
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Page is everything on the page of a bug, except for its sources.
type Page struct {
	Title string `json:"title"`
	// Intro explains the concept that the bug is about.
	Intro  []Span `json:"intro"`
	Figure Kind   `json:"figure"`
	// Focus is the log index that a logs figure is about.
	Focus uint64 `json:"focus,omitempty"`
	Wrong Run    `json:"wrong"`
	Right Run    `json:"right"`
	// Note stands below the two rules.
	Note []Span `json:"note,omitempty"`
	// Sandbox is the URL fragment of a run in the lab that has the bug, but no faults.
	Sandbox string `json:"sandbox"`
}

// Kind is the figure that shows a bug.
type Kind string

// The kinds of figures.
const (
	KindLogs      Kind = "logs"
	KindVotes     Kind = "votes"
	KindStore     Kind = "store"
	KindLanes     Kind = "lanes"
	KindRevisions Kind = "revisions"
)

// Span is a part of a sentence.
type Span struct {
	Text string `json:"text"`
	Bold bool   `json:"bold,omitempty"`
}

// Run is the bug's scenario under one of the two rules.
type Run struct {
	Rule []Span `json:"rule"`
	// Outcome is the page's headline.
	Outcome string `json:"outcome"`
	Steps   []Step `json:"steps"`
	// Link is the URL fragment of the run in the lab.
	Link string `json:"link"`
	// EndsAt is the time of the violation at which the lab ends the run, or 0 if there is none.
	EndsAt int64 `json:"endsAt,omitempty"`
}

// Step is a moment of a run. It has the parts that the page's kind of figure needs.
type Step struct {
	Title string `json:"title"`
	Text  string `json:"text"`
	// At is the simulated time in nanoseconds.
	At        int64                 `json:"at"`
	Members   []Member              `json:"members"`
	Blocked   []display.BlockedLink `json:"blocked,omitempty"`
	Marks     []Mark                `json:"marks,omitempty"`
	Caption   *Caption              `json:"caption,omitempty"`
	Clients   []Client              `json:"clients,omitempty"`
	History   *figure.History       `json:"history,omitempty"`
	Lanes     *figure.Lanes         `json:"lanes,omitempty"`
	Revisions *figure.Revisions     `json:"revisions,omitempty"`
	// Votes shows the members, and their messages since the previous step.
	Votes *raftplay.Beat `json:"votes,omitempty"`
	// Holders shows the clients of a lock, and the keys.
	Holders *figure.Store `json:"holders,omitempty"`
}

// Member holds the fields of a frame's member that the figures draw.
type Member struct {
	ID            int                `json:"id"`
	Name          string             `json:"name"`
	Role          display.Role       `json:"role"`
	Term          uint64             `json:"term,omitempty"`
	Log           []Entry            `json:"log"`
	Commit        uint64             `json:"commit"`
	Durable       uint64             `json:"durable"`
	Missing       uint64             `json:"missing,omitempty"`
	SnapshotIndex uint64             `json:"snapshotIndex,omitempty"`
	Peers         []display.Peer     `json:"peers,omitempty"`
	Kind          display.MemberKind `json:"kind,omitempty"`
	Faults        []string           `json:"faults,omitempty"`
}

// Entry holds the fields of a frame's log entry that the logs figure draws.
type Entry struct {
	Index         uint64                 `json:"index"`
	Term          uint64                 `json:"term"`
	Label         string                 `json:"label"`
	Configuration *display.Configuration `json:"configuration,omitempty"`
}

// Mark is a note beside a member, which may be about the entry at Index.
type Mark struct {
	Member int    `json:"member"`
	Text   string `json:"text"`
	Index  uint64 `json:"index,omitempty"`
	Bad    bool   `json:"bad,omitempty"`
}

// Caption is a remark on the index in focus.
type Caption struct {
	Text string `json:"text"`
	Bad  bool   `json:"bad,omitempty"`
}

// Client is a client's latest request, and its response.
type Client struct {
	Name     string            `json:"name"`
	Request  string            `json:"request"`
	Response string            `json:"response"`
	Outcome  display.OpOutcome `json:"outcome"`
	Bad      bool              `json:"bad,omitempty"`
}
