package inject

import (
	"context"
	"math"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
)

// secondKinds are the outages that make a call fail whichever member it goes to.
var secondKinds = []weightedKind{
	{faults.QuorumLoss, 3, (*generator).quorumLoss},
	{faults.ClientPartition, 1, func(g *generator) outage { return g.lasting("partition client all", "heal") }},
}

// recoveryTargets has the calls with which programs recover, for the outages after which they must. Other clients may
// be busy meanwhile, so the next few calls are often none of these.
var recoveryTargets = map[faults.Kind][]target{
	faults.LeaseOutage: {grantsLease, putsLeasedKey, putsLeasedKey},
	faults.Compaction:  {ofKind(simserver.Read), ofKind(simserver.Watch)},
}

func grantsLease(_ *round, c simserver.Call) bool {
	_, ok := c.Content.(kv.LeaseGrantRequest)
	return ok
}

// maxPatience is how long a second outage waits for its call.
const maxPatience = 20 * time.Second

// strikeAgain may begin a second outage at one of the first calls after an outage has ended. A recovery takes only
// milliseconds, so an outage after a pause would rarely hit it. It reports whether it has tried.
func (r *round) strikeAgain(index int, first outage) bool {
	// Once faults are sparse, a program gets time to recover. But an outage for a long lease always ends that late.
	isAfterLease := first.Kind == faults.LeaseOutage
	if r.isSparse() && !isAfterLease {
		return false
	}

	number, rng := r.newRNG(recoveryStream, index)
	g := r.newGenerator(rng)
	target, skip := pick(g, recoveryTargets[first.Kind]), 0
	f := g.choose(secondKinds, r.config.Kinds)
	if f.Begin == "" || (target == nil && g.IntN(4) > 0) {
		return false
	}

	if target == nil || g.IntN(4) == 0 {
		target, skip = ofKind(simserver.AnyCall&^simserver.Connect), g.IntN(5)
	}
	f.Length = logUniform(rng, maxLength/4, maxLength) // mostly longer than a few retries

	// The longer the first outage, the longer a client backs off before it connects again.
	patience := min(3*time.Second+first.Length/2, maxPatience)
	end := time.Now().Add(patience + f.Length)
	if isAfterLease {
		r.outlast(time.Until(end))
	}

	ctx, cancel := context.WithTimeout(r.transient, patience)
	defer cancel()

	if call := r.Hold(ctx, func(c simserver.Call) bool { return target(r, c) }, skip, math.MaxInt); call != nil {
		f.Trigger = call.Text
		r.injectOutage(number, f, func() { call.Release(simserver.CallFault{}) })
	}
	sleep(r.transient, time.Until(end)) // so that later outages don't depend on the call
	return true
}
