package simserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A narrative has maxNotable notable events of a run, such as faults and failed requests: half of them from its
// beginning and half from its end. It also has the last maxRecent other events. Its lines have at most maxLineBytes.
const maxNotable, maxRecent, maxLineBytes = 30, 5, 200

// narrative selects the events that explain a failure.
type narrative struct {
	// IsOver, unless it is nil, says when to omit all events. OnChange, unless it is nil, gets the text after each of
	// the first notable events.
	IsOver   func() bool
	OnChange func(text string)

	notable, recent []narrated
	// count is the number of events so far, selected or not.
	count int
	// lastEndOfFaults is the number of the last event that ended all faults.
	lastEndOfFaults int
	// surprised holds the real clients whose last request failed. What they do next is notable too.
	surprised map[string]bool
}

// narrated is an event of a narrative, with its position among all events. Unless text is set, event is formatted when
// it is needed.
type narrated struct {
	number int
	event  trace.Event
	text   string
	// isError is set for a failed request. Those of one instant arrive in a random order.
	isError bool
}

// Observe considers e for the narrative. client is the real client that e concerns, or "".
func (n *narrative) Observe(e *trace.Event, client string) {
	switch e.Kind {
	case trace.TimerFired, trace.MessageSent, trace.MessageDelivered, trace.MessageDropped, trace.DiskWritten,
		trace.DiskSynced, trace.OpInvoked, trace.OpArrived, trace.OpRefused, trace.OpUnknown, trace.WatchOpened,
		trace.WatchClosed:
	case trace.EntryApplied:
		// N is the ticket of the request. A revocation without one is taken for an expiry.
		if revoke, ok := e.Request.(kv.LeaseRevokeRequest); ok && e.First && e.N == 0 && e.Err == nil {
			n.AddText(e.Time, fmt.Sprintf("lease %v expires", revoke.ID))
		}
	case trace.OpLost: // one restore can lose any number
		n.add(narrated{event: *e}, false)
	case trace.OpCompleted:
		if client == Reliable && !n.isOver() { // the polls of a check must not crowd out the program
			isCheck := func(x narrated) bool { return trace.IsConnectionOf(x.event.Client, Reliable) }
			n.recent = slices.DeleteFunc(n.recent, isCheck)
		}

		// A success is notable only if the client's previous request has failed.
		n.add(narrated{event: *e}, n.surprised[client])
		delete(n.surprised, client)
	case trace.WatchDelivered:
		if r := e.WatchResponse; r.CompactRevision != 0 {
			n.AddText(e.Time, fmt.Sprint(e.Client, ": watch → canceled: compacted up to revision ", r.CompactRevision))
		} else if len(r.Events) > 0 || r.Reason != "" {
			n.add(narrated{event: *e}, r.Reason != "")
		}
	default:
		_, endsFaults := e.Action.(action.EndFaults)
		_, hasSentence := e.Sentence()
		switch {
		case endsFaults && n.count > n.lastEndOfFaults:
			// Omit the end of all faults if nothing has happened since the previous one.
			n.add(narrated{event: *e}, len(n.notable) > 0)
			n.lastEndOfFaults = n.count
		case !endsFaults && hasSentence && (e.Kind != trace.RoleChanged || e.Role == raft.Leader):
			n.add(narrated{event: *e}, true)
		}
	}
}

// AddText adds a notable event that is not one of the simulator's.
func (n *narrative) AddText(at unit.Time, text string) {
	n.add(narrated{event: trace.Event{Time: at}, text: text}, true)
}

// AddError adds a request that has failed. isUnknown is set if it is a write that may have taken effect.
func (n *narrative) AddError(at unit.Time, client string, request kv.Request, err error, isUnknown bool) {
	text := status.Convert(err).Message()
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		text = "the client stops waiting, or has lost its connection"
	}
	if isUnknown {
		text += "; it may have taken effect"
	}

	text = fmt.Sprintf("%s: %v → %s", client, request, text)
	if n.add(narrated{event: trace.Event{Time: at}, text: text, isError: true}, true) {
		n.surprised[client] = true
	}
}

func (n *narrative) isOver() bool { return n.IsOver != nil && n.IsOver() }

// isLoop reports whether a text is already twice among the last notable events.
func (n *narrative) isLoop(text string) bool {
	const window = 8
	count := 0
	for _, x := range n.notable[max(len(n.notable)-window, 0):] {
		if x.text == text {
			count++
		}
	}
	return count >= 2
}

// add appends x, and reports whether it was kept as a notable event.
func (n *narrative) add(x narrated, isNotable bool) bool {
	if n.isOver() {
		return false
	}

	n.count++
	if isNotable && x.text == "" {
		x.text, _ = x.event.Sentence()
	}
	isFault := x.event.Action != nil
	isNotable = isNotable && (isFault || !n.isLoop(x.text)) // a retry loop must not crowd out everything else

	x.number = n.count

	if isNotable {
		n.notable = append(n.notable, x)
		if len(n.notable) > maxNotable {
			n.notable = slices.Delete(n.notable, maxNotable/2, maxNotable/2+1)
		} else if n.OnChange != nil {
			n.OnChange(n.String())
		}
		return true
	}

	if len(n.recent) == maxRecent {
		n.recent = slices.Delete(n.recent, 0, 1)
	}
	n.recent = append(n.recent, x)
	return false
}

// String returns the selected events, one on each line.
func (n *narrative) String() string {
	events := slices.Concat(n.notable, n.recent)
	if len(n.notable) > 0 {
		// The narrative begins with the first notable event.
		events = slices.DeleteFunc(events, func(x narrated) bool { return x.number < n.notable[0].number })
	}
	slices.SortFunc(events, func(a, b narrated) int {
		// The errors of one instant arrive in a random order.
		if a.isError && b.isError && a.event.Time == b.event.Time {
			return strings.Compare(a.text, b.text)
		}
		return a.number - b.number
	})

	var text strings.Builder
	for i := range events {
		x := &events[i]
		// Mark omitted events, but not within an instant, whose errors were just reordered.
		if i > 0 && x.number > events[i-1].number+1 && x.event.Time > events[i-1].event.Time {
			fmt.Fprintf(&text, "%17s\n", "…")
		}
		if x.text == "" {
			x.text, _ = x.event.Sentence()
		}
		if n := len(x.text); n > maxLineBytes { // the end has the result
			x.text = strings.ToValidUTF8(x.text[:maxLineBytes/2]+"…"+x.text[n-maxLineBytes/2:], "")
		}
		text.WriteString(scenario.FormatTraceLine(x.event.Time, x.text) + "\n")
	}
	return text.String()
}
