package check

import (
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raftsim"
)

// maxCrossCheckOps is the most operations that CrossCheck passes to porcupine, whose memory use grows quadratically
// with the length of the history.
const maxCrossCheckOps = 10_000

// CrossCheck runs the porcupine linearizability checker on w's key-value operations up to logicalTime, and compares
// its result with store, which is Verdict.Store.
func CrossCheck(w *raftsim.World, logicalTime int64, store linearize.Verdict) crosscheck.Report {
	if store.Algorithm == linearize.Porcupine { // it has already decided, because our own checker could not
		return crosscheck.Report{Porcupine: store}
	}
	if w.Record().NumOps() > maxCrossCheckOps && w.Record().Op(maxCrossCheckOps).Call <= logicalTime {
		reason := fmt.Sprintf("porcupine ran out of budget: the history has more than %d operations", maxCrossCheckOps)
		return crosscheck.Report{Main: store.Result, Porcupine: linearize.Verdict{Reason: reason}}
	}
	return crosscheck.Run(StoreHistory(w.Record().HistoryUntil(logicalTime)), store.Result)
}

// CrossCheckAll is like [CrossCheck] for the whole run, whose verdict is v, and also covers the requests to
// Config.Machine. If the run has both kinds of requests, it returns the less reassuring report.
func CrossCheckAll(w *raftsim.World, v *Verdict) crosscheck.Report {
	store := CrossCheck(w, math.MaxInt64, v.Store)
	if v.Commands.Operations == 0 {
		return store
	}

	var commands crosscheck.Report
	if HasCommandLog(v) {
		commands = CommandCrossChecker(w).Compare(v.Commands.Result)
	}
	if store.Agreement() == crosscheck.Agreed || commands.Agreement() == crosscheck.Disagreed {
		commands.Porcupine.Operations += store.Porcupine.Operations
		return commands
	}
	return store
}

// HasCommandLog reports whether the run with verdict v has requests to Config.Machine that porcupine can check. Both
// checkers take the order of commands from the log, which a violation or a panic leaves in doubt.
func HasCommandLog(v *Verdict) bool {
	return v.Commands.Operations > 0 && v.Commands.Result != linearize.Undecided && v.Violation == nil &&
		len(v.History) <= maxCrossCheckOps
}

// CommandCrossChecker returns a porcupine checker for the requests to w's Config.Machine.
//
// Its model is the user's state machine, restricted to the order of the log, because a search through all orders would
// rarely finish for a machine such as a queue, whose responses reveal the order of concurrent commands only much later.
// The restriction can only reject an order, so a mistake in it can't make a history pass.
func CommandCrossChecker(w *raftsim.World) *crosscheck.Checker {
	c := commandChecker{history: w.History()}
	c.collect(w, moment{math.MaxInt64, math.MaxInt64})
	log := logReplay{states: []machine.StateMachine{w.Config().Machine.Clone()}}

	// An input is an index in the history, and a state is the number of commands that have been applied.
	events := make([]linearize.Event[int, string], len(c.history))
	inLog := slices.Sorted(slices.Values(c.commands))
	for i, op := range c.history {
		_, isCommand := op.Request.(kv.CommandRequest)
		_, isInLog := slices.BinarySearch(inLog, i)
		if !isCommand || (op.Outcome == linearize.Unknown && !isInLog) {
			op.Outcome = linearize.Refused // porcupine skips it
		}
		events[i] = linearize.Event[int, string]{
			Client: op.Client, Call: op.Call, Return: op.Return, Input: i, Outcome: op.Outcome,
			Output: commandResult(op.Response),
		}
	}

	return crosscheck.ForModel(linearize.Model[int, int, string]{
		Step: func(applied, i int, result *string) (int, bool) {
			if c.history[i].Request.(kv.CommandRequest).Query {
				return applied, log.states[applied].Query(c.command(i)) == *result
			}
			if applied == len(c.commands) || c.commands[applied] != i {
				return applied, false
			}
			want := log.apply(applied, c.command(i))
			return applied + 1, result == nil || *result == want
		},
		Hash:     func(applied int) uint64 { return uint64(applied) },
		Size:     func(int) int { return log.stateBytes },
		Describe: func(i int, _ *string) string { return c.history[i].Describe() },
	}, events)
}

// logReplay applies the commands of a log on demand, and keeps every state because a search can backtrack.
type logReplay struct {
	// states[k] is the state before command k, and results[k] is that command's result.
	states  []machine.StateMachine
	results []string
	// stateBytes is the size of a recent state.
	stateBytes int
}

// apply returns the result of command k. The earlier commands must have been applied.
func (r *logReplay) apply(k int, command string) string {
	const sizeInterval = 64 // Save costs much more than Apply
	if k == len(r.results) {
		next := r.states[k].Clone()
		r.results = append(r.results, next.Apply(command))
		r.states = append(r.states, next)
		if k%sizeInterval == 0 {
			r.stateBytes = len(next.Save())
		}
	}
	return r.results[k]
}
