package simserver

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// Cluster is a simulated cluster for real clients. Its methods can be called from several goroutines.
type Cluster struct {
	// began is the time at which the world was at 0.
	began time.Time
	// arrived has a value while there is something new in arrivals.
	arrived chan struct{}
	// ended is closed when the cluster stops, and done when its goroutine has ended.
	ended, done chan struct{}
	end         sync.Once

	// mu guards everything below, and the world.
	mu       sync.Mutex
	world    *raftsim.World
	arrivals []arrival
	members  map[raft.ID]*Member
	clients  map[string]*client
	// callers are those who wait for something, by the name that their client has in the world.
	callers map[string]*called
	// ops are the numbers of operations, by the names that their clients gave them.
	ops map[string]int
	// patience is how long a member works on a request.
	patience unit.Time
	conns    map[*conn]struct{}
	// paused are the clients that are paused.
	paused  map[string]bool
	observe func(*trace.Event)
	// awaited are conditions that somebody waits for.
	awaited []awaited
}

// arrival is something for the world to do. Those of the same moment are ordered by their other fields.
type arrival struct {
	at                     time.Duration
	member                 raft.ID
	client, label, content string
	// take plans it for a time.
	take func(at unit.Time)
}

// caller is somebody who waits for events about a client of the world.
type caller interface {
	// hear processes an event. It returns false when there is nothing more to wait for.
	hear(*trace.Event) bool
	// fail tells that the cluster has ended.
	fail(error)
}

// Start lets a world go on with the clock. From then on, it belongs to the cluster. Observe, if set, sees all events; it
// must not call the cluster. Close the cluster to stop it.
func Start(w *raftsim.World, observe func(*trace.Event)) *Cluster {
	c := &Cluster{
		began: time.Now().Add(-time.Duration(w.Now())), arrived: make(chan struct{}, 1), ended: make(chan struct{}), done: make(chan struct{}),
		world: w, members: map[raft.ID]*Member{}, clients: map[string]*client{}, callers: map[string]*called{}, ops: map[string]int{}, conns: map[*conn]struct{}{},
		paused: map[string]bool{}, observe: observe, patience: 6*unit.Second + 2*w.Config().Timing.Election.Min,
	}
	go c.run()
	return c
}

// Close stops the cluster. Whoever waits for an answer gets server.ErrStopped.
func (c *Cluster) Close() {
	c.end.Do(func() { close(c.ended) })
	<-c.done
}

// Look calls a function with the world as it is now. The function must not change it, nor call the cluster.
func (c *Cluster) Look(at func(*raftsim.World)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at(c.world)
}

// Do carries out an action, such as a fault, and returns when that has happened. The errors are those of
// raftsim.World.Plan, and server.ErrStopped.
func (c *Cluster) Do(a action.Action) error {
	planned := make(chan error, 1)
	c.submit(arrival{content: a.String(), take: func(at unit.Time) {
		var err error
		for _, part := range c.parts(a) {
			if err == nil {
				err = c.world.Schedule(action.Scheduled{At: at, Action: part})
			}
		}
		planned <- err
	}})
	select {
	case err := <-planned:
		return err
	case <-c.ended:
		return server.ErrStopped
	}
}

// submit passes something to the world.
func (c *Cluster) submit(a arrival) {
	c.mu.Lock()
	a.at = time.Since(c.began)
	c.arrivals = append(c.arrivals, a)
	c.mu.Unlock()
	select {
	case c.arrived <- struct{}{}:
	default: // there is a signal already
	}
}

// run keeps the world in step with the clock until the cluster is closed.
func (c *Cluster) run() {
	defer close(c.done)
	defer c.stop()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-c.ended:
			return
		case <-timer.C:
		case <-c.arrived:
		}
		timer.Reset(c.turn())
	}
}

// turn hands in what has arrived before now, runs the world up to now, and returns how long it then has nothing to do.
func (c *Cluster) turn() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Since(c.began)
	for _, a := range c.takeArrivals(now) {
		a.take(unit.Time(now))
	}
	next, more := c.world.NextStepTime()
	for more && next <= unit.Time(now) {
		c.world.Step()
		for i := range c.world.Events() {
			c.tell(&c.world.Events()[i])
		}
		next, more = c.world.NextStepTime()
	}
	c.world.RunUntil(unit.Time(now))
	if c.world.Violation() != nil {
		c.failAll(errEnded)
	}
	switch {
	case len(c.arrivals) > 0:
		return 1
	case more:
		return max(1, time.Duration(next)-time.Since(c.began))
	}
	return time.Hour // nothing happens by itself
}

// takeArrivals returns what has arrived before a moment, in order. What arrives at that very moment may not be complete
// yet, so that it stays.
func (c *Cluster) takeArrivals(now time.Duration) []arrival {
	if unit.Time(now) <= c.world.Now() {
		return nil // the clock has not moved since the last turn
	}
	slices.SortStableFunc(c.arrivals, func(a, b arrival) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.member, b.member), cmp.Compare(a.client, b.client),
			cmp.Compare(a.label, b.label), cmp.Compare(a.content, b.content))
	})
	n, _ := slices.BinarySearchFunc(c.arrivals, now, func(a arrival, now time.Duration) int { return cmp.Compare(a.at, now) })
	list := c.arrivals[:n:n]
	c.arrivals = slices.Clone(c.arrivals[n:])
	return list
}

// tell passes an event to those whom it concerns.
func (c *Cluster) tell(e *trace.Event) {
	if c.observe != nil {
		c.observe(e)
	}
	if who := c.callers[e.Client]; who != nil && !who.hear(e) {
		c.forget(e.Client)
	}
	c.noteConns(e)
	c.awaited = slices.DeleteFunc(c.awaited, func(x awaited) bool {
		holds := x.condition(c.world)
		if holds {
			close(x.met)
		}
		return holds
	})
}

// awaited is a condition that somebody waits for.
type awaited struct {
	condition func(*raftsim.World) bool
	met       chan struct{}
}

// Await returns when a condition holds. The condition must not change the world, nor call the cluster.
func (c *Cluster) Await(ctx context.Context, condition func(*raftsim.World) bool) error {
	x := awaited{condition, make(chan struct{})}
	c.mu.Lock()
	if condition(c.world) {
		c.mu.Unlock()
		return nil
	}
	c.awaited = append(c.awaited, x)
	c.mu.Unlock()
	select {
	case <-x.met:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ended:
		return server.ErrStopped
	}
}

// stop ends everything that waits for the world.
func (c *Cluster) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failAll(server.ErrStopped)
	for x := range c.conns {
		_ = x.cut() // it was to break
	}
}

// failAll tells everybody who waits that there is nothing to wait for.
func (c *Cluster) failAll(err error) {
	for _, who := range c.callers {
		who.fail(err)
	}
	clear(c.callers)
}
