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
	// Prefer a crash of all members. After the other outages, one of the program's attempts often takes effect late,
	// which hides that the program has given up.
	{faults.QuorumLoss, 4, func(g *generator) outage { return g.crash(g.members...) }},
	{faults.QuorumLoss, 1, (*generator).quorumLoss},
	{faults.ClientPartition, 1, func(g *generator) outage { return g.cutOff(simserver.AllClients) }},
}

// recoveryTargets has, for each kind of outage that forces a program to recover, the calls with which it does so. For
// example, a program that has lost its lease grants a new one. Simply hitting one of the next calls would often miss
// the recovery, because other clients may be busy meanwhile.
var recoveryTargets = map[faults.Kind][]target{
	faults.LeaseOutage: {grantsLease, putsLeasedKey, putsLeasedKey},
	faults.Compaction:  {ofKind(simserver.Read), ofKind(simserver.Watch)},
}

func grantsLease(_ *round, c simserver.Call) bool {
	_, ok := c.Content.(kv.LeaseGrantRequest)
	return ok
}

// maxCallWait limits how long a second outage waits for its call. maxDelay limits how long that call is then held
// before the outage begins.
const maxCallWait, maxDelay = 20 * time.Second, 900 * time.Millisecond

// strikeAgain may begin a second outage at one of the first calls after an outage has ended. A recovery takes only
// milliseconds, so an outage after a pause would rarely hit it.
func (r *round) strikeAgain(index int, first outage) {
	number, rng := r.newRNG(recoveryStream, index)
	g := r.newGenerator(rng)
	target := g.pick(recoveryTargets[first.Kind])
	skip := 0
	f := g.choose(secondKinds, r.config.Kinds)
	if f.Begin == nil || (target == nil && g.IntN(4) > 0) {
		return
	}

	if target == nil || g.IntN(4) == 0 {
		target = ofKind(simserver.AnyCall &^ simserver.Connect)
		skip = g.IntN(5)
	}
	if g.IntN(3) > 0 {
		f.Length = logUniform(rng, maxLength/2, maxLength) // longer than a few retries
	}
	// Usually delay the outage beyond the first renewal of a new lease, which clientv3 sends within 500 ms. If that
	// renewal failed too, the program would simply start over.
	if g.IntN(3) > 0 {
		f.Delay = logUniform(rng, 600*time.Millisecond, maxDelay)
	}

	// The longer the first outage, the longer a client backs off before it connects again.
	patience := min(3*time.Second+first.Length/2, maxCallWait)
	end := time.Now().Add(patience + f.Delay + f.Length)
	if first.Kind == faults.LeaseOutage {
		r.outlast(time.Until(end))
	}

	ctx, cancel := context.WithTimeout(r.transient, patience)
	defer cancel()

	if call := r.holdTarget(ctx, target, skip, math.MaxInt); call != nil {
		f.Trigger = call.Text
		r.injectOutage(number, f, call.Pass)
	}
	r.sleep(time.Until(end)) // so that later outages don't depend on the call
}
