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
	queries, waiting []int
	// firstReturn[k] is the earliest time at which one of commands[k:] was acknowledged.
	firstReturn []int64
}

// checkCommands checks that the requests to the custom state machine (Config.Machine) up to end are
// linearizable.
func checkCommands(w *raftsim.World, end moment) linearize.Verdict {
	c := commandChecker{machine: w.Config().Machine}
	c.verdict.Result = linearize.Linearizable
	if c.machine != nil {
		c.history = w.Record().HistoryUntil(end.logicalTime)
		c.collect(w, end)
		c.findFirstReturns()
		c.replay()
	}
	return c.verdict
}

// collect sorts the requests to w's custom state machine into writes (c.commands, in Raft log order) and reads
// (c.queries). It reports a violation if an acknowledged write is missing from the log.
func (c *commandChecker) collect(w *raftsim.World, end moment) {
	for i := range c.history {
		r, ok := c.history[i].Request.(kv.CommandRequest)
		op := w.Record().Op(i)
		// Use the outcome as of the checked time; the operation may have ended since.
		op.Operation = c.history[i]
		isInLog := op.Effect.Applied && !op.Effect.Lost
		if end.at != math.MaxInt64 { // nothing was lost before the first excuse
			isInLog = op.Effect.Applied && op.Effect.At <= end.at
		}
		switch {
		case !ok:
			continue
		case op.Outcome == linearize.Refused:
			c.verdict.Refused++
			continue
		case r.Query && op.Outcome == linearize.Completed:
			c.queries = append(c.queries, i)
		case !r.Query && isInLog:
			c.commands = append(c.commands, i)
		case !r.Query && op.Outcome == linearize.Completed:
			c.reportViolation([]int{i}, "%q was acknowledged, but a new cluster does not have it", c.command(i))
		}
		c.verdict.Count(op.Outcome)
	}

	slices.SortFunc(c.commands, func(a, b int) int {
		return cmp.Compare(w.Record().Op(a).Effect.Index, w.Record().Op(b).Effect.Index)
	})
}

// findFirstReturns fills in c.firstReturn.
func (c *commandChecker) findFirstReturns() {
	c.firstReturn = make([]int64, len(c.commands))
	first := int64(math.MaxInt64)
	for k, i := range slices.Backward(c.commands) {
		if op := &c.history[i]; op.Outcome == linearize.Completed {
			first = min(first, op.Return)
		}
		c.firstReturn[k] = first
	}
}

// replay applies the committed commands, in log order, to a fresh copy of the custom state machine. It records a
// violation if a client saw a different result, or if log order contradicts real-time order.
func (c *commandChecker) replay() {
	defer func() { // a panic in the user's state machine makes the verdict undecided
		if x := recover(); x != nil {
			c.verdict.Result = linearize.Undecided
			c.verdict.Reason = fmt.Sprintf("the state machine panics: %v", x)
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
	// A query must follow all commands that returned before its call, and precede those called after its return.
	nextReturn, nextCall := int64(math.MaxInt64), int64(math.MaxInt64)
	if numApplied < len(c.commands) {
		nextReturn = c.firstReturn[numApplied]
		nextCall = c.history[c.commands[numApplied]].Call
	}

	for len(c.queries) > 0 && c.history[c.queries[0]].Call <= nextReturn {
		c.waiting = append(c.waiting, c.queries[0])
		c.queries = c.queries[1:]
	}

	waiting := c.waiting[:0]
	first := int64(math.MaxInt64) // earliest return time of the queries that are not linearized yet
	for _, q := range c.waiting {
		op := &c.history[q]
		// A query can't be placed ahead of a waiting one that returned before its call.
		if first >= op.Call && runQuery(c.command(q)) == commandResult(op.Response) {
			c.verdict.Order = append(c.verdict.Order, q)
			continue
		}
		if op.Return < nextCall {
			c.reportViolation([]int{q},
				"the query %q returned %q, which matches no state between its call and its return",
				c.command(q), commandResult(op.Response))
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
