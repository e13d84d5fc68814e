package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// prepareForAttack makes the run long enough for the attack, and leaves at most two clients with
// workloads.
func prepareForAttack(c *fuzz.Case, rng Source) {
	end := rng.millis("end", 800, 2500)
	c.Config.Schedule[len(c.Config.Schedule)-1].At = end
	if c.Config.Timing.Election.Min >= unit.Second {
		c.Config.Schedule = slices.Insert(c.Config.Schedule, 0, action.Scheduled{
			At:     ms,
			Action: action.Timeout{Member: 1},
		})
	}
	c.Length = end + settleLimit
	working := 0
	c.Config.Clients = slices.DeleteFunc(c.Config.Clients, func(x raftsim.Client) bool {
		if x.Workload != nil {
			working++
		}
		return x.Workload != nil && working > 2
	})
}

// noPreVote turns off pre-votes, so that members become candidates even if they cannot win.
func noPreVote(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5, 5}[rng("members", 5)]
	c.Config.Options.PreVote = false
	if rng("no stickiness", 4) > 0 { // no leader stickiness either
		c.Config.Options.Stickiness, c.Config.Options.LeaseRead = false, false
	}
	c.Config.Timing = timings[1+rng("timing", len(timings)-1)]
	prepareForAttack(c, rng)
}

// longElections is noPreVote with candidates that wait long for votes.
func longElections(rng Source, c *fuzz.Case) {
	noPreVote(rng, c)
	c.Config.Members = []int{3, 3, 5}[rng("members", 3)]
	if c.Config.Timing != timings[len(timings)-1] && rng("long", 4) > 0 {
		c.Config.Timing = timings[len(timings)-1]
		prepareForAttack(c, rng)
	}
}

// smallBatches sends few entries per message, with long timers.
func smallBatches(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5}[rng("members", 4)]
	c.Config.Batch = []int{1, 1, 2, 64}[rng("batch", 4)]
	c.Config.Options.PreVote = rng("pre-vote", 4) == 3
	c.Config.Options.Stickiness, c.Config.Options.LeaseRead = false, false
	c.Config.Timing = timings[len(timings)-1-rng("timing", 2)*rng("usual", 3)]
	prepareForAttack(c, rng)
}

func enableForwarding(rng Source, c *fuzz.Case) {
	c.Config.Options.Forward = true
	prepareForAttack(c, rng)
}

// evenCluster has an even number of members, so that neither half is a majority.
func evenCluster(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{4, 4, 4, 4, 4, 6}[rng("members", 6)]
	c.Config.Options.PreVote, c.Config.Options.LeaseRead = rng.coinFlip("pre-vote"), false
	c.Config.Timing = timings[1+rng("timing", 2)]
	if rng.coinFlip("snapshots") {
		smallSnapshots(rng, c)
		c.Config.Snapshots.Every = 1 + rng("often", 2)*rng("every", 3)
	}
	prepareForAttack(c, rng)
}

// lingeringLeaders makes deposed leaders step down only when they see a higher term, in an even-sized cluster with
// small snapshots.
func lingeringLeaders(rng Source, c *fuzz.Case) {
	evenCluster(rng, c)
	c.Config.Options.PreVote, c.Config.Options.Stickiness, c.Config.Options.CheckQuorum = false, false, false
	smallSnapshots(rng, c)
	c.Config.Snapshots.Every = 1 + rng("often", 3)
	if rng("long", 4) > 0 && c.Config.Timing != timings[len(timings)-1] {
		c.Config.Timing = timings[len(timings)-1]
		prepareForAttack(c, rng)
	}
}

// driftingClocks turns on lease reads with clocks that drift apart.
func driftingClocks(rng Source, c *fuzz.Case) {
	c.Config.Options.CheckQuorum, c.Config.Options.Stickiness, c.Config.Options.LeaseRead = true, true, true
	c.Config.Clocks.Drift = []int64{0, 200_000, 400_000, 400_000}[rng("drift", 4)]
	c.Config.Timing = timings[len(timings)-1-rng("timing", 2)*rng("usual", 3)]
	prepareForAttack(c, rng)
}

// tinyCluster starts with one or two members, so that a newly added member's vote is needed for
// a quorum.
func tinyCluster(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{1, 1, 2}[rng("members", 3)]
	prepareForAttack(c, rng)
}

// lockClients makes all clients compete for one lock, and runs long enough for leases to
// expire.
func lockClients(rng Source, c *fuzz.Case) {
	prepareForAttack(c, rng)
	end := rng.millis("end", 2500, 5000)
	c.Config.Schedule[len(c.Config.Schedule)-1].At = end
	c.Length = end + settleLimit
	for i := range c.Config.Clients {
		if c.Config.Clients[i].Workload != nil {
			c.Config.Clients[i].Workload = lockWorkload()
		}
	}
}

// frequentSnapshots saves a snapshot after every few entries, keeps hardly any entries in the
// log, and drops no messages at random.
func frequentSnapshots(rng Source, c *fuzz.Case) {
	prepareForAttack(c, rng)
	c.Config.Members, c.Config.Network.Drop = []int{3, 3, 5}[rng("members", 3)], 0
	c.Config.Snapshots = raftsim.Snapshots{Every: 1 + rng("every", 3), Keep: rng("keep", 3) / 2, Chunk: 4096}
}

func smallSnapshots(rng Source, c *fuzz.Case) {
	c.Config.Snapshots = raftsim.Snapshots{
		Every: 1 + rng("every", 1<<rng("seldom", 5)),
		Keep:  rng("keep", 4),
		Chunk: 64 + rng("chunk", 400),
	}
}
