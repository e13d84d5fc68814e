package raftsim

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// probe tracks the write and the read that the check sends to one member in one leadership, like a client next to it.
// They are not part of the history.
type probe struct {
	hasWritten, hasRead bool
	// earlierProbes counts the requests that the check had sent before, whose replies prove nothing about this probe.
	earlierProbes uint64
	// retryAt is when the requests without a response are sent again. It is 0 before the first attempt.
	retryAt unit.Time
	// refusal is the member's latest error, if any.
	refusal error
	// lateAt is when a repeated probe begins to count as missing. It is 0 for the first one.
	lateAt unit.Time
}

func (p *probe) isComplete() bool { return p.hasWritten && p.hasRead }

// probeTimeouts is how many election timeouts a repeated probe may take: one until it is sent, and one for each of its
// two round trips.
const probeTimeouts = 3

// repeatProbe probes member id again, because a client's request has failed or hangs there. That alone proves nothing:
// the client's timeout may be too short, or an election may have lost the request.
func (s *settleCheck) repeatProbe(w *World, id raft.ID) {
	if p := &w.host(id).probe; s.isRunning && p.isComplete() {
		lateAt := w.now + probeTimeouts*w.config.Timing.Election.Max
		*p = probe{earlierProbes: w.probesSent, retryAt: p.retryAt, lateAt: lateAt}
	}
}

// probeTicket marks the request IDs (tickets) of probes. Their other bits hold the probe's number, and a 1 for a
// read.
const probeTicket = operatorTicket | 1<<62

// sendProbes sends the probes that are due, and returns the time of the next poll.
func (s *settleCheck) sendProbes(w *World) unit.Time {
	l := &s.leadership
	interval := settlePollInterval
	if l.leader == 0 {
		return w.now + interval
	}

	for _, id := range l.connected {
		switch {
		case id == l.leader:
		case l.isReplicated() && s.needsSnapshot(w, id) && !hasLoad(w):
			// The member can't complete a write yet, and each attempt would lengthen the log. Beyond
			// RaftLimits.MaxKeepEntries, that restarts the transfer. Under load the log grows anyway, and a healthy
			// member may always lack an entry that the leader has just sent and compacted.
		case l.isReplicated():
			s.probeIfDue(w, w.host(id))
		case s.lags(w, id) && w.network.Settings(l.leader, id).Bandwidth > 0:
			interval = min(settlePollInterval, w.config.Timing.Heartbeat) / 4
		}
	}
	if interval < settlePollInterval { // reads must not keep a member from catching up
		sendProbe(w, w.host(l.leader), kv.Get("probe"))
	}
	s.probeIfDue(w, w.host(l.leader))
	return w.now + interval
}

// probeIfDue sends member h the write and the read that it has not completed, unless they are still in flight.
func (s *settleCheck) probeIfDue(w *World, h *host) {
	p := &h.probe
	if w.now < p.retryAt || p.isComplete() {
		return
	}
	if h.stalled { // under load, the next fsync begins as soon as this one ends, so no poll would find h responsive
		h.postponeIfSuspended(scheduledEvent{kind: doProbe, member: h.id})
	}
	if !h.isResponsive() {
		return
	}

	p.retryAt = w.now + min(w.config.Timing.Election.Max, s.within/4)
	if !p.hasWritten {
		// This goes through the log like any write, but changes nothing, because lease 0 never exists.
		sendProbe(w, h, kv.LeaseRevokeRequest{})
	}
	if !p.hasRead {
		sendProbe(w, h, kv.Get("probe"))
	}
}

func sendProbe(w *World, h *host, request kv.Request) {
	if h.isResponsive() {
		w.probesSent++
		ticket := probeTicket | w.probesSent<<1 | bit(replica.IsRead(request))
		w.stepMember(h, replica.Request{Ticket: ticket, Request: request})
	}
}

// handleProbeReply records the reply r of member h to a probe.
func (s *settleCheck) handleProbeReply(h *host, r replica.Reply) {
	l := &s.leadership
	p := &h.probe
	if l.leader == 0 || (r.Ticket&^probeTicket)>>1 <= p.earlierProbes {
		return
	}

	// A follower need not forward requests (§8), and a learner serves none.
	redirect, _ := errors.AsType[*replica.NotLeaderError](r.Err)
	declines := (redirect != nil && redirect.Leader == l.leader) || errors.Is(r.Err, kv.ErrNotSupportedForLearner)
	mayDecline := declines && h.id != l.leader

	switch isRead := r.Ticket&1 == 1; {
	case isRead && (mayDecline || !isTransient(r.Err)):
		p.hasRead = true // even if the store then denies access
	case !isRead && (mayDecline || r.Index > 0):
		p.hasWritten = true
		l.written = cmp.Or(l.written, r.Index)
	default:
		p.refusal = r.Err
	}
}

// describeProbe says which kind of request member id has not completed in time, or returns "".
func describeProbe(w *World, id raft.ID) string {
	p := &w.host(id).probe
	kind := "write"
	switch {
	case p.isComplete() || w.now < p.lateAt:
		return ""
	case p.hasWritten:
		kind = "read"
	}

	text := fmt.Sprintf("no %s at %s has completed", kind, raft.Name(id))
	if p.refusal != nil {
		text += fmt.Sprintf(" (%v)", p.refusal)
	}
	return text
}
