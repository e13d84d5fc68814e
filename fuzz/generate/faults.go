package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// fault draws one action that breaks or repairs something.
type fault struct {
	feature feature
	draw    func(*schedule) action.Action
}

// schedule is a fault schedule under construction.
type schedule struct {
	draw Source
	c    *raftsim.Config
	// next is the ID of the newest member.
	next int
	list []action.Scheduled
	at   unit.Time
}

// drawSchedule draws faults up to the given time and merges them with the actions that are
// already in the schedule.
func drawSchedule(draw Source, s *swarm, c *raftsim.Config, until unit.Time) []action.Scheduled {
	x := schedule{draw: draw, c: c, next: c.Members, list: c.Schedule}
	possible := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !s[f.feature] })
	pause := 50 << draw("pace", 5)
	for len(possible) > 0 {
		if x.at += draw.millis("pause", 1, pause); x.at >= until {
			break
		}
		f := &possible[draw("fault", len(possible))]
		a := f.draw(&x)
		x.list = append(x.list, action.Scheduled{At: x.at, Action: a})
		if lie, ok := a.(action.LoseSync); ok && draw.yes("power") { // a lost sync shows only after a power failure
			x.at = min(x.at+draw.millis("soon", 1, 40), until-1)
			x.list = append(x.list, action.Scheduled{At: x.at, Action: action.Crash{Member: lie.Member}})
		}
	}
	fuzz.SortByTime(x.list)
	return x.list
}

// Faults draws a schedule for a configuration without one: a random subset of all faults
// until the given time, when the cluster must recover.
func Faults(c *raftsim.Config, until unit.Time, draw Source) []action.Scheduled {
	s := Profiles[len(Profiles)-1].draw(draw)
	return append(drawSchedule(draw, &s, c, until), action.Scheduled{At: until, Action: action.Settle{Within: settleLimit}})
}

func (s *schedule) anyMember() action.Target {
	if s.draw.oneInThree("leader") {
		return action.Leader
	}
	return action.Target(1 + s.draw("member", s.c.Members))
}

// endpoints draws the two ends of a link and whether only one direction is affected. An empty b
// stands for all other members.
func (s *schedule) endpoints() (a, b []action.Target, oneWay bool) {
	x, y := s.anyMember(), s.anyMember()
	if x == y {
		return []action.Target{x}, nil, false
	}
	return []action.Target{x}, []action.Target{y}, s.draw.yes("one way")
}

func (s *schedule) diskPart() action.DiskPart { return action.DiskPart(s.draw("part", 2)) }

// diskOffset draws an offset from the end of a file, or -1 for a random place.
func (s *schedule) diskOffset() int64 { return int64(s.draw("bit", 2)*(1+s.draw("byte", 800))) - 1 }

// faults lists all faults. Each repair has the feature of the fault that it repairs, so that a
// run with only a few features can recover.
var faults = []fault{
	{crashes, func(s *schedule) action.Action {
		return action.Crash{Member: s.anyMember(), Torn: s.draw.yes("torn")}
	}},
	{crashes, restart},
	{crashes, restart},
	{kills, func(s *schedule) action.Action { return action.Kill{Member: s.anyMember()} }},
	{kills, restart},
	{pauses, func(s *schedule) action.Action { return action.Pause{Member: s.anyMember()} }},
	{pauses, func(*schedule) action.Action { return action.Resume{} }},
	{cuts, func(s *schedule) action.Action { return action.Partition{A: []action.Target{s.anyMember()}} }},
	{cuts, heal},
	{partial, drawPartial},
	{partial, heal},
	{flaps, func(s *schedule) action.Action {
		a, b, oneWay := s.endpoints()
		return action.Flap{A: a, B: b, OneWay: oneWay, Period: s.draw.millis("period", 1, 300)}
	}},
	{flaps, heal},
	{slowLinks, drawLink},
	{heldMessages, drawEdit},
	{timeouts, func(s *schedule) action.Action { return action.Timeout{Member: s.anyMember()} }},
	{transfers, func(s *schedule) action.Action { return action.Transfer{To: s.anyMember()} }},
	{slowDisks, func(s *schedule) action.Action {
		return action.SlowDisk{Member: s.anyMember(), Factor: int64(1 + s.draw("factor", 100))}
	}},
	{failedSyncs, func(s *schedule) action.Action { return action.FailSync{Member: s.anyMember()} }},
	{failedSyncs, restart},
	{lostSyncs, func(s *schedule) action.Action { return action.LoseSync{Member: s.anyMember()} }},
	{lostSyncs, restart},
	{damage, drawDamage},
	{damage, restart},
	{damage, func(s *schedule) action.Action { return action.Crash{Member: s.anyMember()} }},
	{damage, func(s *schedule) action.Action { return action.RepairDisk{Member: s.anyMember()} }},
	{fullDisks, func(s *schedule) action.Action {
		return action.FillDisk{Member: s.anyMember(), Bytes: int64(s.draw("bytes", 4000))}
	}},
	{fullDisks, func(s *schedule) action.Action { return action.RepairDisk{Member: s.anyMember()} }},
	{fullDisks, restart},
	{wipes, func(s *schedule) action.Action { return action.Wipe{Member: s.anyMember()} }},
	{wipes, restart},
	{wipes, func(s *schedule) action.Action { return action.CopyDisk{Member: s.anyMember()} }},
	{wipes, func(s *schedule) action.Action { return action.RevertDisk{Member: s.anyMember()} }},
	{clocks, drawClock},
	{changes, drawChange},
	{changes, drawChange},
}

func restart(*schedule) action.Action { return action.Restart{} }

func heal(*schedule) action.Action { return action.Heal{} }

func drawPartial(s *schedule) action.Action {
	switch s.draw("partial", 4) {
	case 0:
		return action.Bridge{Member: s.anyMember()}
	case 1:
		return action.Ring{}
	}
	a, b, oneWay := s.endpoints()
	return action.Partition{A: a, B: b, OneWay: oneWay}
}

func drawLink(s *schedule) action.Action {
	if s.draw.oneInThree("normal") {
		return action.SetLink{}
	}
	slow := s.c.Network
	slow.Latency.Range = unit.Range{Min: ms, Max: s.draw.millis("slow", 1, 400)}
	slow.Drop = unit.PerMillion(s.draw("loss", 500_000))
	a, b, oneWay := s.endpoints()
	return action.SetLink{A: a, B: b, OneWay: oneWay, Link: &slow}
}

// drawEdit drops, delays or duplicates a message that may be in flight.
func drawEdit(s *schedule) action.Action {
	kinds := raft.MessageKinds()
	from := 1 + s.draw("from", s.c.Members)
	to := 1 + s.draw("to", s.c.Members)
	if from == to {
		return action.Timeout{Member: action.Target(from)}
	}
	return action.MessageFault{
		Fault: action.DeliveryFault(s.draw("edit", 3)), By: s.draw.millis("by", 1, 1000),
		Message: action.MessageName{
			From: raft.ID(from), To: raft.ID(to), Kind: kinds[s.draw("kind", len(kinds))],
			Term: raft.Term(1 + s.draw("term", 8)), Ordinal: uint64(1 + s.draw("ordinal", 8)),
		},
	}
}

func drawDamage(s *schedule) action.Action {
	if s.draw.oneInThree("unreadable") {
		return action.UnreadableSector{Member: s.anyMember(), Part: s.diskPart(), FromEnd: s.diskOffset()}
	}
	return action.FlipBit{Member: s.anyMember(), Part: s.diskPart(), FromEnd: s.diskOffset()}
}

func drawClock(s *schedule) action.Action {
	if s.draw.yes("jump") {
		return action.ClockJump{Member: s.anyMember(), By: s.draw.millis("by", -500, 500)}
	}
	return action.ClockRate{Member: s.anyMember(), Rate: int64(s.draw("rate", 40_000) - 20_000)}
}

// drawChange draws a membership change. Without leader stickiness no member is removed, because
// a removed member would disturb the others with elections for ever (§6).
func drawChange(s *schedule) action.Action {
	old := []action.Target{action.Target(1 + s.draw("old", s.next))}
	kind := s.draw("change", 6)
	if kind == 5 {
		return action.Reconfigure{Promote: old}
	}
	if !s.c.Options.Stickiness {
		old = nil
	}
	if s.next+1 >= action.MaxIDs || kind == 0 && old == nil {
		return action.Heal{}
	}
	switch kind {
	case 0:
		return action.Reconfigure{Remove: old}
	case 1:
		return action.Reconfigure{AddLearner: s.newcomers(1)}
	case 2:
		return action.Reconfigure{Add: s.newcomers(1), Remove: old}
	case 3:
		if old != nil && s.next > 1 {
			old = append(old, 1+old[0]%action.Target(s.next))
		}
		return action.Reconfigure{Add: s.newcomers(2), Remove: old}
	}
	if s.draw.oneInThree("at once") {
		return action.Reconfigure{AddVoter: s.newcomers(1), NotStarted: s.draw.yes("not started")}
	}
	return action.Reconfigure{Add: s.newcomers(1)}
}

// newcomers returns the next n members to add.
func (s *schedule) newcomers(n int) (list []action.Target) {
	for range n {
		s.next++
		list = append(list, action.Target(s.next))
	}
	return list
}
