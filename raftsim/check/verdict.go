package check

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Verdict is the result of a run so far: the violation of a cluster property, if any, and
// whether the clients' observations are linearizable.
type Verdict struct {
	// Result is the overall outcome. It is Violation if any check failed, even after a fault that Raft is not
	// designed to survive.
	Result linearize.Result
	// Violation is the failed cluster-wide check, such as ElectionSafety, that ended the run, or nil if none failed.
	Violation *trace.Violation
	// History contains everything that clients observed. Verdicts refer to operations by their
	// index in it.
	History linearize.History
	// Store is the linearizability verdict on the key-value requests. Its Order and Conflict hold indexes into
	// History.
	Store linearize.Verdict
	// Guarantees contains the results for the other client guarantees, such as those of serializable reads, watches
	// and durability, and for the workloads' invariants.
	Guarantees []linearize.Property
	// Commands is the linearizability verdict on the requests to the custom state machine, Config.Machine. Its
	// Operations is 0 if there were none.
	Commands linearize.Verdict
	// Excuses maps a violated property of the history to the earlier fault that can explain the violation, if any.
	Excuses map[string]*raftsim.Excuse
	// Missed lists the scheduled actions that were due but haven't happened, unless [raftsim.World.Do] has already
	// returned an error for them. They don't affect Result.
	Missed []raftsim.Skip
}

// Run checks w's history so far for linearizability and all other client guarantees, with the default limit on search
// steps. It also reports the scheduled faults that were skipped.
func Run(w *raftsim.World) Verdict { return RunWithOptions(w, linearize.Options{}) }

// RunWithOptions is like [Run], with options for the linearizability checker.
func RunWithOptions(w *raftsim.World, options linearize.Options) Verdict {
	v := RunUntil(w, w.Record().LogicalTime()+1, options)
	for _, x := range Invariants(w) {
		v.Add(w, x.Property, x.ViolatedAt)
	}
	v.Missed = slices.DeleteFunc(w.Skips(), func(s raftsim.Skip) bool { return s.IsPartial || s.WasReturned })
	return v
}

// RunUntil checks the client operations of w up to logicalTime for linearizability and etcd's other guarantees. The
// verdict includes any violation that the simulator itself found, even a later one. Lock, lease and workload
// invariants are left to [Invariants] and [Incremental].
func RunUntil(w *raftsim.World, logicalTime int64, options linearize.Options) Verdict {
	v := checkHistory(w, moment{logicalTime, math.MaxInt64}, options)
	if v.Result == linearize.Violation {
		options.Applied = nil // it may reach beyond a fault
		v.findExcuses(w, logicalTime, options)
	}
	return v
}

// moment is a point of a run. The simulated time only matters just before a disaster recovery, and is otherwise
// math.MaxInt64.
type moment struct {
	logicalTime int64
	at          unit.Time
}

// checkHistory is RunUntil without the excuses.
func checkHistory(w *raftsim.World, end moment, options linearize.Options) Verdict {
	recorded := w.Record().GuaranteeInput(end.logicalTime)
	if options.ClientName == nil {
		clients := w.Config().Clients
		options.ClientName = func(client int) string { return clients[client].Name }
	}
	recorded.ClientName = options.ClientName
	if options.Poll != nil {
		recorded.Poll = func() { options.Poll(0) }
	}
	v := Verdict{Violation: w.Violation(), History: recorded.History, Guarantees: guarantee.Check(recorded)}

	// The checker sees only the requests on keys and leases. numbers maps its indexes back to v.History.
	store, numbers := storeHistory(v.History)
	if options.Applied == nil {
		options.Applied = renumberApplied(recorded.Applied, numbers)
	}
	v.Store = kvcheck.Check(store, options)
	for _, list := range [][]int{v.Store.Order, v.Store.Conflict} {
		for i := range list {
			list[i] = numbers[list[i]]
		}
	}

	v.Commands = checkCommands(w, end)
	// If neither case applies, the result stays Undecided.
	switch {
	case v.Violation != nil, linearize.FirstViolated(v.Guarantees) != nil, v.isNotLinearizable():
		v.Result = linearize.Violation
	case v.Store.Result == linearize.Linearizable && v.Commands.Result == linearize.Linearizable:
		v.Result = linearize.Linearizable
	}
	return v
}

func (v *Verdict) isNotLinearizable() bool {
	return v.Store.Result == linearize.Violation || v.Commands.Result == linearize.Violation
}

// renumberApplied translates each entry's Op, in place, to an index into a filtered history, or to -1 if the
// operation was filtered out. originalIndexes lists the unfiltered index of each remaining operation, in ascending
// order.
func renumberApplied(applied []linearize.AppliedEntry, originalIndexes []int) []linearize.AppliedEntry {
	for i := range applied {
		if n, found := slices.BinarySearch(originalIndexes, applied[i].Op); found {
			applied[i].Op = n
		} else {
			applied[i].Op = -1
		}
	}
	return applied
}

// StoreHistory returns the requests in h that the linearizability checkers receive: those on keys and leases.
func StoreHistory(h linearize.History) linearize.History {
	store, _ := storeHistory(h)
	return store
}

// storeHistory returns fullHistory with only the requests on keys and leases. h[i] is
// fullHistory[originalIndexes[i]].
func storeHistory(fullHistory linearize.History) (h linearize.History, originalIndexes []int) {
	h = make(linearize.History, 0, len(fullHistory))
	originalIndexes = make([]int, 0, len(fullHistory))
	for i := range fullHistory {
		if isStoreRequest(fullHistory[i].Request) {
			h = append(h, fullHistory[i])
			originalIndexes = append(originalIndexes, i)
		}
	}
	return h, originalIndexes
}

// isStoreRequest reports whether r is about keys or leases. The specification does not model alarms, users and
// roles, or commands for the user's state machine.
func isStoreRequest(r kv.Request) bool {
	switch r.(type) {
	case kv.AlarmRequest, kv.AuthRequest, kv.CommandRequest:
		return false
	default:
		return true
	}
}

// CoverageOf reports how the linearizability check counts one operation.
func CoverageOf(op *record.Op) (c linearize.Coverage) {
	switch {
	case !isStoreRequest(op.Request):
		c.Unmodeled = 1
	case op.Outcome == linearize.Refused:
		c.Refused = 1
	case kv.IsSerializable(op.Request):
		c.Serializable = 1
		if op.Stale {
			c.Stale = 1
		}
	default:
		c.Operations = 1
		if op.Outcome == linearize.Unknown {
			c.Unknown = 1
		}
	}
	return c
}

// Err returns nil if the run is linearizable and violates no property, and otherwise an error with the reason. It also
// returns an error if the checker gave up without a verdict, or if a scheduled fault never happened. To learn what else
// the run left unchecked, use [Judge].
func (v Verdict) Err() error {
	if v.Result == linearize.Linearizable && len(v.Missed) == 0 {
		return nil
	}
	return errors.New("raftsim: " + v.String())
}

// Operations returns the number of checked operations.
func (v Verdict) Operations() int { return v.Store.Operations + v.Commands.Operations }

// Reason returns a sentence that says why the result is not Linearizable.
func (v Verdict) Reason() string {
	violated := linearize.FirstViolated(v.Guarantees)
	// A linearizability violation of the store takes precedence over all but a cluster violation.
	switch {
	case v.Violation != nil:
		return v.Violation.Error()
	case violated != nil && v.Store.Result != linearize.Violation:
		return violated.String()
	case v.Commands.Result != linearize.Linearizable && v.Store.Result != linearize.Violation:
		return v.Commands.Reason
	}
	return v.Store.Reason
}

// String returns the verdict in one line.
func (v Verdict) String() string {
	text := fmt.Sprintf("%v (%s)", v.Result, english.Count(v.Operations(), "operation"))
	if reason := v.Reason(); reason != "" {
		return text + ": " + reason
	}

	text = v.Store.Coverage().Qualify(text)
	for _, s := range v.Missed {
		text += "; not tested: " + s.String()
	}
	return text
}
