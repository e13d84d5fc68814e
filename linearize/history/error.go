package history

import (
	"errors"
	"fmt"
)

// Error is a parse error in a history file, with its location.
type Error struct {
	// File is the path within an etcd report, or "" if the history is a single file.
	File string
	// Line counts from 1.
	Line int
	// Text says on one line what is wrong and what to do.
	Text string
}

// Error returns the location and the text, such as `line 7: …`.
func (e *Error) Error() string {
	if e.File != "" {
		return fmt.Sprintf("%s, line %d: %s", e.File, e.Line, e.Text)
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// errorAt returns a parse error (*Error) for the given line of a history file.
func errorAt(line int, format string, args ...any) error {
	return &Error{Line: line, Text: fmt.Sprintf(format, args...)}
}

// withLine adds a line number to an error that has none.
func withLine(line int, err error) error {
	if err == nil || errors.As(err, new(*Error)) {
		return err
	}
	return &Error{Line: line, Text: err.Error()}
}

// Limits of a reader, so that a small file can't exhaust the memory. docs/test/histories.md lists them.
const (
	// maxLine limits a line of a log and an operation in EDN, in bytes.
	maxLine = 16 << 20
	// maxJSONLine limits a line and an object of JSON, in bytes. One response can contain all keys of a store.
	maxJSONLine = 128 << 20
	// maxElements limits the elements of all lists and large maps in one operation. That's more key-value pairs than
	// fit into maxJSONLine.
	maxElements = 2_000_000
	// maxDepth limits how deeply values are nested.
	maxDepth = 100
	// maxRequestDepth applies to requests and responses instead. A store allows transactions to be nested about 130
	// deep, and each takes three levels.
	maxRequestDepth = 500
)

// The formats of the errors for those limits.
const (
	tooDeep         = "values nested more than %d deep"
	tooManyElements = "an operation with more than %d elements in its lists and maps"
)
