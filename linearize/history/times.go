package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/place"
	"github.com/castaway-kv/castaway/linearize/internal/ties"
)

// clockFields names the fields with timestamps, in order of preference. The first clock also has the field "return".
var clockFields = [...]string{"call", "time", "index"}

const numClocks = len(clockFields)

// returnBeforeCall is the format of an error, with the two times.
const returnBeforeCall = "it returns at %v, before its call at %v: take all timestamps from one counter or clock"

// orderLinesRemedy ends an error about the timestamps of events.
const orderLinesRemedy = "; if the lines are in the right order, use --order lines"

// clock holds the values of one field with timestamps.
type clock struct {
	// name says in messages where the timestamps come from.
	name string
	// stamps holds the timestamp of each event, up to the last one that has any.
	stamps []stamp
}

// at returns the timestamp of an event, counted from 1.
func (c *clock) at(event int64) stamp {
	if event < 1 || event > int64(len(c.stamps)) {
		return stamp{}
	}
	return c.stamps[event-1]
}

// takeTimes records the timestamps of r, the latest event of operation e.
func (b *fileBuilder) takeTimes(r *record, e *Entry, kind eventType) {
	for k, name := range clockFields {
		if k == 0 && kind != eventInvoke {
			b.takeRepeatedCall(r, e)
			name = "return"
		}
		b.moveTime(r, &b.clocks[k], name, int64(len(b.events)))
	}
}

// takeRepeatedCall handles the time of a call if it comes with the return.
func (b *fileBuilder) takeRepeatedCall(r *record, e *Entry) {
	c := &b.clocks[0]
	first := c.at(e.Call)
	if !first.isSet {
		b.moveTime(r, c, "call", e.Call)
	} else if again := takeStamp(r, "call"); !again.isZero() && again.compare(first) != 0 {
		r.failf("the operation was called at %v here, but at %v on line %d: keep only one", again, first, e.Line)
	}
}

// moveTime moves a field of r into c, as the timestamp of an event.
func (b *fileBuilder) moveTime(r *record, c *clock, name string, event int64) {
	s, v := r.takeTime(name)
	if !s.isSet {
		switch {
		case isEmpty(v):
		case b.options.IgnoreTimes:
			b.noteIgnored(r.line, r.quote(name))
		case r.isJSON && c == &b.clocks[0]:
			r.failf(notATime+orderLinesRemedy, r.quote(name), quoteExcerpt(Text(v)))
		default: // "time" and "index" may hold anything
			b.Assumptions.Add("unreadable-times", r.line, "the unreadable times in "+r.quote(name)+
				" wouldn't change the order of events; to have them checked, write each as "+timeForms)
		}
		return
	}

	if c.name == "" {
		c.name = "the times in " + r.quote(name)
		if r.isLogged {
			c.name = "the times of the log"
		}
	}
	for int64(len(c.stamps)) < event {
		c.stamps = appendDoubling(c.stamps, stamp{})
	}
	c.stamps[event-1] = s
}

// orderEvents decides whether the lines or the timestamps give the order of events.
func (b *fileBuilder) orderEvents() error {
	var deciding *clock
	isSettled := false // a clock has decided, or confirms the order of all lines
	for k := range b.clocks {
		c := &b.clocks[k]
		if !slices.ContainsFunc(c.stamps, func(s stamp) bool { return !s.isZero() }) {
			continue
		}

		switch line := b.findConflict(c); {
		case line == 0:
			isSettled = isSettled || b.findUntimed(c) == nil
		case !isSettled && !b.options.IgnoreTimes:
			deciding, isSettled = c, true
			b.ConflictLine = line
		default:
			b.Assumptions.Add("ignored-times", line, c.name+" don't give the order of events and were ignored")
		}
	}

	b.placeBands(nil)
	if deciding == nil {
		return nil
	}
	return b.orderBy(deciding)
}

// findConflict returns the first line on which c puts a call and a return in the opposite order than the lines do, or
// 0. Two calls or two returns can swap places without affecting the verdict.
func (b *fileBuilder) findConflict(c *clock) (line int) {
	// started is the time of the latest call so far. finished is the latest time of an operation that has returned, and
	// earliest holds its value at each client's last call.
	var started, finished stamp
	earliest := make([]stamp, len(b.clientIDs))

	for k, i := range b.events {
		if i < 0 {
			continue
		}

		e := &b.Entries[i]
		s := c.at(int64(k + 1))
		switch {
		case e.Call == int64(k+1):
			if s.isBefore(finished) {
				return e.Line
			}
			earliest[e.Client] = finished
			started = started.later(s)
		case e.Outcome != linearize.Unknown:
			if s.isBefore(started) || s.isBefore(earliest[e.Client]) {
				return e.ReturnLine
			}
			finished = finished.later(s).later(c.at(e.Call))
		}
	}
	return 0
}

// findUntimed returns the first operation for whose call or return c has no timestamp, or nil.
func (b *fileBuilder) findUntimed(c *clock) *Entry {
	for i := range b.Entries {
		if e := &b.Entries[i]; !c.at(e.Call).isSet || (e.Outcome != linearize.Unknown && !c.at(e.Return).isSet) {
			return e
		}
	}
	return nil
}

// orderBy replaces the order of the lines by that of the timestamps in c.
func (b *fileBuilder) orderBy(c *clock) error {
	if e := b.findUntimed(c); e != nil {
		return errorAt(b.ConflictLine, "%s contradict the order of the lines, but the operation on line %d "+
			"lacks one: add a time to every line"+orderLinesRemedy, c.name, e.Line)
	}
	for i := range b.Entries {
		e := &b.Entries[i]
		if call, ret := c.at(e.Call), c.at(e.Return); e.Outcome != linearize.Unknown && ret.isBefore(call) {
			return errorAt(e.ReturnLine, returnBeforeCall+orderLinesRemedy, ret, call)
		}
	}

	byLines := b.File
	byLines.Entries = slices.Clone(b.Entries)
	byLines.Assumptions = slices.Clone(b.Assumptions)
	b.ByLines = &byLines
	b.Assumptions.Add("order-of-times", b.ConflictLine,
		c.name+" come from one clock and give the order of events where the lines contradict them")

	// An event without a time, which can't be one that the verdict depends on, directly follows the line before it.
	stamps := make([]stamp, len(b.events))
	for k := range stamps {
		if stamps[k] = c.at(int64(k + 1)); !stamps[k].isSet && k > 0 {
			stamps[k] = stamps[k-1]
		}
	}
	ranks := b.rank(stamps, true)
	for i := range b.Entries {
		e := &b.Entries[i]
		e.Call = ranks[e.Call-1]
		if e.Return > 0 {
			e.Return = max(e.Call, ranks[e.Return-1])
		}
	}
	b.placeBands(ranks)
	b.checkClients()
	return nil
}

// orderOperations sets the times of whole operations. Fractions and dates are replaced by their ranks.
func (b *fileBuilder) orderOperations() {
	stamps := b.clocks[0].stamps
	var ranks []int64
	if slices.ContainsFunc(stamps, func(s stamp) bool { return s.fraction > 0 || s.isDate }) {
		ranks = b.rank(stamps, false)
	}

	for i := range b.Entries {
		e := &b.Entries[i]
		e.Call, e.Return = stamps[2*i].whole, stamps[2*i+1].whole
		if ranks != nil {
			e.Call = ranks[2*i]
			if e.Outcome != linearize.Unknown || !stamps[2*i+1].isZero() {
				e.Return = ranks[2*i+1]
			}
		}
	}
	b.placeBands(nil)
	b.checkClients()
}

// rank numbers the stamps from 1 in order of time, and stores the time of each rank in b.times. Equal stamps share a
// rank, unless areLines is set and they are consecutive: then they come from one log, which wrote them in order.
func (b *fileBuilder) rank(stamps []stamp, areLines bool) []int64 {
	order := make([]int, len(stamps))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(x, y int) int { return cmp.Or(stamps[x].compare(stamps[y]), cmp.Compare(x, y)) })

	ranks := make([]int64, len(stamps))
	for len(order) > 0 {
		n := 1
		for n < len(order) && stamps[order[n]].compare(stamps[order[0]]) == 0 {
			n++
		}

		keepsOrder := areLines && order[n-1]-order[0] == n-1
		for position, k := range order[:n] {
			if position == 0 || keepsOrder {
				b.times = append(b.times, stamps[k])
			}
			ranks[k] = int64(len(b.times))
		}
		order = order[n:]
	}
	return ranks
}

// checkClients compares the times with the rule that a client runs one operation at a time.
func (b *fileBuilder) checkClients() {
	at := func(i int) ties.Op { return place.Of(&b.Entries[i].Operation) }
	byClient := map[int][]int{}
	for i := range b.Entries {
		byClient[b.Entries[i].Client] = append(byClient[b.Entries[i].Client], i)
	}

	unusedID := len(b.clientIDs)
	for first := range b.Entries {
		ops := byClient[b.Entries[first].Client]
		if len(ops) == 0 || ops[0] != first {
			continue
		}
		ops = slices.Clone(ops)
		slices.SortStableFunc(ops, func(x, y int) int { return ties.Compare(at(x), at(y)) })

		switch overlap, tie := b.findTouching(ops); {
		case overlap != nil && overlap.Request == nil: // History.Validate refuses requests that overlap
			b.Assumptions.Add("shared-client", overlap.Line,
				"if a client's operations overlap, several threads share its name, so those operations are "+
					"ordered only by their timestamps")
			for _, i := range ops {
				b.Entries[i].Client = unusedID
				unusedID++
			}
		case tie != nil:
			b.Assumptions.Add("equal-times", tie.Line, "one client's operations stay in order if their times are "+
				"equal, except across keys that are checked separately; those of different clients then overlap")
		}
	}
}

// findTouching returns the first of a client's operations that was called before an earlier one returned, and the first
// that was called at that very time. ops holds their indices in order.
func (b *fileBuilder) findTouching(ops []int) (overlap, tie *Entry) {
	var previous *Entry
	for _, i := range ops {
		e := &b.Entries[i]
		switch {
		case previous == nil || previous.Return < e.Call:
		case previous.Return > e.Call:
			return e, tie
		case tie == nil:
			tie = e
		}
		if e.Outcome != linearize.Unknown {
			previous = e
		}
	}
	return nil, tie
}

// Period returns an operation's timestamps as written in the file, for cases where Entries holds only their ranks. That
// happens when the timestamps are fractions or dates, or when they override the line order. Otherwise, it returns "".
func (f *File) Period(e *Entry) string {
	switch {
	case f.times == nil:
		return ""
	case e.Outcome == linearize.Unknown:
		return fmt.Sprintf("from %v on", f.times[e.Call-1])
	}
	return fmt.Sprintf("%v to %v", f.times[e.Call-1], f.times[e.Return-1])
}
