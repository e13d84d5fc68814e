package aim

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/replica"
)

const (
	// reactionTime is enough for others to notice that a lease has expired, or for a recovery to begin.
	reactionTime = 10 * time.Second
	// retryTime outlasts a few retries.
	retryTime = 30 * time.Second
	// commitTime is enough for a write to take effect.
	commitTime = 50 * time.Millisecond
	// A deadline beyond maxTimeout is probably that of the whole test, so no fault tries to outlast it.
	maxTimeout = time.Minute
	// maxLateness limits how long a late write waits for the next call of a periodic job.
	maxLateness = time.Minute
	// maxPeriod limits the time that a suspended client leaves to its successor, and maxStandbyTime its wait for one.
	maxPeriod, maxStandbyTime = 10 * time.Minute, 5 * time.Minute
	outageTime                = 10 * time.Minute
)

// fault is a Shot that has been assigned to a call. If the fault finishes without having called hit, the shot is
// assigned again, to the site's next call.
type fault struct {
	*Injector
	shot   Shot
	call   *call
	hasHit bool
	// loss says whether the site's calls lose their requests or their responses, while this fault is in client.losing.
	loss simserver.CallFault
	// noEffect is Trace.NoEffect for this fault.
	noEffect string
}

// hit records that f begins, with a description for the report. It returns that description.
func (f *fault) hit(format string, args ...any) (text string) {
	f.locked(func() {
		f.hasHit = true
		f.isArmed = false
		f.lastHit = f
		f.trace.Hits++
		f.inProgress++
	})
	kind := string(f.shot.Kind)
	text = fmt.Sprintf(format, args...)
	f.sim.AddFault(seedtest.Fault{ID: f.shot.ID, Kind: kind, Text: kind + ": " + text}, 0)
	return text
}

// recordNoEffect records why f has not done what its kind is meant to test. The first reason stays.
func (f *fault) recordNoEffect(reason string) {
	f.locked(func() { f.noEffect = cmp.Or(f.noEffect, reason) })
}

// observeLeader calls look with the replica of the leader, if there is one.
func (f *fault) observeLeader(look func(*replica.Replica)) {
	f.sim.Observe(func(w *raftsim.World) {
		if id := w.Leader(); id != 0 {
			look(w.Replica(id))
		}
	})
}

// finish records that f is over. It must be called once for each fault that Injector.observe returns.
func (f *fault) finish() {
	f.locked(func() {
		if f.hasHit {
			f.inProgress--
			f.quietFrom = max(f.quietFrom, time.Since(f.began)+reactionTime)
		} else {
			f.isArmed = false
		}
	})
	f.running.Done()
}

// start calls inject in a new goroutine, and then finishes f. The short sleep lets that goroutine run until it blocks,
// so that the fault is in place before the caller sends its request.
func (f *fault) start(inject func()) {
	go func() {
		defer f.finish()
		inject()
	}()
	time.Sleep(time.Microsecond)
}

// lastFor waits for d. It is for faults that test nothing unless they last that long; see lastDuring.
func (f *fault) lastFor(d time.Duration) { f.lastDuring(func() { f.sleep(d) }) }

// lastDuring calls wait. If the test ends the faults before wait returns, f stays counted in Trace.Unfinished.
func (f *fault) lastDuring(wait func()) {
	f.locked(func() { f.trace.Unfinished++ })
	wait()
	if f.active.Err() == nil {
		f.locked(func() { f.trace.Unfinished-- })
	}
}

// sendRequest sends the request of c with the fault f, which may be nil.
func (in *Injector) sendRequest(ctx context.Context, c *call, f *fault, send Sender) error {
	inFlight, cancel := context.WithCancel(in.active)
	defer cancel()
	stage := simserver.AnyCall
	if f != nil && c.awaitsPages(f.shot) {
		stage = simserver.Pages
	}
	matches := func(arrived simserver.Call) bool { return stage.Matches(arrived) && c.matches(arrived) }
	whenHeld := func(inject func(*simserver.HeldCall)) {
		if held := in.sim.Hold(inFlight, matches, 0, 0); held != nil {
			inject(held)
		}
	}

	if f == nil {
		in.locked(func() {
			// No new fault is aimed at c, but an earlier one may still drop the messages of its site; see keepLosing.
			if loser := c.client.losing[c.Site]; loser != nil {
				loss := loser.loss
				go whenHeld(func(held *simserver.HeldCall) { held.Release(loss) })
			}
		})
		return send(ctx)
	}

	if f.shot.FollowsResponse {
		return f.sendAndStrike(ctx, send)
	}
	switch f.shot.Kind {
	case faults.ProgramPause:
		return f.suspendAndSend(ctx, send)
	case faults.ClientPartition:
		return f.cutOffAndSend(ctx, send)
	case faults.LostRequest:
		f.start(func() { whenHeld(f.loseRequests) })
	case faults.LostResponse:
		f.start(func() { whenHeld(f.loseResponse) })
	case faults.LateWrite:
		f.start(func() { whenHeld(f.delayWrite) })
	case faults.ProgramCrash:
		f.start(func() { whenHeld(f.crash) })
	case faults.Compaction:
		f.start(func() { whenHeld(f.compactBeforeRead) })
	case faults.BrokenStream:
		f.start(func() { whenHeld(f.breakStream) })
	default:
		f.start(f.strikeCluster)
	}
	return send(ctx)
}

// sendAndStrike injects a shot with FollowsResponse. If the request fails, the site's next call gets the shot.
func (f *fault) sendAndStrike(ctx context.Context, send Sender) error {
	if err := send(ctx); err != nil || f.active.Err() != nil {
		f.finish()
		return err
	}

	if f.shot.Kind == faults.ProgramPause {
		f.suspendAfterResponse()
	} else {
		f.start(func() { f.expireLeases(0) })
	}
	return nil
}

// matches reports whether a call that has reached the cluster has the same client, operation and key as c.
func (c *call) matches(arrived simserver.Call) bool {
	op, _, key := describe(arrived.Content)
	isSameOp := op == c.Site.Op && branchesOf(arrived.Content) == c.Site.Branches
	return arrived.Client == c.client.name && isSameOp && key == c.key
}

// loseRequests loses all requests of the client at this site for a while, because a retry would hide a single loss.
func (f *fault) loseRequests(held *simserver.HeldCall) {
	length := f.beyondRetries()
	f.hit("for %v, %s's %v is lost on every attempt", length, held.Client, f.shot.Site)
	f.keepLosing(held, simserver.DropRequest, length)
}

// beyondRetries returns a time that outlasts a few retries, and the deadline of the call.
func (f *fault) beyondRetries() time.Duration {
	if f.call.timeout > maxTimeout {
		return retryTime
	}
	return max(retryTime, f.call.timeout.Round(time.Second)+time.Second)
}

// keepLosing drops the request or the response of the held call, as loss says. For the given length of time, the
// client's further calls at this site get the same loss.
func (f *fault) keepLosing(held *simserver.HeldCall, loss simserver.CallFault, length time.Duration) {
	f.locked(func() {
		f.call.client.losing[f.shot.Site] = f
		f.loss = loss
	})
	held.Release(loss)
	f.sleep(length)
	f.locked(func() { maps.DeleteFunc(f.call.client.losing, func(_ Site, loser *fault) bool { return loser == f }) })
}

// loseResponse drops the response to a write, and breaks the connection once the write has taken effect.
//
// The variant keeps the connection, so the call times out, and it drops the responses to retries too. That matters for
// a transaction whose compare has failed: the first attempt has changed nothing, but the retry may.
func (f *fault) loseResponse(held *simserver.HeldCall) {
	f.hit("%s gets no response to %v", held.Client, f.shot.Site)
	if f.shot.IsVariant {
		f.keepLosing(held, simserver.DropResponse, reactionTime)
		return
	}
	held.LoseResponse(f.active, commitTime+timerOffset)
}

// delayWrite holds a write in the network, and breaks the connection, so that the client gets an error. The write is
// applied later, after two further writes of that client have succeeded. The first is usually the retry. The late write
// then overwrites the second:
//
//	put k=1    held; the client gets an error
//	put k=1    the retry succeeds
//	put k=2    succeeds
//	put k=1    the held write arrives, and undoes k=2
//
// In the variant, the write is applied after the client's next successful request of any class. That request may be a
// read, from which the client concludes that the write has had no effect.
//
// If the client sends no such requests, the write is applied after a timeout.
func (f *fault) delayWrite(held *simserver.HeldCall) {
	f.hit("%v takes effect after %s has given up on it", f.shot.Site, held.Client)

	var writes atomic.Int64
	due, setDue := context.WithTimeout(f.active, retryTime+min(f.shot.Period, maxLateness)+commitTime)
	defer setDue()
	onResponse := func(class string) {
		if due.Err() != nil {
			return
		}
		isSecondWrite := class == write && writes.Add(1) == 2
		if isSecondWrite || f.shot.IsVariant {
			setDue()
			time.Sleep(commitTime) // so that the program's next request sees the late write
		}
	}
	f.locked(func() { f.call.client.onResponse = append(f.call.client.onResponse, onResponse) })

	held.ArriveLate(f.active, time.Millisecond+timerOffset, func() { f.lastDuring(func() { <-due.Done() }) })
}

// crash kills the process after it has sent a write. In the variant, the process stays down until its leases have
// expired.
func (f *fault) crash(held *simserver.HeldCall) {
	downtime := time.Second
	if f.shot.IsVariant {
		downtime = f.beyondLeases()
	}

	text := f.hit("the process of %s crashes after %v, and is down for %v", held.Client, f.shot.Site, downtime)
	f.sim.CrashAt(f.active, held, simserver.DropResponse, f.call.process, downtime, text)
	f.lastFor(downtime)
}

func (f *fault) compactBeforeRead(held *simserver.HeldCall) {
	when := "before"
	if held.Kind == simserver.Pages {
		when = "after the first message of"
	}
	f.hit("the store is compacted %s %s's %v", when, held.Client, f.shot.Site)
	held.CompactAndRelease()
}

func (f *fault) breakStream(held *simserver.HeldCall) {
	f.hit("%s gets only the first message of %v", held.Client, f.shot.Site)
	held.BreakStream()
}

// cutOffAndSend sends a request during an outage that the caller's leases survive. Unlike the loss of the site's
// requests, the outage also hits the retries and the clean-up that come from other lines.
func (f *fault) cutOffAndSend(ctx context.Context, send Sender) error {
	if f.call.HasLease {
		f.sleep(commitTime) // clientv3 gives up on a new session whose first renewal fails
	}

	length, hasLease := f.safeOutage()
	if !hasLease {
		length = f.beyondRetries()
	}
	f.start(func() {
		f.hit("%s is cut off for %v, starting with %v", f.call.client.name, length, f.shot.Site)
		f.partition([]*client{f.call.client}, func() { f.lastFor(length) })
	})

	f.awaitHealing(ctx, f.call.client)
	return send(ctx)
}

// partition separates clients from all members, and calls during. The command "heal" ends all partitions at once, so if
// faults overlap, only the last to finish heals, and the others wait for it.
func (f *fault) partition(clients []*client, during func()) {
	var healed chan struct{}
	var commands []simserver.Command
	f.locked(func() {
		if f.partitions == 0 {
			f.healed = make(chan struct{})
		}
		f.partitions++
		healed = f.healed
		for _, x := range clients {
			if !x.isCutOff {
				x.isCutOff = true
				commands = append(commands, simserver.PartitionClient(x.name))
			}
		}
	})
	f.sim.Inject(commands...)
	during()

	var isLast bool
	f.locked(func() {
		f.partitions--
		isLast = f.partitions == 0
		if isLast {
			for _, x := range f.clients {
				x.isCutOff = false
			}
		}
	})
	if isLast {
		f.sim.Inject(simserver.Heal)
		f.reconnect()
		close(healed)
	}
	<-healed
}

// strikeCluster injects the kinds of faults that don't act on the call itself. The call only determines when they
// begin.
func (f *fault) strikeCluster() {
	switch f.shot.Kind {
	case faults.LeaseOutage:
		f.expireLeases(time.Second) // by then, the program has acted on the response
	case faults.TokenExpiry:
		f.hit("all tokens expire before %s's %v", f.call.client.name, f.shot.Site)
		f.sim.Inject(simserver.ExpireTokens())
	case faults.LongOutage:
		f.stopAllMembers()
	default:
		panic("aim: no way to inject " + f.shot.Kind)
	}
}

func (f *fault) stopAllMembers() {
	const electionTime = 3 * time.Second
	f.hit("all members are down for %v, starting with %s's %v", outageTime, f.call.client.name, f.shot.Site)
	f.locked(func() { f.isDown = true })
	f.sim.Inject(simserver.Crash(f.sim.Members()...))
	f.lastFor(outageTime)
	f.sim.Inject(simserver.Restart)
	f.sleep(electionTime)
	f.locked(func() { f.isDown = false })
	f.reconnect()
}
