package rafttest

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// calm is the last part of a run: all faults have ended, and the cluster must make progress.
type calm struct {
	// since is when it began, or 0.
	since time.Duration
	// first is the first command that was proposed since then, and place the index where it or a later one was applied.
	first, place int
	// needed are the members that must apply such a command.
	needed map[int]bool
}

// firstLeaderWithin and progressWithin are far more than a right Raft needs.
const (
	firstLeaderWithin = 20 * time.Second
	progressWithin    = 20 * time.Second
)

// ceasefire ends all faults. With echoes, the leader stays away: the others must replace it.
func (c *cluster) ceasefire() {
	c.calm = calm{since: c.now(), first: c.commands + 1, place: math.MaxInt, needed: map[int]bool{}}
	c.network.active, c.armed = nil, nil
	c.record(trace.Event{Kind: trace.Calm, Member: -1, Peer: -1, Text: "all faults have ended"})
	leader := c.checker.Leader()
	for i, m := range c.members {
		if c.echoes && i == leader {
			c.crash(m)
			continue
		}
		c.calm.needed[i] = true
		c.after(apart(i), func() { c.boot(m) })
	}
	if len(c.clients) > 0 { // they find out about the members
		clear(c.calm.needed)
	}
	for _, k := range c.clients {
		c.calm.needed[k.node.id] = true
	}
	c.after(progressWithin, func() { c.end(c.noProgress()) })
	if c.echoes {
		c.echo()
	}
}

// progress notes that a member has applied an entry, and ends the run when all have applied a new one.
func (c *cluster) progress(id, index int, command string) {
	if c.calm.since == 0 {
		return
	}
	if n, err := strconv.Atoi(command); err == nil && n >= c.calm.first {
		c.calm.place = min(c.calm.place, index)
	}
	if index >= c.calm.place {
		delete(c.calm.needed, id)
	}
	if len(c.calm.needed) == 0 && !c.over {
		c.end(nil)
	}
}

// client proposes commands to all members that seem to lead, and now and then to the others.
func (c *cluster) client() {
	if len(c.clients) > 0 {
		return
	}
	chance := c.network.chance(link{from: -1, to: -1})
	everywhere := c.calm.since > 0 || chance() < 0.2
	for _, m := range c.members {
		if m.raft == nil || !everywhere && !c.checker.Leads(m.id) {
			continue
		}
		c.commands++
		command, raft := c.commands, m.raft
		node := m.node
		go func() {
			index, term, ok := raft.Propose(command)
			if ok && index < 0 {
				if term, ok = raft.State(); ok {
					c.note(m.id, func() { c.claims(node, term) })
				}
			} else if ok {
				c.note(m.id, func() { c.proposed(node, index, term, command) })
			}
		}()
	}
	c.after(time.Duration((0.1+0.5*chance())*float64(c.timeout())), c.client)
}

// claims notes that a member says that it leads, and gives commands no index. So it is at the beginning of the course's labs, where only
// elections can be tested.
func (c *cluster) claims(node *Node, term int) {
	if node.dead {
		return
	}
	c.electionsOnly = true
	c.checker.Claims(node.id, term)
	if c.unit == 0 {
		c.unit = 300 * time.Millisecond
		c.attack()
	}
	if c.calm.since > 0 && c.now() > c.calm.since+progressWithin/2 && !c.over {
		c.end(nil)
	}
}

// echo delivers requests of terms that are over, again and again. A right Raft does not care.
func (c *cluster) echo() {
	for i, call := range c.network.recent {
		if call.request.Term < c.checker.Term(call.to) {
			c.after(apart(i), func() {
				copied := *call
				copied.echo = true
				c.deliver(&copied)
			})
		}
	}
	c.after(c.units(0.2), c.echo)
}

// keepForEchoes keeps the first request of each kind for each receiver.
func (c *cluster) keepForEchoes(sent *call) {
	same := func(old *call) bool { return old.to == sent.to && old.request.Class == sent.request.Class }
	if c.echoes && c.calm.since == 0 && sent.request.Readable && !slices.ContainsFunc(c.network.recent, same) {
		c.network.recent = append(c.network.recent, sent)
	}
}

// neverLed says that the tested Raft does not work even without faults.
func (c *cluster) neverLed() {
	f := &trace.Finding{Property: "Liveness", Sentence: sentence("No member became leader in the first %.0f seconds, without any fault.", firstLeaderWithin.Seconds())}
	if c.network.calls == 0 {
		f.Sentence += " No member has sent a request."
	}
	c.end(f)
}

// silent returns the first request that a member has not answered for long, or nil.
func (c *cluster) silent() (first *call, at time.Duration) {
	at = c.now() - progressWithin/2
	for _, m := range c.members {
		if m.node == nil {
			continue
		}
		for asked, arrived := range m.node.asked {
			if arrived < at || arrived == at && first != nil && asked.number < first.number {
				first, at = asked, arrived
			}
		}
	}
	return first, at
}

// noProgress says what is missing when the cluster does not recover.
func (c *cluster) noProgress() *trace.Finding {
	if f := c.judgeClients(); f != nil {
		return f
	}
	text := "No new command was committed"
	switch {
	case c.calm.place != math.MaxInt:
		late := slices.Sorted(maps.Keys(c.calm.needed))
		text = sentence("Member %d has not caught up", late[0])
	case c.checker.Leader() < 0 || c.electionsOnly:
		text = "No member became leader"
	case len(c.clients) > 0:
		waits := slices.IndexFunc(c.clients, func(k *client) bool { return c.calm.needed[k.node.id] })
		text = sentence("Client %s got no answer", clients.Name(waits))
	}
	f := &trace.Finding{Property: "Liveness", Sentence: text + sentence(" in the %.0f seconds after all faults ended.", progressWithin.Seconds())}
	switch asked, at := c.silent(); {
	case asked != nil && asked.operation != nil:
		c.forgotten(f, asked, at)
	case asked != nil:
		f.Sentence = sentence("Member %d has stopped answering.", asked.to)
		f.Mistake = "a member can't answer while it waits for a reply"
		if c.members[asked.to].node.isApplying() {
			f.Mistake = "a member can't answer while an entry is applied"
		}
		f.Steps = []trace.Step{{At: at, Member: asked.to, Text: sentence("gets %s from member %d, and never answers", asked.method, asked.from)}}
		f.Rule, f.Where = "A member answers requests at any time, also while it waits for replies or applies entries.", "Section 5.1"
		f.Why = "Two members that wait for each other's replies wait for ever."
	case c.echoes && c.candidate < c.calm.since:
		check.TimerReset.Explain(f)
		f.Steps = []trace.Step{
			{At: c.calm.since, Member: -1, Text: "The leader is down. Requests of terms that are over arrive now and then."},
			{At: c.now(), Member: -1, Text: "No member has asked for votes."},
		}
	default:
		f.Explain(c.checker.Difference())
	}
	return f
}
