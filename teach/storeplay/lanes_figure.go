package storeplay

import (
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

const (
	// lanesWindow is how much time the lanes show.
	lanesWindow = 18 * time.Second
	// lanesMargin extends the lanes beyond the present, so that a state which has just begun is visible.
	lanesMargin = time.Second
	// tickInterval is the time between two labels of the axis.
	tickInterval = 2 * time.Second
	// These turn the name of a client into the names of its lanes.
	clientPrefix, leaseSuffix = "client ", "’s lease"
)

// lanesBuilder turns the moves of a run into lanes.
type lanesBuilder struct {
	figure.Lanes
	part *part
	// present is where the bars of the current states end.
	present int64
}

func (r *Run) lanesFigure() *figure.Lanes {
	b := newLanesBuilder(r.part, r.state.Now)
	b.addEvents(r.part.initialEvents(), 0, "")
	for i := range r.state.Clients {
		if id, exists := r.part.start.Lease(i); exists {
			b.addLease(id, 0, ttl(r.part.start, id))
		}
	}

	for _, run := range r.history() {
		for _, renewal := range run.renewals {
			b.renew(renewal.lease, renewal.at)
		}
		for _, s := range run.steps {
			b.addStep(s)
		}
		for i := range run.state.Clients {
			b.addClientState(run, i)
		}
	}

	b.finish(r.state.Now)
	return &b.Lanes
}

func newLanesBuilder(p *part, now time.Duration) *lanesBuilder {
	b := &lanesBuilder{part: p, present: (now + lanesMargin).Milliseconds()}
	b.End = max(b.present, lanesWindow.Milliseconds())
	b.Start = b.End - lanesWindow.Milliseconds()

	isFirstClient := true
	for _, name := range p.lanes {
		lanes := []figure.Lane{{Name: name}}
		if i := slices.IndexFunc(p.task.Clients, func(c interleave.Client) bool { return c.Name == name }); i >= 0 {
			lanes = []figure.Lane{{Name: clientPrefix + name, Dotted: true}}
			if p.start.Var(i, "LEASE") != "" || slices.ContainsFunc(p.task.Clients[i].Program, grantsLease) {
				lanes = append(lanes, figure.Lane{Name: name + leaseSuffix, Tall: true})
			}
			// A lease lies on its client's outer side, which leaves the inner side to the arrows.
			if isFirstClient {
				slices.Reverse(lanes)
			}
			isFirstClient = false
		}
		b.Lanes.Lanes = append(b.Lanes.Lanes, lanes...)
	}
	return b
}

// lane returns the lane with a name. If the lesson does not draw it, the result is not part of the figure.
func (b *lanesBuilder) lane(name string) *figure.Lane {
	if i := b.Index(name); i >= 0 {
		return &b.Lanes.Lanes[i]
	}
	return &figure.Lane{}
}

// leaseLane returns the lane of the leases of the client that owns id.
func (b *lanesBuilder) leaseLane(id kv.LeaseID) *figure.Lane {
	return b.lane(b.part.task.LeaseOwner(id) + leaseSuffix)
}

func grantsLease(s interleave.Statement) bool { return strings.Contains(s.Lines[0], "lease grant") }

// begin starts a bar that lasts until the present, and ends the bar before it. A bar without a kind is a gap.
func (b *lanesBuilder) begin(lane *figure.Lane, at time.Duration, bar figure.Bar) {
	bar.From, bar.To = at.Milliseconds(), b.present
	if n := len(lane.Bars) - 1; n >= 0 && lane.Bars[n].To == b.present {
		last := &lane.Bars[n]
		continues := last.Kind == bar.Kind && last.Tone == bar.Tone && slices.Equal(last.Labels, bar.Labels)
		// An unchanged state keeps its bar, but a new revision gets its own even if the value is the same.
		if continues && bar.Revision == 0 {
			return
		}
		last.To = bar.From
	}

	if bar.Kind != "" {
		lane.Bars = append(lane.Bars, bar)
	}
}

func (b *lanesBuilder) addEvents(events []kv.Event, at time.Duration, tone figure.Tone) {
	for _, e := range events {
		bar := figure.Bar{Kind: figure.ValueBar, Labels: []string{e.KV.Value}, Tone: tone}
		if e.Kind == kv.EventDelete {
			bar = figure.Bar{Kind: figure.DeletedBar, Labels: []string{"deleted"}}
		}
		bar.Revision = int64(e.KV.ModRevision)
		b.begin(b.lane(e.KV.Key), at, bar)
	}
}

// addClientState shows in client i's lane whether it was paused during run's last move, or what it believed.
func (b *lanesBuilder) addClientState(run *Run, i int) {
	var bar figure.Bar
	status := b.part.status(run.state, i)
	_, hadLease := run.previous.state.Lease(i)
	if status == "" && !hadLease {
		// The request of this move was still sent in the old belief.
		status = b.part.status(run.previous.state, i)
	}

	if run.paused[i] {
		bar = figure.Bar{Kind: figure.PausedBar, Labels: []string{"paused: sends nothing, notices nothing", "paused"}}
	} else if status != "" {
		bar = figure.Bar{Kind: figure.ActiveBar, Labels: []string{status, "runs"}}
		if _, exists := run.state.Lease(i); !exists {
			bar.Tone = figure.Stale
		}
	}
	b.begin(b.lane(clientPrefix+b.part.clientName(i)), run.previous.state.Now, bar)
}

func (b *lanesBuilder) addStep(s *interleave.Step) {
	var tone figure.Tone
	if len(s.Violations) > 0 {
		tone = figure.Bad
	}
	now := s.Before.Now
	b.addEvents(s.Events, now, tone)

	switch response := s.Response.(type) {
	case nil:
	case kv.LeaseGrantResponse:
		b.addLease(response.ID, now, ttl(s.After, response.ID))
	case kv.LeaseKeepAliveResponse:
		// A keep-alive for a lease that no longer exists returns no TTL.
		if response.TTL > 0 {
			b.renew(response.ID, now)
		}
	case kv.LeaseRevokeResponse:
		span := b.span(s.Request.(kv.LeaseRevokeRequest).ID)
		span.To = now.Milliseconds()
		span.Expired = s.Move.Kind == move.Expire
	default:
		b.addArrow(s, tone)
	}
}

// addArrow draws a request for a key whose lane is next to the client's. Other arrows would cross a lane.
func (b *lanesBuilder) addArrow(s *interleave.Step, tone figure.Tone) {
	client := b.Index(clientPrefix + b.part.clientName(s.Move.Client))
	if client < 0 {
		return
	}

	requests := []kv.Request{s.Request}
	if txn, isTxn := s.Request.(kv.TxnRequest); isTxn {
		requests = txn.Success
	}
	for _, request := range requests {
		key, arrow := arrowFor(request, s.Response, tone)
		if lane := b.Index(key); lane >= 0 && (lane == client-1 || lane == client+1) {
			arrow.At, arrow.From, arrow.To = s.Before.Now.Milliseconds(), client, lane
			if arrow.Tone == figure.Muted { // a read points at the client
				arrow.From, arrow.To = lane, client
			}
			b.Arrows = append(b.Arrows, arrow)
		}
	}
}

// arrowFor returns the key of a get or a put, and its arrow without a position.
func arrowFor(request kv.Request, response kv.Response, tone figure.Tone) (key string, arrow figure.Arrow) {
	if put, ok := request.(kv.PutRequest); ok {
		if txn, ok := response.(kv.TxnResponse); ok && !txn.Succeeded {
			return put.Key, figure.Arrow{Labels: []string{"fails to write " + put.Value, "fails"}, Tone: figure.Stale}
		}
		return put.Key, figure.Arrow{Labels: []string{"writes " + put.Value, put.Value}, Tone: tone}
	}

	get, isGet := request.(kv.RangeRequest)
	found, isRange := response.(kv.RangeResponse)
	if !isGet || !isRange {
		return "", arrow
	}
	arrow = figure.Arrow{Labels: []string{"finds no key", "no key"}, Tone: figure.Muted}
	if len(found.KVs) > 0 {
		arrow.Labels = []string{"reads " + found.KVs[0].Value, found.KVs[0].Value}
	}
	return get.Key, arrow
}

func (b *lanesBuilder) addLease(id kv.LeaseID, at, ttl time.Duration) {
	lane := b.leaseLane(id)
	lane.Leases = append(lane.Leases, figure.LeaseSpan{
		Labels: []string{"TTL " + formatSeconds(ttl)}, TTL: ttl.Milliseconds(),
		Renewals: []int64{at.Milliseconds()}, To: b.present,
	})
}

// span returns the newest lease of the client that owns id. If there is none, the result is not part of the figure.
func (b *lanesBuilder) span(id kv.LeaseID) *figure.LeaseSpan {
	spans := b.leaseLane(id).Leases
	if len(spans) == 0 {
		return &figure.LeaseSpan{}
	}
	return &spans[len(spans)-1]
}

func (b *lanesBuilder) renew(id kv.LeaseID, at time.Duration) {
	span := b.span(id)
	span.Renewals = append(span.Renewals, at.Milliseconds())
}

// finish ends the leases that still exist at the present, and adds the ticks and the description.
func (b *lanesBuilder) finish(now time.Duration) {
	var names []string
	for _, lane := range b.Lanes.Lanes {
		names = append(names, lane.Name)
		for i := range lane.Leases {
			lane.Leases[i].To = min(lane.Leases[i].To, now.Milliseconds())
		}
	}

	// The present comes first, because the figure skips a label that overlaps an earlier one.
	b.Ticks = []int64{now.Milliseconds()}
	for t := time.Duration(0); t < now; t += tickInterval {
		if t.Milliseconds() >= b.Start {
			b.Ticks = append(b.Ticks, t.Milliseconds())
		}
	}

	b.Description = "Over time, up to " + formatSeconds(now) + ": " + strings.Join(names, ", ") +
		". The history of revisions lists the same requests."
}
