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
func prepareForAttack(c *fuzz.Case, draw Source) {
	end := draw.millis("end", 800, 2500)
	c.Config.Schedule[len(c.Config.Schedule)-1].At = end
	if c.Config.Timing.Election.Min >= unit.Second {
		c.Config.Schedule = slices.Insert(c.Config.Schedule, 0, action.Scheduled{At: ms, Action: action.Timeout{Member: 1}})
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
func noPreVote(draw Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5, 5}[draw("members", 5)]
	c.Config.Options.PreVote = false
	if draw("hear", 4) > 0 { // no leader stickiness either
		c.Config.Options.Stickiness, c.Config.Options.LeaseRead = false, false
	}
	c.Config.Timing = timings[1+draw("timing", len(timings)-1)]
	prepareForAttack(c, draw)
}

// longElections is noPreVote with candidates that wait long for votes.
func longElections(draw Source, c *fuzz.Case) {
	noPreVote(draw, c)
	c.Config.Members = []int{3, 3, 5}[draw("members", 3)]
	if c.Config.Timing != timings[len(timings)-1] && draw("long", 4) > 0 {
		c.Config.Timing = timings[len(timings)-1]
		prepareForAttack(c, draw)
	}
}

// smallBatches sends few entries per message, with long timers.
func smallBatches(draw Source, c *fuzz.Case) {
	c.Config.Members = []int{3, 3, 4, 5}[draw("members", 4)]
	c.Config.Batch = []int{1, 1, 2, 64}[draw("batch", 4)]
	c.Config.Options.PreVote, c.Config.Options.Stickiness, c.Config.Options.LeaseRead = draw("pre-vote", 4) == 3, false, false
	c.Config.Timing = timings[len(timings)-1-draw("timing", 2)*draw("usual", 3)]
	prepareForAttack(c, draw)
}

func forwarding(draw Source, c *fuzz.Case) {
	c.Config.Options.Forward = true
	prepareForAttack(c, draw)
}

// evenCluster has an even number of members, so that neither half is a majority.
func evenCluster(draw Source, c *fuzz.Case) {
	c.Config.Members = []int{4, 4, 4, 4, 4, 6}[draw("members", 6)]
	c.Config.Options.PreVote, c.Config.Options.LeaseRead = draw.yes("pre-vote"), false
	c.Config.Timing = timings[1+draw("timing", 2)]
	if draw.yes("snapshots") {
		smallSnapshots(draw, c)
		c.Config.Snapshots.Every = 1 + draw("often", 2)*draw("every", 3)
	}
	prepareForAttack(c, draw)
}

// oldLeaders makes deposed leaders step down only when they hear a higher term, in an even
// cluster with small snapshots.
func oldLeaders(draw Source, c *fuzz.Case) {
	evenCluster(draw, c)
	c.Config.Options.PreVote, c.Config.Options.Stickiness, c.Config.Options.CheckQuorum = false, false, false
	smallSnapshots(draw, c)
	c.Config.Snapshots.Every = 1 + draw("often", 3)
	if draw("long", 4) > 0 && c.Config.Timing != timings[len(timings)-1] {
		c.Config.Timing = timings[len(timings)-1]
		prepareForAttack(c, draw)
	}
}

// driftingClocks turns on lease reads with clocks that drift apart.
func driftingClocks(draw Source, c *fuzz.Case) {
	c.Config.Options.CheckQuorum, c.Config.Options.Stickiness, c.Config.Options.LeaseRead = true, true, true
	c.Config.Clocks.Drift = []int64{0, 200_000, 400_000, 400_000}[draw("drift", 4)]
	c.Config.Timing = timings[len(timings)-1-draw("timing", 2)*draw("usual", 3)]
	prepareForAttack(c, draw)
}

// loneCluster starts with one or two members, so that a newly added member's vote is needed for
// a quorum.
func loneCluster(draw Source, c *fuzz.Case) {
	c.Config.Members = []int{1, 1, 2}[draw("members", 3)]
	prepareForAttack(c, draw)
}

// lockClients makes all clients compete for one lock, and runs long enough for leases to
// expire.
func lockClients(draw Source, c *fuzz.Case) {
	prepareForAttack(c, draw)
	end := draw.millis("end", 2500, 5000)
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
func frequentSnapshots(draw Source, c *fuzz.Case) {
	prepareForAttack(c, draw)
	c.Config.Members, c.Config.Network.Drop = []int{3, 3, 5}[draw("members", 3)], 0
	c.Config.Snapshots = raftsim.Snapshots{Every: 1 + draw("every", 3), Keep: draw("keep", 3) / 2, Chunk: 4096}
}

func smallSnapshots(draw Source, c *fuzz.Case) {
	c.Config.Snapshots = raftsim.Snapshots{Every: 1 + draw("every", 1<<draw("seldom", 5)), Keep: draw("keep", 4), Chunk: 64 + draw("chunk", 400)}
}
