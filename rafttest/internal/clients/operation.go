// Package clients checks the history of a key-value service for linearizability.
package clients

import (
	"fmt"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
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
	// Called and Returned are the events of the call and of its response.
	Called, Returned *trace.Event
	// Attempts counts the requests that the client has sent for this operation.
	Attempts int
	// Member is the ID of the last member whose reply has reached the client, or -1 if none has.
	Member int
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

// String formats the call: Append(x, "b7 ").
func (o *Operation) String() string {
	switch o.Kind {
	case Put:
		return fmt.Sprintf("Put(%s, %q)", o.Key, o.Value)
	case Append:
		return fmt.Sprintf("Append(%s, %q)", o.Key, o.Value)
	case PutVersion:
		return fmt.Sprintf("Put(%s, %q, version %d)", o.Key, o.Value, o.Version)
	case Get:
	}
	return "Get(" + o.Key + ")"
}

// FormatResult formats what the call has returned.
func (o *Operation) FormatResult() string {
	switch {
	case o.Outcome != Completed:
		return "outcome unknown"
	case o.Response.VersionMismatch:
		return "version mismatch"
	case o.Kind != Get:
		return "done"
	case o.Response.Version > 0:
		return fmt.Sprintf("%q, version %d", o.Response.Value, o.Response.Version)
	}
	return strconv.Quote(o.Response.Value)
}
