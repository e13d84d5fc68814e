package bugpage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// storeMarks returns, for each running member, the keys in its own store and the rate of its clock.
func (r *replay) storeMarks() (marks []Mark) {
	for _, id := range r.world.MemberIDs() {
		m := r.world.Member(id)
		if !m.Up {
			continue
		}
		for pair := range r.world.Store(id).All() {
			marks = append(marks, Mark{Member: int(id), Text: pair.Key + " = " + pair.Value})
		}

		// A smaller drift plays no part in the story of a bug.
		const onePercent = 10_000 // in parts per million
		if rate := m.ClockRate / onePercent * onePercent; rate != 0 {
			marks = append(marks, Mark{Member: int(id), Text: "clock " + trace.FormatClockRate(rate)})
		}
	}
	return marks
}

// timedRow is a row of a history, and the time by which it is ordered.
type timedRow struct {
	at unit.Time
	figure.Row
}

// history returns the clients' requests and watch responses so far, beside the revisions that they created.
func (r *replay) history() *figure.History {
	var rows []timedRow
	for _, op := range r.ops() {
		rows = append(rows, r.rowsOf(&op)...)
	}
	for _, e := range r.events {
		if e.Kind == trace.WatchDelivered && !e.WatchResponse.Created {
			title, response := formatWatchResponse(e.WatchResponse)
			rows = append(rows, timedRow{e.Time, figure.Row{
				Kind: figure.PushRow, Client: e.Client, Title: title, Response: response,
			}})
		}
	}
	slices.SortStableFunc(rows, func(a, b timedRow) int { return cmp.Compare(a.at, b.at) })

	h := &figure.History{}
	for _, c := range r.world.Config().Clients {
		if c.Name != scenario.ConsoleClient {
			h.Clients = append(h.Clients, c.Name)
		}
	}
	for _, row := range rows {
		h.Rows = append(h.Rows, row.Row)
	}
	return h
}

// rowsOf returns a row for each revision that op created, or else one row for the request and its response.
func (r *replay) rowsOf(op *record.Op) (rows []timedRow) {
	request := figure.FormatRequest(op.Request, nil)
	for _, w := range r.writes {
		// An operation has two revisions if a retry was applied again.
		if op.Effect.Applied && (w.index == op.Effect.Index || w.index == op.Effect.ReappliedAt) {
			row := figure.RevisionRow(w.events, nil)
			row.Client = op.Name
			row.Request = request
			row.Response = "no response"
			row.Tone = figure.Unknown
			if len(rows) > 0 {
				row.Title = "retry:"
			}
			rows = append(rows, timedRow{w.at, row})
		}
	}
	if len(rows) == 0 {
		rows = []timedRow{{op.Called, figure.Row{Kind: figure.PendingRow, Client: op.Name, Request: request}}}
	}

	// Only the last row gets the response.
	last := &rows[len(rows)-1]
	if len(r.world.MemberIDs()) > 1 {
		last.Title = strings.TrimSpace(strings.TrimSuffix(last.Title, ":") + " at " + raft.Name(op.Member) + ":")
	}

	if !raftplay.HasSucceeded(op) {
		last.Response, _ = formatResult(op)
		last.Tone = figure.Unknown
		return rows
	}

	last.Status, last.Response, last.Tone = figure.FormatResponse(op.Response)
	switch {
	case kv.ReadOnly(op.Request):
		last.Kind = figure.ReadRow
		// The read is stale if a newer revision existed before it was sent.
		if slices.ContainsFunc(r.writes, func(w write) bool {
			return w.at < op.Called && w.events[0].KV.ModRevision > op.Response.At()
		}) {
			last.ReadAt = int64(op.Response.At())
		}
	// The request has completed without writing, so its row is no longer pending.
	case last.Revision == 0:
		last.Kind = figure.WriteRow
	}
	return rows
}

// formatWatchResponse returns the title and the text of a watch response.
func formatWatchResponse(r *watch.Response) (title, text string) {
	switch {
	case r.CompactRevision > 0:
		return "watch canceled", fmt.Sprintf("compacted at revision %d", r.CompactRevision)
	case len(r.Events) == 0:
		return "progress", fmt.Sprintf("all sent up to revision %d", r.Revision)
	}
	var events []string
	for _, e := range r.Events {
		events = append(events, fmt.Sprintf("%s = %s at revision %d", e.KV.Key, e.KV.Value, e.KV.ModRevision))
	}
	return "event", strings.Join(events, ", ")
}

// markHistory marks the latest row of the client that m names, and reports whether there is one.
func markHistory(h *figure.History, m mark) bool {
	if h == nil {
		return false
	}
	for i, row := range slices.Backward(h.Rows) {
		if row.Client == m.target {
			h.Rows[i].Violation = m.bad
			h.Rows[i].Note = cmp.Or(m.text, row.Note)
			return true
		}
	}
	return false
}

// revisions returns the keys by revision, with a marker for the newest event that each watcher has received.
func (r *replay) revisions() *figure.Revisions {
	var events []kv.Event
	for _, w := range r.writes {
		events = append(events, w.events...)
	}
	out := figure.NewRevisions(events, r.world.CommittedStore().Compacted())

	for _, e := range slices.Backward(r.events) {
		if e.Kind == trace.WatchDelivered && len(e.WatchResponse.Events) > 0 {
			last := e.WatchResponse.Events[len(e.WatchResponse.Events)-1]
			out.Markers = []figure.Marker{{Revision: int64(last.KV.ModRevision), Label: e.Client + "’s latest event"}}
			break
		}
	}
	return &out
}

// markRevisions marks the version of the key that m names, and reports whether there is one.
func markRevisions(revisions *figure.Revisions, m mark) bool {
	if revisions == nil {
		return false
	}
	for _, key := range revisions.Keys {
		for i, v := range key.Versions {
			if key.Key != m.target || v.Revision != int64(m.number) {
				continue
			}
			if m.bad {
				key.Versions[i].Tone = figure.Bad
			}
			if m.text != "" {
				revisions.Markers = append(revisions.Markers,
					figure.Marker{Revision: v.Revision, Label: m.text, Tone: key.Versions[i].Tone})
			}
			return true
		}
	}
	return false
}
