package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// simplifyActions tries to replace each scheduled action with a simpler action, and to merge adjacent actions.
func (s *Shrinker) simplifyActions() {
	for i := 0; i < len(s.Best.Config.Schedule); i++ {
		s.simplifyAction(i)
		if i+1 == len(s.Best.Config.Schedule) {
			break
		}

		for _, both := range mergedActions(s.Best.Config.Schedule[i].Action, s.Best.Config.Schedule[i+1].Action) {
			if s.tryWithSeeds(func(c *fuzz.Case) {
				c.Config.Schedule[i].Action = both
				c.Config.Schedule = slices.Delete(c.Config.Schedule, i+1, i+2)
			}) {
				break
			}
		}
	}
}

// simplifyAction replaces action i with the simplest variant with which the case still fails.
func (s *Shrinker) simplifyAction(i int) {
	for _, simpler := range s.simplifications(s.Best.Config.Schedule[i].Action) {
		if s.tryAction(i, simpler) {
			return
		}
	}
}

// tryAction replaces action i with a, if the case then still fails with the same seed. It reports whether it did.
func (s *Shrinker) tryAction(i int, a action.Action) bool {
	return s.trySameSeed(func(c *fuzz.Case) { c.Config.Schedule[i].Action = a })
}

// shortenSettle tries to shorten the deadline for recovery after the faults (action.Settle). This speeds up shrinking
// if the cluster never recovers, because every candidate then runs until the deadline.
func (s *Shrinker) shortenSettle() {
	for i, x := range s.Best.Config.Schedule {
		if _, ok := x.Action.(action.Settle); ok {
			s.simplifyAction(i)
		}
	}
	s.shortenRun()
}

// simplifications returns simpler replacements for an action, the simplest first.
func (s *Shrinker) simplifications(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.Settle:
		for _, within := range []unit.Time{5, 10, 20} {
			// Too short a recovery deadline would make even a correct cluster fail. So shorten it only if RequireBug
			// is set, which verifies that each candidate passes without the injected bug.
			if s.RequireBug && a.DrainAfter < within*unit.Second && within*unit.Second < a.Within {
				list = append(list, action.Settle{Within: within * unit.Second, DrainAfter: a.DrainAfter})
			}
		}
		return list
	case action.Crash:
		if a.Torn {
			return []action.Action{action.Crash{Member: a.Member}}
		}
	case action.Bridge:
		return []action.Action{action.Partition{A: []action.Target{a.Member}}}
	case action.Flap:
		return partitionsOf(a.A, a.B, a.OneWay)
	case action.Partition:
		return simplerPartitions(a)
	case action.Heal:
		// A Heal without members heals all links.
		if a.A != nil {
			return []action.Action{action.Heal{}}
		}
	case action.SetLink:
		return simplerLinks(a)
	case action.MessageFault:
		return simplerMessageFaults(a)
	}
	return rounderNumbers(a)
}

// partitionsOf returns the partitions that may replace a fault of the links from a to b, the simplest first.
func partitionsOf(a, b []action.Target, oneWay bool) []action.Action {
	return []action.Action{
		action.Partition{A: a},
		action.Partition{A: a, B: b},
		action.Partition{A: a, B: b, OneWay: oneWay},
	}
}

// simplerPartitions returns simpler variants of the original partition for the shrinker to try. They block both
// directions, or isolate one side completely.
func simplerPartitions(original action.Partition) []action.Action {
	switch {
	case original.OneWay:
		return partitionsOf(original.A, original.B, false)
	case original.B != nil:
		return []action.Action{action.Partition{A: original.A}, action.Partition{A: original.B}}
	}
	return nil
}

// simplerLinks returns simpler variants of a slow or lossy link for the shrinker to try: plain partitions, then a zero
// or rounded drop rate.
func simplerLinks(original action.SetLink) []action.Action {
	if original.Link == nil || len(original.A) == 0 {
		return nil
	}
	list := partitionsOf(original.A, original.B, original.OneWay)
	for _, drop := range []unit.PerMillion{0, roundProbability(original.Link.Drop)} {
		if drop != original.Link.Drop {
			simpler := original
			simpler.Link = new(*original.Link)
			simpler.Link.Drop = drop
			list = append(list, simpler)
		}
	}

	return list
}

// simplerMessageFaults returns variants of the original fault for the shrinker to try, simplest first: dropping the
// message, then rounder delays.
func simplerMessageFaults(original action.MessageFault) (list []action.Action) {
	if original.Fault != action.Drop {
		list = append(list, action.MessageFault{Fault: action.Drop, Message: original.Message})
	}
	if original.Fault == action.Duplicate && original.By != 0 {
		list = append(list, action.MessageFault{Fault: action.Duplicate, Message: original.Message})
	}
	for _, by := range rounderDurations(original.By) {
		rounded := original
		rounded.By = by
		list = append(list, rounded)
	}
	return list
}

// rounderDurations returns t rounded down and up to each of roundingUnits, coarsest first, stopping at the first unit
// that divides t.
func rounderDurations(t unit.Time) (list []unit.Time) {
	for _, granularity := range roundingUnits {
		if t%granularity == 0 {
			return list
		}
		if down := t / granularity * granularity; down > 0 {
			list = append(list, down)
		}
		if t > granularity/2 {
			list = append(list, (t/granularity+1)*granularity)
		}
	}
	return list
}

// rounderNumbers returns variants of an action in which a duration, size, offset or factor is rounded or reset.
func rounderNumbers(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.SlowDisk:
		for _, f := range []int64{100, 10} {
			if a.Factor > 10 && a.Factor != f {
				list = append(list, action.SlowDisk{Member: a.Member, Factor: f, SnapshotsOnly: a.SnapshotsOnly})
			}
		}
	case action.FillDisk:
		if a.Bytes > 0 {
			a.Bytes = 0
			list = append(list, a)
		}
	case action.FlipBit:
		if a.FromEnd > 0 {
			a.FromEnd = -1 // lets the simulator choose the position
			list = append(list, a)
		}
	case action.UnreadableSector:
		if a.FromEnd > 0 {
			a.FromEnd = -1
			list = append(list, a)
		}
	case action.ClockJump:
		for _, by := range rounderDurations(max(a.By, -a.By)) {
			if a.By < 0 {
				by = -by
			}
			list = append(list, action.ClockJump{Member: a.Member, By: by})
		}
	case action.PauseClient:
		for _, t := range rounderDurations(a.For) {
			a.For = t
			list = append(list, a)
		}
	}
	return list
}

// mergedActions returns single actions that are candidates to replace the consecutive actions a and b.
func mergedActions(a, b action.Action) []action.Action {
	switch a := a.(type) {
	case action.Partition:
		if b, ok := b.(action.Partition); ok {
			return mergedPartitions(a, b)
		}
	case action.Kill:
		if _, wiped := b.(action.Wipe); wiped {
			return []action.Action{b}
		}
	}
	return nil
}

// mergedPartitions returns single partitions that combine the sides of a and b, as candidates to replace both.
func mergedPartitions(a, b action.Partition) []action.Action {
	list := []action.Action{action.Partition{A: union(a.A, b.A)}}
	// A nil B stands for all other members, so it can't be combined with a list.
	if a.B != nil && b.B != nil {
		list = append(list,
			action.Partition{A: union(a.A, b.A), B: union(a.B, b.B)},
			action.Partition{A: union(a.A, b.B), B: union(a.B, b.A)})
	}
	return list
}

// union returns all members of two lists, sorted.
func union(a, b []action.Target) []action.Target {
	list := slices.Concat(a, b)
	slices.Sort(list)
	return slices.Compact(list)
}

// useLeaderTargets makes the scenario easier to read by replacing member IDs in actions with `leader`, wherever the
// outcome stays the same.
func (s *Shrinker) useLeaderTargets() {
	for i, scheduled := range s.Best.Config.Schedule {
		a := scheduled.Action
		switch a.(type) {
		case action.MessageFault, action.Restart: // messages name members by ID, and a stopped member does not lead
			continue
		}

		for t := action.Target(1); int(t) <= s.Best.Config.Members; t++ {
			named := action.Retarget(a, func(x action.Target) action.Target {
				if x == t {
					return action.Leader
				}
				return x
			})
			s.tryCosmetic(i, named)
		}
	}
}

// tryCosmetic replaces action i with a, which is easier to read, if the run's outcome stays identical apart from the
// trace hash.
func (s *Shrinker) tryCosmetic(i int, a action.Action) {
	kept := s.Best
	before := s.Outcome
	if !s.tryAction(i, a) {
		return
	}

	after := s.Outcome
	after.Hash = before.Hash
	if after != before {
		s.Best = kept
		s.Outcome = before
	}
}
