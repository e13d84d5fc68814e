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
	{
		message:     regexp.MustCompile(`^close of closed channel`),
		mistake:     "a channel is closed twice",
		rule:        "Only one goroutine closes a channel, and only once. A sync.Once makes sure of it.",
		consequence: "A member can be stopped, or lose its role, at two places at the same time.",
	},
	{
		message:     regexp.MustCompile(`^send on closed channel`),
		mistake:     "a channel is closed while others still send",
		rule:        "Only the sender closes a channel. To stop others, close a channel from which they only receive.",
		consequence: "Replies can arrive after a member was stopped or has lost its role.",
	},
	{
		message:     regexp.MustCompile(`^assignment to entry in nil map`),
		mistake:     "a map is used before it is made",
		rule:        "A map needs make before the first entry.",
		consequence: "After a restart, a map that was not saved is nil again.",
	},
	{
		message: regexp.MustCompile(`nil pointer dereference`),
		mistake: "a nil pointer is used",
		rule: "All fields are set before the first goroutine starts, " +
			"and replies are only read if the call has succeeded.",
		consequence: "RPCs can arrive while a member still starts, and replies can be lost.",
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
