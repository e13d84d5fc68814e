package protocol

import (
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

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
