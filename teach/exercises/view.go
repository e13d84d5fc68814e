package exercises

import "github.com/castaway-kv/castaway/kv/figure"

// The types in this file are what the exercise page shows. In their texts, `backquotes` mark code. Every list is
// optional in JSON, so a nil slice needs no care.

// Exercise is a problem, before any answer.
type Exercise struct {
	Title string `json:"title"`
	// About, Notes, Scope, Hints and Passed are paragraphs; see interleave.Task.
	About  []string `json:"about,omitempty"`
	Notes  []string `json:"notes,omitempty"`
	Scope  []string `json:"scope,omitempty"`
	Hints  []string `json:"hints,omitempty"`
	Passed []string `json:"passed,omitempty"`
	Rules  []string `json:"rules,omitempty"`
	Blanks []Blank  `json:"blanks,omitempty"`
	// Programs has one element for each different program. Its name lists the clients that run it.
	Programs []figure.Client `json:"programs,omitempty"`
}

// Blank is a transaction that the learner writes.
type Blank struct {
	Name string `json:"name"`
	Note string `json:"note"`
}

// Line is a line of an answer.
type Line struct {
	Blank string `json:"blank"`
	// Part is "if", "then" or "else".
	Part string `json:"part"`
	Text string `json:"text"`
}

// Mistake is a syntax error in a line of an answer.
type Mistake struct {
	// Line is an index into the answer.
	Line int    `json:"line"`
	Text string `json:"text"`
}

// Status is the state of a check, or of one rule.
type Status string

// The states of a check.
const (
	// Running means that the check must be continued.
	Running Status = "running"
	Passed  Status = "passed"
	Failed  Status = "failed"
	// Undecided means that a limit was hit before any violation. A rule is also undecided if other violations hide it.
	Undecided Status = "undecided"
)

// Result is what a check has found so far.
type Result struct {
	Status Status `json:"status"`
	// Headline says so in words, such as "8 of 68 schedules fail".
	Headline string `json:"headline"`
	// Remark describes the progress, or the limit that was hit.
	Remark string `json:"remark,omitempty"`
	// Rules has the exercise's rules, followed by "every client finishes" if that is violated.
	Rules []RuleResult `json:"rules,omitempty"`
	// Squares divides the schedules into consecutive groups. It is empty unless all of them were counted.
	Squares []Square `json:"squares,omitempty"`
	// SquareSize is the number of schedules in each square but the last.
	SquareSize int64 `json:"squareSize,omitempty"`
	// Schedule is the shortest counterexample or, if the answer has passed, an example.
	Schedule *Schedule `json:"schedule,omitempty"`
	// File is the answer, as castaway grade reads it.
	File string `json:"file,omitempty"`
}

// RuleResult is the result for one rule.
type RuleResult struct {
	Text   string `json:"text"`
	Status Status `json:"status"`
}

// Square is a group of schedules.
type Square struct {
	Failing int64 `json:"failing,omitempty"`
	// Label describes the group, such as "Schedule 3 fails".
	Label string `json:"label"`
}

// Schedule is one schedule, up to its first violation.
type Schedule struct {
	Title string `json:"title"`
	// Square is the index of the square that the schedule belongs to, or -1.
	Square int `json:"square"`
	// History has a row for each initial revision, and then one for each step.
	History figure.History `json:"history"`
	// Frames has the clients and the keys before the first step, and after each one.
	Frames []Frame `json:"frames,omitempty"`
	// Violation names what went wrong in the last step, and Explanation says more. They are "" if the schedule passes.
	Violation   string `json:"violation,omitempty"`
	Explanation string `json:"explanation,omitempty"`
	// Blank and Branch say which part of the answer the violating step ran, if any. Branch is "then" or "else".
	Blank  string `json:"blank,omitempty"`
	Branch string `json:"branch,omitempty"`
}

// Frame is a moment of a schedule.
type Frame struct {
	Clients []figure.Client `json:"clients,omitempty"`
	Keys    figure.Keys     `json:"keys"`
	// Rows is the number of the history's rows that exist at this moment.
	Rows int `json:"rows"`
}
