package server

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/standalone"
)

// Report summarizes the contents of a data directory.
type Report struct {
	// Entries counts the Raft log entries after the newest snapshot.
	Entries int
	// Bytes is the total size of the WAL files.
	Bytes int64
	// Last is the index and term of the last Raft log entry.
	Last     raft.Position
	Revision kv.Revision
	Keys     int64
	// AuthEnabled says whether clients need to authenticate.
	AuthEnabled bool
	// Torn is the size in bytes of the torn tail that a crash left. It contains no acknowledged data, and the next
	// start removes it.
	Torn int64
}

// Verify checks the integrity of a data directory without modifying it. If data is corrupt or missing, it returns a
// *DamagedError. It can also return ErrUnknownVersion or an error of the file system.
func Verify(path string) (Report, error) {
	report, err := standalone.Verify(path)
	return Report(report), err
}

// Restore creates a data directory at path that contains state, with new cluster and member IDs. If bump is not 0,
// Restore adds it to the revision, and compacts the store at the new revision.
//
// Restore is atomic, and can be repeated after any failure. If it is interrupted while writing, [Open] either finds all
// of state or refuses to start.
//
// The directory must be absent, empty, or the still unused result of an identical call. Otherwise Restore returns
// ErrNotEmpty. It can also return ErrRevisionTooHigh or ErrLocked. When run as root, Restore refuses a directory that
// belongs to another user.
func Restore(path string, state *machine.Machine, bump kv.Revision) error {
	return standalone.Restore(path, state, bump)
}

// RepairPlan describes how a damaged data directory will be repaired. The directory stays locked until Close.
type RepairPlan struct {
	// Damage says what is wrong.
	Damage *DamagedError
	// Revision, Keys and AuthEnabled describe the salvaged state, which is the one just before the first missing entry.
	Revision    kv.Revision
	Keys        int64
	AuthEnabled bool
	// NewRevision is the revision of the repaired store. If any write may have been lost, it is higher than every
	// revision that a client can have seen, and the store is compacted there. Otherwise, it equals Revision.
	NewRevision kv.Revision
	// First and Last are the range of log indexes that the repair is known to lose, or 0 if there is none.
	First, Last raft.Index
	// CorrectsByte is set if a single damaged byte of the snapshot will be corrected. SavesNothing is set if
	// neither the beginning of the log nor a usable snapshot is left, so that the store would be empty.
	CorrectsByte, SavesNothing bool
	// KeptIn is the subdirectory to which the damaged store will be moved. Links lists its parts that are symbolic
	// links. They are moved too, so the repaired store does not use their targets.
	KeptIn string
	Links  []string

	inner *standalone.RepairPlan
}

// PlanRepair determines what can be salvaged from a data directory. It changes nothing, except that it completes an
// interrupted repair or restore as Open would. It returns nil if the directory is not damaged, and any error of Verify
// that a repair can't fix. Run as root, it refuses a store of another user.
func PlanRepair(path string) (*RepairPlan, error) {
	r, err := standalone.PlanRepair(path)
	if r == nil {
		return nil, err
	}
	return &RepairPlan{
		r.Damage, r.Revision, r.Keys, r.AuthEnabled, r.NewRevision, r.First, r.Last, r.CorrectsByte, r.SavesNothing,
		r.KeptIn, r.Links, r,
	}, nil
}

// Apply restores the salvaged state in place of the damaged store, whose files it moves to KeptIn unchanged. It is
// atomic, so after any failure the repair can be planned and applied again.
func (r *RepairPlan) Apply() error { return r.inner.Apply() }

// Close unlocks the directory.
func (r *RepairPlan) Close() error { return r.inner.Close() }
