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
		for _, simpler := range s.simplifications(s.Best.Config.Schedule[i].Action) {
			if s.trySameSeed(func(c *fuzz.Case) { c.Config.Schedule[i].Action = simpler }) {
				break
			}
		}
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

// shortenSettle tries to shorten the deadline for recovery after the faults (action.Settle). This speeds up shrinking
// if the cluster never recovers, because every candidate then runs until the deadline.
func (s *Shrinker) shortenSettle() {
	for i := range s.Best.Config.Schedule {
		if a, ok := s.Best.Config.Schedule[i].Action.(action.Settle); ok {
			for _, sooner := range s.simplifications(a) {
				if s.trySameSeed(func(c *fuzz.Case) { c.Config.Schedule[i].Action = sooner }) {
					break
				}
			}
		}
	}
	s.shortenRun()
}

// simplifications returns simpler replacements for an action, the simplest first.
func (s *Shrinker) simplifications(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.Settle:
		for _, within := range []unit.Time{5, 10, 20} {
			// Shorten the deadline only with RequireBug, which verifies that a correct cluster still recovers in
			// time.
			if s.RequireBug && within*unit.Second < a.Within {
				list = append(list, action.Settle{Within: within * unit.Second})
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
		return []action.Action{
			action.Partition{A: a.A},
			action.Partition{A: a.A, B: a.B},
			action.Partition{A: a.A, B: a.B, OneWay: a.OneWay},
		}
	case action.Partition:
		return simplerPartitions(a)
	case action.Heal:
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

// simplerPartitions returns candidate replacements for a that block both directions, or isolate one side completely.
func simplerPartitions(a action.Partition) []action.Action {
	switch {
	case a.OneWay:
		return []action.Action{action.Partition{A: a.A}, action.Partition{A: a.A, B: a.B}}
	case a.B != nil:
		return []action.Action{action.Partition{A: a.A}, action.Partition{A: a.B}}
	}
	return nil
}

// simplerLinks returns candidate replacements for the degraded link a: plain partitions, then a zero or rounded drop
// rate.
func simplerLinks(a action.SetLink) []action.Action {
	if a.Link == nil || len(a.A) == 0 {
		return nil
	}
	list := []action.Action{
		action.Partition{A: a.A},
		action.Partition{A: a.A, B: a.B},
		action.Partition{A: a.A, B: a.B, OneWay: a.OneWay},
	}
	if a.Link.Drop > 0 {
		lossless := *a.Link
		lossless.Drop = 0
		list = append(list, action.SetLink{A: a.A, B: a.B, OneWay: a.OneWay, Link: &lossless})
		round := *a.Link
		if round.Drop = roundProbability(round.Drop); round.Drop != a.Link.Drop {
			list = append(list, action.SetLink{A: a.A, B: a.B, OneWay: a.OneWay, Link: &round})
		}
	}
	return list
}

// simplerMessageFaults returns candidate replacements for a, simplest first: dropping the message, then rounder delays.
func simplerMessageFaults(a action.MessageFault) (list []action.Action) {
	if a.Fault != action.Drop {
		list = append(list, action.MessageFault{Fault: action.Drop, Message: a.Message})
	}
	if a.Fault == action.Duplicate && a.By != 0 {
		list = append(list, action.MessageFault{Fault: action.Duplicate, Message: a.Message})
	}
	for _, by := range rounderDurations(a.By) {
		list = append(list, action.MessageFault{Fault: a.Fault, Message: a.Message, By: by})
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

// rounderNumbers returns candidate replacements for a whose duration, size, offset or factor is rounded or reset.
func rounderNumbers(a action.Action) (list []action.Action) {
	switch a := a.(type) {
	case action.SlowDisk:
		for _, f := range []int64{100, 10} {
			if a.Factor > 10 && a.Factor != f {
				list = append(list, action.SlowDisk{Member: a.Member, Factor: f})
			}
		}
	case action.FillDisk:
		if a.Bytes > 0 {
			list = append(list, action.FillDisk{Member: a.Member})
		}
	case action.FlipBit:
		if a.FromEnd > 0 {
			list = append(list, action.FlipBit{Member: a.Member, Part: a.Part, FromEnd: -1})
		}
	case action.UnreadableSector:
		if a.FromEnd > 0 {
			list = append(list, action.UnreadableSector{Member: a.Member, Part: a.Part, FromEnd: -1})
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
			list = append(list, action.PauseClient{Client: a.Client, For: t})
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
	for i := range s.Best.Config.Schedule {
		a := s.Best.Config.Schedule[i].Action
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
			s.tryCosmetic(func(c *fuzz.Case) { c.Config.Schedule[i].Action = named })
		}
	}
}

// tryCosmetic applies change to s.Best, and keeps the result only if the run's outcome is identical apart from its
// hash.
func (s *Shrinker) tryCosmetic(change func(*fuzz.Case)) {
	kept, before := s.Best, s.Outcome
	if !s.trySameSeed(change) {
		return
	}
	after := s.Outcome
	if after.Hash = before.Hash; after != before {
		s.Best, s.Outcome = kept, before
	}
}
