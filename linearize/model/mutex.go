package model

import (
	"errors"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

type mutexInput struct {
	acquire bool
	key     string
}

// held is true while a mutex is held.
type held bool

// String returns "held" or "free".
func (h held) String() string {
	if h {
		return "held"
	}
	return "free"
}

// mutex is a lock that is free at first. It can be acquired only when it is free, and
// released only when it is held. With keys, each key has its own lock.
var mutex = linearize.Model[held, mutexInput, struct{}]{
	Step: func(h held, in mutexInput, _ *struct{}) (held, bool) {
		return held(in.acquire), bool(h) != in.acquire
	},
	Partition: func(in mutexInput) string { return in.key },
	Hash: func(h held) uint64 {
		if h {
			return scatter(1)
		}
		return 0
	},
	Describe: func(in mutexInput, out *struct{}) string {
		return answered(lockWords(in.acquire, in.key), out != nil)
	},
}

// mutexes reads histories of locks that any client may release.
func mutexes([]history.Entry, Initial) *reading[held, mutexInput, struct{}] {
	return &reading[held, mutexInput, struct{}]{model: mutex, begin: free[held], parse: func(e *history.Entry) (mutexInput, struct{}, error) {
		in := mutexInput{acquire: acquires(e), key: e.Key}
		if _, named := clientOf(e); named {
			return in, struct{}{}, nil
		}
		return in, struct{}{}, acknowledged(e)
	}}
}

func lockWords(acquire bool, key string) string {
	if acquire {
		return withKey("acquire", key)
	}
	return withKey("release", key)
}

func acquires(e *history.Entry) bool { return e.F == "acquire" || e.F == "lock" }

// free returns the initial state of a lock.
func free[S any](s start) (S, error) { //nolint:unparam // S is the state that an adapter expects
	var unlocked S
	if s.given {
		return unlocked, errors.New("the lock is always free at first: leave it out")
	}
	return unlocked, nil
}
