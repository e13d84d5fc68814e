package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits on how much of a disk the inspector shows.
const (
	maxSectors = 512
	maxRecords = 12
	maxFiles   = 40
	// maxTailBytes is how much of the end of the log file is decoded into records.
	maxTailBytes = 16 << 10
)

// inspection returns the Raft variables and disk files of the member in ViewOptions.Inspect, or nil if there is none.
func (b *Builder) inspection(w *raftsim.World) *protocol.Inspection {
	id := existingMember(w, b.options.Inspect)
	if id == 0 {
		return nil
	}

	now := w.Member(id)
	previous := cmp.Or(b.recorder.previousState(w), &now)
	return &protocol.Inspection{
		Member:     int(id),
		Persistent: fieldsWithChanges(persistentFields, &now, previous),
		Volatile:   fieldsWithChanges(volatileFields, &now, previous),
		Extra:      fieldsWithChanges(extraFields, &now, previous),
		Peers:      peersWithChanges(&now, previous),
		Files:      diskFiles(w, id),
	}
}

// fieldsWithChanges formats newState with format, and sets Changed on each field that differs from oldState.
func fieldsWithChanges(format func(*raftsim.MemberView) fieldList, newState, oldState *raftsim.MemberView) fieldList {
	list, old := format(newState), format(oldState)
	for i, f := range list {
		list[i].Changed = !slices.Contains(old, f)
	}
	return list
}

// persistentFields formats the persistent state from Figure 2 of the Raft paper: currentTerm, votedFor and the log.
func persistentFields(v *raftsim.MemberView) (f fieldList) {
	f.add("currentTerm", v.Term)
	f.add("votedFor", memberOrNone(v.Vote))
	f.add("log[]", formatLogRange(v))
	return f
}

// formatLogRange describes which indexes v's log holds, such as "entries 3 to 9, the last of term 2".
func formatLogRange(v *raftsim.MemberView) string {
	if v.Last.Index < v.First || v.Last.Index == 0 {
		return fmt.Sprintf("no entries after index %d", v.Snapshot)
	}
	return fmt.Sprintf("entries %d to %d, the last of term %d", v.First, v.Last.Index, v.Last.Term)
}

// memberOrNone returns the name of member id, such as "S1", or "none" if id is 0.
func memberOrNone(id raft.ID) string {
	if id == 0 {
		return "none"
	}
	return raft.Name(id)
}

// volatileFields formats the volatile state from Figure 2 of the Raft paper: commitIndex and lastApplied.
func volatileFields(v *raftsim.MemberView) (f fieldList) {
	f.add("commitIndex", v.Commit)
	f.add("lastApplied", v.Applied)
	return f
}

// extraFields formats the member state that Figure 2 of the Raft paper omits, such as the snapshot and configuration.
func extraFields(v *raftsim.MemberView) (f fieldList) {
	if v.Up {
		f.add("state", v.Role)
		f.add("leader", memberOrNone(v.Leader))
	} else {
		f.add("state", "down")
	}

	f.add("durable log", fmt.Sprintf("up to index %d", v.Durable))
	f.add("snapshot", formatSnapshot(v.Snapshot))
	f.add("configuration", v.Members)
	f.add("configuration from index", v.MembersAt)
	f.add("incarnation", v.Incarnation)
	f.add("store revision", v.Revision)

	if v.Reads > 0 {
		f.add("pending reads", v.Reads)
	}
	if v.TransferTo != 0 {
		f.add("transfers leadership to", raft.Name(v.TransferTo))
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

// peersWithChanges returns a leader's follower progress, or a candidate's votes, from newState. It sets Changed on
// each peer that differs from oldState.
func peersWithChanges(newState, oldState *raftsim.MemberView) []display.Peer {
	list, old := display.Peers(newState), display.Peers(oldState)
	for i, p := range list {
		list[i].Changed = !slices.Contains(old, p)
	}
	return list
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

	for _, v := range tail(views, maxFiles) {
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
	for _, state := range tail(states, maxSectors) {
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

// existingMember returns id as a raft.ID, or 0 if the cluster has no such member.
func existingMember(w *raftsim.World, id int) raft.ID {
	if slices.Contains(w.MemberIDs(), raft.ID(id)) {
		return raft.ID(id)
	}
	return 0
}
