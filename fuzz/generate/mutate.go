package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Mutate returns a copy of c with one to four random mutations, which may copy settings or the schedule from donor.
// The result may fail Config.Validate.
func Mutate(c, donor *fuzz.Case, rng Source) fuzz.Case {
	x := c.Clone()
	truncateAfterSettle(&x)
	for range 1 + rng("changes", 4) {
		rng.Pick("mutation", mutations...)(&x, donor, rng)
		// Keep Settle last, where no mutation picks it. A case without it would run for the whole settleLimit, and so
		// reach new coverage, enter the corpus and pass its length on.
		x.Config.Schedule = action.Sorted(x.Config.Schedule)
		truncateAfterSettle(&x)
	}
	return x
}

// truncateAfterSettle removes from c the actions after the first action.Settle, which stops fault injection and lets
// the cluster recover. It adjusts c.Length to match.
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

// mutations lists the fuzzer's mutation operators. Each modifies the first case, and may copy parts of the second.
var mutations = []func(c, other *fuzz.Case, rng Source){
	func(c, _ *fuzz.Case, rng Source) { c.Config.Seed = uint64(rng("seed", 1<<30)) },
	func(c, _ *fuzz.Case, rng Source) { // remove a fault
		if i, ok := pickAction(c, rng); ok {
			c.Config.Schedule = slices.Delete(c.Config.Schedule, i, i+1)
		}
	},
	func(c, _ *fuzz.Case, rng Source) { // move a fault in time
		if i, ok := pickAction(c, rng); ok {
			c.Config.Schedule[i].At = max(0, c.Config.Schedule[i].At+millis(rng, "later", -200, 200))
		}
	},
	func(c, _ *fuzz.Case, rng Source) { // repeat a fault
		if i, ok := pickAction(c, rng); ok {
			again := c.Config.Schedule[i]
			again.At += millis(rng, "later", 1, 500)
			c.Config.Schedule = append(c.Config.Schedule, again)
		}
	},
	func(c, _ *fuzz.Case, rng Source) { // add a fault
		// With newestID at its maximum, the fault adds no member, whose ID the schedule might already use.
		s := scheduleBuilder{rng: rng, config: &c.Config, newestID: action.MaxIDs}
		a := rng.Pick("fault", faults...).generate(&s)
		at := millis(rng, "at", 1, max(1, int((c.Length-settleLimit)/ms)))
		c.Config.Schedule = slices.Insert(c.Config.Schedule, 0, action.Scheduled{At: at, Action: a})
	},
	func(c, other *fuzz.Case, _ Source) { // copy the other case's schedule
		c.Config.Schedule = slices.Clone(other.Config.Schedule)
		c.Length = other.Length
	},
	func(c, other *fuzz.Case, _ Source) { c.Config.Options = other.Config.Options },
	func(c, other *fuzz.Case, _ Source) { c.Config.Network = other.Config.Network },
	func(c, other *fuzz.Case, _ Source) { c.Config.Snapshots = other.Config.Snapshots },
	func(c, _ *fuzz.Case, rng Source) { c.Config.Options.PreVote = rng.CoinFlip("pre-vote") },
	func(c, _ *fuzz.Case, rng Source) {
		c.Config.Options = rng.Pick("rules", raft.EtcdOptions(), raft.PaperOptions())
	},
	func(c, _ *fuzz.Case, rng Source) { setMembers(&c.Config, 1+rng("members", 7)) },
}

// pickAction returns the index of a random action in the schedule of c, excluding the final action.Settle. It returns
// false if there is no such action.
func pickAction(c *fuzz.Case, rng Source) (int, bool) {
	n := len(c.Config.Schedule) - 1
	if n < 1 {
		return 0, false
	}
	return rng("action", n), true
}
