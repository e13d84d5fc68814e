package fuzz

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/fuzz/internal/permission"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Values of Outcome.Property, in addition to [check.Properties] and the names of workload invariants.
const (
	// Linearizability requires that the store behaves like a single copy that processes one request at a time.
	Linearizability = check.Linearizability
	// Stability requires that healthy leaders are not deposed repeatedly. The Raft paper does not guarantee this, so
	// it is checked only if the injected bug is known to violate it.
	Stability = property.Stability
	// NoPanic requires that the simulated code, the simulator and the checkers never panic, even after a fault
	// outside the fault model.
	NoPanic = property.NoPanic
	// Progress requires that no simulated second takes more than raftsim.Config.MaxSteps steps.
	Progress = property.Progress
)

// Outcome is the result of simulating and checking a Case: the violated property, if any, and statistics.
type Outcome struct {
	// Property names the first violated property, or is "" if the run passed. Detail describes the violation. Excuse,
	// if not empty, names an earlier fault that can cause it and that Raft is not designed to survive.
	Property, Detail, Excuse string
	// At is the simulated time of the violation or, if there is none, the time at which the run ended.
	At unit.Time
	// Events is the number of events in the run's trace.
	Events int64
	// Hash is a hash of the run's whole event trace.
	Hash uint64
	// Leaders is the number of elections won, and Operations is the number of client requests.
	Leaders, Operations int
	// Settled reports whether the cluster recovered after action.Settle, and after the faults that follow it.
	Settled bool
	// LivenessUnchecked is set if the cluster did not recover, under conditions in which Raft does not guarantee
	// recovery, such as a lost quorum.
	LivenessUnchecked bool
	// QuorumLost is set if the reason for LivenessUnchecked is that the intact voters can't elect a leader.
	QuorumLost bool
	// Undecided is set if the linearizability checker gave up on the history. Detail says why.
	Undecided bool
	// Agreement records whether porcupine confirmed the verdict of our own linearizability checker. It is empty
	// unless Case.CrossCheck is set.
	Agreement crosscheck.Agreement
}

// IsCastawayBug reports whether the run exposed a real bug rather than an injected one: it panicked, cloning
// changed it, or our linearizability checker and porcupine disagreed.
func (o *Outcome) IsCastawayBug() bool {
	return o.Property == NoPanic || o.Property == CheckersAgree || o.Property == ClonesAreIndependent
}

// Run simulates c and checks Raft's invariants and the client history. A violation is reported in the Outcome; an error
// means that the configuration is invalid.
func Run(c *Case) (Outcome, error) { return RunWith(c, Options{}) }

// Observer receives each event of a run, and may react by scheduling further actions in the simulation.
type Observer interface {
	// Attach gives the observer the simulation to watch. It is called once, before the first event.
	Attach(*raftsim.World)
	// Observe is called for each event. The event is valid only during the call.
	Observe(*trace.Event)
}

// Options holds the optional settings for simulating one test case with RunWith.
type Options struct {
	// Observer, if not nil, receives every event. The actions that it schedules are added to the case, which then
	// reproduces the run without the observer.
	Observer Observer
	// Stop is polled during the run. If it returns true, RunWith returns ErrStopped.
	Stop func() bool
	// MaxSteps is the limit to use when Case.Config.MaxSteps is 0. If the run exceeds the limit, the case records it.
	MaxSteps int
	// OnChecks, if not nil, receives all checks of the finished run, from which the outcome is derived.
	OnChecks func(check.List)
}

// MaxSteps is a suitable value for Options.MaxSteps. A generated case exceeds it only if the run is stuck in a loop, or
// if its messages keep multiplying.
const MaxSteps = bugs.MaxSteps

// ErrStopped is returned when Options.Stop aborts a run.
var ErrStopped = errors.New("fuzz: the run was stopped")

// stopPollInterval is the number of simulator steps between calls of Options.Stop, about a millisecond of CPU time.
const stopPollInterval = 1000

// RunWith simulates c and checks its properties, like Run, but also supports an observer and cancellation.
func RunWith(c *Case, options Options) (o Outcome, err error) {
	var w *raftsim.World
	defer func() {
		if c.Check != nil {
			return // do not recover: the panic may come from the user's test code, and needs its stack trace
		}
		if p := recover(); p != nil {
			o = Outcome{Property: NoPanic, Detail: strings.ReplaceAll(fmt.Sprint("panic: ", p), "\n", " ")}
			if w != nil {
				o.recordEnd(w, c, options.Observer)
			}
		}
	}()

	config := c.WithBugApplied().Config
	config.MaxSteps = cmp.Or(config.MaxSteps, options.MaxSteps)
	if w, err = raftsim.New(config); err != nil {
		return Outcome{}, err
	}

	permissions := permission.NewChecker()
	if err := o.simulate(w, c.Length, options, permissions); err != nil {
		return Outcome{}, err
	}
	o.recordEnd(w, c, options.Observer)

	checks := o.judge(w, c, permissions)
	o.setResult(checks)
	if options.OnChecks != nil {
		options.OnChecks(checks)
	}
	return o, nil
}

// simulate runs w until the time end, or until the check of an action.Settle has ended.
func (o *Outcome) simulate(w *raftsim.World, end unit.Time, options Options, permissions *permission.Checker) error {
	observer := options.Observer
	if observer != nil {
		observer.Attach(w)
	}

	for steps := 1; !w.HasFinishedSettling() && w.HasStepBy(end); steps++ {
		if options.Stop != nil && steps%stopPollInterval == 0 && options.Stop() {
			return ErrStopped
		}

		w.Step()
		events := w.Events()
		for i := range events {
			e := &events[i]
			permissions.Observe(w, e)
			if observer != nil {
				observer.Observe(e)
			}
			if e.Kind == trace.RoleChanged && e.Role == raft.Leader {
				o.Leaders++
			}
		}
	}

	if e, _ := w.Inspector().SettleResult(); e != nil {
		o.Settled = e.Kind == trace.Settled
		o.LivenessUnchecked = e.Kind != trace.Settled
		o.QuorumLost = e.Kind == trace.QuorumLost
	}
	return nil
}

// judge returns the checks of the finished run w of c.
func (o *Outcome) judge(w *raftsim.World, c *Case, permissions *permission.Checker) check.List {
	gather := gatherFacts
	if c.Check != nil {
		gather = c.Check
	}
	facts := gather(w)
	if facts.Violation != nil {
		o.At = facts.Violation.Time
	}

	violated := permissions.Violated // this check stops at the first fault that could excuse it
	if violated == nil && facts.Result != linearize.Violation {
		violated = o.checkCastaway(w, c)
	}
	if violated != nil {
		facts.Add(w, *violated, 0) // no fault excuses it
	}

	if c.CrossCheck {
		store := facts.Store
		if facts.History == nil {
			store = checkHistory(w).Store
		}
		facts.CrossCheck = check.CrossCheck(w, w.Record().LogicalTime()+1, store)
		o.Agreement = facts.CrossCheck.Agreement()
	}
	return check.Judge(&facts)
}

// setResult derives the outcome from the checks of its run.
func (o *Outcome) setResult(checks check.List) {
	deciding := checks.Deciding()
	if i := slices.IndexFunc(checks, func(c check.Check) bool { return c.Subject == CheckersAgree }); i >= 0 {
		deciding = checks[i] // it casts doubt on any other finding
	}

	switch {
	case deciding.Result == linearize.Violated:
		o.Property = deciding.Subject
		o.Detail = deciding.Reason
		if deciding.Excuse != nil {
			o.Excuse = deciding.Excuse.Fault
		}
	case deciding.Need == check.InEveryRun:
		o.Undecided = true
		o.Detail = deciding.Reason
	}
}

// gatherFacts runs the default checks on the finished run w. To save time, it skips the history once it has found a
// violation without an excuse.
func gatherFacts(w *raftsim.World) check.Facts {
	invariants := check.Invariants(w)
	isViolated := func(x check.InvariantResult) bool { return x.Result == linearize.Violated }
	hasViolation := w.Violation() != nil || slices.ContainsFunc(invariants, isViolated)

	v := check.Verdict{Result: linearize.Violation}
	if !hasViolation || len(w.Excuses()) > 0 {
		v = checkHistory(w)
	}
	for _, x := range invariants {
		v.Add(w, x.Property, x.ViolatedAt)
	}
	return check.Gather(w, v)
}

// checkCastaway runs the checks of Castaway's own code that c selects, and returns the first that fails, or nil.
func (o *Outcome) checkCastaway(w *raftsim.World, c *Case) *linearize.Property {
	violation := func(name linearize.PropertyName, reason string) *linearize.Property {
		return &linearize.Property{Name: name, Result: linearize.Violated, Reason: reason}
	}

	if b, _ := bugs.Find(c.Bug); b.Violates == Stability && o.Leaders > maxStableElections {
		return violation(Stability, fmt.Sprintf("%d elections were won, one after another", o.Leaders))
	}
	if c.Clones {
		maxSteps := cmp.Or(c.MaxCloneSteps, math.MaxInt64)
		if detail, at := checkClones(c.WithBugApplied().Config, o.At, maxSteps); detail != "" {
			o.At = at
			return violation(ClonesAreIndependent, detail)
		}
	}
	if c.Audit {
		return audit.Check(w)
	}
	return nil
}

// recordEnd copies the final time, hash and counters of w into o. If observer is not nil, it also updates the schedule
// of c to include the observer's actions. If the run has exceeded a limit on its steps, c gets that limit.
func (o *Outcome) recordEnd(w *raftsim.World, c *Case, observer Observer) {
	o.At = w.Now()
	o.Events = w.Steps()
	o.Hash = w.Hash()
	o.Operations = w.Record().NumOps()

	if observer != nil {
		c.Config.Schedule = slices.Clone(w.Config().Schedule)
	}
	if v := w.Violation(); v != nil && v.Property == Progress {
		c.Config.MaxSteps = w.Config().MaxSteps
	}
}

// Replay creates a simulation of c, calls drive to advance it, and returns it, or nil if c is invalid. Panics are
// ignored, because Run reports them.
func (c *Case) Replay(drive func(*raftsim.World)) (w *raftsim.World) {
	defer func() { _ = recover() }()
	w, err := raftsim.New(c.WithBugApplied().Config)
	if err == nil {
		drive(w)
	}
	return w
}

// maxStableElections is the most elections that may be won in a run that checks Stability, the property that healthy
// leaders are not deposed repeatedly.
const maxStableElections = 2

// checkHistory checks the client history of w for linearizability and other guarantees, within maxCheckerSteps.
func checkHistory(w *raftsim.World) check.Verdict {
	// Add 1 to the logical time, so that the whole history is included.
	return check.RunUntil(w, w.Record().LogicalTime()+1, linearize.Options{Steps: maxCheckerSteps})
}

// maxCheckerSteps bounds the linearizability checker's search on one history. Beyond it, the result is undecided.
const maxCheckerSteps = 100_000

// CheckersAgree is the property that our linearizability checker and porcupine never reach opposite verdicts. A
// violation is always a bug in Castaway, regardless of the run's faults or injected bug.
const CheckersAgree = check.CheckersAgree

// PassesWithoutBug reports whether the case violates no property once its injected bug is removed.
func PassesWithoutBug(c *Case) bool {
	correct := *c
	correct.Bug = ""
	o, err := Run(&correct)
	return err == nil && o.Property == ""
}
