package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// semaphoreState holds the number of free permits of a semaphore, and the number that each client holds.
type semaphoreState struct {
	free int64
	// held lists the possible distributions of the other permits, in a canonical order. There is only one until
	// anyOwner releases a permit.
	held []stateMap
}

// String returns text such as `1 free`.
func (s semaphoreState) String() string { return fmt.Sprintf("%d free", s.free) }

// step acquires free permits, or releases permits that the client holds.
func (s semaphoreState) step(in lockInput, _ *int64) (semaphoreState, bool) {
	n := in.permits
	if !in.acquire {
		n = -n
	}
	if n > s.free {
		return s, false
	}

	next := semaphoreState{free: s.free - n}
	for _, held := range s.held {
		switch {
		case in.acquire, in.owner != anyOwner && held.number(in.owner) >= in.permits:
			next.held = append(next.held, held.add(in.owner, n))
		case in.owner == anyOwner: // the releaser may be any of the holders
			for holder := range held.all() {
				if holder.value.(int64) >= in.permits {
					next.held = append(next.held, held.add(holder.key, n))
				}
			}
		case held.number(anyOwner) >= in.permits: // the unknown holder may be the releaser
			next.held = append(next.held, held.add(anyOwner, n))
		}
	}

	if len(next.held) > 1 {
		slices.SortFunc(next.held, func(a, b stateMap) int { return cmp.Compare(a.hash, b.hash) })
		next.held = slices.CompactFunc(next.held, stateMap.equal)
	}
	return next, len(next.held) > 0
}

// semaphoreModel is a counting semaphore.
var semaphoreModel = linearize.Model[semaphoreState, lockInput, int64]{
	Step: semaphoreState.step,
	Equal: func(a, b semaphoreState) bool {
		return a.free == b.free && slices.EqualFunc(a.held, b.held, stateMap.equal)
	},
	Hash:      func(s semaphoreState) uint64 { return s.held[0].hash },
	Size:      func(s semaphoreState) int { return s.held[0].copiedBytes() },
	Partition: lockInput.partition,
	Describe:  lockInput.describe,
}

// semaphoreAdapter returns the model and the entry parser for semaphores. An operation's value is its number of
// permits, unless the results in entries have a "client" field: then each operation is for one permit.
func semaphoreAdapter(entries []history.Entry, _ Initial) *adapter[semaphoreState, lockInput, int64] {
	a := &adapter[semaphoreState, lockInput, int64]{model: semaphoreModel, initialState: initialPermits}
	owners := newOwnerResolver(entries, &a.assumptions)
	owners.valueIsOwner = false

	a.parse = func(e *history.Entry) (in lockInput, out int64, err error) {
		in = lockInput{acquire: isAcquire(e), key: e.Key, permits: 1}
		in.owner, _ = owners.owner(e) // it fails only if valueIsOwner is set

		if len(owners.names) > 0 {
			noteUnusedValue(e, &a.assumptions)
		} else if e.Value != nil {
			n, ok := toScalar(e.Value).(int64)
			if !ok || n <= 0 {
				return in, out, fmt.Errorf("the value of %s must be a number of permits, found %s",
					e.F, history.Text(e.Value))
			}
			in.permits = n
		}
		return in, out, expectLockResult(e, &a.assumptions, "client")
	}
	return a
}

// initialPermits returns a semaphore whose permits are all free.
func initialPermits(s initialValue) (semaphoreState, error) {
	if s.observed {
		return semaphoreState{}, errNotObservable
	}
	n, ok := toScalar(s.value).(int64)
	if !ok || n < 0 {
		return semaphoreState{}, errors.New("give the number of permits, such as --initial 2")
	}
	return semaphoreState{free: n, held: []stateMap{{}}}, nil
}
