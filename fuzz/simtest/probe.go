package simtest

import (
	"fmt"
	"reflect"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv/machine"
)

// methods lists the methods of machine.StateMachine.
var methods = []string{"Apply", "Query", "Clone", "Save", "Restore"}

// probe observes the calls of the user's state machines in one seed.
type probe struct {
	// calls counts the calls by method.
	calls map[string]int
	// lastPanic describes the latest call that has panicked, with the user's stack frames, or is "".
	lastPanic string
}

// record must be deferred around a call of the user's method. A panic continues.
func (p *probe) record(method string, arguments ...string) {
	p.calls[method]++
	x := recover()
	if x == nil {
		return
	}

	for i := range arguments {
		arguments[i] = statediff.Quote(arguments[i])
	}
	p.lastPanic = fmt.Sprintf("%s(%s) panics: %v%s", method, strings.Join(arguments, ", "), x, formatUserFrames())
	panic(x)
}

// formatUserFrames lists the frames between a panic and the method of probed that has called the user's code.
func formatUserFrames() string {
	const ownFrames = 3 // Callers, this function and probe.record
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(ownFrames, callers)])
	wrapper := reflect.TypeFor[probed]().String() + "."

	var text strings.Builder
	for f, more := frames.Next(); more && !strings.Contains(f.Function, wrapper); f, more = frames.Next() {
		if !strings.HasPrefix(strings.TrimPrefix(f.Function, "internal/"), "runtime") {
			fmt.Fprintf(&text, "\n    %s:%d: %s", f.File, f.Line, f.Function[strings.LastIndex(f.Function, "/")+1:])
		}
	}
	return text.String()
}

// wrap returns m with its calls, and those of its copies, reported to p. It returns nil if m is nil.
func (p *probe) wrap(m machine.StateMachine) machine.StateMachine {
	if m == nil {
		return nil
	}
	return probed{m, p}
}

// unwrap returns the argument of the call of wrap that has returned m.
func unwrap(m machine.StateMachine) machine.StateMachine {
	p, _ := m.(probed)
	return p.user
}

// probed is a user's state machine that reports to a probe.
type probed struct {
	user  machine.StateMachine
	probe *probe
}

// Apply implements machine.StateMachine.
func (m probed) Apply(command string) string {
	defer m.probe.record("Apply", command)
	return m.user.Apply(command)
}

// Query implements machine.StateMachine.
func (m probed) Query(query string) string {
	defer m.probe.record("Query", query)
	return m.user.Query(query)
}

// Clone implements machine.StateMachine.
func (m probed) Clone() machine.StateMachine {
	defer m.probe.record("Clone")
	c := m.user.Clone()
	if c == nil {
		panic("its result is nil")
	}
	return m.probe.wrap(c)
}

// Save implements machine.StateMachine.
func (m probed) Save() string {
	defer m.probe.record("Save")
	return m.user.Save()
}

// Restore implements machine.StateMachine.
func (m probed) Restore(state string) (machine.StateMachine, error) {
	defer m.probe.record("Restore", state)
	restored, err := m.user.Restore(state)
	return m.probe.wrap(restored), err
}
