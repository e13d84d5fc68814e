package explore

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// choice is a move that is possible now.
type choice struct {
	// target is nil for a wait.
	target *message
	// outcome is nil if the target is simply served.
	outcome *outcome.Outcome
	rank    rank
}

// name says what kind of deviation c would be.
func (c choice) name() string {
	switch {
	case c.outcome != nil:
		return c.outcome.Name
	case c.target != nil && c.target.isLate:
		return "late arrival"
	}
	return "other order"
}

// rank orders the deviations of a schedule: those that are easier to understand come first.
type rank int

const (
	otherOrder rank = iota
	instantFault
	// detail is the rank of delays, of the variants of a fault, and of all moves in the middle of a wait.
	detail
	numRanks
)

// choices returns the possible moves by their rank, the default first.
func (r *Run) choices() []choice {
	var ready, others []choice
	for _, m := range r.pending {
		switch isReady := m.heldUntil <= r.now(); {
		case isReady && m.traits.Has(outcome.Touch):
			// A touch directly follows its goroutine's last request. Only a pause lets other messages in between.
			return r.appendOutcomes([]choice{{target: m}}, m, false)
		case isReady:
			ready = append(ready, choice{target: m})
		case m.releasableFrom <= r.now(): // a deviation can end the delay early
			others = append(others, choice{target: m, rank: instantFault})
		}
	}

	for _, c := range ready {
		others = r.appendOutcomes(others, c.target, len(ready) == 1)
	}
	for _, m := range r.delayed {
		others = append(others, choice{target: m, rank: instantFault})
	}
	for _, m := range r.otherTargets(len(ready) == 0) {
		others = r.appendOutcomes(others, m, false)
	}

	if len(ready) == 0 {
		ready = []choice{{}} // the default move is to wait
		for i := range others {
			if r.waited > 0 {
				others[i].rank = detail
			}
		}
	}
	slices.SortStableFunc(others, func(a, b choice) int { return cmp.Compare(a.rank, b.rank) })
	return append(ready, others...)
}

// appendOutcomes appends a move for each row of the table that can hit m. isAlone is set if no other message is ready.
func (r *Run) appendOutcomes(list []choice, m *message, isAlone bool) []choice {
	if m.client.isReliable || (r.faultsLeft == 0 && !r.mayDelay) {
		return list
	}

	traits := m.traits | outcome.Process.If(m.traits.Has(outcome.Message) && m.client.process.IsRunning())
	if response, ok := m.body.(watch.Response); ok && traits.Has(outcome.Events) {
		traits |= outcome.Behind.If(response.Events[0].KV.ModRevision < r.machine.Store().Revision())
	}

	for _, o := range r.outcomes {
		switch {
		case !traits.Has(o.Needs):
		case o.Class == outcome.Fault && r.faultsLeft > 0 && r.matters(o, m, isAlone):
			list = append(list, choice{m, o, instantFault})
		case o.Class == outcome.Delay && r.mayDelay && r.matters(o, m, isAlone):
			list = append(list, choice{m, o, detail})
		}
	}
	return list
}

// matters reports whether o would let a client observe something that the other moves don't.
func (r *Run) matters(o *outcome.Outcome, m *message, isAlone bool) bool {
	switch o {
	case outcome.LostRequest:
		return len(r.errorsFor(o, m)) > 0
	case outcome.StaleRead:
		return len(r.changes) > 0
	case outcome.BrokenStream:
		return r.hasSeveralPages(m)
	case outcome.CompactedStream: // see compactAll
		return r.hasSeveralPages(m) && !r.watchesNeighbour
	case outcome.HeldMessage: // if other messages are ready, serving them first has the same effect
		return isAlone && m.beforeDeadline(r.config.Bounds.Delay) > 0
	case outcome.SlowResponse:
		causesEvents := m.traits.Has(outcome.Write) && len(r.streams) > 0
		return !isAlone || causesEvents || m.beforeDeadline(r.config.Bounds.Delay) > 0
	}
	return true
}

// errorsFor returns the errors that a client can get if its request m has the given fate.
func (r *Run) errorsFor(fate *outcome.Outcome, m *message) (list []*outcome.Outcome) {
	isLost := fate == outcome.LostRequest
	// A late write arrives only by a further deviation. Without that deviation the write is lost, so LateWrite already
	// covers the ambiguous errors of a lost request.
	isCovered := isLost && outcome.LateWrite.Hits(m.traits, r.config.Bounds.Kinds)
	isRepeatedRead := m.traits&(outcome.Write|outcome.Unrepeated) == 0

	for _, o := range r.outcomes {
		isPossible := (o.Class == outcome.Ambiguous && !isCovered) || (o.Class == outcome.Refusal && isLost)
		isInvisible := o == outcome.BrokenConnection && isRepeatedRead
		if isPossible && !isInvisible && m.traits.Has(o.Needs) {
			list = append(list, o)
		}
	}
	return list
}

// leasedKey is the body of a target that stands for a key with a lease.
type leasedKey string

// otherTargets returns the targets of faults other than messages in flight. A lease can expire, and its keys can be
// deleted, at any step. A fault of a session, a process or a stream affects only its own client. So it is enough to
// inject that fault at the client's messages and, here, while all clients are idle.
func (r *Run) otherTargets(isIdle bool) (list []*message) {
	if r.faultsLeft == 0 {
		return nil
	}

	for _, id := range r.machine.Leases().List() {
		l := r.leases[id]
		traits := outcome.Lease | outcome.Session.If(isIdle && l.isSession)
		list = append(list, &message{client: l.owner, body: id, traits: traits})
		if r.config.Bounds.Kinds.Has(faults.KeyDeletion) {
			for key := range r.machine.Leases().Keys(id) {
				list = append(list, &message{client: l.owner, body: leasedKey(key), traits: outcome.LeasedKey})
			}
		}
	}
	if !isIdle {
		return list
	}

	if slices.ContainsFunc(r.machine.Leases().List(), r.isRunningOut) {
		list = append(list, &message{client: r.program, traits: outcome.Expiring})
	}
	for i, x := range r.clients {
		isSameProcess := func(other *client) bool { return other.process == x.process && !other.isReliable }
		if x.process.IsRunning() && !slices.ContainsFunc(r.clients[:i], isSameProcess) {
			list = append(list, &message{client: x, traits: outcome.Process})
		}
	}
	for _, s := range r.streams {
		if len(s.watchers) > 0 && s.next == nil {
			list = append(list, &message{client: s.client, stream: s, traits: s.traits | outcome.NeedsHistory})
		}
	}
	return list
}

// isRunningOut reports whether a lease has less than its full TTL left. For a session, which renews its lease
// regularly, the threshold is half of the TTL.
func (r *Run) isRunningOut(id kv.LeaseID) bool {
	deadline, _ := r.machine.Leases().Deadline(id)
	ttl := r.machine.Leases().TTL(id).Duration()
	if r.leases[id].isSession {
		ttl /= 2
	}
	return deadline-r.now() < ttl
}
