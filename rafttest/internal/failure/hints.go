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
	// senderOnly restricts this explanation of a panic to code that runs outside RPC handlers.
	senderOnly bool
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

// IndexBeforeLog is the diagnosis that is reported when the Raft under test panics with a negative log index.
const IndexBeforeLog = "an index lies before the first entry of the log"

// StaleIndices is the diagnosis for an index-out-of-range panic in a leader that is building an AppendEntries.
const StaleIndices = "nextIndex and matchIndex are not reset after an election"

var (
	outOfRange   = regexp.MustCompile(`out of range`)
	dataRaceHint = panicHint{
		message: regexp.MustCompile(`^concurrent map`), property: "DataRace",
		mistake:     "data is shared without a lock",
		rule:        "A goroutine holds the lock whenever it uses data that another one can change.",
		ruleSource:  "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 1",
		consequence: "A member can then see a new term with an old role, or half a log.",
	}
)

// panicHints lists the known panics and their likely causes. The first match wins.
var panicHints = []panicHint{
	{
		message: regexp.MustCompile(`out of range \[(-|:-)`), source: regexp.MustCompile(`(?i)log|entr`),
		mistake:     IndexBeforeLog,
		rule:        "If a follower needs entries that a snapshot has replaced, the leader sends the snapshot.",
		ruleSource:  "section 7, InstallSnapshot",
		consequence: "After a snapshot, the log begins later. Without one, nextIndex must stay above 0.",
	},
	{
		message:     outOfRange,
		source:      regexp.MustCompile(`(?i)nextIndex|matchIndex|prev|appendEntries|replicat|heartbeat|broadcast`),
		senderOnly:  true,
		mistake:     StaleIndices,
		rule:        "After each election, nextIndex starts after the leader's last entry, and matchIndex at 0.",
		ruleSource:  "Volatile state on leaders",
		consequence: "A member that leads again has old values. Its log may be shorter now.",
	},
	{
		message: outOfRange, source: regexp.MustCompile(`(?i)prevLog|\)\.AppendEntries`),
		mistake:     "the length of the log is not checked",
		rule:        "A member rejects entries if its log has no entry at prevLogIndex.",
		ruleSource:  "AppendEntries, receiver, 2",
		consequence: "A follower that was unreachable has a shorter log than the leader expects.",
	},
	{
		message: outOfRange, source: regexp.MustCompile(`(?i)commit|applied|apply`),
		mistake:     "commitIndex goes beyond the log",
		rule:        "A follower sets commitIndex to the smaller of leaderCommit and the index of the last new entry.",
		ruleSource:  "AppendEntries, receiver, 5",
		consequence: "The leader may have committed entries that this member does not have yet.",
	},
	{
		message: outOfRange, source: regexp.MustCompile(`(?i)log|entr`),
		mistake:     "the index is not reduced by that of the snapshot",
		rule:        "After a snapshot, the log begins after lastIncludedIndex.",
		ruleSource:  "section 7",
		consequence: "The position of an entry in the slice is then smaller than its index.",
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
