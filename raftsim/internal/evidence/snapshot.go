// Package evidence draws the tables that explain a violation, such as the members' logs. They are functions of a
// [Snapshot] of the cluster, and the violated property's row in package property selects them.
package evidence

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/internal/safety"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// Snapshot is a cluster at the end of a step. It shares the simulator's memory, so it is valid until the next one.
type Snapshot struct {
	Now unit.Time
	// Violation is the run's first, or nil.
	Violation *trace.Violation
	// Events are those of the step.
	Events  []trace.Event
	Members []Member

	Safety *safety.Checker
	// HasUserMachine is set if the members replicate a state machine of the user's.
	HasUserMachine bool

	Network *network.Network
	// UsualLink has the settings of a link without faults.
	UsualLink action.Link
	Heartbeat unit.Time

	// Waited is how long the check of Liveness has run, and Unmet what it has missed. CatchUpLimit is the time that it
	// allowed for catching up, if a member has exceeded that, and otherwise 0.
	Waited, CatchUpLimit unit.Time
	Unmet                []string
	// Pending has the clients' operations that lack a response.
	Pending []record.Op

	// Replay repeats the run up to its violation, and calls observe after each step. It reports whether the run was the
	// same, which the user's code can prevent. Those snapshots have only Now, Violation, Events, and Members.
	Replay func(observe func(*Snapshot)) bool
}

// Member is a current or former member.
type Member struct {
	ID raft.ID
	// Replica is nil if the member is down. Node is then recovered from its disk, and is nil too if that fails.
	Replica *replica.Replica
	Node    replica.Core
	// StartError says why the member can't start, if it can't.
	StartError error
	// Synced is the last index that a running member has synced, whatever it claims.
	Synced raft.Index
	// Cluster counts the disaster recoveries before the cluster that the member belongs to. It IsAbandoned if there has
	// been another since.
	Cluster                int
	IsAbandoned, IsRemoved bool
	IsPaused, IsStalled    bool
	HasSlowDisk            bool
	HasWrongClock          bool
	HasUnsyncedWrites      bool
}

// Tables returns the evidence for s.Violation.
func Tables(s *Snapshot) []trace.Table {
	wanted := property.Named(s.Violation.Property).Evidence
	tables := []trace.Table{s.membersTable(), s.startErrorsTable()}
	if wanted&property.Followers != 0 {
		tables = append(tables, s.followersTable())
	}
	if wanted&property.Obstacles != 0 {
		tables = append(tables, s.reachabilityTable(), s.waitingTable())
	}
	if indexes := s.indexesOfInterest(); wanted&property.Logs != 0 && len(indexes) > 0 {
		tables = append(tables, s.logsTable(indexes), s.entriesTable(indexes))
	}
	tables = append(tables, s.witnessTable(wanted))
	return slices.DeleteFunc(tables, func(t trace.Table) bool { return len(t.Rows) == 0 })
}

// member returns the member with an ID, or an empty one if it doesn't exist yet.
func (s *Snapshot) member(id raft.ID) *Member {
	if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.ID == id }); i >= 0 {
		return &s.Members[i]
	}
	return new(Member)
}

// state returns the member's Raft state, which is zero if it can't be read.
func (m *Member) state() (state raft.State) {
	if m.Node != nil {
		state = m.Node.State()
	}
	return state
}

func (m *Member) entry(i raft.Index) (raft.Entry, bool) {
	if m.Node == nil {
		return raft.Entry{}, false
	}
	return m.Node.Entry(i)
}

// emptyCell stands for a value or an entry that a member does not have.
const emptyCell = "-"

// formatSeconds formats t like the times of the trace, so that a reader can find it there.
func formatSeconds(t unit.Time) string {
	return fmt.Sprintf("%d.%06d s", int64(t/unit.Second), int64(t%unit.Second/unit.Microsecond))
}

// addRow appends a row to t, with each cell formatted by fmt.Sprint.
func addRow(t *trace.Table, cells ...any) {
	t.Rows = append(t.Rows, lists.Map(cells, func(cell any) string { return fmt.Sprint(cell) }))
}
