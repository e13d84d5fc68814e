package storeplay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// maxInitialRows is the number of revisions from before the run that the history shows.
const maxInitialRows = 2

func (r *Run) storeFigure() figure.Store {
	p := r.part
	steps := r.allSteps()
	f := figure.Store{
		Keys:    figure.NewKeys(r.state.Machine().Store(), p.task.LeaseOwner, p.columns...),
		History: p.start.DrawHistory(nil),
	}
	for i := range p.task.Clients {
		f.Clients = append(f.Clients, r.clientFigure(i, steps))
	}
	if len(r.steps) == 1 && r.steps[0].Failed() && len(r.steps[0].Events) == 0 {
		f.Keys.Note = "unchanged by " + p.clientName(r.steps[0].Move.Client)
	}

	f.History.Rows = f.History.Rows[max(0, len(f.History.Rows)-maxInitialRows):]
	for _, s := range steps {
		f.History.Rows = append(f.History.Rows, p.row(s))
	}
	return f
}

func (r *Run) clientFigure(i int, steps []*interleave.Step) figure.Client {
	c := r.state.DrawClient(i, steps)
	assigned, program := c.Variables, c.Program
	c.Program = nil
	for n, statement := range program {
		// A caption replaces the statement's code, and an empty one hides the statement.
		caption, found := textOf(r.part.captions, n)
		if found {
			statement = figure.Statement{Lines: []figure.Line{{Code: caption}}, Next: statement.Next}
		}
		if !found || caption != "" {
			c.Program = append(c.Program, statement)
		}
	}

	c.Status = cmp.Or(c.Status, r.status(i))
	c.Lease = r.lease(i)
	c.Variables = nil
	for _, shown := range r.part.variables {
		v := figure.Variable{Name: shown.name, Value: figure.Value{Text: r.state.Var(i, shown.name)}}
		if j := slices.IndexFunc(assigned, func(a figure.Variable) bool { return a.Name == v.Name }); j >= 0 {
			v = assigned[j]
		} else if v.Value.Text == "" {
			continue // a variable of the other client
		}
		v.Value.IsRevision = shown.isRevision
		c.Variables = append(c.Variables, v)
	}
	return c
}

func (r *Run) status(i int) string {
	belief := r.part.status(r.state, i)
	switch {
	case r.paused[i] && belief != "":
		return belief + ", paused"
	case r.paused[i]:
		return "paused"
	case r.state.Clients[i].Watching:
		return "watching"
	case slices.ContainsFunc(r.state.Delayed, func(d interleave.DelayedRequest) bool { return d.Client == i }):
		return "one request is delayed"
	}
	return belief
}

// lease returns a client's lease, or nil if it has none yet or has revoked it.
func (r *Run) lease(i int) *figure.Lease {
	id, exists := r.state.Lease(i)
	if exists {
		return &figure.Lease{TTL: seconds(ttl(r.state, id)), Remaining: seconds(remaining(r.state, id))}
	}

	// An expired lease is still shown, with no time remaining.
	expiry := r.lastStep(func(s *interleave.Step) bool {
		revoke, ok := s.Request.(kv.LeaseRevokeRequest)
		return ok && revoke.ID == id && s.Move.Kind == move.Expire
	})
	if expiry == nil {
		return nil
	}
	return &figure.Lease{TTL: seconds(ttl(expiry.Before, id))}
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// row returns a step as a row of the history.
func (p *part) row(s *interleave.Step) figure.Row {
	row := s.Row()
	if s.Watch != nil {
		row = watchRow(p.clientName(s.Move.Client), s)
	}
	if len(s.Violations) > 0 && !isStuck(s) {
		row.Violation = true
		row.Note = s.Violations[0].Explain(s)
	}
	return row
}

func watchRow(name string, s *interleave.Step) figure.Row {
	row := figure.Row{Kind: figure.ReadRow, Client: name, Tone: figure.Muted, Response: "no new events"}
	isOpen := s.Before.Clients[s.Move.Client].Watching
	if isOpen {
		row.Title = "still watching"
	} else {
		row.Request = fmt.Sprintf("watch %v --rev=%d", s.Watch.Span, s.Watch.Start)
	}
	if s.Err != nil {
		row.Status, row.Response, row.Tone = "canceled", formatError(s.Err), figure.Unknown
	}

	if len(s.Received) > 0 {
		row.Response, row.Tone = figure.FormatEvents(s.Received), ""
		if isOpen {
			row.Kind, row.Title = figure.PushRow, "event"
		}
	}
	return row
}

// initialEvents returns the changes that the part's setup made.
func (p *part) initialEvents() (all []kv.Event) {
	store := p.start.Machine().Store()
	revisions, _ := store.Events(store.Compacted()) // fails only below the compacted revision
	for _, events := range revisions {
		all = append(all, events...)
	}
	return all
}

func (r *Run) revisionsFigure() *figure.Revisions {
	events := r.part.initialEvents()
	for _, s := range r.allSteps() {
		events = append(events, s.Events...)
	}
	f := figure.NewRevisions(events, r.state.Machine().Store().Compacted())

	for i := range r.state.Clients {
		var revision int64
		// A client whose variable holds no revision yet gets no marker.
		if _, err := fmt.Sscan(r.state.Var(i, interleave.RevisionVariable), &revision); err != nil {
			continue
		}
		m := figure.Marker{Revision: revision, Label: r.part.clientName(i) + "’s " + interleave.RevisionVariable}
		if revision < f.Current {
			m.Tone = figure.Stale
		}
		f.Markers = append(f.Markers, m)
	}
	return &f
}
