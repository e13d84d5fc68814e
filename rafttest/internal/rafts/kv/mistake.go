package kv

// Mistake is a bug that can be injected into the key-value service, to test that rafttest diagnoses it.
type Mistake string

// The bugs that can be injected into the service. Each comment says how the bug violates linearizability.
const (
	None Mistake = ""
	// NoDeduplication is the bug of applying a request twice when a client retries it.
	NoDeduplication Mistake = "NoDeduplication"
	// SessionsNotInSnapshot is the bug of omitting the deduplication table from snapshots. A member that starts from a
	// snapshot then applies a retried request again.
	SessionsNotInSnapshot Mistake = "SessionsNotInSnapshot"
	// ReadsFromMemory is the bug of serving reads without going through the log, so a deposed leader returns stale
	// data.
	ReadsFromMemory Mistake = "ReadsFromMemory"
	// AckBeforeCommit is the bug of acknowledging a write before it is replicated, so the next leader may lack it.
	AckBeforeCommit Mistake = "AckBeforeCommit"
	// EntryNotCompared is the bug of not checking which request was applied at a proposal's index. If a new leader has
	// overwritten the entry, the client gets the result of another request.
	EntryNotCompared Mistake = "EntryNotCompared"
)
