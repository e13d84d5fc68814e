package trace

import (
	"github.com/castaway-kv/castaway/kv"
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
	// Client is the name of a client. Op is the index of its operation in the history.
	Client string
	Op     int
	// N depends on Kind: for example a message ID, a number of bytes, or how often the member has started.
	N uint64
	// Cause is the reason why a message was dropped or an action skipped.
	Cause Cause
	// Role is the new role of a member, Before its previous one.
	Role, Before raft.Role
	// Message that was sent, delivered or dropped.
	Message raft.Message
	// Sent is the time at which a delivered or dropped message was sent. [Event.Hash] ignores it.
	Sent unit.Time
	// Request and Response of a client's operation or of an applied entry.
	Request  kv.Request
	Response kv.Response
	Err      error
	// Manual is set if the operation comes from an action.Invoke rather than a workload. Ranged and JSON are that
	// action's display options, and FailedCompares lists the false comparisons if its transaction failed.
	// [Event.Hash] ignores these fields.
	Manual, Ranged, JSON bool
	FailedCompares       []FailedCompare
	// First is set in an EntryApplied event if Member is the first to apply the entry. [Event.Hash] ignores it.
	First bool
	// Claim is the lock of a LockClaimed or LockReleased event.
	Claim *Claim
	// Watch is what a client asked to watch, WatchResponse what it received.
	Watch         *watch.CreateRequest
	WatchResponse *watch.Response
	// Action that was executed or skipped.
	Action action.Action
	// Members is the new membership configuration of a MembersChanged or ClusterCreated event.
	Members *raft.Configuration
}

// Kind says what an Event reports, and thereby which of the Event's fields are set.
type Kind uint8

// The kinds of events.
const (
	// MemberStarted: Member started for the Nth time, in Term, with a log that ends at Index.
	MemberStarted Kind = iota
	// StartFailed: Member can't start from its disk, because of Err.
	StartFailed
	// DataLossDetected: Member has detected that it has lost a part of its log, which ended at Index
	// and Term. Err is set if its snapshot is unreadable.
	DataLossDetected
	// DataLossUndetected: Member has lost acknowledged data up to Index and Term without detecting it.
	// The other members can tolerate that.
	DataLossUndetected
	// FaultSkipped: a disk fault of Member was undone, because it would have silently lost data that the cluster
	// relies on, which is outside the fault model.
	FaultSkipped
	// BeyondModel: Member suffered a fault outside the fault model, so later violations do not indicate a bug.
	BeyondModel
	// MemberCrashed: Member lost power.
	MemberCrashed
	// TimerFired: a timer of Member expired.
	TimerFired
	// RoleChanged: Member changed to Role in Term. For a leader without a no-op entry, N is the number of entries
	// that it can't commit until a client sends a request.
	RoleChanged
	// MessageSent, MessageDelivered and MessageDropped report the fate of the Raft message with ID N, from Member to
	// Peer.
	MessageSent
	MessageDelivered
	MessageDropped
	// DiskWritten: Member appended N bytes to its log.
	DiskWritten
	// DiskSynced: everything that Member wrote before the sync started is durable. N is 1 for a
	// snapshot, 0 for the log.
	DiskSynced
	// DiskFailed: a write or sync of Member failed with Err, and Member stopped.
	DiskFailed
	// SnapshotSaved: Member has saved a snapshot of the state after Index, with N bytes.
	SnapshotSaved
	// SnapshotDamaged: Member could not read its snapshot to send it to another member, and
	// makes a new one.
	SnapshotDamaged
	// SnapshotInstalled: Member has installed another member's snapshot of the state after
	// Index.
	SnapshotInstalled
	// LinkFlapped: the flapping partition described by Action has blocked its links (N is 1) or unblocked them (N is
	// 0).
	LinkFlapped
	// MembersChanged: the configuration Members was committed at Index.
	MembersChanged
	// EntryApplied: Member applied the log entry at Index to its state machine.
	EntryApplied
	// OpInvoked: Client sent the request of operation Op to Member.
	OpInvoked
	// OpArrived: the request of Client's operation Op reached Member.
	OpArrived
	// OpRetried: Client sent the request again, to Member, because of Cause or Err.
	OpRetried
	// OpCompleted: Client received Response.
	OpCompleted
	// OpRefused: Client received a definite error: the operation had no effect.
	OpRefused
	// OpUnknown: Client stopped waiting or lost its connection: the operation may have taken
	// effect.
	OpUnknown
	// WatchOpened: Client opened the watch stream with ID N at Member. Watch is the create request.
	WatchOpened
	// WatchDelivered: Client received WatchResponse from Member, on the watch stream with ID N.
	WatchDelivered
	// WatchClosed: the watch stream with ID N between Client and Member ended because of Cause.
	WatchClosed
	// LockClaimed: Client now believes that it holds the lock of Claim.
	LockClaimed
	// LockReleased: Client no longer believes that it holds the lock.
	LockReleased
	// ClientResumed: Client continues after a pause.
	ClientResumed
	// ActionDone: Action was executed.
	ActionDone
	// ActionSkipped: Action was impossible because of Cause.
	ActionSkipped
	// Settled: all faults have ended, and the cluster has recovered with Member as its leader.
	Settled
	// QuorumLost: the cluster did not recover after all faults ended. That is no violation, because the voters with
	// intact data can't elect a leader.
	QuorumLost
	// PropertyViolated: a check failed; Err is the *Violation.
	PropertyViolated
	// ReconfigureBlocked: the membership change Action can't proceed yet. Err says what it is waiting for.
	ReconfigureBlocked
	// ActionWithoutEffect: Action was executed, but Cause keeps it from working, such as a leadership transfer to a
	// learner. The event is only informational, and is not part of the run's hash.
	ActionWithoutEffect
	// DiskStalled: the leader Member sends no heartbeats until its disk has synced its log.
	DiskStalled
	// AlarmRaised: Member has raised an alarm, such as NOSPACE. Request is the kv.AlarmRequest.
	AlarmRaised
	// MemberRemoved: Member stops permanently, because it was removed from the cluster. It learned that from Peer, or
	// from its own log if Peer is 0.
	MemberRemoved
	// ClusterCreated: disaster recovery made Members a new cluster, which keeps the committed log up to Index. N
	// acknowledged writes were lost.
	ClusterCreated
	// OpLost: disaster recovery discarded the write of operation Op, which had been acknowledged to Client.
	OpLost
	// ClusterSplit: Member leads a cluster that disaster recovery has replaced (split brain).
	ClusterSplit
)

// numKinds is the number of event kinds.
const numKinds = int(ClusterSplit) + 1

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
	}[k]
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
		ClusterSplit:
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
	// Excuse describes an earlier fault beyond the fault model, or is "". After such a fault, a violation does not
	// indicate a bug.
	Excuse string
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
