package raftsim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/deep"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ErrUnknownOutcome is returned when a request got no response. It may have taken effect, or may still do so.
var ErrUnknownOutcome = errors.New("raftsim: the outcome is unknown")

// ErrRunEnded is returned when the simulation has stopped because a property was violated; see World.Violation.
var ErrRunEnded = errors.New("raftsim: the run has ended with a violation")

// Do executes action a now, by advancing virtual time one nanosecond and running a before any other event at that time.
// It also adds a to Config's schedule so that the run stays reproducible.
//
// Do returns an error if a is invalid, or [ErrSkipped] if it's currently impossible, such as crashing a member that is
// down. A repair succeeds even if there is nothing to repair.
func (w *World) Do(a action.Action) error {
	if a == nil {
		return errors.New("raftsim: the action is missing")
	}

	at := w.now + 1
	if err := w.Schedule(action.Scheduled{At: at, Action: a}); err != nil {
		return err
	}
	before := len(w.skips)
	w.RunUntil(at)

	// No action is due after a, which was scheduled last.
	skips := slices.Clone(w.skips[before:])
	markPartial(skips)
	var err error
	for i, s := range skips {
		if s.Statement == w.statements && !s.IsPartial {
			w.skips[before+i].WasReturned = true
			err = cmp.Or(err, fmt.Errorf("%w: %v", ErrSkipped, s))
		}
	}
	return err
}

// Run advances the simulation by duration of virtual time, or until a violation ends the run.
func (w *World) Run(duration unit.Time) { w.RunUntil(w.now + max(0, duration)) }

// RunWhile runs events as long as the condition holds, for at most the given duration. It reports whether the condition
// still holds. A violation ends the run as well. For example, to wait for a leader:
//
//	if w.RunWhile(func(w *raftsim.World) bool { return w.Leader() == 0 }, 10*unit.Second) {
//		t.Fatal("no leader after 10 s")
//	}
func (w *World) RunWhile(condition func(*World) bool, duration unit.Time) bool {
	until := w.now + max(0, duration)
	for condition(w) {
		if !w.HasStepBy(until) {
			w.RunUntil(until)
			return condition(w)
		}
		w.Step()
	}
	return false
}

// Send makes the named client send a request to a member, runs the simulation until the response arrives, and returns
// the response. If the client is busy, Send first waits for its current operation to end. Scheduling an [action.Invoke]
// instead produces the same run.
//
// Send returns the store's error if the request was refused and had no effect, [ErrUnknownOutcome] if no response
// arrived, and [ErrRunEnded] if a violation ended the run first. Any other error means that the request is invalid.
func (w *World) Send(client string, member action.Target, request kv.Request) (kv.Response, error) {
	invoke := action.Invoke{Client: client, Member: member, Request: request}
	if err := w.validateNewAction(invoke); err != nil {
		return nil, fmt.Errorf("raftsim: %w", err)
	}

	c := w.clientNamed(client)
	isBusy := func(*World) bool { return c.op >= 0 || c.isPaused() }
	if w.RunWhile(isBusy, unit.MaxDuration) && !w.HasEnded() {
		return nil, fmt.Errorf("raftsim: client %s was busy for more than an hour", client)
	}

	// This is the history index that the new operation will get.
	number := w.record.NumOps()
	if err := w.Do(invoke); err != nil {
		return nil, err
	}
	w.RunWhile(func(w *World) bool { return c.op == number }, unit.MaxDuration)
	if number >= w.record.NumOps() || !w.record.Op(number).Ended {
		return nil, ErrRunEnded
	}
	return w.Result(number)
}

// Result returns what [World.Send] would for the finished operation with the given index in the history.
func (w *World) Result(index int) (kv.Response, error) {
	op := w.record.Op(index)
	switch op.Outcome {
	case linearize.Completed:
		return deep.Copy(op.Response), nil
	case linearize.Refused:
		return nil, op.Err
	default:
		return nil, fmt.Errorf("%w: %s", ErrUnknownOutcome, op.Cause.Describe(raft.Name(op.Member)))
	}
}

// Schedule arranges for s.Action to run at the future time s.At, after any actions already due at that time. It also
// adds a copy of s to the run's configuration so that the run stays reproducible.
func (w *World) Schedule(s action.Scheduled) error {
	if s.Action == nil || s.At <= w.now {
		return errors.New("raftsim: an action can be scheduled only for the future")
	}
	if w.HasEnded() {
		return ErrRunEnded
	}
	if err := w.validateNewAction(s.Action); err != nil {
		return fmt.Errorf("raftsim: %w", err)
	}

	// Copy on first write: other worlds may share the schedule.
	if !w.ownsSchedule {
		w.config.Schedule = slices.Clone(w.config.Schedule)
		w.ownsSchedule = true
	}

	rest := w.config.Schedule[w.actionsDone:]
	later := sort.Search(len(rest), func(i int) bool { return rest[i].At > s.At })
	w.config.Schedule = slices.Insert(w.config.Schedule, w.actionsDone+later, deep.Copy(s))

	w.armActionTimer()
	w.skipEarlyTimers()
	return nil
}

// validateNewAction returns an error if action a is malformed, or names an unknown member or client. A membership
// change may name the members that it adds.
func (w *World) validateNewAction(a action.Action) error {
	scope := &configScope{config: &w.config, clients: w.clientIndexes}
	if change, ok := action.Innermost(a).(action.Reconfigure); ok {
		scope.joining = append(action.NewMembers(w.config.Schedule), change.NewMembers()...)
	}
	return action.Validate(scope, a)
}

// armActionTimer sets actionTimer to the time of the next scheduled action, or stops it if no action remains.
func (w *World) armActionTimer() {
	if w.actionsDone == len(w.config.Schedule) {
		w.actionTimer.deadline = never
		return
	}
	w.setTimer(&w.actionTimer, w.config.Schedule[w.actionsDone].At, scheduledEvent{kind: doAction})
}

// runNextAction executes the next timed action in Config.Schedule, such as a crash, and sets the timer for its
// successor.
func (w *World) runNextAction() {
	a := w.config.Schedule[w.actionsDone].Action
	w.actionsDone++
	w.actionTimer = stoppedTimer
	w.armActionTimer()
	w.statements++
	w.runAction(a, w.statements, 0)
}
