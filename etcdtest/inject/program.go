package inject

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Process is an incarnation of the program under test.
type Process interface {
	// IsRunning reports whether it can crash. It must not block.
	IsRunning() bool
	// Crash kills it, and starts the next incarnation after the downtime, or earlier when ctx ends.
	Crash(ctx context.Context, downtime time.Duration)
}

// SetProcess lets p crash at the calls of a client.
func (s *Session) SetProcess(client string, p Process) { s.Locked(func() { s.processes[client] = p }) }

func fromProcess(kinds simserver.CallKind) target {
	return func(r *round, c simserver.Call) bool {
		p := r.processes[c.Client]
		return p != nil && p.IsRunning() && kinds.Matches(c)
	}
}

// crash kills the process that makes a call, either before or after the request is sent. Half of the downtimes outlast
// all leases.
func (r *round) crash(g *generator, call *simserver.HeldCall) (string, func()) {
	when := "before"
	fault := simserver.DropRequest
	if g.IntN(2) == 0 && call.Kind == simserver.Write {
		when = "after"
		fault = simserver.DropResponse
	}

	downtime := logUniform(g.Rand, 100*time.Millisecond, time.Second)
	if g.IntN(2) == 0 {
		downtime = r.newGenerator(g.Rand).beyondLeases()
	}
	r.outlast(downtime)

	text := fmt.Sprintf("crashes %s that, and is down for %v", when, downtime.Round(100*time.Millisecond))
	return "; its process " + text, func() {
		var p Process
		r.Locked(func() { p = r.processes[call.Client] })
		r.CrashAt(r.transient, call, fault, p, downtime, call.Text+"; its process "+text)
	}
}

// CrashAt releases a call with a loss, and crashes p, which has made it. text describes that for the report.
func (s *Session) CrashAt(
	ctx context.Context, call *simserver.HeldCall, loss simserver.CallFault, p Process, down time.Duration, text string,
) {
	s.Caption(text, call.Client)
	call.Release(loss)
	p.Crash(ctx, down)
}

// beyondLeases returns a time within which all present leases expire, except for very long ones.
func (g *generator) beyondLeases() time.Duration {
	var ttl time.Duration
	for _, l := range g.Leases {
		if l.TTL <= maxTTL {
			ttl = max(ttl, l.TTL)
		}
	}
	return ttl + logUniform(g.Rand, leaseMargin/4, leaseMargin)
}

// suspendWriter may hold one write until its client's lease has expired, as if the program had been suspended while
// sending it. If the writer was a leader, it has a successor by then. A program may keep its lease on another
// connection, so if the writer has no lease, the fault pauses the holder of a random one.
func (r *round) suspendWriter() {
	number, rng := r.newRNG(writerStream, 0)
	if rng.IntN(3) > 0 || !r.config.Kinds.Has(faults.ProgramPause) || r.AwaitActivity(r.transient) != nil {
		return
	}

	// Wait only for the first lease, so that the fault comes while the program still has a leader and a standby.
	for n := 1; len(r.Activity().Leases) == 0; n++ {
		if !r.sleep(time.Duration(n) * 5 * time.Millisecond) {
			return
		}
	}
	call := r.Hold(r.transient, isWriteWithoutLease, rng.IntN(3), lowestPriority)
	if call == nil {
		return
	}
	release := sync.OnceFunc(call.Pass)
	defer release()

	g := r.newGenerator(rng)
	holder := g.pick(g.Leases).Client
	length := g.beyondLeases() + leaseMargin
	if slices.ContainsFunc(g.Leases, func(l simserver.Lease) bool { return l.Client == call.Client }) {
		holder = call.Client
	}
	if holder == "" {
		return
	}

	text := fmt.Sprintf("%s is held for at least %v, while %s is suspended",
		call.Text, length.Round(time.Second), holder)
	r.outlast(length)
	r.quietly(func() {
		if r.admit(number, faults.ProgramPause, text, length) {
			r.Caption(text, call.Client, holder)
			r.Inject(pauseClient(holder, length))
		} else {
			release() // the omitted fault still takes its time, so that it postpones the others about as long
		}
		r.sleep(length)
		r.awaitNextWrite()
		release()
	})
}

func pauseClient(client string, d time.Duration) simserver.Command {
	return simserver.Act(action.PauseClient{Client: client, For: unit.Time(d.Truncate(time.Millisecond))})
}

// lowestPriority leaves a call to any other fault that waits for it.
const lowestPriority = -1

// awaitNextWrite gives a successor more time to write. The successor may be slow, or share the connection that was
// paused.
func (r *round) awaitNextWrite() {
	const patience, commitTime = 30 * time.Second, 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(r.transient, patience)
	defer cancel()
	if call := r.Hold(ctx, isWriteWithoutLease, 0, lowestPriority); call != nil {
		call.Pass()
		r.sleep(commitTime)
	}
}

// isWriteWithoutLease reports whether a write can still take effect when its client's leases have expired.
func isWriteWithoutLease(c simserver.Call) bool {
	switch c.Content.(type) {
	case kv.PutRequest, kv.DeleteRangeRequest, kv.TxnRequest:
		return c.Kind == simserver.Write && leasedKey(c.Content) == ""
	}
	return false
}

// maxPauses limits the faults of BeforeTouch in a round.
const maxPauses = 3

// BeforeTouch may suspend the calling goroutine, which is about to do what text describes. The session can't know which
// client that goroutine uses, so the fault also pauses the holder of a random lease.
func (s *Session) BeforeTouch(text string) {
	if !s.IsInjecting() || !s.config.Kinds.Has(faults.ProgramPause) {
		return
	}

	r := s.round.Load()
	if r.isQuiet.Load() {
		return
	}
	number, rng, isChosen := r.nextTouch()
	if !isChosen {
		return
	}

	g := r.newGenerator(rng)
	length := g.beyondLeases()
	text = fmt.Sprintf("a goroutine is suspended for %v before it %s", length.Round(100*time.Millisecond), text)
	var pause commands
	details := text
	holder := g.pick(g.Leases).Client
	if holder != "" {
		pause = commands{pauseClient(holder, length)}
		details += "; " + pause.String()
	}

	r.outlast(length)
	if r.admit(number, faults.ProgramPause, details, length) {
		r.Caption(text, holder)
		r.Inject(pause...)
		r.sleep(length)
	}
}

// nextTouch counts a call of BeforeTouch, and decides whether it gets a fault. The rate differs between seeds.
func (r *round) nextTouch() (number int, rng *rand.Rand, isChosen bool) {
	r.Locked(func() {
		number, rng = r.newRNG(pauseStream, r.touches)
		r.touches++

		meanInterval := 2 << r.streamRNG(pauseStream).IntN(8) // 2 to 256 touches, the same throughout a round
		isChosen = r.pauses < maxPauses && rng.IntN(meanInterval) == 0
		if isChosen {
			r.pauses++
		}
	})
	return number, rng, isChosen
}
