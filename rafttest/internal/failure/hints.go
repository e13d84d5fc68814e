package failure

import (
	"regexp"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// panicHint maps a panic message of the Go runtime to the mistake that usually causes it in a Raft.
type panicHint struct {
	message *regexp.Regexp
	// source, if not nil, restricts this explanation to panics whose innermost source lines or function names match it.
	source *regexp.Regexp
	// property overrides the name of the violated property. If it is empty, the name remains NoPanic.
	property                               string
	mistake, rule, ruleSource, consequence string
}

// explain copies the hint's mistake, rule and consequence into the failure description f.
func (h panicHint) explain(f *trace.Finding) {
	f.Mistake, f.Rule, f.RuleSource, f.Consequence = h.mistake, h.rule, h.ruleSource, h.consequence
	if h.property != "" {
		f.Property = h.property
	}
}

var dataRaceHint = panicHint{
	message: regexp.MustCompile(`^concurrent map`), property: "DataRace",
	mistake:     "data is shared without a lock",
	rule:        "A goroutine holds the lock whenever it uses data that another one can change.",
	ruleSource:  "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 1",
	consequence: "A member can then see a new term with an old role, or half a log.",
}

// panicHints lists the known panics and their likely causes. The first match wins.
var panicHints = []panicHint{
	{
		message: regexp.MustCompile(`out of range \[(-|:-)`), source: regexp.MustCompile(`(?i)log|entr`),
		mistake:     "an index lies before the first entry of the log",
		rule:        "Before a member reads an entry, it checks that no snapshot has replaced it.",
		ruleSource:  "section 7",
		consequence: "After a snapshot, the log begins later. Without one, nextIndex must stay above 0.",
	},
	{
		message: regexp.MustCompile(`index out of range`), source: regexp.MustCompile(`(?i)\)\.AppendEntries.*prev`),
		mistake:     "the length of the log is not checked",
		rule:        "A member rejects entries if its log has no entry at prevLogIndex.",
		ruleSource:  "AppendEntries, receiver, 2",
		consequence: "A follower that was unreachable has a shorter log than the leader expects.",
	},
	dataRaceHint,
	{
		message:     regexp.MustCompile(`(?i)unlock of unlocked`),
		mistake:     "a lock is released twice",
		rule:        "Each Unlock belongs to one Lock on every path through a function.",
		consequence: "An early return with Unlock, and a deferred Unlock, are one too many.",
	},
	{
		message:     regexp.MustCompile(`^stack overflow`),
		mistake:     "a function recurses infinitely",
		consequence: "To retry, use a loop that waits a little.",
	},
	{
		message:     regexp.MustCompile(`out of memory`),
		mistake:     "memory grows without bound",
		consequence: "Often goroutines are started faster than they end, or each message holds a copy of the log.",
	},
}
