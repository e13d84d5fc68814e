package audit

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// StoreIsConsistent is the property that Check checks.
const StoreIsConsistent linearize.PropertyName = property.StoreIsConsistent

// maxRequests is how many of a run's first requests are replayed.
const maxRequests = 300

// batchBytes is the total size of requests after which a replay starts over with an empty store. It bounds the memory
// of the replay, which keeps several copies of the store.
const batchBytes = 4 << 20

// Check audits the finished run w. It returns the violated property, or nil.
func Check(w *raftsim.World) *linearize.Property {
	c := w.Config()
	if c.Benign { // its scenario has no seed
		c.Seed = 0
	}

	err := cmp.Or(checkMembers(w), checkSilence(w))
	if err == nil {
		err = Replay(c.Seed, requestsToReplay(w), machine.DefaultConfig(1))
	}
	if err == nil {
		return nil
	}
	return &linearize.Property{Name: StoreIsConsistent, Result: linearize.Violated, Checked: 1, Reason: err.Error()}
}

// requestsToReplay returns the first maxRequests of w, except for those that manage authentication.
func requestsToReplay(w *raftsim.World) (requests []kv.Request) {
	for i := range min(w.Record().NumOps(), maxRequests) {
		r := w.Record().Op(i).Request
		if _, isAuth := r.(kv.AuthRequest); !isAuth { // the replay has no callers
			requests = append(requests, r)
		}
	}
	return requests
}

// checkMembers checks the invariants of the members that are up.
func checkMembers(w *raftsim.World) error {
	for _, id := range w.MemberIDs() {
		if r := w.Replica(id); r != nil {
			if err := machine.CheckInvariants(r.Machine()); err != nil {
				return fmt.Errorf("%s: %w", raft.Name(id), err)
			}
		}
	}
	return nil
}

// Replay runs all checks on requests, with the rules in config, and returns the first failure. The seed selects the
// limits and the interruptions.
func Replay(seed uint64, requests []kv.Request, config machine.Config) (err error) {
	a := &auditor{seed: seed, state: mix.Hash(seed)}
	defer func() {
		if a.failure != nil { // any other panic continues
			_ = recover()
			err = a.failure
		}
	}()

	for _, r := range requests {
		a.begin(r)
		a.checkRequest(r)
	}
	for _, batch := range splitIntoBatches(requests) {
		a.replayMachine(batch, config)
		a.replayWatches(batch, config)
	}
	return nil
}

// splitIntoBatches returns at least one batch, and begins another whenever the last one has reached batchBytes.
func splitIntoBatches(requests []kv.Request) (batches [][]kv.Request) {
	start, size := 0, 0
	for i, r := range requests {
		if size >= batchBytes {
			batches = append(batches, requests[start:i])
			start, size = i, 0
		}
		size += kv.MaxEncodedSize(r)
	}
	return append(batches, requests[start:])
}

// auditor makes the random choices of a replay, and ends it at the first failure.
type auditor struct {
	seed  uint64
	state mix.Hash
	// request is the request that is being replayed, and setting describes the limits of the replay.
	request kv.Request
	setting string
	failure error
}

// begin makes r the current request, and derives the following choices from it.
func (a *auditor) begin(r kv.Request) {
	a.request = r
	a.state = mix.Hash(a.seed)
	encoding := kv.AppendRequest(nil, r)
	a.state.Bytes(lists.First(encoding, 256))
}

// restart begins a replay, whose choices don't depend on those of the others.
func (a *auditor) restart(name string) {
	a.request = nil
	a.state = mix.Hash(a.seed)
	a.state.String(name)
}

// choose returns a random number in [0, n).
func (a *auditor) choose(n int) int { return a.state.IntN(n) }

func (a *auditor) oneIn(n int) bool { return a.choose(n) == 0 }

// pick returns one of the options at random.
func (a *auditor) pick[T any](options ...T) T { return options[a.choose(len(options))] }

// limit returns a limit from 1 up, or 0 for the default.
func (a *auditor) limit(usual int) int {
	return a.pick(0, 1+a.choose(4), 1+a.choose(usual), 1+a.choose(usual))
}

// failf ends the replay, like testing.T.Fatalf.
func (a *auditor) failf(format string, args ...any) {
	const maxLength = 600
	text := fmt.Sprintf("%.*s", maxLength, fmt.Sprintf(format, args...))
	if a.request != nil {
		text = fmt.Sprintf("at the request %.100q%s: %s", a.request, a.setting, text)
	}
	a.failure = errors.New("in a replay on one machine, " + text)
	panic(a.failure)
}

// noError fails if err is not nil.
func (a *auditor) noError(what string, err error) {
	if err != nil {
		a.failf("%s: %v", what, err)
	}
}

// wantError fails unless got is or wraps want, which may be nil.
func (a *auditor) wantError(what string, got, want error) {
	if !errors.Is(got, want) {
		a.failf("the error of %s is %v, want %v", what, got, want)
	}
}

// equal fails unless got and want are deeply equal.
func (a *auditor) equal(what string, got, want any) {
	if !reflect.DeepEqual(got, want) {
		a.failf("%s is %+v, want %+v", what, got, want)
	}
}

// damage returns a copy of b, which must not be empty, with a small change. Most bytes of the encodings are small
// numbers, such as tags and lengths, so those are the replacements that get past the first check.
func (a *auditor) damage(b []byte) []byte {
	i := a.choose(len(b))
	damaged := slices.Clone(b[:i])
	rest := b[i:]

	switch a.choose(8) {
	case 0, 1: // a byte is off by one
		damaged = append(damaged, a.pick(b[i]-1, b[i]+1))
		rest = rest[1:]
	case 2, 3: // a byte is replaced
		damaged = append(damaged, byte(a.choose(7)+a.choose(2)*a.choose(9)))
		rest = rest[1:]
	case 4: // bytes are inserted
		for range 1 + a.choose(2) {
			damaged = append(damaged, byte(a.choose(7)))
		}
	case 5: // bytes are missing
		rest = rest[a.choose(min(len(rest), 12))+1:]
	case 6: // bytes are repeated
		damaged = append(damaged, rest[:a.choose(min(len(rest), 12))+1]...)
	default:
		damaged = append(damaged, 0x80|byte(a.choose(2))) // an integer gets longer
	}
	return append(damaged, rest...)
}
