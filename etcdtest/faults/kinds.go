package faults

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Kind is a kind of fault. Its value is its name on the command line.
type Kind string

// The kinds of faults.
const (
	// Partition separates the leader or a minority from the other members, in one direction or both.
	Partition Kind = "partition"
	// Crash cuts the power of one member.
	Crash Kind = "crash"
	// Pause suspends the process of one member. Its connections stay open.
	Pause Kind = "pause"
	// SlowDisk makes the syncs of one member take up to a second.
	SlowDisk Kind = "slow-disk"
	// Transfer moves the leadership to another member.
	Transfer Kind = "transfer"
	// QuorumLoss crashes or isolates a majority of the members, or all of them.
	QuorumLoss Kind = "quorum-loss"
	// LostResponse lets one of the next writes take effect, but its client gets an error.
	LostResponse Kind = "lost-response"
	// LostRequest drops one of the next writes. Its client gets the same error as after LostResponse.
	LostRequest Kind = "lost-request"
	// SlowResponse delays the response to one of the next writes.
	SlowResponse Kind = "slow-response"
	// Disconnect closes the connections of an active client.
	Disconnect Kind = "disconnect"
	// ClientPartition separates an active client from one member or from all. Its connections stay open.
	ClientPartition Kind = "client-partition"
	// LeaseOutage keeps a client from renewing a lease for longer than its TTL, which may be up to ten minutes.
	LeaseOutage Kind = "lease-outage"
	// Compaction lets some revisions pass and compacts the store while a client that watches is disconnected.
	Compaction Kind = "compaction"
	// TokenExpiry makes one member or all refuse the tokens that have been issued so far. It needs a login.
	TokenExpiry Kind = "token-expiry"
)

// weightedKind says how often a kind is chosen, and generates such a fault. The result is zero if there is no target.
type weightedKind struct {
	kind     Kind
	weight   int
	generate func(*generator) Fault
}

var kinds = []weightedKind{
	{Partition, 3, (*generator).partition},
	{Crash, 3, func(g *generator) Fault { return g.lasting("crash "+g.leaderOrAny(), "restart") }},
	{Pause, 2, func(g *generator) Fault { return g.lasting("pause "+g.leaderOrAny(), "resume") }},
	{SlowDisk, 1, (*generator).slowDisk},
	{Transfer, 1, func(g *generator) Fault { return Fault{Begin: "transfer " + pick(g, g.members)} }},
	{QuorumLoss, 3, (*generator).quorumLoss},
	{LostResponse, 4, (*generator).lostResponse},
	{LostRequest, 1, func(g *generator) Fault { return g.atWrite("op-invoked", "drop request") }},
	{SlowResponse, 1, func(g *generator) Fault {
		return g.atWrite("op-invoked", "delay response by "+unit.Time(g.length()/2).String())
	}},
	{Disconnect, 1, (*generator).disconnect},
	{ClientPartition, 3, (*generator).clientPartition},
	{LeaseOutage, 2, (*generator).leaseOutage},
	{Compaction, 4, (*generator).compaction},
	{TokenExpiry, 5, (*generator).tokenExpiry},
}

// Kinds returns all kinds of faults.
func Kinds() (all []Kind) {
	for _, k := range kinds {
		all = append(all, k.kind)
	}
	return all
}

// ParseKind returns the kind with the given name, or an error that lists the names.
func ParseKind(name string) (Kind, error) {
	if !slices.Contains(Kinds(), Kind(name)) {
		return "", fmt.Errorf("there is no kind of fault %q: expected one of %v", name, Kinds())
	}
	return Kind(name), nil
}

const (
	// maxTTL is the longest TTL that an outage outlasts. Above maxRegularTTL, that happens once in a seed at most.
	maxTTL, maxRegularTTL = 10 * time.Minute, 10 * time.Second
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

// shuffledKinds returns the kinds in a random order, in which those with more weight tend to come first.
func (g *generator) shuffledKinds() []weightedKind {
	var list []weightedKind
	for _, k := range kinds {
		if k.kind != TokenExpiry || g.HasTokens { // a longer list would change the faults of every other seed
			list = append(list, slices.Repeat([]weightedKind{k}, k.weight)...)
		}
	}
	g.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// pick returns a random element, or the zero value if there is none. It always takes one random number.
func pick[T any](g *generator, list []T) (element T) {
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
		from := low << rng.IntN(8)
		if d := from + time.Duration(rng.Int64N(int64(from))); d <= high {
			return d
		}
	}
}

// length returns the duration of an ordinary fault. Most outlast an election, and some etcd's request timeout.
func (g *generator) length() time.Duration {
	return logUniform(g.Rand, 500*time.Millisecond, 12*time.Second)
}

func (g *generator) lasting(begin, end string) Fault {
	return Fault{Begin: begin, End: end, Length: g.length()}
}

func (g *generator) leaderOrAny() string { return pick(g, []string{"leader", pick(g, g.members)}) }

// some returns the names of n random members.
func (g *generator) some(n int) []string {
	names := slices.Clone(g.members)
	g.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:n]
}

func (g *generator) partition() Fault {
	if len(g.members) < 2 {
		return Fault{}
	}
	minority := strings.Join(g.some(max(1, g.IntN((len(g.members)+1)/2))), " ")
	oneWay := strings.Join(g.some(2), " > ")
	return g.lasting(pick(g, []string{"isolate leader", "isolate " + minority, "partition " + oneWay}), "heal")
}

func (g *generator) slowDisk() Fault {
	member := pick(g, g.members)
	return g.lasting(fmt.Sprintf("disk %s slow %d", member, 20<<g.IntN(6)), "disk "+member+" slow 1")
}

func (g *generator) quorumLoss() Fault {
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

// atWrite returns a fault that waits for an event of one of the next writes. Not always the first, because a program
// that sleeps between its rounds would then always be hit at the beginning of one.
func (g *generator) atWrite(event, action string) Fault {
	return Fault{Begin: "when " + event + " of write " + pick(g, []string{"", "", "times 2 ", "times 3 "}) + action}
}

func (g *generator) lostResponse() Fault {
	if g.IntN(4) == 0 { // end-faults also stops the waiting, so that no member stays down
		return g.lasting(g.atWrite("entry-committed", "crash leader").Begin, "end-faults")
	}
	return g.atWrite("op-invoked", "drop response")
}

func (g *generator) disconnect() Fault {
	if client := pick(g, g.Clients); client != "" {
		return Fault{Begin: "disconnect " + client}
	}
	return Fault{}
}

func (g *generator) clientPartition() Fault {
	command := "partition client " + cmp.Or(pick(g, g.Clients), "all")
	if g.IntN(3) > 0 {
		command += " " + pick(g, g.members)
	}
	return g.lasting(command, "heal")
}

// leases returns the leases that this fault may outlast.
func (g *generator) leases() []simserver.Lease {
	return slices.DeleteFunc(slices.Clone(g.Leases), func(l simserver.Lease) bool { return l.TTL > g.maxTTL })
}

// leaseOutage outlasts a lease, usually the longest. If its holder is partitioned, the lease expires. If the cluster is
// down, only the holder gives it up, because the next leader extends all leases.
func (g *generator) leaseOutage() (f Fault) {
	leases := g.leases()
	if len(leases) == 0 {
		return f
	}
	lease := pick(g, leases)
	if g.IntN(3) > 0 {
		lease.TTL = leases[len(leases)-1].TTL
	}
	switch g.IntN(4) {
	case 0:
		f = g.quorumLoss()
	case 1:
		f = Fault{Begin: "partition client all", End: "heal"}
	default:
		f = Fault{Begin: "partition client " + cmp.Or(lease.Client, "all"), End: "heal"}
	}
	f.Length = lease.TTL + logUniform(g.Rand, leaseMargin/4, leaseMargin)
	return f
}

func (g *generator) compaction() Fault {
	client := pick(g, g.Watchers)
	if client == "" {
		return Fault{}
	}
	// A client in another process reconnects under a new name.
	who, end := pick(g, []string{client, client, "all"}), "pass-revisions; compact; heal"
	if g.WatchesNeighbour { // such a program may not expect foreign keys, so its own writes must let revisions pass
		who, end = client, "compact; heal"
	}
	return g.lasting("partition client "+who+"; disconnect "+client, end)
}

func (g *generator) tokenExpiry() Fault {
	return Fault{Begin: "expire-tokens" + pick(g, []string{"", " " + pick(g, g.members)})}
}
