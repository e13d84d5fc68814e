package wal

import (
	"errors"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/internal/say"
)

// NoBaseError means that the WAL still has records, but not the checkpoint (raft.Base) that they build on. The
// member's log is lost, so it must not restart under the same ID.
type NoBaseError struct {
	// Records counts the surviving WAL records. First and Location are the number and position of the first survivor.
	Records int
	First   uint64
	Location
}

func (e *NoBaseError) Error() string {
	return say.Sprintf("wal: %d records are left, the first is record %d at byte %d of segment %d, "+
		"but no Base that they build on: the disk has lost this member's votes and log; "+
		"remove the member from the cluster and add it under a new id with an empty disk",
		e.Records, e.First, e.Offset, e.Segment)
}

// VersionError is returned when a WAL record has an unsupported format version.
type VersionError struct {
	Location
	Version uint16
}

func (e *VersionError) Error() string {
	return say.Sprintf("the log has format version %d instead of %d, so %v", e.Version, Version, e.Unwrap())
}

// Unwrap returns the error that all unknown formats share, which package server exports as ErrUnknownVersion.
func (e *VersionError) Unwrap() error { return blocks.ErrUnknownVersion }

// ContradictionError means that a record is undamaged but contradicts earlier ones. Only a bug or a mixture of two
// logs can cause that, not a crash or a damaged disk.
type ContradictionError struct {
	Number uint64
	Location
	// Reason says what the contradiction is.
	Reason error
}

func (e *ContradictionError) Error() string {
	return say.Sprintf("wal: record %d at byte %d of segment %d is intact, but %v: "+
		"keep a copy of the directory for a bug report, and replace the member under a new id",
		e.Number, e.Offset, e.Segment, e.Reason)
}

func (e *ContradictionError) Unwrap() error { return e.Reason }

// errRules is returned when recovery is given incomplete Rules.
var errRules = errors.New("wal: rules are missing; see StandardRules")

// The reasons for a ContradictionError.
var (
	errHeader         = errors.New("it is too short for its header")
	errPayload        = errors.New("its payload does not decode")
	errIncarnation    = errors.New("its incarnation is not higher than the previous one")
	errTerm           = errors.New("its term is lower than the previous one")
	errSyncedTooEarly = errors.New("it says that it was synced before it was written")
	errState          = errors.New("its incarnation, term, vote, last or lost position contradicts earlier records")
)
