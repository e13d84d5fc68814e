package simtest

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/compare"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// checkRun checks the finished run w: Raft's invariants and the client history, with both checkers, and then the user's
// checks.
func checkRun(w *raftsim.World, checks []func(*raftsim.World) error) check.Facts {
	facts := check.Gather(w, check.Run(w))
	facts.CrossCheck = check.CrossCheckAll(w, &facts.Verdict)
	if facts.Result == linearize.Linearizable {
		addUserChecks(w, &facts, checks)
	}
	return facts
}

// addUserChecks adds the first of checks that fails to facts.
func addUserChecks(w *raftsim.World, facts *check.Facts, checks []func(*raftsim.World) error) {
	if violated := runUserChecks(w, checks); violated != nil {
		facts.Add(w, *violated, math.MaxInt64)
	}
}

// runUserChecks returns the first of checks that fails, or nil.
func runUserChecks(w *raftsim.World, checks []func(*raftsim.World) error) *linearize.Property {
	for _, checkFn := range checks {
		if err := checkFn(w); err != nil {
			name := linearize.PropertyName(funcName(checkFn))
			return &linearize.Property{Name: name, Result: linearize.Violated, Reason: err.Error()}
		}
	}
	return nil
}

// funcName returns the name of a function without its package.
func funcName(check func(*raftsim.World) error) string {
	name := runtime.FuncForPC(reflect.ValueOf(check).Pointer()).Name()
	name = name[strings.LastIndex(name, "/")+1:]
	_, name, _ = strings.Cut(name, ".")
	return name
}

// simulate runs c as far as fuzz.Run does, without its checks, and reports the calls of the state machine to p.
func simulate(c *fuzz.Case, p *probe) (w *raftsim.World, err error) {
	defer func() {
		if w == nil && p.lastFailure != "" { // raftsim.New clones the machine
			_ = recover()
			err = errors.New(p.lastFailure)
		}
	}()

	config := c.WithBugApplied().Config
	config.Monitor = nil
	config.Machine = p.wrap(config.Machine)
	if w, err = raftsim.New(config); err != nil {
		return nil, err
	}

	for w.HasStepBy(c.Length) && !w.HasFinishedSettling() {
		w.Step()
	}
	return w, bugs.RequireInjected(config)
}

// hasSent reports whether a client of w has sent a kv.CommandRequest whose field Query is isQuery.
func hasSent(w *raftsim.World, isQuery bool) bool {
	for i := range w.Record().NumOps() {
		if r, ok := w.Record().Op(i).Request.(kv.CommandRequest); ok && r.Query == isQuery {
			return true
		}
	}
	return false
}

var errNoMachine = errors.New("a client sends a kv.CommandRequest, but Config.Machine is not set")

// lacksMachine reports whether a client of w has sent a command, although there is no state machine to execute it.
func lacksMachine(w *raftsim.World) bool {
	return w.Config().Machine == nil && (hasSent(w, false) || hasSent(w, true))
}

// describeDivergence describes the first event in which two runs of a seed differ. It may need several attempts,
// because two runs can happen to agree.
func (r *runner) describeDivergence(seed uint64) string {
	const attempts = 20
	for range attempts {
		c, again := r.newCase(seed), r.newCase(seed)
		left, err := raftsim.New(c.WithBugApplied().Config)
		if err != nil {
			return err.Error()
		}
		right, err := raftsim.New(again.WithBugApplied().Config)
		if err != nil {
			return err.Error()
		}

		d, differ, err := compare.FirstDifference(left, right, nil, c.Length, math.MaxInt64)
		if err == nil && differ {
			first, second := formatSide(d.Left), formatSide(d.Right)
			if first == second { // the sentences omit some fields
				x, y := statediff.Excerpts(fmt.Sprintf("%#v", d.Left.Event), fmt.Sprintf("%#v", d.Right.Event))
				first, second = first+": "+x, second+": "+y
			}
			return fmt.Sprintf("two runs are identical for %d events, and then differ:\n    first:  %v\n    second: %v",
				d.EqualEvents, first, second)
		}
	}
	return fmt.Sprintf("two runs differed, but %d more pairs did not. Usual cause: a global variable.", attempts)
}

// formatSide describes the event at which one of two compared runs diverged. For an applied command, it includes the
// request and response.
func formatSide(s compare.Side) string {
	text := s.String()
	if s.Event.Kind == trace.EntryApplied && s.Event.Response != nil {
		text += fmt.Sprintf(", %v → %v", s.Event.Request, s.Event.Response)
	}
	return text
}
