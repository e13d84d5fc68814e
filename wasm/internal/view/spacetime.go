package view

import (
	"fmt"
	"sort"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits of the space-time diagram. It shows the newest arrows and points.
const (
	maxArrows = 1500
	maxPoints = 500
	// maxWindow is the maximum length of the diagram.
	maxWindow = 60 * unit.Second
)

// diagramBuffer holds the arrows and points of at least the last maxRecentEvents events, in order.
type diagramBuffer struct {
	arrows []numbered[protocol.Arrow]
	points []numbered[protocol.Point]
	// eventTimes contains the time of each event.
	eventTimes []numbered[unit.Time]
	commit     raft.Index
}

// numbered is a value with the sequence number of the event that produced it.
type numbered[T any] struct {
	count int64
	value T
}

func (r *diagramBuffer) add(w *raftsim.World, events []trace.Event) {
	count := w.Steps()
	r.eventTimes = trimOld(append(r.eventTimes, numbered[unit.Time]{count, w.Now()}), count)
	for i := range events {
		e := &events[i]
		if a, ok := arrowOf(w, e); ok {
			r.arrows = append(r.arrows, numbered[protocol.Arrow]{count, a})
		}
		for _, p := range pointsOf(e) {
			r.points = append(r.points, numbered[protocol.Point]{count, p})
		}
	}
	if committed := w.CommitIndex(); committed > r.commit {
		if id := w.Leader(); id != 0 {
			text := fmt.Sprintf("index %d is committed", committed)
			point := protocol.Point{Time: int64(w.Now()), Member: int(id), Kind: protocol.LineOther, Text: text}
			r.points = append(r.points, numbered[protocol.Point]{count, point})
		}
		r.commit = committed
	}
	r.arrows, r.points = trimOld(r.arrows, count), trimOld(r.points, count)
}

// trimOld removes values older than the last maxRecentEvents events. To amortize the copying, it does so only
// occasionally.
func trimOld[T any](list []numbered[T], count int64) []numbered[T] {
	if len(list) == 0 || list[0].count > count-3*maxRecentEvents {
		return list
	}
	k := sort.Search(len(list), func(i int) bool { return list[i].count > count-maxRecentEvents })
	return append(list[:0], list[k:]...)
}

// afterEvent returns the values produced after the event with the given number.
func afterEvent[T any](list []numbered[T], count int64) []numbered[T] {
	return list[sort.Search(len(list), func(i int) bool { return list[i].count > count }):]
}

// spaceTime returns the diagram of the window before the playhead.
func (b *Builder) spaceTime() *protocol.SpaceTime {
	if b.recorder == nil || b.recorder.window == 0 {
		return nil
	}
	w, r := b.timeline.World(), &b.recorder.diagram
	now := w.Now()
	from := max(0, now-min(b.recorder.window, maxWindow))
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
	out.Arrows = out.Arrows[max(0, len(out.Arrows)-maxArrows):]
	out.Points = out.Points[max(0, len(out.Points)-maxPoints):]
	return out
}

// inFlightArrow returns the arrow of a message in flight.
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
		Positive: m.Positive,
		Read:     m.Read,
	}
}

// arrowOf returns the arrow of a message that has arrived or was dropped, or false for other
// events.
func arrowOf(w *raftsim.World, e *trace.Event) (protocol.Arrow, bool) {
	var m protocol.Message
	switch e.Kind {
	case trace.MessageDelivered, trace.MessageDropped:
		m = protocol.Message{ID: int64(e.N), From: int(e.Member), To: int(e.Peer)}
		describeRaftMessage(&m, e.Message)
	case trace.OpArrived, trace.OpCompleted, trace.OpRefused:
		m = clientMessage(w, e)
	case trace.WatchDelivered:
		m = protocol.Message{
			ID:       -int64(e.N),
			From:     int(e.Member),
			Client:   e.Client,
			Kind:     protocol.MsgWatchResponse,
			Positive: !e.WatchResponse.Canceled,
			Label:    describe.Clip(e.WatchResponse.String()),
			Count:    len(e.WatchResponse.Events),
		}
	default:
		return protocol.Arrow{}, false
	}
	m.Sent, m.Arrives = int64(e.Sent), int64(e.Time)
	a := inFlightArrow(&m)
	a.InFlight = false
	if e.Kind == trace.MessageDropped {
		a.Dropped = e.Cause.Describe(raft.Name(e.Peer))
		a.LostInTransit = e.Cause != trace.CauseDown && e.Cause != trace.CauseOtherCluster
	} else if e.Kind == trace.OpArrived && e.Cause == trace.CauseDown {
		a.Dropped = e.Cause.Describe(raft.Name(e.Member))
	}
	return a, true
}

// clientMessage returns the message for an arrived request or response.
func clientMessage(w *raftsim.World, e *trace.Event) protocol.Message {
	op := w.Op(e.Op)
	x := raftsim.MessageView{Op: e.Op, From: e.Member, Client: e.Client, Err: e.Err}
	m := protocol.Message{ID: -int64(2*e.Op + 2), From: int(e.Member), Client: e.Client}
	if e.Kind == trace.OpArrived {
		m.ID++
		m.From, m.To = 0, int(e.Member)
		x.From, x.To = 0, e.Member
	}
	describeClientMessage(&m, op, &x)
	return m
}

// pointsOf returns the points for an event, if it has any.
func pointsOf(e *trace.Event) (points []protocol.Point) {
	if isClientEvent(e.Kind) {
		return nil
	}
	targets := []action.Target{action.Target(e.Member)}
	if e.Member == 0 {
		if e.Kind != trace.ActionDone {
			return nil
		}
		targets = affectedMembers(e.Action)
	}
	text, ok := e.Sentence()
	for _, t := range targets {
		if ok {
			points = append(points, protocol.Point{
				Time:   int64(e.Time),
				Member: int(t),
				Kind:   lineKind(e.Kind),
				Text:   describe.Clip(text),
			})
		}
	}
	return points
}

// isClientEvent reports whether an event belongs to a client and not to the member.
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
