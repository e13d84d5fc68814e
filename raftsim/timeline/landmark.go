package timeline

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Landmark is a notable trace event, such as an election, a fault or a client operation, that a timeline keeps so
// that it can be listed without a replay.
type Landmark struct {
	trace.Event
	// Count is the number of the simulation step that emitted the event, as accepted by Timeline.SeekEvent.
	Count int64
	// Faults lists the faults that are in effect after the event's step. It is not set for the events of clients, which
	// are numerous and never start or end a fault.
	Faults []Fault
}

// landmarkList stores a branch's notable events (landmarks) compactly, in order. Nearly all are calls and returns of
// client operations, which are rebuilt on demand from the recorded history.
type landmarkList struct {
	list cow.Vector[packedLandmark]
	// fullEvents holds the events that must be stored whole, because no recorded client operation can reproduce them.
	fullEvents cow.Vector[Landmark]
	// recent holds the newest events uncompressed, because l.ops may not include their client operations yet.
	recent []trace.Event
	// ops is a periodically refreshed copy of the run's client operations, from which compressed events are rebuilt.
	ops record.List[record.Op]
}

// packedLandmark is the compact form of a notable event (Landmark). ref is the history index of the client operation
// that supplies the remaining fields, or −1−i if the event is landmarkList.fullEvents[i].
type packedLandmark struct {
	time   unit.Time
	count  uint32
	ref    int32
	kind   trace.Kind
	member uint8
	cause  trace.Cause
}

// maxRecent is how many new events a landmarkList buffers in full before it compresses them to references into the
// client history.
const maxRecent = 256

// clone returns a copy for another branch of the same timeline. It shares ops, which is only ever replaced as a whole.
func (l *landmarkList) clone() landmarkList {
	return landmarkList{l.list.Clone(), l.fullEvents.Clone(), slices.Clone(l.recent), l.ops}
}

// len returns the number of stored events.
func (l *landmarkList) len() int { return l.list.Len() }

// countUntil returns the number of stored events up to and including the given simulation step.
func (l *landmarkList) countUntil(step int64) int {
	return sort.Search(l.list.Len(), func(i int) bool { return int64(l.list.At(i).count) > step })
}

// truncate keeps only the first n stored events. w must be the simulation at the point where the list now ends.
func (l *landmarkList) truncate(n int, w *raftsim.World) {
	// A negative ref is -1 minus an index into fullEvents, which must end before the first one that is dropped.
	for i := n; i < l.list.Len(); i++ {
		if ref := l.list.At(i).ref; ref < 0 {
			l.fullEvents.Truncate(int(-1 - ref))
			break
		}
	}

	l.list.Truncate(n)
	l.recent = nil
	l.ops = w.Record().CloneOps()
}

// add appends e, a notable event that w's last step emitted.
func (l *landmarkList) add(w *raftsim.World, e *trace.Event) {
	x := packedLandmark{
		time: e.Time, count: uint32(w.Steps()), kind: e.Kind, member: uint8(e.Member), ref: int32(e.Op),
		cause: e.Cause,
	}
	if !canRebuild(e) {
		// A negative ref points into fullEvents instead of the history.
		x.ref = int32(-1 - l.fullEvents.Len())
		m := Landmark{Event: *e, Count: w.Steps()}
		if e.Client == "" {
			m.Faults = currentFaults(w)
		}
		l.fullEvents.Append(m)
	}

	l.list.Append(x)
	l.recent = append(l.recent, trimEvent(e))
	if len(l.recent) == maxRecent {
		// With a fresh copy of the history, all events so far can be rebuilt.
		l.recent = l.recent[:0]
		l.ops = w.Record().CloneOps()
	}
}

// canRebuild reports whether e can be reconstructed from its client operation in the history, and so need not be
// stored whole.
func canRebuild(e *trace.Event) bool {
	switch {
	case e.Manual:
		// The event of a scripted request has display hints, which the history lacks.
		return false
	case e.Kind == trace.OpInvoked:
		return e.Cause == trace.NoCause && e.Err == nil
	case e.Kind == trace.OpCompleted:
		return e.Err == nil
	case e.Kind == trace.OpRefused:
		return e.Response == nil
	}
	return e.Kind == trace.OpUnknown
}

// trimEvent returns a copy of e, a client operation's event, without the fields that compressed storage loses. An
// event thus looks the same before and after it is compressed.
func trimEvent(e *trace.Event) trace.Event {
	return trace.Event{
		Time: e.Time, Kind: e.Kind, Member: e.Member, Client: e.Client, Op: e.Op, Request: e.Request,
		Response: e.Response, Err: e.Err, Cause: e.Cause,
	}
}

// at returns the i-th stored event, rebuilding it from its client operation if necessary.
func (l *landmarkList) at(i int) Landmark {
	x := l.list.At(i)
	// A negative ref is -1 minus an index into fullEvents.
	if x.ref < 0 {
		return l.fullEvents.At(int(-1 - x.ref))
	}
	// The newest events are kept whole, because l.ops may not have their operations yet.
	if k := i - (l.list.Len() - len(l.recent)); k >= 0 {
		return Landmark{Event: l.recent[k], Count: int64(x.count)}
	}

	op := l.ops.At(int(x.ref))
	e := trace.Event{
		Time: x.time, Kind: x.kind, Member: raft.ID(x.member), Client: op.Name, Op: int(x.ref),
		Request: op.Request, Cause: x.cause,
	}
	switch e.Kind {
	case trace.OpCompleted:
		e.Response = op.Response
	case trace.OpRefused:
		e.Err = op.Err
	default:
		// OpInvoked and OpUnknown events carry neither a response nor an error.
	}
	return Landmark{Event: e, Count: int64(x.count)}
}
