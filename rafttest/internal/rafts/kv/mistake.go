package kv

// Mistake is a bug that can be injected into the key-value service, to test that rafttest diagnoses it.
type Mistake string

// The bugs that can be injected into the service. Each comment says how the bug violates linearizability.
const (
	None Mistake = ""
	// NoDeduplication: a client gets no response and retries. Both requests are applied.
	NoDeduplication Mistake = "NoDeduplication"
	// SessionsNotInSnapshot: a member starts from a snapshot, and applies a request again that the snapshot already
	// contains.
	SessionsNotInSnapshot Mistake = "SessionsNotInSnapshot"
	// ReadsFromMemory: a deposed leader serves stale reads.
	ReadsFromMemory Mistake = "ReadsFromMemory"
	// AckBeforeCommit: a leader acknowledges a write before it is replicated. The next leader lacks it.
	AckBeforeCommit Mistake = "AckBeforeCommit"
	// EntryNotCompared: a new leader overwrites a client's entry, and the client gets the result of the other entry.
	EntryNotCompared Mistake = "EntryNotCompared"
)
