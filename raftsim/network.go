package raftsim

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// sendMessage sends Raft message m over the simulated network, which may delay, drop or duplicate it.
func (w *World) sendMessage(from, to raft.ID, m raft.Message) {
	if int(to) > len(w.hosts) {
		return // the member does not exist
	}

	x := scheduledEvent{kind: doDeliver, from: from, member: to, number: w.network.NextID(), sent: w.now, message: m}
	w.traceMessage(trace.MessageSent, &x, trace.NoCause)

	route := w.network.Route(w.departure(w.host(from)), from, to, m)
	if route.Dropped != trace.NoCause {
		w.traceDrop(&x, route.Dropped)
		return
	}

	x.name = route.Name
	w.queue.add(route.Arrival, x)
	if route.DuplicateArrival != 0 {
		w.duplicateMessage(x, route.DuplicateArrival)
	}
}

// sendHeartbeat sends the heartbeat m, and a ping if m would be late; see "The transport" in package raft. A link with
// unlimited bandwidth and no packet loss therefore carries no pings.
func (w *World) sendHeartbeat(from, to raft.ID, m raft.Message) {
	if int(to) > len(w.hosts) {
		return // the member does not exist
	}

	departure := w.departure(w.host(from))
	isHeldUp := w.network.IsDataHeldUp(departure, from, to)

	// Heartbeats must not pile up, so skip m if an earlier one is still queued. But send m if it is larger: it may
	// repeat a probe, which the empty heartbeats of frequent reads could otherwise keep from ever being sent.
	size := raft.WireSize(m)
	if size > w.network.QueuedHeartbeatBytes(departure, from, to) {
		w.sendMessage(from, to, m)
		w.network.MarkHeartbeat(from, to, size)
	}

	carriesData := size > raft.WireSize(&raft.Ping{})
	isSlow := carriesData && w.network.Settings(from, to).Bandwidth > 0
	// A queue of pings would keep the followers from electing a new leader long after this one has stepped down.
	if (isHeldUp || isSlow) && !w.network.IsPingWaiting(departure, from, to) {
		w.sendMessage(from, to, raft.PingFor(m))
	}
}

// duplicateMessage schedules a copy of the in-flight Raft message x, with a new ID, to arrive at the given time.
func (w *World) duplicateMessage(x scheduledEvent, at unit.Time) {
	x.number = w.network.NextID()
	traced := x
	traced.sent = w.now // the trace shows when the copy is made
	w.traceMessage(trace.MessageSent, &traced, trace.CauseDuplicate)
	w.queue.add(at, x)
}

// deliverMessage delivers Raft message x, or drops it if the receiver is partitioned, down or in another cluster.
func (w *World) deliverMessage(x scheduledEvent) {
	to := w.host(x.member)
	if to.postponeIfSuspended(x) {
		return
	}

	// The sender may have moved to the new cluster while its message was in flight.
	predatesCluster := w.cluster > 0 && to.cluster == w.cluster && x.sent <= w.clusterCreatedAt
	switch {
	case w.network.IsBlocked(x.from, x.member):
		w.traceDrop(&x, trace.CausePartition)
	case to.replica == nil:
		w.traceDrop(&x, trace.CauseDown)
	case w.host(x.from).cluster != to.cluster, predatesCluster:
		w.traceDrop(&x, trace.CauseOtherCluster)
	default:
		w.traceMessage(trace.MessageDelivered, &x, trace.NoCause)
		w.settle.allowForLateMessage(x.sent)
		w.stepMember(to, replica.Receive{From: x.from, Message: x.message})
	}
}

// discardQueuedData drops the messages of each data stream that has a queue and is broken. Otherwise, new data would
// wait behind messages that will be lost or rejected. A new bandwidth breaks a stream too, because arrival times are
// fixed when a message is sent.
func (w *World) discardQueuedData() {
	for i := range w.hosts {
		for j := range w.hosts {
			from, to := &w.hosts[i], &w.hosts[j]
			switch bandwidth, isQueued := w.network.QueuedData(w.now, from.id, to.id); {
			case !isQueued:
			case w.network.IsBlocked(from.id, to.id):
				w.resetDataStream(from.id, to.id, trace.CausePartition)
			case from.replica == nil || to.replica == nil || bandwidth != w.network.Settings(from.id, to.id).Bandwidth:
				w.resetDataStream(from.id, to.id, trace.CauseStreamReset)
			}
		}
	}
}

// resetDataStream drops all messages in flight on the data stream from→to.
func (w *World) resetDataStream(from, to raft.ID, cause trace.Cause) {
	w.network.ResetData(from, to)
	isOnStream := func(x *scheduledEvent) bool {
		return x.kind == doDeliver && x.from == from && x.member == to && network.IsData(x.message)
	}
	for _, x := range w.queue.remove(isOnStream) {
		w.traceDrop(&x.scheduledEvent, cause)
	}
}

// traceDrop reports that the message in flight x is dropped.
func (w *World) traceDrop(x *scheduledEvent, cause trace.Cause) {
	w.traceMessage(trace.MessageDropped, x, cause)
}

// traceMessage emits an event of the given kind about the Raft message x.
func (w *World) traceMessage(kind trace.Kind, x *scheduledEvent, cause trace.Cause) {
	w.emit(trace.Event{
		Kind: kind, Member: x.from, Peer: x.member, Term: x.message.MessageTerm(),
		Message: x.message, N: x.number, Cause: cause, Sent: x.sent,
	})
}

// bit returns 1 for true and 0 for false.
func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// mayDeliver reports whether the link from→to delivers any messages, now or after its next flap.
func (w *World) mayDeliver(from, to raft.ID) bool {
	isOpen := !w.network.IsBlocked(from, to) || w.network.FlapPeriod(from, to) > 0
	return from == to || (isOpen && w.network.Settings(from, to).Drop < unit.Always)
}
