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

// returnBeforeCall is the format of an error, with the two times.
const returnBeforeCall = "it returns at %v, before its call at %v: take all timestamps from one counter or clock"

// clock holds the values of one field with timestamps.
type clock struct {
	// stamps holds the timestamp of each event, up to the last one that has the field.
	stamps []stamp
	// first is the first timestamp other than 0, which programs also write for a field that they don't use.
	first stamp
	// problem describes the first value that can't be compared with the others. It matters only if the clock is used.
	problem error
}

// set records the timestamp of an event, counted from 1.
func (c *clock) set(event int64, s stamp, line int) {
	for int64(len(c.stamps)) < event {
		c.stamps = appendDoubling(c.stamps, stamp{})
	}
	c.stamps[event-1] = s

	switch {
	case s.isZero():
	case !c.first.isSet:
		c.first = s
	case s.isDate != c.first.isDate && c.problem == nil:
		c.problem = errorAt(line, "the timestamps mix dates and numbers: write all of them in one form")
	}
}

// takeTimes records the timestamps of r, the latest event. If that is a return, call is the event of its call.
func (b *fileBuilder) takeTimes(r *record, call int64) {
	for k, name := range clockFields {
		if k == 0 && call > 0 {
			b.moveTime(r, &b.clocks[k], name, call) // some programs write both times when an operation ends
			name = "return"
		}
		b.moveTime(r, &b.clocks[k], name, int64(len(b.events)))
	}
}

// moveTime moves a field of r into c, as the timestamp of an event.
func (b *fileBuilder) moveTime(r *record, c *clock, name string, event int64) {
	switch s, v := r.takeTime(name); {
	case b.options.IgnoreTimes, c.problem != nil:
	case !isEmpty(v):
		c.problem = errorAt(r.line, notATime, r.quote(name), quoteExcerpt(Text(v)))
	case !s.isSet:
	case event > int64(len(c.stamps)) || !c.stamps[event-1].isSet:
		c.set(event, s, r.line)
	case !s.isZero() && s != c.stamps[event-1]:
		c.problem = errorAt(r.line, "the operation was called at %v here, but at %v above: keep only one",
			s, c.stamps[event-1])
	}
}

// orderEvents puts separate calls and returns in order. See "The order of events" in the package documentation.
func (b *fileBuilder) orderEvents() error {
	b.placeBands(func(event int64) int64 { return event }, int64(len(b.events)))
	k := slices.IndexFunc(b.clocks[:], func(c clock) bool { return c.first.isSet || c.problem != nil })
	if k < 0 {
		k = slices.IndexFunc(b.clocks[:], func(c clock) bool { return c.stamps != nil })
	}
	if k < 0 && !b.options.IgnoreLines {
		return nil
	}

	c := &b.clocks[max(k, 0)]
	c.stamps = append(c.stamps, make([]stamp, len(b.events)-len(c.stamps))...)
	if problem, ok := cmp.Or(c.problem, b.checkPeriods(c.stamps)).(*Error); ok { //nolint:errorlint // not wrapped
		problem.Text += "; if the lines are in the right order, use --order lines"
		return problem
	}

	if !b.options.IgnoreLines {
		tieLine, err := b.compareWithLines(c.stamps)
		if tieLine == 0 { // unless there is an error, the lines say exactly what the times say
			return err
		}

		b.ByLines = new(b.File)
		b.Entries = slices.Clone(b.Entries)
		b.Assumptions = slices.Clone(b.Assumptions)
		b.Assumptions.Add("equal-times", tieLine, "different clients overlap if their times are equal; "+
			"if they wrote to one file as events happened, --order lines is stricter")
	}
	b.useTimes(c.stamps)
	return nil
}

// checkPeriods returns an error unless each operation has the timestamps that a verdict depends on.
func (b *fileBuilder) checkPeriods(stamps []stamp) error {
	const missing = "this event has no timestamp: give every line one, in the same field"
	for i := range b.Entries {
		e := &b.Entries[i]
		switch call := stamps[e.Call-1]; {
		case !call.isSet:
			return errorAt(e.Line, missing)
		case e.Outcome == linearize.Unknown:
		case !stamps[e.Return-1].isSet:
			return errorAt(e.ReturnLine, missing)
		case stamps[e.Return-1].compare(call) < 0:
			return errorAt(e.ReturnLine, returnBeforeCall, stamps[e.Return-1], call)
		}
	}
	return nil
}

// compareWithLines returns an error if the stamps put a call and a return in the opposite order than the lines do. Two
// calls or two returns can swap places without affecting the verdict. Otherwise, it returns the first line on which a
// call and a return have the same time, or 0.
func (b *fileBuilder) compareWithLines(stamps []stamp) (tieLine int, err error) {
	const conflict = "the time %v is earlier than %v above, which contradicts the order of the lines: use " +
		"--order times if all clients shared one clock, or --order lines if they wrote to one file as events happened"

	var lastCall, lastReturn stamp
	for k, i := range b.events {
		if i < 0 {
			continue
		}

		e, s := &b.Entries[i], stamps[k]
		line, own, opposite := e.Line, &lastCall, lastReturn
		if e.Call != int64(k+1) {
			line, own, opposite = e.ReturnLine, &lastReturn, lastCall
			if e.Outcome == linearize.Unknown {
				continue
			}
		}

		if s.isBefore(opposite) {
			return 0, errorAt(line, conflict, s, opposite)
		}
		if s == opposite {
			tieLine = cmp.Or(tieLine, line)
		}
		if !s.isBefore(*own) {
			*own = s
		}
	}
	return tieLine, nil
}

// useTimes replaces the position of each call and return by its time, which the positions find in stamps.
func (b *fileBuilder) useTimes(stamps []stamp) {
	for k := 1; k < len(stamps); k++ {
		stamps[k] = cmp.Or(stamps[k], stamps[k-1]) // only for the diagram, since the verdict doesn't need it
	}
	if slices.ContainsFunc(stamps, func(s stamp) bool { return s.fraction > 0 || s.isDate || s.whole < 0 }) {
		b.times = slices.Clone(stamps)
		slices.SortFunc(b.times, stamp.compare)
		b.times = slices.Compact(b.times)
	}

	timeOf := func(event int64) int64 { return b.rank(stamps[event-1]) }
	for i := range b.Entries {
		e := &b.Entries[i]
		e.Call = timeOf(e.Call)
		if e.Return > 0 {
			e.Return = max(e.Call, timeOf(e.Return))
		}
	}
	b.placeBands(timeOf, b.rank(slices.MaxFunc(stamps, stamp.compare)))

	if b.Entries[0].Request == nil { // History.Validate refuses requests of one client that overlap
		b.separateThreads()
	}
}

// rank returns the number that stands for s in the file's entries and bands.
func (f *File) rank(s stamp) int64 {
	if f.times == nil {
		return s.whole
	}
	n, _ := slices.BinarySearchFunc(f.times, s, stamp.compare)
	return int64(n + 1)
}

// separateThreads gives each operation its own ID if its client has operations that overlap.
func (b *fileBuilder) separateThreads() {
	byClient := make([][]*Entry, len(b.clientIDs))
	for i := range b.Entries {
		e := &b.Entries[i]
		byClient[e.Client] = append(byClient[e.Client], e)
	}

	unusedID := len(byClient)
	for _, ops := range byClient {
		slices.SortFunc(ops, func(x, y *Entry) int {
			return ties.Compare(place.Of(&x.Operation), place.Of(&y.Operation))
		})
		for k, e := range ops[1:] {
			if ops[k].Outcome == linearize.Unknown || ops[k].Return <= e.Call {
				continue
			}

			b.Assumptions.Add("shared-client", e.Line, "if a client's operations overlap, several threads share its "+
				"name, so those operations are ordered only by their timestamps")
			for _, e := range ops {
				e.Client = unusedID
				unusedID++
			}
			break
		}
	}
}

// Period returns an operation's timestamps as written in the file, if Entries holds only their ranks because they are
// fractions, dates, or negative. Otherwise, it returns "".
func (f *File) Period(e *Entry) string {
	switch {
	case f.times == nil:
		return ""
	case e.Outcome == linearize.Unknown:
		return fmt.Sprintf("from %v on", f.times[e.Call-1])
	}
	return fmt.Sprintf("%v to %v", f.times[e.Call-1], f.times[e.Return-1])
}
