package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// statement is what a step does, as the Go code that a report shows. m is the machine whose results are compared.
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

const (
	// longYear changes the time in each unit from seconds to years.
	longYear = (398*24+1)*time.Hour + 61*time.Second
	// maxYear keeps the clock from overflowing, in 2262.
	maxYear = 2250
)

// instance holds the variables of one execution of a script.
type instance struct {
	initial, m, other machine.StateMachine
	probe             *probe
	// results has an element for each step so far. They are copies of the strings in returned.
	results, returned []string
	// failure describes the panic or error with which the last step has ended the execution, or is "".
	failure string
}

// execute executes s and returns its result, if it has one.
func (x *instance) execute(s step) string {
	isOnOther := s.statement == applyOther || s.statement == queryOther || s.statement == saveOther
	if isOnOther && x.other == nil {
		return ""
	}

	defer func() {
		switch {
		case recover() == nil:
		case isOnOther: // it gets requests out of order, which it may reject
			x.other = nil
		default:
			x.failure = x.probe.lastFailure
		}
	}()

	switch s.statement {
	case apply:
		return x.m.Apply(s.argument)
	case query:
		return x.m.Query(s.argument)
	case save:
		return x.m.Save()
	case waitSecond:
		time.Sleep(1_001_001_001) // changes the time in each unit
	case waitYear:
		if time.Now().Year() < maxYear {
			time.Sleep(longYear)
		}
	case waitCentury:
		time.Sleep(99*365*24*time.Hour + longYear)
	case switchToClone:
		x.m, x.other = mustClone(x.m), x.m
	case cloneAside:
		x.other = mustClone(x.m)
	case applyOther:
		x.other.Apply(s.argument)
	case queryOther:
		x.other.Query(s.argument)
	case saveOther:
		x.other.Save()
	case restoreFresh:
		x.restore(mustClone(x.initial))
	case restoreOther:
		if x.other != nil {
			x.restore(x.other)
			x.other = nil // Restore may return its receiver
		}
	}
	return ""
}

// mustClone returns a clone of m. If that is nil, it aborts the step, which then fails with the probe's description.
func mustClone(m machine.StateMachine) machine.StateMachine {
	clone := m.Clone()
	if clone == nil {
		panic("simtest: Clone returns nil")
	}
	return clone
}

// restore replaces x.m by what receiver makes of its saved state.
func (x *instance) restore(receiver machine.StateMachine) {
	state := x.m.Save()
	switch m, err := receiver.Restore(strings.Clone(state)); {
	case err != nil:
		x.failure = fmt.Sprintf("Restore(%s) fails: %v", statediff.Quote(state), err)
	case m == nil:
		x.failure = fmt.Sprintf("Restore(%s) returns nil", statediff.Quote(state))
	default:
		x.m = m
	}
}

// failureAt returns x.failure if step i has caused it, and otherwise "".
func (x *instance) failureAt(i int) string {
	if i < len(x.results)-1 {
		return ""
	}
	return x.failure
}
