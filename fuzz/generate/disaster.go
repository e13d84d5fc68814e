package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// HasDisasters reports whether Disaster suits p, because p includes the loss of whole disks.
func (p *Profile) HasDisasters() bool { return slices.Contains(p.features, wipes) }

// Disaster returns a random test case in which, among ordinary faults, an operator creates a new cluster or a store is
// corrupted. These actions excuse some violations, so that other cases must not contain them.
func Disaster(p *Profile, rng Source) fuzz.Case {
	if rng.OneInThree("corruption") {
		return corruption(p, rng)
	}
	c := Case(p, rng)
	addRecoveries(&c.Config, rng)
	return c
}

// addRecoveries makes an operator create one or two new clusters during the faults of c, whose schedule must end with
// an action.Settle.
func addRecoveries(c *raftsim.Config, rng Source) {
	s := extendSchedule(c, rng)
	faultsEnd := lastAction(c).At
	for range 1 + rng("recoveries", 2) {
		s.at = s.randomTime(faultsEnd)
		s.recoverCluster(faultsEnd - 1)
	}
	s.finish()
}

// extendSchedule returns a builder that adds actions to c.
func extendSchedule(c *raftsim.Config, rng Source) *scheduleBuilder {
	return &scheduleBuilder{rng: rng, config: c, newestID: int(newestMember(c)), actions: c.Schedule}
}

// newestMember returns the highest member ID of c, including the members that its schedule adds.
func newestMember(c *raftsim.Config) action.Target {
	return slices.Max(append(action.NewMembers(c.Schedule), action.Target(c.Members)))
}

// randomTime returns a time in the last three quarters of the faults, when the store is likely to have data.
func (s *scheduleBuilder) randomTime(faultsEnd unit.Time) unit.Time {
	end := int(faultsEnd / ms)
	return millis(s.rng, "at", end/4, end-1)
}

// add appends a to the schedule, at the current time.
func (s *scheduleBuilder) add(a action.Action) {
	s.actions = append(s.actions, action.Scheduled{At: s.at, Action: a})
}

// finish makes the actions the schedule of the configuration.
func (s *scheduleBuilder) finish() { s.config.Schedule = action.Sorted(s.actions) }

// recoverCluster schedules the creation of a new cluster, from a member's disk or from a backup. Often the data is the
// leader's newest, and the old cluster is stopped: then nothing is lost, and nothing is excused. No action is later
// than end.
func (s *scheduleBuilder) recoverCluster(end unit.Time) {
	source := action.Leader
	if s.rng.OneInThree("any source") {
		source = s.randomTarget()
	}

	if s.rng.CoinFlip("force") {
		s.add(action.ForceNewCluster{Member: source})
	} else {
		s.add(action.SaveSnapshot{Name: "backup", Member: source})
		restore := action.RestoreSnapshot{Name: "backup", Members: s.randomMembers()}
		if s.rng.OneInThree("old backup") {
			s.at = min(s.at+millis(s.rng, "age", 1, 300), end)
		}
		if s.rng("bump", 6) == 5 {
			restore.Bump = vary[kv.Revision](s.rng, "bump", 1000, 1, action.MaxBump)
		}
		if s.rng("stop old", 4) > 0 {
			// onEach repeats the action for all members. Member 1 is only the first of them.
			s.add(onEach(initialMembers(s.config), action.Kill{Member: 1}))
		}
		s.add(restore)
	}

	if s.rng.CoinFlip("grow") && s.newestID+2 < action.MaxIDs {
		s.at = min(s.at+millis(s.rng, "later", 1, 200), end)
		s.add(action.Reconfigure{Add: s.newMemberIDs(1 + s.rng("new members", 2))})
	}
}

// corruption returns a case that corrupts values in the store of one member, which the members must notice. It has no
// other fault beyond the model, because that would excuse them.
func corruption(p *Profile, rng Source) fuzz.Case {
	within := *p
	within.features = lists.Without(p.features, func(f feature) bool {
		return slices.Contains([]feature{lostSyncs, diskDamage, wipes, clockFaults, paperRules}, f)
	})
	c := Case(&within, rng)
	c.Config.BeyondModel = true
	// A comparison is abandoned when the next one is due, so the interval must leave time for the leader's response.
	// That takes two round trips, each of which fits into an election timeout.
	c.Config.CorruptCheckTime = max(millis(rng, "corrupt check", 300, 1000), 2*c.Config.Timing.Election.Min)

	// Only a run shows which keys exist, and when.
	s := extendSchedule(&c.Config, rng)
	faultsEnd := lastAction(&c.Config).At
	from := s.randomTime(faultsEnd)

	c.Replay(func(w *raftsim.World) {
		for range fuzz.MaxSteps { // time may stand still
			next, ok := w.NextStepTime()
			if !ok || next >= faultsEnd {
				return
			}

			// Wait until all steps of the present moment have run, so that the store is final for that moment.
			if next > max(from, w.Now()) && s.corruptValues(w) {
				return
			}
			w.Step()
		}
	})
	s.finish()
	return c
}

// corruptValues schedules the corruption of up to three values of a random member, just after the present moment of w.
// It returns false if that member is down or has no keys.
func (s *scheduleBuilder) corruptValues(w *raftsim.World) bool {
	id := raft.ID(randomMember(s.rng, s.config))
	if !w.Inspector().IsResponsive(id) || w.Store(id).Len() == 0 {
		return false
	}

	pairs := slices.Collect(w.Store(id).All())
	s.at = w.Now() + 1
	// The keys differ, because a second flip would repair a value. The member would then save the same snapshot twice,
	// which the simulated disk does not do atomically.
	pairs = pairs[s.rng("first key", len(pairs)):]
	for _, pair := range lists.First(pairs, 1+s.rng("corrupt values", 3)) {
		s.add(action.CorruptValue{Member: action.Target(id), Key: pair.Key})
	}
	return true
}
