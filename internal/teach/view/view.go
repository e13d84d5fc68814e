// Package view defines what the playground shows of a lesson in progress. The engines of both tracks fill in these
// types, and the page renders them without further logic. It has no dependencies, so that each engine can link it.
package view

// Lesson is the state of a lesson after some moves.
type Lesson struct {
	// Question asks for a prediction before the first move. It is nil if the lesson has none.
	Question *Question `json:"question,omitempty"`
	Goals    []Goal    `json:"goals"`
	// Offers are the moves that the learner can make now.
	Offers []Offer `json:"offers"`
	// Headline and Narration describe what the last move has led to. Each element of Narration is a paragraph, which
	// may contain **bold** text, `code`, and revisions in braces: {8}, or {7 stale} for one that is out of date.
	Headline  string   `json:"headline"`
	Narration []string `json:"narration"`
	// DeadEnd explains why the remaining goals can no longer be reached. It is "" while they can.
	DeadEnd string `json:"deadEnd"`
	// Moves is the number of moves so far, each of which can be undone.
	Moves int `json:"moves"`
}

// Goal is a task for the learner.
type Goal struct {
	Text    string `json:"text"`
	Reached bool   `json:"reached"`
	// Hints are revealed one at a time.
	Hints []string `json:"hints"`
}

// Offer is a move that the page shows as a button.
type Offer struct {
	// Text is the button's label.
	Text string `json:"text"`
	// Move identifies the move to the engine.
	Move string `json:"move"`
	// Member and Client say where the move takes effect. They are 0 and "" if it concerns no member or client.
	Member int    `json:"member"`
	Client string `json:"client"`
}

// Question is a multiple-choice question. If several choices are correct, the learner must select all of them.
type Question struct {
	Text    string   `json:"text"`
	Choices []Choice `json:"choices"`
}

// Choice is a possible answer to a Question.
type Choice struct {
	Text    string `json:"text"`
	Correct bool   `json:"correct"`
}

// Setup says how to play a lesson of the Raft track.
type Setup struct {
	// Changes are statements that replace those of the scenario with the same keyword. One that begins with "at" is
	// added, and "no TEXT" removes the statements that begin with TEXT.
	Changes []string `json:"changes"`
	// Explore frees the learner from the goals, which the changes may have put out of reach: the moves of all goals
	// are on offer, and the run continues after a violation.
	Explore bool `json:"explore"`
	// Topics are what the lesson shows. The narration omits the others.
	Topics []Topic `json:"topics"`
}

// Topic is a part of Raft's state that a lesson can show.
type Topic string

// The topics.
const (
	// Terms includes roles, elections and the messages between members.
	Terms       Topic = "term"
	VotedFor    Topic = "votedFor"
	Log         Topic = "log"
	Disk        Topic = "disk"
	CommitIndex Topic = "commitIndex"
	// Progress is the leader's nextIndex and matchIndex.
	Progress    Topic = "nextIndex"
	Store       Topic = "store"
	LastApplied Topic = "lastApplied"
)

// Playback is what the Raft track adds to Lesson: how to animate the last move, and what its figure shows.
type Playback struct {
	// Start is the simulated time at which the last move was made, in nanoseconds. Stops lead from there to its end.
	Start int64  `json:"start"`
	Stops []Stop `json:"stops"`
	// Requests lists all requests of the lesson's clients so far, oldest first.
	Requests []Request `json:"requests"`
	// Messages are those of the turn that matter and have been sent, oldest first.
	Messages []Message `json:"messages"`
	// Stores has the content of each member's store, such as "x = 1, y = 2", in the order of the members.
	Stores []string `json:"stores"`
	// Free is set if the current goal suggests no moves, so that every member offers the same ones.
	Free bool `json:"free"`
}

// Stop is a point of an animation. Simulated time advances at a constant rate from one stop to the next.
type Stop struct {
	// Time is in simulated nanoseconds.
	Time int64 `json:"time"`
	// Travel is the real time from the previous stop, and Hold how long to stay here, both in milliseconds.
	Travel int `json:"travel"`
	Hold   int `json:"hold"`
}

// Message is a message between two members, as a labelled card.
type Message struct {
	// ID identifies the message in a move.
	ID    int64        `json:"id"`
	From  int          `json:"from"`
	To    int          `json:"to"`
	State MessageState `json:"state"`
	// Title names a request, or says what a reply means. Fields are further ones, such as "leaderCommit 3".
	Title  string   `json:"title"`
	Fields []string `json:"fields"`
	// Reply is set if the message responds to a request, and Accepted if it grants that request.
	Reply    bool `json:"reply"`
	Accepted bool `json:"accepted"`
	// Entries are those that an AppendEntries carries.
	Entries []Entry `json:"entries"`
	// Check is nil for a reply.
	Check *Check `json:"check,omitempty"`
}

// MessageState says where a message is.
type MessageState string

// The states of a message.
const (
	InFlight  MessageState = "in flight"
	Held      MessageState = "held"
	Delivered MessageState = "delivered"
	Lost      MessageState = "lost"
)

// Entry is a log entry in a message.
type Entry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Label abbreviates the entry's command, as the frame does for the entries of a log.
	Label string `json:"label"`
	// Committed is set if the message says so.
	Committed bool `json:"committed"`
}

// Check is the position in the sender's log that a request names, and how the receiver's state compares with it.
type Check struct {
	// Prefix begins the paper's names for Index and Term: "prevLog", "lastLog" or "lastIncluded".
	Prefix string `json:"prefix"`
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"`
	// Against is the index in the receiver's log that is compared, or 0 if none is.
	Against uint64 `json:"against"`
	// Comparison has the sender's value first, such as "term 3 ≠ term 2". Passes says whether Figure 2 accepts it.
	Comparison string `json:"comparison"`
	Passes     bool   `json:"passes"`
}

// Request is a client's request, and its response so far.
type Request struct {
	Client   string  `json:"client"`
	Member   int     `json:"member"`
	Text     string  `json:"text"`
	Response string  `json:"response"`
	Outcome  Outcome `json:"outcome"`
}

// Outcome is the state of a Request.
type Outcome string

// The states of a request.
const (
	Pending   Outcome = "pending"
	Succeeded Outcome = "succeeded"
	// Stale is a read that returned a value which had been overwritten before the request was sent.
	Stale   Outcome = "stale"
	Refused Outcome = "refused"
	Unknown Outcome = "unknown"
)
