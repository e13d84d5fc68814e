package steps

import (
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/report/figure"
)

// FormatWatch returns a request for a watcher in the style of etcdctl.
func FormatWatch(r watch.CreateRequest) string {
	text := fmt.Sprint("watch ", r.Span)
	if r.Start != 0 {
		text += fmt.Sprint(" --rev=", r.Start)
	}
	if r.PrevKV {
		text += " --prev-kv"
	}
	if r.NoPut {
		text += " --no-put"
	}
	if r.NoDelete {
		text += " --no-delete"
	}
	return text
}

// WatchRow describes a response to a watcher that exists.
func WatchRow(r watch.Response) figure.Row {
	row := figure.Row{Kind: figure.PushRow, Title: "watch"}
	switch n := len(r.Events); {
	case r.Canceled:
		row.Status = "canceled"
		row.Response = r.Reason
		row.Tone = figure.Unknown
		if r.CompactRevision > 0 {
			row.Response = fmt.Sprint("its revision was compacted, up to ", r.CompactRevision)
		}
	case n == 0:
		row.Response = fmt.Sprint("no event up to revision ", r.Revision)
	case n > MaxPairs:
		row.Response = fmt.Sprintf("%d events: %s; …; %s",
			n, figure.FormatEvents(r.Events[:2]), figure.FormatEvents(r.Events[n-2:]))
	default:
		row.Response = figure.FormatEvents(r.Events)
	}
	return row
}

func (n *narrator) watchResponded(f WatchResponded) Step {
	switch r := f.Response; {
	case r.Canceled:
		delete(n.watchers, f.Watch)
		return f.watchStep(WatchRow(r))
	case r.Created:
		n.watchers[f.Watch] = true
		text := "created"
		if f.Create.Start == 0 {
			text = fmt.Sprint("created, for the events after revision ", r.Revision)
		}
		return f.watchStep(figure.Row{Kind: figure.ReadRow, Response: text, Tone: figure.Muted})
	default:
		return f.watchStep(f.eventRow(r))
	}
}

// eventRow adds to WatchRow what is unusual about a response.
func (w *Watch) eventRow(r watch.Response) figure.Row {
	row := WatchRow(r)
	if len(r.Events) == 0 {
		return row
	}

	if first := r.Events[0]; w.Create.PrevKV && first.Prev == nil && first.KV.Version != 1 {
		row.Status = "without PrevKv"
	}
	if r.Revision > r.Events[len(r.Events)-1].KV.ModRevision {
		row.Response += fmt.Sprint("; the header has revision ", r.Revision)
	}
	return row
}

func (n *narrator) watchEnded(f WatchEnded) Step {
	delete(n.watchers, f.Watch)
	row := figure.Row{Kind: figure.PushRow, Status: "its stream is closed", Tone: figure.Muted}
	if status.Code(f.Err) == codes.Canceled {
		row.Kind = figure.ReadRow
		row.Status = canceledByClient
	} else if f.Err != nil {
		row.Status = "error"
		row.Response = FormatError(f.Err)
		row.Tone = figure.Unknown
	}
	return f.watchStep(row)
}

func (w *Watch) watchStep(row figure.Row) Step {
	row.Title = ""
	row.Request = FormatWatch(w.Create)
	if w.RequiresLeader {
		row.Request += " --require-leader"
	}
	return w.step(row)
}

// openStep describes a watcher that has not ended.
func (w *Watch) openStep(isCreated bool) Step {
	if isCreated {
		return w.watchStep(figure.Row{Kind: figure.ReadRow, Response: "still open"})
	}
	return w.watchStep(figure.Row{Kind: figure.PendingRow, Response: "no response"})
}
