package raftplay

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/report/display"
)

// waitingRequest is an operation of a narrated client that has no response yet.
type waitingRequest struct {
	op int
	// leader is the member that has appended the request to its log, at the position entry. It is 0 until then.
	leader raft.ID
	entry  raft.Position
	// isNew is set during the turn in which it was sent.
	isNew bool
	// hasArrived is set once a member has received it.
	hasArrived bool
	// isCommitted is set once describeCommit has reported its commit.
	isCommitted bool
	// reason is the last explanation of why it waits.
	reason string
}

// tag returns the tag for a provisional sentence about the request, such as "Ann sends a read to S1". Such a sentence
// is withdrawn when the request is committed or ends, or when a sentence says why it waits.
func (x *waitingRequest) tag() tag { return tag{provisional, x.op} }

// awaitsCommit reports whether a leader has appended the request, and its commit has not been reported.
func (x *waitingRequest) awaitsCommit() bool { return x.leader != 0 && !x.isCommitted }

// progressTag returns the tag for a sentence about the replication of x. request is what x has sent. If that is a step
// of taking a lock, the sentence gets the tag of x, so that the outcome replaces it. Otherwise it is routine.
func (x *waitingRequest) progressTag(request kv.Request) tag {
	if isLockStep(request) {
		return x.tag()
	}
	return tag{routine, x.op}
}

// maxSuccesses is the number of successful requests in a turn above which a count replaces their routine sentences.
const maxSuccesses = 4

// findWaiting returns the element of r.waiting for the operation with index op, or nil if that has ended or is not
// narrated.
func (r *Recorder) findWaiting(op int) *waitingRequest {
	if i := slices.IndexFunc(r.waiting, func(x waitingRequest) bool { return x.op == op }); i >= 0 {
		return &r.waiting[i]
	}
	return nil
}

// describeOperation follows a request of a narrated client through its stages: the client sends it, it arrives at a
// member, and it ends. In between, the request is in r.waiting. Renewals of leases are handled apart.
func (r *Recorder) describeOperation(e *trace.Event) {
	if !r.Follows(e.Client) {
		return
	}
	if _, isRenewal := e.Request.(kv.LeaseKeepAliveRequest); isRenewal {
		r.describeRenewal(e)
		return
	}
	r.lastProgress = e.Time

	op := r.world.Record().Op(e.Op)
	if e.Kind == trace.OpInvoked {
		r.describeInvocation(e.Op, &op)
		return
	}

	waiting := r.findWaiting(e.Op)
	if waiting == nil {
		return // describeInvocation has skipped it, or it was sent before the recording began
	}

	switch e.Kind {
	case trace.OpArrived:
		waiting.hasArrived = true
		if _, isRead := op.Request.(kv.RangeRequest); isRead && r.isUp(e.Member) {
			r.describeRead(waiting, &op)
		}
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		r.withdraw(waiting.tag())
		r.describeEnd(e, waiting, &op)
		r.waiting = slices.DeleteFunc(r.waiting, func(x waitingRequest) bool { return x.op == e.Op })
	default: // after OpRetried, the same operation is still waiting
	}
}

// describeInvocation adds op, the operation with the given index, to r.waiting, and says that its client sends it. A
// read gets that sentence only with TracksRequests. The reads with which a client waits for a lock are skipped.
func (r *Recorder) describeInvocation(index int, op *record.Op) {
	client := DisplayName(op.Name)
	member := raft.Name(op.Member)
	if r.IsLockRead(op.Request) {
		return
	}

	x := waitingRequest{op: index, isNew: true}
	r.waiting = append(r.waiting, x)
	r.outcome = ""
	if !replica.IsRead(op.Request) {
		s := r.add("%s sends %s to %s.", client, r.nameWrite(op.Request), member)
		s.Beat++ // the figure shows the request in the next beat, when it arrives
		// Once the reader knows about replication, the outcome is enough. But a step of a level has no title that names
		// the write, so it would otherwise begin with what a follower does about it.
		if opensStep := r.DoubtsRules && len(r.sentences) == 1; r.Shows(Elections) && !opensStep {
			s.tag = x.tag()
		}
	} else if r.TracksRequests {
		r.add("%s sends a read to %s.", client, member).tag = x.tag()
	}
}

// describeForward says that a follower forwards a waiting request to its leader, if e is the departure of m.
func (r *Recorder) describeForward(e *trace.Event, m *raft.ForwardProposal) {
	if e.Kind != trace.MessageSent || len(r.waiting) == 0 {
		return
	}

	request, op := decode(&raft.Entry{Kind: raft.Normal, Data: m.Data})
	if x := r.findWaiting(op); x != nil {
		s := r.add("%s forwards %s to its leader, %s.", raft.Name(e.Member), r.nameWrite(request), raft.Name(e.Peer))
		s.tag = x.progressTag(request)
	}
}

// describeRead says what a member does with a read that has just arrived. It infers that from the step's effects: for
// example, a leader whose log has grown has appended an empty entry for the read (thesis §6.4).
func (r *Recorder) describeRead(x *waitingRequest, op *record.Op) {
	sends := func(e trace.Event) bool { return e.Kind == trace.MessageSent }
	m := r.state(op.Member)
	// A leader needs no confirmation if it holds a read lease, or is the only voter.
	waitsForNothing := m.Role == raft.Leader && m.Reads == 0 && r.world.Replica(m.ID).Applied() == m.Last.Index
	hasAppended := m.Role == raft.Leader && m.Last != r.before[m.ID].Last
	hasAskedLeader := m.Role == raft.Follower && m.Leader != 0 && slices.ContainsFunc(r.world.Events(), sends)

	var text, plural string
	switch {
	case kv.Validate(op.Request) != nil:
		return
	case hasAppended && r.Shows(Reads):
		text = "can’t tell whether its last entries are committed, so it first appends an empty one"
	case hasAppended: // the reader knows the rule for commits, but not yet that for reads
		text = "needs a newer entry before it can answer, so it appends an empty one"
	case !r.Shows(Reads):
		return
	case kv.IsSerializable(op.Request) || !r.world.Config().Rules.Host.ConfirmsReads() || waitsForNothing:
		text, plural = "reads its own copy without asking anyone", "read their own copies without asking anyone"
	case m.Role == raft.Leader && m.Reads > 0:
		text = "asks the others whether it’s still the leader"
		if !r.DoubtsRules && !m.Members.Joint() {
			voters := len(m.Members.Voters)
			text += fmt.Sprintf(", which %d of %d must confirm", r.Quorum(voters), voters)
		}
	case hasAskedLeader:
		text = "checks with " + raft.Name(m.Leader) + " that its copy is recent enough"
		plural = "check with " + raft.Name(m.Leader) + " that their copies are recent enough"
	default:
		return
	}

	r.withdraw(x.tag())
	s := r.addAbout(m.ID, text, plural)
	s.IsDecision = true
	s.tag.kind = routine
}

// describeEnd says how the request x has ended in e: with a response, with an error, or with an unknown outcome.
func (r *Recorder) describeEnd(e *trace.Event, x *waitingRequest, op *record.Op) {
	client := DisplayName(op.Name)
	member := raft.Name(op.Member)
	isWrite := !replica.IsRead(op.Request)
	switch isUp := r.isUp(op.Member); {
	case e.Kind == trace.OpCompleted:
		r.describeResponse(e, x, op)
	case e.Kind == trace.OpRefused:
		r.add("%s", r.formatRefusal(op)).IsDecision = true
		if x.isNew { // the failure of an older request is not the outcome of this turn
			r.outcome = client + "’s request failed."
		}

	// In the remaining cases, the client has got no response.
	case r.TracksRequests:
		r.describeUnknown(x, op)
	case isWrite && isUp:
		r.add("%s stops waiting for %s.", client, member)
	case isWrite || !isUp:
		r.add("%s gets no response from %s.", client, member)
	case r.state(op.Member).Role == raft.Leader:
		r.add("%s hears from too few members to answer %s.", member, client)
	default:
		r.add("%s can’t answer %s without confirmation from a leader.", member, client)
	}
}

// describeUnknown says that a request has ended without a response, after a timeout or a lost connection. For a write,
// it adds that the client can't know whether it takes effect.
func (r *Recorder) describeUnknown(x *waitingRequest, op *record.Op) {
	client := DisplayName(op.Name)

	// For a request of an earlier turn, describeWaitingRequests has had the chance to give the reason.
	if reason := r.whyWaiting(x, op); x.isNew && reason != "" {
		r.Say(reason + ".")
	}

	verb := " loses the connection to "
	if op.Cause == trace.CauseTimeout {
		verb = " gives up waiting for "
	} else if r.isDisconnecting() {
		verb = " stops waiting for "
	}
	text := client + verb + raft.Name(op.Member)
	r.outcome = client + " got no response."
	if !replica.IsRead(op.Request) {
		text += " and can’t tell whether " + r.nameWrite(op.Request) + " will take effect"
		r.outcome = client + " can’t tell whether the write will take effect."
	}
	r.Say(text + ".")
}

// isDisconnecting reports whether this step ends a client's connection on purpose, as stopping a command does.
func (r *Recorder) isDisconnecting() bool {
	return slices.ContainsFunc(r.world.Events(), func(e trace.Event) bool {
		_, isDisconnect := e.Action.(action.Disconnect)
		return isDisconnect
	})
}

// formatRefusal returns a sentence that explains the error with which op has ended.
func (r *Recorder) formatRefusal(op *record.Op) string {
	client := DisplayName(op.Name)
	member := raft.Name(op.Member)
	redirect, isNotLeader := errors.AsType[*replica.NotLeaderError](op.Err)
	switch lacksLeader := isNotLeader || errors.Is(op.Err, kv.ErrNoLeader); {
	case errors.Is(op.Err, raftsim.ErrConnectionRefused):
		return fmt.Sprintf("%s was down, so %s couldn’t connect.", member, client) // it may have restarted since
	case isNotLeader && redirect.Leader != 0 && !r.isUp(redirect.Leader):
		return fmt.Sprintf("%s isn’t the leader, so it sends %s to %s, which is down.",
			member, client, raft.Name(redirect.Leader))
	case lacksLeader && !isNotLeader && r.TracksRequests:
		return fmt.Sprintf("%s doesn’t know of a leader, so it turns %s away.", member, client)
	case lacksLeader && r.world.Leader() == 0:
		return fmt.Sprintf("There’s no leader, so %s turns %s away.", member, client)
	case lacksLeader:
		return fmt.Sprintf("%s isn’t the leader, so it turns %s away.", member, client)
	case errors.Is(op.Err, kv.ErrLeaderChanged) && !replica.IsRead(op.Request):
		text := fmt.Sprintf(
			"A later leader has committed its log without %s, so %s tells %s that the write failed.",
			r.nameWrite(op.Request), member, client)
		if r.ExplainsSettings {
			text += " etcd would let it time out instead."
		}
		return text
	case errors.Is(op.Err, kv.ErrLeaderChanged):
		return fmt.Sprintf("%s sees a change in leadership, so it fails %s’s request.", member, client)
	}
	reason := strings.TrimPrefix(strings.TrimPrefix(op.Err.Error(), "etcdserver: "), "mvcc: ")
	store := r.world.Store(op.Member)
	if store != nil && (errors.Is(op.Err, kv.ErrCompacted) || errors.Is(op.Err, kv.ErrFutureRevision)) {
		reason += fmt.Sprintf(" (the oldest is %d and the newest is %d)", max(1, store.Compacted()), store.Revision())
	}
	return fmt.Sprintf("%s refuses %s’s request: %s.", member, client, display.Clip(reason))
}

// ConfirmedVoters returns the voters that count for the entry at index i: those that have saved it, as far as their
// leader knows. The leader saves an entry while it sends it, so even its own copy may be missing (thesis §10.2.1).
func (r *Recorder) ConfirmedVoters(leader *raft.State, i raft.Index) (voters []raft.ID) {
	ownMatch := r.rules.LeaderMatch(leader.Durable, leader.Last.Index)
	if ownMatch >= i && slices.Contains(leader.Members.Voters, leader.ID) {
		voters = append(voters, leader.ID)
	}
	for _, f := range leader.Followers {
		if f.Match >= i && slices.Contains(leader.Members.Voters, f.ID) {
			voters = append(voters, f.ID)
		}
	}
	return voters
}

// countCopies returns the number of ConfirmedVoters.
func (r *Recorder) countCopies(leader *raft.State, i raft.Index) int {
	return len(r.ConfirmedVoters(leader, i))
}

// describeCommit says why a leader has committed the entry that it applies in e, if a narrated client waits for that
// entry. It marks the request as committed, and withdraws the provisional sentences about it.
func (r *Recorder) describeCommit(leader *raft.State, e *trace.Event) {
	x := r.findWaiting(raftsim.OpOfTicket(e.N))
	if x == nil || x.isCommitted {
		return
	}
	op := r.world.Record().Op(x.op)
	x.isCommitted = true
	r.isCommitNews(leader.ID, e.Index) // keeps describeCommittedEntries from repeating it
	// describeEffect usually sets r.key, but it sees only the first entry that is applied at an index. Under a wrong
	// rule, a leader may commit another entry at the same index, so set the key here too.
	if r.TracksStore && e.Err == nil && !isLockStep(op.Request) {
		r.key = cmp.Or(writtenKey(op.Request), r.key)
	}
	r.withdraw(x.tag())
	s := r.add("%s", r.formatCommit(leader, e, &op))
	s.IsDecision = r.Shows(Leaders)
	s.tag = x.progressTag(op.Request)

	// A reader expects the leader to be a part of the quorum, so explain a commit without the leader's own copy. But
	// with BlockingSync, a slow sync has delayed the commit all the same, and its end is about to be reported.
	voters := r.ConfirmedVoters(leader, e.Index)
	isStillSaving := leader.Durable < e.Index && !slices.Contains(voters, leader.ID)
	worksWhileSaving := !r.world.Config().Options.BlockingSync
	if r.TracksRequests && isStillSaving && worksWhileSaving && len(voters) > 1 {
		text := "The copies on %s are enough, even though %s is still saving its own."
		r.add(text, listMembers(voters), raft.Name(leader.ID)).tag = x.progressTag(op.Request)
	}
}

// formatCommit returns the sentence for describeCommit. The unusual commits come first: a request that fails, a commit
// with only the leader's copy, and an entry from an earlier term (§5.4.2). The usual sentence counts the copies.
func (r *Recorder) formatCommit(leader *raft.State, e *trace.Event, op *record.Op) string {
	name := raft.Name(leader.ID)
	value := r.nameWrite(op.Request)
	confirmed := r.ConfirmedVoters(leader, e.Index)
	copies := len(confirmed)
	voters := len(leader.Members.Voters)
	last := r.currentEntry(leader.ID, leader.Commit)
	_, isPut := op.Request.(kv.PutRequest)
	isAlone := slices.Equal(confirmed, []raft.ID{leader.ID})
	saysOK := isPut && e.Err == nil && op.Member == leader.ID

	switch {
	case e.Err != nil && r.TracksRequests:
		return name + " commits the request, which fails when it is applied."
	case isAlone && r.DoubtsRules && r.world.Now()-op.Called > 2*LevelLatency:
		return name + " waits a moment and replies OK without hearing from anyone."
	case isAlone && r.DoubtsRules:
		return name + " replies OK right away."
	case isAlone:
		return fmt.Sprintf("%s commits %s without waiting for anyone.", name, value)
	case !r.Shows(Commits):
		return fmt.Sprintf("%s records %s as write #%d and replies OK.", name, value, e.Index)
	case e.Term < leader.Term && last.Term == leader.Term && r.Shows(Terms):
		text := fmt.Sprintf("%s commits an entry from its own term, which also commits %s.", name, value)
		if saysOK {
			text += " " + DisplayName(op.Name) + " gets an OK."
		}
		return text
	case e.Term < leader.Term && r.Shows(Terms):
		result := "commits it"
		if saysOK {
			result = "acknowledges it"
		}
		return fmt.Sprintf("%s counts %d copies of %s from term %d and %s.", name, copies, value, e.Term, result)
	case leader.Members.Joint() || leader.MembersAt > e.Index: // other voters may have decided
		return fmt.Sprintf("%s commits %s.", name, value)
	case r.DoubtsRules && saysOK: // under a wrong rule, a follower can confirm what it lacks
		return fmt.Sprintf("%s replies OK as soon as %d of %d have confirmed %s.", name, copies, voters, value)
	case !saysOK:
		return fmt.Sprintf("%s commits %s as soon as %d of %d have it.", name, value, copies, voters)
	}
	return fmt.Sprintf("%s acknowledges %s as soon as %d of %d have it.", name, value, copies, voters)
}

// describeWaitingRequests says at the end of a turn why each waiting request has no response, if that is known. It
// doesn't repeat a request's last reason, unless its member has just won. Afterward, no request counts as new.
func (r *Recorder) describeWaitingRequests(isAtRest bool) {
	for i := range r.waiting {
		x := &r.waiting[i]
		op := r.world.Record().Op(x.op)
		x.isNew = false

		if !isAtRest && x.awaitsCommit() && r.hasEntry(x) && r.awaitsReplies(new(r.state(x.leader))) {
			continue // the next turn reports the commit, or else why it has not come
		}

		reason := r.whyWaiting(x, &op)
		if reason == "" || (reason == x.reason && r.winner != op.Member) {
			continue
		}
		x.reason = reason

		r.withdraw(x.tag())
		client := DisplayName(op.Name)
		r.add("%s, so %s has to wait.", reason, client).IsDecision = true
		r.describeLearnersCopies(x)
		r.outcome = fmt.Sprintf("%s is waiting for %s.", client, raft.Name(op.Member))
	}
}

// describeLearnersCopies says which learners have the uncommitted entry of x. Their copies don't
// count, so the picture shows more copies than the previous sentence has named.
func (r *Recorder) describeLearnersCopies(x *waitingRequest) {
	if r.DoubtsRules || !x.awaitsCommit() || !r.hasEntry(x) {
		return
	}

	leader := r.state(x.leader)
	var learners []raft.ID
	for _, f := range leader.Followers {
		if f.Match >= x.entry.Index && !leader.Members.IsVoter(f.ID) {
			learners = append(learners, f.ID)
		}
	}
	if len(learners) > 0 {
		verb := english.Plural(len(learners), "has", "have")
		r.add("%s %s it too, but a learner’s copy doesn’t count.", listMembers(learners), verb)
	}
}

// hasEntry reports whether the leader that has appended x still has that entry in its log. If it has compacted that
// index, the entry is assumed to be in its snapshot.
func (r *Recorder) hasEntry(x *waitingRequest) bool {
	e, _ := r.entry(x.leader, x.entry.Index)
	return e.Position() == x.entry || x.entry.Index < r.state(x.leader).First
}

// whyWaiting returns what keeps a request from being answered, or "" if that is not known.
func (r *Recorder) whyWaiting(x *waitingRequest, op *record.Op) string {
	m := r.world.Member(op.Member)
	name := raft.Name(op.Member)
	switch {
	case m.Paused:
		return name + " is paused"
	case !x.hasArrived || !m.Up:
		return ""
	case x.awaitsCommit() && (!r.hasEntry(x) || r.state(x.leader).Role == raft.Leader):
		return r.whyUncommitted(x, r.nameWrite(op.Request))
	case m.Leader == 0:
		return name + " doesn’t know of a leader"
	case !r.reaches(m.ID, m.Leader):
		return fmt.Sprintf("%s can’t reach its leader, %s", name, raft.Name(m.Leader))
	}

	reached := len(r.reachableVoters(m.Leader))
	voters := len(m.Members.Voters)
	awaitsConfirmation := replica.IsRead(op.Request) && r.state(m.Leader).Reads > 0
	if awaitsConfirmation && !r.rules.IsQuorum(reached, voters) {
		return fmt.Sprintf("Only %d of %d can confirm %s’s leadership", reached, voters, raft.Name(m.Leader))
	}
	return ""
}

// whyUncommitted returns why the entry of x, which is named value, is not committed, or "" if that is not known.
func (r *Recorder) whyUncommitted(x *waitingRequest, value string) string {
	leader := r.state(x.leader)
	name := raft.Name(x.leader)
	copies := r.countCopies(&leader, x.entry.Index)
	voters := len(leader.Members.Voters)

	switch {
	case !r.hasEntry(x):
		return fmt.Sprintf("%s has erased %s", name, value)
	case x.entry.Index <= leader.Commit: // it is committed, although describeCommit has not said so
	case r.rules.Replicated(0, x.entry.Index) > 0: // under a wrong rule, the leader waits for nobody
	case copies == 0 && leader.Durable < x.entry.Index:
		return fmt.Sprintf("%s is still saving %s", name, value)
	case !r.rules.IsQuorum(copies, voters):
		return fmt.Sprintf("Only %d of %d %s confirmed %s to %s", copies, voters,
			english.Plural(copies, "has", "have"), value, name)
	case x.entry.Term < leader.Term:
		return fmt.Sprintf("%d of %d have %s, but it’s from term %d. %s doesn’t count those copies",
			copies, voters, value, x.entry.Term, name)
	}
	return ""
}
