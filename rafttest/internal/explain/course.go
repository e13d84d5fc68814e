package explain

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// TestFailure is a run of one of the user's own tests that has not passed.
type TestFailure struct {
	Test string
	Seed uint64
	// Headline and Summary say how it has ended. Causes has the events of a panic, a data race or a wait for a mutex.
	Headline, Summary string
	Causes            []*trace.Event
	Output, Notes     []string
	// Events has the last messages, and the servers' variables.
	Events []*trace.Event
}

// Format returns the report as text and as a page. command is shown as the way to repeat the run.
func (f *TestFailure) Format(command string) (text, page string) {
	run := &trace.Run{Test: f.Test, Seed: f.Seed}
	var variables []string
	for _, e := range f.Events {
		if e.Kind == trace.Changed {
			variables = append(variables, e.String())
		} else {
			run.Events = append(run.Events, e)
		}
	}

	list := []section{{title: f.Headline, introduction: f.Summary, events: f.Causes}}
	for _, s := range []section{
		{title: "Test output", lines: f.Output},
		{title: "Notes", lines: f.Notes},
		{title: "Some of the last calls", events: lastCalls(run.Events)},
		{title: "Variables at the end of the test, including servers that were down", lines: variables},
	} {
		if len(s.lines)+len(s.events) > 0 {
			list = append(list, s)
		}
	}
	return formatSections(list), formatPage(run, list, command)
}

// lastCalls selects the last event of each recent link, and its last two replies, which show whether it progresses.
func lastCalls(events []*trace.Event) (selected []*trace.Event) {
	const maxLinks, maxReplies, maxAge = 8, 2, 3 * time.Second
	type link struct{ from, to, method string }
	replies := map[link]int{}
	for _, e := range slices.Backward(events) {
		if e.At < events[len(events)-1].At-maxAge {
			break
		}

		l := link{e.MemberName, e.PeerName, e.Request.Method}
		count, isKnown := replies[l]
		if e.Reply != nil {
			count++
		}
		if (isKnown && e.Reply != nil && count <= maxReplies) || (!isKnown && len(replies) < maxLinks) {
			replies[l] = count
			selected = append(selected, e)
		}
	}
	slices.Reverse(selected)
	return selected
}
