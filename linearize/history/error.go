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

// Limits of a reader, so that a malicious file can't exhaust the memory.
const (
	// maxLine limits a line of a log, a value of EDN, and a JSON object of several lines, in bytes.
	maxLine = 16 << 20
	// maxJSONLine limits a line of JSON, in bytes. It is large because one response can contain all keys of a store.
	maxJSONLine = 128 << 20
	// maxDepth limits how deeply values are nested.
	maxDepth = 100
)
