package questionpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/figure"
)

// addLeases sets the Leases of each still if the run has a lease. A frame only says how much time a lease has left, so
// this replays the scenario to see each renewal.
func addLeases(stills []Still, sc *scenario.Scenario) error {
	w, err := raftsim.New(sc.Config())
	if err != nil {
		return err
	}

	var history leaseHistory
	for i := range stills {
		at := unit.Time(stills[i].At)
		for w.HasStepBy(at) {
			w.Step()
			history.observe(w)
		}
		if len(history.leases) > 0 {
			stills[i].Leases = history.lanes(millis(at), millis(sc.Length()))
		}
	}
	return nil
}

func millis(t unit.Time) int64 { return int64(t / unit.Millisecond) }

// leaseHistory collects the leases and leaders of a run. The zero value is ready to use.
type leaseHistory struct {
	leases []*lease
	// tenures has a bar for each leader. Only the last one has a To of 0, and only while it still leads.
	tenures []figure.Bar
	leader  raft.ID
}

// lease is a lease as the leaders see it. The To of its span is 0 until it expires.
type lease struct {
	id     kv.LeaseID
	client string
	span   figure.LeaseSpan
	// remaining is the time that was left when a leader last had the lease, in nanoseconds.
	remaining int64
}

// observe records the effects of the last step of w.
func (h *leaseHistory) observe(w *raftsim.World) {
	now := millis(w.Now())
	h.observeLeader(w.Leader(), now)

	for _, e := range w.Events() {
		if grant, ok := e.Response.(kv.LeaseGrantResponse); ok && e.Kind == trace.OpCompleted {
			labels := []string{fmt.Sprintf("TTL %d s", grant.TTL)}
			span := figure.LeaseSpan{TTL: grant.TTL.Duration().Milliseconds(), Labels: labels}
			h.leases = append(h.leases, &lease{id: grant.ID, client: e.Client, span: span})
		}
	}

	for _, l := range h.leases {
		remaining := w.Inspector().LeaseRemaining(l.id)
		if remaining < 0 { // there's no leader, or the lease has ended
			continue
		}
		if remaining > l.remaining {
			l.span.Renewals = append(l.span.Renewals, now)
		}
		if remaining == 0 {
			l.span.To = now
			l.span.Expired = true
		}
		l.remaining = remaining
	}
}

func (h *leaseHistory) observeLeader(leader raft.ID, now int64) {
	if leader == h.leader {
		return
	}
	if h.leader != 0 {
		h.tenures[len(h.tenures)-1].To = now
	}
	if leader != 0 {
		tenure := figure.Bar{Kind: figure.ActiveBar, From: now, Labels: []string{raft.Name(leader)}}
		h.tenures = append(h.tenures, tenure)
	}
	h.leader = leader
}

// lanes draws the history up to now on an axis that runs until end. Both are in milliseconds.
func (h *leaseHistory) lanes(now, end int64) *figure.Lanes {
	f := &figure.Lanes{End: end}
	var sentences []string
	for _, l := range h.leases {
		span := l.span
		if !span.Expired {
			span.To = now
		}
		f.Lanes = append(f.Lanes, figure.Lane{Name: l.client + "’s lease", Leases: []figure.LeaseSpan{span}})
		sentences = append(sentences, l.describe())
	}

	leaders := figure.Lane{Name: "leader", Dotted: true, Bars: slices.Clone(h.tenures)}
	if h.leader != 0 {
		leaders.Bars[len(leaders.Bars)-1].To = now
	}
	f.Lanes = append(f.Lanes, leaders)

	const tickInterval = 2000
	for at := int64(0); at < end; at += tickInterval {
		f.Ticks = append(f.Ticks, at)
	}
	f.Description = strings.Join(sentences, " ")
	return f
}

func (l *lease) describe() string {
	if l.span.Expired {
		return fmt.Sprintf("%s’s lease expired at %d ms.", l.client, l.span.To)
	}
	return fmt.Sprintf("%s’s lease has %d s left.", l.client, unit.Time(l.remaining)/unit.Second)
}
