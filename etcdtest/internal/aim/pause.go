package aim

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// A real pause can fall anywhere, but a fault can only suspend the program in a call. That leaves three places, which
// find different bugs:
//
//   - Before a request is sent. A write then arrives after the lease has expired. But the pause has used up the
//     request's deadline, so the caller gets an error, and usually stops.
//   - After a response. The caller then makes a new context, and goes on as if it still had its lease, unless it checks
//     its session first.
//   - Between that check and the new context. We imitate this place by stopping the context's timer while the caller is
//     suspended in its request. That's only faithful if the program decided nothing after it set the deadline, which
//     stall.FollowsTimeout makes sure of.

// postponed is a context whose timer was stopped during a pause.
type postponed struct {
	context.Context
	deadline time.Time
}

// Deadline implements context.Context.
func (p postponed) Deadline() (time.Time, bool) { return p.deadline, true }

// noteDeadline describes the deadline of ctx in c, and returns the context with which to send the request.
func (in *Injector) noteDeadline(ctx context.Context, c *call) context.Context {
	deadline, ok := ctx.Deadline()
	if !ok {
		return ctx
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	delay, isKnown := in.deadlines[deadline.UnixNano()]
	in.deadlines[deadline.UnixNano()] = delay
	c.timeout = time.Until(deadline) + delay
	c.HasNewDeadline = !isKnown && c.timeout%(50*time.Millisecond) == 0
	if delay > 0 {
		return postponed{ctx, deadline.Add(delay)}
	}
	return ctx
}

// suspendBeforeDeadline suspends the caller, and postpones the deadline of ctx by as long as that takes.
func (f *fault) suspendBeforeDeadline(ctx context.Context, timer *time.Timer) context.Context {
	deadline, _ := ctx.Deadline()
	began := time.Now()
	f.suspend("before it sets the deadline for")

	delay := time.Since(began)
	f.locked(func() { f.deadlines[deadline.UnixNano()] = delay })
	timer.Reset(time.Until(deadline) + delay)
	return postponed{ctx, deadline.Add(delay)}
}

// suspendAndSend sends a request after a pause. It does so even if ctx has ended meanwhile, because a suspended process
// could not have canceled the request. The caller then still gets the error of ctx.
func (f *fault) suspendAndSend(ctx context.Context, send Sender) error {
	defer f.finish()
	if timer := goruntime.DeadlineTimer(ctx); f.shot.PrecedesDeadline && timer != nil && timer.Stop() {
		ctx = f.suspendBeforeDeadline(ctx, timer)
	} else {
		f.suspend("before")
	}
	if ctx.Err() == nil {
		return send(ctx)
	}

	if f.call.HasLease {
		f.recordNoEffect(callerStopped)
	}
	late, cancel := context.WithTimeout(context.WithoutCancel(ctx), reactionTime)
	defer cancel()

	// If the process has crashed, or the program has closed the client, the late request does not arrive.
	if f.call.process.IsDead() || status.Code(send(late)) == codes.Canceled {
		f.locked(func() { f.trace.Unfinished++ })
	}
	return status.FromContextError(ctx.Err()).Err()
}

// suspendAfterResponse keeps the caller from seeing a response that has arrived.
func (f *fault) suspendAfterResponse() {
	defer f.finish()
	f.suspend("after")
	if f.call.process.IsDead() {
		f.recordNoEffect(callerStopped)
	}
}

// suspend blocks until the caller's leases have expired, and a successor has had the time to make the same call. when
// relates the pause to the call, as "before" and "after" do.
func (f *fault) suspend(when string) {
	f.locked(func() { f.suspended[f.call.process]++ })
	defer f.locked(func() { f.suspended[f.call.process]-- })

	period := min(f.shot.Period, maxPeriod).Round(time.Second)
	length := f.beyondLeases() + period
	name := cmp.Or(f.call.holder.name, "a goroutine")
	f.sim.Caption(f.hit("%s is suspended for %v %s %v", name, length, when, f.shot.Site), f.call.holder.name)
	if !f.call.HasLease {
		if f.shot.NeedsLease {
			f.recordNoEffect(noLease)
		} else if f.hasLongLease.Load() {
			f.recordNoEffect(leaseTooLong)
		}
		f.lastFor(length)
		return
	}

	expiry := time.Now().Add(f.untilExpiry())
	f.withoutRenewals(func() {
		f.lastFor(length)
		if f.shot.AwaitsStandby && f.lacksSuccessor(expiry) {
			f.awaitStandby(expiry, period)
		}
	})
}

// awaitStandby prolongs a pause, because a standby may poll far less often than the leader writes.
func (f *fault) awaitStandby(expiry time.Time, period time.Duration) {
	for f.lacksSuccessor(expiry) && time.Since(expiry) < maxStandbyTime {
		if !f.sleep(reactionTime) {
			return
		}
	}
	f.sleep(period + time.Second)
	f.sim.RecordFault("the pause was extended to let another client act (allowed by long-outage)")
}

// lacksSuccessor reports whether other live clients have written, and none of them has made a call since the expiry of
// the caller's leases.
func (f *fault) lacksSuccessor(expiry time.Time) (lacks bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, x := range f.clients {
		if x == f.call.client || x == f.call.holder || !x.hasWritten || x.process.IsDead() {
			continue
		}
		if x.lastCall.After(expiry) {
			return false
		}
		lacks = true
	}
	return lacks
}
