package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// commandChecker checks that the requests to a custom state machine are linearizable. The log gives the order of all
// commands, so the checker replays them on a fresh state machine and compares the responses. Queries are not in the
// log. Each is placed at the first position where the state machine gives the observed response, but never before an
// operation that had returned when the query was called.
type commandChecker struct {
	history linearize.History
	verdict linearize.Verdict
	machine machine.StateMachine
	// commands in the order of the log, as indexes of the history.
	commands []int
	// queries in the order of their calls. waiting are those that were called before the
	// current position and are not assigned yet.
	queries, waiting []boundedQuery
}

// boundedQuery is a completed query, with the first and last log position that real-time order allows.
type boundedQuery struct {
	op                       int
	minPosition, maxPosition int
}

// checkCommands checks the requests to the custom state machine up to a logical time.
func checkCommands(w *raftsim.World, logicalTime int64) linearize.Verdict {
	j := commandChecker{machine: w.Config().Machine}
	j.verdict.Result = linearize.Linearizable
	if j.machine != nil {
		j.history = w.Record().HistoryUntil(logicalTime)
		j.collect(w)
		j.boundQueries()
		j.replay()
	}
	return j.verdict
}

// collect sorts the state machine's requests into commands and queries.
func (j *commandChecker) collect(w *raftsim.World) {
	for i := range j.history {
		r, ok := j.history[i].Request.(kv.CommandRequest)
		op := w.Op(i)
		op.Operation = j.history[i]
		switch {
		case !ok:
			continue
		case op.Outcome == linearize.Refused:
			j.verdict.Refused++
			continue
		case r.Query && op.Outcome == linearize.Answered:
			j.queries = append(j.queries, boundedQuery{op: i})
		case !r.Query && op.Effect.Applied && !op.Effect.Lost:
			j.commands = append(j.commands, i)
		case !r.Query && op.Outcome == linearize.Answered:
			j.reportViolation([]int{i}, "%q was acknowledged, but a new cluster does not have it", j.command(i))
		}
		j.verdict.Operations++
	}
	slices.SortFunc(j.commands, func(a, b int) int { return cmp.Compare(w.Op(a).Effect.Index, w.Op(b).Effect.Index) })
}

// boundQueries computes the allowed positions of each query: after all commands that returned before
// its call, and before all commands that were called after its return. The history is ordered
// by calls.
func (j *commandChecker) boundQueries() {
	var ended, called []timedPosition
	for k, i := range j.commands {
		op := &j.history[i]
		called = append(called, timedPosition{op.Call, k})
		if op.Outcome == linearize.Answered {
			ended = append(ended, timedPosition{op.Return, k + 1})
		}
	}
	slices.SortFunc(ended, func(a, b timedPosition) int { return cmp.Compare(a.logicalTime, b.logicalTime) })
	slices.SortFunc(called, func(a, b timedPosition) int { return cmp.Compare(b.logicalTime, a.logicalTime) })
	minPosition, k := 0, 0
	for i := range j.queries {
		q := &j.queries[i]
		for ; k < len(ended) && ended[k].logicalTime < j.history[q.op].Call; k++ {
			minPosition = max(minPosition, ended[k].position)
		}
		q.minPosition = minPosition
	}
	byReturn := make([]*boundedQuery, len(j.queries))
	for i := range j.queries {
		byReturn[i] = &j.queries[i]
	}
	slices.SortFunc(byReturn, func(a, b *boundedQuery) int {
		return cmp.Compare(j.history[b.op].Return, j.history[a.op].Return)
	})
	maxPosition, k := len(j.commands), 0
	for _, q := range byReturn {
		for ; k < len(called) && called[k].logicalTime > j.history[q.op].Return; k++ {
			maxPosition = min(maxPosition, called[k].position)
		}
		q.maxPosition = maxPosition
	}
}

// timedPosition is a log position with the logical time of its command's call or return.
type timedPosition struct {
	logicalTime int64
	position    int
}

// replay executes the commands in the order of the log.
func (j *commandChecker) replay() {
	defer func() { // a panic of the user's state machine
		if x := recover(); x != nil {
			j.verdict.Result, j.verdict.Reason = linearize.Undecided, fmt.Sprintf("the state machine panics: %v", x)
		}
	}()
	m := j.machine.Clone()
	latest := -1 // the executed command with the latest call
	ok := j.placeQueries(m.Query, 0)
	for k := 0; ok && k < len(j.commands); k++ {
		i := j.commands[k]
		op := &j.history[i]
		if latest >= 0 && op.Outcome == linearize.Answered && op.Return < j.history[latest].Call {
			j.reportViolation([]int{latest, i}, "%q took effect before %q, which had returned before it was called",
				j.command(latest), j.command(i))
			return
		}
		if latest < 0 || op.Call > j.history[latest].Call {
			latest = i
		}
		j.verdict.Order = append(j.verdict.Order, i)
		if result := m.Apply(j.command(i)); op.Outcome == linearize.Answered && commandResult(op.Response) != result {
			j.reportViolation([]int{i}, "%q returned %q, but replaying the log gives %q",
				j.command(i), commandResult(op.Response), result)
			return
		}
		ok = j.placeQueries(m.Query, k+1)
	}
}

// placeQueries places each waiting query at this log position if the state machine gives the observed response here. It
// returns false if a query has no possible position left.
func (j *commandChecker) placeQueries(runQuery func(string) string, position int) bool {
	for len(j.queries) > 0 && j.queries[0].minPosition <= position {
		j.waiting, j.queries = append(j.waiting, j.queries[0]), j.queries[1:]
	}
	waiting := j.waiting[:0]
	first := int64(math.MaxInt64) // earliest return of the queries that remain
	for _, q := range j.waiting {
		op := &j.history[q.op]
		if first >= op.Call && runQuery(j.command(q.op)) == commandResult(op.Response) {
			j.verdict.Order = append(j.verdict.Order, q.op)
			continue
		}
		if q.maxPosition <= position {
			j.reportViolation([]int{q.op},
				"the query %q returned %q, which fits no state between its call and its return",
				j.command(q.op), commandResult(op.Response))
			return false
		}
		first = min(first, op.Return)
		waiting = append(waiting, q)
	}
	j.waiting = waiting
	return true
}

func (j *commandChecker) command(i int) string {
	return j.history[i].Request.(kv.CommandRequest).Command
}

// commandResult returns the result in a state machine's response, or "" for other responses.
func commandResult(r kv.Response) string {
	command, _ := r.(kv.CommandResponse)
	return command.Result
}

func (j *commandChecker) reportViolation(conflict []int, format string, args ...any) {
	j.verdict.Result, j.verdict.Conflict, j.verdict.Reason = linearize.Violation, conflict, fmt.Sprintf(format, args...)
}
