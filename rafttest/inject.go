package rafttest

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// activeFault is a fault that has begun and concerns the network.
type activeFault struct {
	faults.Fault
	// members are on one side of a cut; with KeepOne, the second one may still talk to the first. clients are on the same side.
	members, clients []int
}

// moment is something that a fault can wait for.
type moment struct {
	kind         faults.Moment
	member, peer int
}

// attack puts the faults of the plan on the agenda. It begins with the first leader.
func (c *cluster) attack() {
	for _, f := range c.network.plan {
		c.after(c.units(f.After), func() {
			if f.When == faults.Anytime {
				c.inject(f, moment{member: c.checker.Leader(), peer: -1})
			} else {
				c.armed = append(c.armed, f)
			}
		})
	}
	c.after(c.units(faults.Length), c.ceasefire)
}

// units returns a number of election time-outs as a duration. It is odd, so that no timer of a member ends at the same moment.
func (c *cluster) units(n float64) time.Duration { return time.Duration(n*float64(c.timeout())) | 1 }

// timeout returns the election time-out of the tested Raft, as far as it is known.
func (c *cluster) timeout() time.Duration {
	if c.unit == 0 {
		return 100 * time.Millisecond
	}
	return c.unit
}

// reached lets the faults happen that wait for a moment.
func (c *cluster) reached(m moment) {
	c.armed = slices.DeleteFunc(c.armed, func(f faults.Fault) bool {
		if f.When != m.kind {
			return false
		}
		c.after(1, func() { c.inject(f, m) })
		return true
	})
}

// moments finds the moments at which a request is sent.
func (c *cluster) moments(call *call) {
	r := &call.request
	if !r.Readable || r.Term <= c.checker.Term(call.from) && (r.Class == trace.RequestVote || c.checker.Leads(call.from)) {
		return
	}
	switch r.Class {
	case trace.RequestVote:
		c.record(trace.Event{Kind: trace.BecameCandidate, Member: call.from, Peer: -1, Term: r.Term, Text: sentence("becomes a candidate in term %d", r.Term)})
		c.reached(moment{faults.BecomesCandidate, call.from, call.to})
		c.candidate = c.now()
	case trace.AppendEntries, trace.Heartbeat, trace.InstallSnapshot:
		if r.Term < c.checker.Term(call.from) {
			return
		}
		c.record(trace.Event{Kind: trace.BecameLeader, Member: call.from, Peer: -1, Term: r.Term, Text: sentence("leads term %d", r.Term)})
		if c.unit == 0 {
			c.unit = min(max(c.candidate, 100*time.Millisecond), time.Second)
			c.attack()
		}
		c.reached(moment{faults.BecomesLeader, call.from, call.to})
	case trace.OtherRPC:
	}
}

// answered finds the moments at which a request is answered.
func (c *cluster) answered(call *call, reply *message.Message) {
	if !reply.OK {
		return
	}
	switch call.request.Class {
	case trace.RequestVote:
		c.record(trace.Event{Kind: trace.Voted, Member: call.to, Peer: call.from, Term: call.request.Term, Text: sentence("votes for %d in term %d", call.from, call.request.Term)})
		c.reached(moment{faults.Votes, call.to, call.from})
	case trace.AppendEntries:
		c.reached(moment{faults.Accepts, call.to, call.from})
	case trace.Heartbeat, trace.InstallSnapshot, trace.OtherRPC:
	}
}

// inject begins a fault at the members of a moment.
func (c *cluster) inject(f faults.Fault, m moment) {
	if c.calm.since > 0 {
		return
	}
	if c.noCrashes && (f.Do == faults.Crash || f.Do == faults.CrashAll) {
		f.Do = faults.CutOff
	}
	who := c.concerned(f, m)
	a := &activeFault{f, who, c.besides(f)}
	told := trace.Fault{Number: f.Number, From: c.now(), To: c.now() + c.units(f.For), Text: a.String()}
	if len(a.clients) > 0 {
		told.Text += "; clients on its side: " + c.names(a.clients)
	}
	c.record(trace.Event{Kind: trace.FaultBegan, Member: who[0], Peer: -1, RPC: f.Number, Text: told.Text})
	c.story.fault(told)
	end := func() {}
	switch f.Do {
	case faults.Crash, faults.CrashAll:
		for _, id := range who {
			c.crash(c.members[id])
		}
		end = func() {
			for i, id := range who {
				c.after(apart(i), func() { c.boot(c.members[id]) })
			}
		}
	default:
		c.network.active = append(c.network.active, a)
		for _, m := range c.members {
			if m.node != nil {
				c.interrupt(m.node)
			}
		}
		end = func() {
			c.network.active = slices.DeleteFunc(c.network.active, func(b *activeFault) bool { return a == b })
		}
	}
	c.after(c.units(f.For), func() {
		if c.calm.since == 0 {
			c.record(trace.Event{Kind: trace.FaultEnded, Member: who[0], Peer: -1, RPC: f.Number, Text: "ends: " + told.Text})
			end()
		}
	})
}

// concerned returns the members that a fault concerns.
func (c *cluster) concerned(f faults.Fault, m moment) []int {
	n := len(c.members)
	self := max(m.member, 0)
	if m.member < 0 {
		self = f.Number % n // there is no leader
	}
	other := (self + 1 + f.Number%max(n-1, 1)) % n // with a single member, it is the same one
	switch {
	case f.Do == faults.CrashAll:
		all := make([]int, n)
		for i := range all {
			all[i] = i
		}
		return all
	case f.Do == faults.KeepOne:
		return []int{self, other}
	case f.Who == faults.Peer && m.peer >= 0:
		return []int{m.peer}
	case f.Who == faults.Other || f.Who == faults.Peer:
		return []int{other}
	case f.Who == faults.Half && n > 3:
		return []int{self, other}
	default:
		return []int{self}
	}
}

// String describes a fault that has begun.
func (a *activeFault) String() string {
	who, is := sentence("member %d", a.members[0]), " is"
	if len(a.members) == 2 {
		who, is = sentence("members %d and %d", a.members[0], a.members[1]), " are"
	}
	switch a.Do {
	case faults.CutOff:
		return who + is + " cut off from the others"
	case faults.CutOut:
		return "nothing arrives from " + who
	case faults.CutIn:
		return "nothing reaches " + who
	case faults.KeepOne:
		return sentence("member %d reaches only member %d", a.members[0], a.members[1])
	case faults.Crash:
		return who + is + " down"
	case faults.CrashAll:
		return "all members are down"
	case faults.LateRequests:
		return "requests arrive late"
	case faults.LateReplies:
		return "replies arrive late"
	case faults.LateVotes:
		return "requests for votes arrive late"
	case faults.Lose:
		return sentence("%d%% of messages are lost", int(a.loss()*100))
	case faults.Double:
		return "requests arrive twice"
	default:
		panic(sentence("rafttest: unknown action %d", a.Do))
	}
}

func (a *activeFault) loss() float64 { return 0.1 + 0.5*min(a.Strength, 1) }

// beside reports whether a member or a client is on the side of the members that the fault concerns.
func (a *activeFault) beside(id int) bool {
	return slices.Contains(a.members, id) || slices.Contains(a.clients, id)
}

// separated reports whether a cut lies between two members.
func (c *cluster) separated(from, to int) bool {
	return slices.ContainsFunc(c.network.active, func(a *activeFault) bool {
		f, t := a.beside(from), a.beside(to)
		switch a.Do {
		case faults.CutOff:
			return f != t
		case faults.CutOut:
			return f && !t
		case faults.CutIn:
			return t && !f
		case faults.KeepOne:
			return f != t && (from == a.members[0] || to == a.members[0])
		default:
			return false
		}
	})
}

// fate decides how long a message is under way, and whether it is lost.
func (c *cluster) fate(call *call, reply bool, chance func() float64) (delay time.Duration, lost bool) {
	from, to := call.from, call.to
	if reply {
		from, to = to, from
	}
	delay = 300*time.Microsecond + time.Duration(chance()*float64(time.Millisecond))
	lost = c.separated(from, to)
	vote := call.request.Class == trace.RequestVote
	for _, a := range c.network.active {
		switch {
		case a.Do == faults.LateRequests && !reply, a.Do == faults.LateReplies && reply, a.Do == faults.LateVotes && vote && !reply:
			if chance() < 0.7 {
				delay += time.Duration(chance() * a.Strength * float64(c.timeout()))
			}
		case a.Do == faults.Lose:
			lost = lost || chance() < a.loss()
		}
	}
	return delay | 1, lost
}

// doubled decides whether a request arrives a second time, and how much later.
func (c *cluster) doubled(chance func() float64) (later time.Duration, ok bool) {
	for _, a := range c.network.active {
		if a.Do == faults.Double && chance() < 0.3 {
			return time.Duration(chance()*(0.5+2*a.Strength)*float64(c.timeout())) | 1, true
		}
	}
	return 0, false
}
