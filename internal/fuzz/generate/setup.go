package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// prepareForAttack trims the test case c for a run with targeted faults: fault injection ends after 0.8 to 2.5
// seconds, and at most two clients run a workload. If election timeouts are long, it forces an election at the start.
func prepareForAttack(c *fuzz.Case, rng Source) {
	end := rng.Millis("end", 800, 2500)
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

// noPreVote configures c without PreVote, so that members become candidates even if they cannot win.
func noPreVote(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5, 5}[rng("members", 5)]
	c.Config.Options.PreVote = false
	if rng("no stickiness", 4) > 0 { // usually disable leader stickiness too
		c.Config.Options.Stickiness, c.Config.Options.LeaseRead = false, false
	}
	c.Config.Timing = timings[1+rng("timing", len(timings)-1)]
	prepareForAttack(c, rng)
}

// longElections configures c without PreVote and usually with long election timeouts, so that candidates wait for
// delayed votes.
func longElections(rng Source, c *fuzz.Case) {
	noPreVote(rng, c)
	c.Config.Members = []int{3, 3, 5}[rng("members", 3)]
	if c.Config.Timing != timings[len(timings)-1] && rng("long", 4) > 0 {
		c.Config.Timing = timings[len(timings)-1]
		prepareForAttack(c, rng)
	}
}

// smallBatches configures c to favor one or two entries per AppendEntries and long election timeouts.
func smallBatches(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5}[rng("members", 4)]
	c.Config.Batch = []int{1, 1, 2, 64}[rng("batch", 4)]
	c.Config.Options.PreVote = rng("pre-vote", 4) == 3
	c.Config.Options.Stickiness, c.Config.Options.LeaseRead = false, false
	c.Config.Timing = timings[len(timings)-1-rng("timing", 2)*rng("usual", 3)]
	prepareForAttack(c, rng)
}

// enableForwarding configures c so that followers forward client requests to the leader.
func enableForwarding(rng Source, c *fuzz.Case) {
	c.Config.Options.Forward = true
	prepareForAttack(c, rng)
}

// evenCluster configures c with four or six members, so that neither half of the cluster is a majority.
func evenCluster(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{4, 4, 4, 4, 4, 6}[rng("members", 6)]
	c.Config.Options.PreVote, c.Config.Options.LeaseRead = rng.CoinFlip("pre-vote"), false
	c.Config.Timing = timings[1+rng("timing", 2)]
	if rng.CoinFlip("snapshots") {
		smallSnapshots(rng, c)
		c.Config.Snapshots.Every = 1 + rng("often", 2)*rng("every", 3)
	}
	prepareForAttack(c, rng)
}

// lingeringLeaders configures c without CheckQuorum, so that an isolated leader keeps leading until it sees a higher
// term. The cluster also gets an even size and frequent snapshots.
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

// driftingClocks configures c with lease-based reads and, usually, clocks that drift apart.
func driftingClocks(rng Source, c *fuzz.Case) {
	c.Config.Options.CheckQuorum, c.Config.Options.Stickiness, c.Config.Options.LeaseRead = true, true, true
	c.Config.Clocks.Drift = []int64{0, 200_000, 400_000, 400_000}[rng("drift", 4)]
	c.Config.Timing = timings[len(timings)-1-rng("timing", 2)*rng("usual", 3)]
	prepareForAttack(c, rng)
}

// tinyCluster configures c with one or two initial members, so that adding a member changes what a quorum is.
func tinyCluster(rng Source, c *fuzz.Case) {
	c.Config.Members = []int{1, 1, 2}[rng("members", 3)]
	prepareForAttack(c, rng)
}

// lockClients configures c so that all workload clients compete for one lock, for long enough that leases can expire.
func lockClients(rng Source, c *fuzz.Case) {
	prepareForAttack(c, rng)
	end := rng.Millis("end", 2500, 5000)
	c.Config.Schedule[len(c.Config.Schedule)-1].At = end
	c.Length = end + settleLimit
	for i := range c.Config.Clients {
		if c.Config.Clients[i].Workload != nil {
			c.Config.Clients[i].Workload = lockWorkload()
		}
	}
}

// frequentSnapshots configures c to snapshot every one to three entries, retain at most one entry after compaction,
// and drop no messages at random.
func frequentSnapshots(rng Source, c *fuzz.Case) {
	prepareForAttack(c, rng)
	c.Config.Members, c.Config.Network.Drop = []int{3, 3, 5}[rng("members", 3)], 0
	c.Config.Snapshots = raftsim.Snapshots{Every: 1 + rng("every", 3), Keep: rng("keep", 3) / 2, Chunk: 4096}
}

// smallSnapshots configures c to snapshot at least every 16 entries, and to send snapshots in small chunks.
func smallSnapshots(rng Source, c *fuzz.Case) {
	c.Config.Snapshots = raftsim.Snapshots{
		Every: 1 + rng("every", 1<<rng("seldom", 5)),
		Keep:  rng("keep", 4),
		Chunk: 64 + rng("chunk", 400),
	}
}
