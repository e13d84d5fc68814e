package linearize

import "github.com/castaway-kv/castaway/kv"

// Applied is one entry of the log that the members applied. The log shows what really happened, even to operations
// whose outcome is unknown. A simulated run always has it.
type Applied struct {
	// Index is the entry's index in the Raft log. It increases from entry to entry.
	Index uint64
	// Revision is the store's revision after this entry, or 0 if unknown.
	Revision kv.Revision
	// Op is the index in the history of the operation that caused the entry, or −1 if there is none, for example when
	// a lease expires.
	Op int
	// Request is the request as it was applied. The expiry of a lease is a kv.LeaseRevokeRequest.
	Request kv.Request
	// Changed reports whether the request created Revision. A failed comparison, a deletion of no keys and a
	// compaction use up an index, but no revision.
	Changed bool
}
