package check

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/deep"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// InvariantResult records whether an invariant holds, when checking began, and when it was violated.
type InvariantResult struct {
	linearize.Property
	// CheckedSince is a logical time just after the invariant was first checked. ViolatedAt is the logical time of the
	// first client event that could have revealed a violation. Each is 0 if that hasn't happened.
	CheckedSince, ViolatedAt int64
}

// countCheck records that the invariant is being checked at logicalTime. It returns false, and counts nothing, if the
// invariant is already violated.
func (f *InvariantResult) countCheck(logicalTime int64) bool {
	if f.Result == linearize.Violated {
		return false
	}
	if f.Checked == 0 {
		f.Result = linearize.Holds
		f.Reason = ""
		f.CheckedSince = logicalTime + 1
	}
	f.Checked++
	return true
}

// setViolated records that the invariant was violated at logicalTime by the operations with the given history indexes.
func (f *InvariantResult) setViolated(logicalTime int64, reason string, operations ...int) {
	f.Result = linearize.Violated
	f.Reason = reason
	f.Operations = operations
	f.ViolatedAt = logicalTime
}

// invariantChecker incrementally checks three things during a run: no two clients hold a lock with the same fencing
// token, no lease expires early, and each invariant that a workload declares (such as a constant bank total) holds.
type invariantChecker struct {
	locks, leases InvariantResult
	declared      []workloadInvariant
	// owners maps each lock key and fencing token to the index of the first client that held it.
	owners map[trace.Claim]int
	// knownLeases holds the leases that exist, or have a keep-alive in flight.
	knownLeases map[kv.LeaseID]*leaseState
	// clocksChange is set if scheduleSeen, the run's schedule at some time, includes a fault of a clock.
	clocksChange bool
	scheduleSeen []action.Scheduled
	// numExpirations counts the lease expirations checked so far.
	numExpirations int
}

// workloadInvariant is the checking state of one raftsim.Invariant: its result so far, and the Observe function of
// each client whose workload declares it.
type workloadInvariant struct {
	InvariantResult
	observers []func(kv.Request, kv.Response) string
}

// leaseState is what the check of LeaseIsKept remembers about a lease ID.
type leaseState struct {
	exists bool
	// grantedAt is the time of the latest grant, because an ID can be reused.
	grantedAt unit.Time
	// longest is the acknowledged keep-alive that extends the lease furthest.
	longest keepAlive
	// renewing counts the keep-alives in flight, and expirations lists the expirations that they may have missed.
	renewing    int
	expirations []record.LeaseExpiry
}

// lease returns the state of lease id. Call releaseLease afterwards.
func (v *invariantChecker) lease(id kv.LeaseID) *leaseState {
	if v.knownLeases[id] == nil {
		v.knownLeases[id] = &leaseState{}
	}
	return v.knownLeases[id]
}

// releaseLease forgets what no later check of lease id needs.
func (v *invariantChecker) releaseLease(id kv.LeaseID) {
	// A keep-alive in flight must still be checked against the expirations when it returns.
	if l := v.knownLeases[id]; l.renewing == 0 {
		l.expirations = nil
		if !l.exists {
			delete(v.knownLeases, id)
		}
	}
}

// keepAlive is an acknowledged lease keep-alive, with the period during which the lease must therefore not expire.
type keepAlive struct {
	op          int
	from, until unit.Time
}

// newInvariantChecker returns a checker for w's locks and leases, and for the invariants that w's workloads declare.
func newInvariantChecker(w *raftsim.World) *invariantChecker {
	v := &invariantChecker{owners: map[trace.Claim]int{}, knownLeases: map[kv.LeaseID]*leaseState{}}
	v.locks.Property = unchecked(LockOwnership)
	v.leases.Property = unchecked(LeaseIsKept)

	for _, client := range w.Config().Clients {
		x, ok := client.Workload.(raftsim.CheckedWorkload)
		if !ok {
			continue
		}
		if invariant := x.Invariant(); invariant.Observe != nil {
			v.declare(invariant)
		}
	}
	return v
}

// unchecked returns the initial result for the named property, which says that there was nothing to check.
func unchecked(name linearize.PropertyName) linearize.Property {
	return linearize.Property{Name: name, Reason: "there was nothing to check"}
}

// declare adds x, an invariant that a client's workload guarantees, to those being checked. Invariants with the same
// name share one result.
func (v *invariantChecker) declare(x raftsim.Invariant) {
	i := slices.IndexFunc(v.declared, func(s workloadInvariant) bool { return s.Name == x.Name })
	if i < 0 {
		i = len(v.declared)
		v.declared = append(v.declared, workloadInvariant{Property: unchecked(x.Name)})
	}
	v.declared[i].observers = append(v.declared[i].observers, x.Observe)
}

// results returns the current results for LockOwnership, LeaseIsKept and each workload invariant, in that order.
func (v *invariantChecker) results() []InvariantResult {
	list := []InvariantResult{v.locks, v.leases}
	for i := range v.declared {
		list = append(list, v.declared[i].InvariantResult)
	}
	return list
}

// observe passes op's request and its response to every invariant that a workload declares, and records any violation.
// opIndex is op's index in the history.
func (v *invariantChecker) observe(logicalTime int64, opIndex int, op *record.Op, response kv.Response) {
	for i := range v.declared {
		s := &v.declared[i]
		if !s.countCheck(logicalTime) {
			continue
		}
		for _, observe := range s.observers {
			if why := observe(deep.Copy(op.Request), deep.Copy(response)); why != "" {
				s.setViolated(logicalTime, fmt.Sprintf("operation %d of %s %s", opIndex, op.Name, why), opIndex)
				break
			}
		}
	}
}

// processApplied checks the newly applied log entry a against the workloads' invariants. It also checks that no lease
// has expired too early up to that entry.
func (v *invariantChecker) processApplied(w *raftsim.World, logicalTime int64, a *linearize.AppliedEntry) {
	expiries := w.Record().LeaseExpiries()
	for ; v.numExpirations < expiries.Len(); v.numExpirations++ {
		if uint64(expiries.At(v.numExpirations).Index) > a.Index {
			break
		}
		v.processExpiration(w, logicalTime, expiries.At(v.numExpirations))
	}

	if r, ok := a.Request.(kv.LeaseRevokeRequest); ok {
		v.lease(r.ID).exists = false
		v.releaseLease(r.ID)
	}

	grant, grants := a.Request.(kv.LeaseGrantRequest)
	// Op is negative for an entry that no client proposed.
	if a.Op < 0 || (len(v.declared) == 0 && !grants) {
		return
	}

	// A retried request can be in the log twice. Only the entry recorded as its effect counts.
	if op := w.Record().Op(a.Op); uint64(op.Effect.Index) == a.Index && op.Effect.Response != nil {
		if grants {
			l := v.lease(grant.ID)
			l.exists = true
			l.grantedAt = op.Effect.At
			l.longest = keepAlive{}
		}
		v.observe(logicalTime, a.Op, &op, op.Effect.Response)
	}
}

// processCall notes op if it is a keep-alive.
func (v *invariantChecker) processCall(op *record.Op) {
	if r, ok := op.Request.(kv.LeaseKeepAliveRequest); ok {
		v.lease(r.ID).renewing++
	}
}

// processReturn checks the invariants against op, a finished read or keep-alive at history index opIndex. It skips
// operations that went through the Raft log, because processApplied has checked those.
func (v *invariantChecker) processReturn(w *raftsim.World, logicalTime int64, opIndex int, op *record.Op) {
	if op.Outcome == linearize.Completed && !op.Effect.Applied {
		v.observe(logicalTime, opIndex, op, op.Response)
	}

	r, isKeepAlive := op.Request.(kv.LeaseKeepAliveRequest)
	if !isKeepAlive {
		return
	}

	l := v.lease(r.ID)
	l.renewing--
	defer v.releaseLease(r.ID)

	response, ok := op.Response.(kv.LeaseKeepAliveResponse)
	if !ok || response.TTL <= 0 {
		// The keep-alive failed or the lease was gone, so nothing is guaranteed.
		return
	}
	if l.grantedAt > op.Called {
		return // the keep-alive may have renewed an earlier lease with the same ID
	}

	k := keepAlive{opIndex, op.Called, op.Called + shortestTTL(w, response.TTL)}
	for _, end := range l.expirations {
		v.checkExpiration(w, logicalTime, k, end)
	}
	if k.until > l.longest.until {
		l.longest = k
	}
}

// processLockHold checks LockOwnership for lock acquisition x: no other client may have held the same key and token.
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

// processExpiration records a lease's expiry, and checks that it did not come too soon after a keep-alive
// (LeaseIsKept).
func (v *invariantChecker) processExpiration(w *raftsim.World, logicalTime int64, expiry record.LeaseExpiry) {
	// A clock that jumps or changes its rate may rightly expire a lease early.
	if v.hasClockFault(w) || !v.leases.countCheck(logicalTime) {
		return
	}

	l := v.lease(expiry.Lease)
	l.expirations = append(l.expirations, expiry)
	v.checkExpiration(w, logicalTime, l.longest, expiry)
	v.releaseLease(expiry.Lease)
}

// checkExpiration reports a violation of LeaseIsKept if expiry falls within the period that keep-alive k guaranteed.
func (v *invariantChecker) checkExpiration(
	w *raftsim.World, logicalTime int64, k keepAlive, expiry record.LeaseExpiry,
) {
	isEarly := k.from < expiry.At && expiry.At < k.until
	if !isEarly || v.leases.Result == linearize.Violated || v.hasClockFault(w) {
		return
	}

	op := w.Record().Op(k.op)
	ttl := unit.Time(op.Response.(kv.LeaseKeepAliveResponse).TTL) * unit.Second
	v.leases.setViolated(logicalTime, fmt.Sprintf(
		"lease %d expires at %v, at index %d of the log, although %s renewed it at %v for %v",
		expiry.Lease, expiry.At, expiry.Index, op.Name, op.Called, ttl), k.op)
}

// shortestTTL returns the virtual time after which ttl has elapsed on the fastest clock that w's configured drift
// allows.
func shortestTTL(w *raftsim.World, ttl kv.TTL) unit.Time {
	t := unit.Time(ttl) * unit.Second
	return t - t/1_000_000*unit.Time(w.Config().Clocks.Drift) // Drift is in parts per million
}

// Invariants checks w's run so far for locks held twice (LockOwnership), leases that expired early (LeaseIsKept),
// and each invariant that a workload declares. It returns one result per property.
func Invariants(w *raftsim.World) []InvariantResult {
	v := newInvariantChecker(w)
	if len(v.declared) > 0 || w.Record().LockHolds().Len() > 0 || w.Record().LeaseExpiries().Len() > 0 {
		// With a nil history, an Incremental checks only the invariants.
		f := Incremental{invariants: v}
		f.Advance(w, w.Record().LogicalTime())
	}
	return v.results()
}

// Properties of locks and leases, which every run must have.
const (
	// LockOwnership: no two clients hold a lock with the same token.
	LockOwnership linearize.PropertyName = property.LockOwnership
	// LeaseIsKept: no lease expires before its TTL has passed since the last acknowledged keep-alive.
	LeaseIsKept linearize.PropertyName = property.LeaseIsKept
)

// hasClockFault reports whether w's schedule has a clock jump or rate change, so that leases need not last for their
// TTL. It searches the schedule only when that has changed. Its length alone does not show that, because
// Driver.ForgetActions replaces it by a shorter one.
func (v *invariantChecker) hasClockFault(w *raftsim.World) bool {
	s := w.Config().Schedule
	if len(s) != len(v.scheduleSeen) || (len(s) > 0 && &s[0] != &v.scheduleSeen[0]) {
		v.clocksChange = slices.ContainsFunc(s, func(x action.Scheduled) bool { return action.ChangesClock(x.Action) })
		v.scheduleSeen = s
	}
	return v.clocksChange
}
