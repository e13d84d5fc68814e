package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// adversary observes a run and injects faults at critical moments: when a vote is granted but
// not yet on disk, or when a leader has sent an entry to only half of the others. It adds its
// faults to the run's schedule, so that the same run can be repeated without it.
type adversary struct {
	rng Source
	w   *raftsim.World
	// core is the Raft implementation under test, or nil for package raft.
	core *Core
	// faultsEnd is the simulated time at which fault injection stops, so that the cluster can recover.
	faultsEnd unit.Time
	sequences []sequence
	// waiters counts, for each trace.Kind, the scripted faults that are waiting for an event of that kind. Events
	// with a count of zero are skipped cheaply.
	waiters [256]int
	// terms holds the highest term that was observed at each member.
	terms [action.MaxIDs + 1]raft.Term
	// lastExpiryCheck is the time of the last scan for fault sequences that have waited too long for their next
	// event.
	lastExpiryCheck unit.Time
	// newest is the member that was added last.
	newest raft.ID
	// initialMembers is the number of initial members, which is also their highest ID.
	initialMembers raft.ID
	// writeCount is the number of client puts injected so far. It gives each put a unique value.
	writeCount int
	// canRemove is set if members may be removed from the cluster. That requires leader stickiness, without which a
	// removed member could disrupt the cluster with elections.
	canRemove bool
}

// maxFaults bounds the number of actions in one run's schedule.
const maxFaults = 150

// expiryCheckInterval is how often, in simulated time, the adversary restarts fault sequences that have timed out.
const expiryCheckInterval = 20 * ms

// Adversary returns an observer that injects faults at critical moments of one run, such as just after a vote. It
// chooses fault patterns (attacks) that p allows and that the Raft implementation core tolerates. With probability 1/6
// it returns nil instead.
//
// If newCase is not nil, it must be a result of Case. Adversary may then remove the faults of newCase and change its
// cluster to suit the attack. The observer keeps using rng during the run.
func Adversary(p *Profile, core *Core, rng Source, newCase *fuzz.Case) fuzz.Observer {
	if rng("adversary", 6) == 0 {
		return nil
	}

	var setup *fuzz.Case
	if newCase != nil && rng("alone", 4) > 0 {
		setup = newCase
		// Keep only the last action, the Settle that ends the faults.
		setup.Config.Schedule = setup.Config.Schedule[len(setup.Config.Schedule)-1:]
	}
	return &adversary{rng: rng, core: core, sequences: attackSequences(p, rng, setup)}
}

// Attach implements fuzz.Observer. It reads the members and the end of the fault phase from the configuration of w.
func (a *adversary) Attach(w *raftsim.World) {
	c := w.Config()
	a.w = w
	a.initialMembers = raft.ID(c.Members)
	a.newest = raft.ID(newestMember(&c))
	a.canRemove = c.Options.Stickiness
	for _, s := range c.Schedule {
		if _, ok := s.Action.(action.Settle); ok {
			a.faultsEnd = s.At
		}
	}

	for i := range a.sequences {
		a.addWaiters(&a.sequences[i], 1)
	}
}

// addWaiters adds delta to a.waiters[kind] for each event kind that the fault sequence s is waiting for. a.waiters
// counts the waiting steps of all sequences.
func (a *adversary) addWaiters(s *sequence, delta int) {
	if s.next == len(s.steps) {
		return
	}
	step := &s.steps[s.next]
	a.waiters[step.when.kind] += delta
	if step.whileWaiting != nil {
		a.waiters[step.whileWaiting.when.kind] += delta
	}
}

// Observe implements fuzz.Observer. It advances the fault sequences that are waiting for an event like e.
func (a *adversary) Observe(e *trace.Event) {
	if e.Time > a.lastExpiryCheck+expiryCheckInterval {
		a.lastExpiryCheck = e.Time
		a.restartExpired()
	}
	if a.waiters[e.Kind] > 0 && e.Time < a.faultsEnd {
		for i := range a.sequences {
			a.advance(&a.sequences[i], e)
		}
	}

	// Update the term last, so that the trigger learnsTerm still sees the old one.
	if e.Kind == trace.RoleChanged {
		a.terms[e.Member] = max(a.terms[e.Member], e.Term)
	}
}

// restartExpired resets each fault sequence to its first step if it has waited longer than its timeout for an event.
func (a *adversary) restartExpired() {
	for i := range a.sequences {
		s := &a.sequences[i]
		isUnfinished := s.next > 0 && s.next < len(s.steps)
		if isUnfinished && s.timeout > 0 && a.lastExpiryCheck > s.lastStepAt+s.timeout {
			a.addWaiters(s, -1)
			s.next = 0
			s.skipped = 0
			s.bindings.held = nil
			a.addWaiters(s, 1)
		}
	}
}

// advance checks whether the next step of the fault sequence s is waiting for event e. If so, it injects that step's
// faults and moves on to the following step.
func (a *adversary) advance(s *sequence, e *trace.Event) {
	if s.next == len(s.steps) {
		return
	}

	step := &s.steps[s.next]
	if x := step.whileWaiting; x != nil && a.matches(x, s, e) {
		s.bindings.message = e.N
		a.inject(x, s, e)
	}

	if e.Time < s.lastStepAt+step.wait || !a.matches(step, s, e) {
		return
	}
	if s.skipped < step.skip {
		s.skipped++
		return
	}

	a.addWaiters(s, -1)
	member, peer := a.parties(e)
	s.bindings.bind(member, peer, s.next == 0)
	s.bindings.message = e.N
	s.bindings.client = e.Client
	s.bindings.term = e.Term
	a.inject(step, s, e)

	s.skipped = 0
	s.lastStepAt = e.Time
	s.next++
	if s.next == len(s.steps) && s.repeats > 0 {
		s.repeats--
		s.next = 0
	}
	a.addWaiters(s, 1)
}

// matches reports whether e satisfies the conditions of step, which belongs to s.
func (a *adversary) matches(step *step, s *sequence, e *trace.Event) bool {
	if step.when.kind != e.Kind || (step.sameTerm && e.Term != s.bindings.term) {
		return false
	}
	member, peer := a.parties(e)
	return step.when.match(a, e) && step.member.matches(&s.bindings, member, peer)
}

// inject schedules the faults of step at a random delay after e, the event that fired the step.
func (a *adversary) inject(step *step, s *sequence, e *trace.Event) {
	// The earliest time for a new action is one nanosecond after the event.
	at := e.Time + 1 + a.randomDuration(step.maxDelay)
	if step.do != nil {
		step.do(injector{a, &s.bindings, at})
	}
}

// randomDuration returns a random duration of up to limit, biased towards short ones.
func (a *adversary) randomDuration(limit unit.Time) unit.Time {
	if limit < unit.Microsecond {
		return 0
	}
	limit >>= a.rng("magnitude", 6) // down to 1/32
	return unit.Time(a.rng("span", int(limit/unit.Microsecond)+1)) * unit.Microsecond
}

// membersExcept returns all members except those given.
func (a *adversary) membersExcept(excluded ...raft.ID) []raft.ID {
	return slices.DeleteFunc(a.w.MemberIDs(), func(id raft.ID) bool { return slices.Contains(excluded, id) })
}

// pickMember returns a random element of list, or 0 if it is empty.
func (a *adversary) pickMember(list []raft.ID) raft.ID {
	if len(list) == 0 {
		return 0
	}
	return a.rng.Pick("who", list...)
}

// shuffled shuffles a list in place and returns it.
func (a *adversary) shuffled(list []raft.ID) []raft.ID {
	for i := len(list) - 1; i > 0; i-- {
		k := a.rng("shuffled", i+1)
		list[i], list[k] = list[k], list[i]
	}
	return list
}
