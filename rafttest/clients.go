package rafttest

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// service is a member of a key-value service on top of a Raft. Instead of the cluster, its clients propose commands.
type service interface {
	// newClerk returns a client whose requests come from the node.
	newClerk(n *Node) clerk
	// versions reports that the service knows PutVersion, instead of Put and Append.
	versions() bool
}

// client is a client of a tested service. It makes one operation after the other.
type client struct {
	// node is outside the cluster: its number follows those of the members.
	node     *Node
	versions bool
	now      *clients.Operation
	// seen has the version of each key when the client last saw it.
	seen map[string]uint64
	// last counts the operations that it began after the faults. The first of them is a write; the others read every key.
	last int
}

const clientCount = 3

var keys = []string{"x", "y"}

// serves notes that a member of a service is ready. The first one gives the clients their form.
func (c *cluster) serves(m *member, s service) {
	if c.snapshotEvery > 0 {
		c.judge.SnapshotTaken(m.id, 0) // nobody tells when it takes the others
	}
	if len(c.clients) > 0 {
		return
	}
	c.tellLimit(m.node.maxRaftState())
	for i := range clientCount {
		k := &client{node: &Node{cluster: c, id: len(c.members) + i}, versions: s.versions(), now: &clients.Operation{Client: i}, seen: map[string]uint64{}}
		c.clients = append(c.clients, k)
		start := func() {
			clerk := s.newClerk(k.node)
			c.note(k.node.id, func() { c.operate(k, clerk) })
		}
		c.after(apart(i), func() { go start() }) // one by one: they draw random identities
	}
}

// tellLimit says how a service is made to take snapshots: by the size of its log, and not by the number of entries.
func (c *cluster) tellLimit(bytes int) {
	for _, f := range c.plan.Faults {
		if f.Do == faults.Snapshots {
			i := slices.IndexFunc(c.story.faults, func(told trace.Fault) bool { return told.Number == f.Number })
			c.story.faults[i].Text = sentence("maxraftstate is %d", bytes)
		}
	}
}

// operate lets a client make an operation, and after that the next one.
func (c *cluster) operate(k *client, clerk clerk) {
	chance := c.network.chance(link{from: k.node.id, to: -1})
	o := c.draw(k, chance)
	k.now = o
	c.operations = append(c.operations, o)
	go func() {
		answer, outcome := clerk.do(o)
		c.note(k.node.id, func() {
			o.Answer, o.Outcome, o.Return = answer, outcome, c.now()
			c.answeredClient(k, o)
			c.after(time.Duration((0.05+0.3*chance())*float64(c.timeout())), func() { c.operate(k, clerk) })
		})
	}()
}

// draw chooses what a client does next.
func (c *cluster) draw(k *client, chance func() float64) *clients.Operation {
	o := &clients.Operation{Client: k.node.id - len(c.members), Member: -1, Call: c.now(), Key: keys[int(chance()*float64(len(keys)))]}
	write := chance() < 0.55
	if c.calm.since > 0 {
		write = k.last == 0
		if k.last > 0 {
			o.Key = keys[k.last%len(keys)]
		}
		k.last++
	}
	if !write {
		return o
	}
	o.Value = sentence("%s%d ", clients.Name(o.Client), len(c.operations))
	switch version, seen := k.seen[o.Key]; {
	case k.versions && (seen || c.calm.since > 0):
		o.Do, o.Version = clients.PutVersion, version
	case k.versions: // it has to read the version first
		o.Value = ""
	case chance() < 0.2:
		o.Do = clients.Put
	default:
		o.Do = clients.Append
	}
	return o
}

// answeredClient notes that a client has its answer. The run ends when all clients have got answers again since the faults.
func (c *cluster) answeredClient(k *client, o *clients.Operation) {
	switch {
	case o.Outcome != clients.Answered || o.Answer.Refused:
		delete(k.seen, o.Key)
	case o.Do == clients.PutVersion:
		k.seen[o.Key] = o.Version + 1
	default:
		k.seen[o.Key] = o.Answer.Version
	}
	c.story.hash.String(fmt.Sprint(o.Client, o.Key, o.Value, o.Answer.Value, o.Answer.Version, o.Answer.Refused))
	c.record(trace.Event{Kind: trace.Answered, Member: o.Member, Peer: -1, Text: sentence("has answered client %s: %v: %s", clients.Name(o.Client), o, o.Result())})
	if c.calm.since == 0 || k.last <= len(keys) {
		return
	}
	delete(c.calm.needed, k.node.id)
	if len(c.calm.needed) == 0 && !c.over {
		c.end(c.judgeClients())
	}
}
