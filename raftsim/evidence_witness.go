package raftsim

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Some properties compare a member with the past, of which the safety checker keeps only hashes. The evidence finds
// that past by repeating the run, so that runs without a violation pay nothing for it.

// witnessTable shows what the violating member of v was compared with. It has no rows if the other tables suffice.
func (w *World) witnessTable(v *trace.Violation) trace.Table {
	switch {
	case v.Index == 0:
	case v.Property == "LogMatching":
		return w.earlierLogTable(v, w.findMatchingLog(v))
	case v.Property == "LeaderAppendOnly":
		return w.earlierLogTable(v, w.findReplacedLog(v))
	case v.Property == "StateMachineSafety" && w.config.Machine == nil: // or else v.Detail has both results
		return w.resultsTable(v)
	}
	return trace.Table{}
}

// newReplay returns a world at time 0 that repeats the run of w up to its first violation.
func (w *World) newReplay() *World {
	c := w.Config()
	c.ContinueAfterViolation = false
	c.OnChoice = nil
	again, _ := New(c) // it was valid for w
	return again
}

// replay repeats the run, which a violation has ended, and calls observe after each step. It reports whether the run
// was the same, which the user's code can prevent.
func (w *World) replay(observe func(again *World)) bool {
	again := w.newReplay()
	for again.HasStepBy(w.violation.Time) {
		again.Step()
		observe(again)
	}
	return again.Hash() == w.Hash()
}

// earlierLog is a copy of the entries that a member had at some time, up to the index of a violation.
type earlierLog struct {
	member  raft.ID
	at      unit.Time
	entries map[raft.Index]raft.Entry
}

func (w *World) copyLog(id raft.ID, last raft.Index) *earlierLog {
	log := &earlierLog{id, w.now, map[raft.Index]raft.Entry{}}
	n := w.host(id).core()
	for i := n.First(); i <= last; i++ {
		log.entries[i], _ = n.Entry(i)
	}
	return log
}

// findMatchingLog returns the first log that had an entry with the index and term in question, or nil.
func (w *World) findMatchingLog(v *trace.Violation) (log *earlierLog) {
	own, _ := w.Inspector().Entry(v.Members[0], v.Index)
	isSame := w.replay(func(again *World) {
		for _, id := range again.MemberIDs() {
			if e, ok := again.Inspector().Entry(id, v.Index); log == nil && ok && e.Term == own.Term {
				log = again.copyLog(id, v.Index)
			}
		}
	})
	if !isSame {
		return nil
	}
	return log
}

// findReplacedLog returns the violating member's log when it got the entry that it has now replaced, or nil.
func (w *World) findReplacedLog(v *trace.Violation) (log *earlierLog) {
	id := v.Members[0]
	isSame := w.replay(func(again *World) {
		if again.violation != nil || int(id) > len(again.hosts) {
			return
		}
		if e, ok := again.Inspector().Entry(id, v.Index); ok && (log == nil || log.entries[v.Index] != e) {
			log = again.copyLog(id, v.Index)
		}
	})
	if !isSame {
		return nil
	}
	return log
}

// earlierLogTable compares log, which may be nil, with that of the violating member: in their first difference, and at
// the index in question.
func (w *World) earlierLogTable(v *trace.Violation, log *earlierLog) trace.Table {
	id := v.Members[0]
	n := w.host(id).core()
	if log == nil || n == nil {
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
	addRow := func(i raft.Index, owner string, e raft.Entry) {
		if e.Term > 0 {
			t.Rows = append(t.Rows, []string{fmt.Sprint(i), owner, fmt.Sprint(e.Term), formatContents(&e)})
		}
	}
	for _, i := range slices.Compact([]raft.Index{min(first, v.Index), v.Index}) {
		own, _ := n.Entry(i)
		addRow(i, raft.Name(log.member)+" at "+formatSeconds(log.at), log.entries[i])
		addRow(i, raft.Name(id)+" now", own)
	}
	return t
}

// resultsTable shows what the first member to apply the index in question got, and what the violating member got.
func (w *World) resultsTable(v *trace.Violation) trace.Table {
	var first, last []string
	isSame := w.replay(func(again *World) {
		for i := range again.events {
			switch e := &again.events[i]; {
			case e.Kind != trace.EntryApplied || e.Index != v.Index:
			case e.First:
				first = again.formatResult(e)
			case e.Member == v.Members[0] && again.violation != nil:
				last = again.formatResult(e)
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

// formatResult returns the row of resultsTable for e, an EntryApplied event of the last step.
func (w *World) formatResult(e *trace.Event) []string {
	request := emptyCell
	revision := emptyCell
	result := emptyCell
	if e.Request != nil {
		request = shorten(fmt.Sprint(e.Request))
	}
	if r := w.Replica(e.Member); r != nil && r.Applied() == e.Index {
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
