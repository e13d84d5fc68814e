package server

import (
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/standalone"
)

// ErrStopped is returned when the node has stopped. A request that was in progress might have taken effect.
var ErrStopped = core.ErrStopped

var (
	// ErrLocked is returned when another node, in this process or a different one, has the directory open.
	ErrLocked = core.ErrLocked
	// ErrNoLock is returned when the host can't lock the directory. See Config.AllowUnlocked.
	ErrNoLock = files.ErrNoLock
	// ErrUnknownVersion is returned for a directory or an export in a format that this version of Castaway doesn't
	// know, usually because a newer version wrote it. The data is left untouched.
	ErrUnknownVersion = core.ErrUnknownVersion
)

// ErrInvalidCompare is returned for a kv.Compare that etcd would accept but that can't work as intended, such as one
// that sets Value while its Target compares Number.
var ErrInvalidCompare = standalone.ErrInvalidCompare

// ErrNotNew is returned by Import if the store already contains keys, history, leases, or users.
var ErrNotNew = core.ErrNotNew

// ErrRevisionTooHigh is returned by Import and Restore for a revision higher than any real store would reach.
var ErrRevisionTooHigh = core.ErrRevisionTooHigh

// ErrNotEmpty is returned by Restore if the target directory already contains files.
var ErrNotEmpty = core.ErrNotEmpty

// ErrLosesAuth is returned by RepairPlan.Apply instead of opening a protected store to everybody.
var ErrLosesAuth = core.ErrLosesAuth

// DamagedError reports that acknowledged data is missing from a data directory or that its files don't belong together.
// The directory is left unmodified. The error has these fields:
//
//	Dir    string // the data directory
//	Detail string // a description of the damage and its location
type DamagedError = core.DamagedError

// MayHaveApplied reports whether a request might have taken effect, or might still do so, even though [Node.Do]
// returned err. If it returns false, the request had no effect and is safe to retry.
func MayHaveApplied(err error) bool { return standalone.MayHaveApplied(err) }
