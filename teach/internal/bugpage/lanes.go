package bugpage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

func millis(t unit.Time) int64 { return int64(t / unit.Millisecond) }

// holdsLease reports whether a member would serve a read now without asking anybody. It tries that on a clone.
func holdsLease(w *raftsim.World, id raft.ID) bool {
	read := replica.Request{Ticket: 1, Request: kv.Get("x")}
	replies := w.Replica(id).Clone().Step(time.Duration(w.Member(id).Clock), read).Replies
	return slices.ContainsFunc(replies, func(r replica.Reply) bool { return r.Ticket == read.Ticket && r.Err == nil })
}

// roleSamples is how often the lanes figure looks at the leaders. No event says that a leader lease has expired.
const roleSamples = 400

// sampleRoles extends the members' bars up to a time before which there are no events.
func (r *replay) sampleRoles(until unit.Time) {
	w := r.world
	interval := (r.spec.until - r.spec.from) / roleSamples
	for at := (w.Now()/interval + 1) * interval; at < until; at += interval {
		w.RunUntil(at)
		for _, id := range w.MemberIDs() {
			m := w.Member(id)
			if !m.Up || m.Role != raft.Leader {
				continue
			}

			leads := fmt.Sprint("leads term ", m.Term)
			bar := figure.Bar{Kind: figure.ActiveBar, From: millis(at), Labels: []string{leads, "leads"}}
			switch {
			case !w.Config().Options.LeaseRead:
			case holdsLease(w, id):
				bar.Labels = []string{leads + ", trusts its lease", "trusts its lease", "lease"}
			default:
				bar.Kind = figure.PausedBar
				bar.Labels = []string{leads + ", without a lease", "no lease"}
			}

			bars := r.roles[id]
			if n := len(bars); n == 0 || !slices.Equal(bars[n-1].Labels, bar.Labels) {
				bars = append(bars, bar)
			}
			bars[len(bars)-1].To = millis(at + interval)
			r.roles[id] = bars
		}
	}
}

// lanes returns the leases, keys, leaders and clients up to the present.
func (r *replay) lanes() *figure.Lanes {
	f := &figure.Lanes{Start: millis(r.spec.from), End: millis(r.spec.until)}
	member := func(id raft.ID) figure.Lane {
		return figure.Lane{Name: raft.Name(id), Dotted: true, Bars: slices.Clone(r.roles[id])}
	}
	lock := r.keyLane("lock")
	a := r.clientLane("A")
	b := r.clientLane("B")

	// There are three layouts: for a lock, a leader lease, and a client's lease. They rely on the names that those
	// scenarios use. Lanes that exchange requests are neighbours, so that few arrows cross a lane.
	switch {
	case r.hasLock():
		f.Lanes = []figure.Lane{r.leaseLane(), lock, a, r.keyLane("data"), b}
	case r.world.Config().Options.LeaseRead:
		f.Lanes = []figure.Lane{b, member(1), member(2), a, r.keyLane("x")}
	default:
		f.Lanes = []figure.Lane{r.leaseLane(), lock, member(1), a, member(2)}
	}

	for _, op := range r.ops() {
		if arrow, ok := r.arrowOf(f, &op); ok {
			f.Arrows = append(f.Arrows, arrow)
			f.Ticks = append(f.Ticks, roundTick(arrow.At))
		}
	}
	for _, e := range r.events {
		// The clients talk to the leader, so a follower forwards only what it proposes itself.
		if _, forwards := e.Message.(*raft.ForwardProposal); forwards && e.Kind == trace.MessageSent {
			f.Arrows = append(f.Arrows, figure.Arrow{
				At: millis(e.Time), From: f.Index(raft.Name(e.Member)), To: f.Index("lock"),
				Labels: []string{"revokes the lease", "revokes"}, Tone: figure.Bad,
			})
		}
	}

	var parts []string
	for _, lane := range f.Lanes {
		for _, bar := range lane.Bars {
			if bar.Kind == figure.PausedBar || bar.Kind == figure.DeletedBar {
				f.Ticks = append(f.Ticks, roundTick(bar.From))
			}
			parts = append(parts, fmt.Sprintf("%s from %d ms: %s", lane.Name, bar.From, bar.Labels[0]))
		}
	}
	f.Description = strings.Join(parts, ". ")
	return f
}

// roundTick rounds a time in milliseconds to hundredths of a second.
func roundTick(ms int64) int64 { return (ms + 5) / 10 * 10 }

// hasLock reports whether the clients are programs that take a lock.
func (r *replay) hasLock() bool {
	return slices.ContainsFunc(r.world.Config().Clients, func(c raftsim.Client) bool { return c.Workload != nil })
}

// leaseLane returns the leases that have had a key, as their clients know them.
func (r *replay) leaseLane() figure.Lane {
	lane := figure.Lane{Name: "lease"}
	for _, w := range r.writes {
		if id := w.events[0].KV.Lease; id != 0 {
			span := r.leaseSpan(id)
			// A client that waits for the lock has a lease too, which would hide the holder's.
			// So begin at the last renewal before the key was written.
			earlier, _ := slices.BinarySearch(span.Renewals, millis(w.at)+1)
			span.Renewals = span.Renewals[max(0, earlier-1):]
			lane.Leases = append(lane.Leases, span)
		}
	}
	return lane
}

// leaseSpan returns the grant, the acknowledged renewals and the end of a lease.
func (r *replay) leaseSpan(id kv.LeaseID) figure.LeaseSpan {
	span := figure.LeaseSpan{To: millis(r.world.Now())}
	for _, op := range r.ops() {
		grant, _ := op.Response.(kv.LeaseGrantResponse)
		renewal, _ := op.Response.(kv.LeaseKeepAliveResponse)
		if grant.ID == id {
			span.TTL = grant.TTL.Duration().Milliseconds()
			span.Labels = []string{fmt.Sprintf("%s’s lease, TTL %d s", op.Name, grant.TTL), op.Name + "’s"}
		}
		if grant.ID == id || (renewal.ID == id && renewal.TTL > 0) {
			span.Renewals = append(span.Renewals, millis(op.Returned))
		}
	}

	for _, expiry := range r.world.Record().LeaseExpiries().Slice() {
		if expiry.Lease == id {
			span.To = millis(expiry.At)
			// A lease that is revoked early ends with time left. Its client learns of a renewal a little late.
			span.Expired = span.To-span.Renewals[len(span.Renewals)-1] > span.TTL*9/10
		}
	}
	return span
}

// formatValue returns a value in words. A lock's clients write their token, their name and a counter.
// The results are alternative labels, the longest first: two for a lock's data or a leased key, and otherwise one.
func (r *replay) formatValue(pair *kv.KeyValue) []string {
	if _, writer, ok := strings.Cut(pair.Value, " "); ok && r.hasLock() {
		name, _, _ := strings.Cut(writer, ".")
		return []string{"written by " + name, name + "’s"}
	}
	if pair.Lease != 0 {
		return []string{"held by " + pair.Value, pair.Value}
	}
	return []string{pair.Value}
}

// keyLane returns the values that a key has had.
func (r *replay) keyLane(key string) figure.Lane {
	lane := figure.Lane{Name: key}
	for _, w := range r.writes {
		e := w.events[0]
		if e.KV.Key != key {
			continue
		}
		bar := figure.Bar{Kind: figure.ValueBar, Labels: r.formatValue(&e.KV), Revision: int64(e.KV.ModRevision)}
		if e.Kind == kv.EventDelete {
			bar.Kind = figure.DeletedBar
			bar.Labels = []string{"deleted"}
		}
		r.beginBar(&lane, w.at, bar)
	}
	return lane
}

// beginBar adds a bar that lasts until the present, and ends the one before it.
func (r *replay) beginBar(lane *figure.Lane, at unit.Time, bar figure.Bar) {
	bar.From = millis(at)
	bar.To = millis(r.world.Now())
	if n := len(lane.Bars); n > 0 {
		lane.Bars[n-1].To = bar.From
	}
	lane.Bars = append(lane.Bars, bar)
}

// clientLane returns the times at which a client believed that it held a lock, and its pauses.
func (r *replay) clientLane(name string) figure.Lane {
	lane := figure.Lane{Name: "client " + name, Dotted: true}
	begin := func(at unit.Time, kind figure.BarKind, labels ...string) {
		r.beginBar(&lane, at, figure.Bar{Kind: kind, Labels: labels})
	}

	for _, e := range r.events {
		switch pause, _ := e.Action.(action.PauseClient); {
		case e.Kind == trace.ActionDone && pause.Client == name:
			begin(e.Time, figure.PausedBar, "paused: sends nothing, notices nothing", "paused")
		case e.Client != name:
		case e.Kind == trace.LockClaimed:
			token := fmt.Sprint("token ", e.Claim.Token)
			begin(e.Time, figure.ActiveBar, "holds the lock with "+token, token)
		case e.Kind == trace.ClientResumed:
			begin(e.Time, figure.ActiveBar, "thinks it still has the lock", "wakes up")
		case e.Kind == trace.LockReleased:
			begin(e.Time, figure.WaitingBar, "no longer has the lock", "done")
		}
	}
	return lane
}

// arrowOf returns the arrow for an operation, or false if the figure omits it.
func (r *replay) arrowOf(f *figure.Lanes, op *record.Op) (figure.Arrow, bool) {
	arrow := figure.Arrow{At: millis(op.Called), From: f.Index("client " + op.Name), To: f.Index(raft.Name(op.Member))}
	request := op.Request
	if txn, ok := request.(kv.TxnRequest); ok {
		request = txn.Success[0]
	}
	put, isPut := request.(kv.PutRequest)
	result, _ := formatResult(op)

	switch txn, isTxn := op.Effect.Response.(kv.TxnResponse); {
	// Omit requests for the lock itself, those before the figure begins, and puts that attach a lease.
	case r.hasLock() && put.Key != "data", op.Called < r.spec.from, put.Lease != 0:
		return arrow, false
	case r.hasLock() && isTxn && !txn.Succeeded:
		compare := figure.Compare(r.world.CommittedStore(), op.Request.(kv.TxnRequest).Compare[0], nil)
		text := fmt.Sprintf("expected %s, actual %s", compare.Expected.Text, compare.Actual.Text)
		arrow.To = f.Index(put.Key)
		arrow.Tone = figure.Stale
		arrow.Labels = []string{"FAILURE: " + text, "FAILURE"}
	case r.hasLock():
		arrow.To = f.Index(put.Key)
		arrow.Labels = []string{"writes"}
	case isPut:
		arrow.Labels = []string{"writes " + put.Value}
	case !raftplay.HasSucceeded(op):
		arrow.Tone = figure.Muted
		arrow.Labels = []string{fmt.Sprintf("%v: %s", op.Request, result), result}
	default:
		switch response := op.Response.(type) {
		case kv.RangeResponse:
			arrow.From, arrow.To = arrow.To, arrow.From
			arrow.Tone = figure.Muted
			arrow.Labels = []string{"reads " + result}
		case kv.LeaseKeepAliveResponse:
			arrow.Labels = []string{"keep-alive: OK", "renews"}
			if response.TTL <= 0 {
				arrow.Labels = []string{"keep-alive: lease not found", "too late"}
			}
		default:
			arrow.Labels = []string{"gets a lease"}
		}
	}
	return arrow, true
}

// markLanes marks the last bar of the lane that m names, or a client's last arrow. It reports whether there is one.
func markLanes(f *figure.Lanes, m mark) bool {
	if f == nil {
		return false
	}
	for i, lane := range f.Lanes {
		if n := len(lane.Bars); lane.Name == m.target && n > 0 {
			bar := &lane.Bars[n-1]
			bar.Tone = figure.Bad
			bar.Labels = append([]string{cmp.Or(m.text, bar.Labels[0])}, bar.Labels...)
			return true
		}
		for k, arrow := range slices.Backward(f.Arrows) {
			if lane.Name == "client "+m.target && (arrow.From == i || arrow.To == i) {
				f.Arrows[k].Tone = figure.Bad
				return true
			}
		}
	}
	return false
}

// leaseOf returns the state of the lease that a client was granted last, or nil if there is none.
func (r *replay) leaseOf(client string) *figure.Lease {
	for _, op := range slices.Backward(r.ops()) {
		if grant, ok := op.Response.(kv.LeaseGrantResponse); ok && op.Name == client {
			remaining := unit.Time(max(0, r.world.Inspector().LeaseRemaining(grant.ID)))
			return &figure.Lease{TTL: int64(grant.TTL), Remaining: int64((remaining + unit.Second - 1) / unit.Second)}
		}
	}
	return nil
}

// holders returns what the clients of a lock believe, and the keys. It returns nil if there is no lock.
func (r *replay) holders() *figure.Store {
	if !r.hasLock() {
		return nil
	}

	w := r.world
	store := &figure.Store{Revision: int64(w.CommittedStore().Revision())}
	// The valid fencing token is the create revision of the key "lock".
	var current kv.Revision
	for pair := range w.CommittedStore().All() {
		if pair.Key == "lock" {
			current = pair.CreateRevision
		} else {
			// Take the shorter of the two labels.
			pair.Value = r.formatValue(&kv.KeyValue{Value: pair.Value})[1]
		}
		key := figure.Key{Key: pair.Key, Value: pair.Value, Create: int64(pair.CreateRevision)}
		store.Keys = append(store.Keys, key)
	}

	for i, config := range w.Config().Clients {
		if config.Workload == nil {
			continue
		}
		c := w.Inspector().Client(i)
		client := figure.Client{Name: c.Name, Status: "no lock"}
		if token := c.Claim.Token; token != 0 {
			client.Status = "“I hold the lock”"
			client.Token = figure.Revision(token)
			if token != current {
				client.Token.Tone = figure.Stale
			}
		}
		client.Lease = r.leaseOf(c.Name)
		if c.PausedUntil > w.Now() {
			client.Status = "paused"
		}
		store.Clients = append(store.Clients, client)
	}
	return store
}
