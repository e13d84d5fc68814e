package core

import (
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// FullAccess is the caller of the node's own requests.
var FullAccess = auth.Caller{Credential: auth.Internal}

// call is a request, or a job of maintenance, from its arrival until its outcome.
type call struct {
	// id is the host's. A call of the node itself has 0, and its outcome goes to done if that isn't nil.
	id   uint64
	done func(kv.Response, error)

	caller auth.Caller
	// A call has a request or a maintain function.
	request  kv.Request
	maintain func(*task) error
	// since is when the call arrived, or when it entered the log.
	since time.Duration
	// leases are the implicit ones of a kv.TimedRequest, of which request is the inner one.
	leases []kv.LeaseGrantRequest
	// unrenewedEnd is, for a checkpoint, when its lease would have ended without the renewal, on the clock for leases.
	unrenewedEnd time.Duration
	// after is the revocation that must be applied before a read is served, or 0.
	after raft.Index
	// isBusy is set while a task works for the call.
	isBusy, isAnswered bool
	write
}

func (c *Core) ownCall(request kv.Request, done func(kv.Response, error)) *call {
	return &call{caller: FullAccess, request: request, done: done}
}

// Submit starts a request. id is not 0, and comes back in its Reply.
func (c *Core) Submit(id uint64, caller auth.Caller, request kv.Request) {
	timed, isTimed := request.(kv.TimedRequest)
	if isTimed {
		request = timed.Request
	}
	if err := c.config.Limits.Validate(request); err != nil {
		c.out.Replies = append(c.out.Replies, Reply{ID: id, Request: request, Err: err})
		return
	}

	c.readClock()
	if c.IsOpen() && kv.ReadOnly(request) && !c.showsExpired(request) { // most reads need no call
		response, err := c.read(caller, request)
		c.out.Replies = append(c.out.Replies, Reply{id, request, response, err})
		return
	}
	c.submit(&call{id: id, caller: caller, request: request, leases: timed.Leases})
}

// submitMaintenance starts a call that takes several steps.
func (c *Core) submitMaintenance(id uint64, maintain func(*task) error) {
	c.readClock()
	c.submit(&call{id: id, maintain: maintain})
}

func (c *Core) submit(x *call) {
	x.since = c.clock.now
	if c.IsStopping() {
		c.answer(x, nil, ErrStopped)
		return
	}

	queue := &c.waiting
	if c.config.InOrder && x.id != 0 && (x.maintain != nil || !replica.IsRead(x.request)) {
		queue = &c.ordered
	}
	if isBehind := queue == &c.ordered && len(c.ordered) > 0; isBehind || !c.try(x) {
		*queue = append(*queue, x)
		c.watchTimeout(x)
	}
}

// try takes x as far as it can go, and reports whether it has finished waiting.
func (c *Core) try(x *call) bool {
	switch {
	case x.isAnswered:
		return true
	case x.isBusy:
		return false
	case x.maintain != nil:
		x.isBusy = true
		c.spawn(func(t *task) { c.answer(x, nil, x.maintain(t)) })
		return false
	case replica.IsRead(x.request) && !c.movesDeadline(x.request):
		return c.tryRead(x)
	}
	return c.tryWrite(x)
}

// retryWaiting tries the waiting calls again, in order.
func (c *Core) retryWaiting() {
	calls := c.waiting
	c.waiting = nil // for the calls that these start
	calls = slices.DeleteFunc(calls, c.try)
	c.waiting = append(calls, c.waiting...)

	for len(c.ordered) > 0 && c.try(c.ordered[0]) {
		c.ordered[0] = nil
		c.ordered = c.ordered[1:]
	}
}

// read executes a request that needs no log entry. All acknowledged writes have been applied, so it is linearizable.
func (c *Core) read(caller auth.Caller, request kv.Request) (kv.Response, error) {
	c.budget = c.machine.Budget()
	response, err := replica.Execute(c.machine, c.clock.lease, caller, request, &c.budget)
	if err == nil {
		c.holdForNextRead(request, response)
	}
	return response, err
}

// tryRead serves a read or a renewal, unless it has to wait for a revocation.
func (c *Core) tryRead(x *call) bool {
	// It waits only for the leases that have expired by now, or a stream of expiring leases could starve it.
	if x.after == 0 && c.showsExpired(x.request) {
		if c.snapshot.imported != nil {
			return false
		}
		x.after = c.revokeOverdue()
	}
	if !c.log.hasApplied(x.after) {
		return false
	}

	renewal, _ := x.request.(kv.LeaseKeepAliveRequest)
	unrenewedEnd, _ := c.machine.Leases().Deadline(renewal.ID)
	response, err := c.read(x.caller, x.request)
	switch {
	case errors.Is(err, lease.ErrExpired): // as in etcd, the keep-alive of an expired lease waits for the revocation
		return false
	case err == nil && c.movesDeadline(x.request):
		request := kv.LeaseCheckpointRequest{ID: renewal.ID, Time: c.clock.wallTime()}
		checkpoint := c.ownCall(request, func(_ kv.Response, err error) { c.answer(x, response, err) })
		checkpoint.unrenewedEnd = unrenewedEnd
		c.appendToLog(checkpoint)
	default:
		c.answer(x, response, err)
	}
	return true
}

// answer gives x its outcome, unless it has one.
func (c *Core) answer(x *call, response kv.Response, err error) {
	switch {
	case x.isAnswered:
	case x.id != 0:
		c.out.Replies = append(c.out.Replies, Reply{x.id, x.request, response, err})
	case x.done != nil:
		x.done(response, err)
	}
	x.isAnswered = true
}

// Cancel says that the host no longer waits for a call. If that is a write that hasn't entered the log, it never will.
func (c *Core) Cancel(id uint64) {
	for _, queue := range [][]*call{c.waiting, c.ordered} {
		if i := slices.IndexFunc(queue, func(x *call) bool { return x.id == id }); i >= 0 {
			queue[i].isAnswered = true
		}
	}
}

// failCalls answers each call without an outcome for which errorOf returns an error.
func (c *Core) failCalls(errorOf func(*call) error) {
	for _, x := range slices.Concat(c.log.calls, c.waiting, c.ordered) {
		if x.isAnswered {
			continue
		}
		if err := errorOf(x); err != nil {
			c.answer(x, nil, err)
		}
	}
}

// deadlineOf returns when x times out. While a call waits, any progress of the disk postpones that.
func (c *Core) deadlineOf(x *call) time.Duration {
	if x.data == "" {
		return max(x.since, c.progressAt) + c.config.RequestTimeout
	}
	return x.since + c.config.RequestTimeout
}

func (c *Core) watchTimeout(x *call) { c.timeoutAt = min(c.timeoutAt, c.deadlineOf(x)) }

// expireCalls fails the calls that have timed out. All calls share one timer, which is cheaper than one for each.
func (c *Core) expireCalls() {
	if c.clock.now < c.timeoutAt {
		return
	}

	c.timeoutAt = Never
	c.failCalls(func(x *call) error {
		if c.deadlineOf(x) <= c.clock.now {
			return kv.ErrTimeout
		}
		c.watchTimeout(x)
		return nil
	})
}

// extraResponseBytes is how much larger than the store a response may be. So any range can be read, but a transaction
// can't multiply a large one.
const extraResponseBytes = 64 << 20

// Finisher returns the Finisher for the replies of a store with the given Status.Size.
func Finisher(size int64) mvcc.Finisher { return mvcc.Finisher{MaxBytes: size + extraResponseBytes} }

// Finisher returns the Finisher for the current replies.
func (c *Core) Finisher() mvcc.Finisher { return Finisher(c.machine.Size()) }

// Finish returns the outcome of the call, after executing the long reads in its response. It doesn't use the core.
func (r *Reply) Finish(f mvcc.Finisher) (kv.Response, error) {
	if r.Err != nil {
		return nil, r.Err
	}

	response, err := f.Finish(r.Response)
	if errors.Is(err, kv.ErrResponseTooLarge) && !replica.IsRead(r.Request) {
		err = kv.ErrResponseLost // the write has taken effect, so its error must not look like a refusal
	}
	return response, err
}

// MayHaveApplied reports whether a write whose Reply has err might take effect nevertheless.
func MayHaveApplied(err error) bool {
	return errors.Is(err, ErrStopped) || errors.Is(err, kv.ErrTimeout) || errors.Is(err, kv.ErrResponseLost)
}
