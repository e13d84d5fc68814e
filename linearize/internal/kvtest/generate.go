package kvtest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/naive"
	"github.com/castaway-kv/castaway/linearize"
)

// Chooser returns a random number in [0, n).
type Chooser = func(n int) int

// Seeded returns a deterministic Chooser.
func Seeded(seed uint64) Chooser { return rand.New(rand.NewPCG(seed, 0)).IntN }

// RapidChooser returns a Chooser that draws from t, so that the property-testing library rapid can shrink its
// choices.
func RapidChooser(t *rapid.T) Chooser {
	return func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "choice") }
}

// TB is the part of testing.TB that rapid.T also implements.
type TB interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Fault is a kind of bug that Generate can inject into one operation.
type Fault int

// These are the bugs that can be injected into a generated history. NumFaults is not a bug, but a bound for loops.
const (
	NoFault Fault = iota
	StaleRead
	LostWrite
	DoubledWrite
	PhantomValue
	WrongRevision
	RevisionReused
	Reordered
	NumFaults
)

func (f Fault) String() string {
	return []string{
		"none", "stale read", "lost write", "doubled write", "phantom value",
		"wrong revision", "revision reused", "reordered",
	}[f]
}

// Params configures the random history that Generate returns.
type Params struct {
	Operations, Clients, Keys int
	// UnknownPercent is the share of operations with an unknown outcome, in percent.
	UnknownPercent int
	Fault          Fault
	// PastReads allows reads at an explicit revision.
	PastReads bool
}

// Generate runs random requests sequentially on a naive.Store, and gives each an interval around its execution time.
// Without a fault, the history is therefore linearizable by construction.
func Generate(choose Chooser, r Params) linearize.History {
	store := naive.New()
	// older is an earlier state of store, from which a stale read is served.
	older := naive.New()
	free := make([]int64, r.Clients) // when each client may call again
	var h linearize.History

	// at is the index of the operation that gets the fault, or −1 if none does.
	at := -1
	if r.Fault != NoFault {
		at = choose(r.Operations)
	}

	// moment is the time at which the current request executes.
	moment := int64(0)
	var late []kv.Request // timed-out requests that will take effect later
	for i := range r.Operations {
		if len(late) > 0 && choose(3) == 0 {
			_, _ = store.Apply(late[0])
			late = late[1:]
		}

		op := linearize.Operation{Client: freeClient(choose, free, moment), Request: RandomRequest(choose, r, store)}
		moment = max(moment+10, free[op.Client])
		op.Call = max(free[op.Client], moment-int64(choose(40)))
		op.Return = moment + int64(choose(40))
		free[op.Client] = op.Return

		if choose(100) < r.UnknownPercent {
			op.Outcome = linearize.Unknown
			op.Err = ErrTimeout
			// The request takes effect now, later or never.
			switch choose(3) {
			case 0:
				_, _ = store.Apply(op.Request)
			case 1:
				late = append(late, op.Request)
			}
			h = append(h, op)
			continue
		}

		before := store.Clone()
		op.Outcome = linearize.Completed
		op.Response, _ = store.Apply(op.Request)
		if i == at {
			store = injectFault(r.Fault, &op, older, before, store)
			free[op.Client] = op.Return
		}
		if op.Response == nil {
			// Of these requests, the store refuses only reads of future revisions.
			op.Outcome = linearize.Refused
			op.Err = kv.ErrFutureRevision
		}

		if choose(3) == 0 {
			older = before
		}
		h = append(h, op)
	}
	return h
}

// injectFault corrupts op with bug f, and returns the store to continue with. preOp and postOp are the store's states
// before and after op. Stale reads are served from staleStore.
func injectFault(f Fault, op *linearize.Operation, staleStore, preOp, postOp *naive.Store) *naive.Store {
	switch f {
	case StaleRead:
		op.Response, _ = staleStore.Clone().Apply(op.Request)
	case LostWrite:
		return preOp
	case DoubledWrite:
		_, _ = postOp.Apply(op.Request)
	case PhantomValue:
		if get, ok := op.Response.(kv.RangeResponse); ok && len(get.KVs) > 0 {
			get.KVs[0].Value += "?"
		}
	case WrongRevision:
		if put, ok := op.Response.(kv.PutResponse); ok {
			op.Response = PutOK(put.Revision + 1)
		}
		if get, ok := op.Response.(kv.RangeResponse); ok {
			get.Revision++
			op.Response = get
		}
	case RevisionReused:
		if put, ok := op.Response.(kv.PutResponse); ok && put.Revision > 2 {
			op.Response = PutOK(put.Revision - 1)
		}
	case Reordered: // move the call to after the operation took effect
		op.Call += 100
		op.Return = op.Call + 5
	default:
		panic("no such fault")
	}
	return postOp
}

// freeClient returns a random client, if possible one that is idle at time now. Client c is idle from idleAt[c] on.
func freeClient(choose Chooser, idleAt []int64, now int64) int {
	c := choose(len(idleAt))
	for range idleAt {
		if idleAt[c] <= now {
			return c
		}
		c = (c + 1) % len(idleAt)
	}
	return c
}

// RandomRequest returns a random put, delete, range or transaction on one of r.Keys keys. If r.PastReads is set, it
// may read at any revision that store has reached.
func RandomRequest(choose Chooser, r Params, store *naive.Store) kv.Request {
	key := string(rune('a' + choose(r.Keys)))
	value := fmt.Sprint(choose(4))
	switch choose(8) {
	case 0, 1:
		return Put(key, value)
	case 2:
		return Delete(key, "")
	case 3:
		// The range end "\x00" means that there is no upper bound.
		return kv.RangeRequest{Key: "a", End: "\x00", Limit: int64(choose(3))}
	case 4:
		if r.PastReads {
			return kv.RangeRequest{Key: key, Revision: kv.Revision(choose(int(store.Revision()) + 1))}
		}
	case 5, 6:
		return kv.TxnRequest{
			Compare: []kv.Compare{{Key: key, Target: kv.TargetValue, Value: value}},
			Success: []kv.Request{Put(key, fmt.Sprint(choose(4)))},
			Failure: []kv.Request{Get(key)},
		}
	}
	return Get(key)
}

// CorruptRead changes a value in the first non-empty read of h that match accepts, and reports whether it found one.
func CorruptRead(h linearize.History, match func(*linearize.Operation) bool) bool {
	i := slices.IndexFunc(h, func(op linearize.Operation) bool {
		get, ok := op.Response.(kv.RangeResponse)
		return ok && match(&op) && len(get.KVs) > 0
	})
	if i < 0 {
		return false
	}

	get := h[i].Response.(kv.RangeResponse)
	get.KVs = slices.Clone(get.KVs)
	get.KVs[0].Value += "?"
	h[i].Response = get
	return true
}
