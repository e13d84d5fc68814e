package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/report/display"
)

// maxLabelLength is the length of the longest label that fits into an entry of the logs figure.
const maxLabelLength = 8

// newMember returns what the figures draw of m.
func newMember(m *display.Member, withLog bool) Member {
	out := Member{ID: m.ID, Name: m.Name, Role: m.Role, Term: m.Term, Log: []Entry{}}
	if !withLog {
		return out
	}

	out.Commit = m.Commit
	out.Durable = m.Durable
	out.Missing = m.Missing
	out.SnapshotIndex = m.SnapshotIndex
	out.Faults = m.Faults
	if m.Role == display.RoleLeader {
		out.Peers = m.Peers
	}
	if m.Kind != display.MemberVoter {
		out.Kind = m.Kind
	}
	for _, e := range m.Log {
		label := e.Label
		if len(label) > maxLabelLength {
			label = e.ShortLabel
		}
		out.Log = append(out.Log, Entry{e.Index, e.Term, label, e.Configuration})
	}
	return out
}

// maxClients is the number of clients below the logs or the members.
const maxClients = 2

// clients returns the latest request of each of the most recently active clients, oldest first.
func (r *replay) clients() (list []Client) {
	for _, op := range r.ops() {
		list = slices.DeleteFunc(list, func(c Client) bool { return c.Name == op.Name })
		response, outcome := formatResult(&op)
		list = append(list, Client{
			Name: op.Name, Request: op.Request.String(), Response: response, Outcome: outcome,
		})
	}
	return lists.Last(list, maxClients)
}

// formatResult returns in a few words what the client of op has received, such as "x = 1" or "no response".
func formatResult(op *record.Op) (string, display.OpOutcome) {
	switch read, isRead := op.Response.(kv.RangeResponse); {
	case !op.Ended:
		return "waiting", display.OpPending
	case op.Outcome == linearize.Refused:
		return "refused", display.OpRefused
	case op.Outcome == linearize.Unknown:
		return "no response", display.OpUnknown
	case isRead && len(read.KVs) == 0:
		return "no such key", display.OpSucceeded
	case isRead:
		return read.KVs[0].Key + " = " + read.KVs[0].Value, display.OpSucceeded
	}
	return fmt.Sprint(op.Response), display.OpSucceeded
}

// copies says how many disks really have the entry in focus. That is the first entry that any step has counted at
// this index, so that the count follows it when others replace it.
func (r *replay) copies() string {
	members := r.members()
	count := 0
	if leader := r.world.Leader(); r.focusTerm == 0 && leader != 0 {
		e, _ := r.world.Inspector().Entry(leader, r.spec.focus)
		r.focusTerm = e.Term
	}

	for _, m := range members {
		e, ok := r.world.Inspector().Entry(raft.ID(m.ID), r.spec.focus)
		// Missing counts the entries that the member believes to be synced, but that its faulty disk lacks.
		if ok && e.Term == r.focusTerm && uint64(r.spec.focus) <= m.Durable-m.Missing {
			count++
		}
	}

	if len(members) == 1 {
		return []string{"not on disk", "on disk"}[count]
	}
	return fmt.Sprintf("on %d of %d disks", count, len(members))
}

// lastReadable returns the index of the last intact entry on a member's disk, whether or not recovery accepts it.
func (r *replay) lastReadable(id raft.ID) raft.Index {
	var segments []wal.Segment
	for _, file := range r.world.Inspector().Files(id) {
		if raftsim.IsLogFile(file.Name) {
			segments = append(segments, wal.Scan(len(segments), r.world.Inspector().FileTail(id, file.Name, file.Size)))
		}
	}
	readable, _ := wal.ReadDamaged(segments) // it fails only for the format of another release
	return readable.Last.Index
}

// addMemberMark adds a note beside a member. If its text is one of the usual remarks on an entry, it must be true.
func addMemberMark(step *Step, member *Member, m mark) error {
	present := slices.ContainsFunc(member.Log, func(e Entry) bool { return e.Index == m.number })
	synced := m.number <= member.Durable-member.Missing
	holds, known := map[string]bool{
		"memory only": present && !synced,
		"on disk":     present && synced,
		"lost":        !present,
		"deleted":     !present,
		"missing":     !present,
		"committed":   present && m.number <= member.Commit,
	}[m.text]

	if known && !holds {
		return fmt.Errorf("entry %d of %s is not %q", m.number, member.Name, m.text)
	}
	if strings.TrimSpace(m.text) == "" {
		return fmt.Errorf("the mark of %s needs a text", member.Name)
	}
	step.Marks = append(step.Marks, Mark{member.ID, unbroken(m.text), m.number, m.bad})
	return nil
}
