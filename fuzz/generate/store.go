package generate

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/kvgen"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// storeGenerator adds watches, callers and the management of users to the store's requests.
type storeGenerator struct {
	*kvgen.Generator
	rng Source
}

// Store returns a random test case for the store rather than for consensus. It schedules requests of all kinds with all
// options, invalid ones too, and watches. Most of these cases have one member and no faults, which is cheap.
func Store(p *Profile, rng Source) fuzz.Case {
	c := Case(p, rng).Config
	faultsEnd := lastAction(&c).At
	removeWorkloads(&c) // their invariants don't survive the deletion of arbitrary keys
	if rng("faults", 8) > 0 {
		c.Members = rng.Pick("members", 1, 1, 1, 3)
		c.Schedule = nil
		faultsEnd = 0
		c.Network.Drop = 0
		c.Timing = defaultTiming
	}

	c.StepBudget = rng.Pick("budget", 0, 1+rng("step budget", 4), 1+rng("step budget", 64))
	c.Timing.MinTTL = vary(rng, "min ttl", rng.Pick[kv.TTL]("min ttl", 0, 0, 1, 2), 1, 3600)
	if rng("quota", 4) == 3 {
		c.Quota = int64(1 + rng("quota", 256<<rng("more quota", 8)))
	}

	g := &storeGenerator{kvgen.New(rng), rng}
	c.Network.Bandwidth = 0
	if g.IsLarge() { // frequent snapshots in small chunks would take most of the time
		c.Snapshots.Every = 16 + rng("snapshots", 64)
		c.Snapshots.Chunk = 1 << 20
	}

	end := max(faultsEnd, scheduleRequests(&c, g)+ms)
	if rng.CoinFlip("auth") {
		addAuth(&c, g, c.Timing.Election.Max, end-ms) // by then, a leader is likely
	}

	x := settledCase(c, end)
	x.Audit = true
	return x
}

// removeWorkloads removes all clients that are not manual from c, the actions that refer to them, and the final
// action.Settle.
func removeWorkloads(c *raftsim.Config) {
	c.Clients = slices.DeleteFunc(c.Clients, func(x raftsim.Client) bool { return !x.Manual })
	c.Schedule = c.Schedule[:len(c.Schedule)-1]
	removeInvalidActions(c)
}

// scheduleRequests adds clients to c, and schedules g's requests and a few watches for them. It returns the time of
// the last action.
func scheduleRequests(c *raftsim.Config, g *storeGenerator) (end unit.Time) {
	rng := g.rng
	addClients := func(prefix string, n int) (pick func() string) {
		for i := range n {
			addManualClient(c, fmt.Sprint(prefix, i), 500*ms)
		}
		return func() string { return fmt.Sprint(prefix, rng("client", n)) }
	}
	client := addClients("r", 1+rng("clients", 3))
	watcher := addClients("w", 1+rng("watchers", 3))
	if rng.OneInThree("slow watcher") {
		watch := g.watch()
		watch.Window = 1 + rng("window", 3)
		think := unit.Range{Min: ms, Max: millis(rng, "think", 1, 200)}
		c.Clients = append(c.Clients, raftsim.Client{Name: "slow", Watch: &watch, Think: think, Timeout: 500 * ms})
	}

	member := func() action.Target { return randomMember(rng, c) }
	add := func(at unit.Time, a action.Action) {
		addAction(c, at, a)
		end = max(end, at)
	}

	at := c.Timing.Election.Max
	longestPause := 4 << rng("pace", 5)
	for range g.Length {
		at += millis(rng, "pause", 0, longestPause)
		r := g.Request()
		add(at, action.Invoke{Client: client(), Member: member(), Request: r})
		// Use the lease at about the time when it expires.
		if grant, ok := r.(kv.LeaseGrantRequest); ok && grant.TTL == 1 && rng.CoinFlip("at expiry") {
			expiry := at + unit.Second + millis(rng, "around", -10, 20)
			add(expiry, action.Invoke{Client: client(), Member: member(), Request: g.LeaseUse(grant.ID)})
		}

		// After one request in twelve, do something with a watch.
		switch rng("watch", 48) {
		case 0, 1:
			add(at, action.StartWatch{Client: watcher(), Member: member(), Watch: g.watch()})
		case 2:
			add(at, action.RequestProgress{Client: watcher()})
		case 3:
			if rng.OneInThree("stop") {
				add(at, action.StopWatch{Client: watcher()})
			}
		}
	}
	return end
}

// watch returns a valid watch that starts now, in the past or in the future.
func (g *storeGenerator) watch() action.Watch {
	x := action.Watch{
		Span: g.Span(), PrevKV: g.rng.CoinFlip("prev kv"), RequireLeader: g.rng.OneInThree("require leader"),
		Once: isUnusual(g.rng, "once"),
	}
	if x.Validate() != nil {
		x.Span = kv.Prefix("")
	}
	if g.rng.CoinFlip("start") {
		x.Start = max(0, g.Revision())
	}
	return x
}
