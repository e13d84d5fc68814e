package clients

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// The common mistakes in a service that is built on Raft.
var (
	appliedTwice = &trace.Mistake{
		Name: "a request is applied twice because its client has sent it again",
		Rule: "The state machine remembers the number of each client's last request. " +
			"It applies a request with this number only once.",
		Source: "Section 8",
		Consequence: "A response can be lost although the request was applied. " +
			"The client then sends it again, perhaps to another member.",
		RelatedBug: "retry-without-session",
	}
	sessionsNotInSnapshot = &trace.Mistake{
		Name: "after a snapshot, the service no longer knows which requests it has applied",
		Rule: "What the state machine remembers about its clients belongs to its state, " +
			"and so to each snapshot.",
		Source:      "Sections 7 and 8",
		Consequence: "A member that starts from the snapshot applies a request again if its client sends it again.",
		RelatedBug:  "retry-without-session",
	}
	readsWithoutLog = &trace.Mistake{
		Name: "reads don't go through the log",
		Rule: "A leader serves a read only after a majority has confirmed its leadership. " +
			"The simplest way is an entry in the log.",
		Source:      "Section 8",
		Consequence: "Another member may lead by now, and have newer data.",
		RelatedBug:  "local-leader-read",
	}
	ackBeforeCommit = &trace.Mistake{
		Name:        "a request is acknowledged before it is committed",
		Rule:        "A leader responds to a client only after it has applied the entry.",
		Source:      "Section 5.3",
		Consequence: "Another member can become leader without the entry, and then it is lost.",
	}
	resultOfOtherEntry = &trace.Mistake{
		Name: "a client gets the result of another entry",
		Rule: "If a member no longer leads the term in which it put a request into its log, " +
			"another entry can be at this index. The client must then retry.",
		Source:      "Section 5.3",
		Consequence: "The client's own request was never applied, or will be later.",
	}
	TermChanged = &trace.Mistake{
		Name: "a member does not notice that its term has changed while a client waits",
		Rule: "A member that waits until a request is applied checks its term periodically. " +
			"If it has changed, the client must retry.",
		Source: "Section 5.4.2",
		Consequence: "Even if the member leads again, " +
			"it commits entries of earlier terms only together with a new one. If all clients wait, there is none.",
	}
)
