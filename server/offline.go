package server

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Report summarizes the contents of a data directory.
type Report struct {
	// Entries is the number of Raft log entries after the newest snapshot.
	Entries int
	// Bytes is the total size of the WAL files.
	Bytes int64
	// Last is the index and term of the last Raft log entry.
	Last     raft.Position
	Revision kv.Revision
	Keys     int64
	// AuthEnabled reports whether clients need to authenticate.
	AuthEnabled bool
	// Torn is the size in bytes of an incomplete write that a crash left at the end of the log. It contains no
	// acknowledged data and will be removed on the next start.
	Torn int64
}

// Verify checks the integrity of a data directory without modifying it. If data is corrupt or missing, it returns a
// *DamagedError. It can also return ErrUnknownVersion or a file system error.
func Verify(path string) (Report, error) {
	report, err := standalone.Verify(path)
	return Report(report), err
}

// SafeRestart is the bump with which [Restore] moves the store past every revision that its clients might have seen
// since the backup, as a repair does. It also invalidates their tokens.
const SafeRestart = core.SafeRestart

// Restore creates a data directory at path containing state and its history setting, with new cluster and member IDs.
// With a bump of 0, the store is an exact copy, which will reuse the revisions of any writes that followed the backup.
// Otherwise, Restore raises the revision by bump, or as [SafeRestart] describes, and discards the history.
//
// Restore is atomic, so you can call it again after any failure. If it is interrupted while writing, [Open] will either
// find all of state or refuse to start.
//
// Restore returns ErrNotEmpty unless the directory is missing, empty, or was created by an identical call and hasn't
// been used since. It can also return ErrRevisionTooHigh or ErrLocked. When run as root, it refuses a directory that
// belongs to another user.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	return standalone.Restore(path, state, bump)
}

// RepairPlan describes how a damaged data directory will be repaired. The directory stays locked until Close.
type RepairPlan struct {
	// Damage describes what is wrong with the directory.
	Damage *DamagedError
	// Revision, Keys, and AuthEnabled describe the outcome of a rollback, which is the state just before the first
	// missing log entry.
	Revision    kv.Revision
	Keys        int64
	AuthEnabled bool
	// NewRevision is the revision of the repaired store. If any write might have been lost, it is higher than any
	// revision a client could have seen, and the store is compacted at that revision. Otherwise, it equals Revision.
	NewRevision kv.Revision
	// First and Last delimit the log entries that a rollback is known to lose. Both are 0 if there are none.
	First, Last raft.Index
	// CorrectsByte is set if the repair will correct a single damaged byte in the snapshot. SavesNothing is set if the
	// store would be empty after a rollback because neither the start of the log nor a usable snapshot is left.
	CorrectsByte, SavesNothing bool
	// KeptIn is the subdirectory that the damaged files will be moved to, and Links lists any that are symbolic links.
	// Because the links are moved too, the repaired store won't use their targets.
	KeptIn string
	Links  []string
	// LosesAuth is set if authentication might have been on, but is off after a rollback. Apply then returns
	// ErrLosesAuth unless you set DropAuth.
	LosesAuth, DropAuth bool

	// Salvage describes the other outcome, which Apply chooses if you set UseSalvage. It is nil if the two are the
	// same.
	Salvage    *Salvage
	UseSalvage bool
	// SkippedKeys and SkippedAuth list the intact writes that even a salvage has to skip, because they depend on lost
	// data. Such a key is missing, or has an older value.
	SkippedKeys []kv.Span
	SkippedAuth []kv.AuthRequest

	inner *core.RepairPlan
}

// Salvage describes a repair that also keeps what is intact beyond the damage: the rest of a snapshot, and later
// writes, deletions, and changes to users. Every value was committed at some time, but together they can form a state
// that never existed. The keys from beyond the damage get new revisions and versions.
type Salvage struct {
	// Keys, AuthEnabled, and LosesAuth are as in RepairPlan.
	Keys                   int64
	AuthEnabled, LosesAuth bool
}

// PlanRepair determines what can be saved from a data directory. It doesn't modify the directory, except to complete
// an interrupted repair or restore, as Open would.
//
// It returns nil if the directory isn't damaged. If Verify reports an error that a repair can't fix, PlanRepair returns
// that error. When run as root, it refuses a store that belongs to another user.
func PlanRepair(path string) (*RepairPlan, error) {
	r, err := standalone.PlanRepair(path)
	if r == nil {
		return nil, err
	}
	return &RepairPlan{
		r.Damage, r.Revision, r.Keys, r.AuthEnabled, r.NewRevision, r.First, r.Last, r.CorrectsByte, r.SavesNothing,
		r.KeptIn, r.Links, r.LosesAuth, false, (*Salvage)(r.Salvage), false, r.SkippedKeys, r.SkippedAuth, r,
	}, nil
}

// Apply replaces the damaged store with the chosen outcome, moving the damaged files to KeptIn unchanged. Because it is
// atomic, you can plan and apply the repair again after any failure.
func (r *RepairPlan) Apply() error {
	r.inner.DropAuth, r.inner.UseSalvage = r.DropAuth, r.UseSalvage
	return r.inner.Apply()
}

// Close unlocks the directory.
func (r *RepairPlan) Close() error { return r.inner.Close() }
