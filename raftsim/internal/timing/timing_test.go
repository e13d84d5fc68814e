package timing

import (
	"testing"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const ms = unit.Millisecond

func link(fastest, slowest unit.Time, bandwidth int64) *action.Link {
	l := &action.Link{Bandwidth: bandwidth}
	l.Latency.Min, l.Latency.Max = fastest, slowest
	return l
}

// All cases have heartbeats every 50 ms, and a timeout of 150 ms.
func TestIsTimely(t *testing.T) {
	for _, c := range []struct {
		name               string
		path               Path
		checksQuorum, want bool
	}{
		{"a vote just arrives", Path{Link: link(0, 75*ms, 0)}, false, true},
		{"a vote is late", Path{Link: link(0, 75*ms+1, 0)}, false, false},
		{"the sync counts", Path{Link: link(0, 70*ms, 0), Sync: 6 * ms}, false, false},
		{"jitter deposes a leader", Path{Link: link(0, 51*ms, 0)}, true, false},
		{"constant latency doesn't", Path{Link: link(75*ms, 75*ms, 0)}, true, true},
		{"a heartbeat takes its whole interval", Path{Link: link(0, 0, 5120)}, false, true},
		{"heartbeats queue up", Path{Link: link(0, 0, 5119)}, false, false},
		{"a slow clock costs the margin", Path{Link: link(0, 75*ms, 0), ClockRates: [2]int64{0, -10}}, false, false},
		{"a wrong clock is a fault of its own", Path{Link: link(0, 74*ms, 0), ClockRates: [2]int64{5e5}}, false, true},
		{"a member's own disk", Path{Sync: 75 * ms}, true, true},
		{"its own slow disk", Path{Sync: 76 * ms}, true, false},
	} {
		if got := c.path.IsTimely(50*ms, 150*ms, c.checksQuorum); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestMaxSplitVotes(t *testing.T) {
	for _, c := range []struct {
		members       int
		spread, delay unit.Time
		want          int
	}{
		{3, 150 * ms, 0, 1},
		{3, 150 * ms, 15 * ms, 11},
		{1, 100 * ms, 50 * ms, 20}, // 2²⁰ is just over a million
		{3, 150 * ms, 150 * ms, MaxTimeouts},
		{3, 0, 0, MaxTimeouts},
	} {
		if got := MaxSplitVotes(c.members, c.spread, c.delay); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestTransferLimit(t *testing.T) {
	fast, narrow, reordering := link(0, 5*ms, 0), link(0, 0, 1000), link(0, 0, 1000)
	reordering.Reorder = unit.Always
	for _, c := range []struct {
		name                             string
		link                             *action.Link
		entries, logBytes, snapshotBytes int
		fastBacktrack                    bool
		estimate                         unit.Time
	}{
		{"nothing", fast, 0, 0, 0, true, 0},
		{"a round trip for each batch", fast, 100, 0, 0, true, 100 * ms},
		{"and for each chunk", fast, 0, 0, 5000, true, 50 * ms},
		{"and for each entry, without fast backtracking", fast, 100, 0, 0, false, 1100 * ms},
		{"bytes over bandwidth", narrow, 1, 500, 0, true, 500 * ms},
		{"one batch can't be overtaken", reordering, 1, 500, 0, true, 500 * ms},
	} {
		transfer := Transfer{c.entries, c.logBytes, c.snapshotBytes, 10, 1 << 20, 1000, c.fastBacktrack}
		if got := transfer.Limit(Path{Link: c.link}, Path{Link: c.link}); got != Slack*c.estimate {
			t.Errorf("%s: got %v, want %d times %v", c.name, got, Slack, c.estimate)
		}
	}
}
