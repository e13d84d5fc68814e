package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
)

// Entry is one operation of a history: either a request to the store, or a function of a
// model with its value.
type Entry struct {
	// Line is the line of the file on which the operation was called.
	Line int
	// Operation contains the client, the times, the outcome and the error. Request and
	// Response are nil if the operation is a function.
	linearize.Operation
	// Name is the client's name in the file.
	Name string
	// F is the name of the function, or "" for a request. Key and Value are its arguments,
	// and Result is its response.
	F             string
	Key           string
	Value, Result any
	// Details is optional. Writer writes it, and Reader ignores it.
	Details *Details
}

// Details describe an operation of a simulated run for people and scripts. No checker reads them.
type Details struct {
	// Command is the request in the syntax of etcdctl.
	Command string `json:"command"`
	// Member received the request.
	Member string `json:"member"`
	// Called and Returned are simulated nanoseconds. Returned is 0 if the operation has not ended.
	Called   int64 `json:"called"`
	Returned int64 `json:"returned,omitempty"`
	// Cause says why the outcome is unknown.
	Cause string `json:"cause,omitempty"`
	// Index is the request's index in the Raft log, or 0 if it was not applied.
	Index uint64 `json:"index,omitempty"`
}

// Band is a period of a history during which a fault was active.
type Band struct {
	// From and To are times as in Operation.
	From, To int64
	Label    string
}

// AppliedEntry is an entry of the applied log as read from a file; see linearize.AppliedEntry. Op is the index of its
// operation in the file, or −1.
type AppliedEntry struct {
	Line     int
	Op       int
	Index    uint64
	Revision kv.Revision
	Request  kv.Request
}

func formatMap(m map[string]any) string {
	items := make([]string, 0, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		items = append(items, k+" "+Text(m[k]))
	}
	return "{" + strings.Join(items, ", ") + "}"
}

// DescribeCall formats the operation without its response, such as `write 3` or `put x 1`.
func (e *Entry) DescribeCall() string {
	if e.Request != nil {
		return e.Request.String()
	}
	call := e.F
	if e.Key != "" {
		call += " " + e.Key
	}
	if e.Value != nil {
		call += " " + Text(e.Value)
	}
	return call
}

// DescribeResult formats the response, the error, or the fact that there was neither.
func (e *Entry) DescribeResult() string {
	switch {
	case e.Outcome == linearize.Unknown:
		return "no response"
	case e.Outcome == linearize.Refused:
		return fmt.Sprintf("refused: %v", e.Err)
	case e.Response != nil:
		return fmt.Sprintf("%v at revision %d", e.Response, e.Response.At())
	case e.Result != nil:
		return Text(e.Result)
	}
	return "ok"
}
