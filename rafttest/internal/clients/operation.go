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
	// Value is the string that a write puts or appends. It is unique within a run.
	Value string
	// Version is the version that the key must have for a conditional put to succeed. 0 means that it must not exist.
	Version      uint64
	Call, Return time.Duration
	Outcome      Outcome
	Response     Response
	// Attempts counts the requests that the client has sent for this operation.
	Attempts int
	// Member is the ID of the last member that replied to the client, or -1 if none has.
	Member int
	// RepliedLocally is set if the last member to reply did so instantly, without a round trip to any other member.
	RepliedLocally bool
}

// Response is the result of an operation.
type Response struct {
	// Value and Version are the result of a Get. Version is 0 if the service has no key versions.
	Value   string
	Version uint64
	// VersionMismatch is set if PutVersion found a different version and changed nothing.
	VersionMismatch bool
}

// Kind is the type of a client operation: Get, Put, Append or PutVersion.
type Kind int

// The kinds of operations. PutVersion is a compare-and-swap on the key's version.
const (
	Get Kind = iota
	Put
	Append
	PutVersion
)

// Outcome is the status of a client operation: pending, completed, or returned without telling whether it took effect.
type Outcome int

// The outcomes of an operation. Indeterminate is ErrMaybe in MIT's lab: the operation has returned, but may or may
// not have taken effect.
const (
	Pending Outcome = iota
	Completed
	Indeterminate
)

// Name returns the display name of the client with the given index: "a" for 0, "b" for 1.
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

// formatResult describes the operation's outcome and response.
func (o *Operation) formatResult() string {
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

// formatValue quotes value for a report. Only the last words of a long value are kept, because appends change the end.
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
