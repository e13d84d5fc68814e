package raftplay

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// filter returns the elements of list for which keep is true.
func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) })
}

// names returns "S1, S2 and S3".
func names(ids []raft.ID) string { return english.List(strings.Fields(raft.Names(ids))) }

// label returns what an entry does, such as "x = 1".
func label(e *raft.Entry) string {
	switch put, ok := state.Put(e); {
	case ok:
		return put.Key + " = " + put.Value
	case e.Kind == raft.NoOp:
		return "a no-op"
	case e.Kind == raft.ConfigChange:
		return "a configuration"
	}
	return "a request"
}

// formatEntries returns "x = 1 at index 2", or "x = 1 and x = 2 at indexes 2 to 3". The entries must be consecutive.
func formatEntries(entries []raft.Entry) string {
	var labels []string
	for i := range entries {
		labels = append(labels, label(&entries[i]))
	}
	first, last := entries[0].Index, entries[len(entries)-1].Index
	if first == last {
		return fmt.Sprintf("%s at index %d", labels[0], first)
	}
	return fmt.Sprintf("%s at indexes %d to %d", english.List(labels), first, last)
}

func formatLogLength(last raft.Index) string {
	if last == 0 {
		return "an empty log"
	}
	return fmt.Sprint("a log up to index ", last)
}

func formatLogEnd(last raft.Position) string {
	if last.Index == 0 {
		return "no entries"
	}
	return fmt.Sprintf("last term %d and last index %d", last.Term, last.Index)
}

// formatShare returns "2 of 3 voters (S1 and S2)", by the configuration of member m.
func formatShare(ids []raft.ID, m *raftsim.MemberView) string {
	text := fmt.Sprintf("%d of %d voters", len(ids), len(m.Members.Voters))
	if len(ids) > 0 {
		text += " (" + names(ids) + ")"
	}
	return text
}

func formatConfiguration(c *raft.Configuration) string {
	text := "the voters are " + names(c.Voters)
	if c.Joint() {
		text = "a joint one, which needs a majority of " + names(c.Outgoing) + " as well as one of " + names(c.Voters)
	}
	if len(c.Learners) > 0 {
		text += ", with " + names(c.Learners) + " as a learner"
	}
	if len(c.Promoting) > 0 {
		text += " that will vote once it has caught up"
	}
	return text
}

// wholeNetwork is the headline for a network without partitions.
const wholeNetwork = "The network is whole"

// unreachable returns the members to which a partition blocks the messages of a member.
func unreachable(w *raftsim.World, from raft.ID) []raft.ID {
	return filter(w.MemberIDs(), func(to raft.ID) bool { return w.IsBlocked(from, to) })
}

// describeNetwork says which members can't reach which.
func describeNetwork(w *raftsim.World) (headline, text string) {
	ids := w.MemberIDs()
	var parts []string
	var described []raft.ID
	// Members that are separated from the most others come first, so that an isolated one is the subject.
	order := slices.Clone(ids)
	slices.SortStableFunc(order, func(a, b raft.ID) int { return len(unreachable(w, b)) - len(unreachable(w, a)) })
	for _, id := range order {
		isNew := func(x raft.ID) bool { return !slices.Contains(described, x) }
		if others := filter(unreachable(w, id), isNew); isNew(id) && len(others) > 0 {
			group := filter(ids, func(x raft.ID) bool { return slices.Equal(unreachable(w, x), unreachable(w, id)) })
			parts = append(parts, names(group)+" from "+names(others))
			described = append(described, group...)
		}
	}

	if len(parts) == 0 {
		return wholeNetwork, "No partition remains."
	}
	return "The network is partitioned", "The network now separates " + strings.Join(parts, ", and ") + "."
}

// formatStores returns the content of each member's store, such as "x = 1, y = 2". That of a stopped member is "".
func formatStores(w *raftsim.World) (list []string) {
	for _, id := range w.MemberIDs() {
		var pairs []string
		if store := w.Store(id); store != nil {
			for pair := range store.All() {
				pairs = append(pairs, pair.Key+" = "+pair.Value)
			}
		}
		list = append(list, strings.Join(pairs, ", "))
	}
	return list
}

// requests describes all requests in w, except those that have prepared the lesson.
func requests(w *raftsim.World) (list []view.Request) {
	for i := range w.NumOps() {
		if op := w.Op(i); op.Name != scenario.ConsoleClient {
			list = append(list, describeRequest(&op))
		}
	}
	return list
}

func describeRequest(op *record.Op) view.Request {
	r := view.Request{Client: op.Name, Member: int(op.Member), Text: fmt.Sprint(op.Request)}
	r.Response, r.Outcome = FormatResult(op)
	if r.Outcome == view.Succeeded && op.Stale {
		r.Outcome = view.Stale
	}
	return r
}

// FormatResult returns in a few words what the client of op has received, such as "x = 1" or "no response". The
// outcome is never view.Stale, because that depends on the other operations.
func FormatResult(op *record.Op) (string, view.Outcome) {
	switch read, isRead := op.Response.(kv.RangeResponse); {
	case !op.Ended:
		return "waiting", view.Pending
	case op.Outcome == linearize.Refused:
		return "refused", view.Refused
	case op.Outcome == linearize.Unknown:
		return "no response", view.Unknown
	case isRead && len(read.KVs) == 0:
		return "no such key", view.Succeeded
	case isRead:
		return read.KVs[0].Key + " = " + read.KVs[0].Value, view.Succeeded
	}
	return fmt.Sprint(op.Response), view.Succeeded
}
