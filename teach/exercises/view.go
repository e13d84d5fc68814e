package exercises

import "github.com/castaway-kv/castaway/teach/internal/interleave"

// The types in this file are what the page shows. Every list is optional in JSON, so a nil slice needs no care.

// Page is all that the page needs until the first move.
type Page struct {
	Source  string `json:"source"`
	Text    Text   `json:"text"`
	Opening Figure `json:"opening"`
	// Demo has the picks that a slide remote makes in a built-in level: a wrong fix, and then a right one.
	Demo [][]string `json:"demo,omitempty"`
}

// Text holds the words of a task. The package comment explains them.
type Text struct {
	Title     string    `json:"title"`
	About     []string  `json:"about,omitempty"`
	Dare      string    `json:"dare"`
	How       string    `json:"how"`
	Hints     []string  `json:"hints,omitempty"`
	Question  string    `json:"question"`
	Notes     []string  `json:"notes,omitempty"`
	Invents   string    `json:"invents"`
	Keep      *Note     `json:"keep,omitempty"`
	Passed    []string  `json:"passed,omitempty"`
	Commands  []Command `json:"commands,omitempty"`
	Go        string    `json:"go"`
	Practice  string    `json:"practice"`
	Objective string    `json:"objective"`
	Minutes   int64     `json:"minutes"`
	Lecturer  []Note    `json:"lecturer,omitempty"`
	Reference string    `json:"reference"`

	Rules   []string           `json:"rules"`
	Blanks  []interleave.Blank `json:"blanks,omitempty"`
	Choices []Choice           `json:"choices,omitempty"`
	// Given holds the lines that all options share.
	Given []interleave.Line `json:"given,omitempty"`
}

// Note is a line of the form "Label: Text".
type Note struct {
	Label string `json:"label"`
	Text  string `json:"text"`
}

// Command is a shell command.
type Command struct {
	Text string `json:"text"`
	// Prints is a part of its output, or "".
	Prints string `json:"prints"`
}

// Choice is a sentence that the learner completes.
type Choice struct {
	Prompt  string   `json:"prompt"`
	Options []Option `json:"options"`
	// FillsBlank is set if a typed answer takes the place of this choice.
	FillsBlank bool `json:"fillsBlank"`
}

// Option is an ending of a Choice, and what it adds to the transactions.
type Option struct {
	Label string            `json:"label"`
	Lines []interleave.Line `json:"lines,omitempty"`
}

// Query names a moment of one schedule.
type Query struct {
	// Answer is the fix. Without one, the clients run a level's broken program.
	Answer *interleave.Answer `json:"answer,omitempty"`
	// Moves are made until one does harm. Impossible ones are skipped, so that an attack can be replayed on a fix.
	Moves []string `json:"moves,omitempty"`
	// Finish continues after Moves until the schedule ends, without further faults.
	Finish bool `json:"finish,omitempty"`
}

// Response has exactly one of its fields set.
type Response struct {
	Mistakes []interleave.Mistake `json:"mistakes,omitempty"`
	// Progress describes a search that has not ended. Repeat the query to continue it.
	Progress string `json:"progress,omitempty"`
	View     *View  `json:"view,omitempty"`
}

// View is a moment of one schedule, and the verdict on all of them.
type View struct {
	Result Result `json:"result"`
	// Moves are those that were made, and Narrative has a few sentences for each.
	Moves     []string `json:"moves,omitempty"`
	Narrative []string `json:"narrative,omitempty"`
	Figure    Figure   `json:"figure"`
	// Harm is set if the last move has violated a rule.
	Harm *Harm `json:"harm,omitempty"`
	// Counterexample is a shortest way to harm from here. If there is none, Undo is the number of moves
	// since there was one.
	Counterexample []string `json:"counterexample,omitempty"`
	Undo           int      `json:"undo,omitempty"`
}

// Status is the verdict on a program.
type Status string

// The verdicts.
const (
	// Undecided means that the search hit a limit before it found a violation, or never ran a blank.
	Undecided Status = "undecided"
	Passed    Status = "passed"
	Failed    Status = "failed"
)

// Result is what a check has found.
type Result struct {
	Status Status `json:"status"`
	// Headline says so in words, such as "8 of 68 schedules fail."
	Headline string `json:"headline"`
	// Scope names the faults and the starting states that were tried.
	Scope string `json:"scope"`
	// Variant describes the starting state of the counterexample, unless that is the usual one.
	Variant string `json:"variant,omitempty"`
	// Total and Failing count the schedules from that state. They are 0 if there are too many.
	Total   int64 `json:"total"`
	Failing int64 `json:"failing"`
	// Harm is how the shortest counterexample ends.
	Harm *Harm `json:"harm,omitempty"`
	// File is the answer, as castaway grade reads it.
	File string `json:"file"`
}

// Harm says who is harmed, and why.
type Harm struct {
	Headline    string `json:"headline"`
	Explanation string `json:"explanation"`
}

// Figure shows the store's revisions, its keys, and the clients.
type Figure struct {
	Revisions []Revision `json:"revisions,omitempty"`
	Keys      []Key      `json:"keys,omitempty"`
	// Expired names the client whose lease ran out in the last move, if that deleted a key.
	Expired string   `json:"expired,omitempty"`
	People  []Person `json:"people"`
}

// Revision is an element of the strip above the store.
type Revision struct {
	Number int64  `json:"number"`
	Label  string `json:"label"`
	// Keys is what a read at this revision returns, unless IsCompacted is set.
	Keys        []Key `json:"keys,omitempty"`
	IsCompacted bool  `json:"isCompacted,omitempty"`
	// IsLost marks a write of the harmed client that the last move has replaced.
	IsLost bool `json:"isLost,omitempty"`
}

// Key is a key of the store, or the place of one that does not exist.
type Key struct {
	Key     string  `json:"key"`
	Exists  bool    `json:"exists"`
	Value   string  `json:"value"`
	Picture Picture `json:"picture,omitempty"`
	// Fields are the numbers that matter in this task, such as "created #3".
	Fields []string `json:"fields,omitempty"`
	// Writer is the client that put the value, and LeaseOwner the one whose lease it is attached to.
	Writer     string `json:"writer,omitempty"`
	LeaseOwner string `json:"leaseOwner,omitempty"`
}

// Picture says how a key is drawn.
type Picture string

// The pictures.
const (
	// Dish is the food that the value names, and Slices is as many pizzas as it says.
	Dish    Picture = "dish"
	Slices  Picture = "slices"
	Jug     Picture = "jug"
	Coins   Picture = "coins"
	Receipt Picture = "receipt"
	Phone   Picture = "phone"
	Lock    Picture = "lock"
)

var pictures = []Picture{Dish, Slices, Jug, Coins, Receipt, Phone, Lock}

// Person is a client's card.
type Person struct {
	Name    string `json:"name"`
	Caption string `json:"caption"`
	Mood    Mood   `json:"mood"`
	// Rows are the requests of the program.
	Rows []Row `json:"rows,omitempty"`
	// Faults are the buttons below the card, and Delayed those that deliver a request that is stuck on its way.
	Faults  []Offer `json:"faults,omitempty"`
	Delayed []Offer `json:"delayed,omitempty"`
	// Request and Response are the messages of the last move. A watch's event is a response without a request.
	Request  *Message `json:"request,omitempty"`
	Response *Message `json:"response,omitempty"`
	// TTL is that of the client's lease in seconds, if a key is attached to it or has just expired with it.
	TTL int64 `json:"ttl,omitempty"`
}

// Mood selects a face.
type Mood string

// The moods.
const (
	Calm    Mood = "calm"
	Happy   Mood = "happy"
	Harmed  Mood = "harmed"
	Paused  Mood = "paused"
	Crashed Mood = "crashed"
)

// Row is a request of a program.
type Row struct {
	Label string `json:"label"`
	// Move sends the request, if it is the next one.
	Move string `json:"move,omitempty"`
	// Outcome is what the client has learned, if it has sent the request.
	Outcome *Message `json:"outcome,omitempty"`
}

// Offer is a button.
type Offer struct {
	Label string `json:"label"`
	// Move is "" while the move is impossible.
	Move string `json:"move,omitempty"`
}

// Message is a request or a response, in a few words.
type Message struct {
	Text string `json:"text"`
	// Tone is "good" for a write that was accepted, "warn" for a refusal or a timeout, and otherwise "".
	Tone   string `json:"tone"`
	IsLost bool   `json:"isLost,omitempty"`
}
