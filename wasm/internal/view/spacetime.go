package view

import (
	"fmt"
	"sort"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits of the space-time diagram. Only the newest messages (arrows) and member events (points) are drawn.
const (
	maxArrows = 1500
	maxPoints = 500
	// maxWindow is the longest period of simulated time that the space-time diagram covers.
	maxWindow = 60 * unit.Second
)

// diagramBuffer holds the messages (arrows) and member events (points) for the space-time diagram, in order. It covers
// at least the last maxRecentEvents simulation events.
type diagramBuffer struct {
	arrows []numbered[protocol.Arrow]
	points []numbered[protocol.Point]
	// eventTimes holds the simulated time of each buffered event. It determines how far back the diagram can reach.
	eventTimes []numbered[unit.Time]
	commit     raft.Index
}

// numbered is a value with the sequence number of the event that produced it.
type numbered[T any] struct {
	count int64
	value T
}

// add adds stepEvents, the events of w's latest step, to the space-time diagram, along with any advance of the commit
// index. It also drops old data.
func (r *diagramBuffer) add(w *raftsim.World, stepEvents []trace.Event) {
	count := w.Steps()
	r.eventTimes = trimOld(append(r.eventTimes, numbered[unit.Time]{count, w.Now()}), count)
	for i := range stepEvents {
		e := &stepEvents[i]
		if a, ok := diagramArrow(w, e); ok {
			r.arrows = append(r.arrows, numbered[protocol.Arrow]{count, a})
		}
		for _, p := range diagramPoints(e) {
			r.points = append(r.points, numbered[protocol.Point]{count, p})
		}
	}

	if committed := w.Inspector().CommitIndex(); committed > r.commit {
		if id := w.Leader(); id != 0 {
			text := fmt.Sprintf("index %d is committed", committed)
			point := protocol.Point{Time: int64(w.Now()), Member: int(id), Kind: protocol.LineOther, Text: text}
			r.points = append(r.points, numbered[protocol.Point]{count, point})
		}
		r.commit = committed
	}

	r.arrows = trimOld(r.arrows, count)
	r.points = trimOld(r.points, count)
}

// trimOld drops the elements of list that are more than maxRecentEvents events older than latestEventNumber. To
// amortize the copying, it does so only occasionally.
func trimOld[T any](list []numbered[T], latestEventNumber int64) []numbered[T] {
	if len(list) == 0 || list[0].count > latestEventNumber-3*maxRecentEvents {
		return list
	}
	return append(list[:0], afterEvent(list, latestEventNumber-maxRecentEvents)...)
}

// afterEvent returns the suffix of list that was produced after the simulation event with the number eventNumber.
func afterEvent[T any](list []numbered[T], eventNumber int64) []numbered[T] {
	return list[sort.Search(len(list), func(i int) bool { return list[i].count > eventNumber }):]
}

// spaceTime returns the space-time (message sequence) diagram that ends at the playhead, or nil if it is hidden.
func (b *Builder) spaceTime() *protocol.SpaceTime {
	if b.recorder == nil || b.recorder.window == 0 {
		return nil
	}

	w := b.timeline.World()
	r := &b.recorder.diagram
	now := w.Now()
	from := max(0, now-min(b.recorder.window, maxWindow))
	// The diagram also reaches back no further than maxRecentEvents events.
	first := w.Steps() - maxRecentEvents
	if moments := afterEvent(r.eventTimes, first); first > 0 && len(moments) > 0 {
		from = max(from, moments[0].value)
	}

	out := &protocol.SpaceTime{From: int64(from), Until: int64(now)}
	for _, a := range afterEvent(r.arrows, first) {
		if a.value.Arrived >= int64(from) {
			out.Arrows = append(out.Arrows, a.value)
		}
	}
	for _, m := range messagesInFlight(w) {
		out.Arrows = append(out.Arrows, inFlightArrow(&m))
	}
	for _, p := range afterEvent(r.points, first) {
		if p.value.Time >= int64(from) {
			out.Points = append(out.Points, p.value)
		}
	}

	out.Arrows = tail(out.Arrows, maxArrows)
	out.Points = tail(out.Points, maxPoints)
	return out
}

// inFlightArrow converts m, a message that has not arrived yet, to an arrow in the space-time diagram.
func inFlightArrow(m *protocol.Message) protocol.Arrow {
	return protocol.Arrow{
		ID:       m.ID,
		Kind:     m.Kind,
		From:     m.From,
		To:       m.To,
		Client:   m.Client,
		Term:     m.Term,
		Sent:     m.Sent,
		Arrived:  m.Arrives,
		InFlight: true,
		Label:    m.Label,
		Count:    m.Count,
		Entry:    m.Entry,
		Positive: m.Positive,
		Read:     m.Read,
	}
}

// diagramArrow returns the space-time diagram's arrow for the message that e delivers or drops, or false for other
// events.
func diagramArrow(w *raftsim.World, e *trace.Event) (protocol.Arrow, bool) {
	var m protocol.Message
	switch e.Kind {
	case trace.MessageDelivered, trace.MessageDropped:
		m = protocol.Message{ID: int64(e.N), From: int(e.Member), To: int(e.Peer)}
		describeRaftMessage(&m, e.Message)
	case trace.OpArrived, trace.OpCompleted, trace.OpRefused:
		m = clientMessage(w, e)
	case trace.WatchDelivered:
		// A negative ID can't collide with that of a Raft message.
		m = protocol.Message{ID: -int64(e.N), From: int(e.Member), Client: e.Client}
		x := raftsim.MessageView{StreamKind: raftsim.StreamResponse, WatchResponse: e.WatchResponse}
		describeWatchMessage(&m, &x)
	default:
		return protocol.Arrow{}, false
	}

	m.Sent, m.Arrives = int64(e.Sent), int64(e.Time)
	a := inFlightArrow(&m)
	a.InFlight = false
	if e.Kind == trace.MessageDropped {
		a.Dropped = e.Cause.Describe(raft.Name(e.Peer))
		// With these two causes, the message got as far as its receiver.
		a.LostInTransit = e.Cause != trace.CauseDown && e.Cause != trace.CauseOtherCluster
	} else if e.Kind == trace.OpArrived && e.Cause == trace.CauseDown {
		a.Dropped = e.Cause.Describe(raft.Name(e.Member))
	}
	return a, true
}

// clientMessage reconstructs, for display, the client request or response whose arrival e records.
func clientMessage(w *raftsim.World, e *trace.Event) protocol.Message {
	// Negative IDs can't collide with those of Raft messages. Each operation has two: a response and a request.
	x := raftsim.MessageView{ID: -int64(2*e.Op + 2), Op: e.Op, From: e.Member, Client: e.Client, Err: e.Err}
	if e.Kind == trace.OpArrived {
		x.ID++
		x.From, x.To = 0, e.Member
	}
	return toProtocolMessage(w, &x)
}

// diagramPoints returns the markers that the space-time diagram draws for e, one per affected member. Client events
// have none.
func diagramPoints(e *trace.Event) (points []protocol.Point) {
	if isClientEvent(e.Kind) || (e.Member == 0 && e.Kind != trace.ActionDone) {
		return nil
	}
	text, ok := e.Sentence()
	if !ok {
		return nil
	}

	// An action without a member is drawn at the members that it targets.
	targets := []action.Target{action.Target(e.Member)}
	if e.Member == 0 {
		targets = affectedMembers(e.Action)
	}
	for _, t := range targets {
		points = append(points, protocol.Point{
			Time: int64(e.Time), Member: int(t), Kind: lineKind(e.Kind), Text: display.Clip(text),
		})
	}
	return points
}

// isClientEvent reports whether events of kind k happen at a client rather than at a member.
func isClientEvent(k trace.Kind) bool {
	switch k {
	case trace.OpRetried, trace.OpCompleted, trace.OpRefused, trace.OpUnknown,
		trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed,
		trace.LockClaimed, trace.LockReleased, trace.ClientResumed:
		return true
	default:
		return false
	}
}
