// Package clients checks the history of a key-value service for linearizability, and diagnoses violations.
//
// The diagnosis tests hypotheses by editing the history. For example, if it becomes linearizable once a retried write
// may take effect a second time, the service probably does not deduplicate requests.
package clients

import (
	"fmt"
	"strings"
	"time"
)

// Operation is one call of a client, including all its retries.
type Operation struct {
	Client int
	Kind   Kind
	Key    string
	// Value is what a write puts or appends. No two operations of a run have the same one.
	Value string
	// Version is the version that PutVersion expects, 0 for a missing key.
	Version      uint64
	Call, Return time.Duration
	Outcome      Outcome
	Response     Response
	// Attempts counts the requests that the client has sent for this operation.
	Attempts int
	// Member is the last member that replied, or -1. RepliedLocally is set if it did not wait for another member.
	Member         int
	RepliedLocally bool
}

// Response is the result of an operation.
type Response struct {
	// Value and Version are what Get has found. Version is 0 if the service doesn't have versions.
	Value   string
	Version uint64
	// VersionMismatch is set if PutVersion found a different version and changed nothing.
	VersionMismatch bool
}

// Kind is the type of an operation.
type Kind int

// The kinds of operations. PutVersion is a compare-and-swap on the key's version.
const (
	Get Kind = iota
	Put
	Append
	PutVersion
)

// Outcome says whether an operation has returned.
type Outcome int

// Indeterminate is the lab's ErrMaybe: the operation has returned, but may or may not have taken effect.
const (
	Pending Outcome = iota
	Completed
	Indeterminate
)

// Name returns the name of a client: a, b, c.
func Name(client int) string { return string(rune('a' + client)) }

// String describes the operation without its response: append “b7” to x.
func (o *Operation) String() string {
	value := formatValue(o.Value)
	switch o.Kind {
	case Put:
		return fmt.Sprintf("put %s into %s", value, o.Key)
	case Append:
		return fmt.Sprintf("append %s to %s", value, o.Key)
	case PutVersion:
		return fmt.Sprintf("put %s into %s if its version is %d", value, o.Key, o.Version)
	case Get:
	}
	return "get " + o.Key
}

// FormatResult describes the operation's outcome and response.
func (o *Operation) FormatResult() string {
	switch {
	case o.Outcome == Pending:
		return "no response"
	case o.Outcome == Indeterminate:
		return "outcome unknown"
	case o.Response.VersionMismatch:
		return "version mismatch"
	case o.Kind != Get:
		return "done"
	case o.Response.Version > 0:
		return fmt.Sprintf("%s, version %d", formatValue(o.Response.Value), o.Response.Version)
	}
	return formatValue(o.Response.Value)
}

// formatValue quotes the end of a value, which is where appended values differ.
func formatValue(value string) string {
	const maxWords = 8
	words := strings.Fields(value)
	if len(words) == 0 {
		return "nothing"
	}
	ellipsis := ""
	if len(words) > maxWords {
		words, ellipsis = words[len(words)-maxWords:], "… "
	}
	return "“" + ellipsis + strings.Join(words, " ") + "”"
}
