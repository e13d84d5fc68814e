package inject

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// callFault is a kind of fault that hits one call.
type callFault struct {
	kind faults.Kind
	// targets has the kinds of calls to wait for. One element is picked for each fault.
	targets []simserver.CallKind
	// generate returns the details of a fault as text, and a function that injects it and releases the call.
	generate func(*round, *generator) (string, func(*simserver.HeldCall))
}

// mostlyWrites leaves some faults for logins and for the reads with which a program starts.
var mostlyWrites = []simserver.CallKind{simserver.Write, simserver.Write, simserver.Read | simserver.Write}

var callFaults = []callFault{
	{faults.LostResponse, mostlyWrites, (*round).lostResponse},
	{faults.LostRequest, mostlyWrites, (*round).lostRequest},
	{faults.SlowResponse, mostlyWrites, (*round).slowResponse},
	{faults.LateWrite, []simserver.CallKind{simserver.Write}, (*round).lateWrite},
	{faults.WatchGap, []simserver.CallKind{simserver.Watch}, (*round).watchGap},
}

// injectCallFaults injects faults of one kind until the round is finished. Each waits for its call, however long.
func (r *round) injectCallFaults(stream int, k callFault) {
	// Seeds differ in their mix: a kind is frequent in some, and rare in others, where it can't mask the rest.
	rng := r.streamRNG(stream)
	maxPause := logUniform(rng, time.Second, 4*time.Minute)
	isArmedAtStart := rng.IntN(3) == 0

	for index := 0; ; index++ {
		number, rng := r.newRNG(stream, index)
		g := &generator{Rand: rng}
		pause := logUniform(rng, maxPause/4, maxPause)
		if (index > 0 || !isArmedAtStart) && !r.pause(pause) {
			return
		}

		// Not always the next call, or a program that sleeps between its rounds would always be hit at their beginning.
		skip := pick(g, []int{0, 0, 0, 0, 1, 1, 2, 3, 4})
		call := r.Hold(r.transient, pick(g, k.targets), skip, rng.Int())
		if call == nil {
			return
		}

		details, inject := k.generate(r, g)
		if r.admit(number, k.kind, call.Text+details, 0) {
			inject(call)
		} else {
			call.Release(nil)
		}
	}
}

// lostResponse lets the client wait for its timeout, or breaks its connection once the request has taken effect.
func (r *round) lostResponse(g *generator) (string, func(*simserver.HeldCall)) {
	disconnects, delay := g.IntN(3) == 0, logUniform(g.Rand, 30*time.Millisecond, 60*time.Millisecond)
	return formatDisconnect(disconnects), func(call *simserver.HeldCall) {
		call.Release(&action.RequestFault{Fault: action.Drop, Response: true})
		if disconnects && sleep(r.transient, delay) {
			call.Disconnect()
		}
	}
}

func (*round) lostRequest(*generator) (string, func(*simserver.HeldCall)) {
	return "", func(call *simserver.HeldCall) { call.Release(&action.RequestFault{Fault: action.Drop}) }
}

func (*round) slowResponse(g *generator) (string, func(*simserver.HeldCall)) {
	delay := g.length() / 2
	return formatDelay(delay), func(call *simserver.HeldCall) {
		call.Release(&action.RequestFault{Fault: action.Delay, Response: true, By: unit.Time(delay)})
	}
}

// lateWrite holds a write until its client has given up, whatever its deadline. The write then arrives together with
// one of the program's next calls, so that it can fall between any two, or after a random time without them.
func (r *round) lateWrite(g *generator) (string, func(*simserver.HeldCall)) {
	disconnects, delay := g.IntN(2) == 0, logUniform(g.Rand, time.Millisecond, 5*time.Millisecond)
	calls, limit := 1+g.IntN(1<<g.IntN(5)), logUniform(g.Rand, 100*time.Millisecond, 10*time.Second)
	return formatDisconnect(disconnects), func(call *simserver.HeldCall) {
		r.Narrate(call.Text + " is delayed in the network")
		if disconnects && sleep(r.transient, delay) {
			call.Disconnect()
		}

		select {
		case <-call.Ended:
			r.awaitCallCount(r.Traffic().Calls+calls, limit)
		case <-r.transient.Done():
		}
		r.Narrate(call.Text + " arrives late")
		call.Release(nil)
	}
}

// watchGap delays the creation of a watch. In half of the cases, the store is compacted in the meantime.
func (r *round) watchGap(g *generator) (string, func(*simserver.HeldCall)) {
	delay, commands := g.length(), ""
	if g.IntN(2) == 0 && !slices.Contains(r.config.Skip, faults.Compaction) {
		commands = "; pass-revisions; compact"
	}

	return formatDelay(delay) + commands, func(call *simserver.HeldCall) {
		r.Narrate(call.Text + " is delayed in the network")
		if sleep(r.transient, delay) {
			r.execAll(commands)
		}
		call.Release(nil)
	}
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
