package trace

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Event is one entry of a simulation's trace, such as a sent message, a crash or a client's response. Kind determines
// which other fields are set.
type Event struct {
	Time unit.Time
	Kind Kind
	// Member is the member at which the event happened. For a message, Member is the sender and Peer the receiver.
	Member, Peer raft.ID
	Term         raft.Term
	Index        raft.Index
	// Client is the name of the client that the event concerns, if any.
	Client string
	// Op is the history index of the client operation that the event concerns.
	Op int
	// N depends on Kind. It can be a message ID, a number of bytes, or how many times the member has started.
	N uint64
	// Cause is the reason why a message was dropped or an action skipped.
	Cause Cause
	// Role and Before are the member's new and previous Raft roles, in a RoleChanged event.
	Role, Before raft.Role
	// Reason says why a leader or a candidate became a follower, in a RoleChanged event. It is empty for a candidate
	// that found a leader. For its meaning in a Settled event, see [Settled]. Reason does not affect the run's hash.
	Reason string
	// Message that was sent, delivered or dropped.
	Message raft.Message
	// Sent is the time at which a delivered or dropped message was sent, or at which the fsync of a DiskSynced event
	// began. The run's hash ignores it.
	Sent unit.Time
	// Request and Response of a client's operation or of an applied entry.
	Request  kv.Request
	Response kv.Response
	Err      error
	// Caller identifies the user behind a request, a watch or an applied entry. It is nil for an anonymous client, and
	// does not affect the run's hash.
	Caller *auth.Caller
	// Display hints, which do not affect the run's hash: the request was scripted rather than generated (Manual), its
	// keys were written as "start end" (Ranged), and its response should be printed in full (JSON).
	Manual, Ranged, JSON bool
	// FailedCompares lists the comparisons that made a scripted transaction fail. It does not affect the run's hash.
	FailedCompares []kv.Finding
	// Stale is set in an OpCompleted event for a read that has missed a committed write. The run's hash ignores it.
	Stale bool
	// First is set in an EntryApplied event if Member is the first to apply the entry. The run's hash ignores it.
	First bool
	// Claim is the distributed lock that a client acquired or gave up, in a LockClaimed or LockReleased event.
	Claim *Claim
	// Watch is the request with which a client opened a watch stream.
	Watch *watch.CreateRequest
	// WatchResponse is the response that a client received on a watch stream.
	WatchResponse *watch.Response
	// Action that was executed or skipped.
	Action action.Action
	// Members is the new membership configuration of a MembersChanged or ClusterCreated event.
	Members *raft.Configuration
}

// Kind identifies what an Event reports and therefore which of its fields are set.
type Kind uint8

// The kinds of events.
const (
	// MemberStarted reports that a member's process started. Event.N counts its starts; Event.Term and Event.Index
	// are its recovered term and last log index.
	MemberStarted Kind = iota
	// StartFailed reports that a member can't start from its disk. Event.Err is the reason.
	StartFailed
	// DataLossDetected reports that a restarting member found part of its log missing. Event.Index and Event.Term say
	// where the log used to end. Event.Err is set if the member's snapshot is unreadable.
	DataLossDetected
	// DataLossUndetected reports that a member silently lost acknowledged data, but that the cluster can tolerate the
	// loss. Event.Index and Event.Term are the log index and term that the member had acknowledged.
	DataLossUndetected
	// FaultSkipped reports that a member's disk fault was undone. It would have silently lost data that the cluster
	// relies on, which is outside the fault model.
	FaultSkipped
	// BeyondModel reports a fault that Raft is not designed to survive. See raftsim.Excuse.
	BeyondModel
	// MemberCrashed reports that a member lost power.
	MemberCrashed
	// TimerFired reports that one of a member's timers expired.
	TimerFired
	// RoleChanged reports a member's new Raft role or term. If a new leader appends no no-op entry, Event.N counts
	// the entries that it can't commit until a client sends a request.
	RoleChanged
	// MessageSent, MessageDelivered and MessageDropped report the fate of the Raft message with ID N, from Member to
	// Peer.
	MessageSent
	MessageDelivered
	MessageDropped
	// DiskWritten reports that a member appended Event.N bytes to its log.
	DiskWritten
	// DiskSynced reports that a member's fsync completed. Event.N is 1 for a snapshot file, and 0 for the WAL.
	DiskSynced
	// DiskFailed reports that a member stopped because a write or sync failed with Event.Err.
	DiskFailed
	// SnapshotSaved reports that a member saved a snapshot of Event.N bytes, which covers its log up to Event.Index.
	SnapshotSaved
	// SnapshotDamaged reports that a member couldn't read its snapshot in order to send it and is making a new one.
	SnapshotDamaged
	// SnapshotInstalled reports that a member installed a peer's snapshot, which covers the log up to Event.Index.
	SnapshotInstalled
	// LinkFlapped reports that an intermittent network partition turned on (Event.N is 1) or off (Event.N is 0).
	LinkFlapped
	// MembersChanged reports that a new membership configuration, Event.Members, was committed at Event.Index.
	MembersChanged
	// EntryApplied reports that a member applied the log entry at Event.Index to its state machine.
	EntryApplied
	// OpInvoked reports that a client began an operation by sending its request to a member.
	OpInvoked
	// OpArrived reports that a client's request reached a member.
	OpArrived
	// OpRetried reports that a client resent a request. Event.Cause or Event.Err says why the previous try failed.
	OpRetried
	// OpCompleted reports that a client received a successful response, Event.Response.
	OpCompleted
	// OpRefused reports that a client received a definite error, so the operation had no effect.
	OpRefused
	// OpUnknown reports that a client stopped waiting or lost its connection. The operation might have taken effect.
	OpUnknown
	// WatchOpened reports that a client opened a watch stream. Event.N is the stream's ID.
	WatchOpened
	// WatchDelivered reports that a client received a response on the watch stream whose ID is Event.N.
	WatchDelivered
	// WatchClosed reports that the watch stream whose ID is Event.N ended. Event.Cause says why.
	WatchClosed
	// LockClaimed reports that a client now believes it holds the distributed lock in Event.Claim.
	LockClaimed
	// LockReleased reports that a client no longer believes it holds the distributed lock in Event.Claim.
	LockReleased
	// ClientResumed reports that a client is continuing after a pause.
	ClientResumed
	// ActionDone reports that the simulator executed Event.Action, such as a crash or a partition.
	ActionDone
	// ActionSkipped reports that Event.Action was impossible, like crashing a stopped member. Event.Cause says why.
	ActionSkipped
	// Settled reports that the cluster recovered after [action.Settle]. Event.Member is the leader, and Event.Index the
	// applied index. Event.Err, if set, names the members that can't catch up because of remaining faults.
	// Event.Reason, if set, names the raised alarms, and the members whose states differ or were not compared. The
	// check continues, and may withdraw this result; see raftsim.Inspector.SettleResult.
	Settled
	// QuorumLost reports that the cluster didn't recover after action.Settle because the running voters with intact
	// data can't elect a leader. This isn't a violation.
	QuorumLost
	// PropertyViolated reports that a check failed. Event.Err is the *Violation.
	PropertyViolated
	// ReconfigureBlocked reports that a membership change is overdue. Event.Err says what it is waiting for.
	ReconfigureBlocked
	// ActionWithoutEffect reports an action that a member ignores, such as a leadership transfer to a learner.
	// Event.Cause says why. The event does not affect the run's hash.
	ActionWithoutEffect
	// DiskStalled reports that a slow WAL fsync blocks the leader, which sends no heartbeats until the fsync ends.
	DiskStalled
	// AlarmRaised reports that a member raised an alarm, such as NOSPACE. Event.Request is the kv.AlarmRequest.
	AlarmRaised
	// MemberRemoved reports that a member stopped permanently because it was removed from the cluster. It learned this
	// from Event.Peer, or from its own log if Event.Peer is 0.
	MemberRemoved
	// ClusterCreated reports that disaster recovery formed a new cluster, which keeps the committed log up to
	// Event.Index. Event.N counts the acknowledged writes that were lost.
	ClusterCreated
	// OpLost reports that disaster recovery discarded a write that had been acknowledged to a client.
	OpLost
	// ClusterSplit reports that a member leads a cluster that disaster recovery has replaced (split brain).
	ClusterSplit
	// TransferBlocked reports that a leadership transfer from Event.Member to Event.Peer has begun but can't proceed
	// because of Event.Cause. The event does not affect the run's hash.
	TransferBlocked
	// TransferAborted reports that a member abandoned a leadership transfer to Event.Peer. The event does not affect
	// the run's hash.
	TransferAborted
	// LivenessUnchecked reports that the cluster didn't recover after action.Settle. This isn't a violation, because
	// Raft doesn't guarantee recovery under the conditions that Event.Err describes.
	LivenessUnchecked
	// SettleWithdrawn reports that a cluster that had settled no longer meets the requirement that Event.Reason
	// describes. The event does not affect the run's hash.
	SettleWithdrawn
)

// numKinds is the number of event kinds.
const numKinds = int(SettleWithdrawn) + 1

// Kinds returns all kinds of events.
func Kinds() []Kind {
	list := make([]Kind, numKinds)
	for k := range list {
		list[k] = Kind(k)
	}
	return list
}

// String returns the kind's name in traces and scenarios, which never changes.
func (k Kind) String() string {
	return [...]string{
		MemberStarted:      "member-started",
		StartFailed:        "start-failed",
		DataLossDetected:   "data-loss-detected",
		DataLossUndetected: "data-loss-undetected",
		FaultSkipped:       "fault-skipped",
		BeyondModel:        "beyond-model",
		MemberCrashed:      "member-crashed",
		TimerFired:         "timer-fired",
		RoleChanged:        "role-changed",
		MessageSent:        "message-sent",
		MessageDelivered:   "message-delivered",
		MessageDropped:     "message-dropped",
		DiskWritten:        "disk-written",
		DiskSynced:         "disk-synced",
		DiskFailed:         "disk-failed",
		SnapshotSaved:      "snapshot-saved",
		SnapshotDamaged:    "snapshot-damaged",
		SnapshotInstalled:  "snapshot-installed",
		LinkFlapped:        "link-flapped",
		MembersChanged:     "members-changed",
		EntryApplied:       "entry-applied",
		OpInvoked:          "op-invoked",
		OpArrived:          "op-arrived",
		OpRetried:          "op-retried",
		OpCompleted:        "op-completed",
		OpRefused:          "op-refused",
		OpUnknown:          "op-unknown",
		WatchOpened:        "watch-opened",
		WatchDelivered:     "watch-delivered",
		WatchClosed:        "watch-closed",
		LockClaimed:        "lock-claimed",
		LockReleased:       "lock-released",
		ClientResumed:      "client-resumed",
		ActionDone:         "action-done",
		ActionSkipped:      "action-skipped",
		Settled:            "settled",
		QuorumLost:         "quorum-lost",
		PropertyViolated:   "property-violated",
		ReconfigureBlocked: "reconfigure-blocked",

		ActionWithoutEffect: "action-without-effect",
		DiskStalled:         "disk-stalled",
		AlarmRaised:         "alarm-raised",
		MemberRemoved:       "member-removed",
		ClusterCreated:      "cluster-created",
		OpLost:              "op-lost",
		ClusterSplit:        "cluster-split",
		TransferBlocked:     "transfer-blocked",
		TransferAborted:     "transfer-aborted",
		LivenessUnchecked:   "liveness-unchecked",
		SettleWithdrawn:     "settle-withdrawn",
	}[k]
}

// AffectsHash reports whether events of kind k are part of a run's hash. The others only explain another event.
func (k Kind) AffectsHash() bool {
	return k != ActionWithoutEffect && k != TransferBlocked && k != TransferAborted && k != SettleWithdrawn
}

// IsLandmark reports whether e is notable enough for an overview of the run. Routine events, such as timers, Raft
// messages and disk writes, are not.
func (e *Event) IsLandmark() bool {
	switch e.Kind {
	case MemberStarted, StartFailed, DataLossDetected, DataLossUndetected, FaultSkipped, BeyondModel,
		MemberCrashed, DiskFailed, SnapshotSaved, SnapshotDamaged, SnapshotInstalled, LinkFlapped, MembersChanged,
		AlarmRaised, RoleChanged, ActionDone, ActionSkipped, ReconfigureBlocked, Settled, QuorumLost, PropertyViolated,
		ActionWithoutEffect, DiskStalled, MemberRemoved, OpInvoked, OpRetried, OpCompleted, OpRefused, OpUnknown,
		WatchOpened, WatchDelivered, WatchClosed, LockClaimed, LockReleased, ClientResumed, ClusterCreated, OpLost,
		ClusterSplit, TransferBlocked, TransferAborted, LivenessUnchecked, SettleWithdrawn:
		return true
	case TimerFired, MessageSent, MessageDelivered, MessageDropped, DiskWritten, DiskSynced, EntryApplied, OpArrived:
		return false
	}
	panic("trace: unknown event")
}

// Violation reports that a cluster-wide property does not hold.
type Violation struct {
	// Property is the name of the violated property, such as ElectionSafety or LogMatching.
	Property string
	Members  []raft.ID
	// Detail is a sentence that describes how the property was violated.
	Detail string
	// Time and Step identify the simulation step that violated the property.
	Time unit.Time
	Step int64
	// Excuse, if not empty, describes an earlier fault that can break the property and that Raft is not designed to
	// survive. The violation then does not indicate a bug.
	Excuse string
	// Index is the log index at which the property is violated, or 0 if the violation concerns no particular entry.
	Index raft.Index
}

func (v *Violation) Error() string {
	text := v.Property + " is violated: " + v.Detail
	if v.Excuse != "" {
		text += " (excused, because this is beyond the fault model: " + v.Excuse + ")"
	}
	return text
}

// Claim is a lock that a client believes it holds.
type Claim struct {
	// Key is the key in the store that represents the lock.
	Key string
	// Token is the fencing token: the revision that created the key. It increases with each
	// holder.
	Token kv.Revision
}
