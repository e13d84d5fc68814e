package safety

import (
	"cmp"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/tracehash"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// snapshotChecksum is the checksum of the first snapshot saved at a log index, which all other members' snapshots must
// match.
type snapshotChecksum struct {
	index    raft.Index
	checksum uint64
}

// AppliedIndex returns the highest index that any member has applied.
func (c *Checker) AppliedIndex() raft.Index { return raft.Index(c.applied.Len()) }

// SetStoresMayDiffer turns the comparison of members' apply results and snapshots off (true) or on. After a fault has
// corrupted a store, a difference is not a violation of Raft.
func (c *Checker) SetStoresMayDiffer(mayDiffer bool) { c.storesMayDiffer = mayDiffer }

// StoresMayDiffer reports whether a fault has corrupted a store.
func (c *Checker) StoresMayDiffer() bool { return c.storesMayDiffer }

// Applied records that member id has applied entry a. It checks StateMachineSafety: no two members apply different
// entries at the same index, or get different results.
func (c *Checker) Applied(id raft.ID, a *replica.AppliedEntry) *trace.Violation {
	m := c.member(id)
	if m.abandoned {
		return nil
	}

	var h mix.Hash
	h.Word(c.digestAt(&m.log, a.Position.Index))
	h.Word(uint64(a.Revision))
	tracehash.Response(&h, a.Response)
	if a.Err != nil {
		h.String(a.Err.Error())
	}

	if i := int(a.Position.Index - 1); i >= c.applied.Len() {
		c.applied.Append(h.Sum())
	} else if first := c.applied.At(i); first == 0 {
		// The result was unknown, because disaster recovery started from a snapshot that covers the entry.
		c.applied.Set(i, h.Sum())
	} else if first != h.Sum() && !c.storesMayDiffer {
		return newViolationAt(property.StateMachineSafety, id, a.Position.Index,
			"%s applied a different entry at index %d than another member, or got a different result",
			raft.Name(id), a.Position.Index)
	}
	return nil
}

// SnapshotSaved records that member id has saved snapshot s. It checks StateMachineSafety: all snapshots at the same
// index have the same checksum.
func (c *Checker) SnapshotSaved(id raft.ID, s *raft.Snapshot) *trace.Violation {
	if c.member(id).abandoned {
		return nil
	}

	index := s.Last.Index
	i, found := slices.BinarySearchFunc(c.snapshots, index, func(s snapshotChecksum, i raft.Index) int {
		return cmp.Compare(s.index, i)
	})
	if !found {
		c.snapshots = slices.Insert(c.snapshots, i, snapshotChecksum{index, s.Checksum})
	} else if c.snapshots[i].checksum != s.Checksum && !c.storesMayDiffer {
		return newViolationAt(property.StateMachineSafety, id, index,
			"the state of %s after index %d differs from another member's", raft.Name(id), index)
	}
	return nil
}

// SnapshotInstalled records that a snapshot has replaced a member's log up to index. It checks StateMachineSafety:
// that index is committed.
func (c *Checker) SnapshotInstalled(id raft.ID, index raft.Index) *trace.Violation {
	m := c.member(id)
	if m.abandoned {
		return nil
	}

	m.log = hashChain{base: index}
	if index > c.CommitIndex() {
		return newViolationAt(property.StateMachineSafety, id, index,
			"%s installs a snapshot up to index %d, which is not committed", raft.Name(id), index)
	}
	return nil
}

// CorruptionReported checks that member id has a reason for the alarm CORRUPT, unless a client has raised it.
func (c *Checker) CorruptionReported(id raft.ID, byClient bool) *trace.Violation {
	if byClient || c.storesMayDiffer {
		return nil
	}
	return newViolation(property.StateMachineSafety, id,
		"%s raised the CORRUPT alarm, but no store was corrupted", raft.Name(id))
}

// IsSettled reports whether a member's state machine m is what it should be, given that of the leader at the same
// index. They must be equal, unless a store was corrupted. Then it suffices that the alarm CORRUPT is raised, or that
// a comparison of their hashes can't show the difference.
func (c *Checker) IsSettled(m, leader *machine.Machine) bool {
	if !c.storesMayDiffer {
		return m.Hash() == leader.Hash()
	}

	hash, err := leader.Store().HashAt(m.Store().Revision())
	isUndetectable := errors.Is(err, kv.ErrCompacted) || (err == nil && hash == m.Store().Hash())
	isCorrupt := func(a kv.MemberAlarm) bool { return a.Alarm == kv.Corrupt }
	return isUndetectable || slices.ContainsFunc(leader.Alarms(), isCorrupt)
}
