package model

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// lockState is the state of a reentrant lock: its owner and the owner's hold count, which is 0 if the lock is free.
type lockState struct {
	owner string
	count int
	// maxToken is the highest fencing token so far, and ownerToken the token of the current owner, or 0 if it is
	// unknown.
	maxToken, ownerToken int64
}

// String returns text such as `held by 3` or `free after fence 7`.
func (s lockState) String() string {
	text := "free"
	if s.count > 0 {
		text = "held by " + s.owner
	}
	if s.count > 1 {
		text += fmt.Sprintf(" %d times", s.count)
	}
	if s.maxToken > 0 {
		text += fmt.Sprint(" after fence ", s.maxToken)
	}
	return text
}

// lockInput is an operation that acquires or releases a named mutex, lock or semaphore.
type lockInput struct {
	acquire    bool
	key, owner string // a mutex has no owner
	permits    int64  // only for a semaphore
}

func (in lockInput) partition() string { return in.key }

// describe formats the operation, such as "acquire x by a: ok". fence is nil if there was no response, and 0 if the
// response has no fencing token.
func (in lockInput) describe(fence *int64) string {
	desc := withKey("release", in.key)
	if in.acquire {
		desc = withKey("acquire", in.key)
	}
	if in.permits > 1 {
		desc += fmt.Sprintf(" %d", in.permits)
	}
	if in.owner != "" {
		desc += " by " + in.owner
	}

	if fence != nil && *fence > 0 {
		return fmt.Sprintf("%s: fence %d", desc, *fence)
	}
	return withOutcome(desc, fence != nil)
}

// lock holds the rules of an initially free lock. Its owner may acquire it up to maxDepth times, and must release it as
// often, so 1 means that it is not reentrant. Others can't acquire or release it in the meantime. Responses may contain
// a fencing token, which must increase with each owner.
type lock struct{ maxDepth int }

// step acquires or releases the lock.
func (l lock) step(s lockState, in lockInput, out *int64) (lockState, bool) {
	heldByOther := s.count > 0 && s.owner != in.owner && s.owner != anyOwner && in.owner != anyOwner
	if s.count == 0 || s.owner == anyOwner {
		s.owner = in.owner // the first operation that names an owner reveals who has the lock
	}

	if !in.acquire {
		if s.count == 0 || heldByOther {
			return s, false
		}
		if s.count--; s.count == 0 {
			s.owner = ""
			s.ownerToken = 0
		}
		return s, true
	}

	if heldByOther || s.count == l.maxDepth {
		return s, false
	}
	s.count++

	// *out is the fencing token, or 0 if the response has none.
	if out == nil || *out == 0 || *out == s.ownerToken {
		return s, true
	}
	// An owner has one token, which exceeds those of all earlier owners.
	fits := s.ownerToken == 0 && *out > s.maxToken
	s.maxToken, s.ownerToken = *out, *out
	return s, fits
}

func (s lockState) hash() uint64 {
	return hashUint(hashString(s.owner) ^ uint64(s.count) ^ uint64(s.maxToken)<<32)
}

// adapter returns a model of locks that only their owner may release, and a parser for its operations in history files.
func (l lock) adapter(entries []history.Entry, _ Initial) *adapter[lockState, lockInput, int64] {
	a := &adapter[lockState, lockInput, int64]{
		model: linearize.Model[lockState, lockInput, int64]{
			Step: l.step, Hash: lockState.hash, Partition: lockInput.partition, Describe: lockInput.describe,
		},
		initialState: initiallyFree[lockState],
	}
	owners := newOwnerResolver(entries, &a.assumptions)

	a.parse = func(e *history.Entry) (in lockInput, fence int64, err error) {
		in = lockInput{acquire: isAcquire(e), key: e.Key}
		if in.owner, err = owners.owner(e); err != nil {
			return in, 0, err
		}
		if !owners.valueIsOwner {
			noteUnusedValue(e, &a.assumptions)
		}

		// Only an acquisition with a result such as {:client "a" :fence 7} has a fencing token.
		result, _ := e.Result.(map[string]any)
		if _, named := clientOf(e); !named || !in.acquire || result["fence"] == nil {
			return in, 0, expectLockResult(e, &a.assumptions, "client")
		}
		fence, isNumber := toScalar(result["fence"]).(int64)
		switch {
		case !isNumber:
			return in, 0, fmt.Errorf("a fence must be a whole number, found %s", history.Text(result["fence"]))
		case fence == 0:
			a.assumptions.Add("ignored-field", e.ReturnLine, "a fence of 0 means that the client got no token")
		}
		return in, fence, expectLockResult(e, &a.assumptions, "client", "fence")
	}
	return a
}
