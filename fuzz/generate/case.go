package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const (
	ms = unit.Millisecond
	// settleLimit is how long a cluster may take to recover after the last fault has been repaired.
	settleLimit = 60 * unit.Second
)

// Case returns a random test case that uses a random subset of the fault types, options and workloads in p. The faults
// usually end after a few seconds, and the cluster must then recover.
func Case(p *Profile, rng Source) fuzz.Case {
	s := p.randomSubset(rng)
	c := raftsim.DefaultConfig(rng.Pick("members", clusterSizes...))
	c.Seed = uint64(rng("seed", 1<<30))
	// Half of the cases keep the default budget, 0. The others spread their work over many steps.
	c.StepBudget = []int{0, 0, 0, 1, 2, 8}[c.Seed%6]
	randomizeOptions(rng, &s, &c)
	randomizeCluster(rng, &s, &c)
	randomizeRaftLimits(&c)
	hasUnusualSettings := isUnusual(rng, "settings")
	if hasUnusualSettings {
		varySettings(rng, &c)
	}

	length := millis(rng, "length", 300, 600<<rng("longer", 4))
	addRandomClients(rng, &s, &c, length)
	if isUnusual(rng, "bulk data") {
		addBulkData(rng, &c)
	}
	c.Schedule = randomSchedule(rng, &s, &c, length, randomPace(rng))
	if hasUnusualSettings && rng.CoinFlip("stretch") {
		length = stretchToTimeouts(&c, length)
	}
	return settledCase(c, length)
}

// settledCase returns a case of c in which all faults stop at faultsEnd, and the cluster must then recover.
func settledCase(c raftsim.Config, faultsEnd unit.Time) fuzz.Case {
	c.Schedule = action.Sorted(c.Schedule)
	addAction(&c, faultsEnd, action.Settle{Within: settleLimit, DrainAfter: loadTime(&c)})
	return fuzz.Case{Config: c, Length: faultsEnd + settleLimit}
}

// loadTime returns how long the workloads of c continue after the faults, or 0 for the whole settleLimit.
func loadTime(c *raftsim.Config) unit.Time {
	length := randomLoadTime(c.Seed)

	// Each snapshot encodes the whole history, so with frequent snapshots the cost is quadratic in the load's length.
	const (
		maxFrequentEvery = 16 // snapshots count as frequent up to this many entries apart
		maxLength        = 2 * unit.Second
	)
	hasFrequentSnapshots := c.Snapshots.Every > 0 && c.Snapshots.Every <= maxFrequentEvery
	isLong := length == 0 || length > maxLength
	if hasFrequentSnapshots && isLong {
		return maxLength
	}
	return length
}

// randomLoadTime returns a time from 125 ms to 32 s, or 0. Each time is four times as long as the previous one and a
// quarter as likely, so that a campaign spends equally much on each.
func randomLoadTime(seed uint64) unit.Time {
	rng := mix.NewSource(^seed) // randomizeRaftLimits uses the seed itself
	for length := 125 * ms; length < settleLimit; length *= 4 {
		if rng("longer load", 4) < 3 {
			return length
		}
	}
	return 0
}

// addAction appends a to the schedule of c.
func addAction(c *raftsim.Config, at unit.Time, a action.Action) {
	c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: a})
}

// removeInvalidActions removes the actions that refer to missing members and clients from c.
func removeInvalidActions(c *raftsim.Config) {
	scope := c.Scope()
	c.Schedule = lists.Filter(c.Schedule, func(s action.Scheduled) bool { return s.Validate(scope) == nil })
}

// lastAction returns the end of the schedule. In a generated case, that is the action.Settle that ends the faults.
func lastAction(c *raftsim.Config) *action.Scheduled { return &c.Schedule[len(c.Schedule)-1] }

// addManualClient adds a client that sends only the requests that the schedule lists.
func addManualClient(c *raftsim.Config, name string, timeout unit.Time) {
	c.Clients = append(c.Clients, raftsim.Client{Name: name, Manual: true, Timeout: timeout})
}

// FaultFree returns a random test case without faults, in which one member receives a burst of up to 256 concurrent
// requests. It tests the Responsiveness property.
func FaultFree(p *Profile, rng Source) fuzz.Case {
	c := Case(p, rng).Config
	c.Schedule = nil
	c.Network.Drop, c.Network.PacketLoss = 0, 0
	c.Network.Bandwidth = 0
	c.RaftLimits.MaxUncommittedBytes = 0 // it allows the leader to drop proposals

	at := c.Timing.Election.Max + millis(rng, "burst at", 100, 400)
	addBurst(rng, &c, at, 1+rng("burst size", 256), settleLimit/2, func(int) int { return rng("burst key", 8) })
	return settledCase(c, at+200*ms)
}

// addBurst makes n new clients send one member a put or a get at the same time. Client i uses the key number keyOf(i).
func addBurst(rng Source, c *raftsim.Config, at unit.Time, n int, timeout unit.Time, keyOf func(i int) int) {
	member := randomMember(rng, c)
	for i := range n {
		name := fmt.Sprint("b", i)
		key := fmt.Sprint("burst/", keyOf(i))
		invoke := action.Invoke{Client: name, Member: member, Request: kv.PutRequest{Key: key, Value: name}}
		if rng.OneInThree("burst read") {
			invoke.Request = kv.Get(key)
		}
		addManualClient(c, name, timeout)
		addAction(c, at, invoke)
	}
}

// clusterSizes lists the possible numbers of members. Common ones are repeated to give them more weight.
var clusterSizes = []int{1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 5, 6, 7}

// randomizeOptions sets the Raft options in c at random, within the features that s enables.
func randomizeOptions(rng Source, s *featureSet, c *raftsim.Config) {
	if s[paperRules] {
		c.Options = raft.PaperOptions()
		c.Options.FastBacktrack = rng.CoinFlip("fast backtrack")
		c.Options.Forward = rng.CoinFlip("forward")
		c.Options.EmptyHeartbeat = rng.CoinFlip("empty heartbeat")
		c.Options.NoOp = rng.CoinFlip("no-op")
		c.Options.StopAndWait = c.Seed%5 == 0
	}
	if s[leaseReads] {
		c.Options.CheckQuorum = true
		c.Options.Stickiness = true
		c.Options.LeaseRead = true
	}
}

// randomizeCluster sets the clock, timer, network, disk and snapshot parameters in c at random, within the features
// that s enables.
func randomizeCluster(rng Source, s *featureSet, c *raftsim.Config) {
	if s[clockFaults] {
		c.Clocks = raftsim.Clocks{
			Offset: millis(rng, "offset", 0, 2000),
			Drift:  int64(rng("drift", 100_000<<rng("more drift", 3))),
		}
	}
	c.Timing = rng.Pick("timing", defaultTiming, defaultTiming, shortTiming, longTiming)
	c.Batch = rng.Pick("batch", 64, 64, 1, 2)

	longest := millis(rng, "latency", 1, 20)
	c.Network.Latency = action.Latency{
		Min: longest / unit.Time(1+rng("shortest", 4)), Max: longest,
		Shape: random.Shape(rng("shape", 3)),
	}
	c.Network.Reorder = rng.Pick("reorder", 0, unit.Always/2, unit.Always)
	c.Network.Bandwidth = rng.Pick[int64]("bandwidth", 0, 1_000_000, 2_000_000)
	if s[drops] {
		c.Network.Drop = unit.PerMillion(rng("drop", 200_001))
		c.Network.PacketLoss = randomPacketLoss(rng)
	}
	if s[duplicates] {
		c.Network.Duplicate = unit.PerMillion(rng("duplicate", 200_000))
	}

	c.Disk.Sync.Max = c.Disk.Sync.Min + millis(rng, "sync", 0, 20)
	if s[slowDisks] {
		c.Disk.Write.Max = c.Disk.Write.Min + millis(rng, "write", 0, 2)
	}

	if rng("corrupt check", 4) == 3 {
		c.CorruptCheckTime = millis(rng, "corrupt check time", 20, 1000)
	}
	if s[snapshots] {
		c.Snapshots = raftsim.Snapshots{
			Every: 1 + rng("snapshots", 2<<rng("seldom", 6)),
			Keep:  rng("keep", 1<<rng("more", 5)),
			Chunk: 64 + rng("chunk", 4000),
		}
	}
}

// The election and heartbeat timeouts to choose from. With longTiming, most elections are started by injected
// action.Timeouts.
var (
	defaultTiming = raftsim.DefaultConfig(1).Timing
	shortTiming   = raftsim.Timing{Election: unit.Range{Min: 50 * ms, Max: 100 * ms}, Heartbeat: 15 * ms}
	longTiming    = raftsim.Timing{Election: unit.Range{Min: 1000 * ms, Max: 2000 * ms}, Heartbeat: 50 * ms}
)
