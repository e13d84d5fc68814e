package raftsim

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

const (
	// evidenceMargin is how many entries are shown before and after each index of interest.
	evidenceMargin = 2
	// maxEntryText is the number of characters shown of an entry's request.
	maxEntryText = 48
	// emptyCell stands for a value or an entry that a member does not have.
	emptyCell = "-"
)

// Evidence returns tables, such as the members' logs, that describe the cluster at the end of the step that violated a
// property. It returns nil if there is no violation or nothing to show. It might have to replay the run up to that
// step.
func (w *World) Evidence() []trace.Table {
	v := w.violation
	if v != nil && w.config.ContinueAfterViolation {
		again := w.newReplay()
		again.RunUntil(v.Time)
		return again.Evidence()
	}
	if v == nil || w.halted { // a panic leaves the step unfinished
		return nil
	}

	tables := []trace.Table{w.membersTable(), w.startErrorsTable()}
	switch v.Property {
	case "ElectionSafety", "OneVote", "MonotonicTerm":
	case "Liveness", "Responsiveness":
		tables = append(tables, w.followersTable(), w.reachabilityTable(), w.waitingTable())
	default:
		if v.Property == "ProgressInLog" || v.Property == "Progress" {
			tables = append(tables, w.followersTable())
		}
		if indexes := w.evidenceIndexes(v); len(indexes) > 0 {
			tables = append(tables, w.logsTable(indexes, v.Index), w.entriesTable(indexes))
		}
		tables = append(tables, w.witnessTable(v))
	}
	return slices.DeleteFunc(tables, func(t trace.Table) bool { return len(t.Rows) == 0 })
}

// membersTable shows each member's role and term, how far its log reaches, and whom it counts as voters.
func (w *World) membersTable() trace.Table {
	t := trace.Table{
		Title:  "The members at " + formatSeconds(w.now),
		Header: []string{"member", "state", "term", "vote", "snapshot", "last", "synced", "commit", "applied"},
	}
	numColumns := len(t.Header)

	// The voters would make the table wider than a terminal, so they are shown only if they are of interest.
	ids := w.MemberIDs()
	showsVoters := slices.ContainsFunc(ids, func(id raft.ID) bool {
		config := w.Member(id).Members
		return config.Joint() || !slices.Equal(config.Voters, ids)
	})
	if showsVoters {
		t.Header = append(t.Header, "voters")
	}

	for _, id := range ids {
		h := w.host(id)
		m := w.Member(id)
		vote := emptyCell
		if m.Vote != 0 {
			vote = raft.Name(m.Vote)
		}

		row := []string{raft.Name(id), w.formatState(&m)}
		if h.core() != nil {
			row = append(row, fmt.Sprint(m.Term), vote, fmt.Sprint(m.Snapshot), fmt.Sprint(m.Last.Index))
		}
		if m.Up {
			row = append(row, fmt.Sprint(h.lastSynced()), fmt.Sprint(m.Commit), fmt.Sprint(m.Applied))
		} else {
			t.Legend = "A member that is down is shown as it would restart from its files."
		}
		row = append(row, slices.Repeat([]string{emptyCell}, numColumns-len(row))...)
		if showsVoters {
			row = append(row, formatVoters(&m.Members))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// followersTable shows what each leader believes about the logs of its followers, which decides what it sends them.
func (w *World) followersTable() trace.Table {
	t := trace.Table{
		Title:  "What the leader knows about its followers",
		Header: []string{"leader", "follower", "next", "match", "in flight", "mode"},
		Legend: "The leader sends entries from the next index on and knows that the logs agree up to the match index.",
	}
	for _, id := range w.MemberIDs() {
		r := w.Replica(id)
		if r == nil || r.Node().Role() != raft.Leader {
			continue
		}
		for _, f := range r.Node().State().Followers {
			t.Rows = append(t.Rows, []string{
				raft.Name(id), raft.Name(f.ID),
				fmt.Sprint(f.Next), fmt.Sprint(f.Match), fmt.Sprint(f.Inflight), f.State,
			})
		}
	}
	return t
}

// startErrorsTable says why members can't start.
func (w *World) startErrorsTable() trace.Table {
	t := trace.Table{Title: "Members that can't start"}
	for _, id := range w.MemberIDs() {
		h := w.host(id)
		err := h.fatalErr
		if err == nil && h.core() == nil {
			_, _, err = w.openUnchecked(h)
		}
		if err != nil {
			t.Rows = append(t.Rows, []string{raft.Name(id), err.Error()})
		}
	}
	return t
}

// formatSeconds formats t like the times of the trace, so that a reader can find it there.
func formatSeconds(t unit.Time) string {
	return fmt.Sprintf("%d.%06d s", int64(t/unit.Second), int64(t%unit.Second/unit.Microsecond))
}

// formatVoters returns the voters of c, after the outgoing ones if c is joint.
func formatVoters(c *raft.Configuration) string {
	if c.Joint() {
		return raft.Names(c.Outgoing) + " → " + raft.Names(c.Voters)
	}
	return cmp.Or(raft.Names(c.Voters), emptyCell)
}

// formatState returns the role of m, and whatever is unusual about it.
func (w *World) formatState(m *MemberView) string {
	h := w.host(m.ID)
	text := "down"
	if m.Up {
		text = m.Role.String()
	}

	note := func(applies bool, words string) {
		if applies {
			text += ", " + words
		}
	}
	note(h.paused, "paused")
	note(h.stalled, "stalled")
	note(h.slowDisk.Factor > 1, "slow disk")
	note(h.hasClockFault, "wrong clock")
	note(len(m.Granted) > 0, "has the votes of "+raft.Names(m.Granted))
	note(h.core() == nil, "can't start")
	note(!m.Up && m.UnsyncedBytes > 0, "has unsynced writes")
	note(m.Lost.Index > 0, fmt.Sprint("lost entries up to ", m.Lost.Index))
	note(w.isAbandoned(h), "in a former cluster")
	return text
}

// lastSynced returns the last index that running member h has synced, even if it claims more.
func (h *host) lastSynced() raft.Index {
	n := h.core()
	return min(n.Durable(), max(h.syncedIndex, n.Snapshot().Last.Index))
}

// evidenceIndexes returns the log indexes to show for v, in ascending order. They surround the index in question, the
// cluster's commit index, and the first entry in which the violating member differs from another.
func (w *World) evidenceIndexes(v *trace.Violation) (indexes []raft.Index) {
	last := w.safety.CommitIndex()
	centers := []raft.Index{v.Index, last}
	for _, id := range w.MemberIDs() {
		n := w.host(id).core()
		if n == nil {
			continue
		}
		last = max(last, n.Last().Index)
		if slices.Contains(v.Members, id) {
			// A member's own invariants name no index, but compare its commit index and the end of its log.
			centers = append(centers, w.firstConflict(n), cmp.Or(v.Index, n.Commit()), cmp.Or(v.Index, n.Last().Index))
		}
	}

	for _, center := range centers {
		if center == 0 {
			continue
		}
		for i := center - min(center-1, evidenceMargin); i <= min(center+evidenceMargin, last); i++ {
			indexes = append(indexes, i)
		}
	}
	slices.Sort(indexes)
	return slices.Compact(indexes)
}

// firstConflict returns the first index at which n and some member have different entries, or 0 if there is none.
func (w *World) firstConflict(n replica.Core) raft.Index {
	ids := w.MemberIDs()
	for i := n.First(); i <= n.Last().Index; i++ {
		own, _ := n.Entry(i)
		for _, id := range ids {
			if other, ok := w.Inspector().Entry(id, i); ok && other != own {
				return i
			}
		}
	}
	return 0
}

// logsTable shows the terms of each member's entries at indexes, like the figures of the Raft paper.
func (w *World) logsTable(indexes []raft.Index, marked raft.Index) trace.Table {
	t := trace.Table{
		Title:  "Their logs, with the term of each entry",
		Header: []string{"index"},
		Legend: "(*) not synced yet, (s) only in the snapshot, (-) no entry, (?) unreadable",
	}
	ids := w.MemberIDs()
	for _, id := range ids {
		t.Rows = append(t.Rows, []string{raft.Name(id)})
	}
	addColumn := func(heading string, cell func(*host) string) {
		t.Header = append(t.Header, heading)
		for k, id := range ids {
			t.Rows[k] = append(t.Rows[k], cell(w.host(id)))
		}
	}

	for k, i := range indexes {
		if k > 0 && i > indexes[k-1]+1 {
			addColumn("…", func(*host) string { return "" })
		}
		if i == marked {
			t.MarkedColumn = len(t.Header)
		}
		addColumn(fmt.Sprint(i), func(h *host) string { return h.formatLogCell(i) })
	}
	return t
}

// formatLogCell returns what the log of h has at index i, in the symbols of logsTable.
func (h *host) formatLogCell(i raft.Index) string {
	n := h.core()
	if n == nil {
		return "?"
	}

	e, ok := n.Entry(i)
	switch {
	case !ok && i <= n.Snapshot().Last.Index:
		return "s"
	case !ok:
		return emptyCell
	case h.replica != nil && i > h.lastSynced():
		return fmt.Sprint(e.Term, "*")
	}
	return fmt.Sprint(e.Term)
}

// entriesTable shows each distinct entry at indexes: who committed it, who has it, and what it contains.
func (w *World) entriesTable(indexes []raft.Index) trace.Table {
	t := trace.Table{
		Title: "These entries", Header: []string{"index", "term", "first committed", "in the log of", "contents"},
	}
	for _, i := range indexes {
		c, lacksCommitRow := w.safety.CommitOf(i)
		commit := fmt.Sprintf("by %s in term %d at %s", raft.Name(c.Member), c.Term, formatSeconds(c.Time))

		entries, holders := w.entriesAt(i)
		for _, e := range entries {
			status := emptyCell
			isCommitted := e.Hash(w.safety.CommittedDigest(i-1)) == w.safety.CommittedDigest(i) ||
				// A member that commits on top of a wrong log breaks the chain of digests.
				(e.Term == c.EntryTerm && slices.Contains(holders[e], c.Member) && w.safety.HasCommitted(c.Member, i))
			if isCommitted {
				status = commit
				lacksCommitRow = false
			}
			t.Rows = append(t.Rows,
				[]string{fmt.Sprint(i), fmt.Sprint(e.Term), status, raft.Names(holders[e]), formatContents(&e)})
		}
		if lacksCommitRow {
			t.Rows = append(t.Rows, []string{fmt.Sprint(i), fmt.Sprint(c.EntryTerm), commit, emptyCell, emptyCell})
		}
	}
	return t
}

// entriesAt returns the distinct entries that the members have at index i, and who has each.
func (w *World) entriesAt(i raft.Index) (entries []raft.Entry, holders map[raft.Entry][]raft.ID) {
	holders = map[raft.Entry][]raft.ID{}
	for _, id := range w.MemberIDs() {
		if e, ok := w.Inspector().Entry(id, i); ok {
			if holders[e] == nil {
				entries = append(entries, e)
			}
			holders[e] = append(holders[e], id)
		}
	}
	return entries, holders
}

// formatContents returns the configuration in e, or the beginning of its request.
func formatContents(e *raft.Entry) string {
	switch e.Kind {
	case raft.NoOp:
		return "no-op"
	case raft.ConfigChange:
		if c, err := raft.DecodeConfiguration(e.Data); err == nil {
			return c.String()
		}
	case raft.Normal:
		if in, err := replica.DecodeEntry(e.Data); err == nil {
			return shorten(fmt.Sprint(in.Request))
		}
	}
	return fmt.Sprint(len(e.Data), " bytes")
}

// shorten limits text to maxEntryText characters.
func shorten(text string) string {
	if utf8.RuneCountInString(text) > maxEntryText {
		return fmt.Sprintf("%.*s…", maxEntryText-1, text)
	}
	return text
}

// reachabilityTable shows the state of each link.
func (w *World) reachabilityTable() trace.Table {
	ids := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return w.host(id).isRemoved() })
	t := trace.Table{Title: "Who could reach whom", Header: []string{"from"}}
	if bandwidth := w.config.Network.Bandwidth; bandwidth > 0 {
		t.Legend = fmt.Sprintf("The usual bandwidth is %s/s.", unit.FormatSize(bandwidth))
	}

	for _, from := range ids {
		t.Header = append(t.Header, "to "+raft.Name(from))
		row := []string{raft.Name(from)}
		for _, to := range ids {
			row = append(row, w.formatLinkState(from, to))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// formatLinkState says whether messages get from one member to another, and what hinders them.
func (w *World) formatLinkState(from, to raft.ID) string {
	switch {
	case from == to:
		return "-"
	case w.network.FlapPeriod(from, to) > 0:
		return "flapping"
	case w.network.IsBlocked(from, to), w.host(from).replica == nil, w.host(to).replica == nil,
		w.host(from).cluster != w.host(to).cluster:
		return "no"
	}

	text := "yes"
	link := w.network.Settings(from, to)
	if link.Drop > 0 {
		text = fmt.Sprintf("drops %v", link.Drop)
	}
	if link.PacketLoss > 0 {
		text += fmt.Sprintf(", loses %v of its packets", link.PacketLoss)
	}
	if link.Duplicate > 0 {
		text += fmt.Sprintf(", duplicates %v", link.Duplicate)
	}
	if link.Latency != w.config.Network.Latency {
		text += fmt.Sprintf(", %v", link.Latency.Range)
	}
	if link.Bandwidth > 0 && link.Bandwidth != w.config.Network.Bandwidth {
		text += fmt.Sprintf(", %s/s", unit.FormatSize(link.Bandwidth))
	}
	if backlog := w.network.Backlog(w.now, from, to); backlog >= w.config.Timing.Heartbeat {
		text += fmt.Sprintf(", %v queued", wholeMillis(backlog))
	}
	return text
}

// waitingTable lists what the check of Liveness was waiting for, and the first waiting clients.
func (w *World) waitingTable() trace.Table {
	const maxRows = 20
	t := trace.Table{Title: fmt.Sprintf("What was waiting after %v", wholeMillis(w.now-w.settle.start))}
	isCatchingUp := func(id raft.ID) bool { return w.Replica(id) != nil && w.lags(id) }
	if len(w.settle.unmet) > 0 && w.isCatchUpOverdue() && slices.ContainsFunc(w.settle.tenure.connected, isCatchingUp) {
		t.Legend = fmt.Sprintf("For this much data, catching up may take %v.", wholeMillis(w.catchUpLimit()))
	}

	for _, text := range w.settle.unmet {
		t.Rows = append(t.Rows, []string{text})
	}
	for i := range w.clients {
		if c := &w.clients[i]; c.op >= 0 && len(t.Rows) < maxRows {
			op := w.record.Op(c.op)
			t.Rows = append(t.Rows, []string{fmt.Sprintf("client %s has no response from %s to its request at %v",
				op.Name, raft.Name(op.Member), wholeMillis(op.Called))})
		}
	}
	return t
}
