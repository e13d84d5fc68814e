package timeline

import (
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Landmark is an event that is shown in an overview of the whole run.
type Landmark struct {
	trace.Event
	// Count is the number of events up to and including this one.
	Count int64
}

// landmarkList stores the landmarks of a branch in order. Nearly all are events of workload operations, which are
// rebuilt from the recorded operation instead of being stored.
type landmarkList struct {
	list cow.Vector[packedLandmark]
	// fullEvents contains the events that can't be rebuilt from an operation.
	fullEvents cow.Vector[trace.Event]
	// recent contains the newest events, whose operations may be missing from ops. ops is a clone of the world's
	// operations, taken when recent was last emptied.
	recent []trace.Event
	ops    record.OpList
}

// packedLandmark is the stored form of a Landmark. ref is the index of an operation, or −1−i for fullEvents[i].
type packedLandmark struct {
	time   unit.Time
	count  uint32
	ref    int32
	kind   trace.Kind
	member uint8
	cause  trace.Cause
}

// maxRecent is the maximum length of recent.
const maxRecent = 256

func (l *landmarkList) clone() landmarkList {
	return landmarkList{l.list.Clone(), l.fullEvents.Clone(), append([]trace.Event(nil), l.recent...), l.ops.Clone()}
}

// len returns the number of landmarks.
func (l *landmarkList) len() int { return l.list.Len() }

// countUntil returns the number of landmarks up to an event.
func (l *landmarkList) countUntil(count int64) int {
	return sort.Search(l.list.Len(), func(i int) bool { return int64(l.list.At(i).count) > count })
}

// truncate keeps the first n landmarks, which must be those of w.
func (l *landmarkList) truncate(n int, w *raftsim.World) {
	for i := n; i < l.list.Len(); i++ {
		if ref := l.list.At(i).ref; ref < 0 {
			l.fullEvents.Truncate(int(-1 - ref))
			break
		}
	}
	l.list.Truncate(n)
	l.recent, l.ops = nil, w.Record().CloneOps()
}

// add adds an event of a world.
func (l *landmarkList) add(w *raftsim.World, e *trace.Event) {
	x := packedLandmark{
		time: e.Time, count: uint32(w.Steps()), kind: e.Kind, member: uint8(e.Member), ref: int32(e.Op),
		cause: e.Cause,
	}
	if !canRebuild(e) {
		x.ref = int32(-1 - l.fullEvents.Len())
		l.fullEvents.Append(*e)
	}
	l.list.Append(x)
	l.recent = append(l.recent, trimEvent(e))
	if len(l.recent) == maxRecent {
		l.recent, l.ops = l.recent[:0], w.Record().CloneOps()
	}
}

// canRebuild reports whether an event can be rebuilt from its recorded operation.
func canRebuild(e *trace.Event) bool {
	switch {
	case e.Manual:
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

// trimEvent returns a copy of an operation's event with only the fields that a landmark needs.
func trimEvent(e *trace.Event) trace.Event {
	return trace.Event{
		Time: e.Time, Kind: e.Kind, Member: e.Member, Client: e.Client, Op: e.Op, Request: e.Request,
		Response: e.Response, Err: e.Err, Cause: e.Cause,
	}
}

// at returns landmark i.
func (l *landmarkList) at(i int) Landmark {
	x := l.list.At(i)
	if x.ref < 0 {
		return Landmark{l.fullEvents.At(int(-1 - x.ref)), int64(x.count)}
	}
	if k := i - (l.list.Len() - len(l.recent)); k >= 0 {
		return Landmark{l.recent[k], int64(x.count)}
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
		// the request is enough
	}
	return Landmark{e, int64(x.count)}
}
