package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Mutate returns a copy of c with some random changes, some of them taken from other. The
// result may be invalid.
func Mutate(c, other *fuzz.Case, draw Source) fuzz.Case {
	x := c.Clone()
	for range 1 + draw("changes", 4) {
		mutations[draw("mutation", len(mutations))](&x, other, draw)
	}
	fuzz.SortByTime(x.Config.Schedule)
	truncateAfterSettle(&x)
	return x
}

// truncateAfterSettle removes the actions after the end of all faults.
func truncateAfterSettle(c *fuzz.Case) {
	list := c.Config.Schedule
	i := slices.IndexFunc(list, func(x action.Scheduled) bool {
		_, settles := x.Action.(action.Settle)
		return settles
	})
	if i >= 0 {
		c.Config.Schedule = list[:i+1]
		c.Length = list[i].At + settleLimit
	}
}

// mutations lists small changes of a case.
var mutations = []func(c, other *fuzz.Case, draw Source){
	func(c, _ *fuzz.Case, draw Source) { c.Config.Seed = uint64(draw("seed", 1<<30)) },
	func(c, _ *fuzz.Case, draw Source) { // one fault less
		if i, ok := pickAction(c, draw); ok {
			c.Config.Schedule = slices.Delete(c.Config.Schedule, i, i+1)
		}
	},
	func(c, _ *fuzz.Case, draw Source) { // a fault at another time
		if i, ok := pickAction(c, draw); ok {
			c.Config.Schedule[i].At = max(0, c.Config.Schedule[i].At+draw.millis("later", -200, 200))
		}
	},
	func(c, _ *fuzz.Case, draw Source) { // a fault twice
		if i, ok := pickAction(c, draw); ok {
			again := c.Config.Schedule[i]
			again.At += draw.millis("later", 1, 500)
			c.Config.Schedule = append(c.Config.Schedule, again)
		}
	},
	func(c, _ *fuzz.Case, draw Source) { // one more fault
		s := schedule{draw: draw, c: &c.Config, next: action.MaxIDs}
		a := faults[draw("fault", len(faults))].draw(&s)
		c.Config.Schedule = append(c.Config.Schedule, action.Scheduled{At: draw.millis("at", 1, 5000), Action: a})
	},
	func(c, other *fuzz.Case, draw Source) { // the faults of another
		c.Config.Schedule = slices.Clone(other.Config.Schedule)
		c.Length = other.Length
	},
	func(c, other *fuzz.Case, _ Source) { c.Config.Options = other.Config.Options },
	func(c, other *fuzz.Case, _ Source) { c.Config.Network = other.Config.Network },
	func(c, other *fuzz.Case, _ Source) { c.Config.Snapshots = other.Config.Snapshots },
	func(c, _ *fuzz.Case, draw Source) { c.Config.Options.PreVote = draw.yes("pre-vote") },
	func(c, _ *fuzz.Case, draw Source) {
		c.Config.Options = []raft.Options{raft.EtcdOptions(), raft.PaperOptions()}[draw("rules", 2)]
	},
	func(c, _ *fuzz.Case, draw Source) { c.Config.Members = 1 + draw("members", 7) },
}

// pickAction draws an action of the schedule, except the last one, which ends all faults.
func pickAction(c *fuzz.Case, draw Source) (int, bool) {
	n := len(c.Config.Schedule) - 1
	if n < 1 {
		return 0, false
	}
	return draw("action", n), true
}
