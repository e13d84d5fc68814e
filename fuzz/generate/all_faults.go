package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// The runs in this file are for the simulator's own tests. The fuzzer omits half of the faults in each run, whereas
// here they all occur together.

// FaultPeriod is the initial part of a run of CrashConfig or StressConfig during which faults are injected.
const FaultPeriod = 4 * unit.Second

// SettleTimeout is how long a cluster may take to recover after action.Settle has ended all faults.
const SettleTimeout = 60 * unit.Second

// CrashConfig returns a run with crashes and partitions, on a network that lets Raft make progress. After
// FaultPeriod, all partitions are healed and all members are up.
func CrashConfig(rng Source) raftsim.Config {
	c := randomCluster(rng)
	repair := action.Scheduled{At: FaultPeriod, Action: action.EndFaults{}}
	c.Schedule = append(crashesAndPartitions.AllFaults(&c, FaultPeriod, 600, rng), repair)
	return c
}

// randomCluster returns a cluster whose clients increment counters, without a schedule.
func randomCluster(rng Source) raftsim.Config {
	c := raftsim.DefaultConfig(1 + rng("members", action.MaxMembers))
	c.Seed = uint64(rng("seed", 1<<30))
	if rng.CoinFlip("paper") {
		c.Options = raft.PaperOptions()
		c.Options.NoOp = rng.CoinFlip("no-op")
	}

	c.Network.Reorder = unit.Always
	c.Network.Drop = unit.PerMillion(rng("drop", 200_001))
	longest := unit.Time(1+rng("latency", 20)) * unit.Millisecond
	c.Network.Latency.Range = unit.Range{Min: longest / unit.Time(1+rng("shortest", 4)), Max: longest}
	c.Disk.Sync.Max = c.Disk.Sync.Min + unit.Time(rng("sync", 20))*unit.Millisecond

	for i := range 1 + rng("clients", 4) {
		c.Clients = append(c.Clients, raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 500 * unit.Millisecond,
			Think:    unit.Range{Min: unit.Millisecond, Max: 40 * unit.Millisecond},
			Workload: &workload.CASCounter{Key: fmt.Sprint("k", i/3), Increments: 10},
		})
	}
	return c
}

// StressConfig returns a run with up to seven members and every fault that a cluster must survive, followed by Settle.
func StressConfig(rng Source) raftsim.Config {
	c := randomCluster(rng)
	c.Members = 1 + rng("members", 7)
	if c.Options.PreVote && rng.CoinFlip("lease reads") {
		c.Options.LeaseRead = true
	}

	c.Clocks.Offset = unit.Time(rng("offset", 2000)) * unit.Millisecond
	c.Clocks.Drift = int64(rng("drift", 20_000))
	c.Network.Duplicate = unit.PerMillion(rng("duplicate", 100_000))
	c.Network.Reorder = unit.PerMillion(rng("reorder", 1_000_001))
	c.Network.Latency.Shape = random.Shape(rng("shape", 3))
	c.Network.Bandwidth = int64(rng("bandwidth", 3)) * 1_000_000
	c.Snapshots = raftsim.Snapshots{
		Every: 1 + rng("snapshots", 60), Keep: rng("keep", 20), Chunk: 64 + rng("chunk", 4000),
	}

	c.Schedule = Everything.AllFaults(&c, FaultPeriod, 400, rng)
	addAction(&c, FaultPeriod, action.Settle{Within: SettleTimeout, DrainAfter: unit.Second / 2})
	return c
}

// RecoveryConfig returns a run with all faults, in which an operator creates one or two new clusters from a surviving
// member or a snapshot.
func RecoveryConfig(rng Source) raftsim.Config {
	c := StressConfig(rng)
	addRecoveries(&c, rng)
	return c
}
