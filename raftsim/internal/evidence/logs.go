package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

const (
	// margin is how many entries are shown before and after each index of interest.
	margin = 2
	// maxEntryText is the number of characters shown of an entry's request.
	maxEntryText = 48
)

// indexesOfInterest returns the log indexes to show, in ascending order. They surround the index in question, the
// cluster's commit index, and the first entry in which the violating member differs from another.
func (s *Snapshot) indexesOfInterest() (indexes []raft.Index) {
	v := s.Violation
	last := s.Safety.CommitIndex()
	centers := []raft.Index{v.Index, last}
	for _, m := range s.Members {
		n := m.Node
		if n == nil {
			continue
		}
		last = max(last, n.Last().Index)
		if slices.Contains(v.Members, m.ID) {
			// A member's own invariants name no index, but compare its commit index and the end of its log.
			centers = append(centers, s.firstConflict(n), cmp.Or(v.Index, n.Commit()), cmp.Or(v.Index, n.Last().Index))
		}
	}

	for _, center := range centers {
		if center == 0 {
			continue
		}
		for i := center - min(center-1, margin); i <= min(center+margin, last); i++ {
			indexes = append(indexes, i)
		}
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// firstConflict returns the first index at which n and some member have different entries, or 0 if there is none.
func (s *Snapshot) firstConflict(n replica.Core) raft.Index {
	for i := n.First(); i <= n.Last().Index; i++ {
		own, _ := n.Entry(i)
		for _, m := range s.Members {
			if other, ok := m.entry(i); ok && other != own {
				return i
			}
		}
	}
	return 0
}

// logsTable shows the terms of each member's entries at indexes, like the figures of the Raft paper.
func (s *Snapshot) logsTable(indexes []raft.Index) trace.Table {
	t := trace.Table{
		Title:  "Their logs, with the term of each entry",
		Header: []string{"index"},
		Legend: "(*) not synced yet, (s) only in the snapshot, (-) no entry, (?) unreadable",
	}
	for _, m := range s.Members {
		addRow(&t, raft.Name(m.ID))
	}
	addColumn := func(heading string, cell func(*Member) string) {
		t.Header = append(t.Header, heading)
		for k := range s.Members {
			t.Rows[k] = append(t.Rows[k], cell(&s.Members[k]))
		}
	}

	for k, i := range indexes {
		if k > 0 && i > indexes[k-1]+1 {
			addColumn("…", func(*Member) string { return "" })
		}
		if i == s.Violation.Index {
			t.MarkedColumn = len(t.Header)
		}
		addColumn(fmt.Sprint(i), func(m *Member) string { return m.formatLogCell(i) })
	}
	return t
}

// formatLogCell returns what the log of m has at index i, in the symbols of logsTable.
func (m *Member) formatLogCell(i raft.Index) string {
	n := m.Node
	if n == nil {
		return "?"
	}

	e, ok := n.Entry(i)
	switch {
	case !ok && i <= n.Snapshot().Last.Index:
		return "s"
	case !ok:
		return emptyCell
	case m.Replica != nil && i > m.Synced:
		return fmt.Sprint(e.Term, "*")
	}
	return fmt.Sprint(e.Term)
}

// entriesTable shows each distinct entry at indexes: who committed it, who has it, and what it contains.
func (s *Snapshot) entriesTable(indexes []raft.Index) trace.Table {
	t := trace.Table{
		Title: "These entries", Header: []string{"index", "term", "first committed", "in the log of", "contents"},
	}
	for _, i := range indexes {
		c, lacksCommitRow := s.Safety.CommitOf(i)
		commit := fmt.Sprintf("by %s in term %d at %s", raft.Name(c.Member), c.Term, formatSeconds(c.Time))

		entries, holders := s.entriesAt(i)
		for _, e := range entries {
			status := emptyCell
			isCommitted := e.Hash(s.Safety.CommittedDigest(i-1)) == s.Safety.CommittedDigest(i) ||
				// A member that commits on top of a wrong log breaks the chain of digests.
				(e.Term == c.EntryTerm && slices.Contains(holders[e], c.Member) && s.Safety.HasCommitted(c.Member, i))
			if isCommitted {
				status = commit
				lacksCommitRow = false
			}
			addRow(&t, i, e.Term, status, raft.Names(holders[e]), formatContents(&e))
		}
		if lacksCommitRow {
			addRow(&t, i, c.EntryTerm, commit, emptyCell, emptyCell)
		}
	}
	return t
}

// entriesAt returns the distinct entries that the members have at index i, and who has each.
func (s *Snapshot) entriesAt(i raft.Index) (entries []raft.Entry, holders map[raft.Entry][]raft.ID) {
	holders = map[raft.Entry][]raft.ID{}
	for _, m := range s.Members {
		if e, ok := m.entry(i); ok {
			if holders[e] == nil {
				entries = append(entries, e)
			}
			holders[e] = append(holders[e], m.ID)
		}
	}
	return entries, holders
}

// formatContents returns the configuration in e, or the beginning of its request.
func formatContents(e *raft.Entry) string {
	switch e.Kind {
	case raft.NoOp:
		return "no-op"
	case raft.ConfigChange:
		if c, err := raft.DecodeConfiguration(e.Data); err == nil {
			return c.String()
		}
	case raft.Normal:
		if in, err := replica.DecodeEntry(e.Data); err == nil {
			return shorten(fmt.Sprint(in.Request))
		}
	}
	return fmt.Sprint(len(e.Data), " bytes")
}

// shorten limits text to maxEntryText characters.
func shorten(text string) string {
	if utf8.RuneCountInString(text) > maxEntryText {
		return fmt.Sprintf("%.*s…", maxEntryText-1, text)
	}
	return text
}
