package safety

import (
	"cmp"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// fakeCore is a member of a cluster of three, whose whole log is durable and from term 2.
type fakeCore struct {
	replica.Core
	// log has one byte of data per entry.
	log    string
	commit raft.Index
}

func (fakeCore) Term() raft.Term       { return 2 }
func (fakeCore) Role() raft.Role       { return raft.Leader }
func (fakeCore) First() raft.Index     { return 1 }
func (fakeCore) State() raft.State     { return raft.State{Term: 2, Incarnation: 1} }
func (f fakeCore) Durable() raft.Index { return raft.Index(len(f.log)) }
func (f fakeCore) Last() raft.Position { return raft.Position{Term: 2, Index: f.Durable()} }
func (f fakeCore) Commit() raft.Index  { return f.commit }

func (fakeCore) CommittedBy() raft.Configuration {
	return raft.Configuration{Voters: []raft.ID{1, 2, 3}}
}

func (f fakeCore) Entry(i raft.Index) (raft.Entry, bool) {
	if i > f.Durable() {
		return raft.Entry{}, false
	}
	return raft.Entry{Term: 2, Index: i, Data: f.log[i-1 : i]}, true
}

// newChecker returns a checker whose members have started with the given logs.
func newChecker(t *testing.T, logs ...string) *Checker {
	t.Helper()
	c := New(len(logs))
	for i, log := range logs {
		c.AddMember(raft.ID(i + 1))
		expect(t, c.Started(raft.ID(i+1), fakeCore{log: log}, false), "")
	}
	return &c
}

// expect fails the test unless v violates the property, or is nil for "".
func expect(t *testing.T, v *trace.Violation, property string) {
	t.Helper()
	if (v == nil) != (property == "") || (v != nil && v.Property != property) {
		t.Errorf("got the violation %v, want %q", v, property)
	}
}

func elect(c *Checker, id raft.ID, term raft.Term) *trace.Violation {
	return cmp.Or(c.RoleChanged(id, raft.Leader, term), c.Elected(id))
}

// A leader must have all entries that were committed in earlier terms. That is not required of a leader of an old term
// whose votes arrive late, because it can't commit anything.
func TestLateLeader(t *testing.T) {
	c := newChecker(t, "a", "abc", "abc")
	expect(t, c.AdvanceCommit(2, fakeCore{commit: 3}, 0), "")
	expect(t, elect(c, 1, 1), "")
	expect(t, elect(c, 1, 2), "")
	expect(t, elect(c, 1, 3), "LeaderCompleteness")
}

func TestViolations(t *testing.T) {
	c := newChecker(t, "abc", "ab", "a")
	expect(t, elect(c, 1, 2), "")
	expect(t, c.AdvanceCommit(1, fakeCore{commit: 2}, 0), "")
	expect(t, c.Applied(1, &replica.AppliedEntry{Position: raft.Position{Index: 1}}), "")

	clone := func() *Checker { d := c.Clone(); return &d }

	expect(t, elect(clone(), 2, 2), "ElectionSafety")
	expect(t, clone().RoleChanged(1, raft.Follower, 1), "MonotonicTerm")
	expect(t, clone().LogChanged(3, fakeCore{log: "ax"}, 2), "LogMatching")
	expect(t, clone().LogChanged(1, fakeCore{log: "abc"}, 3), "LeaderAppendOnly")
	expect(t, clone().AdvanceCommit(1, fakeCore{commit: 3}, 0), "CommittedIsDurable")
	expect(t, clone().AdvanceCommit(3, fakeCore{commit: 3}, 0), "CommittedLogAppendOnly")
	expect(t, clone().SnapshotInstalled(3, 3), "StateMachineSafety")
	expect(t, c.Applied(2, &replica.AppliedEntry{Position: raft.Position{Index: 1}, Revision: 7}), "StateMachineSafety")
}

// An undetected loss is tolerable only if the other members that have the entries are a quorum.
func TestToleratesLoss(t *testing.T) {
	recovered := fakeCore{log: "a"}
	for _, third := range []string{"a", "ab"} {
		c := newChecker(t, "ab", "ab", third)
		if !c.HasLostState(1, recovered) || c.HasLostState(1, fakeCore{log: "ab"}) {
			t.Error("HasLostState does not compare with the acknowledged log")
		}
		if got := c.ToleratesLoss(1, recovered, nil); got != (third == "ab") {
			t.Errorf("S3 has %q: ToleratesLoss = %v", third, got)
		}
	}
}

func TestCommitCodec(t *testing.T) {
	commits := []Commit{{Member: 1, Term: 3, Time: 1 << 40, EntryTerm: 2}, {Member: 5}}
	if got := (commitCodec{}).Unpack(commitCodec{}.Pack(commits)); !slices.Equal(got, commits) {
		t.Errorf("got %v, want %v", got, commits)
	}
}
