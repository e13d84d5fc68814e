package evidence

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Some properties compare a member with the past, of which the safety checker keeps only hashes. The evidence finds
// that past by repeating the run, so that runs without a violation pay nothing for it.

// witnessTable shows what the violating member was compared with. It has no rows if the other tables suffice.
func (s *Snapshot) witnessTable(wanted property.Evidence) trace.Table {
	switch {
	case s.Violation.Index == 0:
	case wanted&property.MatchingLog != 0:
		return s.earlierLogTable(s.findMatchingLog)
	case wanted&property.ReplacedLog != 0:
		return s.earlierLogTable(s.findReplacedLog)
	case wanted&property.Results != 0 && !s.HasUserMachine: // or else the violation's Detail has both results
		return s.resultsTable()
	}
	return trace.Table{}
}

// earlierLog is a copy of the entries that a member had at some time, up to the index of a violation.
type earlierLog struct {
	member  raft.ID
	at      unit.Time
	entries map[raft.Index]raft.Entry
}

func (m *Member) copyLog(now unit.Time, last raft.Index) *earlierLog {
	log := &earlierLog{m.ID, now, map[raft.Index]raft.Entry{}}
	for i := m.Node.First(); i <= last; i++ {
		log.entries[i], _ = m.Node.Entry(i)
	}
	return log
}

// findMatchingLog keeps the first log that had an entry with the index and term in question.
func (s *Snapshot) findMatchingLog(log *earlierLog, earlier *Snapshot) *earlierLog {
	v := s.Violation
	own, _ := s.member(v.Members[0]).entry(v.Index)
	for _, m := range earlier.Members {
		if e, ok := m.entry(v.Index); log == nil && ok && e.Term == own.Term {
			log = m.copyLog(earlier.Now, v.Index)
		}
	}
	return log
}

// findReplacedLog keeps the violating member's log from when it got the entry that it has now replaced.
func (s *Snapshot) findReplacedLog(log *earlierLog, earlier *Snapshot) *earlierLog {
	v := s.Violation
	m := earlier.member(v.Members[0])
	if e, ok := m.entry(v.Index); earlier.Violation == nil && ok && (log == nil || log.entries[v.Index] != e) {
		return m.copyLog(earlier.Now, v.Index)
	}
	return log
}

// earlierLogTable compares an earlier log with that of the violating member: in their first difference, and at the
// index in question. After each step of a replay, find returns the best log so far, or nil.
func (s *Snapshot) earlierLogTable(find func(*earlierLog, *Snapshot) *earlierLog) trace.Table {
	var log *earlierLog
	isSame := s.Replay(func(earlier *Snapshot) { log = find(log, earlier) })
	v := s.Violation
	id := v.Members[0]
	n := s.member(id).Node
	if !isSame || log == nil || n == nil {
		return trace.Table{}
	}

	first := n.First()
	for ; first < v.Index; first++ {
		own, _ := n.Entry(first)
		if e, ok := log.entries[first]; ok && e != own {
			break
		}
	}

	t := trace.Table{
		Title: "The earlier log and the current one", Header: []string{"index", "log", "term", "contents"},
	}
	addEntry := func(i raft.Index, owner string, e raft.Entry) {
		if e.Term > 0 {
			addRow(&t, i, owner, e.Term, formatContents(&e))
		}
	}
	for _, i := range slices.Compact([]raft.Index{min(first, v.Index), v.Index}) {
		own, _ := n.Entry(i)
		addEntry(i, raft.Name(log.member)+" at "+formatSeconds(log.at), log.entries[i])
		addEntry(i, raft.Name(id)+" now", own)
	}
	return t
}

// resultsTable shows what the first member to apply the index in question got, and what the violating member got.
func (s *Snapshot) resultsTable() trace.Table {
	v := s.Violation
	var first, last []string
	isSame := s.Replay(func(earlier *Snapshot) {
		for i := range earlier.Events {
			switch e := &earlier.Events[i]; {
			case e.Kind != trace.EntryApplied || e.Index != v.Index:
			case e.First:
				first = earlier.formatResult(e)
			case e.Member == v.Members[0] && earlier.Violation != nil:
				last = earlier.formatResult(e)
			}
		}
	})
	if !isSame || first == nil || last == nil {
		return trace.Table{}
	}

	return trace.Table{
		Title:  fmt.Sprint("The results of applying index ", v.Index),
		Header: []string{"member", "at", "term", "request", "revision", "result"},
		Rows:   [][]string{first, last},
	}
}

// formatResult returns the row of resultsTable for e, an EntryApplied event of the step.
func (s *Snapshot) formatResult(e *trace.Event) []string {
	request := emptyCell
	revision := emptyCell
	result := emptyCell
	if e.Request != nil {
		request = shorten(fmt.Sprint(e.Request))
	}
	if r := s.member(e.Member).Replica; r != nil && r.Applied() == e.Index {
		revision = fmt.Sprint(r.Store().Revision())
	}

	switch {
	case e.Err != nil:
		result = e.Err.Error()
	case e.Response != nil:
		revision = fmt.Sprint(e.Response.At())
		result = shorten(fmt.Sprint(e.Response))
	}
	return []string{raft.Name(e.Member), formatSeconds(e.Time), fmt.Sprint(e.Term), request, revision, result}
}
