package trace

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/action"
)

// Cause is the reason why a message was dropped, an action was skipped, a request got no response or a watch ended.
type Cause uint8

// The reasons that an Event can give. NoCause means that nothing went wrong.
const (
	NoCause Cause = iota
	// CausePartition: a partition blocks the link between the members.
	CausePartition
	// CauseLoss: the network lost the message.
	CauseLoss
	// CauseDown: the member is down.
	CauseDown
	// CauseUp means that an action was skipped because there is no member to restart or resume.
	CauseUp
	// CauseNoLeader: there is no leader.
	CauseNoLeader
	// CauseTimeout: there was no response in time.
	CauseTimeout
	// CauseConnection: the connection broke when the member crashed.
	CauseConnection
	// CauseBusy: the client already has too many waiting requests.
	CauseBusy
	// CauseDuplicate: the network duplicated the message.
	CauseDuplicate
	// CauseManualDrop means that an explicitly requested fault, rather than random loss, dropped the message.
	CauseManualDrop
	// CauseNotInFlight: the message that a fault should drop or delay is not in flight.
	CauseNotInFlight
	// CauseAbsent means that an action targets a member that has not been added to the cluster yet.
	CauseAbsent
	// CauseExists: the member that a membership change should add already exists.
	CauseExists
	// CauseTooMany: the membership change would grow the cluster beyond action.MaxMembers.
	CauseTooMany
	// CauseRefused: the membership change is invalid for the committed configuration; Event.Err says why.
	CauseRefused
	// CausePaused: the member is paused.
	CausePaused
	// CauseDead: the member can never start again, for example because its disk was wiped.
	CauseDead
	// CauseEmpty: the file, offset or key that a fault should corrupt does not exist.
	CauseEmpty
	// CauseBeyondModel means that a fault was not injected, because Raft is not designed to survive it.
	CauseBeyondModel
	// CauseNoClient: the client does not exist.
	CauseNoClient
	// CauseCompacted: the next revision to watch is already compacted.
	CauseCompacted
	// CauseCanceled: the member canceled the watch.
	CauseCanceled
	// CauseReplaced: the watch ended because its client started another watch.
	CauseReplaced
	// CauseRemoved: the member was removed from the cluster, and its ID can't be reused.
	CauseRemoved
	// CauseSuperseded: the membership change was canceled, because a later change removes the learner that it was
	// waiting to promote.
	CauseSuperseded
	// CauseLearner: the member is a learner, and can't lead.
	CauseLearner
	// CauseNotMember: the member does not belong to the cluster any more, or not yet.
	CauseNotMember
	// CauseAlreadyLeader: the member is already the leader.
	CauseAlreadyLeader
	// CauseDiskStalled: the member that would have to act is blocked on a slow WAL fsync.
	CauseDiskStalled
	// CauseNoCopy means that a disk could not be rolled back, because no backup of it had been made.
	CauseNoCopy
	// CauseOtherCluster: a member, message or backup belongs to a cluster that disaster recovery has replaced.
	CauseOtherCluster
	// CauseNoBackup: no action.SaveSnapshot has saved a backup under the name to restore.
	CauseNoBackup
	// CauseNewCluster: disaster recovery replaced the cluster before the membership change was complete.
	CauseNewCluster
	// CauseNoWatch: the client has no watch to stop or to request progress on.
	CauseNoWatch
	// CauseStopped: the client has ended the watch.
	CauseStopped
	// CauseLeaving: the member votes only in the old half of a joint configuration.
	CauseLeaving
	// CauseTransferring: the leader is already transferring its leadership.
	CauseTransferring
	// CauseNothingApplied: the member has applied no entry, so it has no state to save.
	CauseNothingApplied
	// CauseUsedID: the ID to add belongs to a machine that never joined, or that disaster recovery left behind.
	CauseUsedID
	// CauseQueueFull: too many messages are waiting for a link with limited bandwidth.
	CauseQueueFull
	// CauseStreamReset: a member stopped, or the bandwidth changed, while data was waiting for the link.
	CauseStreamReset
)

// Name returns c's stable identifier in JSON output, such as "no-leader".
func (c Cause) Name() string { return causeNames[c] }

// causeNames holds the stable name of each Cause in JSON output.
var causeNames = [...]string{
	NoCause:             "",
	CausePartition:      "cut",
	CauseLoss:           "loss",
	CauseQueueFull:      "queue-full",
	CauseStreamReset:    "stream-reset",
	CauseDown:           "down",
	CauseUp:             "up",
	CauseNoLeader:       "no-leader",
	CauseTimeout:        "timeout",
	CauseConnection:     "connection",
	CauseBusy:           "busy",
	CauseDuplicate:      "doubled",
	CauseManualDrop:     "hand",
	CauseNotInFlight:    "not-in-flight",
	CauseAbsent:         "absent",
	CauseExists:         "exists",
	CauseTooMany:        "too-many",
	CauseRefused:        "refused",
	CausePaused:         "paused",
	CauseDead:           "dead",
	CauseEmpty:          "empty",
	CauseNoClient:       "no-client",
	CauseCompacted:      "compacted",
	CauseCanceled:       "canceled",
	CauseReplaced:       "replaced",
	CauseRemoved:        "removed",
	CauseSuperseded:     "given-up",
	CauseLearner:        "learner",
	CauseNotMember:      "not-member",
	CauseAlreadyLeader:  "leads",
	CauseDiskStalled:    "disk-hangs",
	CauseNoCopy:         "no-copy",
	CauseOtherCluster:   "cluster",
	CauseNoBackup:       "no-backup",
	CauseNewCluster:     "founded",
	CauseNoWatch:        "no-watch",
	CauseStopped:        "stopped",
	CauseBeyondModel:    "model",
	CauseLeaving:        "leaving",
	CauseTransferring:   "transferring",
	CauseNothingApplied: "nothing-applied",
	CauseUsedID:         "used-id",
}

// causeTemplates holds the English description of each Cause. Describe replaces % with a member's name.
var causeTemplates = [...]string{
	NoCause:             "the reason is unknown",
	CausePartition:      "the link is partitioned",
	CauseLoss:           "the network lost it",
	CauseQueueFull:      "the link's queue is full",
	CauseStreamReset:    "its connection was reset",
	CauseDown:           "% is down",
	CauseUp:             "% is up",
	CauseNoLeader:       "there is no running leader",
	CauseTimeout:        "% did not respond in time",
	CauseConnection:     "the connection to % broke",
	CauseBusy:           "too many requests are waiting",
	CauseDuplicate:      "the network duplicated it",
	CauseManualDrop:     "an action dropped it",
	CauseNotInFlight:    "no such message is in flight",
	CauseAbsent:         "there is no such member",
	CauseExists:         "this member already exists",
	CauseTooMany:        fmt.Sprintf("there would be more than %d members", action.MaxMembers),
	CauseRefused:        "this membership change is not possible",
	CausePaused:         "% is paused",
	CauseDead:           "% can never start again: replace it with a new member",
	CauseEmpty:          "there is nothing to damage",
	CauseNoClient:       "there is no such client",
	CauseCompacted:      "% has compacted the next revisions it needs",
	CauseCanceled:       "% has canceled it",
	CauseReplaced:       "another watch replaces it",
	CauseRemoved:        "a removed member can't rejoin: add one with a new number",
	CauseSuperseded:     "another change removes a member that this one is waiting for",
	CauseLearner:        "% is a learner and can't lead",
	CauseNotMember:      "% is not in the leader's latest configuration",
	CauseAlreadyLeader:  "% is already the leader",
	CauseDiskStalled:    "% is waiting for a stalled disk",
	CauseNoCopy:         "there is no copy of %'s disk",
	CauseOtherCluster:   "% belongs to another cluster",
	CauseNoBackup:       "no snapshot was saved under this name",
	CauseNewCluster:     "a new cluster has replaced the one that it applied to",
	CauseNoWatch:        "there is no open watch",
	CauseStopped:        "the client has stopped it",
	CauseBeyondModel:    "the cluster might not survive it, and the scenario does not say beyond-model",
	CauseLeaving:        "a membership change is removing %",
	CauseTransferring:   "a transfer is already in progress",
	CauseNothingApplied: "% has not applied any entry yet",
	CauseUsedID:         "this number has been used before: add a member with a new one",
}

// Describe returns the cause as a clause, such as "S2 is down". name is the member that it is about.
func (c Cause) Describe(name string) string { return strings.ReplaceAll(causeTemplates[c], "%", name) }

// Causes returns all causes, starting with NoCause.
func Causes() []Cause {
	list := make([]Cause, len(causeTemplates))
	for i := range list {
		list[i] = Cause(i)
	}
	return list
}
