package raftplay

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const (
	// leadIn is the simulated time before a remark that is played slowly. It covers a message.
	leadIn = 5 * unit.Millisecond
	// slowdown is the ratio of real to simulated time during the lead-in. A message then takes about a second.
	slowdown = 150
	// maxIdleMs is the real time in which the rest of an interval passes, however long it is.
	maxIdleMs = 700
	// After a remark with a headline, such as a new leader, the figure stands still for longHoldMs.
	longHoldMs, shortHoldMs = 1200, 400
)

// pace returns the animation of a turn that lasts from start to end.
func pace(start, end unit.Time, remarks []remark, flights []flight) (stops []view.Stop) {
	// Every message that arrives can be seen, and stepped to, on its way. A remark without text makes such a stop.
	remarks = slices.Clone(remarks)
	for _, f := range flights {
		isOnTheWay := func(r remark) bool { return r.at > f.sent && r.at < f.ended }
		if f.State == view.Delivered && f.sent > start && !slices.ContainsFunc(remarks, isOnTheWay) {
			remarks = append(remarks, remark{at: (f.sent + f.ended) / 2})
		}
	}
	slices.SortStableFunc(remarks, func(a, b remark) int { return cmp.Compare(a.at, b.at) })

	now := start
	idleUntil := func(t unit.Time) {
		if t > now {
			stops = append(stops, view.Stop{Time: int64(t), Travel: min(maxIdleMs, realMs(t-now))})
			now = t
		}
	}

	// Hurry to shortly before each remark, play the rest in slow motion, and then hold the figure still.
	for _, r := range remarks {
		if r.at >= end {
			break
		}
		if r.at > now {
			idleUntil(r.at - leadIn)
			stops = append(stops, view.Stop{Time: int64(r.at), Travel: realMs(r.at - now), Hold: shortHoldMs})
			now = r.at
		}
		if r.headline != "" && len(stops) > 0 {
			stops[len(stops)-1].Hold = longHoldMs
		}
	}

	idleUntil(end)
	return stops
}

// realMs returns how long a simulated duration lasts in slow motion, in milliseconds.
func realMs(d unit.Time) int { return int(d * slowdown / unit.Millisecond) }
