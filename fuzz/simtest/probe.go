package simtest

import (
	"fmt"
	"regexp"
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
	// lastFailure describes the latest call that has panicked, or has returned no machine, or is "".
	lastFailure string
	// exit describes the call that has ended its goroutine with runtime.Goexit, or is "".
	exit string
	// hasGoroutines is set if a machine has left goroutines behind under a simulated clock.
	hasGoroutines bool
}

func newProbe() *probe { return &probe{calls: map[string]int{}} }

// call runs f, which calls the user's method. A panic or runtime.Goexit continues.
func (p *probe) call(f func(), method string, arguments ...string) {
	p.calls[method]++
	observe(f, func(panicValue any, problem string) {
		for i := range arguments {
			arguments[i] = statediff.Quote(arguments[i])
		}
		problem = fmt.Sprintf("%s(%s) %s", method, strings.Join(arguments, ", "), problem)

		if panicValue == nil {
			p.exit = problem
		} else {
			p.lastFailure = problem
		}
	})
}

// observe runs f. If f does not return, it calls onAbort with the value of the panic, or nil for runtime.Goexit, and
// with the end of a sentence that describes it and lists the user's stack frames. Then the panic or exit continues.
func observe(f func(), onAbort func(panicValue any, problem string)) {
	hasReturned := false
	defer func() {
		if x := recover(); x != nil {
			onAbort(x, fmt.Sprint("panics: ", x, formatUserFrames()))
			panic(x)
		} else if !hasReturned {
			onAbort(nil, "calls runtime.Goexit, as t.Fatal and t.Skip do"+formatUserFrames())
		}
	}()

	f()
	hasReturned = true
}

// userCaller matches the functions of this package through which the user's code is called.
var userCaller = regexp.MustCompile(
	`/simtest\.(probed\.|\(\*fsmInstance\[|\(\*runner\)\.|\(\*Cluster\)\.Go\.|simulate$|runUserChecks$)`)

// formatUserFrames lists the frames between a panic or runtime.Goexit and the nearest userCaller.
func formatUserFrames() string {
	const ownFrames = 3 // Callers, this function and the one that observe defers
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(ownFrames, callers)])

	var text strings.Builder
	for f, more := frames.Next(); more && !userCaller.MatchString(f.Function); f, more = frames.Next() {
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
func (m probed) Apply(command string) (result string) {
	m.probe.call(func() { result = m.user.Apply(command) }, "Apply", command)
	return result
}

// Query implements machine.StateMachine.
func (m probed) Query(query string) (result string) {
	m.probe.call(func() { result = m.user.Query(query) }, "Query", query)
	return result
}

// Clone implements machine.StateMachine.
func (m probed) Clone() (clone machine.StateMachine) {
	m.probe.call(func() { clone = m.user.Clone() }, "Clone")
	if clone == nil {
		m.probe.lastFailure = "Clone() returns nil"
	}
	return m.probe.wrap(clone)
}

// Save implements machine.StateMachine.
func (m probed) Save() (state string) {
	m.probe.call(func() { state = m.user.Save() }, "Save")
	return state
}

// Restore implements machine.StateMachine.
func (m probed) Restore(state string) (restored machine.StateMachine, err error) {
	m.probe.call(func() { restored, err = m.user.Restore(state) }, "Restore", state)
	return m.probe.wrap(restored), err
}
