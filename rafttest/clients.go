package rafttest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/lab"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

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
func (c *cluster) serves(m *member, s *lab.Server) {
	if c.snapshotEvery > 0 {
		c.checker.SnapshotTaken(m.id, 0) // nobody tells when it takes the others
	}
	if len(c.clients) > 0 {
		return
	}
	c.tellLimit(m.node.maxRaftState())
	for i := range clientCount {
		k := &client{node: &Node{cluster: c, id: len(c.members) + i}, versions: s.Versioned(), now: &clients.Operation{Client: i}, seen: map[string]uint64{}}
		c.clients = append(c.clients, k)
		start := func() {
			clerk := s.NewClient(labNode{k.node})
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
func (c *cluster) operate(k *client, clerk lab.Client) {
	chance := c.network.chance(link{from: k.node.id, to: -1})
	o := c.draw(k, chance)
	k.now = o
	c.operations = append(c.operations, o)
	go func() {
		answer, outcome := clerk.Do(o)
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

// markClient notes what happened to a request of a client.
func (c *cluster) markClient(call *call, kind trace.Kind) {
	o := call.operation
	e := trace.Event{Kind: trace.Asked, Member: call.to, Peer: -1}
	name := clients.Name(o.Client)
	switch kind {
	case trace.RequestSent:
		o.Requests++
		return
	case trace.RequestArrived:
		call.term = c.checker.Term(call.to)
		e.Text = sentence("is asked by client %s: %v", name, o)
		if c.checker.Leads(call.to) {
			c.reached(moment{faults.Proposes, call.to, -1})
		}
	case trace.ReplySent:
		o.Member = call.to
		e.Text, e.Fields = sentence("replies to client %s", name), printed(call.values[1])
		if !o.AtOnce {
			c.reached(moment{faults.Commits, call.to, -1})
		}
	case trace.ReplyLost:
		e.Text = sentence("can't reach client %s with its reply", name)
	default:
		return
	}
	c.record(e)
}

// besides returns the clients that stay on the same side of a cut as its members.
func (c *cluster) besides(f faults.Fault) (list []int) {
	for i, k := range c.clients {
		if f.Do <= faults.KeepOne && (i+f.Number)%2 == 0 {
			list = append(list, k.node.id)
		}
	}
	return list
}

// names returns the names of clients by their numbers.
func (c *cluster) names(ids []int) string {
	var names []string
	for _, id := range ids {
		names = append(names, clients.Name(id-len(c.members)))
	}
	return strings.Join(names, " and ")
}

// judgeClients returns what is wrong with the answers that clients got, or nil. A mistake of the Raft below explains it best.
func (c *cluster) judgeClients() *trace.Finding {
	f := clients.Judge(c.operations, c.snapshotEvery > 0)
	if f != nil {
		f.Explain(c.checker.Difference())
	}
	c.undecided = f == nil && !clients.IsDecided(c.operations)
	return f
}

// forgotten explains that a member never answers a client.
func (c *cluster) forgotten(f *trace.Finding, asked *call, at time.Duration) {
	name := clients.Name(asked.operation.Client)
	f.Sentence = sentence("Client %s got no answer in the %.0f seconds after all faults ended.", name, progressWithin.Seconds())
	f.Steps = []trace.Step{{At: at, Member: asked.to, Text: sentence("is asked by client %s in term %d, and never answers: %v", name, asked.term, asked.operation)}}
	if now := c.checker.Term(asked.to); now != asked.term {
		f.Steps = append(f.Steps, trace.Step{At: c.now(), Member: asked.to, Text: sentence("is in term %d", now)})
		clients.TermChanged.Explain(f)
	}
}

// upToAnswer removes what happened after a wrong answer: answers are judged at the end of a run.
func upToAnswer(run *trace.Run) {
	if run.Finding == nil || run.Finding.Property != clients.Linearizability {
		return
	}
	broke := run.Events[len(run.Events)-1]
	broke.At = run.Finding.Steps[len(run.Finding.Steps)-1].At
	run.Length = broke.At
	run.Events = slices.DeleteFunc(run.Events, func(e trace.Event) bool { return e.At > broke.At })
	run.Events = append(run.Events, broke)
	run.Faults = slices.DeleteFunc(run.Faults, func(f trace.Fault) bool { return f.From > broke.At })
}
