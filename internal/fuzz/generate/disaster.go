package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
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
	s := extendSchedule(&c, rng)
	for range 1 + rng("recoveries", 2) {
		s.at = s.randomTime(&c)
		s.recoverCluster(c.Length - settleLimit - 1)
	}
	s.finish(&c)
	return c
}

// extendSchedule returns a builder that adds actions to c.
func extendSchedule(c *fuzz.Case, rng Source) *scheduleBuilder {
	newest := slices.Max(append(action.NewMembers(c.Config.Schedule), action.Target(c.Config.Members)))
	return &scheduleBuilder{rng: rng, config: &c.Config, newestID: int(newest), actions: c.Config.Schedule}
}

// randomTime returns a time in the last three quarters of the faults of c, when the store is likely to have data.
func (s *scheduleBuilder) randomTime(c *fuzz.Case) unit.Time {
	end := int((c.Length - settleLimit) / ms)
	return s.rng.Millis("at", end/4, end-1)
}

// add appends a to the schedule, at the current time.
func (s *scheduleBuilder) add(a action.Action) {
	s.actions = append(s.actions, action.Scheduled{At: s.at, Action: a})
}

// finish makes the actions the schedule of c.
func (s *scheduleBuilder) finish(c *fuzz.Case) {
	c.Config.Schedule = s.actions
	fuzz.SortByTime(c.Config.Schedule)
	truncateAfterSettle(c)
}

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
			s.at = min(s.at+s.rng.Millis("age", 1, 300), end)
		}
		if s.rng("bump", 6) == 5 {
			restore.Bump = 1000
		}
		if s.rng("stop old", 4) > 0 {
			s.add(onEach(s.initialMembers(), action.Kill{Member: 1}))
		}
		s.add(restore)
	}
	if s.rng.CoinFlip("grow") && s.newestID+2 < action.MaxIDs {
		s.at = min(s.at+s.rng.Millis("later", 1, 200), end)
		s.add(action.Reconfigure{Add: s.newMemberIDs(1 + s.rng("new members", 2))})
	}
}

// corruption returns a case that corrupts values in the store of one member, which the members must notice. It has no
// other fault beyond the model, because that would excuse them.
func corruption(p *Profile, rng Source) fuzz.Case {
	within := *p
	within.features = slices.DeleteFunc(slices.Clone(p.features), func(f feature) bool {
		return slices.Contains([]feature{lostSyncs, diskDamage, wipes, clockFaults, paperRules}, f)
	})
	c := Case(&within, rng)
	// A comparison is abandoned when the next one is due, so the interval must leave time for the leader's response.
	c.Config.BeyondModel, c.Config.CorruptCheckTime = true, rng.Millis("corrupt check", 300, 1000)
	s := extendSchedule(&c, rng)
	from := s.randomTime(&c)
	c.Replay(func(w *raftsim.World) {
		for range fuzz.MaxSteps { // time may stand still
			next, ok := w.NextStepTime()
			if !ok || next >= c.Length-settleLimit || next > max(from, w.Now()) && s.corruptValues(w) {
				return
			}
			w.Step()
		}
	})
	s.finish(&c)
	return c
}

// corruptValues schedules the corruption of up to three values of a random member, just after the present moment of w.
// It returns false if that member is down or has no keys.
func (s *scheduleBuilder) corruptValues(w *raftsim.World) bool {
	id := raft.ID(1 + s.rng("member", s.config.Members))
	if !w.IsResponsive(id) || w.Store(id).Len() == 0 {
		return false
	}
	pairs := slices.Collect(w.Store(id).All())
	s.at = w.Now() + 1
	// The keys differ, because a second flip would repair a value. The member would then save the same snapshot twice,
	// which the simulated disk does not do atomically.
	pairs = pairs[s.rng("first key", len(pairs)):]
	for _, pair := range pairs[:min(len(pairs), 1+s.rng("corrupt values", 3))] {
		s.add(action.CorruptValue{Member: action.Target(id), Key: pair.Key})
	}
	return true
}
