package visit

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// timeline has the leaders, the requests and the stops of a run, as far as that has ever been simulated. So unlike a
// position, it also knows what follows after the visitor has rewound.
type timeline struct {
	// until is the last instant that is recorded completely.
	until unit.Time
	// tenures, requests and stops are in the order of their beginnings.
	tenures  []raftsim.Tenure
	requests []request
	stops    []unit.Time
}

// request is an operation of a client that the story follows.
type request struct {
	op     int
	client string
	called unit.Time
	// returned is 0 until the client has got a response or has given up.
	returned unit.Time
	outcome  linearize.Outcome
	// mainDelay is nil until [Run.mainDelayOf] has searched for it.
	mainDelay *delay
}

func (x *request) duration() unit.Time { return x.returned - x.called }

// hasEnded reports whether the client has got a response or has given up, at any time that has been simulated.
func (x *request) hasEnded() bool { return x.returned != 0 }

func (x *request) hasEndedBy(t unit.Time) bool { return x.hasEnded() && x.returned <= t }

// record adds what the last simulator step of p has changed: the leader, the stops, and the requests of the clients
// that follows selects, except for lease renewals. It does nothing if that step is only being replayed.
func (t *timeline) record(p *position, follows func(client string) bool) {
	w := p.world
	if w.Now() <= t.until {
		return
	}

	t.tenures = w.Inspector().AppendTenure(t.tenures)
	if !p.recorder.IsBusy { // a busy run has too many stops to show
		t.recordStops(p.finder.stops)
	}

	events := w.Events()
	for i := range events {
		e := &events[i]
		_, isRenewal := e.Request.(kv.LeaseKeepAliveRequest)
		if e.Client != "" && !isRenewal && follows(e.Client) {
			t.recordRequest(w, e)
		}
	}
}

// recordStops appends those of stops that are later than all known ones.
func (t *timeline) recordStops(stops []unit.Time) {
	for _, stop := range stops {
		if len(t.stops) == 0 || stop > t.stops[len(t.stops)-1] {
			t.stops = append(t.stops, stop)
		}
	}
}

// recordRequest adds a request if e is its call, and completes it if e is its end. It ignores other events.
func (t *timeline) recordRequest(w *raftsim.World, e *trace.Event) {
	i, isKnown := slices.BinarySearchFunc(t.requests, e.Op, func(x request, op int) int { return x.op - op })
	switch e.Kind {
	case trace.OpInvoked:
		if !isKnown {
			t.requests = append(t.requests, request{op: e.Op, client: ownerOf(e.Client), called: e.Time})
		}
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		if isKnown {
			t.requests[i].returned = e.Time
			t.requests[i].outcome = w.Record().Op(e.Op).Outcome
		}
	default:
	}
}

// forgetAfter removes what has happened after the time end, because the script has changed there. A request that was in
// flight at that time becomes open again.
func (t *timeline) forgetAfter(end unit.Time) {
	t.until = min(t.until, end)
	t.tenures = slices.DeleteFunc(t.tenures, func(x raftsim.Tenure) bool { return x.From > end })
	t.stops = slices.DeleteFunc(t.stops, func(stop unit.Time) bool { return stop > end })
	t.requests = slices.DeleteFunc(t.requests, func(x request) bool { return x.called > end })
	for i, x := range t.requests {
		if x.returned > end {
			t.requests[i] = request{op: x.op, client: x.client, called: x.called}
		}
	}
}

// requestsFrom returns the requests that were sent at a time or later.
func (t *timeline) requestsFrom(at unit.Time) []request {
	return t.requests[sort.Search(len(t.requests), func(i int) bool { return t.requests[i].called >= at }):]
}

// maxStripItems limits the tenures, the requests and the stops of the strip. More would not fit on the screen.
const maxStripItems = 100

// visibleRange returns the bounds of a window of at most maxStripItems elements of a list that is in the order of time.
// The window is centered on the first element for which isLater is true, and shifted if it would reach beyond an end of
// the list.
func visibleRange[T any](list []T, isLater func(T) bool) (from, to int) {
	next := sort.Search(len(list), func(i int) bool { return isLater(list[i]) })
	to = min(len(list), max(next+maxStripItems/2, maxStripItems))
	return max(0, to-maxStripItems), to
}

// Simulated returns the latest time that the run has reached.
func (r *Run) Simulated() unit.Time { return r.timeline.until }

// Strip returns what the lab draws along its time axis, besides the steps of the story.
func (r *Run) Strip() protocol.Strip {
	now := r.world.Now()
	strip := protocol.Strip{IsBusy: r.isCrowded || r.hasWorkloads}
	if !r.showsStart() {
		strip.From = int64(Opening)
	}

	t := &r.timeline
	from, to := visibleRange(t.tenures, func(x raftsim.Tenure) bool { return x.From > now })
	for i := from; i < to; i++ {
		x := t.tenures[i]
		span := spanOf(x.From, 0)
		if i+1 < len(t.tenures) {
			span = spanOf(x.From, t.tenures[i+1].From)
		}
		strip.Tenures = append(strip.Tenures, protocol.Tenure{Span: span, Leader: int(x.Leader), Term: int64(x.Term)})
	}

	from, to = visibleRange(t.requests, func(x request) bool { return x.called > now })
	for _, x := range t.requests[from:to] {
		if slices.Contains(r.actors, x.client) {
			strip.Requests = append(strip.Requests, r.barOf(&x))
		}
	}

	if !strip.IsBusy { // otherwise there are dozens of stops in each second
		from, to = visibleRange(t.stops, func(stop unit.Time) bool { return stop > now })
		for _, stop := range t.stops[from:to] {
			strip.Stops = append(strip.Stops, int64(stop))
		}
	}
	return strip
}

// spanOf returns the span between two times. to is 0 if it has not ended.
func spanOf(from, to unit.Time) protocol.Span {
	span := protocol.Span{From: int64(from), To: int64(to)}
	if to > 0 {
		span.Duration = formatDuration(to - from)
	}
	return span
}

// barOf returns the bar that stands for x in the strip.
func (r *Run) barOf(x *request) protocol.RequestSpan {
	bar := protocol.RequestSpan{
		Span:      spanOf(x.called, x.returned),
		Client:    x.client,
		HasFailed: x.hasEnded() && x.outcome != linearize.Completed,
		IsSlow:    r.isSlow(x),
	}
	// mainDelay is set only for the requests whose delay the story has explained. Finding it takes a replay, which
	// would be too slow for all the others.
	if d := x.mainDelay; d != nil && d.longest.cause != unknownCause {
		bar.LongestWait = new(spanOf(d.longest.from, d.longest.to))
	}
	return bar
}
