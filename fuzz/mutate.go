package fuzz

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// mutate returns a copy of c with some random changes, some of them taken from other. The
// result may be invalid.
func mutate(c, other *Case, draw Source) Case {
	x := c.clone()
	for range 1 + draw("changes", 4) {
		mutations[draw("mutation", len(mutations))](&x, other, draw)
	}
	slices.SortStableFunc(x.Config.Schedule, byTime)
	x.endFaults()
	return x
}

// endFaults removes the actions after the end of all faults.
func (c *Case) endFaults() {
	list := c.Config.Schedule
	i := slices.IndexFunc(list, func(x raftsim.Scheduled) bool {
		_, settles := x.Action.(raftsim.Settle)
		return settles
	})
	if i >= 0 {
		c.Config.Schedule = list[:i+1]
		c.Length = list[i].At + settleLimit
	}
}

// isFair reports whether a correct cluster must survive the case. Without leader stickiness no
// member may be removed: one that does not know of its removal disturbs the others for ever
// (§6).
func (c *Case) isFair() bool {
	return c.Config.Options.Stickiness || !slices.ContainsFunc(c.Config.Schedule, func(x raftsim.Scheduled) bool {
		r, ok := x.Action.(raftsim.Reconfigure)
		return ok && len(r.Remove) > 0
	})
}

// mutations lists small changes of a case.
var mutations = []func(c, other *Case, draw Source){
	func(c, _ *Case, draw Source) { c.Config.Seed = uint64(draw("seed", 1<<30)) },
	func(c, _ *Case, draw Source) { // one fault less
		if i, ok := c.pick(draw); ok {
			c.Config.Schedule = slices.Delete(c.Config.Schedule, i, i+1)
		}
	},
	func(c, _ *Case, draw Source) { // a fault at another time
		if i, ok := c.pick(draw); ok {
			c.Config.Schedule[i].At = max(0, c.Config.Schedule[i].At+draw.millis("later", -200, 200))
		}
	},
	func(c, _ *Case, draw Source) { // a fault twice
		if i, ok := c.pick(draw); ok {
			again := c.Config.Schedule[i]
			again.At += draw.millis("later", 1, 500)
			c.Config.Schedule = append(c.Config.Schedule, again)
		}
	},
	func(c, _ *Case, draw Source) { // one more fault
		s := schedule{draw: draw, c: &c.Config, next: raftsim.MaxIDs}
		a := faults[draw("fault", len(faults))].draw(&s)
		c.Config.Schedule = append(c.Config.Schedule, raftsim.Scheduled{At: draw.millis("at", 1, 5000), Action: a})
	},
	func(c, other *Case, draw Source) { // the faults of another
		c.Config.Schedule = slices.Clone(other.Config.Schedule)
		c.Length = other.Length
	},
	func(c, other *Case, _ Source) { c.Config.Options = other.Config.Options },
	func(c, other *Case, _ Source) { c.Config.Network = other.Config.Network },
	func(c, other *Case, _ Source) { c.Config.Snapshots = other.Config.Snapshots },
	func(c, _ *Case, draw Source) { c.Config.Options.PreVote = draw.yes("pre-vote") },
	func(c, _ *Case, draw Source) {
		c.Config.Options = []raft.Options{raft.EtcdOptions(), raft.PaperOptions()}[draw("rules", 2)]
	},
	func(c, _ *Case, draw Source) { c.Config.Members = 1 + draw("members", 7) },
}

// pick draws an action of the schedule, except the last one, which ends all faults.
func (c *Case) pick(draw Source) (int, bool) {
	n := len(c.Config.Schedule) - 1
	if n < 1 {
		return 0, false
	}
	return draw("action", n), true
}
