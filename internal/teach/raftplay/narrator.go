package raftplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// remark is one sentence of the narration.
type remark struct {
	at unit.Time
	// headline is set if the sentence is a milestone, such as a new leader.
	headline string
	// subjects, if any, are the members that did what text says. They are kept apart so that equal sentences merge.
	subjects []raft.ID
	text     string
}

func (r *remark) sentence() string {
	if len(r.subjects) == 0 {
		return r.text
	}
	return names(r.subjects) + " " + r.text
}

// narrator describes a turn by comparing the members before and after each step.
type narrator struct {
	topics  []view.Topic
	remarks []remark
	flights []flight
	// start is when the turn began.
	start, now unit.Time
	// members and logs are the state before the next step.
	members map[raft.ID]raftsim.MemberView
	logs    map[raft.ID][]raft.Entry
	// candidates are the members that have started an election in this turn.
	candidates []raft.ID
}

func newNarrator(p *position) *narrator {
	w := p.world
	n := &narrator{
		topics: p.topics, start: w.Now(), now: w.Now(),
		members: map[raft.ID]raftsim.MemberView{}, logs: map[raft.ID][]raft.Entry{},
	}
	for _, id := range w.MemberIDs() {
		n.members[id] = w.Member(id)
		n.logs[id] = state.Log(w, id)
	}
	return n
}

// shows reports whether the lesson shows a topic.
func (n *narrator) shows(topic view.Topic) bool { return slices.Contains(n.topics, topic) }

// say adds a sentence. headline may be "".
func (n *narrator) say(headline, format string, args ...any) {
	n.remarks = append(n.remarks, remark{at: n.now, headline: headline, text: fmt.Sprintf(format, args...)})
}

// mergeWindow is the time within which members that do the same share a sentence. Their disks differ in speed.
const mergeWindow = 3 * unit.Millisecond

// sayOf adds a sentence about a member, whose predicate must also suit several members. It skips one that the turn
// already has.
func (n *narrator) sayOf(id raft.ID, headline, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	for _, r := range n.remarks {
		if r.text == text && slices.Contains(r.subjects, id) {
			return
		}
	}

	subjects := []raft.ID{id}
	isSame := func(r remark) bool { return r.text == text && r.at >= n.now-mergeWindow }
	if i := slices.IndexFunc(n.remarks, isSame); i >= 0 {
		subjects = append(subjects, n.remarks[i].subjects...)
		n.remarks = slices.Delete(n.remarks, i, i+1) // it is true of all its subjects only from now on
		slices.Sort(subjects)
	}

	if headline != "" {
		headline = names(subjects) + " " + headline
	}
	n.remarks = append(n.remarks, remark{n.now, headline, subjects, text})
}

// observe describes the step that w has just made.
func (n *narrator) observe(w *raftsim.World) {
	n.now = w.Now()
	for _, e := range w.Events() {
		n.describeEvent(w, &e)
	}

	for _, id := range w.MemberIDs() {
		before := n.members[id]
		after := w.Member(id)
		log := state.Log(w, id)
		if before.Up && after.Up && n.shows(view.Terms) {
			n.describeRole(&before, &after)
			n.describeLog(&before, &after, n.logs[id], log)
			n.describeProgress(&before, &after)
			n.describeCommit(&before, &after, log)
		}
		n.members[id] = after
		n.logs[id] = log
	}

	if v := w.Violation(); v != nil && v.Step == w.Steps() {
		n.say("A guarantee is violated", "**%s** is violated: %s.", v.Property, v.Detail)
	}
}

// finish returns the narration of the turn that has led to w.
func (n *narrator) finish(w *raftsim.World) []remark {
	n.now = w.Now()
	if len(n.remarks) == 0 {
		n.say("Nothing changed", "Time passed without an election or a change to any log.")
	}

	isOfMembers := func(r remark) bool { return len(r.subjects) > 0 }
	if id := w.Leader(); id != 0 && n.shows(view.Terms) && !slices.ContainsFunc(n.remarks, isOfMembers) {
		n.sayOf(id, "", "still leads term %d.", w.Member(id).Term)
	}

	facts := n.standingFacts(w)
	for i, fact := range facts {
		// An election that was lost in an earlier turn is no news.
		if len(fact.subjects) > 0 && !slices.Contains(n.candidates, fact.subjects[0]) {
			facts[i].headline = ""
		}
	}
	return append(n.remarks, facts...)
}

func (n *narrator) describeEvent(w *raftsim.World, e *trace.Event) {
	switch e.Kind {
	case trace.MemberCrashed:
		n.sayOf(e.Member, "crashed", "lost power and stopped.")
	case trace.MemberStarted:
		// N is the member's incarnation, which is 1 at its first start.
		if e.N == 1 {
			n.sayOf(e.Member, "started", "started with an empty log.")
		} else {
			n.sayOf(e.Member, "restarted", "restarted from disk, in term %d, with %s.",
				e.Term, formatLogLength(e.Index))
		}
	case trace.ActionDone:
		n.describeAction(w, e)
	case trace.MessageDropped:
		n.recordFlight(w, e)
	case trace.MessageDelivered:
		n.recordFlight(w, e)
		if n.shows(view.Terms) {
			n.describeVote(w, e)
			n.describeContradiction(e)
		}
	case trace.MessageSent:
		if n.shows(view.Terms) {
			n.describeRejection(e)
		}
	case trace.OpInvoked:
		n.say("", "%s sent `%v` to %s.", e.Client, e.Request, raft.Name(e.Member))
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		n.describeResponse(w, e)
	case trace.SnapshotSaved:
		n.sayOf(e.Member, "", "saved a **snapshot** of the store as of index %d.", e.Index)
	case trace.SnapshotInstalled:
		n.sayOf(e.Member, "installed a snapshot",
			"installed the leader's snapshot, which covers the log up to index %d.", e.Index)
	case trace.MembersChanged:
		n.say("The configuration changed", "A new configuration was committed: %s.", formatConfiguration(e.Members))
	case trace.MemberRemoved:
		n.sayOf(e.Member, "was removed", "learned of the removal from the cluster, and shut down.")
	case trace.ActionSkipped, trace.DiskFailed, trace.StartFailed, trace.DataLossDetected, trace.FaultSkipped:
		text, _ := e.Sentence()
		n.say("", "%s.", english.Capitalize(text))
	default:
	}
}

func (n *narrator) describeAction(w *raftsim.World, e *trace.Event) {
	switch a := e.Action.(type) {
	case action.Partition, action.Heal, action.MultiPartition:
		headline, text := describeNetwork(w)
		if _, isHeal := a.(action.Heal); isHeal && headline != wholeNetwork {
			headline = "Some links are restored"
		}
		n.say(headline, "%s", text)
	case action.LoseSync:
		n.say("A disk will lie",
			"The disk of %v will report its next fsync as done without storing anything.", a.Member)
	case action.MessageFault:
		verb := map[action.DeliveryFault]string{
			action.Drop: "dropped", action.Delay: "held", action.Deliver: "delivered", action.Duplicate: "duplicated",
		}
		n.say("", "A message from %s to %s was %s.", raft.Name(a.Message.From), raft.Name(a.Message.To), verb[a.Fault])
	case action.Settle:
		n.say("The network is whole", "From now on, every message arrives, and members time out by themselves.")
	case action.Timeout, action.Crash, action.Restart, action.Each, action.When: // their consequences are described
	default:
		n.say("", "You ran `%v`.", a)
	}
}

// describeVote describes what the receiver of a message has decided, if it is a vote request.
func (n *narrator) describeVote(w *raftsim.World, e *trace.Event) {
	m, ok := e.Message.(*raft.RequestVote)
	if !ok {
		return
	}

	sender := raft.Name(e.Member)
	after := w.Member(e.Peer)
	switch {
	case after.Term == m.Term && after.Vote == e.Member:
		n.sayOf(e.Peer, "", "voted for %s in term %d.", sender, m.Term)
	case after.Term > m.Term:
		n.sayOf(e.Peer, "", "refused to vote for %s, whose term %d is out of date.", sender, m.Term)
	case after.Term < m.Term && !w.Config().Options.Stickiness: // only under a wrong rule
		n.sayOf(e.Peer, "", "did not adopt term %d, and so refused to vote for %s.", m.Term, sender)
	case after.Term < m.Term:
		n.sayOf(e.Peer, "", "ignored the vote request of %s, having just heard from a leader.", sender)
	case after.Vote != 0:
		n.sayOf(e.Peer, "", "refused other candidates, having already voted in term %d.", m.Term)
	case !raft.UpToDate(m.Last, after.Last):
		n.sayOf(e.Peer, "refused to vote", "refused to vote for %s, whose log is less up to date: %s, against %s.",
			sender, formatLogEnd(m.Last), formatLogEnd(after.Last))
	}
}

// describeContradiction says why a follower ignores a message, if that would replace an entry that it has committed.
func (n *narrator) describeContradiction(e *trace.Event) {
	m, ok := e.Message.(*raft.AppendEntries)
	if !ok || m.Term < n.members[e.Peer].Term {
		return
	}
	for _, own := range n.logs[e.Peer] {
		conflicts := func(x raft.Entry) bool { return x.Index == own.Index && x.Term != own.Term }
		if own.Index <= n.members[e.Peer].Commit && slices.ContainsFunc(m.Entries, conflicts) {
			n.sayOf(e.Peer, "", "can't follow %s any more, having committed %s.",
				raft.Name(e.Member), formatEntries([]raft.Entry{own}))
			return
		}
	}
}

// describeRejection describes a reply that a follower has sent, if it is a rejection.
func (n *narrator) describeRejection(e *trace.Event) {
	switch m, ok := e.Message.(*raft.AppendEntriesReply); {
	case !ok || m.Success:
	case m.Conflict.Index == 0: // the logs were not compared
		n.sayOf(e.Member, "", "rejected an AppendEntries that %s sent in an earlier term.", raft.Name(e.Peer))
	default:
		n.sayOf(e.Member, "", "rejected AppendEntries from %s, having no matching entry at index %d.",
			raft.Name(e.Peer), m.Prev)
	}
}

func (n *narrator) describeResponse(w *raftsim.World, e *trace.Event) {
	op := w.Op(e.Op)
	switch r := describeRequest(&op); {
	case r.Outcome == view.Refused:
		n.say(r.Client+" was refused", "The request of %s was refused, and had no effect: %s.", r.Client,
			explainRefusal(w, op.Member, op.Err))
	case r.Outcome == view.Unknown && isAcceptedWrite(w, e.Op):
		n.say(r.Client+" got no response", "%s got no response, so it can't know whether its write will take effect.",
			r.Client)
	case r.Outcome == view.Unknown:
		n.say(r.Client+" got no response", "%s got no response to its read.", r.Client)
	case r.Outcome == view.Stale:
		n.say(r.Client+" read stale data",
			"%s got the response **%s**, although a newer write was already acknowledged.", r.Client, r.Response)
	default:
		n.say(r.Client+" got "+r.Response, "%s got the response **%s**.", r.Client, r.Response)
	}
}

// explainRefusal says why member id has refused a request with err.
func explainRefusal(w *raftsim.World, id raft.ID, err error) string {
	switch m := w.Member(id); {
	case !m.Up:
		return raft.Name(id) + " is down"
	case m.Role != raft.Leader && m.Leader != 0:
		return raft.Name(id) + " is not the leader, and names " + raft.Name(m.Leader)
	case m.Role != raft.Leader:
		return raft.Name(id) + " is not the leader"
	}
	return err.Error()
}

// describeRole describes the elections of a running member.
func (n *narrator) describeRole(before, after *raftsim.MemberView) {
	id := after.ID
	if before.Role == raft.Leader && after.Role != raft.Leader {
		if after.Term > before.Term {
			n.sayOf(id, "stepped down", "saw term %d and stopped leading term %d.", after.Term, before.Term)
		} else {
			n.sayOf(id, "stepped down", "stopped leading term %d.", before.Term)
		}
	}

	switch {
	case after.Term == before.Term && after.Vote == 0 && before.Vote != 0: // only under a wrong rule
		n.sayOf(id, "", "forgot its vote for %s, but is still in term %d.", raft.Name(before.Vote), after.Term)
	case after.Role == raft.Candidate && after.Term > before.Term:
		n.candidates = append(n.candidates, id)
		n.sayOf(id, fmt.Sprint("started term ", after.Term),
			"timed out and started an election for term %d.", after.Term)
	case after.Role == raft.Leader && before.Role != raft.Leader:
		n.sayOf(id, fmt.Sprint("leads term ", after.Term),
			"won the election for term %d and became the leader.", after.Term)
	}
}

// describeLog describes how the log of a running member has changed.
func (n *narrator) describeLog(before, after *raftsim.MemberView, old, log []raft.Entry) {
	id := after.ID
	missingFrom := func(list []raft.Entry) func(raft.Entry) bool {
		return func(e raft.Entry) bool {
			return !slices.ContainsFunc(list, func(x raft.Entry) bool { return x.Position() == e.Position() })
		}
	}
	added, removed := filter(log, missingFrom(old)), filter(old, missingFrom(log))

	// Entries that have vanished beyond the snapshot were overwritten. The others were compacted.
	if conflicts := filter(removed, func(e raft.Entry) bool { return e.Index > after.Snapshot }); len(conflicts) > 0 {
		n.sayOf(id, "lost entries", "deleted %s, in conflict with the leader's log.", formatEntries(conflicts))
	} else if len(removed) > 0 && after.Last == before.Last {
		n.sayOf(id, "compacted the log", "discarded the log up to index %d, which the snapshot replaces.",
			removed[len(removed)-1].Index)
	}

	switch {
	case !n.shows(view.Log):
	case len(added) > 0 && after.Role == raft.Leader:
		n.sayOf(id, "", "appended %s.", formatEntries(added))
	case len(added) > 0:
		n.sayOf(id, "", "received %s.", formatEntries(added))
	}
}

// describeProgress describes what a leader has learned about its followers' logs.
func (n *narrator) describeProgress(before, after *raftsim.MemberView) {
	if !n.shows(view.Progress) || len(before.Followers) != len(after.Followers) {
		return
	}
	for i, f := range after.Followers {
		switch old := before.Followers[i]; {
		case f.Match > old.Match:
			n.sayOf(after.ID, "", "raised matchIndex for %s to %d.", raft.Name(f.ID), f.Match)
		case f.Next < old.Next:
			n.sayOf(after.ID, "", "lowered nextIndex for %s from %d to %d, and retried.",
				raft.Name(f.ID), old.Next, f.Next)
		}
	}
}

// describeCommit describes the entries that a running member has committed and applied.
func (n *narrator) describeCommit(before, after *raftsim.MemberView, log []raft.Entry) {
	id := after.ID
	between := func(from, to raft.Index) []raft.Entry {
		return filter(log, func(e raft.Entry) bool { return e.Index > from && e.Index <= to })
	}

	switch committed := between(before.Commit, after.Commit); {
	case len(committed) == 0 || !n.shows(view.CommitIndex):
	case after.Role != raft.Leader:
		n.sayOf(id, "", "learned from leaderCommit that the log is committed up to index %d.", after.Commit)
	// A committed configuration has a sentence of its own, and a joint quorum is not a single count.
	case committed[len(committed)-1].Kind != raft.ConfigChange && !after.Members.Joint():
		n.sayOf(id, "", "**committed** %s, with acknowledgements from %s.",
			formatEntries(committed), formatShare(acknowledgers(after, after.Commit), after))
	}

	if applied := between(before.Applied, after.Applied); len(applied) > 0 && n.shows(view.LastApplied) {
		n.sayOf(id, "", "applied %s.", formatEntries(applied))
	}
}

// acknowledgers returns the voters that, as far as the leader knows, have its log up to index on disk.
func acknowledgers(leader *raftsim.MemberView, index raft.Index) []raft.ID {
	matches := map[raft.ID]raft.Index{leader.ID: leader.Durable}
	for _, f := range leader.Followers {
		matches[f.ID] = f.Match
	}
	return filter(leader.Members.Voters, func(id raft.ID) bool { return matches[id] >= index })
}

// standingFacts describes what is unresolved in w: outdated leaders, stalled elections and uncommitted entries.
func (n *narrator) standingFacts(w *raftsim.World) []remark {
	if w.HasEnded() || !n.shows(view.Terms) {
		return nil
	}
	n = &narrator{topics: n.topics, now: w.Now()}
	for _, id := range w.MemberIDs() {
		m := w.Member(id)
		if !m.Up {
			continue
		}

		quorum := len(m.Members.Voters)/2 + 1
		switch {
		case m.Role == raft.Candidate:
			n.sayOf(id, "did not win", "got only %d of the %d votes needed in term %d.",
				len(m.Granted), quorum, m.Term)
		case m.Role == raft.Leader && m.Term < w.Member(w.Leader()).Term:
			n.sayOf(id, "", "still acts as the leader of term %d, because it has not heard of term %d.",
				m.Term, w.Member(w.Leader()).Term)
		}

		if m.Disk.Differing > 0 {
			n.say("", "The disk of %s lacks data that it has reported as synced.", raft.Name(id))
		}

		// After a violation, "committed" no longer means the same to all members.
		last, ok := w.Entry(id, m.Last.Index)
		if ok && m.Role == raft.Leader && last.Index > m.Commit && n.shows(view.CommitIndex) && w.Violation() == nil {
			entry := formatEntries([]raft.Entry{last})
			have := acknowledgers(&m, last.Index)
			// The newest leader has every committed entry, but a restart or an election can leave it unaware of that.
			if newest, _ := w.Entry(w.Leader(), last.Index); last.Index <= w.CommitIndex() && newest.Term == last.Term {
				n.sayOf(id, "", "does not know that %s is already committed: its commitIndex is only %d.",
					entry, m.Commit)
			} else if len(have) < quorum {
				n.sayOf(id, "", "can't commit %s: it has acknowledgements from %s, and a quorum is %d.",
					entry, formatShare(have, &m), quorum)
			} else if last.Term < m.Term {
				n.sayOf(id, "", "has not committed %s, despite acknowledgements from %s: the entry is from term %d, "+
					"and %s leads term %d.", entry, formatShare(have, &m), last.Term, raft.Name(id), m.Term)
			}
		}
	}

	// A leader that has been deposed without knowing it may lack anything.
	if w.HasLostWrite() && int(w.Member(w.Leader()).Term) == state.HighestTerm(w) {
		n.say("The leader lacks an acknowledged write", "The leader lacks a write that was acknowledged to a client.")
	} else if w.Leader() == 0 {
		n.say("", "The cluster has no leader.")
	} else if v := w.Violation(); v != nil && n.shows(view.Log) {
		n.say("", "This run has violated **%s**.", v.Property)
	}
	return n.remarks
}
