package inject

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// weightedKind says how often a kind is chosen, and generates such a fault. The result is zero if there is no target.
type weightedKind struct {
	kind     faults.Kind
	weight   int
	generate func(*generator) outage
}

// transientKinds are the ordinary outages.
var transientKinds = []weightedKind{
	{faults.Partition, 3, (*generator).partition},
	{faults.Crash, 3, func(g *generator) outage { return g.crash(g.leaderOrAny()) }},
	{faults.Pause, 2, (*generator).pause},
	{faults.SlowDisk, 1, (*generator).slowDisk},
	{faults.Transfer, 1, func(g *generator) outage {
		return outage{Begin: act(action.Transfer{To: g.pick(g.members)})}
	}},
	{faults.QuorumLoss, 3, (*generator).quorumLoss},
	{faults.Disconnect, 1, (*generator).disconnect},
	{faults.ClientPartition, 3, (*generator).clientPartition},
	{faults.LeaseOutage, 2, (*generator).leaseOutage},
	{faults.Compaction, 4, (*generator).compaction},
	{faults.TokenExpiry, 5, (*generator).tokenExpiry},
	{faults.Restore, 4, (*generator).restore},
	{faults.Wipe, 4, (*generator).wipe},
}

var permanentKinds = []weightedKind{
	{faults.SilentMember, 1, (*generator).silentMember},
	// IsolatedMember has twice the weight, because the other two kinds find the same bug: a missing keep-alive.
	{faults.IsolatedMember, 2, func(g *generator) outage { return g.isolateSpare(isolationHint) }},
	{faults.DeadConnection, 1, (*generator).deadConnection},
}

const (
	keepAliveHint = "only a gRPC keep-alive or a deadline can detect this"
	isolationHint = "the member still receives its share of the requests, which fail if they need a quorum; " +
		"a watch on it goes silent unless it requires a leader"
)

const (
	// maxTTL is the longest TTL that any outage outlasts. Ordinary outages outlast only TTLs up to maxRegularTTL. At
	// most one outage of a round outlasts a longer one.
	maxTTL, maxRegularTTL = outcome.MaxTTL, 10 * time.Second
	// leaseMargin is the most by which an outage is longer than the TTL.
	leaseMargin = 6 * time.Second
)

// generator generates one fault.
type generator struct {
	*rand.Rand
	simserver.Activity
	members []action.Target
	// maxTTL is the longest TTL that this fault may outlast.
	maxTTL time.Duration
}

// choose generates a fault of one of the kinds, preferring those with more weight. The result is zero if no kind that
// is allowed has a target.
func (g *generator) choose(kinds []weightedKind, allowed faults.Set) outage {
	var list []weightedKind
	for _, k := range kinds {
		list = append(list, slices.Repeat([]weightedKind{k}, k.weight)...)
	}
	g.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })

	for _, k := range list {
		if f := k.generate(g); f.Begin != nil && allowed.Has(k.kind) {
			f.Kind = k.kind
			return f
		}
	}
	return outage{}
}

// pick returns a random element, or the zero value if there is none. It always takes one random number.
func (g *generator) pick[T any](list []T) (element T) {
	n := g.Uint64()
	if len(list) > 0 {
		element = list[n%uint64(len(list))]
	}
	return element
}

// logUniform returns a duration from low to high, with each doubling about equally likely. It is random down to the
// nanosecond, because events at the same instant as a client's timer would have no deterministic order.
func logUniform(rng *rand.Rand, low, high time.Duration) time.Duration {
	for {
		// Choose one of twelve doublings, then a point within it. Try again if that is too high.
		from := low << rng.IntN(12)
		if d := from + rng.N(from); d <= high {
			return d
		}
	}
}

const maxLength = 12 * time.Second

// length returns the duration of an ordinary fault. Most outlast an election, and some etcd's request timeout.
func (g *generator) length() time.Duration {
	return logUniform(g.Rand, 500*time.Millisecond, maxLength)
}

func (g *generator) lasting(begin commands, end ...simserver.Command) outage {
	return outage{Begin: begin, End: end, Length: g.length()}
}

func act(a action.Action) commands { return commands{simserver.Act(a)} }

func (g *generator) leaderOrAny() action.Target {
	return g.pick([]action.Target{action.Leader, g.pick(g.members)})
}

// some returns n random members.
func (g *generator) some(n int) []action.Target {
	list := slices.Clone(g.members)
	g.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list[:n]
}

func (g *generator) crash(members ...action.Target) outage {
	return g.lasting(commands{simserver.Crash(members...)}, simserver.Restart)
}

func (g *generator) pause() outage {
	return g.lasting(act(action.Pause{Member: g.leaderOrAny()}), simserver.Act(action.Resume{}))
}

// cutOff separates a client from some members, or from all.
func (g *generator) cutOff(client string, members ...action.Target) outage {
	return g.lasting(commands{simserver.PartitionClient(client, members...)}, simserver.Heal)
}

// partition isolates the leader or a minority, or blocks one direction of a link. With one member, the result is zero.
func (g *generator) partition() outage {
	if len(g.members) < 2 {
		return outage{}
	}
	minority := g.some(max(1, g.IntN((len(g.members)+1)/2)))
	link := g.some(2)
	return g.lasting(act(g.pick([]action.Partition{
		{A: []action.Target{action.Leader}}, {A: minority}, {A: link[:1], B: link[1:], OneWay: true},
	})), simserver.Heal)
}

func (g *generator) slowDisk() outage {
	member := g.pick(g.members)
	// The disk becomes 20 to 640 times slower. A factor of 1 ends that.
	slow := action.SlowDisk{Member: member, Factor: 20 << g.IntN(6)}
	return g.lasting(act(slow), simserver.Act(action.SlowDisk{Member: member, Factor: 1}))
}

// quorumLoss crashes all members, separates all of them, or crashes just enough to leave no majority.
func (g *generator) quorumLoss() outage {
	all := g.some(len(g.members))
	switch g.IntN(3) {
	case 0:
		return g.crash(all...)
	case 1:
		if len(all) > 1 {
			return g.lasting(act(action.MultiPartition{Parts: slices.Collect(slices.Chunk(all, 1))}), simserver.Heal)
		}
	}
	return g.crash(all[:(len(all)+1)/2]...)
}

// startupOutage returns an outage of the whole cluster or of one member, which either refuses connections or is silent.
func (g *generator) startupOutage() outage {
	return g.pick([]outage{
		g.quorumLoss(), g.quorumLoss(), g.cutOff(simserver.AllClients), g.crash(g.leaderOrAny()), g.pause(),
	})
}

// isolation separates a member from its peers for good.
func isolation(member action.Target, hint string) outage {
	begin := act(action.Partition{A: []action.Target{member}})
	return outage{Begin: begin, End: commands{simserver.Heal}, Hint: hint, Member: member}
}

// isolateSpare isolates a member that clients use, but don't depend on.
func (g *generator) isolateSpare(hint string) outage {
	member := g.pick(g.SpareMembers)
	if member == 0 || len(g.members) < 3 {
		return outage{}
	}
	return isolation(member, hint)
}

func (g *generator) silentMember() outage {
	f := g.isolateSpare(keepAliveHint)
	if f.Begin != nil {
		f.Begin = append(f.Begin, simserver.PartitionClient(simserver.AllClients, f.Member))
	}
	return f
}

func (g *generator) deadConnection() outage {
	if client := g.pick(g.Clients); client != "" {
		end := act(action.Disconnect{Client: client})
		return outage{Begin: commands{simserver.Blackhole(client)}, End: end, Hint: keepAliveHint}
	}
	return outage{}
}

func (g *generator) disconnect() outage {
	if client := g.pick(g.Clients); client != "" {
		return outage{Begin: act(action.Disconnect{Client: client})}
	}
	return outage{}
}

func (g *generator) clientPartition() outage {
	client := cmp.Or(g.pick(g.Clients), simserver.AllClients)
	if g.IntN(3) > 0 {
		return g.cutOff(client, g.pick(g.members))
	}
	return g.cutOff(client)
}

// leases returns the leases that this fault may outlast.
func (g *generator) leases() []simserver.Lease {
	return lists.Without(g.Leases, func(l simserver.Lease) bool { return l.TTL > g.maxTTL })
}

// leaseOutage outlasts a lease, usually the longest. If its holder is partitioned, the lease expires. If the cluster is
// down, only the holder gives it up, because the next leader extends all leases.
func (g *generator) leaseOutage() (f outage) {
	leases := g.leases()
	if len(leases) == 0 {
		return f
	}

	lease := g.pick(leases)
	if g.IntN(3) > 0 {
		// The leases are sorted by their TTL.
		lease.TTL = leases[len(leases)-1].TTL
	}

	client := cmp.Or(lease.Client, simserver.AllClients)
	form := g.IntN(4)
	if form == 1 {
		client = simserver.AllClients
	}
	f = outage{Begin: commands{simserver.PartitionClient(client)}, End: commands{simserver.Heal}}
	if form == 0 {
		f = g.quorumLoss()
	}
	f.Length = lease.TTL + logUniform(g.Rand, leaseMargin/4, leaseMargin)
	return f
}

// compaction compacts the store while a client that watches is cut off. Without such a client, the result is zero.
func (g *generator) compaction() outage {
	client := g.pick(g.Watchers)
	if client == "" {
		return outage{}
	}
	// A client in another process reconnects under a new name.
	who := g.pick([]string{client, client, simserver.AllClients})
	begin := commands{simserver.PartitionClient(who), simserver.Act(action.Disconnect{Client: client})}
	return g.lasting(begin, simserver.PassRevisions, simserver.Compact, simserver.Heal)
}

func (g *generator) tokenExpiry() outage {
	if !g.HasTokens {
		return outage{}
	}
	return outage{Begin: commands{simserver.ExpireTokens(g.pick([][]action.Target{nil, {g.pick(g.members)}})...)}}
}

// restore takes a backup when the outage begins, and restores it at the end. The writes in between are lost.
func (g *generator) restore() outage {
	save := action.SaveSnapshot{Name: "backup", Member: action.Leader}
	restore := simserver.Act(action.RestoreSnapshot{Name: save.Name, Members: g.members})
	// The restart is for the case that there was no leader to take the backup from.
	return g.lasting(act(save), simserver.Crash(g.members...), restore, simserver.Restart)
}

// wipe restores the backup that NewSession has taken.
func (g *generator) wipe() outage {
	restore := simserver.Act(action.RestoreSnapshot{Name: "empty", Members: g.members})
	return g.lasting(commands{simserver.Crash(g.members...)}, restore, simserver.Restart)
}
