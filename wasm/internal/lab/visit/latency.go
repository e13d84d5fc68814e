package visit

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
)

// This file says how long the requests of a step have taken, and what a slow one has waited for.
//
// A member sends a message or starts an fsync because an earlier message has arrived or an earlier fsync has ended,
// unless a timer or a move is the cause. Following these links back from a response gives the request's critical path:
//
//	request to S1 ← entry to S3 ← S3's fsync ← "got it" ← response
//
// If the path does not reach back to the call, the request was stuck before, for example without a leader. The waits
// are added up by their cause, and the story names the largest sum.

// usualDuration returns the longest time that a write at the leader takes without faults. That is a round trip between
// the client and the leader, another to the followers, and their fsync.
func (r *Run) usualDuration() unit.Time {
	config := r.world.Config()
	return 4*config.Network.Latency.Max + config.Disk.Write.Max + config.Disk.Sync.Max
}

// isSlow reports whether a request has ended after more than twice the usual time. The factor leaves room for a write
// via a follower, which needs up to one and a half times the usual time without any fault.
func (r *Run) isSlow(x *request) bool { return x.hasEnded() && x.duration() > 2*r.usualDuration() }

// maxExplainedSteps is the number of steps before the position whose slow requests get an explanation. Each needs a
// replay, which would make opening a long run slow.
const maxExplainedSteps = 10

// requestsOfSteps returns the requests that have ended by the position, by the number of the step that has sent them.
// It ignores the steps before first.
//
// A request does not say which command has sent it, and a loop continues while its client types other commands. So a
// request is attributed to its client's latest command that may still send one. For example, a get that is typed during
// a loop of puts takes the next request, and the loop takes all later ones.
func (r *Run) requestsOfSteps(first int) map[int][]*request {
	// sender is a command or a scripted request: the number of its step, and how many more requests it can send.
	type sender struct{ step, remaining int }
	senders := map[string][]sender{} // by client, the oldest first
	byStep := map[int][]*request{}

	next := first
	requests := r.timeline.requestsFrom(r.steps[first].at)
	for i := range requests {
		x := &requests[i]

		// Add the senders of the steps that had begun when x was sent.
		for ; next < len(r.played) && r.steps[next].at <= x.called; next++ {
			for _, p := range r.steps[next].parts {
				client := cmp.Or(p.Input.Client, senderOf(p))
				senders[client] = append(senders[client], sender{next, r.maxRequests(p)})
			}
		}

		// Attribute x to the latest sender of its client that is not used up.
		open := slices.DeleteFunc(senders[x.client], func(s sender) bool { return s.remaining == 0 })
		senders[x.client] = open
		if len(open) == 0 {
			continue
		}
		latest := &open[len(open)-1]
		latest.remaining--
		if x.hasEndedBy(r.world.Now()) {
			byStep[latest.step] = append(byStep[latest.step], x)
		}
	}
	return byStep
}

// maxRequests returns how many requests p can send.
func (r *Run) maxRequests(p scenario.Statement) (n int) {
	if _, isRequest := p.Action.(action.Invoke); isRequest {
		return 1
	}
	if kindOf(p) != protocol.MoveType {
		return 0
	}

	calls := r.callsOf(p)
	for _, c := range calls {
		if _, isCompound := commandIntents[c.Command]; isCompound || c.IsInLoop || len(calls) == simshell.MaxCalls {
			return math.MaxInt
		}
		if _, isRequest := c.Action.(action.Invoke); isRequest {
			n++
		}
	}
	return n
}

// addDurations sets how long the requests of a step have taken, given those that have ended. If the slowest one was
// slow and has got a response, and the step is a recent one, it also explains the delay.
func (r *Run) addDurations(out *protocol.Step, requests []*request) {
	if len(requests) == 0 {
		return
	}

	durations := lists.Map(requests, (*request).duration)
	slowest := requests[slices.Index(durations, slices.Max(durations))]
	out.Duration = formatDurations(durations)
	out.IsSlow = r.isSlow(slowest)

	hasResponse := slowest.outcome != linearize.Unknown
	if out.IsSlow && hasResponse && out.Number >= len(r.played)-maxExplainedSteps {
		out.Delay = r.describeDelay(slowest, len(requests))
	}
}

// formatDurations returns "21 ms" for one request, and "3 × 21 ms" or "3 × 20 ms to 31 ms" for several.
func formatDurations(durations []unit.Time) string {
	text := formatDuration(slices.Max(durations))
	if shortest := formatDuration(slices.Min(durations)); shortest != text {
		text = shortest + " to " + text
	}
	if len(durations) > 1 {
		text = fmt.Sprint(len(durations), " × ", text)
	}
	return text
}

// formatDuration rounds d for a reader: "1.25 s", "21 ms" or "0.4 ms".
func formatDuration(d unit.Time) string {
	round := func(step unit.Time) float64 { return float64((d + step/2) / step) }
	switch {
	case round(unit.Millisecond) >= 1000:
		return fmt.Sprintf("%g s", round(10*unit.Millisecond)/100)
	case d >= 10*unit.Millisecond:
		return fmt.Sprintf("%g ms", round(unit.Millisecond))
	}
	return fmt.Sprintf("%g ms", round(100*unit.Microsecond)/10)
}

// describeDelay says what x has mostly waited for, or returns "". x is the slowest of count requests.
func (r *Run) describeDelay(x *request, count int) string {
	delay := r.mainDelayOf(x)
	if delay.longest.cause == unknownCause {
		return ""
	}

	subject := raftplay.DisplayName(x.client) + "’s request"
	if count > 1 {
		subject = "The slowest request"
	}
	cause := delay.longest.cause
	if cause == networkCause && delay.count > 1 {
		cause += fmt.Sprintf(" (%d messages in a row)", delay.count)
	}
	return fmt.Sprintf("%s took %s, including %s waiting for %s.",
		subject, formatDuration(x.duration()), formatDuration(delay.total), cause)
}

// The causes of waits that need more than their names.
const (
	// unknownCause stands for a time in which nothing was observed that explains a delay.
	unknownCause = ""
	networkCause = "the network"
	leaderCause  = "a leader with a quorum"
)

// wait is a part of a critical path.
type wait struct {
	from, to unit.Time
	// cause completes the phrase "waited for".
	cause string
	// previous is the wait whose end has begun this one. It is nil if a timer, a move or a client has done that.
	previous *wait
}

func (w wait) duration() unit.Time { return w.to - w.from }

// delay sums up the waits of a request that have one cause.
type delay struct {
	total   unit.Time
	count   int
	longest wait
}

// mainDelayOf adds up the waits on the critical path of x by their causes, and returns the delay with the largest
// total. That is the zero delay if the path is not known. x must have got a response. The result is cached in x.
func (r *Run) mainDelayOf(x *request) *delay {
	if x.mainDelay != nil {
		return x.mainDelay
	}

	var largest delay
	byCause := map[string]delay{}
	for _, w := range r.criticalPath(x) {
		d := byCause[w.cause]
		d.total += w.duration()
		d.count++
		if w.duration() >= d.longest.duration() {
			d.longest = w
		}
		byCause[w.cause] = d
		if d.total > largest.total {
			largest = d
		}
	}
	x.mainDelay = &largest
	return x.mainDelay
}

// criticalPath returns the waits that have led to the response to x, which it finds by replaying the run from the call.
// Together they last as long as x, but they are not in order. It returns nil if the replay would take too long, or does
// not reach the response.
func (r *Run) criticalPath(x *request) (path []wait) {
	t := newTracer(r.WorldAt(x.called), x.op)
	for steps := 0; t.response == nil; steps++ {
		if steps == 5*maxSteps || !t.world.HasStepBy(x.returned) {
			return nil
		}
		t.step()
	}

	// Follow the links back from the response, but no further than the call.
	begin := x.returned
	for link := t.response; link != nil && link.to > x.called; link = link.previous {
		begin = link.from
		if link.previous != nil {
			begin = link.previous.to // an fsync also waits for its write
		}
		begin = max(begin, x.called)
		path = append(path, wait{from: begin, to: link.to, cause: link.cause})
	}

	// If the links end after the call, the request was stuck until then. The obstacles say why.
	for _, obstacle := range t.obstacles {
		switch {
		case obstacle.cause != leaderCause || obstacle.from >= begin:
			obstacle.to = min(obstacle.to, begin)
		case obstacle.to == x.returned && x.outcome == linearize.Completed: // a wrong rule has done without that leader
			obstacle = wait{from: obstacle.from, to: begin, cause: unknownCause}
		default: // the links lead back into the election, which is still a part of the wait for a leader
			path = slices.DeleteFunc(path, func(w wait) bool { return w.from >= begin && w.to <= obstacle.to })
		}
		if obstacle.from < obstacle.to {
			path = append(path, obstacle)
		}
	}
	return path
}
