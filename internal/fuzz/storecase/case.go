// Package storecase generates test cases for the store rather than for consensus.
package storecase

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/fuzz/generate"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const ms = unit.Millisecond

// New returns a random test case. It schedules requests of all kinds with all options, invalid ones too, and watches.
// Most of these cases have one member and no faults, which is cheap.
func New(p *generate.Profile, rng generate.Source) fuzz.Case {
	c := generate.Case(p, rng).Config
	last := c.Schedule[len(c.Schedule)-1]
	faultsEnd, settle := last.At, last.Action.(action.Settle)
	removeWorkloads(&c) // their invariants don't survive the deletion of arbitrary keys
	if rng("faults", 8) > 0 {
		c.Members, c.Schedule, faultsEnd = []int{1, 1, 1, 3}[rng("members", 4)], nil, 0
		c.Network.Drop, c.Timing = 0, raftsim.DefaultConfig(1).Timing
	}
	c.StepBudget = []int{0, 1 + rng("step budget", 4), 1 + rng("step budget", 64)}[rng("budget", 3)]
	c.Timing.MinTTL = choose[kv.TTL](rng, "min ttl", 0, 0, 1, 2)
	if rng("quota", 4) == 3 {
		c.Quota = int64(1 + rng("quota", 256<<rng("more quota", 8)))
	}
	g := newRequestGenerator(rng)
	c.Network.Bandwidth = 0
	if g.numKeys > 0 || g.hasLargeValues { // frequent snapshots in small chunks would take most of the time
		c.Snapshots.Every, c.Snapshots.Chunk = 16+rng("snapshots", 64), 1<<20
	}
	end := max(faultsEnd, scheduleRequests(&c, g)+ms)
	if rng("auth", 4) == 3 {
		addAuth(&c, g, end-ms)
	}
	fuzz.SortByTime(c.Schedule)
	c.Schedule = append(c.Schedule, action.Scheduled{At: end, Action: settle})
	return fuzz.Case{Config: c, Length: end + settle.Within, Audit: true}
}

// removeWorkloads removes all clients that are not manual from c, the actions that refer to them, and the final
// action.Settle.
func removeWorkloads(c *raftsim.Config) {
	c.Clients = slices.DeleteFunc(c.Clients, func(x raftsim.Client) bool { return !x.Manual })
	scope := c.Scope()
	c.Schedule = slices.DeleteFunc(slices.Clone(c.Schedule[:len(c.Schedule)-1]), func(s action.Scheduled) bool {
		return s.Validate(scope) != nil
	})
}

// scheduleRequests adds clients to c, and schedules g's requests and a few watches for them. It returns the time of
// the last action.
func scheduleRequests(c *raftsim.Config, g *requestGenerator) (end unit.Time) {
	rng := g.rng
	addClients := func(prefix string, n int) (pick func() string) {
		for i := range n {
			c.Clients = append(c.Clients, raftsim.Client{Name: fmt.Sprint(prefix, i), Manual: true, Timeout: 500 * ms})
		}
		return func() string { return fmt.Sprint(prefix, rng("client", n)) }
	}
	client, watcher := addClients("r", 1+rng("clients", 3)), addClients("w", 1+rng("watchers", 3))
	if rng.OneInThree("slow watcher") {
		watch := g.watch()
		watch.Window = 1 + rng("window", 3)
		think := unit.Range{Min: ms, Max: rng.Millis("think", 1, 200)}
		c.Clients = append(c.Clients, raftsim.Client{Name: "slow", Watch: &watch, Think: think, Timeout: 500 * ms})
	}
	member := func() action.Target { return action.Target(1 + rng("member", c.Members)) }
	add := func(at unit.Time, a action.Action) {
		c.Schedule, end = append(c.Schedule, action.Scheduled{At: at, Action: a}), max(end, at)
	}
	at, longestPause := c.Timing.Election.Max, 4<<rng("pace", 5)
	for range g.numRequests {
		at += rng.Millis("pause", 0, longestPause)
		r := g.request()
		add(at, action.Invoke{Client: client(), Member: member(), Request: r})
		if grant, ok := r.(kv.LeaseGrantRequest); ok && grant.TTL == 1 && rng.CoinFlip("at expiry") {
			expiry := at + unit.Second + rng.Millis("around", -10, 20)
			add(expiry, action.Invoke{Client: client(), Member: member(), Request: g.leaseUse(grant.ID)})
		}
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
func (g *requestGenerator) watch() action.Watch {
	x := action.Watch{
		Span: g.span(), PrevKV: g.rng.CoinFlip("prev kv"), RequireLeader: g.rng.OneInThree("require leader"),
	}
	if x.Validate() != nil {
		x.Span = kv.Prefix("")
	}
	if g.rng.CoinFlip("start") {
		x.Start = max(0, g.someRevision())
	}
	return x
}
