package rafttest

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// recoveryPhase is the last part of a run: all faults have ended, and the cluster must make progress.
type recoveryPhase struct {
	// start is the virtual time at which all faults ended, or 0 before then.
	start time.Duration
	// firstCommand is the first command proposed after all faults ended. Commands are consecutive integers.
	firstCommand int
	// targetIndex is the lowest log index at which a command proposed after all faults ended was applied. It is
	// math.MaxInt until then.
	targetIndex int
	// waitingFor holds the IDs of the members that have not applied targetIndex yet or, for a key-value service, of
	// the clients that have not finished their operations. The run ends when it is empty.
	waitingFor map[int]bool
}

// These liveness deadlines are far longer than a correct Raft needs.
const (
	firstLeaderTimeout = 20 * time.Second
	recoveryTimeout    = 20 * time.Second
)

// startRecovery ends all faults, restarts crashed members, and sets a deadline for the cluster to make progress. If
// the run redelivers stale requests (faults.ReplayStale), it also crashes the leader to force an election.
func (c *cluster) startRecovery() {
	c.recovery = recoveryPhase{
		start: c.now(), firstCommand: c.lastCommand + 1, targetIndex: math.MaxInt, waitingFor: map[int]bool{},
	}
	c.network.activeFaults, c.armedFaults = nil, nil
	c.record(trace.Event{Kind: trace.AllFaultsEnded, Member: -1, Peer: -1, Text: "all faults have ended"})
	leader := c.checker.Leader()
	for i, m := range c.members {
		if c.replayStale && i == leader {
			c.crash(m)
			continue
		}
		c.recovery.waitingFor[i] = true
		c.after(startDelay(i), func() { c.boot(m) })
	}
	if len(c.clients) > 0 { // a service's progress is visible only to its clients
		clear(c.recovery.waitingFor)
	}
	for _, k := range c.clients {
		c.recovery.waitingFor[k.node.id] = true
	}
	c.after(recoveryTimeout, func() { c.finish(c.explainNoProgress()) })
	if c.replayStale {
		c.replayStaleRequests()
	}
}

// trackRecovery notes that member id has applied the log up to index; command is empty for a snapshot. It ends the run
// once all members have applied a command that was proposed after all faults ended.
func (c *cluster) trackRecovery(id, index int, command string) {
	if c.recovery.start == 0 {
		return
	}
	if n, err := strconv.Atoi(command); err == nil && n >= c.recovery.firstCommand {
		c.recovery.targetIndex = min(c.recovery.targetIndex, index)
	}
	if index >= c.recovery.targetIndex {
		delete(c.recovery.waitingFor, id)
	}
	if len(c.recovery.waitingFor) == 0 && !c.finished {
		c.finish(nil)
	}
}

// proposeCommands periodically proposes a command to each apparent leader, and sometimes to all members.
func (c *cluster) proposeCommands() {
	if len(c.clients) > 0 {
		return
	}
	rng := c.network.newRNG(link{from: -1, to: -1})
	everywhere := c.recovery.start > 0 || rng() < 0.2
	for _, m := range c.members {
		if m.raft == nil || !everywhere && !c.checker.IsLeader(m.id) {
			continue
		}
		c.lastCommand++
		command, raft := c.lastCommand, m.raft
		node := m.node
		go func() {
			index, term, ok := raft.Propose(command)
			if ok && index < 0 {
				if term, ok = raft.State(); ok {
					c.post(m.id, func() { c.leadershipClaimed(node, term) })
				}
			} else if ok {
				c.post(m.id, func() { c.proposalAccepted(node, index, term, command) })
			}
		}()
	}
	c.after(time.Duration((0.1+0.5*rng())*float64(c.electionTimeout())), c.proposeCommands)
}

// leadershipClaimed handles a member that claims to lead term but assigns no index to commands. A Raft behaves like
// that after the first part of MIT's lab, when only elections can be tested.
func (c *cluster) leadershipClaimed(node *Node, term int) {
	if node.crashed {
		return
	}
	c.electionsOnly = true
	c.checker.ClaimedLeadership(node.id, term)
	if c.measuredTimeout == 0 {
		c.measuredTimeout = 300 * time.Millisecond
		c.scheduleFaults()
	}
	if c.recovery.start > 0 && c.now() > c.recovery.start+recoveryTimeout/2 && !c.finished {
		c.finish(nil)
	}
}

// replayStaleRequests periodically redelivers requests of past terms. A correct Raft ignores them.
func (c *cluster) replayStaleRequests() {
	for i, call := range c.network.staleRequests {
		if call.request.Term < c.checker.Term(call.to) {
			c.after(startDelay(i), func() {
				copied := *call
				copied.isDuplicate = true
				c.deliverRequest(&copied)
			})
		}
	}
	c.after(c.electionTimeouts(0.2), c.replayStaleRequests)
}

// keepForReplay saves sentCall so that it can be redelivered later as a stale request. Only the first request of each
// RPC type to each receiver is kept.
func (c *cluster) keepForReplay(sentCall *rpcCall) {
	same := func(old *rpcCall) bool { return old.to == sentCall.to && old.request.Class == sentCall.request.Class }
	eligible := c.replayStale && c.recovery.start == 0 && sentCall.request.Readable
	if eligible && !slices.ContainsFunc(c.network.staleRequests, same) {
		c.network.staleRequests = append(c.network.staleRequests, sentCall)
	}
}

// reportNoLeader ends a run in which no leader was elected even before the first fault.
func (c *cluster) reportNoLeader() {
	f := &trace.Finding{
		Property: "Liveness",
		Summary: fmt.Sprintf("No member became leader in the first %.0f seconds, without any fault.",
			firstLeaderTimeout.Seconds()),
	}
	if c.network.callCount == 0 {
		f.Summary += " No member has sent a request."
	}
	c.finish(f)
}

// oldestStuckCall returns the oldest request whose handler has been blocked for more than half of recoveryTimeout, and
// its arrival time. It returns nil if there is none.
func (c *cluster) oldestStuckCall() (oldest *rpcCall, arrivalTime time.Duration) {
	arrivalTime = c.now() - recoveryTimeout/2
	for _, m := range c.members {
		if m.node == nil {
			continue
		}
		for pending, arrived := range m.node.pendingCalls {
			if arrived < arrivalTime || arrived == arrivalTime && oldest != nil && pending.number < oldest.number {
				oldest, arrivalTime = pending, arrived
			}
		}
	}
	return oldest, arrivalTime
}

// explainNoProgress diagnoses a cluster that has not made progress within recoveryTimeout after all faults ended.
func (c *cluster) explainNoProgress() *trace.Finding {
	if f := c.checkHistory(); f != nil {
		return f
	}
	text := "No new command was committed"
	switch {
	case c.recovery.targetIndex != math.MaxInt:
		late := slices.Sorted(maps.Keys(c.recovery.waitingFor))
		text = fmt.Sprintf("Member %d has not caught up", late[0])
	case c.checker.Leader() < 0 || c.electionsOnly:
		text = "No member became leader"
	case len(c.clients) > 0:
		waiting := slices.IndexFunc(c.clients, func(k *serviceClient) bool { return c.recovery.waitingFor[k.node.id] })
		text = fmt.Sprintf("Client %s got no response", clients.Name(waiting))
	}
	f := &trace.Finding{
		Property: "Liveness",
		Summary:  text + fmt.Sprintf(" in the %.0f seconds after all faults ended.", recoveryTimeout.Seconds()),
	}
	switch pending, at := c.oldestStuckCall(); {
	case pending != nil && pending.operation != nil:
		c.explainStuckClient(f, pending, at)
	case pending != nil:
		f.Summary = fmt.Sprintf("Member %d has stopped replying.", pending.to)
		f.Mistake = "a member handles no requests while it waits for a reply"
		if c.members[pending.to].node.isApplying() {
			f.Mistake = "a member handles no requests while an entry is applied"
		}
		f.Steps = []trace.Step{{
			At:     at,
			Member: pending.to,
			Kind:   trace.RequestArrived,
			Text:   fmt.Sprintf("gets %s from member %d, and never replies", pending.method, pending.from),
		}}
		f.Rule = "A member handles requests at any time, even while it waits for replies or applies entries."
		f.RuleSource = "Section 5.1"
		f.Consequence = "Two members that wait for each other's replies wait forever."
	case c.replayStale && c.lastCampaign < c.recovery.start:
		check.TimerAlwaysReset.Explain(f)
		f.Notes = append(f.Notes, "The leader is down, stale requests keep arriving, and no member starts an election.")
	default:
		c.checker.ExplainNoProgress(f, (c.recovery.start+c.now())/2)
	}
	return f
}
