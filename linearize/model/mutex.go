package model

import (
	"errors"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// mutexInput is an acquisition or a release of the mutex named key.
type mutexInput struct {
	acquire bool
	key     string
}

// mutexState is true while a mutex is held.
type mutexState bool

// String returns "held" or "free".
func (h mutexState) String() string {
	if h {
		return "held"
	}
	return "free"
}

// mutexModel is a lock that is free at first. It can be acquired only when it is free, and
// released only when it is held. With keys, each key has its own lock.
var mutexModel = linearize.Model[mutexState, mutexInput, struct{}]{
	Step: func(h mutexState, in mutexInput, _ *struct{}) (mutexState, bool) {
		return mutexState(in.acquire), bool(h) != in.acquire
	},
	Partition: func(in mutexInput) string { return in.key },
	Hash: func(h mutexState) uint64 {
		if h {
			return hashUint(1)
		}
		return 0
	},
	Describe: func(in mutexInput, out *struct{}) string {
		return withOutcome(formatLockOp(in.acquire, in.key), out != nil)
	},
}

// mutexAdapter returns a model of locks that any client may release, and a parser for its operations in history files.
func mutexAdapter([]history.Entry, Initial) *adapter[mutexState, mutexInput, struct{}] {
	return &adapter[mutexState, mutexInput, struct{}]{
		model:        mutexModel,
		initialState: initiallyFree[mutexState],
		parse: func(e *history.Entry) (mutexInput, struct{}, error) {
			in := mutexInput{acquire: isAcquire(e), key: e.Key}
			if _, named := clientOf(e); named {
				return in, struct{}{}, nil
			}
			return in, struct{}{}, expectAck(e)
		},
	}
}

// formatLockOp returns "acquire" or "release", followed by the lock's key if it has one.
func formatLockOp(acquire bool, key string) string {
	if acquire {
		return withKey("acquire", key)
	}
	return withKey("release", key)
}

// isAcquire reports whether e takes a lock, that is, whether its function is "acquire" or "lock".
func isAcquire(e *history.Entry) bool { return e.F == "acquire" || e.F == "lock" }

// initiallyFree returns the zero S, an unlocked lock. It returns an error if the user gave an initial value s.
func initiallyFree[S any](s initialValue) (S, error) { //nolint:unparam // S is the state that an adapter expects
	var unlocked S
	if s.given {
		return unlocked, errors.New("the lock is always free at first: leave it out")
	}
	return unlocked, nil
}
