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
	// commands holds the history indexes of the applied commands, in Raft log order.
	commands []int
	// Both lists hold read-only requests that still need a linearization point. A request moves from c.queries to
	// c.waiting once the replay of the log reaches the earliest point that real-time order allows for it.
	queries, waiting []boundedQuery
}

// boundedQuery is a completed read-only query, with the earliest and latest position in the command sequence at which
// real-time order allows it to be linearized.
type boundedQuery struct {
	op                       int
	minPosition, maxPosition int
}

// checkCommands checks that the requests to the custom state machine (Config.Machine) up to logicalTime are
// linearizable.
func checkCommands(w *raftsim.World, logicalTime int64) linearize.Verdict {
	c := commandChecker{machine: w.Config().Machine}
	c.verdict.Result = linearize.Linearizable
	if c.machine != nil {
		c.history = w.Record().HistoryUntil(logicalTime)
		c.collect(w)
		c.boundQueries()
		c.replay()
	}
	return c.verdict
}

// collect sorts the requests to w's custom state machine into writes (c.commands, in Raft log order) and reads
// (c.queries). It reports a violation if an acknowledged write is missing from the log.
func (c *commandChecker) collect(w *raftsim.World) {
	for i := range c.history {
		r, ok := c.history[i].Request.(kv.CommandRequest)
		op := w.Op(i)
		op.Operation = c.history[i]
		switch {
		case !ok:
			continue
		case op.Outcome == linearize.Refused:
			c.verdict.Refused++
			continue
		case r.Query && op.Outcome == linearize.Completed:
			c.queries = append(c.queries, boundedQuery{op: i})
		case !r.Query && op.Effect.Applied && !op.Effect.Lost:
			c.commands = append(c.commands, i)
		case !r.Query && op.Outcome == linearize.Completed:
			c.reportViolation([]int{i}, "%q was acknowledged, but a new cluster does not have it", c.command(i))
		}
		c.verdict.Operations++
	}
	slices.SortFunc(c.commands, func(a, b int) int { return cmp.Compare(w.Op(a).Effect.Index, w.Op(b).Effect.Index) })
}

// boundQueries computes where in the command sequence each query may be linearized: after all commands that returned
// before its call, and before all commands that were called after its return.
func (c *commandChecker) boundQueries() {
	var ended, called []timedPosition
	for k, i := range c.commands {
		op := &c.history[i]
		called = append(called, timedPosition{op.Call, k})
		if op.Outcome == linearize.Completed {
			ended = append(ended, timedPosition{op.Return, k + 1})
		}
	}
	slices.SortFunc(ended, func(a, b timedPosition) int { return cmp.Compare(a.logicalTime, b.logicalTime) })
	slices.SortFunc(called, func(a, b timedPosition) int { return cmp.Compare(b.logicalTime, a.logicalTime) })

	// Sweep forward in time. The queries are in the order of their calls.
	minPosition, k := 0, 0
	for i := range c.queries {
		q := &c.queries[i]
		for ; k < len(ended) && ended[k].logicalTime < c.history[q.op].Call; k++ {
			minPosition = max(minPosition, ended[k].position)
		}
		q.minPosition = minPosition
	}

	// Sweep backward in time, from the query that returned last.
	byReturn := make([]*boundedQuery, len(c.queries))
	for i := range c.queries {
		byReturn[i] = &c.queries[i]
	}
	slices.SortFunc(byReturn, func(a, b *boundedQuery) int {
		return cmp.Compare(c.history[b.op].Return, c.history[a.op].Return)
	})

	maxPosition, k := len(c.commands), 0
	for _, q := range byReturn {
		for ; k < len(called) && called[k].logicalTime > c.history[q.op].Return; k++ {
			maxPosition = min(maxPosition, called[k].position)
		}
		q.maxPosition = maxPosition
	}
}

// timedPosition pairs the logical time of a command's call or return with the position just before or after that
// command in the sequence of applied commands.
type timedPosition struct {
	logicalTime int64
	position    int
}

// replay applies the committed commands, in log order, to a fresh copy of the custom state machine. It records a
// violation if a client saw a different result, or if log order contradicts real-time order.
func (c *commandChecker) replay() {
	defer func() { // a panic in the user's state machine makes the verdict undecided
		if x := recover(); x != nil {
			c.verdict.Result, c.verdict.Reason = linearize.Undecided, fmt.Sprintf("the state machine panics: %v", x)
		}
	}()

	m := c.machine.Clone()
	latest := -1 // history index of the most recently called command among those replayed so far
	ok := c.linearizeQueries(m.Query, 0)
	for k := 0; ok && k < len(c.commands); k++ {
		i := c.commands[k]
		op := &c.history[i]
		if latest >= 0 && op.Outcome == linearize.Completed && op.Return < c.history[latest].Call {
			c.reportViolation([]int{latest, i}, "%q took effect before %q, which had returned before it was called",
				c.command(latest), c.command(i))
			return
		}
		if latest < 0 || op.Call > c.history[latest].Call {
			latest = i
		}

		c.verdict.Order = append(c.verdict.Order, i)
		if result := m.Apply(c.command(i)); op.Outcome == linearize.Completed && commandResult(op.Response) != result {
			c.reportViolation([]int{i}, "%q returned %q, but replaying the log gives %q",
				c.command(i), commandResult(op.Response), result)
			return
		}
		ok = c.linearizeQueries(m.Query, k+1)
	}
}

// linearizeQueries tries to linearize each pending read-only query right after the first numApplied commands. That
// succeeds if runQuery, which reads the state at that point, returns what the client saw. It records a violation and
// returns false if a query has no later point left to try.
func (c *commandChecker) linearizeQueries(runQuery func(string) string, numApplied int) bool {
	for len(c.queries) > 0 && c.queries[0].minPosition <= numApplied {
		c.waiting = append(c.waiting, c.queries[0])
		c.queries = c.queries[1:]
	}

	waiting := c.waiting[:0]
	first := int64(math.MaxInt64) // earliest return time of the queries that are not linearized yet
	for _, q := range c.waiting {
		op := &c.history[q.op]
		if first >= op.Call && runQuery(c.command(q.op)) == commandResult(op.Response) {
			c.verdict.Order = append(c.verdict.Order, q.op)
			continue
		}
		if q.maxPosition <= numApplied {
			c.reportViolation([]int{q.op},
				"the query %q returned %q, which fits no state between its call and its return",
				c.command(q.op), commandResult(op.Response))
			return false
		}

		first = min(first, op.Return)
		waiting = append(waiting, q)
	}
	c.waiting = waiting
	return true
}

// command returns the text that the operation at history index i sent to the custom state machine.
func (c *commandChecker) command(i int) string {
	return c.history[i].Request.(kv.CommandRequest).Command
}

// commandResult returns the result in a state machine's response, or "" for other responses.
func commandResult(r kv.Response) string {
	command, _ := r.(kv.CommandResponse)
	return command.Result
}

// reportViolation sets the verdict to a violation. conflict holds the history indexes of the operations involved.
func (c *commandChecker) reportViolation(conflict []int, format string, args ...any) {
	c.verdict.Result = linearize.Violation
	c.verdict.Conflict = conflict
	c.verdict.Reason = fmt.Sprintf(format, args...)
}
