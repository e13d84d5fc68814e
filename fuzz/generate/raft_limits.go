package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// randomizeRaftLimits lowers a random subset of the limits of the Raft core in a third of the cases. Its choices depend
// only on c.Seed.
func randomizeRaftLimits(c *raftsim.Config) {
	rng := mix.NewSource(c.Seed)
	if !rng.OneInThree("raft limits") {
		return
	}

	// limit returns the default, or a number up to 2^bits. Each order of magnitude is equally likely.
	limit := func(label string, bits int) int {
		if rng.CoinFlip(label) {
			return 0
		}
		return 1 + rng(label, 1<<rng(label, bits+1))
	}
	c.RaftLimits = raftsim.RaftLimits{
		MaxMessageBytes: limit("message", 8), MaxInflight: limit("inflight", 3),
		MaxInflightBytes: limit("inflight bytes", 8), MaxUncommittedBytes: limit("uncommitted", 9),
		MaxKeepEntries: limit("max keep", 5),
	}

	if c.Network.Latency.Max <= 2*ms && c.Network.Drop == 0 { // otherwise a snapshot would take minutes
		c.Snapshots.Chunk = min(c.Snapshots.Chunk, 16+rng("chunk", 64))
	}
}

// Stress returns a random test case with a burst of requests during faults, or with a long time without a leader.
func Stress(p *Profile, rng Source) fuzz.Case {
	c := Case(p, rng)
	if rng.CoinFlip("outage") {
		return withOutage(rng, &c.Config)
	}
	addBurstDuringFaults(rng, &c.Config)
	c.Config.Schedule = action.Sorted(c.Config.Schedule)
	return c
}

// addBurstDuringFaults adds up to 512 concurrent requests at one member, on a network that duplicates and reorders
// messages. They use many keys, so that the history can be checked even if most outcomes are unknown.
func addBurstDuringFaults(rng Source, c *raftsim.Config) {
	c.Network.Reorder = unit.Always
	c.Network.Duplicate = unit.PerMillion(rng("duplicate", 300_000))
	c.Network.Bandwidth = 0
	faultsEnd := lastAction(c).At
	at := faultsEnd * unit.Time(50+rng("burst at", 50)) / 100
	addBurst(rng, c, at, 1+rng("burst size", 64<<rng("larger", 4)), 2*unit.Second, func(i int) int { return i / 2 })
}

// withOutage replaces the faults by a partition of all members that outlasts the time for which requests wait for a
// leader. It adds clients that wait even longer, and a watcher that requires a leader.
func withOutage(rng Source, x *raftsim.Config) fuzz.Case {
	start := x.Timing.Election.Max + millis(rng, "outage at", 0, 300)
	end := start + 5*unit.Second + 5*x.Timing.Election.Max
	x.Schedule = nil
	for _, id := range initialMembers(x) {
		addAction(x, start, action.Partition{A: targets(id)})
	}

	for i := range x.Clients {
		if client := &x.Clients[i]; client.Workload != nil {
			client.Timeout = millis(rng, "timeout", 1000, 12_000)
			client.Think = unit.Range{Min: 20 * ms, Max: 400 * ms}
		}
	}

	requests := []kv.Request{
		kv.PutRequest{Key: "outage", Value: "1"},
		kv.Get("outage"),
		kv.LeaseKeepAliveRequest{ID: 1},
		kv.LeaseTimeToLiveRequest{ID: 1},
	}
	for i, request := range requests {
		name := fmt.Sprint("patient", i)
		addManualClient(x, name, 20*unit.Second)
		at := start + x.Timing.Election.Max*unit.Time(rng("request at", 300))/100
		addAction(x, at, action.Invoke{Client: name, Member: randomMember(rng, x), Request: request})
	}

	x.Clients = append(x.Clients, raftsim.Client{
		Name: "led", Watch: &action.Watch{Span: kv.Prefix(""), Start: 1, RequireLeader: true}, Timeout: 500 * ms,
		Think: unit.Range{Min: 50 * ms, Max: 300 * ms},
	})
	return settledCase(*x, end)
}
