package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

const (
	ms = unit.Millisecond
	// settleLimit is how long a cluster may take to settle after its faults.
	settleLimit = 60 * unit.Second
)

// Case draws a random case for a profile: a cluster, clients, and faults that all end after
// some seconds.
func Case(p *Profile, draw Source) fuzz.Case {
	s := p.draw(draw)
	c := raftsim.DefaultConfig(sizes[draw("members", len(sizes))])
	c.Seed = uint64(draw("seed", 1<<30))
	drawOptions(draw, &s, &c)
	drawCluster(draw, &s, &c)
	length := draw.millis("length", 300, 600<<draw("longer", 4))
	drawClients(draw, &s, &c, length)
	c.Schedule = append(drawSchedule(draw, &s, &c, length), action.Scheduled{At: length, Action: action.Settle{Within: settleLimit}})
	return fuzz.Case{Config: c, Length: length + settleLimit}
}

// FaultFree generates a case for the property Responsiveness: a healthy cluster, its usual
// clients, and a burst of up to 256 concurrent requests at one member.
func FaultFree(p *Profile, rng Source) fuzz.Case {
	c := Case(p, rng).Config
	c.Schedule, c.Network.Drop, c.Network.Bandwidth = nil, 0, 0
	at := c.Timing.Election.Max + rng.millis("burst at", 100, 400)
	member := action.Target(1 + rng("burst member", c.Members))
	for i := range 1 + rng("burst size", 256) {
		name, key := fmt.Sprint("b", i), fmt.Sprint("burst/", rng("burst key", 8))
		invoke := action.Invoke{Client: name, Member: member, Request: kv.PutRequest{Key: key, Value: name}}
		if rng.oneInThree("burst read") {
			invoke.Request = kv.RangeRequest{Span: kv.Span{Key: key}}
		}
		c.Clients = append(c.Clients, raftsim.Client{Name: name, Manual: true, Timeout: settleLimit / 2})
		c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: invoke})
	}
	end := at + 200*ms
	c.Schedule = append(c.Schedule, action.Scheduled{At: end, Action: action.Settle{Within: settleLimit}})
	return fuzz.Case{Config: c, Length: end + settleLimit}
}

// sizes lists the cluster sizes. Common ones appear more than once, so that they are drawn more
// often.
var sizes = []int{1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 5, 6, 7}

func drawOptions(draw Source, s *swarm, c *raftsim.Config) {
	if s[paperRules] {
		c.Options = raft.PaperOptions()
		c.Options.FastBacktrack = draw.yes("fast backtrack")
		c.Options.Forward = draw.yes("forward")
		c.Options.EmptyHeartbeat = draw.yes("empty heartbeat")
		c.Options.NoOp = draw.yes("no-op")
	}
	if s[leaseReads] {
		c.Options.CheckQuorum, c.Options.Stickiness, c.Options.LeaseRead = true, true, true
	}
}

func drawCluster(draw Source, s *swarm, c *raftsim.Config) {
	if s[clocks] {
		c.Clocks = raftsim.Clocks{Offset: draw.millis("offset", 0, 2000), Drift: int64(draw("drift", 100_000<<draw("more drift", 3)))}
	}
	c.Timing = timings[draw("timing", len(timings))]
	c.Batch = []int{64, 64, 1, 2}[draw("batch", 4)]
	longest := draw.millis("latency", 1, 20)
	c.Network.Latency = action.Latency{
		Range: unit.Range{Min: longest / unit.Time(1+draw("shortest", 4)), Max: longest}, Shape: random.Shape(draw("shape", 3)),
	}
	c.Network.Reorder = unit.PerMillion(draw("reorder", 3)) * unit.Always / 2
	c.Network.Bandwidth = int64(draw("bandwidth", 3)) * 1_000_000
	if s[drops] {
		c.Network.Drop = unit.PerMillion(draw("drop", 200_001))
	}
	if s[duplicates] {
		c.Network.Duplicate = unit.PerMillion(draw("duplicate", 200_000))
	}
	c.Disk.Sync.Max = c.Disk.Sync.Min + draw.millis("sync", 0, 20)
	if s[snapshots] {
		c.Snapshots = raftsim.Snapshots{
			Every: 1 + draw("snapshots", 2<<draw("seldom", 6)), Keep: draw("keep", 1<<draw("more", 5)), Chunk: 64 + draw("chunk", 4000),
		}
	}
}

// timings lists the timers of the members: the defaults, short ones, and long ones that leave
// elections to explicit time-outs.
var timings = []raftsim.Timing{
	raftsim.DefaultConfig(1).Timing, raftsim.DefaultConfig(1).Timing,
	{Election: unit.Range{Min: 50 * ms, Max: 100 * ms}, Heartbeat: 15 * ms},
	{Election: unit.Range{Min: 1000 * ms, Max: 2000 * ms}, Heartbeat: 50 * ms},
}

// drawClients draws clients with workloads, and clients that watch keys.
func drawClients(draw Source, s *swarm, c *raftsim.Config, length unit.Time) {
	kinds := workloads(s)
	for i := range 1 + draw("clients", 5) {
		x := raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 300 * ms, Think: unit.Range{Min: ms, Max: 40 * ms},
			Workload: kinds[draw("workload", len(kinds))].Clone(),
		}
		if s[retries] {
			x.Retries = draw("retries", 3)
		}
		if draw.oneInThree("entry") {
			x.Endpoint = []action.Target{action.Leader, 1}[draw("which", 2)]
		}
		c.Clients = append(c.Clients, x)
	}
	if s[clientPauses] {
		for at := unit.Time(0); at < length; at += draw.millis("interval", 1, 1500) {
			a := drawClientFault(draw, c.Clients[draw("client", len(c.Clients))].Name)
			c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: a})
		}
	}
	for _, name := range manualClients {
		c.Clients = append(c.Clients, raftsim.Client{Name: name, Manual: true, Timeout: 200 * ms})
	}
	if s[watches] {
		c.Clients = append(c.Clients, watchers()...)
	}
}

// drawClientFault draws a fault between a client and the cluster, most often a pause.
func drawClientFault(draw Source, client string) action.Action {
	edit := action.RequestFault{Client: client, Response: draw.yes("answer")}
	switch draw("client fault", 6) {
	case 0:
		return action.Disconnect{Client: client}
	case 1:
		return edit
	case 2:
		edit.Fault, edit.By = action.Delay, draw.millis("delay", 1, 1000)
		return edit
	default:
		return action.PauseClient{Client: client, For: draw.millis("pause", 1, 3000)}
	}
}

// workloads returns the workloads that the run's features allow, at least one.
func workloads(s *swarm) (list []raftsim.Workload) {
	add := func(f feature, w raftsim.Workload) {
		if s[f] {
			list = append(list, w)
		}
	}
	add(counters, &workload.CASCounter{Key: "n"})
	add(registers, &workload.Register{Keys: 3, Prefix: "k", Writes: unit.Always / 2, Serializable: unit.Always / 4})
	add(banks, &workload.Bank{Prefix: "b/", Accounts: 3, Balance: 50})
	add(locks, lockWorkload())
	add(elections, &workload.Election{Prefix: "e/", TTL: 1, Term: unit.Range{Max: unit.Second}, Pause: unit.Range{Max: 300 * ms}})
	add(leases, &workload.Lease{Prefix: "s/", TTL: 1, Lifetime: unit.Range{Max: unit.Second}, Expire: unit.Always / 2})
	add(mixed, &workload.Mixed{
		Keys: 3, Prefix: "k", Serializable: unit.Always / 4, Compact: unit.Always / 30, Leases: unit.Always / 5, TTL: 1,
	})
	if list == nil {
		list = append(list, &workload.Register{Keys: 2, Prefix: "k", Writes: unit.Always / 2})
	}
	return list
}

// lockWorkload returns the workload of clients that compete for one lock.
func lockWorkload() raftsim.Workload {
	return &workload.Lock{Key: "lock", Resource: "precious", Fenced: true, TTL: 1, Work: unit.Range{Max: 300 * ms}, Writes: 3}
}

func watchers() []raftsim.Client {
	return []raftsim.Client{
		{Name: "all", Watch: &action.Watch{Span: kv.Prefix(""), Start: 1}, Timeout: 500 * ms},
		{
			Name: "slow", Watch: &action.Watch{Span: kv.Span{Key: "k0"}, Start: 1, Window: 1}, Timeout: 500 * ms,
			Think: unit.Range{Min: 50 * ms, Max: 300 * ms},
		},
		{
			Name: "late", Watch: &action.Watch{Span: kv.Prefix("k"), Start: 1, PrevKV: true, Progress: true, Window: 1}, Timeout: 200 * ms,
			Think: unit.Range{Min: 20 * ms, Max: 200 * ms},
		},
	}
}
