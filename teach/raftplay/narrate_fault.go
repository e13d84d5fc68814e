package raftplay

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/display"
)

// describeCrash says that a member crashes, and what that means for the leader's quorum.
func (r *Recorder) describeCrash(id raft.ID) {
	r.unsent = slices.DeleteFunc(r.unsent, func(a announcement) bool { return a.subject == id }) // never to be sent
	r.lastSentence = r.world.Now()
	if !r.isInTitle() {
		r.add("%s crashes.", raft.Name(id))
	}
	r.describeQuorum()
}

// describeDiskFailure says why a member stops. The trace would quote the Go error.
func (r *Recorder) describeDiskFailure(e *trace.Event) {
	cause := " gets an error from its disk"
	if errors.Is(e.Err, disk.ErrFull) {
		cause = " can’t write to its full disk"
	}
	r.addFallback(raft.Name(e.Member) + cause + ", so it stops")
}

// isInTitle reports whether this step has executed a scheduled action, on a page that shows its [Clause] as a title.
// A sentence about the action would then only repeat the title.
func (r *Recorder) isInTitle() bool {
	return r.HasTitles && r.world.Driver().ActionsDone() > r.actionsDone
}

// describeQuorum says whether the leader still reaches a quorum after a fault or a repair. It
// says nothing if the leader reaches all voters, or has been replaced without noticing. The sentences replace those
// about an earlier fault of this turn.
func (r *Recorder) describeQuorum() {
	r.withdraw(tag{kind: quorumCount})
	leader := r.world.Leader()
	knowsSuccessor := func(id raft.ID) bool { return r.state(id).Last.Term > r.state(leader).Term }
	if r.DoubtsRules || leader == 0 || r.state(leader).Members.Joint() ||
		slices.ContainsFunc(r.world.MemberIDs(), knowsSuccessor) {
		return
	}

	reached := len(r.reachableVoters(leader))
	voters := len(r.state(leader).Members.Voters)
	hasQuorum := r.rules.IsQuorum(reached, voters)
	side := fmt.Sprintf("%s, the leader, has %d of %d voters on its side", raft.Name(leader), reached, voters)
	switch {
	case !hasQuorum && !r.world.Config().Options.CheckQuorum:
		text := "%s. That’s not a quorum, but unlike etcd, %s never checks, so it doesn’t step down."
		r.add(text, side, raft.Name(leader)).tag.kind = quorumCount
		if followers := r.oneWayFollowers(leader); len(followers) > 0 {
			subject := listMembers(followers) + english.Plural(len(followers), " still receives", " still receive")
			r.add("%s %s’s heartbeats, so nobody takes over.", subject, raft.Name(leader)).tag.kind = quorumCount
		}
	case !hasQuorum:
		r.add("%s, which isn’t a quorum.", side).tag.kind = quorumCount
	case reached < voters:
		r.add("%s, which is still a quorum.", side).tag.kind = quorumCount
	}
}

// oneWayFollowers returns the running voters that get the messages of their leader, but can't reply. It returns nil
// unless the leader keeps all running voters from starting an election.
func (r *Recorder) oneWayFollowers(leader raft.ID) (followers []raft.ID) {
	links := r.world.Inspector()
	own := r.state(leader)
	for _, id := range own.Members.Voters {
		m := r.world.Member(id)
		switch {
		case id == leader || !m.Up || m.Paused:
		case links.IsBlocked(leader, id) || m.Term > own.Term: // it gets no heartbeats, or rejects them
			return nil
		case links.IsBlocked(id, leader):
			followers = append(followers, id)
		}
	}
	return followers
}

// describeStart says that a member starts or restarts. Depending on the page, it adds what the member finds on its
// disk, and what it has forgotten.
func (r *Recorder) describeStart(e *trace.Event) {
	name := raft.Name(e.Member)
	vote := r.beforeCrash[e.Member].Vote
	whom := raft.Name(vote)
	if vote == e.Member {
		whom = "itself"
	}

	isFirstStart := e.N == 1
	isRemembered := r.state(e.Member).Vote == vote
	switch {
	case isFirstStart && e.Time == 0: // the whole cluster starts
	case isFirstStart:
		r.add("%s starts with an empty disk.", name)
	case vote != 0 && !isRemembered && r.Shows(Elections):
		r.add("%s is back but has forgotten its vote for %s.", name, whom).IsDecision = true
	case vote != 0 && r.Shows(Votes):
		r.add("%s is back and finds its vote for %s on disk.", name, whom).IsDecision = true
	case r.Shows(Terms) && r.Shows(Logs):
		r.withdraw(tag{kind: quorumCount}) // the count may no longer be true
		disk := fmt.Sprintf(", loading term %d and a log up to #%d from disk", e.Term, e.Index)
		r.addAbout(e.Member, "starts as a follower"+disk, "start as followers"+disk)
		clear(r.saidOfElection)
	default:
		r.add("%s is back.", name)
	}

	// The commitIndex is not saved, so the member can't apply its log until a leader says what is committed.
	hasLostPlan := e.Index > 0 && r.beforeCrash[e.Member].Commit > 0
	if r.Shows(Values) && hasLostPlan {
		r.add("%s will get its plan back once a leader confirms its log.", name)
	}
}

// describeAction describes an action that the world has executed, such as a partition. Most actions get the sentence of
// the trace, unless their title says the same. Some also get one about their consequence.
func (r *Recorder) describeAction(e *trace.Event) {
	r.lastProgress = e.Time
	switch e.Action.(type) {
	case action.StartWatch, action.StopWatch: // describeWatch knows which watches matter
		return
	}

	r.lastSentence = e.Time
	switch a := e.Action.(type) {
	case action.Timeout:
		// The reader has asked for this election, so describe it, unless it only repeats one of this turn.
		if len(r.candidates) == 0 {
			clear(r.saidOfElection)
		}
		return
	case action.Partition, action.MultiPartition, action.Bridge, action.Ring, action.Heal, action.Kill, action.Pause,
		action.Resume:
		defer r.describeQuorum() // the consequence follows the sentence about the action
	case action.Flap:
		defer r.describeQuorum()
		text := "A flapping connection has gone down. Each outage lasts %v, and the election timeout is %s."
		r.add(text, a.Period, formatRange(r.world.Config().Timing.Election))
	case action.RestoreSnapshot:
		r.add("The restored cluster has only the writes from before the backup, and it ignores the other members.")
	case action.RequestFault:
		// A trigger fires when the request arrives, long before the member responds.
		if r.TracksRequests && a.Response && a.Fault == action.Drop && !r.isInTitle() {
			r.add("The response to %s will be dropped.", DisplayName(e.Client))
			return
		}
	case action.PauseClient:
		name := DisplayName(a.Client)
		hasLease := slices.Contains(slices.Collect(maps.Values(r.leases)), name)
		if r.TracksStore && hasLease {
			r.add("%s can’t renew any leases while paused.", name)
			r.outcome = name + " is paused."
		}
	}
	if !r.isInTitle() {
		r.quoteTrace(e)
	}
}

// describeMembers says how the configuration after differs from the previous one, r.config, and what a majority is now.
// It also updates r.config.
func (r *Recorder) describeMembers(after *raft.Configuration) {
	before := r.config
	r.config = *after
	for _, id := range r.world.MemberIDs() {
		switch {
		case after.IsVoter(id) && !before.IsVoter(id):
			r.addAbout(id, "becomes a voter", "become voters")
		case after.IsMember(id) && !before.IsMember(id):
			const rest = " the log but can’t vote yet"
			r.addAbout(id, "joins as a learner, which receives"+rest, "join as learners, which receive"+rest)
		case before.IsMember(id) && !after.IsMember(id):
			r.addAbout(id, "is removed", "are removed")
		}
	}

	voters := len(after.Voters)
	if after.Joint() {
		r.add("For now, every decision needs a majority of both the old and the new voters.")
	} else if voters != len(before.Voters) || before.Joint() {
		r.outcome = fmt.Sprintf("A majority is now %d of %d.", voters/2+1, voters)
		r.Say(r.outcome)
	}
}

// describeViolation says, with ExplainsSafety, which safety property this step has violated.
func (r *Recorder) describeViolation() {
	if v := r.world.Violation(); r.ExplainsSafety && v != nil {
		property := english.SplitName(v.Property)
		r.add("At this point, %s. That violates %s.", display.Clip(v.Detail), property).Tone = ToneNo
		if v.Index == 1 && r.world.Config().Options.NoOp && r.world.Record().NumOps() == 0 {
			r.add("No write is at stake yet, because #1 is only the leader’s empty entry.")
		}
	}
}

// Clause names an action for a title in the lab's story. The common actions have a short name, such as "cut off S1 and
// S2". The others have the sentence of the trace, such as "the clock of S3 runs 50% fast".
func Clause(whole action.Action) string {
	a, targets := whole, action.Targets(whole)
	if each, ok := a.(action.Each); ok {
		a = each.Action
		targets = each.Members
	}
	whom := cmp.Or(listMembers(targets), "all")

	switch a := a.(type) {
	case action.StartWatch:
		return DisplayName(a.Client) + " " + IntentOf(a).String()
	case action.Invoke:
		return DisplayName(a.Client) + " " + IntentOf(a).String()
	case action.Crash:
		return "crash " + whom
	case action.Restart:
		return "restart " + whom
	case action.Pause:
		return "pause " + whom
	case action.Timeout:
		return "let " + whom + " ask for votes"
	case action.Transfer:
		return "make " + whom + " the leader"
	case action.Partition:
		if a.OneWay {
			return fmt.Sprintf("block messages from %s to %s", listMembers(a.A), listMembers(a.B))
		}
		title := "cut off " + listMembers(a.A)
		if len(a.B) > 0 {
			title += " from " + listMembers(a.B)
		}
		return title
	case action.Heal:
		title := "reconnect " + cmp.Or(listMembers(a.A), "all")
		if len(a.B) > 0 {
			title += " with " + listMembers(a.B)
		}
		return title
	case action.SlowDisk:
		disks := english.Plural(len(targets), "the disk", "the disks") + " of " + whom
		if a.Factor == 1 {
			return "restore the speed of " + disks
		} else if !a.SnapshotsOnly {
			return fmt.Sprintf("make %s %d times slower", disks, a.Factor)
		}
	case action.SaveSnapshot:
		return "back up the store of " + whom
	case action.EndFaults, action.Settle:
		return "end all faults"
	case action.MessageFault:
		m := a.Message
		return fmt.Sprintf("%v %v from %s to %s", a.Fault, m.Kind, raft.Name(m.From), raft.Name(m.To))
	case action.PauseClient:
		return "pause " + a.Client
	case action.ResumeClient:
		return "wake " + a.Client + " up"
	case action.When:
		if f, ok := a.Action.(action.RequestFault); ok && f.Fault == action.Drop && f.Client != "" {
			return "drop " + f.Client + "’s next " + map[bool]string{false: "request", true: "response"}[f.Response]
		}
	}
	return display.Clip(trace.DescribeAction(whole))
}

// Intent is what a client does with a request or a watch, such as "writes" and "sushi".
type Intent struct{ Verb, Object string }

func (i Intent) String() string { return i.Verb + " " + i.Object }

// IntentOf returns the intent of a request or a watch, and the zero Intent for any other action.
func IntentOf(a action.Action) Intent {
	switch a := a.(type) {
	case action.StartWatch:
		return Intent{"watches", NameSpan(a.Watch.Span)}
	case action.Invoke:
		return requestIntent(a.Request)
	}
	return Intent{}
}

func requestIntent(request kv.Request) Intent {
	switch r := request.(type) {
	case kv.PutRequest:
		if r.IgnoreValue {
			return Intent{"writes", Quote(r.Key) + " again"}
		}
		return Intent{"writes", namePair(r.Key, r.Value)}
	case kv.RangeRequest:
		if r.Serializable {
			return Intent{"reads", NameSpan(r.Span) + " from one member’s copy"}
		}
		return Intent{"reads", NameSpan(r.Span)}
	case kv.DeleteRangeRequest:
		return Intent{"deletes", NameSpan(r.Span)}
	case kv.TxnRequest:
		if len(r.Compare) > 0 {
			return Intent{"tries", "a compare-and-swap"}
		}
		return Intent{"sends", "a transaction"}
	case kv.LeaseGrantRequest:
		return Intent{"asks for", "a lease"}
	case kv.LeaseRevokeRequest:
		return Intent{"revokes", "a lease"}
	case kv.LeaseKeepAliveRequest:
		return Intent{"renews", "a lease"}
	case kv.LeaseTimeToLiveRequest:
		return Intent{"asks", "how long a lease has left"}
	case kv.CompactRequest:
		return Intent{"discards", "old revisions"}
	}
	return Intent{"sends", "a request"}
}
