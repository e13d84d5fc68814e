package fuzz

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Names of client guarantees, in addition to check.Properties and the invariants of workloads.
const (
	// Linearizability: clients see the store as if a single copy processed one request at a
	// time.
	Linearizability = string(linearize.PropertyLinearizability)
	// Stability: a working leader is not deposed again and again. It is checked only if the
	// planted bug violates it, because the paper's rules do not guarantee it.
	Stability = "Stability"
	// NoPanic: neither the simulated code nor the simulator nor a checker panics. No fault
	// excuses a panic.
	NoPanic = "NoPanic"
)

// Outcome is the result of a run.
type Outcome struct {
	// Property is the first violated property, "" if there is none, and Detail describes the violation. Excuse
	// names an earlier fault outside the fault model, if there was one.
	Property, Detail, Excuse string
	// At is the time of the violation, or else of the end of the run.
	At unit.Time
	// Events counts the events of the run, and Hash is the hash of all of them.
	Events int64
	Hash   uint64
	// Leaders counts the won elections, and Operations the clients' requests.
	Leaders, Operations int
	// Settled reports whether the cluster settled after its faults.
	Settled bool
	// QuorumLost reports that the cluster could not settle because too many members had lost
	// data: see trace.QuorumLost.
	QuorumLost bool
	// Undecided reports that the checker gave up on the history. Detail says why.
	Undecided bool
	// Agreement is the result of Case.CrossCheck.
	Agreement crosscheck.Agreement
}

// IsCastawayBug reports whether the outcome is a bug in Castaway even if the run has a planted bug.
func (o *Outcome) IsCastawayBug() bool { return o.Property == NoPanic || o.Property == CheckersAgree }

// Run simulates a case and checks its properties. If cover is not nil, the run's coverage is added to it. Run
// returns an error only if the configuration is invalid.
func Run(c *Case, cover *Coverage) (Outcome, error) { return RunWith(c, Options{Coverage: cover}) }

// Observer follows a run event by event, and may react by scheduling actions in its world.
type Observer interface {
	// Attach is called once, before the first event.
	Attach(*raftsim.World)
	// Observe is called for each event. The event is valid only during the call.
	Observe(*trace.Event)
}

// Options are the optional arguments of RunWith.
type Options struct {
	// Coverage accumulates the features that the run reaches.
	Coverage *Coverage
	// Observer follows the run. The actions that it schedules are added to the case, which then reproduces the run
	// without the observer.
	Observer Observer
	// Stop is polled during the run. If it returns true, RunWith returns ErrStopped.
	Stop func() bool
}

// ErrStopped is returned when Options.Stop aborts a run.
var ErrStopped = errors.New("fuzz: the run was stopped")

// stopPollInterval is the number of events between two calls of a stop function, about a millisecond
// of work.
const stopPollInterval = 1000

// RunWith is like Run, with more options.
func RunWith(c *Case, options Options) (o Outcome, err error) {
	cover, observer, stop := options.Coverage, options.Observer, options.Stop
	var w *raftsim.World
	defer func() {
		if c.Check != nil {
			return // in a Go test, a panic may be the user's own, and needs its stack trace
		}
		if p := recover(); p != nil {
			o = Outcome{Property: NoPanic, Detail: strings.ReplaceAll(fmt.Sprint("panic: ", p), "\n", " ")}
			if w != nil {
				o.recordEnd(w, c, observer)
			}
		}
	}()
	if w, err = raftsim.New(c.WithBugApplied().Config); err != nil {
		return Outcome{}, err
	}
	if observer != nil {
		observer.Attach(w)
	}
	finished, steps := false, 0
	for next, ok := w.NextStepTime(); ok && next <= c.Length && !finished; next, ok = w.NextStepTime() {
		if steps++; stop != nil && steps%stopPollInterval == 0 && stop() {
			return Outcome{}, ErrStopped
		}
		w.Step()
		events := w.Events()
		for i := range events {
			e := &events[i]
			if cover != nil {
				cover.observe(e)
			}
			if observer != nil {
				observer.Observe(e)
			}
			switch {
			case e.Kind == trace.RoleChanged && e.Role == raft.Leader:
				o.Leaders++
			case e.Kind == trace.Settled:
				o.Settled, finished = true, true
			case e.Kind == trace.QuorumLost:
				o.QuorumLost, finished = true, true
			}
		}
	}
	o.recordEnd(w, c, observer)
	o.Excuse = w.Excuse()
	var verdict *check.Verdict
	if c.Check != nil {
		o.Property, o.Detail = c.Check(w)
	} else {
		verdict = o.checkProperties(w)
	}
	if b, _ := bugs.Find(c.Bug); o.Property == "" && b.Violates == Stability && o.Leaders > maxStableElections {
		o.Property, o.Detail = Stability, fmt.Sprintf("%d elections were won, one after the other", o.Leaders)
	}
	if c.CrossCheck {
		o.crossCheck(w, verdict)
	}
	return o, nil
}

// recordEnd records the final time and counters of a run, and copies the actions that the observer scheduled
// into the case.
func (o *Outcome) recordEnd(w *raftsim.World, c *Case, observer Observer) {
	o.At, o.Events, o.Hash, o.Operations = w.Now(), w.Steps(), w.Hash(), w.NumOps()
	if observer != nil {
		c.Config.Schedule = slices.Clone(w.Config().Schedule)
	}
}

// Replay creates the world of the case, passes it to drive, and returns it. It returns nil if the case is
// invalid. It recovers from panics, because Run reports them.
func (c *Case) Replay(drive func(*raftsim.World)) (w *raftsim.World) {
	defer func() { _ = recover() }()
	w, err := raftsim.New(c.WithBugApplied().Config)
	if err == nil {
		drive(w)
	}
	return w
}

// maxStableElections is the number of elections above which a run violates Stability.
const maxStableElections = 2

// checkProperties records the first violated property. It returns the verdict on the history, or nil if an earlier
// violation made that check unnecessary.
func (o *Outcome) checkProperties(w *raftsim.World) *check.Verdict {
	if v := w.Violation(); v != nil {
		o.Property, o.Detail, o.At = v.Property, v.Detail, v.Time
		return nil
	}
	if violated := linearize.FirstViolated(check.Invariants(w)); violated != nil {
		o.Property, o.Detail = string(violated.Name), violated.Reason
		return nil
	}
	v := checkHistory(w)
	o.setVerdict(v)
	return v
}

// checkHistory runs the main checker on the whole history.
func checkHistory(w *raftsim.World) *check.Verdict {
	v := check.RunUntil(w, w.Record().LogicalTime()+1, linearize.Options{Steps: maxCheckerSteps})
	return &v
}

// setVerdict records the checker's verdict on a run that violated no cluster invariant.
func (o *Outcome) setVerdict(v *check.Verdict) {
	switch violated := linearize.FirstViolated(v.Guarantees); {
	case v.Store.Result == linearize.Violation:
		o.Property, o.Detail = Linearizability, v.Store.Reason
	case violated != nil:
		o.Property, o.Detail = string(violated.Name), violated.Reason
	case v.Result == linearize.Violation:
		o.Property, o.Detail = Linearizability, v.Reason()
	case v.Result == linearize.Undecided:
		o.Undecided, o.Detail = true, v.Reason()
	}
}

// maxCheckerSteps bounds the checker's work on one history.
const maxCheckerSteps = 100_000

// CheckersAgree is the property that the main checker and porcupine never have opposite results.
// A violation is a bug in Castaway, which no fault and no planted bug excuses.
const CheckersAgree = "CheckersAgree"

// crossCheck compares porcupine with the main checker, whose verdict it computes if the argument is nil. A
// disagreement takes precedence over any other violation.
func (o *Outcome) crossCheck(w *raftsim.World, verdict *check.Verdict) {
	if verdict == nil {
		verdict = checkHistory(w)
	}
	end := w.Record().LogicalTime() + 1
	c := check.CrossCheck(w, end, verdict.Store.Result)
	if o.Agreement = c.Agreement(); o.Agreement == crosscheck.Disagreed {
		o.Property, o.Detail, o.Excuse = CheckersAgree, c.String(), ""
	}
}

// PassesWithoutBug reports whether the case violates no property once its planted bug is removed.
func PassesWithoutBug(c *Case) bool {
	correct := *c
	correct.Bug = ""
	o, err := Run(&correct, nil)
	return err == nil && o.Property == ""
}
