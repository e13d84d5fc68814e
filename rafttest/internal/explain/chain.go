package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Of a longer chain, only this many of the first and the last steps are shown.
const maxFirstSteps, maxLastSteps = 15, 30

// chain collects the events that concern the subject of a finding. Most messages only repeat the previous one, so an
// event is included only if it says something new about the subject.
type chain struct {
	trace.Subject
	// cluster is the state before the current event.
	*cluster
	steps []trace.Step
	// said holds, for each member, what the last event of each topic has said since its restart.
	said []map[topic]string
}

// topic identifies a series of events at one member that may repeat each other.
type topic struct {
	kind   trace.Kind
	peer   int
	isVote bool
}

// causalChain returns the history of the subject of run's finding until end. For an entry, that is who created it, the
// messages that carried, acknowledged, committed or overwrote it, and who applied it. For a term, it is the election.
// Both include the restarts in between.
func causalChain(run *trace.Run, end time.Duration) (title string, steps []trace.Step) {
	c := chain{Subject: run.Finding.Subject, cluster: newCluster(run)}
	for range run.Members {
		c.said = append(c.said, map[topic]string{})
	}
	c.findValue(run.Events)
	var latest []int
	if len(c.Indices)+len(c.Terms) == 0 {
		c.Terms, latest = lastActivity(run)
	}

	for i, e := range run.Events {
		switch {
		case e.At > end:
		case slices.Contains(latest, i):
			c.add(&e, strings.TrimSuffix(c.formatEvent(&e)+" {"+markup.Clip(e.Fields, 100)+"}", " {}"))
		default:
			c.consider(&e)
		}
		c.observe(e)
	}

	if last := len(c.steps) - maxLastSteps; last > maxFirstSteps+1 {
		omitted := fmt.Sprintf("(%d steps are omitted)", last-maxFirstSteps)
		c.steps = slices.Replace(c.steps, maxFirstSteps, last,
			trace.Step{At: c.steps[maxFirstSteps].At, Member: -1, Text: omitted})
	}
	return c.formatTitle(len(latest) > 0), c.steps
}

// findValue adds the indices of the entries that contain the client's value to the subject.
func (c *chain) findValue(events []trace.Event) {
	for _, e := range events {
		for i, entry := range e.Entries {
			if c.Value != "" && strings.Contains(entry.Command, c.Value) {
				c.Indices = appendUnique(c.Indices, e.Index+1+i)
			}
		}
	}
}

// lastActivity stands in for a missing subject. It returns the term of the last election, and the positions in
// run.Events of each member's last reply and last apply, and of a message whose arrival has ended the run in a panic.
func lastActivity(run *trace.Run) (terms, positions []int) {
	seen := map[topic]bool{}
	for i, e := range slices.Backward(run.Events) {
		t := topic{kind: e.Kind, peer: e.Member}
		isLast := !seen[t] && (e.Kind == trace.ReplySent || e.Kind == trace.Applied)
		seen[t] = true

		if isLast || (isArrival(e.Kind) && i == len(run.Events)-1) {
			positions = append(positions, i)
		} else if e.Kind == trace.BecameCandidate && terms == nil {
			terms = []int{e.Term}
		}
	}
	return terms, positions
}

func isArrival(k trace.Kind) bool { return k == trace.RequestArrived || k == trace.ReplyArrived }

// formatTitle names what the chain shows.
func (c *chain) formatTitle(hasLastActions bool) string {
	var parts []string
	for _, index := range c.Indices {
		parts = append(parts, fmt.Sprint("entry ", index))
	}
	for _, term := range c.Terms {
		parts = append(parts, fmt.Sprint("the election of term ", term))
	}
	if hasLastActions {
		parts = append(parts, "each member's last actions")
	}
	return "The history of " + strings.Join(parts, " and ")
}

// consider adds e if it concerns the subject.
func (c *chain) consider(e *trace.Event) {
	switch e.Kind {
	case trace.Started:
		clear(c.said[e.Member])
		if slices.ContainsFunc(c.steps, func(s trace.Step) bool { return s.Member == e.Member }) {
			c.add(e, "restarts")
		}
	case trace.BecameLeader:
		if slices.Contains(c.Terms, e.Term) || (len(c.Indices) > 0 && len(c.steps) > 0) {
			c.add(e, e.Text)
		}
	case trace.Proposed, trace.Applied:
		if slices.Contains(c.Indices, c.logIndex(e)) {
			c.add(e, e.Text)
		}
	case trace.SnapshotTaken, trace.SnapshotApplied:
		c.considerSnapshot(e)
	case trace.RequestSent:
		carried, _ := c.formatCarried(e, e)
		if (carried != "" || c.isCampaign(e)) && c.isNew(e, -1, fmt.Sprint(e.Term, carried)) {
			c.add(e, e.Text+carried)
		}
	case trace.ReplySent:
		c.considerReply(e)
	case trace.ReplyArrived:
		c.considerLateReply(e)
	default:
	}
}

// considerSnapshot adds the snapshot e if it contains an entry of the subject, or must leave it in its member's log.
func (c *chain) considerSnapshot(e *trace.Event) {
	contains := c.reaches(c.logIndex(e))
	concerns := contains || c.reaches(c.members[e.Member].last)
	// Only the first snapshot that a member takes of an entry changes anything for that entry.
	if concerns && (!contains || e.Kind == trace.SnapshotApplied || c.isNew(e, -1, "taken")) {
		c.add(e, e.Text)
	}
}

// considerReply adds the reply e if its request concerns the subject, and the exchange differs from the previous one.
func (c *chain) considerReply(e *trace.Event) {
	r := c.requests[e.RPC]
	state, concerns := fmt.Sprint(r.Term, e.OK, r.Class == trace.InstallSnapshot), c.isCampaign(&r)
	if r.Class != trace.RequestVote && r.Class != trace.OtherRPC {
		end := r.Index + len(r.Entries)
		for _, index := range c.Indices { // the rejections of one term are all alike
			state += fmt.Sprint(e.OK && end >= index, e.OK && r.Commit >= index)
		}
		// Once a member has the entry, a request that ends before it matters, too: the member must keep the entry.
		concerns = c.reaches(max(end, r.Commit, c.members[e.Member].last))
	}

	carried, isStored := c.formatCarried(&r, e)
	if concerns && (c.isNew(e, e.Peer, state) || isStored) {
		c.add(e, c.formatEvent(e)+carried)
	}
}

// considerLateReply adds e if it brings a member a success from one of its earlier terms.
func (c *chain) considerLateReply(e *trace.Event) {
	r, receiver := c.requests[e.RPC], &c.members[e.Peer]
	concerns := c.reaches(r.Index+len(r.Entries)) && receiver.state != spacetime.Follower
	if r.Class == trace.RequestVote { // a faulty Raft may count it in any role
		concerns = slices.Contains(c.Terms, receiver.term)
	}
	if concerns && e.OK && r.Term < receiver.term {
		c.add(e, c.formatEvent(e))
	}
}

// isCampaign reports whether r requests a vote in a term of the subject.
func (c *chain) isCampaign(r *trace.Event) bool {
	return r.Class == trace.RequestVote && slices.Contains(c.Terms, r.Term)
}

// reaches reports whether a log that ends at last includes an index of the subject.
func (c *chain) reaches(last int) bool { return len(c.Indices) > 0 && last >= slices.Min(c.Indices) }

// isNew records that e says state about its member and peer, and reports whether the previous such event did not.
func (c *chain) isNew(e *trace.Event, peer int, state string) bool {
	t := topic{e.Kind, peer, e.Class == trace.RequestVote}
	previous := c.said[e.Member][t]
	c.said[e.Member][t] = state
	return state != previous
}

// add appends a step for e. An arrival happens at the receiver.
func (c *chain) add(e *trace.Event, text string) {
	s := trace.Step{At: e.At, Member: e.Member, Kind: e.Kind, Text: text}
	if isArrival(e.Kind) {
		s.Member, s.Text = e.Peer, fmt.Sprintf("gets a message: member %d %s", e.Member, text)
	}
	c.steps = append(c.steps, s)
}

// formatEvent describes the message of e, and says when its request was sent, if that is not recent.
func (c *chain) formatEvent(e *trace.Event) string {
	const recent = 10 * time.Millisecond
	if r, ok := c.requests[e.RPC]; ok && e.At-r.At > recent {
		return e.Text + "; the request is from " + formatTime(r.At)
	}
	return e.Text
}

// formatCarried describes the entries of the subject in request r. e is r itself or its reply. isStored reports
// whether e acknowledges an entry that is new to its sender.
func (c *chain) formatCarried(r, e *trace.Event) (text string, isStored bool) {
	for _, index := range c.Indices {
		i := index - r.Index - 1
		if i < 0 || i >= len(r.Entries) {
			continue
		}

		entry, old := r.Entries[i], c.members[e.Member].log[index]
		text += fmt.Sprintf("; entry %d is “%s” of term %d", index, markup.Clip(entry.Command, 60), entry.Term)
		if e.OK && old != entry {
			isStored = true
			if old.Term != 0 {
				text += fmt.Sprintf(", in place of “%s” of term %d", markup.Clip(old.Command, 60), old.Term)
			}
		}
	}
	return text, isStored
}
