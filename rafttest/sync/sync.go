// Package sync replaces the standard package sync in the code under test, when
// [github.com/castaway-kv/castaway/rafttest.Run] rebuilds a test. Don't import it yourself: it is public only because
// other modules can't import an internal package.
package sync

import (
	"sync"

	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

func init() { locks.Substituted = true }

// The mutexes work in virtual time. The other types are the standard ones.
//
//nolint:revive // package sync documents each of them
type (
	Mutex     = locks.Mutex
	RWMutex   = locks.RWMutex
	Cond      = sync.Cond
	Locker    = sync.Locker
	Map       = sync.Map
	Once      = sync.Once
	Pool      = sync.Pool
	WaitGroup = sync.WaitGroup
)

// NewCond calls [sync.NewCond].
func NewCond(l Locker) *Cond { return sync.NewCond(l) }

// OnceFunc calls [sync.OnceFunc].
func OnceFunc(f func()) func() { return sync.OnceFunc(f) }

// OnceValue calls [sync.OnceValue].
func OnceValue[T any](f func() T) func() T { return sync.OnceValue(f) }

// OnceValues calls [sync.OnceValues].
func OnceValues[A, B any](f func() (A, B)) func() (A, B) { return sync.OnceValues(f) }
