package simtest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// statement is what a step does, as the Go code that a report shows. m is the machine whose results are compared.
// A script stays valid whichever steps are removed from it.
type statement string

const (
	apply         statement = "m.Apply(%s)"
	query         statement = "m.Query(%s)"
	save          statement = "m.Save()"
	waitSecond    statement = "// about a second passes"
	waitYear      statement = "// about a year passes"
	waitCentury   statement = "// about a century passes"
	switchToClone statement = "m, other = m.Clone(), m"
	cloneAside    statement = "other = m.Clone()"
	applyOther    statement = "other.Apply(%s)"
	queryOther    statement = "other.Query(%s)"
	saveOther     statement = "other.Save()"
	restoreFresh  statement = "m, err = initial.Clone().Restore(m.Save())"
	restoreOther  statement = "m, err = other.Restore(m.Save())"
	finish        statement = "// the script ends"
)

// These statements are only for an FSM, whose reports show the calls that they lead to.
const (
	// choose picks the command that a later apply with the same argument will get.
	choose        statement = "choose"
	restart       statement = "restart"
	snapshotAside statement = "take a snapshot"
	// fallBehind misses the commands up to the next save, and then restores another member's snapshot.
	fallBehind statement = "fall behind"
	// persistLate takes a snapshot, and persists it at the next save. A new instance then restores it, and replays the
	// commands in between.
	persistLate statement = "persist late"
)

// methodNames holds the method of each statement that has a result.
var methodNames = map[statement]string{apply: "Apply", query: "Query", save: "Save"}

// step is an element of a script, which two instances of a state machine execute.
type step struct {
	statement statement
	argument  string
	// isExtra is set if only the second instance executes the step.
	isExtra bool
}

func (s step) String() string {
	return strings.Replace(string(s.statement), "%s", statediff.Quote(s.argument), 1)
}

// onOther returns the extra step that makes the call of s, which is apply, query or save, on the other copy.
func (s step) onOther() step {
	counterparts := map[statement]statement{apply: applyOther, query: queryOther, save: saveOther}
	return step{counterparts[s.statement], s.argument, true}
}

// requestScript returns the commands that w has applied, in the order of its log, and each query that got a response
// after the commands that were applied by then. unanswered holds the indexes of the commands whose clients got no
// response. A retry may follow them, and with it the only use of a table of duplicates.
//
// It invents no command, because a machine may rely on what its clients send, such as unique IDs.
func requestScript(w *raftsim.World) (script []step, unanswered []int) {
	var ops []record.Op
	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		switch r, ok := op.Request.(kv.CommandRequest); {
		case ok && r.Query && op.Outcome == linearize.Completed:
			op.Effect.At = op.Returned
			ops = append(ops, op)
		case ok && !r.Query && op.Effect.Response != nil && !op.Effect.Lost:
			ops = append(ops, op)
		}
	}
	slices.SortStableFunc(ops, func(a, b record.Op) int {
		return cmp.Or(cmp.Compare(a.Effect.At, b.Effect.At), cmp.Compare(a.Effect.Index, b.Effect.Index))
	})

	for i := range ops {
		r, _ := ops[i].Request.(kv.CommandRequest)
		script = append(script, step{statement: apply, argument: r.Command})
		if r.Query {
			script[i].statement = query
		}
		if ops[i].Outcome != linearize.Completed {
			unanswered = append(unanswered, i)
		}
	}
	return script, unanswered
}

// addCheckpoints returns requests with checkpoints: at both ends, at up to n random places, and around up to n of the
// unanswered requests. A checkpoint saves the state and repeats two earlier queries.
func addCheckpoints(requests []step, unanswered []int, n int, rng mix.Source) (script []step) {
	isCheckpoint := map[int]bool{0: true, len(requests): true}
	for range n {
		// Early states are preferred: they are cheap, and have most of the corner cases.
		isCheckpoint[rng("place", 1+len(requests)>>rng("early", 4))] = true
		if len(unanswered) > 0 {
			isCheckpoint[rng.Pick("unanswered", unanswered...)+rng("after", 2)] = true
		}
	}

	var queries []step
	for i := 0; ; i++ {
		if isCheckpoint[i] {
			script = append(script, step{statement: save})
			if len(queries) > 0 {
				script = append(script, queries[len(queries)-1], rng.Pick("query", queries...))
			}
		}
		if i == len(requests) {
			return script
		}

		script = append(script, requests[i])
		if requests[i].statement == query {
			queries = append(queries, requests[i])
		}
	}
}

// resultsOf returns the results of the steps with the given statement.
func resultsOf(script []step, x *execution, s statement) (results []string) {
	for i, result := range x.results {
		if script[i].statement == s {
			results = append(results, result)
		}
	}
	return results
}
