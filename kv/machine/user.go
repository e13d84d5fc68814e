package machine

import "github.com/castaway-kv/castaway/kv"

// StateMachine is a user-defined state machine that the cluster replicates alongside the store. It executes the
// commands sent in a kv.CommandRequest. Its results must depend only on the sequence of commands. Otherwise, the
// members' states will diverge, which a simulated run will report.
type StateMachine interface {
	// Apply executes a command and returns its result.
	Apply(command string) (result string)
	// Query executes a read-only command and returns its result.
	Query(query string) (result string)
	// Clone returns an independent copy of the machine.
	Clone() StateMachine
	// Save serializes the machine's whole state for a snapshot. Equal states must produce equal strings.
	Save() string
	// Restore returns a machine with the given state, as produced by Save, regardless of the receiver's current state.
	// It may overwrite and return the receiver.
	Restore(state string) (StateMachine, error)
}

// applyCommand executes a command on the user's state machine.
func (m *Machine) applyCommand(r kv.CommandRequest) (kv.Response, error) {
	if m.user == nil {
		return nil, kv.ErrNoStateMachine
	}

	response := kv.CommandResponse{Header: m.header()}
	if r.Query {
		response.Result = m.user.Query(r.Command)
	} else {
		response.Result = m.user.Apply(r.Command)
	}
	return response, nil
}

// saveUser returns the state of the user's state machine, or "" if there is none.
func (m *Machine) saveUser() string {
	if m.user == nil {
		return ""
	}
	return m.user.Save()
}
