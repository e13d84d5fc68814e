package raftplay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// narrateEvent records a sentence about e, if a comparison of two pictures would not show it.
func (r *Recorder) narrateEvent(e *trace.Event) {
	switch e.Kind {
	case trace.MemberCrashed:
		r.causes = append(r.causes, raft.Name(e.Member)+" crashed.")
	case trace.MemberStarted:
		if e.N > 1 {
			r.causes = append(r.causes, raft.Name(e.Member)+" restarted.")
		}
	case trace.ActionDone:
		if a, ok := e.Action.(action.MessageFault); ok {
			verb := map[action.DeliveryFault]string{
				action.Drop: "dropped", action.Delay: "held up", action.Duplicate: "duplicated",
				action.Deliver: "at last delivered",
			}[a.Fault]
			r.causes = append(r.causes, fmt.Sprintf("The network %s the %v from %s to %s.",
				verb, a.Message.Kind, raft.Name(a.Message.From), raft.Name(a.Message.To)))
		}
	case trace.MessageSent:
		if reply, ok := e.Message.(*raft.RequestVoteReply); ok && reply.Granted && r.Shows(Elections) {
			r.votes.add(raft.Name(e.Member), "voted for "+raft.Name(e.Peer))
		}
	default:
	}
}

// narrate describes the turn that ends with the given picture and logs.
func (r *Recorder) narrate(end Cluster, logs map[raft.ID][]raft.Entry) []string {
	sentences := []string{}
	hasStopped := func(link display.BlockedLink) bool {
		return r.world.Replica(raft.ID(link.From)) == nil || r.world.Replica(raft.ID(link.To)) == nil
	}
	if !slices.Equal(slices.DeleteFunc(slices.Clone(r.start.Blocked), hasStopped), end.Blocked) {
		sentences = append(sentences, describeNetwork(end)...)
	}

	var roles, entries, commits statements
	for i, before := range r.start.Members {
		after := end.Members[i]
		roles.add(after.Name, r.describeRole(before, after))
		if r.Shows(Logs) {
			id := raft.ID(after.ID)
			entries.add(after.Name, describeLog(r.startLogs[id], logs[id], r.world.Member(id).Snapshot))
		}
		if after.Commit > before.Commit {
			commits.add(after.Name, fmt.Sprint("committed up to #", after.Commit))
		}
	}
	changes := slices.Concat(r.causes, r.votes.sentences(), roles.sentences(), entries.sentences(),
		commits.sentences(), r.narrateRequests())
	return append(sentences, changes...)
}

// narrateRequests describes the requests that have begun or ended in this turn.
func (r *Recorder) narrateRequests() (sentences []string) {
	for _, i := range r.ops {
		op := r.world.Record().Op(i)
		request, response := formatRequest(&op), formatResponse(&op)
		switch hadEnded, isKnown := r.narrated[i]; {
		case !isKnown:
			sentences = append(sentences,
				fmt.Sprintf("%s asked %s to %s: %s.", op.Name, raft.Name(op.Member), request, response))
		case op.Ended && !hadEnded:
			sentences = append(sentences,
				fmt.Sprintf("%s’s earlier request to %s ended: %s.", op.Name, request, response))
		}
		r.narrated[i] = op.Ended
	}
	return sentences
}

// describeRole says how a member's role has changed, or returns "".
func (r *Recorder) describeRole(before, after Member) string {
	term := choose(r.Shows(Terms), fmt.Sprint(" in term ", after.Term), "")
	switch {
	case after.Role == before.Role && after.Term == before.Term && after.Votes == before.Votes:
	case after.Role == display.RoleLeader:
		return "became leader" + term
	case after.Role == display.RoleCandidate:
		return fmt.Sprintf("asked for votes%s, and counted %d", term, after.Votes)
	case after.Role == display.RoleFollower && before.Role == display.RoleLeader:
		return "stopped leading"
	}
	return ""
}

// describeLog says how a log has changed beyond its snapshot, or returns "".
func describeLog(before, after []raft.Entry, snapshot raft.Index) string {
	onlyIn := func(a, b []raft.Entry) []raft.Entry {
		return slices.DeleteFunc(slices.Clone(a), func(e raft.Entry) bool {
			return e.Index <= snapshot || slices.Contains(b, e)
		})
	}

	var changes []string
	if removed := onlyIn(before, after); len(removed) > 0 {
		changes = append(changes, "erased "+formatEntries(removed))
	}
	if added := onlyIn(after, before); len(added) > 0 {
		changes = append(changes, "stored "+formatEntries(added))
	}
	return english.List(changes)
}

// describeNetwork says which running members can reach which.
func describeNetwork(c Cluster) []string {
	if len(c.Blocked) == 0 {
		return []string{"All running members can reach each other."}
	}

	// Each member counts as reaching itself, so all members of a connected group reach the same ones.
	var groups statements
	isDown := func(m Member) bool { return m.Role == display.RoleDown }
	running := slices.DeleteFunc(slices.Clone(c.Members), isDown)
	for _, from := range running {
		var reached []string
		for _, to := range running {
			if !slices.Contains(c.Blocked, display.BlockedLink{From: from.ID, To: to.ID}) {
				reached = append(reached, to.Name)
			}
		}
		groups.add(from.Name, english.List(reached))
	}

	var sides []string
	for i, reached := range groups.predicates {
		if english.List(groups.subjects[i]) != reached {
			return describeBlockedLinks(c)
		}
		sides = append(sides, strings.Join(groups.subjects[i], " "))
	}
	return []string{"The network is split: " + strings.Join(sides, " | ") + "."}
}

// describeBlockedLinks describes a partition that does not divide the members into groups.
func describeBlockedLinks(c Cluster) []string {
	var s statements
	for _, m := range c.Members {
		var unreachable []string
		for _, link := range c.Blocked {
			if link.From == m.ID {
				unreachable = append(unreachable, raft.Name(raft.ID(link.To)))
			}
		}
		if len(unreachable) > 0 {
			s.add(m.Name, "can’t reach "+english.List(unreachable))
		}
	}
	return s.sentences()
}

// statements joins the members of which the same is said into one sentence.
type statements struct {
	predicates []string
	subjects   [][]string
}

func (s *statements) add(subject, predicate string) {
	if i := slices.Index(s.predicates, predicate); i >= 0 {
		s.subjects[i] = slices.Compact(slices.Sorted(slices.Values(append(s.subjects[i], subject))))
	} else if predicate != "" {
		s.predicates = append(s.predicates, predicate)
		s.subjects = append(s.subjects, []string{subject})
	}
}

func (s *statements) sentences() (list []string) {
	for i, predicate := range s.predicates {
		list = append(list, english.List(s.subjects[i])+" "+predicate+".")
	}
	return list
}
