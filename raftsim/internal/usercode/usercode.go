// Package usercode tells the panics of a user's state machine from those of the simulator.
package usercode

import "github.com/castaway-kv/castaway/kv/machine"

// Panic wraps a panic value from the user's state machine (raftsim.Config.Machine), as opposed to a simulator bug.
type Panic struct{ Value any }

// userMachine wraps the user's state machine, so that its panics can be distinguished from our own.
type userMachine struct{ machine.StateMachine }

// Wrap wraps m so that its panics become Panic values. It returns nil if m is nil.
func Wrap(m machine.StateMachine) machine.StateMachine {
	if m == nil {
		return nil
	}
	return userMachine{m}
}

// markPanic, deferred around a call into the user's state machine, rethrows any panic as a Panic.
func markPanic() {
	if x := recover(); x != nil {
		panic(Panic{x})
	}
}

// Apply implements machine.StateMachine.
func (u userMachine) Apply(command string) string {
	defer markPanic()
	return u.StateMachine.Apply(command)
}

// Query implements machine.StateMachine.
func (u userMachine) Query(query string) string {
	defer markPanic()
	return u.StateMachine.Query(query)
}

// Clone implements machine.StateMachine.
func (u userMachine) Clone() machine.StateMachine {
	defer markPanic()
	return userMachine{u.StateMachine.Clone()}
}

// Save implements machine.StateMachine.
func (u userMachine) Save() string {
	defer markPanic()
	return u.StateMachine.Save()
}

// Restore implements machine.StateMachine.
func (u userMachine) Restore(state string) (machine.StateMachine, error) {
	defer markPanic()
	m, err := u.StateMachine.Restore(state)
	if err != nil {
		return nil, err
	}
	return userMachine{m}, nil
}
