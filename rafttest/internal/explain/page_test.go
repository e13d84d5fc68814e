package explain

import (
	"html"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// allKinds returns a run with an event of each kind, in which all that comes from the program is quote.
func allKinds(quote string) *trace.Run {
	run := &trace.Run{Test: quote, Members: 3, Faults: []trace.Fault{{Text: quote}}, Unexported: []string{quote}}
	for kind := trace.RequestSent; kind <= trace.CallFailed; kind++ {
		run.Events = append(run.Events, &trace.Event{
			Number: int(kind), At: time.Duration(kind) * 2 * time.Millisecond, Kind: kind, Member: 1, Peer: 2, Goroutine: 7,
			Request: &trace.Message{Method: "Request", Fields: quote}, Reply: &trace.Message{Fields: "{reply}"}, Value: quote,
		})
		if kind >= trace.ReplyLost {
			run.Events[kind-1].Entry = &trace.Entry{Index: 4, Term: 3, Command: quote}
		}
	}

	changed := run.Events[trace.Changed-1]
	changed.Changes = []trace.Change{{Name: "vote", Old: "1", New: quote}}
	changed.Code = []string{quote, "caller"}
	run.Finding = trace.NewFinding(trace.Liveness, run.Events...)
	return run
}

func TestText(t *testing.T) { golden.Check(t, "testdata/all-kinds.txt", Text(allKinds("{quote}"))) }

func TestPageHasTheSameEvents(t *testing.T) {
	run := allKinds("<script>")
	page, _, _ := strings.Cut(HTML(run, "<script>"), "<details>")
	if strings.Contains(HTML(run, "<script>"), "<script>") {
		t.Error("text has become markup")
	}
	for _, e := range run.Finding.Events {
		if !strings.Contains(html.UnescapeString(page), e.String()) {
			t.Errorf("the diagram lacks: %v", &e)
		}
	}
}

// The change that has removed an entry is shown, with its input, however much has happened since.
func TestHistoryOfEntry(t *testing.T) {
	run := &trace.Run{Members: 1, Events: []*trace.Event{
		{Kind: trace.RequestArrived},
		{Kind: trace.Changed, Changes: []trace.Change{{Name: "terms(log)", Commands: []string{"a"}}}},
	}}
	for range 100 {
		run.Events = append(run.Events, &trace.Event{At: 1, Kind: trace.Changed, Changes: []trace.Change{{Name: "role"}}})
	}
	run.Finding = trace.NewFinding(trace.Index, &trace.Event{Number: 102, Kind: trace.Applied, Entry: &trace.Entry{Command: "a"}})

	if got := history(run); len(got) > 10 || !slices.Equal(got[:2], run.Events[:2]) {
		t.Errorf("got %d events, or not the first two", len(got))
	}
}

// A snapshot is followed back through all members, and a start shows the snapshot that it has not loaded.
func TestHistoryOfSnapshot(t *testing.T) {
	compaction := []trace.Change{{Name: "terms(log)", Commands: []string{"a"}}}
	four, five := &trace.Entry{Index: 4}, &trace.Entry{Index: 5}
	events := []*trace.Event{
		{Kind: trace.SnapshotTaken, Entry: four},
		{Kind: trace.Changed, Changes: compaction},
		{Kind: trace.Changed, Member: 2, Changes: []trace.Change{{Name: "pending", New: "(snapshot 4)"}}},
		{Kind: trace.SnapshotTaken, Entry: five},
		{Kind: trace.Changed, Changes: compaction},
	}

	for _, c := range []struct {
		last trace.Event
		want []*trace.Event
	}{
		{trace.Event{Member: 1, Kind: trace.SnapshotApplied, Entry: five, SnapshotIndex: 4}, events[:3]},
		{trace.Event{Member: 1, Kind: trace.Started, Entry: four}, events[:3]},
		{trace.Event{Member: 0, Kind: trace.Started, Entry: four}, events},
		{trace.Event{Member: 0, Kind: trace.Started}, slices.Concat(events[1:2], events[3:])},
	} {
		c.last.Number = len(events) + 1
		run := &trace.Run{Events: append(events, &c.last), Finding: trace.NewFinding(trace.ApplyOrder, &c.last)}
		if got := history(run); !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, want %v", &c.last, got, c.want)
		}
	}
}
