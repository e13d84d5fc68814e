package linearize

import "fmt"

// Rule is a condition that every linearizable history satisfies. A Verdict names the one that is violated.
type Rule uint8

const (
	// NoRule: no rule is violated.
	NoRule Rule = iota
	// RuleRealTime: revisions never decrease in real time.
	RuleRealTime
	// RuleOneWriter: no two operations create the same revision.
	RuleOneWriter
	// RuleEveryRevision: every revision is created by some operation.
	RuleEveryRevision
	// RuleAnswer: an answer shows what the store contained at its revision.
	RuleAnswer
	// RuleNoOrder: some order of effect explains all answers.
	RuleNoOrder
)

// String returns the rule as a sentence.
func (r Rule) String() string {
	switch r {
	case NoRule:
		return ""
	case RuleRealTime:
		return "an operation never has a lower revision than an answer before its call"
	case RuleOneWriter:
		return "each revision is made by only one operation"
	case RuleEveryRevision:
		return "each revision up to the highest one in an answer is made by some operation"
	case RuleAnswer:
		return "an answer shows the contents of the store at its revision"
	case RuleNoOrder:
		return "all answers fit one order in which each operation takes effect between its call and its answer"
	}
	return fmt.Sprintf("rule %d", uint8(r))
}

// Contradiction is a set of operations whose answers contradict each other.
type Contradiction struct {
	// Operations holds indices into the history, in ascending order.
	Operations []int
	// Open means that the responses contradict each other whatever else happened, even if it was not recorded.
	// Otherwise they do so provided that the history lists all requests, each of which may have taken effect at any
	// time after its call, or never.
	Open bool
	// Minimal means that removing any one of the operations removes the contradiction.
	Minimal bool
}
