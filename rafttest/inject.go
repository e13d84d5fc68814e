package rafttest

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// activeFault is a fault in progress, together with the members and clients that it affects.
type activeFault struct {
	faults.Fault
	// members holds the IDs of the members that the fault affects. With faults.IsolateExceptOne, members[0] can reach
	// only members[1].
	members []int
	// clients holds the IDs of the clients that a partition cuts off together with the affected members.
	clients []int
}

// triggerEvent is a protocol event at a member, such as a vote, that can trigger a fault. peer is the second member
// involved, or -1.
type triggerEvent struct {
	kind         faults.Trigger
	member, peer int
}

// scheduleFaults schedules the planned faults, and the fault-free recovery phase after them. It is called when the
// first leader is elected.
func (c *cluster) scheduleFaults() {
	if c.mayPause && slices.ContainsFunc(c.plan.Faults, faults.Fault.IsPause) {
		c.schedule.Store(&pauseSchedule{
			end:    c.now() + c.electionTimeouts(faults.PhaseLength) - 1,
			lineOf: map[locks.Stack]string{},
			counts: map[[2]int]uint64{},
			turns:  virtual.Turns{Wake: c.wakeLoop},
		})
	}

	for _, f := range c.network.plannedFaults {
		if f.When == faults.OnDeviation {
			// followDeviation schedules these.
			continue
		}
		c.after(c.electionTimeouts(f.After), func() {
			if f.When == faults.Immediately {
				c.inject(f, triggerEvent{member: c.checker.Leader(), peer: -1})
			} else {
				c.armedFaults = append(c.armedFaults, f)
			}
		})
	}
	c.after(c.electionTimeouts(faults.PhaseLength), c.startRecovery)
}

// electionTimeouts converts n election timeouts to a duration. The result is an odd number of nanoseconds, to avoid
// ties with the members' timers.
func (c *cluster) electionTimeouts(n float64) time.Duration {
	return time.Duration(n*float64(c.electionTimeout())) | 1
}

// electionTimeout returns the estimated election timeout of the Raft under test.
func (c *cluster) electionTimeout() time.Duration {
	if c.measuredTimeout == 0 {
		return max(minObservation, c.now()/10) // so that a long wait for the first leader needs few events
	}
	return c.measuredTimeout
}

// fireTrigger injects the faults that are waiting for this kind of protocol event, such as a granted vote. peer is
// the second member involved, or -1.
func (c *cluster) fireTrigger(kind faults.Trigger, member, peer int) {
	// Some delayed replies wait for this event, whatever its peer. They arrive 1 ns from now.
	key := triggerEvent{kind, member, -1}
	for _, arrive := range c.lateReplies[key] {
		c.after(1, arrive)
	}
	delete(c.lateReplies, key)

	c.armedFaults = slices.DeleteFunc(c.armedFaults, func(f faults.Fault) bool {
		if f.When != kind {
			return false
		}
		c.after(1, func() { c.inject(f, triggerEvent{kind, member, peer}) })
		return true
	})
}

// followDeviation injects the faults that wait for the first deviation from Figure 2, which member has just made. Their
// peer is whoever leads when they begin.
func (c *cluster) followDeviation(member int) {
	c.checker.OnDeviation = nil
	for _, f := range c.network.plannedFaults {
		if f.When == faults.OnDeviation {
			c.after(c.electionTimeouts(f.After), func() {
				c.inject(f, triggerEvent{f.When, member, c.checker.Leader()})
			})
		}
	}
}

// observeRequest infers from call's request whether its sender has just become candidate or leader. If so, it injects
// the faults that wait for that.
func (c *cluster) observeRequest(call *rpcCall) {
	r := call.request
	if !r.Readable {
		if call.operation == nil && c.checker.Leader() < 0 { // without a leader, it is probably about an election
			c.fireTrigger(faults.OnCampaign, call.from, call.to)
		}
		return
	}

	known := c.checker.Term(call.from)
	if r.Term < known {
		return
	}
	isNewTerm := r.Term > known

	switch {
	case r.Class == message.RequestVote && isNewTerm:
		c.fireTrigger(faults.OnCampaign, call.from, call.to)
		c.lastCampaign = c.now()
	case r.Class != message.RequestVote && (isNewTerm || !c.checker.IsLeader(call.from)):
		// Only a leader sends entries, heartbeats and snapshots.
		c.leaderSeen()
		c.fireTrigger(faults.OnElected, call.from, call.to)
	}
}

// observeReply injects the faults that wait for a vote, or for accepted entries. e has sent the reply to call.
func (c *cluster) observeReply(call *rpcCall, e *trace.Event) {
	reply := call.reply
	if !reply.Readable && !call.unsaved && c.checker.Leader() < 0 {
		c.guessElection(call)
	}
	if call.request.Class == message.InstallSnapshot && reply.Term <= call.request.Term {
		c.coverage.SnapshotsInstalled += min(len(c.clients), 1) // a service does not show what it applies
		c.fireTrigger(faults.OnSnapshot, call.to, call.from)
	}

	if !reply.OK {
		return
	}
	switch call.request.Class {
	case message.RequestVote:
		c.fireTrigger(faults.OnVote, call.to, call.from)
	case message.AppendEntries:
		c.fireTrigger(faults.OnAppend, call.to, call.from)
		if c.checker.IsOverwrite(e) {
			c.fireTrigger(faults.OnOverwrite, call.to, call.from)
		}
	case message.Heartbeat, message.InstallSnapshot, message.OtherRPC:
	}
}

// guessElection stands in for the triggers of an election if messages can't be read. It is called when a request has
// made its receiver save while no leader is known: the member has probably voted, or won.
func (c *cluster) guessElection(call *rpcCall) {
	trigger := faults.OnVote
	// The member whose request has caused the previous save is probably the candidate.
	if call.to == c.lastSaveSender {
		trigger = faults.OnElected
	}
	c.lastSaveSender = call.from
	c.fireTrigger(trigger, call.to, call.from)
}

// inject starts fault f and schedules its end. The triggering event determines which members f affects.
func (c *cluster) inject(f faults.Fault, trigger triggerEvent) {
	// No fault starts once the recovery has begun.
	if c.recovery.start > 0 || (f.Action == faults.Burst && c.isService()) { // a service proposes by itself
		return
	}
	isCrash := f.Action == faults.Crash || f.Action == faults.CrashAll
	if isCrash && c.noCrashes {
		f.Action = faults.Isolate
		isCrash = false
	}

	targets := c.resolveTargets(f, trigger)
	a := &activeFault{f, targets, c.isolatedClients(f)}
	recorded := trace.Fault{Number: f.Number, From: c.now(), To: c.now() + c.electionTimeouts(f.For), Text: a.String()}
	if isCrash {
		recorded.Crashed = targets
	}
	if len(a.clients) > 0 {
		recorded.Text += "; clients on its side: " + c.formatClients(a.clients)
	}
	c.recorder.addFault(recorded)

	end := func() {}
	switch f.Action {
	case faults.Crash, faults.CrashAll:
		for _, id := range targets {
			c.crash(c.members[id])
		}
		end = func() {
			for i, id := range targets {
				c.after(startDelay(i), func() { c.boot(c.members[id]) })
			}
		}
	case faults.Burst: // a command about every 0.3 ms
		for i := range int(f.Strength) {
			c.after(startDelay(i)/4, func() { c.propose(c.members[targets[0]]) })
		}
	default:
		c.network.activeFaults = append(c.network.activeFaults, a)
		for _, m := range c.members {
			if m.node != nil {
				c.abortUnreachableCalls(m.node)
			}
		}
		end = func() {
			isThis := func(b *activeFault) bool { return a == b }
			c.network.activeFaults = slices.DeleteFunc(c.network.activeFaults, isThis)
		}
	}

	c.after(c.electionTimeouts(f.For), func() {
		// startRecovery ends all faults by itself.
		if c.recovery.start == 0 {
			end()
		}
	})
}

// resolveTargets returns the IDs of the members that f affects, given the event that triggered it.
func (c *cluster) resolveTargets(f faults.Fault, trigger triggerEvent) []int {
	n := len(c.members)
	self := trigger.member
	if self < 0 {
		self = f.Number % n // there is no leader
	}
	// The fault's number picks among the others, so the choice stays the same when other faults are removed.
	other := (self + 1 + f.Number%max(n-1, 1)) % n // equal to self in a cluster of one

	switch {
	case f.Action == faults.CrashAll:
		all := make([]int, n)
		for i := range all {
			all[i] = i
		}
		return all
	case f.Action == faults.IsolateExceptOne, f.Target == faults.Minority && n > 3:
		return []int{self, other}
	case f.Target == faults.Peer && trigger.peer >= 0:
		return []int{trigger.peer}
	case f.Target == faults.Other || f.Target == faults.Peer:
		return []int{other}
	default:
		return []int{self}
	}
}

// String describes the fault for the report.
func (a *activeFault) String() string {
	who := fmt.Sprintf("member %d", a.members[0])
	is := " is"
	if len(a.members) == 2 {
		who = fmt.Sprintf("members %d and %d", a.members[0], a.members[1])
		is = " are"
	}
	last := a.members[len(a.members)-1]
	return map[faults.Action]string{
		faults.Isolate:           who + is + " partitioned from the others",
		faults.IsolateOutbound:   "a one-way partition blocks messages from " + who,
		faults.IsolateInbound:    "a one-way partition blocks messages to " + who,
		faults.IsolateExceptOne:  fmt.Sprintf("member %d is partitioned from all but member %d", a.members[0], last),
		faults.Crash:             who + is + " down",
		faults.CrashAll:          "all members are down",
		faults.DelayRequests:     "requests are delayed",
		faults.DelayReplies:      "replies are delayed",
		faults.DelayVoteRequests: "vote requests are delayed",
		faults.Drop:              fmt.Sprintf("%d%% of messages are dropped", int(a.dropRate()*100)),
		faults.Duplicate:         "requests are duplicated",
		faults.Favor:             "vote requests are dropped unless they come from " + who,
		faults.Burst:             fmt.Sprintf("%s gets a burst of commands (%.0f)", who, a.Strength),
	}[a.Action]
}

// dropRate returns the probability with which a Drop fault loses each message.
func (a *activeFault) dropRate() float64 { return 0.1 + 0.5*min(a.Strength, 1) }

// isolates reports whether this partition fault has cut off the member or client id from the rest.
func (a *activeFault) isolates(id int) bool {
	return slices.Contains(a.members, id) || slices.Contains(a.clients, id)
}

// partitioned reports whether an active fault blocks messages from one node to another.
func (c *cluster) partitioned(from, to int) bool {
	return slices.ContainsFunc(c.network.activeFaults, func(a *activeFault) bool {
		fromInside, toInside := a.isolates(from), a.isolates(to)
		switch a.Action {
		case faults.Isolate:
			return fromInside != toInside
		case faults.IsolateOutbound:
			return fromInside && !toInside
		case faults.IsolateInbound:
			return toInside && !fromInside
		case faults.IsolateExceptOne:
			// Only members[0] is cut off. members[1] is on its side, but still reaches everybody.
			return fromInside != toInside && (from == a.members[0] || to == a.members[0])
		default:
			return false
		}
	})
}

// route decides the latency of one message of an RPC, and whether the message is dropped. isReply selects the reply
// rather than the request. rng returns numbers in [0, 1).
func (c *cluster) route(call *rpcCall, isReply bool, rng func() float64) (delay time.Duration, dropped bool) {
	from, to := call.from, call.to
	if isReply {
		from, to = to, from
	}
	delay = 300*time.Microsecond + time.Duration(rng()*float64(time.Millisecond))
	dropped = c.partitioned(from, to)

	vote := call.request.Class == message.RequestVote
	for _, a := range c.network.activeFaults {
		switch {
		case a.Action == faults.DelayRequests && !isReply,
			a.Action == faults.DelayReplies && isReply,
			a.Action == faults.DelayVoteRequests && vote && !isReply:
			if rng() < 0.7 {
				delay += time.Duration(rng() * a.Strength * float64(c.electionTimeout()))
			}
		// For Favor, isolates means that the candidate is one of the favored members.
		case a.Action == faults.Favor && vote && !a.isolates(call.from):
			dropped = true
		case a.Action == faults.Drop:
			dropped = dropped || rng() < a.dropRate()
		}
	}
	return delay | 1, dropped // odd, as in electionTimeouts
}

// duplicateDelay decides whether a request is duplicated (ok), and how much later than the original the copy arrives.
func (c *cluster) duplicateDelay(rng func() float64) (later time.Duration, ok bool) {
	for _, a := range c.network.activeFaults {
		if a.Action == faults.Duplicate && rng() < 0.3 {
			return time.Duration(rng()*(0.5+2*a.Strength)*float64(c.electionTimeout())) | 1, true
		}
	}
	return 0, false
}
