package clients

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// Cause is a common mistake in a service that is built on Raft.
type Cause int

const (
	unknownCause Cause = iota
	appliedTwice
	sessionsNotInSnapshot
	readsWithoutLog
	ackBeforeCommit
	resultOfOtherEntry
	// TermChanged means that a member waits forever for an entry that it appended in an earlier term.
	TermChanged
)

// causeTexts holds the sentences with which a failure report explains each Cause.
var causeTexts = [...]struct{ diagnosis, rule, ruleSource, consequence, relatedBug string }{
	unknownCause: {},
	appliedTwice: {
		diagnosis: "a request is applied twice because its client has sent it again",
		rule: "The state machine remembers the number of each client's last request. " +
			"It applies a request with this number only once.",
		ruleSource: "Section 8",
		consequence: "A response can be lost although the request was applied. " +
			"The client then sends it again, perhaps to another member.",
		relatedBug: "retry-without-session",
	},
	sessionsNotInSnapshot: {
		diagnosis: "after a snapshot, the service no longer knows which requests it has applied",
		rule: "What the state machine remembers about its clients belongs to its state, " +
			"and so to each snapshot.",
		ruleSource:  "Sections 7 and 8",
		consequence: "A member that starts from the snapshot applies a request again if its client sends it again.",
		relatedBug:  "retry-without-session",
	},
	readsWithoutLog: {
		diagnosis: "reads don't go through the log",
		rule: "A leader serves a read only after a majority has confirmed its leadership. " +
			"The simplest way is an entry in the log.",
		ruleSource:  "Section 8",
		consequence: "Another member may lead by now, and have newer data.",
		relatedBug:  "local-leader-read",
	},
	ackBeforeCommit: {
		diagnosis:   "a request is acknowledged before it is committed",
		rule:        "A leader responds to a client only after it has applied the entry.",
		ruleSource:  "Section 5.3",
		consequence: "Another member can become leader without the entry, and then it is lost.",
	},
	resultOfOtherEntry: {
		diagnosis: "a client gets the result of another entry",
		rule: "If a member no longer leads the term in which it put a request into its log, " +
			"another entry can be at this index. The client must then retry.",
		ruleSource:  "Section 5.3",
		consequence: "The client's own request was never applied, or will be later.",
	},
	TermChanged: {
		diagnosis: "a member does not notice that its term has changed while a client waits",
		rule: "A member that waits until a request is applied checks its term periodically. " +
			"If it has changed, the client must retry.",
		ruleSource: "Section 5.4.2",
		consequence: "Even if the member leads again, " +
			"it commits entries of earlier terms only together with a new one. If all clients wait, there is none.",
	},
}

// Explain sets c as the likely mistake of failure f, with the violated rule and its consequence.
func (c Cause) Explain(f *trace.Finding) {
	text := causeTexts[c]
	f.Mistake, f.Rule, f.RuleSource = text.diagnosis, text.rule, text.ruleSource
	f.Consequence, f.RelatedBug = text.consequence, text.relatedBug
}
