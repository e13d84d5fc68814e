package wal

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
)

// Describe formats the last maxRecords records of a WAL segment, one line each. It skips damaged records.
func Describe(segment []byte, maxRecords int) []string {
	records, err := findRecords(0, segment)
	if err != nil {
		return []string{err.Error()}
	}

	var lines []string
	for i := max(0, len(records)-maxRecords); i < len(records); i++ {
		records[i].decode(new([]byte))
		lines = append(lines, records[i].describe())
	}
	return lines
}

// describe returns a one-line, human-readable summary of the WAL record.
func (r *record) describe() string {
	text := ""
	switch r.kind {
	case kindBase:
		b := r.base
		text = fmt.Sprintf("a log begins: term %d, vote %s", r.term, formatVote(r.vote))
		if b.Snapshot.Last.Index > 0 {
			text += fmt.Sprintf(", a snapshot up to %v", b.Snapshot.Last)
		}
		if n := len(b.Entries); n > 0 {
			text += fmt.Sprintf(", %d entries", n)
		}
	case kindStart:
		text = fmt.Sprintf("incarnation %d starts", r.incarnation)
	case kindTermVote:
		text = fmt.Sprintf("term %d, vote %s", r.term, formatVote(r.vote))
	case kindAppend:
		text = formatEntries(r.entries)
	case kindTruncate:
		text = fmt.Sprintf("the log ends at %v", r.last)
	case kindLoss:
		text = fmt.Sprintf("the log was lost from somewhere up to %v", r.lost)
	default:
		text = fmt.Sprintf("kind %d", r.kind)
	}
	return fmt.Sprintf("%d: %s", r.number, text)
}

// formatVote returns the name of the member voted for, such as "S2", or "none" if id is 0.
func formatVote(id raft.ID) string {
	if id == 0 {
		return "none"
	}
	return raft.Name(id)
}

// formatEntries summarizes entries by their first and last log positions.
func formatEntries(entries []raft.Entry) string {
	switch len(entries) {
	case 0:
		return "no entries"
	case 1:
		return fmt.Sprintf("entry %v", entries[0].Position())
	}
	return fmt.Sprintf("entries %v to %v", entries[0].Position(), entries[len(entries)-1].Position())
}
