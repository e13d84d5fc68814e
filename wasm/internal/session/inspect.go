package session

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits of the displayed part of a disk.
const (
	maxSectors = 512
	maxRecords = 12
	maxFiles   = 40
	// maxTail is the length of the log's end from which records are read, in bytes.
	maxTail = 16 << 10
)

// inspection returns the internal state of the selected member.
func (s *Session) inspection(w *raftsim.World) *protocol.Inspection {
	id := looksAt(w, s.look.Inspect)
	if id == 0 {
		return nil
	}
	now := w.Member(id)
	var was *raftsim.MemberView
	if s.observer != nil {
		was = s.observer.before(w)
	}
	return &protocol.Inspection{
		Member: int(id), Persistent: changed(persistent, &now, was), Volatile: changed(volatile, &now, was),
		Extra: changed(beyond, &now, was), Peers: peers(&now, was), Files: files(w, id),
	}
}

// changed marks the fields that the last event has changed.
func changed(of func(*raftsim.MemberView) fields, now, was *raftsim.MemberView) []protocol.Field {
	list := of(now)
	if was == nil {
		return list
	}
	old := map[string]string{}
	for _, f := range of(was) {
		old[f.Name] = f.Value
	}
	for i := range list {
		value, ok := old[list[i].Name]
		list[i].Changed = !ok || value != list[i].Value
	}
	return list
}

// persistent returns the persistent state of Figure 2.
func persistent(v *raftsim.MemberView) fields {
	var f fields
	f.add("currentTerm", v.Term)
	f.add("votedFor", memberOrNone(v.Vote))
	f.add("log[]", logWords(v))
	return f
}

func logWords(v *raftsim.MemberView) string {
	if v.Last.Index < v.First || v.Last.Index == 0 {
		return fmt.Sprintf("no entries after index %d", v.Snapshot)
	}
	return fmt.Sprintf("entries %d to %d, the last of term %d", v.First, v.Last.Index, v.Last.Term)
}

func memberOrNone(id raft.ID) string {
	if id == 0 {
		return "none"
	}
	return raft.Name(id)
}

// volatile returns the volatile state of Figure 2. The additional state of leaders is in peers.
func volatile(v *raftsim.MemberView) fields {
	var f fields
	f.add("commitIndex", v.Commit)
	f.add("lastApplied", v.Applied)
	return f
}

// beyond returns the state that Figure 2 does not have.
func beyond(v *raftsim.MemberView) fields {
	var f fields
	if v.Up {
		f.add("state", v.Role)
		f.add("leader", memberOrNone(v.Leader))
	} else {
		f.add("state", "down")
	}
	f.add("durable log", fmt.Sprintf("up to index %d", v.Durable))
	f.add("snapshot", snapshotWords(v.Snapshot))
	f.add("configuration", v.Members)
	f.add("configuration from index", v.MembersAt)
	f.add("starts", v.Incarnation)
	f.add("store revision", v.Revision)
	if v.Reads > 0 {
		f.add("reads waiting", v.Reads)
	}
	if v.TransferTo != 0 {
		f.add("transfers leadership to", raft.Name(v.TransferTo))
	}
	if v.Lost != (raft.Position{}) {
		f.add("lost", lostWords(v.Lost))
	}
	return f
}

func snapshotWords(i raft.Index) string {
	if i == 0 {
		return "none"
	}
	return fmt.Sprintf("up to index %d", i)
}

// peers returns what a leader or candidate knows about the other members.
func peers(now, was *raftsim.MemberView) []protocol.Peer {
	list := peersOf(now)
	if was == nil {
		return list
	}
	old := map[int]protocol.Peer{}
	for _, p := range peersOf(was) {
		old[p.ID] = p
	}
	for i := range list {
		list[i].Changed = old[list[i].ID] != list[i]
	}
	return list
}

func peersOf(v *raftsim.MemberView) []protocol.Peer {
	list := []protocol.Peer{}
	if !v.Up {
		return list
	}
	if v.Role == raft.Leader {
		for _, p := range v.Followers {
			list = append(list, protocol.Peer{ID: int(p.ID), Next: uint64(p.Next), Match: uint64(p.Match)})
		}
		return list
	}
	for _, id := range v.Granted {
		if id != v.ID {
			list = append(list, protocol.Peer{ID: int(id), Vote: "granted"})
		}
	}
	for _, id := range v.Refused {
		list = append(list, protocol.Peer{ID: int(id), Vote: "refused"})
	}
	return list
}

// files returns the newest files on a member's disk.
func files(w *raftsim.World, id raft.ID) []protocol.File {
	list := []protocol.File{}
	views := w.Files(id)
	newest := ""
	for i := range views {
		if raftsim.IsLog(views[i].Name) {
			newest = views[i].Name
		}
	}
	for i := max(0, len(views)-maxFiles); i < len(views); i++ {
		v := &views[i]
		f := protocol.File{Name: v.Name, Cached: v.Size, Durable: v.Synced, Sectors: sectors(v.Sectors), Records: []string{}}
		if v.Name == newest {
			f.Records = wal.Describe(w.FileTail(id, v.Name, maxTail), maxRecords)
		}
		list = append(list, f)
	}
	return list
}

func sectors(states []raftsim.SectorState) string {
	var text strings.Builder
	for _, state := range states[max(0, len(states)-maxSectors):] {
		switch state {
		case raftsim.SectorDurable:
			text.WriteByte('d')
		case raftsim.SectorDirty, raftsim.SectorSyncing:
			text.WriteByte('c')
		case raftsim.SectorDiffers, raftsim.SectorUnreadable:
			text.WriteByte('x')
		}
	}
	return text.String()
}
