// Package timing has the arithmetic behind the check of Liveness: which links are fast enough for Raft's timeouts, and
// how long a correct cluster may take to elect a leader or to bring a member up to date.
package timing

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Path is the way of a message from one member to another.
type Path struct {
	// Link is nil if the two are the same member.
	Link *action.Link
	// Sync is the longest time for a write and its sync at either end.
	Sync unit.Time
	// ClockRates has the errors of the two clocks, in parts per million.
	ClockRates [2]int64
}

// Delay returns the longest latency of the link, plus the longest sync.
func (p Path) Delay() unit.Time {
	if p.Link == nil {
		return p.Sync
	}
	return p.Sync + p.Link.Latency.Max
}

// heartbeatBytes is what a link must transmit in a heartbeat interval. A ping has 64 bytes, and gets half of the
// bandwidth if data is waiting. That must leave as much for the other control messages.
const heartbeatBytes = 4 * 64

// MaxHarmlessRate is the largest error of a clock's rate, in parts per million, that is no fault for Liveness. It is
// ten times that of a real clock. IsTimely allows for it, and the deadlines of the check have far more slack. That
// would not be true of Clocks.Drift, which may be 90%.
const MaxHarmlessRate = 1000

// IsTimely reports whether the link and the disks at its ends meet the timing requirement of §5.6, given the
// heartbeat interval and the shortest election timeout.
//
// The paper only asks for broadcastTime ≪ electionTimeout. Here, a message takes up to Delay, plus the time
// to transmit heartbeatBytes. The size of the entries does not matter, because pings and votes overtake them. Three
// waits must then fit into the shortest election timeout:
//
//   - A follower waits for the next heartbeat. At worst, one arrives at once, and the next, which is sent an interval
//     later, is as slow as possible: interval + delay + transmission.
//   - A candidate waits for a vote, which takes a request and a response: 2*delay + transmission.
//   - With CheckQuorum, a leader waits for the reply to its next heartbeat: interval + 2*delay + transmission, less
//     the shortest time that the previous exchange can have taken.
//
// The link must also transmit each heartbeat within one interval, or heartbeats would queue up.
//
// For example, with heartbeats every 50 ms, a timeout of 150 ms and unlimited bandwidth, the first allows a delay of
// 100 ms, and the second only one of 75 ms.
func (p Path) IsTimely(interval, timeout unit.Time, checksQuorum bool) bool {
	// A fast clock shortens the election timeout, and a slow one delays the heartbeats.
	rateError := func(rate int64) unit.Time { return unit.Time(min(max(rate, -rate), MaxHarmlessRate)) }
	timeout -= timeout * (rateError(p.ClockRates[0]) + rateError(p.ClockRates[1])) / 1_000_000
	delay := p.Delay()
	if p.Link == nil {
		return 2*delay <= timeout // only the disk counts
	}

	transmission := network.TransmissionTime(p.Link, heartbeatBytes)
	heartbeatGap := interval + delay + transmission
	roundTrip := 2*delay + transmission
	replyGap := interval + roundTrip - 2*p.Link.Latency.Min
	keepsQuorum := !checksQuorum || replyGap <= timeout
	linkKeepsUp := transmission <= interval
	return linkKeepsUp && max(heartbeatGap, roundTrip) <= timeout && keepsQuorum
}

// MaxTimeouts is the number of election timeouts beyond which an election counts as endless.
const MaxTimeouts = 1000

// MaxSplitVotes returns how many split votes in a row are less likely than one in a million, up to MaxTimeouts. spread
// is the width of the range of election timeouts, and delay the longest that a message takes.
//
// It assumes the worst: that votes split whenever a second member times out before it hears from the first (thesis
// §9.2). If n timeouts are spread evenly, the first is ahead of all others by at least delay with the probability
// (1 − delay/spread)ⁿ. For example, with 3 members, a spread of 150 ms and a delay of 15 ms, that is 73%, and eleven
// failures in a row have the probability 0.27¹¹, which is less than a millionth.
func MaxSplitVotes(members int, spread, delay unit.Time) (n int) {
	const certain = 1 << 30 // probabilities are fractions of this, because floating point differs between machines
	if spread < unit.Microsecond {
		return MaxTimeouts
	}

	wins := int64(certain)
	for range members {
		wins = wins * int64(max(0, spread-delay)/unit.Microsecond) / int64(spread/unit.Microsecond)
	}
	for allSplit := int64(certain); allSplit > certain/1_000_000 && n < MaxTimeouts; n++ {
		allSplit = allSplit * (certain - wins) / certain
	}
	return n
}

// WholeMillis rounds t down, for a message.
func WholeMillis(t unit.Time) unit.Time { return t - t%unit.Millisecond }
