package raftsim

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
)

// Event is one entry of the trace: something that happened. The kind determines which fields
// are set.
type Event struct {
	Time Time
	Kind EventKind
	// Member at which it happened, or which sent the message. Peer is the receiver.
	Member, Peer raft.ID
	Term         raft.Term
	Index        raft.Index
	// Client is the name of a client. Op is the index of its operation in the history.
	Client string
	Op     int
	// N is a number whose meaning depends on the kind: a message's ID, a number of bytes, an
	// incarnation.
	N uint64
	// Cause is the reason why a message was dropped or an action skipped.
	Cause Cause
	// Role is the new role of a member, Before its previous one.
	Role, Before raft.Role
	// Message that was sent, delivered or dropped.
	Message raft.Message
	// Sent is when a delivered or dropped message was sent. It is not part of the hash.
	Sent Time
	// Request and Response of a client's operation or of an applied entry.
	Request  kv.Request
	Response kv.Response
	Err      error
	// Hand reports whether the operation comes from the schedule or a person, and not from a
	// workload. Ranged and JSON are those of Invoke. Unmet are the comparisons that failed. These
	// fields are not part of the hash.
	Hand, Ranged, JSON bool
	Unmet              []Unmet
	// First reports whether no other member has applied the entry before. It is not part of the
	// hash.
	First bool
	// Claim of a client to a lock.
	Claim *Claim
	// Watch is what a client asked to watch, WatchResponse what it received.
	Watch         *watch.CreateRequest
	WatchResponse *watch.Response
	// Action that was carried out or skipped.
	Action Action
	// Members is the committed configuration.
	Members *raft.Configuration
}

// EventKind is the kind of an event.
type EventKind uint8

// The kinds of events.
const (
	// MemberStarted: incarnation N of Member started in Term, with a log up to Index.
	MemberStarted EventKind = iota
	// MemberRefused: Member can't start from its disk, because of Err.
	MemberRefused
	// LossFound: Member has detected that it has lost a part of its log, which ended at Index
	// and Term. Err is set if its snapshot is unreadable.
	LossFound
	// Forgotten: Member has lost acknowledged data up to Index and Term without detecting it.
	// The other members can tolerate that.
	Forgotten
	// FaultSkipped: Member would have lost, without detecting it, data on which the cluster
	// relies. The fault model excludes that, so that its disk was repaired.
	FaultSkipped
	// BeyondModel: Member has a fault that no replication can survive. It excuses all later
	// violations.
	BeyondModel
	// MemberCrashed: Member lost power.
	MemberCrashed
	// TimerFired: a timer of Member expired.
	TimerFired
	// RoleChanged: Member changed to Role in Term. N is the number of entries of which a new leader
	// can't know whether they are committed until a client sends a request.
	RoleChanged
	// MessageSent, MessageDelivered, MessageDropped: message N from Member to Peer.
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
	// LinkFlapped: the flapping cut of Action was made (N is 1) or healed (N is 0).
	LinkFlapped
	// MembersChanged: the configuration Members was committed at Index.
	MembersChanged
	// EntryApplied: Member applied Index.
	EntryApplied
	// OpInvoked: Client sent the request of operation Op to Member.
	OpInvoked
	// OpArrived: the request reached Member.
	OpArrived
	// OpRetried: Client sent the request again, to Member, because of Cause or Err.
	OpRetried
	// OpAnswered: Client received Response.
	OpAnswered
	// OpRefused: Client received a definite error: the operation had no effect.
	OpRefused
	// OpUnknown: Client stopped waiting or lost its connection: the operation may have taken
	// effect.
	OpUnknown
	// WatchOpened: Client opened stream N at Member, to watch Watch.
	WatchOpened
	// WatchDelivered: Client received WatchResponse on stream N of Member.
	WatchDelivered
	// WatchBroken: stream N between Client and Member ended because of Cause.
	WatchBroken
	// LockClaimed: Client now believes that it holds the lock of Claim.
	LockClaimed
	// LockGivenUp: Client no longer believes that it holds the lock.
	LockGivenUp
	// ClientResumed: Client continues after a pause.
	ClientResumed
	// ActionDone: Action of the schedule or of a person was carried out.
	ActionDone
	// ActionSkipped: Action was impossible because of Cause.
	ActionSkipped
	// Settled: all faults have ended, and the cluster has recovered with Member as its leader.
	Settled
	// QuorumLost: the cluster does not recover, and need not: the voters with intact data can't
	// elect a leader.
	QuorumLost
	// PropertyBroken: a check failed; Err is the *Violation.
	PropertyBroken
	// ChangeWaits: the membership change Action can't go on yet. Err says for what it waits.
	ChangeWaits
	// ActionWithoutEffect: Action was requested, but has no effect, because of Cause. This only
	// explains the run, and is not part of the hash.
	ActionWithoutEffect
	// DiskHangs: the leader Member sends no heartbeats until its disk has synced its log.
	DiskHangs
	// AlarmRaised: Member has raised the alarm of Request.
	AlarmRaised
	// MemberRemoved: Member stops for good, because it was removed from the cluster. It has heard
	// that from Peer, or has applied the change itself if Peer is 0.
	MemberRemoved
	// ClusterFounded: Members are a new cluster, which has the committed log up to Index. N acknowledged
	// changes are gone.
	ClusterFounded
	// OpLost: a new cluster lacks the acknowledged change of operation Op of Client.
	OpLost
	// ClusterSplit: Member leads those that a new cluster has left behind, so that there are two.
	ClusterSplit
)

// eventKinds is the number of event kinds.
const eventKinds = int(ClusterSplit) + 1

// EventKinds returns all kinds of events.
func EventKinds() []EventKind {
	list := make([]EventKind, eventKinds)
	for k := range list {
		list[k] = EventKind(k)
	}
	return list
}

// String returns the kind's name in traces and scenarios, which never changes.
func (k EventKind) String() string {
	return [...]string{
		MemberStarted:     "member-started",
		MemberRefused:     "member-refused",
		LossFound:         "loss-found",
		Forgotten:         "forgotten",
		FaultSkipped:      "fault-skipped",
		BeyondModel:       "beyond-model",
		MemberCrashed:     "member-crashed",
		TimerFired:        "timer-fired",
		RoleChanged:       "role-changed",
		MessageSent:       "message-sent",
		MessageDelivered:  "message-delivered",
		MessageDropped:    "message-dropped",
		DiskWritten:       "disk-written",
		DiskSynced:        "disk-synced",
		DiskFailed:        "disk-failed",
		SnapshotSaved:     "snapshot-saved",
		SnapshotDamaged:   "snapshot-damaged",
		SnapshotInstalled: "snapshot-installed",
		LinkFlapped:       "link-flapped",
		MembersChanged:    "members-changed",
		EntryApplied:      "entry-applied",
		OpInvoked:         "op-invoked",
		OpArrived:         "op-arrived",
		OpRetried:         "op-retried",
		OpAnswered:        "op-answered",
		OpRefused:         "op-refused",
		OpUnknown:         "op-unknown",
		WatchOpened:       "watch-opened",
		WatchDelivered:    "watch-delivered",
		WatchBroken:       "watch-broken",
		LockClaimed:       "lock-claimed",
		LockGivenUp:       "lock-given-up",
		ClientResumed:     "client-resumed",
		ActionDone:        "action-done",
		ActionSkipped:     "action-skipped",
		Settled:           "settled",
		QuorumLost:        "quorum-lost",
		PropertyBroken:    "property-broken",
		ChangeWaits:       "change-waits",

		ActionWithoutEffect: "action-without-effect",
		DiskHangs:           "disk-hangs",
		AlarmRaised:         "alarm-raised",
		MemberRemoved:       "member-removed",
		ClusterFounded:      "cluster-founded",
		OpLost:              "op-lost",
		ClusterSplit:        "cluster-split",
	}[k]
}

// Cause is the reason why something did not happen.
type Cause uint8

// The causes.
const (
	NoCause Cause = iota
	// CauseCut: the link between the members is cut.
	CauseCut
	// CauseLoss: the network lost the message.
	CauseLoss
	// CauseDown: the member is down.
	CauseDown
	// CauseUp: the member is already up.
	CauseUp
	// CauseNoLeader: there is no leader.
	CauseNoLeader
	// CauseTimeout: there was no answer in time.
	CauseTimeout
	// CauseConnection: the connection broke when the member crashed.
	CauseConnection
	// CauseBusy: the client already has too many waiting requests.
	CauseBusy
	// CauseDuplicate: the network duplicated the message.
	CauseDuplicate
	// CauseHand: an action dropped the message.
	CauseHand
	// CauseNotInFlight: the message is not in flight.
	CauseNotInFlight
	// CauseAbsent: the member does not exist yet.
	CauseAbsent
	// CauseExists: the member already exists.
	CauseExists
	// CauseTooMany: there would be too many members.
	CauseTooMany
	// CauseRefused: this membership change is impossible because of the event's Err.
	CauseRefused
	// CausePaused: the member is paused.
	CausePaused
	// CauseDead: the member has lost its identity and can never start again.
	CauseDead
	// CauseEmpty: the disk contains nothing that could be damaged.
	CauseEmpty
	// CauseModel: the fault model excludes the fault, because the cluster could not survive it.
	CauseModel
	// CauseNoClient: the client does not exist.
	CauseNoClient
	// CauseCompacted: the next revision to watch is already compacted.
	CauseCompacted
	// CauseCanceled: the member canceled the watch.
	CauseCanceled
	// CauseReplaced: the client now watches something else.
	CauseReplaced
	// CauseRemoved: the member was removed, and its name is not used again.
	CauseRemoved
	// CauseGivenUp: another change removes a member for which this one waits.
	CauseGivenUp
	// CauseLearner: the member is a learner, and can't lead.
	CauseLearner
	// CauseNotMember: the member does not belong to the cluster any more, or not yet.
	CauseNotMember
	// CauseLeads: the member leads already.
	CauseLeads
	// CauseDiskHangs: the member, or the leader, does nothing until its disk has synced its log.
	CauseDiskHangs
	// CauseNoCopy: no copy of the member's disk was made.
	CauseNoCopy
	// CauseCluster: the members belong to different clusters.
	CauseCluster
	// CauseNoBackup: there is no snapshot with this name.
	CauseNoBackup
	// CauseFounded: a new cluster was founded before the change of the old one's members was complete.
	CauseFounded
	// CauseNoWatch: the client watches nothing.
	CauseNoWatch
	// CauseStopped: the client has ended the watch.
	CauseStopped
)

// Causes returns all causes.
func Causes() []Cause {
	list := make([]Cause, len(causes))
	for i := range list {
		list[i] = Cause(i)
	}
	return list
}

// Name returns the name of the cause in JSON, which never changes.
func (c Cause) Name() string { return causeNames[c] }

var causeNames = [...]string{
	NoCause:          "",
	CauseCut:         "cut",
	CauseLoss:        "loss",
	CauseDown:        "down",
	CauseUp:          "up",
	CauseNoLeader:    "no-leader",
	CauseTimeout:     "timeout",
	CauseConnection:  "connection",
	CauseBusy:        "busy",
	CauseDuplicate:   "doubled",
	CauseHand:        "hand",
	CauseNotInFlight: "not-in-flight",
	CauseAbsent:      "absent",
	CauseExists:      "exists",
	CauseTooMany:     "too-many",
	CauseRefused:     "refused",
	CausePaused:      "paused",
	CauseDead:        "dead",
	CauseEmpty:       "empty",
	CauseNoClient:    "no-client",
	CauseCompacted:   "compacted",
	CauseCanceled:    "canceled",
	CauseReplaced:    "replaced",
	CauseRemoved:     "removed",
	CauseGivenUp:     "given-up",
	CauseLearner:     "learner",
	CauseNotMember:   "not-member",
	CauseLeads:       "leads",
	CauseDiskHangs:   "disk-hangs",
	CauseNoCopy:      "no-copy",
	CauseCluster:     "cluster",
	CauseNoBackup:    "no-backup",
	CauseFounded:     "founded",
	CauseNoWatch:     "no-watch",
	CauseStopped:     "stopped",
	CauseModel:       "model",
}

// IsLandmark reports whether an overview of the whole run shows the event.
func (e *Event) IsLandmark() bool {
	switch e.Kind {
	case MemberStarted, MemberRefused, LossFound, Forgotten, FaultSkipped, BeyondModel, MemberCrashed, DiskFailed,
		SnapshotSaved, SnapshotDamaged, SnapshotInstalled, LinkFlapped, MembersChanged, AlarmRaised, RoleChanged, ActionDone, ActionSkipped, ChangeWaits, Settled, QuorumLost, PropertyBroken, ActionWithoutEffect, DiskHangs, MemberRemoved,
		OpInvoked, OpRetried, OpAnswered, OpRefused, OpUnknown,
		WatchOpened, WatchDelivered, WatchBroken, LockClaimed, LockGivenUp, ClientResumed,
		ClusterFounded, OpLost, ClusterSplit:
		return true
	case TimerFired, MessageSent, MessageDelivered, MessageDropped, DiskWritten, DiskSynced, EntryApplied, OpArrived:
		return false
	}
	panic("raftsim: unknown event")
}
