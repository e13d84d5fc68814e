// Package view defines what the playground shows of a CAS lesson or a task in progress. The engines fill in these
// types, and the page renders them without further logic. It has no dependencies, so that each engine can link it.
package view

// Lesson is the state of a CAS lesson after some moves.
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
	// Client says where the move takes effect, or is "".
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
