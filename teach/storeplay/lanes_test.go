package storeplay

import (
	"maps"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
)

// wantInLanes lists the lessons whose lanes are checked, with the kinds of marks that some order must lead to.
var wantInLanes = map[string][]string{
	"19-leases": {"lease", "expired lease"},
	"21-lock":   {"lease", "expired lease", "pause", "refused write"},
}

// mark is something that the lanes show about a client. Times are in seconds.
type mark struct {
	client, kind string
	from, to     int
	// deadline is when a lease runs out, given its last renewal.
	deadline int
}

// checkLanes checks that the lanes have exactly the model's leases, pauses and refused writes.
func (p *player) checkLanes(lanes *figure.Lanes) {
	got, want := drawnMarks(lanes, p.top().model.now), map[mark]int{}
	for i := range clientNames {
		p.addLeaseMarks(want, i)
		p.addPauseMarks(want, i)
	}

	for _, at := range p.stack {
		for _, f := range at.facts {
			// Only the lane of balance is next to the clients, so a failure to take the lock has no arrow.
			if f.failed && f.request.(kv.TxnRequest).Success[0].(kv.PutRequest).Key == "balance" {
				want[mark{f.me, "refused write", f.time, f.time, 0}]++
			}
		}
	}
	if !maps.Equal(got, want) {
		p.fail("the lanes show %v, want %v", got, want)
	}

	for m := range got {
		p.said[m.kind] = true
	}
}

func drawnMarks(lanes *figure.Lanes, now int) map[mark]int {
	marks := map[mark]int{}
	seconds := func(ms int64) int { return int(ms / 1000) }
	client := func(lane int) string {
		return strings.TrimSuffix(strings.TrimPrefix(lanes.Lanes[lane].Name, "client "), "’s lease")
	}

	for i, lane := range lanes.Lanes {
		for _, l := range lane.Leases {
			kind := map[bool]string{false: "lease", true: "expired lease"}[l.Expired]
			deadline := l.Renewals[len(l.Renewals)-1] + l.TTL
			marks[mark{client(i), kind, seconds(l.Renewals[0]), seconds(l.To), seconds(deadline)}]++
		}
		for _, b := range lane.Bars {
			if b.Kind == figure.PausedBar {
				marks[mark{client(i), "pause", seconds(b.From), min(seconds(b.To), now), 0}]++
			}
		}
	}

	for _, a := range lanes.Arrows {
		if a.Tone == figure.Stale {
			marks[mark{client(a.From), "refused write", seconds(a.At), seconds(a.At), 0}]++
		}
	}
	return marks
}

func (p *player) addLeaseMarks(marks map[mark]int, client int) {
	name, end := clientNames[client], p.top().model
	for _, at := range p.stack {
		for _, f := range at.facts {
			if f.me == name && f.was.deadline > 0 && f.is.deadline == 0 {
				kind := map[bool]string{false: "lease", true: "expired lease"}[f.kind == move.Expire]
				marks[mark{name, kind, f.was.granted, f.time, f.was.deadline}]++
			}
		}
	}
	if c := end.clients[client]; c.deadline > 0 {
		marks[mark{name, "lease", c.granted, end.now, c.deadline}]++
	}
}

func (p *player) addPauseMarks(marks map[mark]int, client int) {
	since := 0
	for i, at := range p.stack {
		if !at.model.clients[client].paused {
			since = at.model.now
			continue
		}
		if i == len(p.stack)-1 || !p.stack[i+1].model.clients[client].paused {
			marks[mark{clientNames[client], "pause", since, at.model.now, 0}]++
		}
	}
}
