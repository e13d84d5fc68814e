package timeline

import (
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)
import (
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// Landmark is an event that is shown in an overview of the whole run.
type Landmark struct {
	trace.Event
	// Count is the number of events up to and including this one.
	Count int64
}

// landmarks stores the landmarks of a branch in order. Nearly all are events of workload operations, which are
// rebuilt from the recorded operation instead of being stored.
type landmarks struct {
	list cow.Vector[landmark]
	// whole contains the events that can't be rebuilt from an operation.
	whole cow.Vector[trace.Event]
	// recent contains the newest events, whose operations may be missing from ops. ops is a clone of the world's
	// operations, taken when recent was last emptied.
	recent []trace.Event
	ops    raftsim.OpList
}

// landmark is the stored form of a Landmark. ref is the index of an operation, or −1−i for fullEvents[i].
type landmark struct {
	time   unit.Time
	count  uint32
	what   int32
	kind   trace.Kind
	member uint8
	cause  trace.Cause
}

// mostRecent is the maximum length of recent.
const mostRecent = 256

func (l *landmarks) clone() landmarks {
	return landmarks{l.list.Clone(), l.whole.Clone(), append([]trace.Event(nil), l.recent...), l.ops.Clone()}
}

// len returns the number of landmarks.
func (l *landmarks) len() int { return l.list.Len() }

// until returns the number of landmarks up to an event.
func (l *landmarks) until(count int64) int {
	return sort.Search(l.list.Len(), func(i int) bool { return int64(l.list.At(i).count) > count })
}

// truncate keeps the first n landmarks, which must be those of w.
func (l *landmarks) truncate(n int, w *raftsim.World) {
	for i := n; i < l.list.Len(); i++ {
		if what := l.list.At(i).what; what < 0 {
			l.whole.Truncate(int(-1 - what))
			break
		}
	}
	l.list.Truncate(n)
	l.recent, l.ops = nil, w.Recording().Ops.Clone()
}

// add adds an event of a world.
func (l *landmarks) add(w *raftsim.World, e *trace.Event) {
	x := landmark{time: e.Time, count: uint32(w.Count()), kind: e.Kind, member: uint8(e.Member), what: int32(e.Op), cause: e.Cause}
	if !isPlain(e) {
		x.what = int32(-1 - l.whole.Len())
		l.whole.Append(*e)
	}
	l.list.Append(x)
	l.recent = append(l.recent, plain(e))
	if len(l.recent) == mostRecent {
		l.recent, l.ops = l.recent[:0], w.Recording().Ops.Clone()
	}
}

// isPlain reports whether an event can be rebuilt from its recorded operation.
func isPlain(e *trace.Event) bool {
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

// plain returns a copy of an operation's event with only the fields that a landmark needs.
func plain(e *trace.Event) trace.Event {
	return trace.Event{
		Time: e.Time, Kind: e.Kind, Member: e.Member, Client: e.Client, Op: e.Op, Request: e.Request, Response: e.Response, Err: e.Err, Cause: e.Cause,
	}
}

// at returns landmark i.
func (l *landmarks) at(i int) Landmark {
	x := l.list.At(i)
	if x.what < 0 {
		return Landmark{l.whole.At(int(-1 - x.what)), int64(x.count)}
	}
	if k := i - (l.list.Len() - len(l.recent)); k >= 0 {
		return Landmark{l.recent[k], int64(x.count)}
	}
	op := l.ops.At(int(x.what))
	e := trace.Event{
		Time: x.time, Kind: x.kind, Member: raft.ID(x.member), Client: op.Name, Op: int(x.what), Request: op.Request, Cause: x.cause,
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
