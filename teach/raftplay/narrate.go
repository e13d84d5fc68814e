package raftplay

import (
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
)

// Note is a sentence about a turn.
type Note struct {
	Text string `json:"text"`
	// Beat is the index of the beat after which it is true.
	Beat int `json:"beat"`
	// Tone is set if it stands out.
	Tone Tone `json:"tone,omitempty"`
	// IsRoutine is set if it says only that a request or an election went as usual. A story can omit that.
	IsRoutine bool `json:"isRoutine,omitempty"`
	// IsDecision is set if it reports how a member has applied a rule.
	IsDecision bool `json:"-"`
}

// narrator is the part of a Recorder that describes events. It finds the reason for a decision by applying the
// cluster's own rules to the state before it, so a sentence is true under a wrong rule too.
type narrator struct {
	rules *raft.Rules
	// before, logs and actionsDone are the state before the step that is being described. A log has only its end.
	before      memberViews
	logs        map[raft.ID][]raft.Entry
	actionsDone int
	// beforeCrash holds the state that each member had when it last stopped.
	beforeCrash memberViews
	// said holds the facts that every heartbeat would report again, and saidOfElection those that every attempt of a
	// hopeless candidate would.
	said, saidOfElection factSet
	// refusals has the reason for the last refusal of a vote, by voter and candidate.
	refusals map[[2]raft.ID]string
	// unsent has the sentences whose messages still wait for the sender's disk, oldest first.
	unsent []announcement
	// waiting has the requests that are narrated and have not ended, oldest first.
	waiting []waitingRequest
	// leases has the clients' leases that exist, and waiters their keys in the queues of locks, oldest first.
	leases  map[kv.LeaseID]string
	waiters []waiter
	// key is the key that the members show, and revision the newest that is committed.
	key      string
	revision kv.Revision
	// config is the newest configuration that is committed.
	config raft.Configuration
	// lastSentence is the time of the last change of the text. lastProgress includes what only the figure shows.
	lastSentence, lastProgress unit.Time

	thisTurn
}

// thisTurn is what the narrator has gathered since the last turn.
type thisTurn struct {
	turnStart unit.Time
	sentences []sentence
	// outcome sums the turn up, or is "".
	outcome string
	elections
	// commitAtStart is the cluster's commit index at the start of the turn. A member that only now gets an entry up to
	// that index is catching up.
	commitAtStart raft.Index
	// successes counts the requests that have succeeded.
	successes int
}

// factSet holds the facts that have been reported, so that the narrator does not repeat them. A fact is a list of
// values, such as ("missed", follower, position).
type factSet map[string]bool

// isNews reports whether the fact that consists of the given values is not yet in the set, and adds it. So a second
// call returns false, and the order of conditions around a call matters. A full set is cleared, which may repeat a
// sentence.
func (s factSet) isNews(facts ...any) bool {
	const maxFacts = 1000
	key := fmt.Sprintln(facts...)
	if s[key] {
		return false
	}
	if len(s) == maxFacts {
		clear(s)
	}
	s[key] = true
	return true
}

// forget removes a fact, so that isNews reports it once more.
func (s factSet) forget(facts ...any) { delete(s, fmt.Sprintln(facts...)) }

func newNarrator(w *raftsim.World) narrator {
	n := narrator{
		rules:          new(w.Config().Rules.Raft),
		before:         memberViews{},
		logs:           map[raft.ID][]raft.Entry{},
		beforeCrash:    memberViews{},
		said:           factSet{},
		saidOfElection: factSet{},
		refusals:       map[[2]raft.ID]string{},
		leases:         map[kv.LeaseID]string{},
	}
	for _, id := range w.MemberIDs() {
		n.before[id] = w.Member(id)
		n.logs[id] = state.Log(w, id)
		n.config.Voters = append(n.config.Voters, id)
	}
	return n
}

// clone returns a copy that can change independently of n.
func (n narrator) clone() narrator {
	n.before = maps.Clone(n.before)
	n.logs = maps.Clone(n.logs)
	n.beforeCrash = maps.Clone(n.beforeCrash)
	n.said = maps.Clone(n.said)
	n.saidOfElection = maps.Clone(n.saidOfElection)
	n.refusals = maps.Clone(n.refusals)
	n.leases = maps.Clone(n.leases)
	n.unsent = slices.Clone(n.unsent)
	n.waiting = slices.Clone(n.waiting)
	n.waiters = slices.Clone(n.waiters)
	n.sentences = slices.Clone(n.sentences)

	// The logs never change in place. Clipping them makes the next append copy them.
	for id, log := range n.logs {
		n.logs[id] = slices.Clip(log)
	}
	return n
}

// narrateStep describes the step that the world has just made.
func (r *Recorder) narrateStep() {
	events := r.world.Events()

	// The sentences follow the order of cause and effect, which is not always that of the events. A leader steps down
	// before it handles the message that has made it do so, but its RoleChanged event comes after the delivery.
	for i := range events {
		if events[i].Kind == trace.RoleChanged && events[i].Before == raft.Leader {
			r.describeStepDown(&events[i])
		}
	}
	for i := range events {
		r.describe(&events[i])
	}
	for i := range events {
		if e := &events[i]; slices.Contains(logChanges, e.Kind) {
			r.describeLog(e.Member)
		}
	}

	// Commits come after the changes of the log, because a follower stores an entry before it commits it.
	id := r.world.Inspector().LastStepped()
	isApplied := func(e trace.Event) bool { return e.Kind == trace.EntryApplied }
	if id != 0 && r.Shows(Commits) && !r.Shows(Indexes) && !r.IsBusy && slices.ContainsFunc(events, isApplied) {
		r.describeCommittedEntries(new(r.state(id)))
	}
}

// logChanges lists the events after which a member's log may be different.
var logChanges = []trace.Kind{trace.DiskWritten, trace.MemberCrashed, trace.MemberStarted, trace.SnapshotInstalled}

// rememberState saves the present state in r.before and r.actionsDone, so that the next step can be compared with it.
func (r *Recorder) rememberState() {
	r.actionsDone = r.world.Driver().ActionsDone()

	// Most steps change only the member that has handled an input, and reading only its state saves time. A landmark
	// such as a crash may change any member.
	isLandmark := func(e trace.Event) bool { return e.Client == "" && e.IsLandmark() }
	id := r.world.Inspector().LastStepped()
	if id != 0 && r.isUp(id) && !slices.ContainsFunc(r.world.Events(), isLandmark) {
		r.before[id] = raftsim.MemberView{State: r.state(id), Up: true}
		return
	}
	for _, id := range r.world.MemberIDs() {
		if r.before[id].Up && !r.isUp(id) {
			r.beforeCrash[id] = r.before[id]
		}
		r.before[id] = r.world.Member(id)
	}
}

// isUp reports whether a member is running after this step.
func (r *Recorder) isUp(id raft.ID) bool { return r.world.Replica(id) != nil }

// state returns the Raft state of a member after this step.
func (r *Recorder) state(id raft.ID) raft.State {
	if running := r.world.Replica(id); running != nil {
		return running.Node().State()
	}
	return r.world.Member(id).State
}

// describe adds the sentences for one event of this step, if it needs any.
func (r *Recorder) describe(e *trace.Event) {
	switch e.Kind {
	case trace.MemberCrashed:
		r.describeCrash(e.Member)
	case trace.MemberStarted:
		r.describeStart(e)
	case trace.RoleChanged:
		r.describeRole(e)
	case trace.MessageSent, trace.MessageDelivered, trace.MessageDropped:
		r.describeMessage(e)
	case trace.EntryApplied:
		r.describeApplied(e)
	case trace.OpInvoked, trace.OpArrived, trace.OpRetried, trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		r.describeOperation(e)
	case trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed:
		r.describeWatch(e)
	case trace.SnapshotSaved, trace.SnapshotInstalled:
		r.describeSnapshot(e)
	case trace.MembersChanged:
		r.describeMembers(e.Members)
	case trace.ReconfigureBlocked:
		r.addFallback(fmt.Sprint("the membership change is waiting ", e.Err)) // the trace quotes the scenario's syntax
	case trace.DiskFailed:
		r.describeDiskFailure(e)
	case trace.ActionDone:
		r.describeAction(e)
	case trace.LinkFlapped: // the first of these events stands for the action
		if r.said.isNews("flap", e.Action) || r.isInTitle() {
			r.describeAction(e)
		}
	case trace.PropertyViolated:
		r.describeViolation()
	case trace.LockClaimed, trace.LockReleased: // only workloads report these
	case trace.MemberRemoved:
		r.addAbout(e.Member, "shuts down because it’s no longer a member",
			"shut down because they’re no longer members")
	case trace.DiskSynced:
		isOwn := func(x waitingRequest) bool { return x.leader == e.Member && !x.isCommitted }
		if slices.ContainsFunc(r.waiting, isOwn) {
			r.lastProgress = e.Time // a write has one more copy, so the cluster was not at rest before
		}
	case trace.ClientResumed:
		r.lastProgress = e.Time
	default:
		r.quoteTrace(e)
	}
}

// quoteTrace says what has happened in the words of the trace, for an event that needs no reason or has no known one.
func (r *Recorder) quoteTrace(e *trace.Event) {
	if text, ok := e.Sentence(); ok {
		r.addFallback(text)
	}
}

// addFallback adds a general sentence for an event that has no explanation of its own. text is a clause, such as those
// of the trace. It adds nothing with OmitsFallbacks, or if this turn has the same sentence already.
func (r *Recorder) addFallback(text string) {
	if r.OmitsFallbacks {
		return
	}

	text = display.Sentence(r.world, text)
	if !slices.ContainsFunc(r.sentences, func(s sentence) bool { return s.Text == text }) {
		r.Say(text)
	}
}

// describeMessage handles an event in which a Raft message is sent, delivered or dropped. e.Member is the sender, and
// e.Peer the receiver. Most of its sentences explain how the receiver reacts to a delivery.
func (r *Recorder) describeMessage(e *trace.Event) {
	r.releaseUnsent(e)
	r.trackBallots(e)

	// A reaction is explained by comparing the receiver's state before and after the step. That works only if the
	// receiver still runs, and this is the step's only delivery. A member that resumes handles many in one step.
	canExplain := e.Kind == trace.MessageDelivered && r.delivery() == e && r.isUp(e.Peer)
	switch m := e.Message.(type) {
	case *raft.RequestVote:
		if canExplain && r.Shows(Elections) {
			r.describeVote(e.Peer, e.Member, m)
		}
	case *raft.RequestPreVote:
		if canExplain {
			r.describePreVote(e.Peer, e.Member, m)
		} else if e.Kind == trace.MessageSent {
			a := attempt{e.Member, m.Term, true}
			r.describeCandidacy(a, "asks whether it could win", "ask whether they could win")
		}
	case *raft.AppendEntries:
		if canExplain {
			r.describeLogCheck(e.Peer, e.Member, m)
		} else if e.Kind == trace.MessageDropped && !r.IsBusy {
			r.describeLoss(e.Peer, e.Member, m)
		}
	case *raft.AppendEntriesReply:
		if leader := r.before[e.Peer]; canExplain && raisesMatch(&leader.State, e.Member, m) {
			r.lastProgress = e.Time
		}
	case *raft.InstallSnapshot:
		if canExplain {
			r.describeTransfer(e.Peer, e.Member, m)
		}
	case *raft.ForwardProposal:
		r.describeForward(e, m)
	case *raft.TimeoutNow:
		if canExplain && r.before[e.Peer].Term == m.MessageTerm() { // a repeated one comes too late
			clear(r.saidOfElection)
			r.add("%s tells %s to take over.", raft.Name(e.Member), raft.Name(e.Peer))
		}
	}
}

// delivery returns the arrival of a message in this step, if there is exactly one.
func (r *Recorder) delivery() *trace.Event {
	events := r.world.Events()
	isDelivery := func(e trace.Event) bool { return e.Kind == trace.MessageDelivered }
	if i := slices.IndexFunc(events, isDelivery); i >= 0 && !slices.ContainsFunc(events[i+1:], isDelivery) {
		return &events[i]
	}
	return nil
}

// conclude adds the sentences that close a turn. They report what has failed to happen: candidates that have not won,
// old leaders that have not stepped down, and requests without a response. Unless isAtRest is set, the next move has
// cut the turn short, and some of its messages might still be on their way.
func (r *Recorder) conclude(isAtRest bool) {
	r.describeLostElections()
	r.describeRivals()
	r.describeWaitingRequests(isAtRest)
}

// listMembers returns "S1, S2, and S3".
func listMembers[ID raft.ID | action.Target](ids []ID) string {
	var names []string
	for _, id := range ids {
		if action.Target(id) == action.Leader {
			names = append(names, "the leader")
		} else {
			names = append(names, raft.Name(raft.ID(id)))
		}
	}
	return english.List(names)
}

// inTerm returns " in term 2", or "" if the lesson has no terms yet.
func (r *Recorder) inTerm(term raft.Term) string {
	if !r.Shows(Terms) {
		return ""
	}
	return fmt.Sprint(" in term ", term)
}

// withReason returns "statement: reason", or the statement alone if the reason is not known.
func withReason(statement, reason string) string {
	if reason == "" {
		return statement
	}
	return statement + ": " + reason
}
