package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// tenure is what the check of Liveness has observed under one leader, in one term and configuration.
type tenure struct {
	// leader is 0 if there is none.
	leader raft.ID
	term   raft.Term
	config raft.Configuration
	start  unit.Time
	// connected lists the members that are connected to the leader, including itself unless it has a fault.
	connected []raft.ID
	// earlierProbes counts the probes that were sent before the tenure, whose replies prove nothing about it.
	earlierProbes uint64
	// written is the index of the first probe that was committed, or 0.
	written raft.Index

	// The connected members catch up in rounds, because the log may keep growing. All have applied the index reached.
	// The current round began at roundStart, when the leader's log ended at target.
	reached, target raft.Index
	roundStart      unit.Time
	// transferTime is the time that the round allows for transferring data.
	transferTime unit.Time
}

// hasQuorum reports whether there is a leader that is connected to a quorum.
func (t *tenure) hasQuorum() bool { return t.leader != 0 && safety.IsQuorum(t.connected, t.config) }

// isReplicated reports whether all connected members have applied a write of this tenure.
func (t *tenure) isReplicated() bool { return t.written > 0 && t.reached >= t.written }

// observeTenure starts a new tenure if the leader, its term or its configuration has changed.
func (w *World) observeTenure() {
	s := &w.settle
	now := tenure{leader: w.Leader(), start: w.now, earlierProbes: w.probesSent}
	if now.leader != 0 {
		now.term, now.config = w.host(now.leader).term, w.host(now.leader).core().Members()
	}

	t := &s.tenure
	if now.term != t.term && t.written > 0 && t.hasQuorum() && len(w.operator.changes) == 0 {
		s.deposed++
	}
	if now.term != t.term || !now.config.Equal(t.config) {
		*t = now
		for i := range w.hosts {
			w.hosts[i].probe = probe{}
		}
	}
	t.connected = slices.DeleteFunc(t.config.Members(), func(id raft.ID) bool { return !w.areConnected(t.leader, id) })
}

// observeProgress advances the rounds of catching up, and describes each thing that the cluster has yet to do.
func (w *World) observeProgress() (waiting []string) {
	s, t := &w.settle, &w.settle.tenure
	if s.deposed > maxDeposed {
		waiting = append(waiting, fmt.Sprintf("%d working leaders were deposed, one after the other", s.deposed))
	}
	if t.leader == 0 {
		return append(waiting, "there is no leader")
	}

	if !slices.ContainsFunc(t.connected, w.lags) {
		w.startRound()
	}
	if !t.isReplicated() || w.isCatchUpOverdue() {
		for _, id := range t.connected {
			waiting = append(waiting, w.describeLag(id))
		}
	}

	waiting = append(waiting, w.describePendingChange(), w.host(t.leader).describeProbe())
	for _, id := range t.connected {
		if h := w.host(id); id != t.leader && t.isReplicated() {
			waiting = append(waiting, h.describeProbe())
		}
	}
	waiting = slices.DeleteFunc(waiting, func(text string) bool { return text == "" })

	// Comparing the members is expensive, and pointless while the check has to go on anyway.
	if len(waiting) == 0 && (w.now >= s.start+s.within || w.isStableAndIdle()) {
		return w.describeDifferences()
	}
	return waiting
}

// startRound requires the connected members to catch up with the present end of the leader's log.
func (w *World) startRound() {
	s, t := &w.settle, &w.settle.tenure
	t.reached, t.target = t.target, w.host(t.leader).core().Last().Index
	t.roundStart, t.transferTime = w.now, 0
	for _, id := range t.connected {
		if id != t.leader && w.host(id).replica != nil && w.lags(id) {
			t.transferTime = max(t.transferTime, w.transferTime(t.leader, id))
		}
	}
	s.transferTime = max(s.transferTime, t.transferTime)

	if !slices.ContainsFunc(t.connected, w.lags) {
		t.reached = t.target
	}
}

// lags reports whether member id has yet to store and apply the target of the current round.
func (w *World) lags(id raft.ID) bool {
	r, target := w.Replica(id), w.settle.tenure.target
	return target > 0 && (r == nil || min(r.Applied(), r.Node().Durable()) < target)
}

// describeLag says how far member id has come in the current round, or returns "" if it has finished.
func (w *World) describeLag(id raft.ID) string {
	r, t := w.Replica(id), &w.settle.tenure
	switch {
	case !w.lags(id):
		return ""
	case r == nil:
		return raft.Name(id) + " is down"
	}
	return fmt.Sprintf("%s has stored %d and applied %d of the %d entries that the leader had %v ago",
		raft.Name(id), min(r.Node().Durable(), t.target), min(r.Applied(), t.target), t.target,
		wholeMillis(w.now-t.roundStart))
}

// A round of catching up may take catchUpTimeouts election timeouts, plus transferSlack times the time that the data
// needs if each message waits for the reply to the previous one.
const catchUpTimeouts, transferSlack = 10, 3

// isCatchUpOverdue reports whether the current round has taken too long.
func (w *World) isCatchUpOverdue() bool {
	t := &w.settle.tenure
	return t.hasQuorum() && w.now > t.roundStart+catchUpTimeouts*w.config.Timing.Election.Max+t.transferTime
}

// transferTime returns how long a leader may take to send member id what that lacks.
func (w *World) transferTime(leader, id raft.ID) unit.Time {
	c, n := &w.config, w.host(leader).core()
	applied := w.Replica(id).Applied()
	var entries, logBytes int
	for i := max(applied+1, n.First()); i <= n.Last().Index; i++ {
		e, _ := n.Entry(i)
		entries++
		logBytes += e.WireSize()
	}

	// If the leader compacts its log meanwhile, the member needs the next snapshot too.
	var snapshotBytes int
	if s := n.Snapshot(); applied < s.Last.Index {
		snapshotBytes = int(s.Size)
	}
	if s := n.Snapshot(); c.Snapshots.Every > 0 && n.Last().Index+1 >= s.Last.Index+raft.Index(c.Snapshots.Every) {
		snapshotBytes += int(s.Size) + logBytes
	}

	limits := raft.DefaultConfig(id)
	c.RaftLimits.applyTo(&limits)
	window := min(limits.MaxInflight*minMessageSize, limits.MaxInflightBytes)
	if c.Options.StopAndWait {
		window = min(window, minMessageSize)
	}
	messages := min(entries, entries/c.Batch+logBytes/min(window, limits.MaxMessageBytes)) +
		snapshotBytes/min(c.Snapshots.Chunk, max(window, minMessageSize))
	bytes := logBytes + snapshotBytes + messages*raft.WireSize(&raft.AppendEntries{})
	if !c.Options.FastBacktrack { // the leader finds the end of the member's log one entry at a time
		messages += entries
		bytes += entries * min(logBytes, max(minMessageSize, w.largestEntry))
	}

	transmission := network.TransmissionTime(w.network.Settings(leader, id), int64(bytes))
	replies := network.TransmissionTime(w.network.Settings(id, leader), int64(messages*raft.WireSize(&raft.AppendEntriesReply{})))
	roundTrips := unit.Time(messages) * (w.messageDelay(leader, id) + w.messageDelay(id, leader))
	backlog := w.network.Backlog(w.now, leader, id) + w.network.Backlog(w.now, id, leader)
	return backlog + transferSlack*(transmission+replies+roundTrips)
}

// describePendingChange describes a membership change that the cluster has yet to complete, or returns "".
func (w *World) describePendingChange() string {
	t := &w.settle.tenure
	hasFault := func(id raft.ID) bool {
		return w.isMember(id) && w.host(id).fatalErr == nil && !w.areConnected(t.leader, id)
	}

	switch {
	// A removed leader must step down, but only after it has committed an entry of its own term.
	case !w.safety.Config().IsVoter(t.leader) && w.safety.CommitTerm() >= t.term:
		return raft.Name(t.leader) + " leads and is no voter any more"
	case slices.ContainsFunc(w.MemberIDs(), hasFault): // a change may have to wait for that member
	case len(w.operator.changes) > 0:
		return "a membership change is not complete"
	case w.safety.IsReconfiguring():
		return "the configuration is still changing"
	}
	return ""
}

// isStableAndIdle reports whether the leader has outlasted two election timeouts, so that every member has had a chance
// to depose it, and whether the connected members and their clients have finished all work.
func (w *World) isStableAndIdle() bool {
	t := &w.settle.tenure
	if w.now < t.start+2*w.config.Timing.Election.Max || t.reached < t.target || len(w.responses.pending) > 0 {
		return false
	}

	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && slices.Contains(t.connected, w.record.Op(c.op).Member) {
			return false
		}
	}
	return true
}

// describeDifferences describes how connected members differ from the leader, although they have applied the same log.
// As a side effect, it reports a violation if their copies of Config.Machine differ.
func (w *World) describeDifferences() (list []string) {
	t := &w.settle.tenure
	leader := w.Replica(t.leader)
	for _, id := range t.connected {
		switch r := w.Replica(id); {
		case r.Applied() != leader.Applied() || r.Applied() != leader.Node().Last().Index:
		case r.Node().Leader() != t.leader:
			list = append(list, fmt.Sprintf("%s does not know that %s leads", raft.Name(id), raft.Name(t.leader)))
		case !w.hasSettledState(r.Machine(), leader.Machine()):
			w.checkUserState(id, t.leader)
			list = append(list, fmt.Sprintf("%s has a different state than %s", raft.Name(id), raft.Name(t.leader)))
		default:
			if text := w.safety.WhyNotRecovered(id, r.Node()); text != "" {
				list = append(list, text)
			}
		}
	}
	return list
}

// probe tracks the write and the read that the check sends to one member in one tenure, like a client next to it. They
// are not part of the history.
type probe struct {
	hasWritten, hasRead bool
	// retryAt is when the requests without a response are sent again. It is 0 before the first attempt.
	retryAt unit.Time
	// refusal is the member's latest error, if any.
	refusal error
}

// probeTicket marks the request IDs (tickets) of probes. Their other bits hold the probe's number, and a 1 for a
// read.
const probeTicket = operatorTicket | 1<<62

// sendProbes sends the probes that are due, and returns the time of the next poll.
func (w *World) sendProbes() unit.Time {
	t := &w.settle.tenure
	interval := settlePollInterval
	if t.leader == 0 {
		return w.now + interval
	}

	for _, id := range t.connected {
		switch {
		case id == t.leader:
		case t.isReplicated():
			w.probeIfDue(w.host(id))
		case w.lags(id) && w.network.Settings(t.leader, id).Bandwidth > 0:
			interval = min(settlePollInterval, w.config.Timing.Heartbeat) / 4
		}
	}
	if interval < settlePollInterval { // reads must not keep a member from catching up
		w.sendProbe(w.host(t.leader), kv.Get("probe"))
	}
	w.probeIfDue(w.host(t.leader))
	return w.now + interval
}

// probeIfDue sends member h the write and the read that it has not completed, unless they are still in flight.
func (w *World) probeIfDue(h *host) {
	p := &h.probe
	if w.now < p.retryAt || !h.isResponsive() {
		return
	}

	p.retryAt = w.now + min(w.config.Timing.Election.Max, w.settle.within/4)
	if !p.hasWritten {
		// This goes through the log like any write, but changes nothing, because lease 0 never exists.
		w.sendProbe(h, kv.LeaseRevokeRequest{})
	}
	if !p.hasRead {
		w.sendProbe(h, kv.Get("probe"))
	}
}

func (w *World) sendProbe(h *host, request kv.Request) {
	if h.isResponsive() {
		w.probesSent++
		ticket := probeTicket | w.probesSent<<1 | bit(replica.IsRead(request))
		w.stepMember(h, replica.Request{Ticket: ticket, Request: request})
	}
}

// handleProbeReply records the reply r of member h to a probe.
func (w *World) handleProbeReply(h *host, r replica.Reply) {
	t, p := &w.settle.tenure, &h.probe
	if t.leader == 0 || r.Ticket&^probeTicket>>1 <= t.earlierProbes {
		return
	}

	// A follower need not forward requests (§8), and a learner serves none.
	redirect, _ := errors.AsType[*replica.NotLeaderError](r.Err)
	declines := (redirect != nil && redirect.Leader == t.leader) || errors.Is(r.Err, kv.ErrNotSupportedForLearner)
	mayDecline := declines && h.id != t.leader

	switch isRead := r.Ticket&1 == 1; {
	case isRead && (mayDecline || !isTransient(r.Err)):
		p.hasRead = true // even if the store then denies access
	case !isRead && (mayDecline || r.Index > 0):
		p.hasWritten = true
		t.written = cmp.Or(t.written, r.Index)
	default:
		p.refusal = r.Err
	}
}

// describeProbe says which kind of request h has not completed, or returns "" if it has completed both.
func (h *host) describeProbe() string {
	p, kind := &h.probe, "write"
	switch {
	case p.hasWritten && p.hasRead:
		return ""
	case p.hasWritten:
		kind = "read"
	}

	text := fmt.Sprintf("no %s at %s has completed", kind, raft.Name(h.id))
	if p.refusal != nil {
		text += fmt.Sprintf(" (%v)", p.refusal)
	}
	return text
}
