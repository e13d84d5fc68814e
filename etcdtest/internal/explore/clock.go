package explore

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/kv"
)

// A program may rely on its clock advancing during a request, so each takes a tick of the bubble's time. But timers
// that were set in different steps of one instant must still count as simultaneous, or some orders would be lost. So
// the run has a clock of its own, which leaves out the ticks and rounds up to the resolution.
const tick, resolution = time.Microsecond, time.Millisecond

// now returns the time of the run's own clock.
func (r *Run) now() time.Duration { return (r.exactTime() + resolution - 1).Truncate(resolution) }

func (r *Run) exactTime() time.Duration {
	return time.Since(r.start) - time.Duration(r.ticks.Load())*tick
}

// notify ends a wait for the next message.
func (r *Run) notify() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// run makes steps until the run is stopped.
func (r *Run) run() {
	for ; r.settle(); r.config.Progress.Add(1) {
		r.mu.Lock()
		r.passTime()
		r.collectMessages()
		// A keep-alive can wake this loop in the middle of a wait. That is no step, unless a message is ready.
		if choices := r.choices(); choices[0].target != nil || r.now() >= r.waitEnd {
			r.step(choices)
		}
		timeout := r.nextTimer() - r.now()
		r.mu.Unlock()

		r.sleep(timeout, r.wake)
	}
}

// sleep waits for d, a signal or the end of the run.
func (r *Run) sleep(d time.Duration, signal <-chan struct{}) {
	if d <= 0 {
		return
	}

	r.timer.Reset(d)
	select {
	case <-r.timer.C:
	case <-signal:
	case <-r.stopped:
	}
}

// settle waits until the program has done all that it does at the present time of the run's clock. It returns false if
// the run has been stopped.
func (r *Run) settle() bool {
	synctest.Wait()
	r.mu.Lock()
	if len(r.incoming) > 0 {
		r.ticks.Add(1)
	}
	r.mu.Unlock()

	if rest := r.now() - r.exactTime(); rest > 0 {
		r.sleep(rest, nil)
		synctest.Wait()
	}

	select {
	case <-r.stopped:
		return false
	default:
		return true
	}
}

// The run can't see the program's timers, but a fault between two of them may matter. So while all clients wait, there
// is a step after firstWait, and another whenever the time waited has doubled. These times seldom coincide with a timer
// of the program.
const firstWait = 750 * time.Millisecond

// progressInterval is etcd's time between the progress notifications of an idle watcher.
const progressInterval = 10 * time.Minute

// passTime does what is due without a choice: leases that nobody has renewed expire, writes that must not be lost
// arrive, and watchers report progress.
func (r *Run) passTime() {
	for _, request := range slices.Collect(r.machine.DueProposals(r.now())) {
		if revoke, ok := request.(kv.LeaseRevokeRequest); ok {
			r.expire(revoke.ID, "")
		}
	}

	for _, m := range r.boundToArrive() {
		if m.heldUntil <= r.now() {
			r.serve(m, r.machine)
		}
	}

	if r.now() >= r.nextProgress {
		r.nextProgress += progressInterval
		for _, s := range r.streams {
			if s.watchStream != nil {
				s.watchStream.Tick()
			}
		}
	}
}

// boundToArrive returns a copy of the late writes that must arrive eventually. If the bounds allow lost requests, there
// are none: a late write then arrives only by a deviation.
func (r *Run) boundToArrive() []*message {
	if len(r.delayed) == 0 || r.couldHave(outcome.LostRequest) {
		return nil
	}
	return slices.Clone(r.delayed)
}

// nextTimer returns when a wait must end at the latest.
func (r *Run) nextTimer() time.Duration {
	now := r.now()
	next := min(r.waitEnd, r.machine.Wake(), now+10*time.Second) // for Config.Progress and idle watchers
	for _, m := range append(r.boundToArrive(), r.pending...) {
		if m.heldUntil > now {
			next = min(next, m.heldUntil)
		}
	}
	return next
}

// outlast makes WaitForFaults wait for a fault of the given length that begins now. It returns when that fault ends.
func (r *Run) outlast(length time.Duration) time.Duration {
	r.faultsEnd = max(r.faultsEnd, r.now()+length)
	return r.now() + length
}
