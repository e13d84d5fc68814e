package view

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Limits on how much of a disk the inspector shows.
const (
	maxSectors = 512
	maxRecords = 12
	maxFiles   = 40
	// maxTailBytes is how much of the end of the log file is decoded into records.
	maxTailBytes = 16 << 10
)

// detailsOf returns what the inspector shows for each member: the variables of Figure 2, further state, and its files.
func detailsOf(w *raftsim.World, members []display.Member) (list []protocol.MemberDetails) {
	for _, m := range members {
		v := w.Member(raft.ID(m.ID))

		// A member's nextIndex and matchIndex are kept by its leader. If several members lead, list those of each.
		var next, match []string
		for _, leader := range members {
			for _, p := range leader.Peers {
				if p.ID == m.ID && leader.Role == display.RoleLeader {
					next = append(next, fmt.Sprint(p.Next, " at ", leader.Name))
					match = append(match, fmt.Sprint(p.Match, " at ", leader.Name))
				}
			}
		}

		var f fieldList
		f.add("role", m.Role)
		f.add("currentTerm", v.Term)
		f.add("votedFor", memberOrNone(v.Vote))
		f.add("commitIndex", v.Commit)
		f.add("lastApplied", v.Applied)
		f.add("nextIndex", cmp.Or(strings.Join(next, ", "), "–"))
		f.add("matchIndex", cmp.Or(strings.Join(match, ", "), "–"))
		f.add("timer", fmt.Sprint(max(0, m.TimerUntil-int64(w.Now()))/int64(unit.Millisecond), " ms"))
		list = append(list, protocol.MemberDetails{
			Name: m.Name, Figure2: f, Extra: extraFields(&v), Files: diskFiles(w, v.ID),
		})
	}
	return list
}

// formatLogRange describes which indexes v's log holds, such as "entries 3 to 9, the last of term 2".
func formatLogRange(v *raftsim.MemberView) string {
	if v.Last.Index < v.First || v.Last.Index == 0 {
		return fmt.Sprintf("no entries after index %d", v.Snapshot)
	}
	return fmt.Sprintf("entries %d to %d, ending in term %d", v.First, v.Last.Index, v.Last.Term)
}

// memberOrNone returns the name of member id, such as "S1", or "none" if id is 0.
func memberOrNone(id raft.ID) string {
	if id == 0 {
		return "none"
	}
	return raft.Name(id)
}

// extraFields formats the member state that Figure 2 of the Raft paper omits, such as the snapshot and configuration.
func extraFields(v *raftsim.MemberView) (f fieldList) {
	f.add("leader", memberOrNone(v.Leader))
	f.add("log", formatLogRange(v))
	f.add("durable log", fmt.Sprintf("up to index %d", v.Durable))
	f.add("snapshot", formatSnapshot(v.Snapshot))
	f.add("configuration", v.Members)
	f.add("configuration from index", v.MembersAt)
	f.add("clock", v.Clock)
	f.add("incarnation", v.Incarnation)
	f.add("store revision", v.Revision)

	if v.ClockRate != 0 {
		f.add("clock drift", fmt.Sprint(v.ClockRate, " ppm"))
	}
	if v.DeadReason != nil {
		f.add("can’t start", v.DeadReason)
	}
	if v.Reads > 0 {
		f.add("pending reads", v.Reads)
	}
	if v.TransferTo != 0 {
		f.add("transferring leadership to", raft.Name(v.TransferTo))
	}
	if v.Lost != (raft.Position{}) {
		f.add("lost", display.FormatLostLog(v.Lost))
	}
	return f
}

// formatSnapshot describes a snapshot whose last included index is i, or returns "none" if i is 0.
func formatSnapshot(i raft.Index) string {
	if i == 0 {
		return "none"
	}
	return fmt.Sprintf("up to index %d", i)
}

// diskFiles describes the last maxFiles files on member id's simulated disk, including the newest WAL records.
func diskFiles(w *raftsim.World, id raft.ID) (list []protocol.File) {
	views := w.Inspector().Files(id)
	newest := ""
	for _, v := range views {
		if raftsim.IsLogFile(v.Name) {
			newest = v.Name
		}
	}

	for _, v := range lists.Last(views, maxFiles) {
		f := protocol.File{Name: v.Name, Cached: v.Size, Durable: v.Synced, Sectors: formatSectors(v.Sectors)}
		if v.Name == newest {
			f.Records = wal.Describe(w.Inspector().FileTail(id, v.Name, maxTailBytes), maxRecords)
		}
		list = append(list, f)
	}
	return list
}

// formatSectors encodes the last maxSectors disk sectors as one letter each: d (durable), c (cached only) or x
// (damaged).
func formatSectors(states []disk.SectorState) string {
	var text strings.Builder
	for _, state := range lists.Last(states, maxSectors) {
		switch state {
		case disk.Durable:
			text.WriteByte('d')
		case disk.Dirty, disk.Syncing:
			text.WriteByte('c')
		case disk.Differs, disk.Unreadable:
			text.WriteByte('x')
		}
	}
	return text.String()
}
