package trace

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// Sentence describes an event such as a crash, an election or a client's response in English. It returns false for
// routine events, such as Raft messages and disk writes; Describe covers those too.
func (e *Event) Sentence() (string, bool) {
	switch e.Kind {
	case MemberStarted:
		if e.N == 1 { // the first start is routine
			return "", false
		}
		return e.memberSentence(), true
	case StartFailed, DataLossDetected, DataLossUndetected, FaultSkipped, BeyondModel,
		MemberCrashed, DiskFailed, DiskStalled, SnapshotDamaged, SnapshotInstalled, MembersChanged, AlarmRaised,
		Settled, SettleWithdrawn, QuorumLost, LivenessUnchecked, MemberRemoved, ClusterCreated, ClusterSplit:
		return e.memberSentence(), true
	case RoleChanged:
		return e.roleSentence()
	case OpRetried, OpCompleted, OpRefused, OpUnknown, OpLost:
		return e.opSentence(), true
	case WatchDelivered:
		return e.deliverySentence()
	case WatchOpened, WatchClosed, LockClaimed, LockReleased, ClientResumed:
		return e.clientSentence(), true
	case ActionDone:
		switch e.Action.(type) {
		case action.StartWatch, action.StopWatch, action.RequestProgress:
			return "", false // the watch events that follow describe the result
		}
		return e.actionSentence(), true
	case ActionSkipped, ActionWithoutEffect:
		return e.skippedSentence(), true
	case ReconfigureBlocked:
		return fmt.Sprintf("%v waits %v", e.Action, e.Err), true
	case TransferBlocked:
		return fmt.Sprintf("the transfer to %s waits: %s", raft.Name(e.Peer), e.Cause.Describe(raft.Name(e.Peer))), true
	case TransferAborted:
		return fmt.Sprintf("%s gives up the transfer to %s", raft.Name(e.Member), raft.Name(e.Peer)), true
	case PropertyViolated:
		return e.Err.Error(), true
	case TimerFired, MessageSent, MessageDelivered, MessageDropped, DiskWritten, DiskSynced, SnapshotSaved, LinkFlapped,
		EntryApplied, OpInvoked, OpArrived:
		return "", false
	}
	panic(fmt.Sprintf("trace: unknown event %d", e.Kind))
}

// memberSentence describes in English a change in the state of a member or the cluster, such as a crash.
func (e *Event) memberSentence() string {
	name := raft.Name(e.Member)
	switch e.Kind {
	case MemberStarted:
		return fmt.Sprintf("%s restarts from its disk: term %d, log up to index %d", name, e.Term, e.Index)
	case StartFailed:
		return fmt.Sprintf("%s can't start: %v", name, e.Err)
	case DataLossDetected:
		return e.lossSentence()
	case DataLossUndetected:
		return fmt.Sprintf("%s has lost synced data up to index %d without noticing; a quorum still has it",
			name, e.Index)
	case FaultSkipped:
		return fmt.Sprintf("%s's disk is restored, "+
			"because the cluster needs the lost data and no member could detect the loss", name)
	case BeyondModel:
		return name + " has a fault that no replicated system survives, " +
			"so any violations it causes are not Raft's fault"
	case DiskFailed:
		return fmt.Sprintf("%s's disk fails, so %s stops: %v", name, name, e.Err)
	case DiskStalled:
		return fmt.Sprintf("%s's disk stalls: %[1]s sends no heartbeats until its log is synced", name)
	case SnapshotDamaged:
		return name + " finds that its snapshot is damaged and makes a new one"
	case SnapshotInstalled:
		return fmt.Sprintf("%s installs a snapshot up to index %d", name, e.Index)
	case MembersChanged:
		return fmt.Sprintf("the members are now %s", formatConfig(e.Members))
	case AlarmRaised:
		raised, _ := e.Request.(kv.AlarmRequest)
		return alarmSentence(name, raised.Alarm)
	case MemberRemoved:
		// Peer is 0 if the member learned of its removal from its own log.
		if e.Peer != 0 {
			return fmt.Sprintf("%s learns from %s that it was removed from the cluster and stops permanently",
				name, raft.Name(e.Peer))
		}
		return name + " was removed from the cluster and stops permanently"
	case Settled:
		return e.settledSentence(name)
	case SettleWithdrawn:
		return "the cluster is no longer settled: " + e.Reason
	case QuorumLost:
		return "the cluster has lost its quorum: the running voters with intact data can't elect a leader"
	case LivenessUnchecked:
		return fmt.Sprintf("the cluster has not settled, but Raft doesn't guarantee that it will: %v", e.Err)
	case ClusterCreated:
		return e.newClusterSentence()
	case ClusterSplit:
		return name + " leads a former cluster (split brain): each cluster now accepts its own writes"
	default:
		return name + " crashes"
	}
}

// alarmSentence says in English that the named member raises alarm, and what that means for clients.
func alarmSentence(name string, alarm kv.Alarm) string {
	if alarm == kv.NoSpace {
		return fmt.Sprintf("%s raises the alarm %v: the quota is used up, and until the alarm is disarmed, "+
			"keys can only be read and deleted", name, alarm)
	}
	return fmt.Sprintf("%s raises the alarm %v: its store differs from the leader's, "+
		"and until the alarm is disarmed, keys can only be read", name, alarm)
}

// settledSentence describes a Settled event.
func (e *Event) settledSentence(leader string) string {
	text := "the cluster has settled"
	if e.Err != nil {
		text += " " + e.Err.Error()
	}

	switch {
	case e.Reason != "":
		return fmt.Sprintf("%s: %s leads and commits entries, but %s", text, leader, e.Reason)
	case e.Err != nil:
		return fmt.Sprintf("%s: %s leads, and reads and writes complete", text, leader)
	}
	return fmt.Sprintf("%s: %s leads, reads and writes complete, and all agree up to index %d", text, leader, e.Index)
}

// newClusterSentence describes a ClusterCreated event: the members after disaster recovery, and how many writes were
// lost.
func (e *Event) newClusterSentence() string {
	text := raft.Name(e.Member) + " restarts alone, as a new cluster: "
	if len(e.Members.Voters) > 1 {
		text = raft.Names(e.Members.Voters) + " are a new cluster: "
	}

	switch e.N {
	case 0:
		return text + "no acknowledged write is lost"
	case 1:
		return text + "1 acknowledged write is lost"
	}
	return text + fmt.Sprintf("%d acknowledged writes are lost", e.N)
}

// lossSentence says in English that e.Member has detected the loss of its snapshot, or of a part of its log.
func (e *Event) lossSentence() string {
	name := raft.Name(e.Member)
	switch {
	case e.Err != nil:
		return fmt.Sprintf("%s can't read its snapshot (%v) and discards its log, which had reached index %d: "+
			"until it has those entries again, it votes only for members that have them", name, e.Err, e.Index)
	case e.Index == 0:
		return name + " finds that its disk has lost some log records, but no entries"
	}
	return fmt.Sprintf("%s finds that its disk has lost part of its log, which had reached index %d: "+
		"until it has that part again, it votes only for members that have it", name, e.Index)
}

// formatConfig describes membership configuration c in English: its voters, learners and any change in progress.
func formatConfig(c *raft.Configuration) string {
	text := raft.Names(c.Voters)
	if c.Joint() {
		text = fmt.Sprintf("%s; until the change is complete, decisions also need a majority of %s",
			text, raft.Names(c.Outgoing))
	}
	if len(c.Learners) > 0 {
		text += "; learners: " + raft.Names(c.Learners)
	}
	if len(c.Removing) > 0 {
		text += fmt.Sprintf("; %s %s to replace %s",
			raft.Names(c.Promoting), english.Plural(len(c.Promoting), "is", "are"), raft.Names(c.Removing))
	}
	return text
}

// roleSentence describes a RoleChanged event in English. It returns false if a follower merely changed its term, which
// is routine.
func (e *Event) roleSentence() (string, bool) {
	name := raft.Name(e.Member)
	switch e.Role {
	case raft.Leader:
		text := fmt.Sprintf("%s leads term %d", name, e.Term)
		// N counts the uncommitted entries of a leader that appends no no-op entry.
		if e.N > 0 {
			text += fmt.Sprintf("; until it appends an entry, it can't know whether its last %s committed",
				english.Plural(int(e.N), "entry is", fmt.Sprint(e.N, " entries are")))
		}
		return text, true
	case raft.Candidate:
		return fmt.Sprintf("%s is a candidate in term %d", name, e.Term), true
	case raft.PreCandidate:
		return fmt.Sprintf("%s has no leader and requests pre-votes in term %d", name, e.Term), true
	case raft.Follower:
		return e.followerSentence(), e.Before != raft.Follower
	}
	panic(fmt.Sprintf("trace: unknown role %d", e.Role))
}

// followerSentence describes a RoleChanged event after which the member is a follower, with or without a leader.
func (e *Event) followerSentence() string {
	verb := "follows in"
	switch {
	case e.Before == raft.Follower:
		verb = "enters"
	case e.Before == raft.Leader:
		verb = "steps down in"
	case e.Reason != "":
		verb = "stops campaigning in"
	}

	text := fmt.Sprintf("%s %s term %d", raft.Name(e.Member), verb, e.Term)
	if e.Reason != "" {
		text += ": " + e.Reason
	}
	return text
}

// opSentence describes the retry, outcome or loss of a client operation in English.
func (e *Event) opSentence() string {
	name := raft.Name(e.Member)
	op := fmt.Sprintf("%s: %v", e.Client, e.Request)

	switch e.Kind {
	case OpRetried:
		return op + " is sent again, to " + name
	case OpCompleted:
		return op + " → " + e.formatResponse() + e.hint()
	case OpLost:
		return op + " was acknowledged, but is lost"
	case OpRefused:
		return fmt.Sprintf("%s → refused by %s, so it had no effect: %v", op, name, e.Err)
	default:
		text := op + " → unknown, " + e.Cause.Describe(name)
		if kv.ReadOnly(e.Request) {
			return text
		}
		return text + ": it may have happened or may still happen"
	}
}

// formatResponse returns the response of an OpCompleted event, in the format that the client has asked for.
func (e *Event) formatResponse() string {
	text := fmt.Sprint(e.Response)
	if e.JSON {
		text = etcdctl.FormatJSON(e.Response)
	}
	if e.Stale {
		text += " (stale)"
	}
	return text
}

// clientSentence describes a client opening or closing a watch, taking or releasing a lock, or resuming after a pause.
func (e *Event) clientSentence() string {
	name := raft.Name(e.Member)
	switch e.Kind {
	case WatchOpened:
		return fmt.Sprintf("%s: watch %s, at %s", e.Client, formatWatch(e.Watch), name)
	case WatchClosed:
		return fmt.Sprintf("%s: the watch ends: %s", e.Client, e.Cause.Describe(name))
	case LockClaimed:
		return fmt.Sprintf("%s believes that it holds %s, with token %d", e.Client, e.Claim.Key, e.Claim.Token)
	case LockReleased:
		return fmt.Sprintf("%s no longer believes that it holds %s (token %d)", e.Client, e.Claim.Key, e.Claim.Token)
	default:
		return e.Client + " resumes"
	}
}

// deliverySentence describes in English the watch response that a client received in e. It returns false if the
// response has neither key changes nor a refusal.
func (e *Event) deliverySentence() (string, bool) {
	r := e.WatchResponse
	if r.Reason != "" {
		verb := "refused"
		if r.ID != watch.NoID {
			verb = "canceled"
		}
		return fmt.Sprintf("%s: watch → %s by %s: %s", e.Client, verb, raft.Name(e.Member), r.Reason), true
	}
	if len(r.Events) == 0 {
		return "", false
	}

	const maxShown = 3
	words := make([]string, 0, maxShown+1)
	for i := range lists.First(r.Events, maxShown) {
		words = append(words, FormatChange(&r.Events[i]))
	}
	if n := len(r.Events) - maxShown; n > 0 {
		words = append(words, english.Count(n, "more change"))
	}
	return fmt.Sprintf("%s: watch → %s", e.Client, strings.Join(words, ", ")), true
}

// FormatChange formats watch event e as the key's new value or deletion, followed by the revision.
func FormatChange(e *kv.Event) string {
	change := fmt.Sprint(e.KV)
	if e.Kind == kv.EventDelete {
		change = kv.Span{Key: e.KV.Key}.String() + " deleted"
	}
	return fmt.Sprintf("%s (revision %d)", change, e.KV.ModRevision)
}

// formatWatch describes the key range and start revision of watch request r.
func formatWatch(r *watch.CreateRequest) string {
	if r.Start == 0 {
		return fmt.Sprintf("%v from now on", r.Span)
	}
	return fmt.Sprintf("%v from revision %d on", r.Span, r.Start)
}

// skippedSentence says in English why e.Action was skipped or had no effect.
func (e *Event) skippedSentence() string {
	why := e.SkipReason(actionSubject(e.Action))
	switch {
	case e.Kind == ActionWithoutEffect:
		return fmt.Sprintf("no effect: %v: %s", e.Action, why)
	case e.Cause == CauseSuperseded, e.Cause == CauseNewCluster: // its first steps may have happened
		return fmt.Sprintf("canceled: %v: %s", e.Action, why)
	case e.Err != nil:
		return fmt.Sprintf("skipped: %v: %s: %v", e.Action, why, e.Err)
	default:
		return fmt.Sprintf("skipped: %v: %s", e.Action, why)
	}
}

// SkipClause says why an action never took effect, for an event of the kind ActionSkipped, ActionWithoutEffect, or
// FaultSkipped. The clause is meant to follow the action.
func (e *Event) SkipClause() string {
	if e.Kind == FaultSkipped {
		return "this was undone because no cluster survives such a loss; to allow it, add beyond-model"
	}

	why := e.SkipReason(actionSubject(e.Action))
	switch {
	case e.Kind == ActionWithoutEffect:
		return "this had no effect because " + why
	case e.Cause == CauseSuperseded, e.Cause == CauseNewCluster: // its first steps may have happened
		return "this was canceled because " + why
	case e.Err != nil:
		return fmt.Sprintf("this was skipped because %s: %v", why, e.Err)
	}
	return "this was skipped because " + why
}

// SkipReason describes e.Cause as it applies to e.Action, whose target it calls subject.
func (e *Event) SkipReason(subject string) string {
	if e.Cause == NoCause && e.Err != nil {
		return e.Err.Error()
	}

	switch a := e.Action.(type) {
	case action.Restart:
		if a.Member == action.AllMembers {
			return "no member of the cluster is down and able to start"
		}
	case action.Resume:
		if a.Member == action.AllMembers {
			return "no member of the cluster is paused"
		}
		if e.Cause == CauseUp {
			return subject + " is not paused"
		}
	case action.Transfer:
		if e.Cause == CauseDiskStalled {
			subject = "the leader"
		}
	case action.RestoreSnapshot:
		subject = "the snapshot"
	}
	return e.Cause.Describe(subject)
}

// actionSubject returns the grammatical subject for a sentence about action a: a name such as "S2" if the action
// targets one member by ID, and otherwise "it".
func actionSubject(a action.Action) string {
	if named := action.Targets(a); len(named) == 1 && named[0] != action.Leader {
		return named[0].String()
	}
	return "it"
}

// Describe describes any event in English. Unlike Sentence, it also covers routine events such as Raft messages.
func (e *Event) Describe() string {
	if text, ok := e.Sentence(); ok {
		return text
	}

	name := raft.Name(e.Member)
	message := ""
	if e.Message != nil {
		message = fmt.Sprintf("%v of term %d (number %d)", raft.KindOf(e.Message), e.Term, e.N)
	}

	switch e.Kind {
	case TimerFired:
		return "a timer of " + name + " expires"
	case MessageSent:
		return fmt.Sprintf("%s sends %s %s", name, raft.Name(e.Peer), message)
	case MessageDelivered:
		return fmt.Sprintf("%s receives %s from %s", raft.Name(e.Peer), message, name)
	case MessageDropped:
		return fmt.Sprintf("%s from %s to %s is lost: %s",
			message, name, raft.Name(e.Peer), e.Cause.Describe(raft.Name(e.Peer)))
	case EntryApplied:
		return fmt.Sprintf("%s applies index %d", name, e.Index)
	case OpInvoked:
		return fmt.Sprintf("%s sends to %s: %v", e.Client, name, e.Request)
	case OpArrived:
		return fmt.Sprintf("the request of %s reaches %s", e.Client, name)
	case ActionDone:
		return e.actionSentence()
	case WatchDelivered:
		return fmt.Sprintf("%s receives from %s: %v", e.Client, name, e.WatchResponse)
	case RoleChanged:
		return e.followerSentence()
	case MemberStarted:
		return name + " starts"
	case DiskWritten:
		return fmt.Sprintf("%s writes %d bytes", name, e.N)
	case DiskSynced:
		return name + " has synced its disk"
	case SnapshotSaved:
		return fmt.Sprintf("%s has saved a snapshot up to index %d", name, e.Index)
	case LinkFlapped:
		return fmt.Sprintf("%s; now %s", DescribeAction(e.Action), [...]string{"healed", "partitioned"}[e.N&1])
	default:
		panic(fmt.Sprintf("trace: event %d has no description", e.Kind))
	}
}
