package raftsim

import (
	"github.com/castaway-kv/castaway/internal/deep"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Workload generates the requests of one simulated client. It must be deterministic, so it may take time and randomness
// only from the Turn passed to Next. Package workload contains ready-made workloads, which also serve as examples.
//
// If a workload has the following method, it's called before the run starts and should name any invalid field:
//
//	Validate() error
//
// To check an invariant over the whole run, implement CheckedWorkload. Descriptions of a client include its workload,
// printed with %v.
type Workload interface {
	// Next returns the client's next request, or false if the workload is finished. If there's nothing to do yet,
	// return nil and true, and Next will be called again after t.Pause (10 ms if t.Pause is not set).
	Next(t *Turn) (kv.Request, bool)
	// Clone returns an independent copy.
	Clone() Workload
}

// Turn is the argument of one call of Workload.Next. It provides the time, the previous result and random choices.
// The workload may set Pause and Claim as additional outputs.
type Turn struct {
	// Client is the client's index in Config.Clients, and Name its name.
	Client int
	Name   string
	Now    unit.Time
	// Last is the result of the workload's last request, or nil if no request has finished since the previous call of
	// Next. Requests from Invoke actions do not appear here.
	Last *LastResult

	// Pause, if set by Workload.Next, delays the request that Next returns, for example to simulate work.
	Pause unit.Time
	// Claim is the distributed lock that the client believes it holds, or zero if there is none. Workload.Next sets
	// it, and the value carries over to later calls.
	Claim trace.Claim

	source *turnSource
}

// LastResult is the result of a client's previous request.
type LastResult struct {
	Request kv.Request
	// Called is the time at which the request was first sent.
	Called unit.Time
	// Response is the member's response, or nil if the request was refused or its outcome is unknown.
	Response kv.Response
	// Err is a definite error: the request had no effect. If Response and Err are both nil, the outcome is unknown.
	Err error
}

// Unknown reports whether the outcome is unknown: the request may have taken effect, or may still do so.
func (e *LastResult) Unknown() bool { return e.Response == nil && e.Err == nil }

// turnSource generates the random numbers and unique IDs for one client's workload.
type turnSource struct {
	rng     *random.Source
	choices uint64
	ids     int64
}

// NewTurn returns a Turn with its own random source, for calling Workload.Next in a test without a World. Update Now
// and Last between calls, and also Client to act as another client.
func NewTurn(seed uint64) *Turn {
	return &Turn{Name: "client", source: &turnSource{rng: random.New(random.Options{Seed: seed})}}
}

// Choose returns a random number from 0 to n-1. n must be positive. Use 0 for the simplest option, because the fuzzer
// shrinks a failing run by replacing random choices with 0.
func (t *Turn) Choose(n uint64) uint64 {
	t.source.choices++
	key := random.Key{Purpose: random.Workload, From: uint16(t.Client), Ordinal: t.source.choices}
	return t.source.rng.Choose(key, n)
}

// Happens returns true with the given probability.
func (t *Turn) Happens(p unit.PerMillion) bool {
	// The highest values mean true, so that 0, toward which failing runs are shrunk, means false.
	return p > 0 && t.Choose(uint64(unit.Always)) >= uint64(unit.Always-p)
}

// Duration returns a random duration from r.
func (t *Turn) Duration(r unit.Range) unit.Time {
	return r.Min + unit.Time(t.Choose(uint64(r.Max-r.Min)+1))
}

// ID returns a positive number that is unique in the run, for example for a lease.
func (t *Turn) ID() int64 {
	t.source.ids++
	return int64(t.Client+1)<<32 + t.source.ids
}

// Invariant is a property of the whole run that a workload guarantees in addition to
// linearizability, for example that no job is taken twice.
type Invariant struct {
	// Name of the property, such as BankKeepsMoney.
	Name linearize.PropertyName
	// Observe is called for every request that takes effect, no matter which client sent it. A write is observed when
	// the cluster applies it, even if its client gets no response. Other requests are observed when their response
	// arrives.
	//
	// Observe returns "" if the invariant holds. Otherwise, it describes the violation without a subject, as in "gets
	// job 3, which bob has". The report turns that into "operation 7 of ann gets job 3, which bob has".
	Observe func(r kv.Request, response kv.Response) string
}

// CheckedWorkload is a workload with an invariant, which package check verifies.
type CheckedWorkload interface {
	Workload
	// Invariant returns a fresh checker for one run. Its Observe is nil if the workload guarantees nothing in its
	// current configuration.
	Invariant() Invariant
}

// scheduleTurn schedules the next workload request of client c after its think time but at least minPause.
func (w *World) scheduleTurn(c *client, minPause unit.Time) {
	if c.turnScheduled {
		return
	}

	c.turnScheduled = true
	pause := max(minPause, w.thinkTime(c))
	w.queue.add(w.now+pause, scheduledEvent{kind: doTurn, client: c.index})
}

// runTurn sends the next request of client c's workload. It does nothing if the client already has a request in
// flight, because that request's completion schedules runTurn again.
func (w *World) runTurn(c *client) {
	c.turnScheduled = false
	if w.isDraining() {
		// action.Settle is waiting for the cluster to become idle.
		w.finishWorkload(c)
		return
	}
	if c.op >= 0 {
		return
	}
	// nextRequest is already set if the workload asked for a pause before sending it.
	if c.nextRequest == nil && !w.pollWorkload(c) {
		return
	}

	request := c.nextRequest
	c.nextRequest = nil
	w.invoke(c, w.config.Clients[c.index].Endpoint, auth.Caller{}, request, false)
}

// pollWorkload asks the workload of client c for its next request and stores it in c.nextRequest. It returns false
// if nothing is to be sent now, because the workload has finished or wants to wait.
func (w *World) pollWorkload(c *client) bool {
	t := Turn{
		Client: c.index,
		Name:   c.name,
		Now:    w.now,
		Last:   c.lastResult,
		Claim:  w.claimOf(c),
		source: &c.source,
	}
	c.lastResult = nil

	request, more := c.workload.Next(&t)
	if !more {
		w.finishWorkload(c)
		return false
	}

	w.setClaim(c, t.Claim)
	c.nextRequest = request
	if c.needsCopies {
		c.nextRequest = deep.Copy(request)
	}

	pause := t.Pause
	// A workload with nothing to send must wait, so that virtual time advances.
	if request == nil && pause <= 0 {
		pause = minBackoff
	}
	if pause <= 0 {
		return true
	}

	c.turnScheduled = true
	w.queue.add(w.now+min(pause, unit.MaxDuration), scheduledEvent{kind: doTurn, client: c.index})
	return false
}

// finishWorkload ends the workload of client c and records that the client no longer believes it holds a lock.
func (w *World) finishWorkload(c *client) {
	c.workload = nil
	c.nextRequest = nil
	w.setClaim(c, trace.Claim{})
}

// claimOf returns the distributed lock that client c believes it holds, or the zero Claim if there is none.
func (w *World) claimOf(c *client) trace.Claim {
	if c.lockHold < 0 {
		return trace.Claim{}
	}
	return w.record.LockHolds().At(c.lockHold).Claim
}

// setClaim records that client c now believes it holds the lock in claim, or no lock if claim is zero.
func (w *World) setClaim(c *client, claim trace.Claim) {
	if w.claimOf(c) == claim {
		return
	}

	// lockHold is the index of the recorded hold, or -1 if the client holds no lock.
	if c.lockHold >= 0 {
		held := w.record.EndLockHold(c.lockHold, w.now)
		w.emit(trace.Event{Kind: trace.LockReleased, Client: held.Name, Claim: &held.Claim})
		c.lockHold = -1
	}

	if claim != (trace.Claim{}) {
		held := record.LockHold{Client: c.index, Name: c.name, Claim: claim, Since: w.now}
		c.lockHold = w.record.BeginLockHold(held)
		w.emit(trace.Event{Kind: trace.LockClaimed, Client: held.Name, Claim: &held.Claim})
	}
}

// isDraining reports whether action.Settle.DrainAfter has stopped the workloads.
func (w *World) isDraining() bool { return w.drainAt > 0 && w.now >= w.drainAt }
