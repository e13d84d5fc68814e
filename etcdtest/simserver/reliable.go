package simserver

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// Reliable names the client that no random fault touches. It makes the setup and the checks of a test, and the requests
// of faults, and does not count as a real client. It has every permission.
//
// Whichever member it is connected to, its requests go to a leader that has a quorum, and wait while there is none.
// Actions in turn wait for its requests in flight, so each takes effect exactly once. Only a crash or a partition that
// is conditional, or scheduled in a scenario, does not wait.
const Reliable = action.ReliableClient

// allRequests is the weight with which a fault acquires Cluster.reliableRequests.
const allRequests = math.MaxInt32

// errTryAgain is the result of a reliable request that has had no effect, because the leader is changing.
var errTryAgain = status.Error(codes.Unavailable, "castaway: the leader is changing")

// healthyLeader returns the leader if it can reach a quorum, or else nil. It needs c.mu.
func (c *Cluster) healthyLeader() *Member {
	id := c.world.Leader()
	if id == 0 || !c.world.Inspector().IsResponsive(id) || !c.member(id).view().HasQuorum(0) {
		return nil
	}
	return c.member(id)
}

// orLeader returns the member whose state serves a call to m. For the reliable client, that is a healthy leader.
func (m *Member) orLeader(ctx context.Context) *Member {
	if client, _ := identifyClient(ctx); client == Reliable {
		m.cluster.Locked(func() { m = cmp.Or(m.cluster.healthyLeader(), m) })
	}
	return m
}

// retryAtLeader calls attempt with a healthy leader until its error is not errTryAgain, or ctx or the cluster ends. No
// fault begins during a call.
func (c *Cluster) retryAtLeader(ctx context.Context, attempt func(leader *Member) error) error {
	for ; !isDone(c.closing); c.sleep(ctx, 50*time.Millisecond) {
		if err := c.reliableRequests.Acquire(ctx, 1); err != nil {
			return err
		}

		var leader *Member
		err := errTryAgain
		c.advance()
		c.Observe(func(w *raftsim.World) {
			leader = c.healthyLeader()
			if w.Violation() != nil {
				err = errRunEnded
			}
		})
		if leader != nil {
			err = attempt(leader)
		}

		c.reliableRequests.Release(1)
		if !errors.Is(err, errTryAgain) {
			return err
		}
	}
	return server.ErrStopped
}

// doReliably executes a request of the reliable client.
func (c *Cluster) doReliably(
	ctx context.Context, request kv.Request, recorded *steps.Call,
) (response kv.Response, err error) {
	err = c.retryAtLeader(ctx, func(leader *Member) (err error) {
		response, err = leader.do(server.WithFullAccess(ctx), request, recorded)
		if replica.IsRead(request) && isAmbiguous(err) {
			return errTryAgain
		}
		return err
	})
	return response, err
}

// discardedEvents holds the events of the revisions [from, to), which Cluster.Compact has discarded. The reliable
// client's watches still get them, for example when they resume at a new leader.
type discardedEvents struct {
	from, to kv.Revision
	events   []kv.Event
	// size is the sum of eventSize over the events.
	size int
}

// maxDiscardedSize limits the memory of discardedEvents, in bytes. The oldest revisions go first.
const maxDiscardedSize = 64 << 20

// eventSize estimates the memory of an event. Its previous value belongs to an earlier event too.
func eventSize(e kv.Event) int { return 200 + len(e.KV.Key) + len(e.KV.Value) }

// extend adds the events before the current revision of a store that is about to be compacted.
func (d *discardedEvents) extend(store *mvcc.Store) {
	if store.Revision() <= d.to { // while members are down, the store may be an older one
		return
	}
	if store.Compacted() > d.to { // the program has compacted too
		*d = discardedEvents{from: store.Compacted(), to: store.Compacted()}
	}

	revisions, _ := store.Events(d.to) // fails only below the compacted revision
	for revision, events := range revisions {
		if revision == store.Revision() {
			break
		}
		for _, e := range events {
			d.events = append(d.events, e)
			d.size += eventSize(e)
		}
	}
	d.to = store.Revision()

	for d.size > maxDiscardedSize {
		d.from = d.events[0].KV.ModRevision + 1
		d.size -= eventSize(d.events[0])
		d.events = d.events[1:]
	}
}

// missedBy returns the events that a watcher would miss, and the revision from which the store has the others.
func (d *discardedEvents) missedBy(r watch.CreateRequest) (missed []kv.Event, start kv.Revision) {
	if r.Start < max(d.from, 1) || r.Start >= d.to {
		return nil, r.Start
	}

	for _, e := range d.events {
		if !r.PrevKV {
			e.Prev = nil
		}
		if e.KV.ModRevision >= r.Start && r.Contains(e.KV.Key) {
			missed = append(missed, e)
		}
	}
	return missed, d.to
}

// maxOperationTime is how long a request of a fault waits for the cluster.
const maxOperationTime = 10 * time.Second

// Operate sends a request as the reliable client. It fails if the cluster stays unavailable for ten seconds.
func (c *Cluster) Operate(request kv.Request) error {
	ctx, cancel := context.WithTimeout(context.Background(), maxOperationTime)
	defer cancel()
	_, err := c.doReliably(metadata.NewIncomingContext(ctx, metadata.Pairs(api.ClientKey, Reliable)), request, nil)
	return err
}
