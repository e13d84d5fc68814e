package simserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Summary counts what the real clients of a cluster have done and experienced.
type Summary struct {
	// Requests counts the requests and keep-alives that reached a member, except for health checks. Watches counts the
	// watches.
	Requests int `json:"requests"`
	Watches  int `json:"watches"`
	// Leases counts the leases that were renewed at least once.
	Leases int `json:"leases"`
	// UnknownOutcomes counts the writes whose client can't know whether they took effect.
	UnknownOutcomes int `json:"unknown_outcomes"`
	// SessionsLost counts the leases that had been renewed, and then went without a renewal for their whole TTL.
	SessionsLost int `json:"sessions_lost"`
	// WatchesCompacted counts the watches that were canceled because the revisions that they needed were compacted.
	WatchesCompacted int `json:"watches_compacted"`
	// Denied counts the requests that the store refused for their token or their permissions. Watches don't count.
	Denied int `json:"denied,omitempty"`
	// SerializableReads counts the reads that allowed a stale response, and StaleReads those of them that got one.
	SerializableReads int `json:"serializable_reads,omitempty"`
	StaleReads        int `json:"stale_reads,omitempty"`
}

// UncheckedReads returns the reads that the check of the cluster's linearizability has not counted.
func (s Summary) UncheckedReads() linearize.Coverage {
	return linearize.Coverage{Serializable: s.SerializableReads, Stale: s.StaleReads}
}

// String formats s on one line.
func (s Summary) String() string {
	text := fmt.Sprintf("requests: %d, unknown outcomes: %d, sessions lost: %d of %d, watches compacted: %d of %d",
		s.Requests, s.UnknownOutcomes, s.SessionsLost, s.Leases, s.WatchesCompacted, s.Watches)
	if s.Denied > 0 {
		text += fmt.Sprint(", denied: ", s.Denied)
	}
	return text
}

// Activity is what the real clients of a cluster are doing, so that faults can be aimed at them. Its order is
// deterministic.
type Activity struct {
	// Clients names the client of each recent request, and of each watch and lease. Names repeat, and those of
	// clients without a connection are omitted.
	Clients []string
	// Leases are the leases that clients have granted or renewed within their TTL, the longest last.
	Leases []Lease
	// Watchers names the client of each open watch.
	Watchers []string
	// SpareMembers names the member of each connection, unless some client has no other. That of a watch, which depends
	// on this one connection, is repeated watchWeight times.
	SpareMembers []action.Target
	// HasTokens is set once a client has logged in.
	HasTokens bool
}

// watchWeight makes the member of a watch a likelier target; see SpareMembers.
const watchWeight = 5

// Lease is a lease that a client holds.
type Lease struct {
	// Client granted or renewed the lease last. It is "" if that client has no connection.
	Client string
	TTL    time.Duration
	// Remaining is the time until it expires, unless it is renewed.
	Remaining time.Duration
}

// activity follows the simulator's events to provide Summary and Activity.
type activity struct {
	summary Summary
	// recentClients is a ring of the clients that sent the last requests.
	recentClients [16]string
	leases        map[kv.LeaseID]heldLease
	// watches holds the open watches by the name of their simulated client.
	watches map[string]openWatch
	// hasChangedUsers is set once anybody has tried to change users or roles.
	hasChangedUsers bool
	// watchesNeighbour is set once anybody has requested a watch that covers outcome.NeighbourKey.
	watchesNeighbour bool

	traffic Traffic
	// repetitions holds the recent calls by a hash of their client and content. Old ones were last deleted at sweptAt.
	repetitions map[mix.Hash]repetition
	sweptAt     unit.Time
	storms      map[string]string
}

type heldLease struct {
	Lease
	// deadline is when the TTL ends that began with the last response to the client.
	deadline unit.Time
	renewed  bool
}

type openWatch struct {
	client string
	member raft.ID
}

func newActivity() activity {
	return activity{
		leases: map[kv.LeaseID]heldLease{}, watches: map[string]openWatch{},
		repetitions: map[mix.Hash]repetition{}, storms: map[string]string{},
	}
}

// observe takes note of e. client is the real client that e concerns, or "".
func (a *activity) observe(e *trace.Event, client string) {
	// Every member applies the entry, but only the first counts.
	if revoke, ok := e.Request.(kv.LeaseRevokeRequest); ok && e.Kind == trace.EntryApplied && e.First {
		a.endLease(revoke.ID, e.Time)
	}
	if r, ok := e.Request.(kv.AuthRequest); ok && !kv.ReadOnly(r) {
		a.hasChangedUsers = true
	}

	// The rest concerns only the program under test.
	if client == "" || client == Reliable || isHealthCheck(e.Request) {
		return
	}

	switch e.Kind {
	case trace.OpInvoked:
		a.recentClients[a.summary.Requests%len(a.recentClients)] = client
		a.summary.Requests++
	case trace.OpCompleted:
		if kv.IsSerializable(e.Request) {
			a.summary.SerializableReads++
			if e.Stale {
				a.summary.StaleReads++
			}
		}

		switch r := e.Response.(type) {
		case kv.LeaseGrantResponse:
			a.holdLease(r.ID, Lease{Client: client, TTL: r.TTL.Duration()}, e.Time, false)
		case kv.LeaseKeepAliveResponse:
			a.holdLease(r.ID, Lease{Client: client, TTL: r.TTL.Duration()}, e.Time, true)
		}
	case trace.WatchOpened:
		a.summary.Watches++
		a.watches[e.Client] = openWatch{client, e.Member}
	case trace.WatchDelivered:
		if e.WatchResponse.CompactRevision != 0 {
			a.summary.WatchesCompacted++
		}
		a.traffic.Work += min(1, len(e.WatchResponse.Events))
	case trace.WatchClosed:
		delete(a.watches, e.Client)
	default:
	}
}

// isHealthCheck reports whether r is what /health, /readyz or etcdctl endpoint health send. A script that waits for the
// cluster in this way must neither start the faults nor count as the program under test.
func isHealthCheck(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest:
		return r.Span == kv.Span{Key: "health"}
	case kv.AlarmRequest:
		return r.Action == kv.ListAlarms
	}
	return false
}

// holdLease takes note of a grant or a renewal. A TTL of 0 means that the lease no longer exists.
func (a *activity) holdLease(id kv.LeaseID, l Lease, now unit.Time, isRenewal bool) {
	if l.TTL <= 0 {
		return
	}
	// A lease counts as a session from its first renewal.
	if old := a.leases[id]; old.isLost(now) || (isRenewal && !old.renewed) {
		a.endLease(id, now) // a client that renews a lease after it should have given up begins a new session
		a.summary.Leases++
	}

	const maxTTL = 1 << 62 // avoids an overflow
	ttl := min(l.TTL, maxTTL)
	a.leases[id] = heldLease{Lease: l, deadline: now + unit.Time(ttl), renewed: isRenewal}
}

// lossMargin is how long before its deadline a session counts as lost.
const lossMargin = 100 * time.Millisecond

// isLost reports whether the holder of l must assume that its session is over. A client measures the TTL from a
// response, so it may learn of an expiry slightly after the leader does.
func (l heldLease) isLost(now unit.Time) bool {
	return l.renewed && now > l.deadline-unit.Time(lossMargin)
}

func (a *activity) endLease(id kv.LeaseID, now unit.Time) {
	if l := a.leases[id]; l.isLost(now) {
		a.summary.SessionsLost++
	}
	delete(a.leases, id)
}

// noteError adds a request that has failed to the summary. The simulator's own event won't do,
// because etcd's error can be another one, and come later.
func (c *Cluster) noteError(request kv.Request, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !replica.IsRead(request) && isAmbiguous(err) {
		c.activity.summary.UnknownOutcomes++
	}
	if auth.DenialByText(err.Error()) != nil && !errors.Is(err, auth.ErrUserNotFound) && !isHealthCheck(request) {
		c.activity.summary.Denied++
	}
}

// Summary returns the counts for the run so far.
func (c *Cluster) Summary() Summary {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.activity.summary
	for _, l := range c.activity.leases {
		if l.isLost(c.world.Now()) {
			s.SessionsLost++
		}
	}
	return s
}

// AwaitActivity blocks until a real client has sent a request or opened a watch. It returns the errors of Await.
func (c *Cluster) AwaitActivity(ctx context.Context) error {
	return c.Await(ctx, func(*raftsim.World) bool { return c.activity.summary != Summary{} })
}

// Activity returns what the real clients are doing now.
func (c *Cluster) Activity() (now Activity) {
	c.mu.Lock()
	defer c.mu.Unlock()

	a := &c.activity
	needed := c.onlyEndpoints()
	addMember := func(id raft.ID, weight int) {
		if !needed[id] {
			now.SpareMembers = append(now.SpareMembers, slices.Repeat([]action.Target{action.Target(id)}, weight)...)
		}
	}
	connected := map[string]bool{}
	for x := range c.conns {
		if !isDone(x.severed) && x.client != Reliable {
			connected[x.client] = true
			addMember(x.member, 1)
		}
	}

	now.Clients = slices.Clone(a.recentClients[:])
	now.HasTokens = c.tokens.HasIssued()
	for _, l := range a.leases {
		if !connected[l.Client] {
			l.Client = ""
		}
		if l.Remaining = time.Duration(l.deadline - c.world.Now()); l.Remaining > 0 {
			now.Leases = append(now.Leases, l.Lease)
			now.Clients = append(now.Clients, l.Client)
		}
	}
	for _, w := range a.watches {
		now.Watchers = append(now.Watchers, w.client)
		now.Clients = append(now.Clients, w.client)
		addMember(w.member, watchWeight)
	}

	now.Clients = slices.DeleteFunc(now.Clients, func(name string) bool { return !connected[name] })
	slices.Sort(now.Clients)
	slices.Sort(now.Watchers)
	slices.Sort(now.SpareMembers)
	slices.SortFunc(now.Leases, func(a, b Lease) int {
		return cmp.Or(cmp.Compare(a.TTL, b.TTL), strings.Compare(a.Client, b.Client))
	})
	return now
}

// LeasedKeys returns the keys of the leases that real clients hold, in order.
func (c *Cluster) LeasedKeys() (keys []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if leader := c.healthyLeader(); leader != nil {
		for id := range c.activity.leases {
			keys = slices.AppendSeq(keys, c.world.Replica(leader.id).Machine().Leases().Keys(id))
		}
	}

	slices.Sort(keys)
	return keys
}
