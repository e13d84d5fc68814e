package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// prepareForAttack trims the test case c for a run with targeted faults: fault injection ends after 0.8 to 2.5
// seconds, and at most two clients run a workload. If election timeouts are long, it forces an election at the start.
func prepareForAttack(c *raftsim.Config, rng Source) {
	lastAction(c).At = millis(rng, "end", 800, 2500)
	if c.Timing.Election.Min >= unit.Second {
		c.Schedule = slices.Insert(c.Schedule, 0, action.Scheduled{
			At:     ms,
			Action: action.Timeout{Member: 1},
		})
	}

	working := 0
	c.Clients = slices.DeleteFunc(c.Clients, func(x raftsim.Client) bool {
		if x.Workload != nil {
			working++
		}
		return x.Workload != nil && working > 2
	})
}

// noPreVote configures c without PreVote, so that members become candidates even if they cannot win.
func noPreVote(rng Source, c *raftsim.Config) {
	setMembers(c, rng.Pick("members", 3, 3, 4, 5, 5))
	c.Options.PreVote = false
	if rng("no stickiness", 4) > 0 { // usually disable leader stickiness too
		c.Options.Stickiness, c.Options.LeaseRead = false, false
	}

	c.Timing = rng.Pick("timing", defaultTiming, shortTiming, longTiming)
	prepareForAttack(c, rng)
}

// longElections configures c without PreVote and usually with long election timeouts, so that candidates wait for
// delayed votes.
func longElections(rng Source, c *raftsim.Config) {
	noPreVote(rng, c)
	setMembers(c, rng.Pick("members", 3, 3, 5))
	if c.Timing != longTiming && rng("long", 4) > 0 {
		c.Timing = longTiming
		prepareForAttack(c, rng)
	}
}

// smallBatches configures c to favor one or two entries per AppendEntries and long election timeouts.
func smallBatches(rng Source, c *raftsim.Config) {
	setMembers(c, rng.Pick("members", 3, 3, 4, 5))
	c.Batch = rng.Pick("batch", 1, 1, 2, 64)
	c.Options.PreVote = rng("pre-vote", 4) == 3
	c.Options.Stickiness, c.Options.LeaseRead = false, false
	c.Timing = usuallyLongTiming(rng)
	prepareForAttack(c, rng)
}

// usuallyLongTiming returns longTiming two times in three: whenever one of the factors is 0.
func usuallyLongTiming(rng Source) raftsim.Timing {
	return []raftsim.Timing{longTiming, shortTiming, defaultTiming}[rng("timing", 2)*rng("usual", 3)]
}

// enableForwarding configures c so that followers forward client requests to the leader.
func enableForwarding(rng Source, c *raftsim.Config) {
	c.Options.Forward = true
	prepareForAttack(c, rng)
}

// evenCluster configures c with four or six members, so that neither half of the cluster is a majority.
func evenCluster(rng Source, c *raftsim.Config) {
	setMembers(c, rng.Pick("members", 4, 4, 4, 4, 4, 6))
	c.Options.PreVote = rng.CoinFlip("pre-vote")
	c.Options.LeaseRead = false
	c.Timing = rng.Pick("timing", defaultTiming, shortTiming)
	if rng.CoinFlip("snapshots") {
		smallSnapshots(rng, c)
		c.Snapshots.Every = 1 + rng("often", 2)*rng("every", 3)
	}
	prepareForAttack(c, rng)
}

// lingeringLeaders configures c without CheckQuorum, so that an isolated leader keeps leading until it sees a higher
// term. The cluster also gets an even size and frequent snapshots.
func lingeringLeaders(rng Source, c *raftsim.Config) {
	evenCluster(rng, c)
	c.Options.PreVote = false
	c.Options.Stickiness = false
	c.Options.CheckQuorum = false
	smallSnapshots(rng, c)
	c.Snapshots.Every = 1 + rng("often", 3)
	if rng("long", 4) > 0 && c.Timing != longTiming {
		c.Timing = longTiming
		prepareForAttack(c, rng)
	}
}

// driftingClocks configures c with lease-based reads and, usually, clocks that drift apart.
func driftingClocks(rng Source, c *raftsim.Config) {
	c.Options.CheckQuorum = true
	c.Options.Stickiness = true
	c.Options.LeaseRead = true
	c.Clocks.Drift = rng.Pick[int64]("drift", 0, 200_000, 400_000, 400_000)
	c.Timing = usuallyLongTiming(rng)
	prepareForAttack(c, rng)
}

// tinyCluster configures c with one or two initial members, so that adding a member changes what a quorum is.
func tinyCluster(rng Source, c *raftsim.Config) {
	setMembers(c, rng.Pick("members", 1, 1, 2))
	prepareForAttack(c, rng)
}

// lockClients configures c so that all workload clients compete for one lock, for long enough that leases can expire.
func lockClients(rng Source, c *raftsim.Config) {
	prepareForAttack(c, rng)
	lastAction(c).At = millis(rng, "end", 2500, 5000)
	for i := range c.Clients {
		if c.Clients[i].Workload != nil {
			c.Clients[i].Workload = lockWorkload()
		}
	}
}

// frequentSnapshots configures c to snapshot every one to three entries, retain at most one entry after compaction,
// and drop no messages at random.
func frequentSnapshots(rng Source, c *raftsim.Config) {
	prepareForAttack(c, rng)
	setMembers(c, rng.Pick("members", 3, 3, 5))
	c.Network.Drop = 0
	c.Snapshots = raftsim.Snapshots{Every: 1 + rng("every", 3), Keep: rng.Pick("keep", 0, 0, 1), Chunk: 4096}
}

// smallSnapshots configures c to snapshot at least every 16 entries, and to send snapshots in small chunks.
func smallSnapshots(rng Source, c *raftsim.Config) {
	c.Snapshots = raftsim.Snapshots{
		Every: 1 + rng("every", 1<<rng("seldom", 5)),
		Keep:  rng("keep", 4),
		Chunk: 64 + rng("chunk", 400),
	}
}
