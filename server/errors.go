package server

import (
	"github.com/castaway-kv/castaway/server/standalone"
)

// ErrStopped is returned when the node has stopped. A request that it was working on may have taken effect.
var ErrStopped = standalone.ErrStopped

var (
	// ErrLocked is returned when another node, in this process or in another, has opened the directory.
	ErrLocked = standalone.ErrLocked
	// ErrNoLock is returned when the host can't lock the directory. See Config.AllowUnlocked.
	ErrNoLock = standalone.ErrNoLock
	// ErrUnknownVersion is returned for a directory or an export in a format that this version of Castaway doesn't
	// know, usually because a newer version wrote it. The data is left untouched.
	ErrUnknownVersion = standalone.ErrUnknownVersion
)

// ErrInvalidCompare is returned for a kv.Compare that etcd would accept, but that can't do what its fields say.
var ErrInvalidCompare = standalone.ErrInvalidCompare

// ErrNotNew is returned by Import if the store already has keys, a history, leases or users.
var ErrNotNew = standalone.ErrNotNew

// ErrRevisionTooHigh is returned by Import and Restore for a revision that no real store reaches.
var ErrRevisionTooHigh = standalone.ErrRevisionTooHigh

// ErrNotEmpty is returned by Restore if the target directory already contains files.
var ErrNotEmpty = standalone.ErrNotEmpty

// DamagedError means that acknowledged data is missing from a data directory, or that its files do not belong
// together. The directory was not modified. The error has these fields:
//
//	Dir    string // the data directory
//	Detail string // a description of the damage and its location
type DamagedError = standalone.DamagedError

// MayHaveApplied reports whether the outcome of a request is unknown after [Node.Do] returned err. If the result is
// true, the request may have taken effect, or may still do so. If it is false, the failed request had no effect, and is
// safe to retry.
func MayHaveApplied(err error) bool { return standalone.MayHaveApplied(err) }
