package clients

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// The common mistakes in a service that is built on Raft.
var (
	appliedTwice = &trace.Mistake{
		Name: "a request is applied twice",
		Rule: "The state machine remembers the number of each client's last request, also in its snapshots. " +
			"It applies a request with this number only once.",
		Source: "Section 8",
		Consequence: "A response can be lost although the request was applied. " +
			"The client then sends it again, perhaps to another member.",
		RelatedBug: "retry-without-session",
	}
	readsWithoutLog = &trace.Mistake{
		Name: "a member serves a stale read without contacting the others",
		Rule: "A leader serves a read only after a majority has confirmed its leadership. " +
			"The simplest way is an entry in the log.",
		Source:      "Section 8",
		Consequence: "Another member may lead by now, and have newer data.",
		RelatedBug:  "local-leader-read",
	}
	ackBeforeCommit = &trace.Mistake{
		Name:        "a write is acknowledged without contacting other members, and is then missing",
		Rule:        "A leader responds to a client only after it has applied the entry.",
		Source:      "Section 5.3",
		Consequence: "Another member can become leader without the entry, and then it is lost.",
	}
)
