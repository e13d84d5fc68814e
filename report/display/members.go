package display

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// maxLogEntries is the length of the log tail that a Member has.
const maxLogEntries = 12

// Members returns the displayed state of all current and former members of w, including their log tails.
func Members(w *raftsim.World) []Member { return new(EntryCache).Members(w) }

// Members is like the function [Members], but faster when called for frame after frame.
func (c *EntryCache) Members(w *raftsim.World) []Member {
	// All logs are shown from the same index, so that they line up.
	ids := w.MemberIDs()
	first := raft.Index(1)
	views := make([]raftsim.MemberView, len(ids))
	for i, id := range ids {
		views[i] = w.Member(id)
		if last := views[i].Last.Index; last >= first+maxLogEntries {
			first = last - maxLogEntries + 1
		}
	}

	newest := memberWithNewestConfig(w).Members
	failed := failedRequests(w, first)
	list := make([]Member, len(ids))
	for i := range views {
		list[i] = memberState(w, &views[i])
		list[i].Kind = memberKind(&newest, views[i].ID)
		list[i].Log = c.logEntries(w, &views[i], first, failed)
	}
	return list
}

// memberState converts v to the UI's representation. The caller fills in Kind and Log.
func memberState(w *raftsim.World, v *raftsim.MemberView) Member {
	m := Member{
		ID: int(v.ID), Name: raft.Name(v.ID), Role: RoleDown,
		Term: uint64(v.Term), Vote: int(v.Vote),
		Last: uint64(v.Last.Index), Durable: uint64(v.Durable), Commit: uint64(v.Commit),
		DiskBytes: v.DiskBytes, Paused: v.Paused, ClockRate: v.ClockRate,
		Faults: Faults(w, v), SnapshotIndex: uint64(v.Snapshot), Peers: peers(v),
	}

	// MissingEntries recovers a clone of the disk, so do that only if the disk is damaged and small.
	if v.Disk.Differing > 0 && v.DiskBytes <= maxRecoveredBytes {
		m.Missing = MissingEntries(w, v.ID)
	}
	if v.Dead {
		m.FatalError = Clip(fmt.Sprint(v.DeadReason))
	}
	if v.Up {
		m.Role = Role(v.Role.String())
		m.TimerUntil = int64(v.TimerUntil)
	}
	return m
}

// maxRecoveredBytes bounds the size of a damaged disk that MissingEntries reads for a frame.
const maxRecoveredBytes = 64 << 10

// MissingEntries counts the entries that a member believes to be on its disk, but would not find after a power
// failure. No member knows this, so it crashes the member in a clone of w.
func MissingEntries(w *raftsim.World, id raft.ID) uint64 {
	durable := w.Member(id).Durable
	clone := w.Clone()
	if clone == nil || clone.Do(action.Crash{Member: action.Target(id)}) != nil {
		return 0
	}
	if clone.Member(id).Term == 0 { // it could not start at all, which says nothing about single entries
		return 0
	}
	return uint64(durable - min(durable, clone.Member(id).Last.Index))
}

// failedRequests returns the log indexes, from first on, of the requests that failed and wrote nothing.
func failedRequests(w *raftsim.World, first raft.Index) (indexes []raft.Index) {
	for i := w.Record().NumEffects() - 1; i >= 0; i-- {
		op := w.Record().Op(w.Record().OpOfEffect(i))
		if op.Effect.Index < first {
			break
		}
		txn, _ := op.Request.(kv.TxnRequest)
		response, ok := op.Effect.Response.(kv.TxnResponse)
		skipsWrites := ok && !response.Succeeded && kv.ReadOnly(kv.TxnRequest{Failure: txn.Failure})
		hasError := op.Effect.Response == nil // for example, a put with a lease that does not exist
		if (skipsWrites || hasError) && !op.Effect.Lost {
			indexes = append(indexes, op.Effect.Index)
		}
	}
	return indexes
}

// logEntries formats the log entries of v from index first on, skipping compacted ones. failed holds the indexes of
// the committed entries that changed nothing.
func (c *EntryCache) logEntries(
	w *raftsim.World, v *raftsim.MemberView, first raft.Index, failed []raft.Index,
) []Entry {
	list := make([]Entry, 0, maxLogEntries)
	for i := first; i <= v.Last.Index; i++ {
		e, ok := w.Inspector().Entry(v.ID, i)
		if !ok {
			continue // the entry has been compacted into a snapshot
		}

		label, detail := c.describe(&e)
		entry := Entry{
			Index: uint64(i), Term: uint64(e.Term), Label: label.Long, ShortLabel: label.Short, Detail: detail,
			IsNoOp: label.Short == noOp.Short,
		}
		// Another entry may have been committed at that index.
		entry.Unchanged = slices.Contains(failed, i) && slices.ContainsFunc(w.MemberIDs(), func(id raft.ID) bool {
			theirs, _ := w.Inspector().Entry(id, i)
			return theirs.Term == e.Term && w.Member(id).Commit >= i
		})
		if e.Kind == raft.ConfigChange {
			config, _ := raft.DecodeConfiguration(e.Data) // Detail reports the error
			entry.Configuration = &Configuration{
				Voters: numbers(config.Voters), Outgoing: numbers(config.Outgoing), Learners: numbers(config.Learners),
			}
		}
		list = append(list, entry)
	}
	return list
}

func numbers(ids []raft.ID) []int {
	list := make([]int, len(ids))
	for i, id := range ids {
		list[i] = int(id)
	}
	return list
}

// FormatLostLog returns a notice that a member has lost Raft log entries. p is where its log ended before the loss. If
// p is zero, nothing was lost and the result is "".
func FormatLostLog(p raft.Position) string {
	if p == (raft.Position{}) {
		return ""
	}
	return fmt.Sprintf("it has lost entries from its log or snapshot, up to index %d of term %d", p.Index, p.Term)
}

// memberWithNewestConfig returns the member whose Raft configuration the UI displays. That is the leader or, if there
// is none, the member with the most up-to-date log.
func memberWithNewestConfig(w *raftsim.World) raftsim.MemberView {
	if leader := w.Leader(); leader != 0 {
		return w.Member(leader)
	}

	var newest raftsim.MemberView
	for _, id := range w.MemberIDs() {
		v := w.Member(id)
		// A member without voters does not know any configuration yet.
		if newest.ID == 0 || (len(v.Members.Voters) > 0 && !raft.UpToDate(newest.Last, v.Last)) {
			newest = v
		}
	}
	return newest
}

// NewestVoters returns the voters of the cluster's newest configuration, committed or not.
func NewestVoters(w *raftsim.World) []raft.ID { return memberWithNewestConfig(w).Members.Voters }

// memberKind returns a member's voting status in a configuration.
func memberKind(c *raft.Configuration, id raft.ID) MemberKind {
	voter := slices.Contains(c.Voters, id)
	outgoing := slices.Contains(c.Outgoing, id)
	switch {
	case slices.Contains(c.Learners, id):
		return MemberLearner
	case voter && c.Joint() && !outgoing:
		return MemberJoining
	case outgoing && !voter:
		return MemberLeaving
	case voter:
		return MemberVoter
	}
	return MemberOutsider
}

// EntryCache maps a log entry's data to its label and full description. It avoids decoding the same entries for
// every member in every UI frame.
type EntryCache map[string]entryText

type entryText struct {
	label  Label
	detail string
}

// maxCachedEntries is the maximum number of entries in an EntryCache.
const maxCachedEntries = 500

// describe returns the label and the full description of e, from the cache if possible.
func (c *EntryCache) describe(e *raft.Entry) (label Label, detail string) {
	// Only a normal entry is described by its data alone, which is the cache's key.
	if e.Kind != raft.Normal {
		return FormatEntry(e)
	}

	text, ok := (*c)[e.Data]
	if !ok {
		if *c == nil || len(*c) >= maxCachedEntries {
			*c = EntryCache{}
		}
		text.label, text.detail = FormatEntry(e)
		(*c)[e.Data] = text
	}
	return text.label, text.detail
}

// peers returns each follower's replication progress if v is a leader, or the votes received if v is a candidate.
func peers(v *raftsim.MemberView) (list []Peer) {
	if !v.Up {
		return nil
	}

	if v.Role == raft.Leader {
		for _, p := range v.Followers {
			list = append(list, Peer{ID: int(p.ID), Next: uint64(p.Next), Match: uint64(p.Match)})
		}
		return list
	}

	for _, id := range v.Granted {
		if id != v.ID {
			list = append(list, Peer{ID: int(id), Vote: "granted"})
		}
	}
	for _, id := range v.Refused {
		list = append(list, Peer{ID: int(id), Vote: "refused"})
	}
	return list
}

// BlockedLinks returns the directed links between members that a partition currently blocks.
func BlockedLinks(w *raftsim.World) (list []BlockedLink) {
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			if from != to && w.Inspector().IsBlocked(from, to) {
				list = append(list, BlockedLink{From: int(from), To: int(to)})
			}
		}
	}
	return list
}
