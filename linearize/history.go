package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// Outcome is what a client knows about the effect of its operation. The zero value is invalid, and every checker
// rejects it: a missing outcome must not pass as Unknown, which allows nearly everything.
type Outcome uint8

const (
	// Completed means that the operation took effect and the client received its response.
	Completed Outcome = iota + 1
	// Refused means that the store returned a definite error: the operation has not taken effect and never will.
	Refused
	// Unknown means that no response arrived. The operation may take effect at any time after its call, or never.
	Unknown
)

// String returns the outcome in lower case.
func (o Outcome) String() string {
	switch o {
	case Unknown:
		return "unknown"
	case Completed:
		return "answered"
	case Refused:
		return "refused"
	}
	return fmt.Sprintf("outcome %d", uint8(o))
}

// NotRecorded is a placeholder for a revision, version, lease ID, or count that is missing from a recorded response. It
// matches any number.
const NotRecorded = spec.NotRecorded

// Operation is one request of one client, as the client saw it.
type Operation struct {
	// Client identifies who sent the request. A client runs one operation at a time, although it may move on after one
	// whose outcome is Unknown.
	Client int
	// Call and Return are times on one clock that all clients share, such as a counter of events. Operations are
	// concurrent if their closed intervals [Call, Return] overlap, unless they have the same client. For an Unknown
	// operation, Return is when the client gave up, or zero; the operation may still take effect later.
	Call, Return int64
	Request      kv.Request
	Outcome      Outcome
	// Response is set if and only if the outcome is Completed.
	Response kv.Response
	// Err is the definite error of a Refused operation. For an Unknown one it may say why there was no response.
	Err error
}

// History contains all operations of the clients of a store, in any order. The store must have been empty (at revision
// 1, without keys) at the beginning. Operations are identified by their index. If operations of one client have
// identical times, they must be listed in the order in which they ran.
type History []Operation

// Describe formats the operation's request and response.
func (op *Operation) Describe() string {
	response := "no response"
	switch op.Outcome {
	case Completed:
		response = format.Response(op.Response)
	case Refused:
		response = "refused"
	case Unknown:
	}
	return format.Shorten(op.Request.String()) + ": " + response
}

// LacksRevisions reports whether h has at least one response, and no response has a header revision.
func (h History) LacksRevisions() bool {
	responses := false
	for i := range h {
		if h[i].Outcome == Completed && h[i].Response != nil {
			if h[i].Response.At() != 0 {
				return false
			}
			responses = true
		}
	}
	return responses
}

// AppliedEntry is one entry of the log that the members applied. The log shows what really happened, even to operations
// whose outcome is unknown. A simulated run always has it.
type AppliedEntry struct {
	// Index is the entry's index in the Raft log. It increases from entry to entry.
	Index uint64
	// Revision is the store's revision after this entry, or 0 if unknown.
	Revision kv.Revision
	// Op is the index in the history of the operation that caused the entry, or −1 if there is none, for example when
	// a lease expires.
	Op int
	// Request is the request as it was applied. The expiry of a lease is a kv.LeaseRevokeRequest.
	Request kv.Request
	// Changed reports whether the request created Revision. A failed comparison, a deletion of no keys, and a
	// compaction use up an index, but no revision.
	Changed bool
}
