package check

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// InvariantResult is the result for one invariant, with the logical times at which it changed.
type InvariantResult struct {
	linearize.Property
	// CheckedSince is the first logical time after the first check. ViolatedAt is the last logical time before the
	// violation. Each is 0 if that has not happened.
	CheckedSince, ViolatedAt int64
}

// countCheck counts one more check. It returns false if the property is already violated.
func (f *InvariantResult) countCheck(logicalTime int64) bool {
	if f.Result == linearize.Violated {
		return false
	}
	if f.Checked == 0 {
		f.Result, f.Reason, f.CheckedSince = linearize.Holds, "", logicalTime+1
	}
	f.Checked++
	return true
}

func (f *InvariantResult) setViolated(logicalTime int64, reason string, operations ...int) {
	f.Result, f.Reason, f.Operations, f.ViolatedAt = linearize.Violated, reason, operations, logicalTime
}

// invariantChecker checks the properties of locks and leases, and the workloads' own invariants,
// while a run continues.
type invariantChecker struct {
	locks, leases InvariantResult
	declared      []workloadInvariant
	// owners contains the first client that held a lock with a given token.
	owners map[trace.Claim]int
	// keepAlives contains, for each lease, the acknowledged keep-alive that extends it furthest.
	keepAlives map[kv.LeaseID]keepAlive
	// grantedAt contains the time of the newest grant of each ID. An ID can be granted again.
	grantedAt map[kv.LeaseID]unit.Time
	// expirations contains the expirations of each lease. numExpirations counts those processed so far.
	expirations    map[kv.LeaseID][]record.LeaseExpiry
	numExpirations int
}

// workloadInvariant is an invariant that workloads declare, with one observer for each client that declares it.
type workloadInvariant struct {
	InvariantResult
	observers []func(kv.Request, kv.Response) string
}

// keepAlive is an acknowledged keep-alive. The lease must not expire between from and until.
type keepAlive struct {
	op          int
	from, until unit.Time
}

func newInvariantChecker(w *raftsim.World) *invariantChecker {
	v := &invariantChecker{
		owners:      map[trace.Claim]int{},
		keepAlives:  map[kv.LeaseID]keepAlive{},
		grantedAt:   map[kv.LeaseID]unit.Time{},
		expirations: map[kv.LeaseID][]record.LeaseExpiry{},
	}
	v.locks.Property = unchecked(LockOwnership)
	v.leases.Property = unchecked(LeaseIsKept)
	clients := w.Config().Clients
	for i := range clients {
		x, ok := clients[i].Workload.(raftsim.CheckedWorkload)
		if !ok {
			continue
		}
		if invariant := x.Invariant(); invariant.Observe != nil {
			v.declare(invariant)
		}
	}
	return v
}

func unchecked(name linearize.PropertyName) linearize.Property {
	return linearize.Property{Name: name, Reason: "there was nothing to check"}
}

func (v *invariantChecker) declare(x raftsim.Invariant) {
	i := slices.IndexFunc(v.declared, func(s workloadInvariant) bool { return s.Name == x.Name })
	if i < 0 {
		i = len(v.declared)
		result := InvariantResult{Property: unchecked(x.Name)}
		v.declared = append(v.declared, workloadInvariant{InvariantResult: result})
	}
	v.declared[i].observers = append(v.declared[i].observers, x.Observe)
}

// results returns the results for all invariants.
func (v *invariantChecker) results() []InvariantResult {
	list := []InvariantResult{v.locks, v.leases}
	for i := range v.declared {
		list = append(list, v.declared[i].InvariantResult)
	}
	return list
}

// observe passes a request that took effect to the workloads' invariants.
func (v *invariantChecker) observe(logicalTime int64, number int, op *record.Op, response kv.Response) {
	for i := range v.declared {
		s := &v.declared[i]
		if !s.countCheck(logicalTime) {
			continue
		}
		for _, observe := range s.observers {
			if why := observe(op.Request, response); why != "" {
				s.setViolated(logicalTime, fmt.Sprintf("operation %d of %s %s", number, op.Name, why), number)
				break
			}
		}
	}
}

// processApplied processes a record of the applied log.
func (v *invariantChecker) processApplied(w *raftsim.World, logicalTime int64, a *linearize.AppliedEntry) {
	expiries := w.Record().LeaseExpiries()
	for ; v.numExpirations < expiries.Len(); v.numExpirations++ {
		if uint64(expiries.At(v.numExpirations).Index) > a.Index {
			break
		}
		v.processExpiration(w, logicalTime, expiries.At(v.numExpirations))
	}
	grant, grants := a.Request.(kv.LeaseGrantRequest)
	if a.Op < 0 || len(v.declared) == 0 && !grants {
		return
	}
	if op := w.Op(a.Op); uint64(op.Effect.Index) == a.Index && op.Effect.Response != nil {
		if grants {
			v.grantedAt[grant.ID] = op.Effect.At
			delete(v.keepAlives, grant.ID)
		}
		v.observe(logicalTime, a.Op, &op, op.Effect.Response)
	}
}

// processReturn processes a finished operation. Operations in the log were already observed there.
func (v *invariantChecker) processReturn(w *raftsim.World, logicalTime int64, number int, op *record.Op) {
	if op.Outcome != linearize.Answered || op.Effect.Applied {
		return
	}
	v.observe(logicalTime, number, op, op.Response)
	r, isKeepAlive := op.Request.(kv.LeaseKeepAliveRequest)
	response, ok := op.Response.(kv.LeaseKeepAliveResponse)
	if !isKeepAlive || !ok || response.TTL <= 0 {
		return
	}
	if v.grantedAt[r.ID] > op.Called {
		return // it may have renewed this lease or an earlier one with the same ID
	}
	k := keepAlive{number, op.Called, op.Called + shortestTTL(w, response.TTL)}
	for _, end := range v.expirations[r.ID] {
		v.checkExpiration(w, logicalTime, k, end)
	}
	if k.until > v.keepAlives[r.ID].until {
		v.keepAlives[r.ID] = k
	}
}

// processLockHold processes a client's claim to a lock.
func (v *invariantChecker) processLockHold(w *raftsim.World, logicalTime int64, x *record.LockHold) {
	if !v.locks.countCheck(logicalTime) {
		return
	}
	if first, ok := v.owners[x.Claim]; !ok {
		v.owners[x.Claim] = x.Client
	} else if first != x.Client {
		v.locks.setViolated(logicalTime, fmt.Sprintf("%s and %s both hold lock %s with token %d",
			w.Config().Clients[first].Name, x.Name, x.Key, x.Token))
	}
}

// processExpiration processes the expiration of a lease.
func (v *invariantChecker) processExpiration(w *raftsim.World, logicalTime int64, end record.LeaseExpiry) {
	if !clocksWithinDrift(w) || !v.leases.countCheck(logicalTime) {
		return
	}
	v.expirations[end.Lease] = append(v.expirations[end.Lease], end)
	v.checkExpiration(w, logicalTime, v.keepAlives[end.Lease], end)
}

// checkExpiration reports a violation if a lease expired within the TTL of a keep-alive. A later expiration can
// belong to another lease with the same ID.
func (v *invariantChecker) checkExpiration(w *raftsim.World, logicalTime int64, k keepAlive, end record.LeaseExpiry) {
	if v.leases.Result == linearize.Violated || end.At <= k.from || k.until <= end.At || !clocksWithinDrift(w) {
		return
	}
	op := w.Op(k.op)
	ttl := unit.Time(op.Response.(kv.LeaseKeepAliveResponse).TTL) * unit.Second
	v.leases.setViolated(logicalTime, fmt.Sprintf(
		"lease %d expires at %v, at index %d of the log, although %s renewed it at %v for %v",
		end.Lease, end.At, end.Index, op.Name, op.Called, ttl), k.op)
}

// clocksWithinDrift reports whether all clocks stay within the configured drift. Otherwise leases
// are not guaranteed.
func clocksWithinDrift(w *raftsim.World) bool {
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
	v := newInvariantChecker(w)
	if len(v.declared) > 0 || w.Record().LockHolds().Len() > 0 || w.Record().LeaseExpiries().Len() > 0 {
		f := Incremental{invariants: v}
		f.Advance(w, w.Record().LogicalTime())
	}
	var list []linearize.Property
	for _, x := range v.results() {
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
