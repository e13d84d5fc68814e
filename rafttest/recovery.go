package rafttest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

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
	// deposed is the leader that stays down so that the others must replace it, or nil. It has led deposedTerm.
	deposed     *member
	deposedTerm int
}

const (
	// minObservation is how long a Raft is observed before its election timeout is estimated. An earlier leader may
	// mean a short timeout, or that the first election has started at once.
	minObservation = 100 * time.Millisecond
	// livenessTimeouts is how many election timeouts the cluster gets to make progress. Even if four of five elections
	// end in a split vote, a correct Raft needs longer in only one of a billion runs.
	livenessTimeouts = 100
	minLivenessLimit = 20 * time.Second
	// maxSilence is the longest election timeout that is supported.
	maxSilence = 10 * time.Minute
)

// leaderSeen notes that there is a leader. The first one gives an estimate of the election timeout, and starts the
// faults. One that has not talked to anybody does not count.
func (c *cluster) leaderSeen() {
	if c.measuredTimeout > 0 || (c.lastRequest == 0 && len(c.members) > 1) {
		return
	}
	if c.now() < minObservation {
		c.after(minObservation-c.now(), c.leaderSeen)
		return
	}

	// The longest time without a request is about one timeout. If there has been none yet, the present one counts.
	silence := max(c.longestWait, min(c.now()-c.lastRequest, minObservation))
	// The last campaign also came after about one timeout, unless split votes delayed it. They don't add to silence.
	estimate := min(cmp.Or(c.lastCampaign, silence), max(silence, time.Second))
	// After a campaign right at the start, the silence is only that between two heartbeats, and a timeout is longer.
	c.measuredTimeout = max(estimate, min(2*silence, minObservation))

	c.longestWait = max(c.longestWait, c.now())
	c.scheduleFaults()
}

// noteActivity measures the silence that the request of call ends, unless faults may have caused it.
func (c *cluster) noteActivity(call *rpcCall) {
	if call.operation != nil {
		// A client's request says nothing about the Raft's timers.
		return
	}
	// Faults occur only between the first leader, which sets measuredTimeout, and the recovery.
	if c.measuredTimeout == 0 || c.recovery.start > 0 {
		c.longestWait = max(c.longestWait, c.now()-max(c.lastRequest, c.recovery.start))
	}
	c.lastRequest = c.now()
}

// awaitProgress ends the run with a violation if the phase that began at since takes too long: the wait for
// the first leader, or the recovery. The limit grows if the Raft turns out to be slower than it seemed.
func (c *cluster) awaitProgress(since time.Duration) {
	limit := max(livenessTimeouts*min(c.longestWait, maxSilence), minLivenessLimit)
	isTimeoutUnknown := c.measuredTimeout <= minObservation
	if isTimeoutUnknown && c.now()-c.lastRequest > minLivenessLimit/2 {
		silence := maxSilence // the first timeout may still be running, and waiting in silence is cheap
		if c.isService() {
			silence /= 10 // clients keep retrying
		}
		limit = max(limit, silence)
	}

	switch left := since + limit - c.now(); {
	case since == 0 && c.measuredTimeout > 0: // the first leader is elected
	case left > 0:
		c.after(min(left, minLivenessLimit), func() { c.awaitProgress(since) })
	default:
		c.finish(c.noProgress())
	}
}

// depose crashes m, the leader of term, for the rest of the run. The other members must be a majority.
func (c *cluster) depose(m *member, term int) {
	c.recovery.deposed = m
	c.recovery.deposedTerm = term
	c.crash(m)
}

// startRecovery ends all faults, restarts crashed members, and sets a deadline for the cluster to make progress.
func (c *cluster) startRecovery() {
	c.recovery = recoveryPhase{
		start: c.now(), firstCommand: c.lastCommand + 1, targetIndex: math.MaxInt, waitingFor: map[int]bool{},
	}
	c.network.activeFaults = nil
	c.armedFaults = nil
	c.record(&trace.Event{Kind: trace.AllFaultsEnded, Member: -1})

	// With fewer than three members, the others would be no majority.
	if leader := c.checker.Leader(); c.stopLeader && leader >= 0 && !c.electionsOnly && len(c.members) >= 3 {
		c.depose(c.members[leader], c.checker.Term(leader))
	}
	for i, m := range c.members {
		if m != c.recovery.deposed {
			c.recovery.waitingFor[i] = true
			c.after(startDelay(i), func() { c.boot(m) })
		}
	}

	if c.isService() { // a service's progress is visible only to its clients
		clear(c.recovery.waitingFor)
	}
	for _, k := range c.clients {
		c.recovery.waitingFor[k.node.id] = true
	}

	c.awaitProgress(c.recovery.start)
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
	// Commands are consecutive integers, so a higher one was proposed later.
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
	if c.isService() {
		// A key-value service gets its commands from its clients.
		return
	}
	// A link without ends gives proposals a random source that no message uses.
	rng := c.network.newRNG(link{from: -1, to: -1})
	everywhere := c.recovery.start > 0 || rng() < 0.2
	for _, m := range c.members {
		if everywhere || c.checker.IsLeader(m.id) {
			c.propose(m)
		}
	}

	period := c.electionTimeout()
	if c.recovery.start > 0 { // in a cluster that is stuck, a growing log makes each request and save more expensive
		period = max(period, (c.now()-c.recovery.start)/5)
	}
	c.after(time.Duration((0.1+0.5*rng())*float64(period)), c.proposeCommands)
}

// propose proposes the next command to m, unless m is down.
func (c *cluster) propose(m *member) {
	if m.raft == nil {
		return
	}
	c.lastCommand++
	command := c.lastCommand
	raft := m.raft
	node := m.node

	go func() {
		node.goroutines.Enter()
		began := c.now()
		index, term, ok := -1, 0, true // what the labs' stub returns
		var code []string
		if testedPart > trace.Elections {
			code = node.inspector.call("Propose", func() { index, term, ok = raft.Propose(command) })
		}

		// A leader that returns no index has no log yet, so only its election can be checked.
		if ok && index < 0 {
			if term, ok = raft.State(); ok {
				c.post(m.id, func() { c.leadershipClaimed(node, term) })
			}
		} else if ok && (c.now() == began || !isAdapter(raft)) {
			// Otherwise the proposal is ignored: an adapter that took time may have read index and term at different
			// moments.
			entry := &trace.Entry{Index: index, Term: term, Command: strconv.Itoa(command)}
			c.post(m.id, func() { c.proposalAccepted(node, entry, code) })
		}
	}()
}

// leadershipClaimed handles a member that claims to lead term but assigns no index to commands. A Raft behaves like
// that after the first part of MIT's lab, when only elections can be tested. Its progress is to replace a leader.
func (c *cluster) leadershipClaimed(node *Node, term int) {
	if node.crashed {
		return
	}
	c.electionsOnly = true
	c.record(&trace.Event{Kind: trace.ClaimedLeadership, Member: node.id, Entry: &trace.Entry{Term: term}})
	c.leaderSeen()

	switch r := &c.recovery; {
	case r.start == 0 || c.now() <= r.start+startDelay(len(c.members)) || c.finished: // members are still starting
	case r.deposed == nil && len(c.members) >= 3: // the others are still a majority
		c.depose(c.members[node.id], term)
	case r.deposed == nil || term > r.deposedTerm:
		c.finish(nil)
	}
}

// replayStaleRequests periodically redelivers requests of past terms. A correct Raft ignores them.
func (c *cluster) replayStaleRequests() {
	sent := map[int]int{} // each member gets only its three oldest requests, because this repeats until the run ends
	c.redeliver(func(old *rpcCall) bool {
		sent[old.to]++
		return sent[old.to] <= 3 && old.request.Term < c.checker.Term(old.to)
	})
	c.after(c.electionTimeouts(0.2), c.replayStaleRequests)
}

// redeliver delivers a duplicate of each kept request that matches, the latest first.
func (c *cluster) redeliver(matches func(*rpcCall) bool) {
	for i, call := range c.network.staleRequests {
		if matches(call) {
			// The copies arrive about a microsecond apart.
			c.deliverDuplicate(*call, time.Duration(len(c.network.staleRequests)-i)*1001)
		}
	}
}

// keepForReplay saves sentCall so that it can be redelivered later as a stale request. Only the first request of each
// RPC type and term to each receiver is kept.
func (c *cluster) keepForReplay(sentCall *rpcCall) {
	same := func(old *rpcCall) bool {
		return old.to == sentCall.to && old.method == sentCall.method && old.request.Term == sentCall.request.Term
	}
	eligible := c.replayStale && c.recovery.start == 0 && sentCall.request.Readable
	if eligible && !slices.ContainsFunc(c.network.staleRequests, same) {
		c.network.staleRequests = append(c.network.staleRequests, sentCall)
	}
}

// noProgress returns the finding of a run whose time is over: a mutex that is not released, or else a request without
// a reply, or else the last actions of the members. For a service, it has those of a client, too.
func (c *cluster) noProgress() *trace.Finding {
	if f := c.checkHistory(); f != nil {
		return f
	}
	events, isDeadlock := c.recordLockWaits()
	if isDeadlock {
		return trace.NewFinding(trace.NoDeadlock, events...)
	}

	awaited, member := c.formatAwaited()
	client := c.stuckClient()
	if len(events) > 0 {
		member = events[0].Member
	} else if call := c.oldestStuckCall(); call != nil {
		member = call.to
		events = append(events, c.record(&trace.Event{
			Kind: trace.Unanswered, Member: member, Value: call.method, Since: call.arrived,
		}))
	} else if events = c.lateCommits(); client == nil || events == nil {
		events = c.lastActions()
	}

	property := trace.Liveness
	events = c.appendBlocked(events, c.node(member))
	if client != nil {
		if c.lateCommits() != nil || c.hasIdleLeader() {
			property = trace.ClientProgress
		}
		events = append(c.appendBlocked(events, client.node), c.lastAttempts(client)...)
	}
	end := c.record(&trace.Event{Kind: trace.TimedOut, Member: -1, Value: awaited})
	f := trace.NewFinding(property, append(events, c.recorder.last(trace.AllFaultsEnded, -1), end)...)
	f.Events = slices.CompactFunc(f.Events, func(a, b *trace.Event) bool { return a.Number == b.Number })
	return f
}

// isLate reports whether a time is in the second half of the recovery so far, or of the wait for the first leader.
func (c *cluster) isLate(at time.Duration) bool { return at > (c.recovery.start+c.now())/2 }

// appendBlocked records where the goroutines of n are, unless events show that already. n may be nil.
func (c *cluster) appendBlocked(events []*trace.Event, n *Node) []*trace.Event {
	if n == nil {
		return events
	}
	for _, e := range n.inspector.blocked() {
		if !slices.ContainsFunc(events, func(shown *trace.Event) bool { return shown.Goroutine == e.Goroutine }) {
			events = append(events, c.record(e))
		}
	}
	return events
}

// formatAwaited says what the test is waiting for, and returns a member that may have to do with it.
func (c *cluster) formatAwaited() (text string, member int) {
	switch ids := slices.Sorted(maps.Keys(c.recovery.waitingFor)); {
	case len(ids) == 0:
		return "the first leader that sent a request", 0
	case c.electionsOnly:
		return "a new leader", ids[0]
	case c.isService():
		return "the operations of " + c.formatClients(ids), max(c.checker.Leader(), 0)
	default:
		return fmt.Sprintf("members %v to apply a new command", ids), ids[0]
	}
}

// lastActions returns the last request, the last applied entry and the last reply of each method for each running
// member, and the crash of the others.
func (c *cluster) lastActions() (events []*trace.Event) {
	for _, m := range c.members {
		kinds := []trace.Kind{trace.RequestSent, trace.Applied}
		if m.node == nil {
			kinds = []trace.Kind{trace.Crashed}
		}
		for _, kind := range kinds {
			if e := c.recorder.last(kind, m.id); e != nil {
				events = append(events, e)
			}
		}
		events = append(events, c.recorder.lastReplies(m.id, c.recovery.start)...)
	}
	return events
}

// oldestStuckCall returns the oldest request whose handler has been blocked for half of the recovery, or nil.
func (c *cluster) oldestStuckCall() (oldest *rpcCall) {
	for _, m := range c.members {
		if m.node == nil {
			continue
		}
		for call := range m.node.pendingCalls {
			isOlder := oldest == nil || cmp.Or(cmp.Compare(call.arrived, oldest.arrived), call.number-oldest.number) < 0
			if isOlder && call.arrived < (c.recovery.start+c.now())/2 {
				oldest = call
			}
		}
	}
	return oldest
}
