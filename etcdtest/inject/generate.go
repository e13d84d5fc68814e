package inject

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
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
	{faults.Crash, 3, func(g *generator) outage { return g.lasting("crash "+g.leaderOrAny(), "restart") }},
	{faults.Pause, 2, func(g *generator) outage { return g.lasting("pause "+g.leaderOrAny(), "resume") }},
	{faults.SlowDisk, 1, (*generator).slowDisk},
	{faults.Transfer, 1, func(g *generator) outage { return outage{Begin: "transfer " + g.pick(g.members)} }},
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
	{faults.SilentMember, 1, func(g *generator) outage {
		return g.withoutMember("isolate %[1]s; partition client all %[1]s", keepAliveHint)
	}},
	// IsolatedMember has twice the weight, because the other two kinds find the same bug: a missing keep-alive.
	{faults.IsolatedMember, 2, func(g *generator) outage {
		return g.withoutMember("isolate %s", isolationHint)
	}},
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
	members []string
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
		if f := k.generate(g); f.Begin != "" && allowed.Has(k.kind) {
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

func (g *generator) lasting(begin, end string) outage {
	return outage{Begin: begin, End: end, Length: g.length()}
}

func (g *generator) leaderOrAny() string { return g.pick([]string{"leader", g.pick(g.members)}) }

// some returns the names of n random members.
func (g *generator) some(n int) []string {
	names := slices.Clone(g.members)
	g.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:n]
}

// partition isolates the leader or a minority, or blocks one direction of a link. With one member, the result is zero.
func (g *generator) partition() outage {
	if len(g.members) < 2 {
		return outage{}
	}
	minority := strings.Join(g.some(max(1, g.IntN((len(g.members)+1)/2))), " ")
	oneWay := strings.Join(g.some(2), " > ")
	return g.lasting(g.pick([]string{"isolate leader", "isolate " + minority, "partition " + oneWay}), "heal")
}

func (g *generator) slowDisk() outage {
	member := g.pick(g.members)
	// The disk becomes 20 to 640 times slower. A factor of 1 ends that.
	return g.lasting(fmt.Sprintf("disk %s slow %d", member, 20<<g.IntN(6)), "disk "+member+" slow 1")
}

// quorumLoss crashes all members, separates all of them, or crashes just enough to leave no majority.
func (g *generator) quorumLoss() outage {
	all := g.some(len(g.members))
	switch g.IntN(3) {
	case 0:
		return g.lasting("crash "+strings.Join(all, " "), "restart")
	case 1:
		if len(all) > 1 {
			return g.lasting("partition "+strings.Join(all, " | "), "heal")
		}
	}
	return g.lasting("crash "+strings.Join(all[:(len(all)+1)/2], " "), "restart")
}

// startupOutage returns an outage of the whole cluster or of one member, which either refuses connections or is silent.
func (g *generator) startupOutage() outage {
	return g.pick([]outage{
		g.quorumLoss(), g.quorumLoss(), g.lasting("partition client all", "heal"),
		g.lasting("crash "+g.leaderOrAny(), "restart"), g.lasting("pause "+g.leaderOrAny(), "resume"),
	})
}

// withoutMember returns a permanent fault of a member that clients use, but don't depend on. command is a format for
// its name.
func (g *generator) withoutMember(command, hint string) outage {
	member := g.pick(g.SpareMembers)
	if member == "" || len(g.members) < 3 {
		return outage{}
	}
	return outage{Begin: fmt.Sprintf(command, member), End: "heal", Hint: hint, Member: member}
}

func (g *generator) deadConnection() outage {
	if client := g.pick(g.Clients); client != "" {
		return outage{Begin: "blackhole " + client, End: "disconnect " + client, Hint: keepAliveHint}
	}
	return outage{}
}

func (g *generator) disconnect() outage {
	if client := g.pick(g.Clients); client != "" {
		return outage{Begin: "disconnect " + client}
	}
	return outage{}
}

func (g *generator) clientPartition() outage {
	command := "partition client " + cmp.Or(g.pick(g.Clients), "all")
	if g.IntN(3) > 0 {
		command += " " + g.pick(g.members)
	}
	return g.lasting(command, "heal")
}

// leases returns the leases that this fault may outlast.
func (g *generator) leases() []simserver.Lease {
	return slices.DeleteFunc(slices.Clone(g.Leases), func(l simserver.Lease) bool { return l.TTL > g.maxTTL })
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

	switch g.IntN(4) {
	case 0:
		f = g.quorumLoss()
	case 1:
		f = outage{Begin: "partition client all", End: "heal"}
	default:
		f = outage{Begin: "partition client " + cmp.Or(lease.Client, "all"), End: "heal"}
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
	who := g.pick([]string{client, client, "all"})
	return g.lasting("partition client "+who+"; disconnect "+client, "pass-revisions; compact; heal")
}

func (g *generator) tokenExpiry() outage {
	if !g.HasTokens {
		return outage{}
	}
	return outage{Begin: "expire-tokens" + g.pick([]string{"", " " + g.pick(g.members)})}
}

// restore takes a backup when the outage begins, and restores it at the end. The writes in between are lost.
func (g *generator) restore() outage {
	all := strings.Join(g.members, " ")
	// The restart is for the case that there was no leader to take the backup from.
	return g.lasting("snapshot save backup leader", "crash "+all+"; snapshot restore backup "+all+"; restart")
}

// wipe restores the backup that NewSession has taken.
func (g *generator) wipe() outage {
	all := strings.Join(g.members, " ")
	return g.lasting("crash "+all, "snapshot restore empty "+all+"; restart")
}
