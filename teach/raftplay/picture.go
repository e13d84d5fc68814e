package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/report/display"
)

// Topic is a part of Raft that a picture can show.
type Topic string

// The topics, in the order in which the lessons introduce them.
const (
	// Values are what the members' stores have for LunchKey.
	Values Topic = "values"
	// Leaders includes partitions and the entries that a leader sends.
	Leaders Topic = "leaders"
	Logs    Topic = "logs"
	// Commits includes the followers' replies.
	Commits Topic = "commits"
	// Elections are candidates and their messages, and Votes whom each member has voted for.
	Elections Topic = "elections"
	Votes     Topic = "votes"
	Terms     Topic = "terms"
	// Timers includes all heartbeats.
	Timers Topic = "timers"
	Disks  Topic = "disks"
	// LastEntry is the end of a candidate's log, and PreviousEntry the consistency check of AppendEntries.
	LastEntry     Topic = "last-entry"
	PreviousEntry Topic = "previous-entry"
	// NoOps are the empty entries with which leaders begin their terms. The topic adds a sentence about each.
	NoOps Topic = "no-ops"
	// Reads are the messages with which a leader confirms a read.
	Reads Topic = "reads"
	// Indexes are nextIndex, matchIndex, leaderCommit and lastApplied.
	Indexes Topic = "indexes"
	// Sides are the groups into which a partition divides the members.
	Sides Topic = "sides"
)

// AllTopics lists every Topic.
var AllTopics = []Topic{
	Values, Leaders, Logs, Commits, Elections, Votes, Terms, Timers, Disks, LastEntry, PreviousEntry,
	NoOps, Reads, Indexes, Sides,
}

// ParseTopics returns the topics with the given names.
func ParseTopics(names []string) (topics []Topic, err error) {
	for _, name := range names {
		if !slices.Contains(AllTopics, Topic(name)) {
			return nil, fmt.Errorf("a figure can't draw %q: expected one of %v", name, AllTopics)
		}
		topics = append(topics, Topic(name))
	}
	return topics, nil
}

// LunchKey is the key that the lessons are about.
const LunchKey = "lunch"

// Turn is what has happened after a move.
type Turn struct {
	// Beats is never empty. The last one has the cluster at the end of the turn.
	Beats []Beat `json:"beats"`
	// Narration has a sentence for each change.
	Narration []Note `json:"narration,omitempty"`
}

// Still merges the turn into one beat, for a picture without animation. That has the final cluster, and the last
// maxMessages messages of all beats.
func (t Turn) Still() Beat {
	const maxMessages = 60
	var still Beat
	for _, b := range t.Beats {
		still = Beat{append(still.Messages, b.Messages...), b.Cluster}
	}
	still.Messages = lists.Last(still.Messages, maxMessages)
	return still
}

// Beat is some messages that travel together, and the cluster after their arrival.
type Beat struct {
	Messages []Message `json:"messages,omitempty"`
	Cluster  Cluster   `json:"cluster"`
}

// Message is an arrow between two members, or between a member and a client.
type Message struct {
	From string `json:"from"`
	To   string `json:"to"`
	// Details are further lines, which a small figure might have to omit.
	Label   string   `json:"label"`
	Details []string `json:"details,omitempty"`
	Tone    Tone     `json:"tone"`
	// Term is set for an AppendEntries if terms are shown. It is that of its last entry, or else that of its sender.
	Term uint64 `json:"term,omitempty"`
	// Fate is empty if the message has arrived.
	Fate Fate `json:"fate,omitempty"`
	// Minor is set for background traffic, such as a heartbeat. Its arrow does not replace that of an earlier message.
	Minor bool `json:"minor,omitempty"`
	// In the lab, ID is that of raftsim.MessageView, and Sent and Arrives are simulated nanoseconds.
	ID      int64 `json:"id,omitempty"`
	Sent    int64 `json:"sent,omitempty"`
	Arrives int64 `json:"arrives,omitempty"`
}

// Tone is the colour of a message or a response.
type Tone string

// The tones.
const (
	ToneRequest Tone = "request"
	ToneEntry   Tone = "entry"
	ToneVote    Tone = "vote"
	ToneYes     Tone = "yes"
	ToneNo      Tone = "no"
	ToneHarm    Tone = "harm"
)

// Fate says why a message has not arrived by the end of its turn.
type Fate string

// The fates.
const (
	Lost     Fate = "lost"
	InFlight Fate = "in flight"
)

// delivered is the Fate of a message that has arrived.
const delivered Fate = ""

// Cluster is the picture of a moment.
type Cluster struct {
	Members []Member `json:"members"`
	Clients []Client `json:"clients,omitempty"`
	// Blocked has only the links between running members.
	Blocked []display.BlockedLink `json:"blocked,omitempty"`
	// Sides replaces Blocked in the lab and with that topic, if a partition divides the members into groups.
	Sides []Side `json:"sides,omitempty"`
	// Indexes lists the log indexes that are drawn, in ascending order. With long logs, it has gaps.
	Indexes []uint64 `json:"indexes,omitempty"`
}

// Side is a group of members that reach each other, and nobody else.
type Side struct {
	Members []int `json:"members"`
	// Running of all Voters are on this side.
	Running int `json:"running"`
	Voters  int `json:"voters"`
	// HasQuorum is nil in a level, where the rule for quorums may be the bug that the learner is looking for.
	HasQuorum *bool `json:"hasQuorum,omitempty"`
}

// Member is a member of a Cluster. A field is zero unless its topic is shown.
type Member struct {
	ID   int          `json:"id"`
	Name string       `json:"name"`
	Role display.Role `json:"role"`
	Term uint64       `json:"term,omitempty"`
	// Pair is about LunchKey, or in the lab, about the key that was written last.
	Pair *Pair `json:"pair,omitempty"`
	// Votes is how many votes a candidate has counted.
	Votes int `json:"votes,omitempty"`
	// Tally says in the lab how far a candidate or a leader is from a quorum. It is nil if the member needs none.
	Tally *Tally `json:"tally,omitempty"`
	// IsSaving is set in the lab while the member waits for an fsync.
	IsSaving bool `json:"isSaving,omitempty"`
	// Elapsed is the part of the election timeout that has passed, in percent.
	Elapsed int     `json:"elapsed,omitempty"`
	Log     []Entry `json:"log,omitempty"`
	// Notes stand beside the member, such as "last vote: S2".
	Notes []string `json:"notes,omitempty"`
	// IsSaved says whether all its state is on disk. It is nil until the member has voted.
	IsSaved *bool `json:"isSaved,omitempty"`
	// SnapshotIndex is the last entry in its snapshot.
	SnapshotIndex uint64 `json:"snapshotIndex,omitempty"`
	// Commit is its commitIndex, Applied its lastApplied, and Peers a leader's progress.
	Commit  uint64         `json:"commit,omitempty"`
	Applied uint64         `json:"applied,omitempty"`
	Peers   []display.Peer `json:"peers,omitempty"`
	// Marked is set if a page blames the member.
	Marked bool `json:"marked,omitempty"`
}

// Pair is what a member's store contains for one key. Key and Value are formatted with [Quote].
type Pair struct {
	Key       string `json:"key"`
	Value     string `json:"value,omitempty"`
	IsMissing bool   `json:"isMissing,omitempty"`
	// Text is the label, such as "sushi", "x = 1", or "no lunch".
	Text string `json:"text"`
}

// Tally counts a candidate's votes, or the saved copies of an entry that a leader knows of.
type Tally struct {
	// Count of all Voters have agreed, and Quorum of them are needed.
	Count  int `json:"count"`
	Voters int `json:"voters"`
	Quorum int `json:"quorum"`
	// Text is a remark such as "2 of 5 votes".
	Text string `json:"text"`
}

// Entry is an entry of a log.
type Entry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term,omitempty"`
	Label string `json:"label"`
	// Tentative is set if the member does not know the entry to be committed.
	Tentative bool `json:"tentative,omitempty"`
	// Missed is set if a read has wrongly missed this write.
	Missed bool `json:"missed,omitempty"`
}

// Client is a card with a client's requests, oldest first.
type Client struct {
	Name     string    `json:"name"`
	Requests []Request `json:"requests,omitempty"`
}

// Request is a client's request, and its response so far.
type Request struct {
	Text     string `json:"text"`
	Response string `json:"response"`
	// Tone is ToneYes, ToneNo if the client was not served, or ToneHarm for both requests of a Harm.
	Tone Tone `json:"tone"`
}

// IsServed reports whether the client's last request has succeeded, and none has come to harm.
func (c Client) IsServed() bool {
	if slices.ContainsFunc(c.Requests, func(r Request) bool { return r.Tone == ToneHarm }) {
		return false
	}
	return len(c.Requests) > 0 && c.Requests[len(c.Requests)-1].Tone == ToneYes
}
