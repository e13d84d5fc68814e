// Package compare finds the first event in which two simulated runs differ.
//
// This package is not a supported API, and may change in any release.
package compare

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/tracehash"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Difference holds the first trace events in which two simulation runs differ.
type Difference struct {
	// EqualEvents is the number of trace events that compared equal before the two runs diverged.
	EqualEvents int64
	// Left and Right are the first events that differ.
	Left, Right Side
}

// Side is the first differing trace event of one of two simulation runs that are being compared.
type Side struct {
	// Ended reports that the run has no more events. The other fields are then empty.
	Ended bool
	Event trace.Event
}

// ErrBudget is returned if a comparison of two runs reaches its limit on simulation steps before finding a
// difference.
var ErrBudget = errors.New("compare: the budget of events was used up before a difference was found")

// FirstDifference runs two simulations up to endTime, and returns the first trace event in which they differ, or false
// if there is none. EqualEvents is set in both cases. A non-nil filter selects the events to compare. It runs at most
// maxSteps steps of each simulation, and returns ErrBudget if that is not enough.
func FirstDifference(
	left, right *raftsim.World, filter func(*trace.Event) bool, endTime unit.Time, maxSteps int64,
) (Difference, bool, error) {
	// Start after the events of each world's last step, which precede the comparison.
	x := eventIterator{w: left, match: filter, until: endTime, budget: maxSteps, i: len(left.Events())}
	y := eventIterator{w: right, match: filter, until: endTime, budget: maxSteps, i: len(right.Events())}

	var d Difference
	for {
		d.Left, d.Right = x.next(), y.next()
		switch {
		case x.budget < 0 || y.budget < 0:
			return Difference{}, false, ErrBudget
		case d.Left.Ended && d.Right.Ended:
			return d, false, nil
		case d.Left.Ended != d.Right.Ended || !tracehash.Equal(&d.Left.Event, &d.Right.Event):
			return d, true, nil
		}
		d.EqualEvents++
	}
}

// eventIterator steps a simulation up to a time limit, and yields the trace events that pass a filter.
type eventIterator struct {
	w     *raftsim.World
	match func(*trace.Event) bool
	until unit.Time
	// budget is the number of simulation steps that the iterator may still run.
	budget int64
	// i is the index of the next trace event to examine, among those that the last simulation step emitted.
	i int
}

// next steps the simulation to the next matching event and returns it, or a Side with Ended set if there is none. The
// result is invalid if s.budget has become negative.
func (s *eventIterator) next() Side {
	for {
		for ; s.i < len(s.w.Events()); s.i++ {
			if e := &s.w.Events()[s.i]; s.match == nil || s.match(e) {
				s.i++
				return Side{Event: *e}
			}
		}

		if !s.w.HasStepBy(s.until) {
			return Side{Ended: true}
		}
		s.budget--
		if s.budget < 0 {
			return Side{}
		}
		s.w.Step()
		s.i = 0
	}
}

// String describes the event, with its time.
func (s Side) String() string {
	if s.Ended {
		return "nothing more happens"
	}
	return fmt.Sprintf("%d.%09d s: %s", s.Event.Time/unit.Second, s.Event.Time%unit.Second, s.Event.Describe())
}
