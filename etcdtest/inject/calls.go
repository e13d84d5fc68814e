package inject

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// callFault is a kind of fault that hits one call.
type callFault struct {
	kind faults.Kind
	// targets says which calls to wait for. One element is picked for each fault.
	targets []target
	// maxCount limits a fault after which a program must start over, so that it can still finish.
	maxCount int
	// generate returns the details of a fault as text, and a function that injects the fault and releases the call. The
	// function is nil if the fault is impossible.
	generate func(*round, *generator, *simserver.HeldCall) (details string, inject func())
}

// target reports whether a fault can hit a call. It runs with the lock of the cluster.
type target func(*round, simserver.Call) bool

// holdTarget is Hold for the calls that match t. It holds no call while the round is quiet; see round.isQuiet.
func (r *round) holdTarget(ctx context.Context, t target, skip, priority int) *simserver.HeldCall {
	return r.Hold(ctx, func(c simserver.Call) bool { return !r.isQuiet.Load() && t(r, c) }, skip, priority)
}

func ofKind(kinds simserver.CallKind) target {
	return func(_ *round, c simserver.Call) bool { return kinds.Matches(c) }
}

func withTraits(traits outcome.Traits) target {
	return func(_ *round, c simserver.Call) bool {
		request, ok := c.Content.(kv.Request)
		return ok && simserver.AnyCall.Matches(c) && outcome.TraitsOf(request).Has(traits)
	}
}

var (
	writes = ofKind(simserver.Write)
	// mostlyWrites leaves some faults for logins and for the reads with which a program starts.
	mostlyWrites = []target{writes, writes, ofKind(simserver.Read | simserver.Write)}
)

const unlimited = math.MaxInt

var callFaults = []callFault{
	{faults.LostResponse, mostlyWrites, unlimited, (*round).lostResponse},
	{faults.LostRequest, mostlyWrites, unlimited, (*round).lostRequest},
	{faults.SlowResponse, mostlyWrites, unlimited, (*round).slowResponse},
	{faults.LateWrite, []target{writes}, unlimited, (*round).lateWrite},
	{faults.WatchGap, []target{ofKind(simserver.Watch)}, unlimited, (*round).watchGap},
	{faults.WatchLag, []target{ofKind(simserver.Events)}, unlimited, (*round).watchLag},
	{faults.Compaction, []target{withTraits(outcome.NeedsHistory)}, 3, (*round).compactBeforeRead},
	{faults.Compaction, []target{hasPrevKV}, 3, (*round).compactBeforeEvents},
	{faults.ProgramCrash, []target{fromProcess(simserver.Write), fromProcess(^simserver.Connect)}, 5, (*round).crash},
	{faults.KeyDeletion, []target{putsLeasedKey, ofKind(simserver.Routine)}, 5, (*round).deleteKey},
	{faults.Overload, []target{withTraits(outcome.Proposal)}, unlimited, (*round).overload},
	{faults.BrokenStream, []target{ofKind(simserver.Pages)}, unlimited, (*round).breakStream},
	{faults.Compaction, []target{ofKind(simserver.Pages)}, 3, (*round).compactBeforeRead},
}

// injectCallFaults injects faults of one kind until the round is finished. Each waits for its call, however long.
func (r *round) injectCallFaults(stream int, k callFault) {
	// Seeds differ in their mix: a kind is frequent in some, and rare in others, where it can't mask the rest.
	rng := r.streamRNG(stream)
	maxPause := logUniform(rng, time.Second, 4*time.Minute)
	isArmedAtStart := rng.IntN(3) == 0
	if !isArmedAtStart && k.kind == faults.ProgramCrash {
		isArmedAtStart = rng.IntN(2) == 0 // a second chance, because a process may end before the first pause does
	}

	for index := range k.maxCount {
		number, rng := r.newRNG(stream, index)
		g := &generator{Rand: rng}
		pause := logUniform(rng, maxPause/4, maxPause)
		skipsPause := index == 0 && isArmedAtStart
		if !skipsPause && !r.pause(pause) {
			return
		}

		// Sometimes let a few calls pass. A program that sleeps between bursts of calls would otherwise always be hit
		// at the first call of a burst.
		skip := g.pick([]int{0, 0, 0, 0, 1, 1, 2, 3, 4})
		target := g.pick(k.targets)
		call := r.holdTarget(r.transient, target, skip, rng.Int())
		if call == nil {
			return
		}

		details, inject := k.generate(r, g, call)
		if inject != nil && r.admit(number, k.kind, call.Text+details, 0) {
			inject()
		} else {
			call.Pass()
		}
	}
}

func delayResponse(d time.Duration) simserver.CallFault {
	return simserver.CallFault{Network: &action.RequestFault{Fault: action.Delay, Response: true, By: unit.Time(d)}}
}

// lostResponse lets the client wait for its timeout, or breaks its connection once the request has taken effect.
func (r *round) lostResponse(g *generator, call *simserver.HeldCall) (string, func()) {
	delay := g.disconnectTime(3, 30*time.Millisecond, 60*time.Millisecond)
	return formatDisconnect(delay > 0), func() { call.LoseResponse(r.transient, delay) }
}

// disconnectTime returns a time from low to high in one of n cases, and otherwise 0.
func (g *generator) disconnectTime(n int, low, high time.Duration) time.Duration {
	disconnects := g.IntN(n) == 0
	d := logUniform(g.Rand, low, high) // in any case, so that later draws don't depend on the choice
	if !disconnects {
		return 0
	}
	return d
}

func (*round) lostRequest(_ *generator, call *simserver.HeldCall) (string, func()) {
	return "", func() { call.Release(simserver.DropRequest) }
}

func (*round) slowResponse(g *generator, call *simserver.HeldCall) (string, func()) {
	delay := g.length() / 2
	return formatDelay(delay), func() { call.Release(delayResponse(delay)) }
}

// lateWrite holds a write until its client has given up, whatever its deadline. It releases the write once the program
// has made a random number of further calls, so that the write can land between any two of them. If those calls don't
// come, it releases the write after a random time.
func (r *round) lateWrite(g *generator, call *simserver.HeldCall) (string, func()) {
	delay := g.disconnectTime(2, time.Millisecond, 5*time.Millisecond)
	calls := 1 + g.IntN(1<<g.IntN(5))
	limit := logUniform(g.Rand, 100*time.Millisecond, 10*time.Second)
	return formatDisconnect(delay > 0), func() {
		call.ArriveLate(r.transient, delay, func() {
			select {
			case <-call.Ended:
				r.awaitCallCount(r.Traffic().Calls+calls, limit)
			case <-r.transient.Done():
			}
		})
	}
}

// watchGap delays the creation of a watch. In half of the cases, the store is compacted in the meantime.
func (r *round) watchGap(g *generator, call *simserver.HeldCall) (string, func()) {
	delay := g.length()
	details := formatDelay(delay)
	var meanwhile commands
	if g.IntN(2) == 0 && r.config.Kinds.Has(faults.Compaction) {
		meanwhile = commands{simserver.PassRevisions, simserver.Compact}
		details += "; " + meanwhile.String()
	}

	return details, func() {
		call.Delay(func() {
			if r.sleep(delay) {
				r.Inject(meanwhile...)
			}
		}, simserver.CallFault{})
	}
}

// watchLag holds back the events of a watch. They then arrive in several responses. If the fault also breaks the
// connection, they arrive in one response, after the watch has resumed.
func (r *round) watchLag(g *generator, call *simserver.HeldCall) (string, func()) {
	delay := g.length() / 2
	disconnects := g.IntN(4) == 0
	return formatDelay(delay) + formatDisconnect(disconnects), func() {
		r.RecordFault("the watch of "+call.Client+" lags", call.Client)
		if r.sleep(delay) && disconnects {
			call.Disconnect()
		} else {
			r.RecordFault(call.Client + " gets its backlog, with the newest revision in each header")
		}
		call.Release(simserver.CallFault{IsLagging: true})
	}
}

func (r *round) compactBeforeRead(_ *generator, call *simserver.HeldCall) (string, func()) {
	return ", after pass-revisions; compact", call.CompactAndRelease
}

func (*round) breakStream(_ *generator, call *simserver.HeldCall) (string, func()) {
	return "", call.BreakStream
}

func hasPrevKV(_ *round, c simserver.Call) bool {
	response, ok := c.Content.(watch.Response)
	return ok && response.Events[0].Prev != nil
}

func (r *round) compactBeforeEvents(_ *generator, call *simserver.HeldCall) (string, func()) {
	revision := call.Content.(watch.Response).Events[0].KV.ModRevision
	return ", without PrevKv", func() { call.Release(simserver.CallFault{Compacted: r.CompactTo(revision)}) }
}

func putsLeasedKey(_ *round, c simserver.Call) bool { return leasedKey(c.Content) != "" }

// leasedKey returns the first key that a request may put with a lease, or "".
func leasedKey(request any) (key string) {
	switch r := request.(type) {
	case kv.PutRequest:
		if r.Lease != 0 {
			return r.Key
		}
	case kv.TxnRequest:
		for _, op := range slices.Concat(r.Success, r.Failure) {
			key = cmp.Or(key, leasedKey(op))
		}
	}
	return key
}

// deleteKey deletes the leased key that the call puts, before the client gets the response. If the call puts no such
// key, it deletes a random key with a lease.
func (r *round) deleteKey(g *generator, call *simserver.HeldCall) (string, func()) {
	key := cmp.Or(leasedKey(call.Content), g.pick(r.LeasedKeys()))
	if key == "" {
		return "", nil
	}

	const commitTime = 50 * time.Millisecond
	text := "an operator deletes " + kv.Quote(key)
	return ", and then " + text, func() {
		call.Release(delayResponse(2 * commitTime))
		if r.sleep(commitTime) && slices.Contains(r.LeasedKeys(), key) && r.Operate(kv.Delete(key)) == nil {
			r.RecordFault(text)
		}
	}
}

func (*round) overload(g *generator, call *simserver.HeldCall) (string, func()) {
	refusal := outcome.TooManyRequests
	if g.IntN(2) == 0 && outcome.TraitsOf(call.Content.(kv.Request)).Has(outcome.NoSpace.Needs) {
		refusal = outcome.NoSpace
	}
	return ", " + refusal.Name, func() { call.Release(simserver.CallFault{Refusal: refusal.Err}) }
}

func formatDelay(d time.Duration) string {
	return fmt.Sprint(", delayed by ", d.Round(100*time.Millisecond))
}

func formatDisconnect(disconnects bool) string {
	if disconnects {
		return ", and the connection breaks"
	}
	return ""
}
