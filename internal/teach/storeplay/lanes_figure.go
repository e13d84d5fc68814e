package storeplay

import (
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/teach/figure"
	"github.com/castaway-kv/castaway/internal/teach/interleave"
	"github.com/castaway-kv/castaway/kv"
)

const (
	// lanesWindow is how much time the lanes show.
	lanesWindow = 18 * time.Second
	// lanesMargin extends the lanes beyond the present, so that a state which has just begun is visible.
	lanesMargin = time.Second
)

// lanesBuilder turns the moves of a run into lanes.
type lanesBuilder struct {
	figure.Lanes
	part *part
	// present is where the bars of the current states end.
	present int64
	// keyLanes, clientLanes and leaseLanes map names to indexes of lanes. The last two have the names of clients.
	keyLanes, clientLanes, leaseLanes map[string]int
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
	b := &lanesBuilder{
		part: p, present: (now + lanesMargin).Milliseconds(),
		keyLanes: map[string]int{}, clientLanes: map[string]int{}, leaseLanes: map[string]int{},
	}
	b.End = max(b.present, lanesWindow.Milliseconds())
	b.Start = b.End - lanesWindow.Milliseconds()

	add := func(indexes map[string]int, name string, lane figure.Lane) {
		indexes[name] = len(b.Lanes.Lanes)
		b.Lanes.Lanes = append(b.Lanes.Lanes, lane)
	}
	for _, name := range p.lanes {
		i := slices.IndexFunc(p.task.Clients, func(c interleave.Client) bool { return c.Name == name })
		if i < 0 {
			add(b.keyLanes, name, figure.Lane{Name: name})
			continue
		}

		// A lease lies on its client's outer side, which leaves the inner side to the arrows.
		hasLease := p.start.Var(i, "LEASE") != "" || slices.ContainsFunc(p.task.Clients[i].Program, grantsLease)
		above := len(b.clientLanes) == 0
		if hasLease && above {
			add(b.leaseLanes, name, figure.Lane{Name: name + "’s lease", Tall: true})
		}
		add(b.clientLanes, name, figure.Lane{Name: "client " + name, Dotted: true})
		if hasLease && !above {
			add(b.leaseLanes, name, figure.Lane{Name: name + "’s lease", Tall: true})
		}
	}
	return b
}

func grantsLease(s interleave.Statement) bool { return strings.Contains(s.Lines[0], "lease grant") }

// begin starts a bar that lasts until the present, and ends the bar before it. A bar without a kind is a gap.
func (b *lanesBuilder) begin(lane int, at time.Duration, bar figure.Bar) {
	bars := b.Lanes.Lanes[lane].Bars
	bar.From, bar.To = at.Milliseconds(), b.present
	if n := len(bars) - 1; n >= 0 && bars[n].To == b.present {
		last := bars[n]
		continues := last.Kind == bar.Kind && last.Tone == bar.Tone && slices.Equal(last.Labels, bar.Labels)
		// An unchanged state keeps its bar, but a new revision gets its own even if the value is the same.
		if continues && bar.Revision == 0 {
			return
		}
		bars[n].To = bar.From
	}

	if bar.Kind != "" {
		b.Lanes.Lanes[lane].Bars = append(b.Lanes.Lanes[lane].Bars, bar)
	}
}

func (b *lanesBuilder) addEvents(events []kv.Event, at time.Duration, tone figure.Tone) {
	for _, e := range events {
		bar := figure.Bar{Kind: figure.ValueBar, Labels: []string{e.KV.Value}, Tone: tone}
		if e.Kind == kv.EventDelete {
			bar = figure.Bar{Kind: figure.DeletedBar, Labels: []string{"deleted"}}
		}
		bar.Revision = int64(e.KV.ModRevision)
		if lane, ok := b.keyLanes[e.KV.Key]; ok {
			b.begin(lane, at, bar)
		}
	}
}

// addClientState shows in client i's lane whether it was paused during run's last move, or what it believed.
func (b *lanesBuilder) addClientState(run *Run, i int) {
	lane, ok := b.clientLanes[b.part.clientName(i)]
	if !ok {
		return
	}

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
	b.begin(lane, run.previous.state.Now, bar)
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
		if span := b.span(s.Request.(kv.LeaseRevokeRequest).ID); span != nil {
			span.To = now.Milliseconds()
			span.Expired = s.Move.Kind == interleave.Expire
		}
	default:
		b.addArrow(s, tone)
	}
}

// addArrow draws a request for a key whose lane is next to the client's. Other arrows would cross a lane.
func (b *lanesBuilder) addArrow(s *interleave.Step, tone figure.Tone) {
	client, ok := b.clientLanes[b.part.clientName(s.Move.Client)]
	if !ok {
		return
	}

	requests := []kv.Request{s.Request}
	if txn, isTxn := s.Request.(kv.TxnRequest); isTxn {
		requests = txn.Success
	}
	for _, request := range requests {
		key, arrow := arrowFor(request, s.Response, tone)
		if lane, ok := b.keyLanes[key]; ok && (lane == client-1 || lane == client+1) {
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
	if lane, ok := b.leaseLanes[b.part.task.LeaseOwner(id)]; ok {
		b.Lanes.Lanes[lane].Leases = append(b.Lanes.Lanes[lane].Leases, figure.LeaseSpan{
			Labels: []string{"TTL " + formatSeconds(ttl)}, TTL: ttl.Milliseconds(),
			Renewals: []int64{at.Milliseconds()}, To: b.present,
		})
	}
}

// span returns the newest lease of the client that owns id, or nil.
func (b *lanesBuilder) span(id kv.LeaseID) *figure.LeaseSpan {
	lane, ok := b.leaseLanes[b.part.task.LeaseOwner(id)]
	if !ok || len(b.Lanes.Lanes[lane].Leases) == 0 {
		return nil
	}
	spans := b.Lanes.Lanes[lane].Leases
	return &spans[len(spans)-1]
}

func (b *lanesBuilder) renew(id kv.LeaseID, at time.Duration) {
	if span := b.span(id); span != nil {
		span.Renewals = append(span.Renewals, at.Milliseconds())
	}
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
	for t := time.Duration(0); t < now; t += 2 * time.Second {
		if t.Milliseconds() >= b.Start {
			b.Ticks = append(b.Ticks, t.Milliseconds())
		}
	}

	b.Description = "Over time, up to " + formatSeconds(now) + ": " + strings.Join(names, ", ") +
		". The history of revisions lists the same requests."
}
