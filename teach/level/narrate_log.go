package level

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// listEntries returns "tea and cola". It omits no-ops and milk, which are only a means to commit other entries.
func listEntries(entries []raft.Entry) string {
	var names []string
	for _, e := range entries {
		if put, ok := state.Put(&e); ok && put != milk && !slices.Contains(names, put.Value) {
			names = append(names, put.Value)
		}
	}
	return english.List(names)
}

// describeLog says how this step has changed the log of member id.
func (n *narrator) describeLog(id raft.ID, after []raft.Entry) {
	before, same := n.logs[id], 0
	for same < min(len(before), len(after)) && before[same] == after[same] {
		same++
	}
	erased, stored := listEntries(before[same:]), listEntries(after[same:])

	switch m := n.world.Member(id); {
	case !m.Up && erased != "":
		n.add(fmt.Sprintf("%s had not saved %s yet.", raft.Name(id), erased))
	case m.Role == raft.Leader:
		if same < len(after) && after[same].Kind == raft.NoOp && n.shows(raftplay.NoOps) && m.Reads == 0 {
			n.add(raft.Name(id) + " appends an empty entry.").isDecision = true
		}
	case erased != "" && stored != "":
		both := fmt.Sprintf(" %s by %s", erased, stored)
		n.addAbout(id, "replaces"+both, "replace"+both).isDecision = true
	case erased != "":
		n.addAbout(id, "erases "+erased, "erase "+erased).isDecision = true
	case stored != "":
		n.addAbout(id, "stores "+stored, "store "+stored)
		n.hasWriteNews = true
	}
}

// describeAppend says why a follower refuses m, or where it accepts m although the logs differ.
func (n *narrator) describeAppend(follower, leader raft.ID, m *raft.AppendEntries) {
	if m.Term < n.members[follower].Term || n.world.Member(follower).Leader != leader {
		return
	}

	prev, exists := n.entry(follower, m.Prev.Index)
	exists = exists || m.Prev.Index == 0
	if !exists || !n.rules.PrevMatches(prev.Term, m.Prev.Term) {
		n.describeRejection(follower, leader, m, exists)
		return
	}
	if prev.Term != m.Prev.Term && n.isNews("differs", follower, m.Prev) {
		text := "%s does not notice that its #%d is not the leader’s."
		n.add(fmt.Sprintf(text, raft.Name(follower), m.Prev.Index)).isDecision = true
	}

	for _, e := range m.Entries {
		kept, _ := n.world.Inspector().Entry(follower, e.Index)
		if kept.Data == e.Data || kept.Index == 0 || !n.isNews("differs", follower, e.Position()) {
			continue
		}
		both := fmt.Sprintf(" %s as #%d, instead of %s", raftplay.FormatEntry(&kept), e.Index, raftplay.FormatEntry(&e))
		n.addAbout(follower, "keeps"+both, "keep"+both).isDecision = true
		return
	}
}

func (n *narrator) describeRejection(follower, leader raft.ID, m *raft.AppendEntries, hasPrev bool) {
	name := raft.Name(leader)
	switch {
	case n.shows(raftplay.PreviousEntry) && hasPrev:
		reason := fmt.Sprintf(" #%d is from another term, so %s starts earlier", m.Prev.Index, name)
		n.addReply(follower, "says no: its"+reason, "say no: their"+reason)
	case n.shows(raftplay.PreviousEntry):
		reason := fmt.Sprintf(" no #%d, so %s starts earlier", m.Prev.Index, name)
		n.addReply(follower, "says no: it has"+reason, "say no: they have"+reason)
	case n.shows(raftplay.Commits) && listEntries(m.Entries) != "":
		rest := " not have the same log as " + name + ", which sends more of its own"
		n.addAbout(follower, "does"+rest, "do"+rest).Beat++
	}
}

// describeLoss says what a running follower misses with m. It says so only once, although the leader repeats m.
func (n *narrator) describeLoss(follower, leader raft.ID, m *raft.AppendEntries) {
	if n.world.Replica(follower) == nil || !n.shows(raftplay.Leaders) {
		return
	}

	lacking := slices.DeleteFunc(slices.Clone(m.Entries), func(e raft.Entry) bool {
		own, _ := n.entry(follower, e.Index)
		return own == e || !n.isNews("missed", follower, e.Position())
	})
	if missed := listEntries(lacking); missed != "" {
		n.addAbout(follower, "does not get "+missed, "don’t get "+missed)
	}

	own, _ := n.entry(follower, m.Commit)
	committed, _ := n.entry(leader, m.Commit)
	isUnaware := m.Commit > n.members[follower].Commit && own == committed && n.shows(raftplay.Commits)
	if isUnaware && n.isNews("unaware", follower, m.Commit) {
		if safe := listEntries(n.logs[leader][n.members[follower].Commit:m.Commit]); safe != "" {
			n.addAbout(follower, "does not hear that "+safe+" is safe", "don’t hear that "+safe+" is safe")
		}
	}
}

// describeApplied reports a write that a leader has committed, and one that a follower wrongly takes for committed.
func (n *narrator) describeApplied(e *trace.Event) {
	m := n.world.Member(e.Member)
	own, _ := n.world.Inspector().Entry(e.Member, e.Index)
	if m.Role == raft.Leader {
		n.describeCommit(&m.State, own)
		return
	}

	theirs, ok := n.entry(m.Leader, e.Index)
	if value := listEntries([]raft.Entry{own}); ok && value != "" && theirs.Data != own.Data {
		n.add(fmt.Sprintf("%s hears that #%d is safe, and takes that to mean %s.", raft.Name(e.Member), e.Index, value))
	}
}
