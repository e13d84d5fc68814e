package simtest

import (
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv/machine"
)

// machineInstance executes a script on a machine.StateMachine.
type machineInstance struct {
	initial, m, other machine.StateMachine
	probe             *probe
	failure           string
}

func (a *machineSubject) newInstance([]step, bool) instance {
	x := &machineInstance{initial: a.probe.wrap(a.newMachine()), m: a.probe.wrap(a.newMachine()), probe: a.probe}
	if a.isShared {
		x.m = x.m.Clone()
	}
	return x
}

// machinesOf returns the user's values of the variables m and other at the end of x.
func machinesOf(x *execution) (m, other machine.StateMachine) {
	instance, _ := x.instance.(*machineInstance)
	return unwrap(instance.m), unwrap(instance.other)
}

func (x *machineInstance) execute(s step) (result, failure string) {
	result = x.executeStep(s)
	return result, x.failure
}

func (x *machineInstance) executeStep(s step) string {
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
	case waitSecond, waitYear, waitCentury:
		// Goroutines might tick all through a long wait.
		if (s.statement == waitSecond || !x.probe.hasGoroutines) && time.Now().Year() < maxYear {
			time.Sleep(waits[s.statement])
		}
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
	default: // finish has nothing to do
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
func (x *machineInstance) restore(receiver machine.StateMachine) {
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
