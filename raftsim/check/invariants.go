package check

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)
import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// InvariantResult is the result for one invariant, with the logical times at which it changed.
type InvariantResult struct {
	linearize.Property
	// CheckedSince is the first logical time after the first check. ViolatedAt is the last logical time before the
	// violation. Each is 0 if that has not happened.
	CheckedSince, ViolatedAt int64
}

// check counts one more check. It returns false if the property is already violated.
func (f *InvariantResult) check(stamp int64) bool {
	if f.Result == linearize.Broken {
		return false
	}
	if f.Checked == 0 {
		f.Result, f.Reason, f.CheckedSince = linearize.Holds, "", stamp+1
	}
	f.Checked++
	return true
}

func (f *InvariantResult) breaks(stamp int64, reason string, operations ...int) {
	f.Result, f.Reason, f.Operations, f.ViolatedAt = linearize.Broken, reason, operations, stamp
}

// invariants checks the properties of locks and leases, and the workloads' own invariants,
// while a run continues.
type invariants struct {
	locks, leases InvariantResult
	stated        []stated
	// owners contains the first client that held a lock with a given token.
	owners map[trace.Claim]int
	// alive contains, for each lease, the acknowledged keep-alive that extends it furthest.
	alive map[kv.LeaseID]keepAlive
	// granted contains the time of the newest grant of each ID. An ID can be granted again.
	granted map[kv.LeaseID]unit.Time
	// ended contains the expirations of each lease. numExpirations counts those processed so far.
	ended map[kv.LeaseID][]raftsim.LeaseEnd
	ends  int
}

// stated is an invariant that workloads declare, with one observer for each client that declares it.
type stated struct {
	InvariantResult
	observers []func(kv.Request, kv.Response) string
}

// keepAlive is an acknowledged keep-alive. The lease must not expire between from and until.
type keepAlive struct {
	op          int
	from, until unit.Time
}

func newInvariants(w *raftsim.World) *invariants {
	v := &invariants{owners: map[trace.Claim]int{}, alive: map[kv.LeaseID]keepAlive{}, ended: map[kv.LeaseID][]raftsim.LeaseEnd{}}
	v.granted = map[kv.LeaseID]unit.Time{}
	v.locks.Property = unchecked(LockOwnership)
	v.leases.Property = unchecked(LeaseIsKept)
	clients := w.Config().Clients
	for i := range clients {
		x, ok := clients[i].Workload.(raftsim.Checked)
		if !ok {
			continue
		}
		if invariant := x.Invariant(); invariant.Observe != nil {
			v.state(invariant)
		}
	}
	return v
}

func unchecked(name linearize.PropertyName) linearize.Property {
	return linearize.Property{Name: name, Reason: "there was nothing to check"}
}

func (v *invariants) state(x raftsim.Invariant) {
	i := slices.IndexFunc(v.stated, func(s stated) bool { return s.Name == x.Name })
	if i < 0 {
		i = len(v.stated)
		v.stated = append(v.stated, stated{InvariantResult: InvariantResult{Property: unchecked(x.Name)}})
	}
	v.stated[i].observers = append(v.stated[i].observers, x.Observe)
}

// findings returns the results for all invariants.
func (v *invariants) findings() []InvariantResult {
	list := []InvariantResult{v.locks, v.leases}
	for i := range v.stated {
		list = append(list, v.stated[i].InvariantResult)
	}
	return list
}

// observe passes a request that took effect to the workloads' invariants.
func (v *invariants) observe(stamp int64, number int, op *raftsim.Op, response kv.Response) {
	for i := range v.stated {
		s := &v.stated[i]
		if !s.check(stamp) {
			continue
		}
		for _, observe := range s.observers {
			if why := observe(op.Request, response); why != "" {
				s.breaks(stamp, fmt.Sprintf("operation %d of %s %s", number, op.Name, why), number)
				break
			}
		}
	}
}

// apply processes a record of the applied log.
func (v *invariants) apply(w *raftsim.World, stamp int64, a *linearize.Applied) {
	for ; v.ends < w.Recording().LeaseEnds.Len() && uint64(w.Recording().LeaseEnds.At(v.ends).Index) <= a.Index; v.ends++ {
		v.endLease(w, stamp, w.Recording().LeaseEnds.At(v.ends))
	}
	grant, grants := a.Request.(kv.LeaseGrantRequest)
	if a.Op < 0 || len(v.stated) == 0 && !grants {
		return
	}
	if op := w.Op(a.Op); uint64(op.Effect.Index) == a.Index && op.Effect.Response != nil {
		if grants {
			v.granted[grant.ID] = op.Effect.At
			delete(v.alive, grant.ID)
		}
		v.observe(stamp, a.Op, &op, op.Effect.Response)
	}
}

// end processes a finished operation. Operations in the log were already observed there.
func (v *invariants) end(w *raftsim.World, stamp int64, number int, op *raftsim.Op) {
	if op.Outcome != linearize.Answered || op.Effect.Applied {
		return
	}
	v.observe(stamp, number, op, op.Response)
	r, asked := op.Request.(kv.LeaseKeepAliveRequest)
	told, ok := op.Response.(kv.LeaseKeepAliveResponse)
	if !asked || !ok || told.TTL <= 0 {
		return
	}
	if v.granted[r.ID] > op.Called {
		return // it may have renewed this lease or an earlier one with the same ID
	}
	k := keepAlive{number, op.Called, op.Called + shortestTTL(w, told.TTL)}
	for _, end := range v.ended[r.ID] {
		v.compare(w, stamp, k, end)
	}
	if k.until > v.alive[r.ID].until {
		v.alive[r.ID] = k
	}
}

// hold processes a client's claim to a lock.
func (v *invariants) hold(w *raftsim.World, stamp int64, x *raftsim.Holding) {
	if !v.locks.check(stamp) {
		return
	}
	if first, ok := v.owners[x.Claim]; !ok {
		v.owners[x.Claim] = x.Client
	} else if first != x.Client {
		v.locks.breaks(stamp, fmt.Sprintf("%s and %s both hold lock %s with token %d", w.Config().Clients[first].Name, x.Name, x.Key, x.Token))
	}
}

// endLease processes the expiration of a lease.
func (v *invariants) endLease(w *raftsim.World, stamp int64, end raftsim.LeaseEnd) {
	if !hasTrueClocks(w) || !v.leases.check(stamp) {
		return
	}
	v.ended[end.Lease] = append(v.ended[end.Lease], end)
	v.compare(w, stamp, v.alive[end.Lease], end)
}

// compare reports a violation if a lease expired within the TTL of a keep-alive. A later expiration can belong to
// another lease with the same ID.
func (v *invariants) compare(w *raftsim.World, stamp int64, k keepAlive, end raftsim.LeaseEnd) {
	if v.leases.Result == linearize.Broken || end.At <= k.from || k.until <= end.At || !hasTrueClocks(w) {
		return
	}
	op := w.Op(k.op)
	ttl := unit.Time(op.Response.(kv.LeaseKeepAliveResponse).TTL) * unit.Second
	v.leases.breaks(stamp, fmt.Sprintf("lease %d ends by itself at %v, at index %d of the log, though %s was told after %v that it lives for %v more",
		end.Lease, end.At, end.Index, op.Name, op.Called, ttl), k.op)
}

// hasTrueClocks reports whether all clocks stay within the configured drift. Otherwise leases
// are not guaranteed.
func hasTrueClocks(w *raftsim.World) bool {
	return !slices.ContainsFunc(w.Config().Schedule, func(s action.Scheduled) bool {
		a := action.Innermost(s.Action)
		if each, ok := a.(action.Each); ok {
			a = each.Action
		}
		switch a.(type) {
		case action.ClockJump, action.ClockRate:
			return true
		}
		return false
	})
}

// shortestTTL returns how long a TTL lasts by the fastest possible clock.
func shortestTTL(w *raftsim.World, ttl kv.TTL) unit.Time {
	t := unit.Time(ttl) * unit.Second
	return t - t/1_000_000*unit.Time(w.Config().Clocks.Drift)
}

// Invariants checks LockOwnership, LeaseIsKept and the workloads' own invariants for the run so
// far.
func Invariants(w *raftsim.World) []linearize.Property {
	v := newInvariants(w)
	if len(v.stated) > 0 || w.Recording().Holdings.Len() > 0 || w.Recording().LeaseEnds.Len() > 0 {
		f := Incremental{invariants: v}
		f.Advance(w, w.Stamps())
	}
	var list []linearize.Property
	for _, x := range v.findings() {
		list = append(list, x.Property)
	}
	return list
}

// Properties of locks and leases, which every run must have.
const (
	// LockOwnership: no two clients hold a lock with the same token.
	LockOwnership linearize.PropertyName = "LockOwnership"
	// LeaseIsKept: no lease expires before its TTL has passed since the last acknowledged keep-alive.
	LeaseIsKept linearize.PropertyName = "LeaseIsKept"
)
