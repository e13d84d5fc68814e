package machine

import "github.com/castaway-kv/castaway/kv"

// StateMachine is a state machine of your own, which the cluster replicates together with
// the store. It executes kv.CommandRequest. Its result must depend only on the sequence of
// commands; otherwise the members' states differ, and a simulated run reports that.
type StateMachine interface {
	// Apply executes a command and returns the answer.
	Apply(command string) (answer string)
	// Query answers a question without changing anything.
	Query(question string) (answer string)
	// Clone returns an independent copy of the machine.
	Clone() StateMachine
	// Save returns the whole state. Restore returns a machine with a saved state.
	Save() string
	Restore(state string) (StateMachine, error)
}

// command executes a command on the user's state machine.
func (m *Machine) command(r kv.CommandRequest) (kv.Response, error) {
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
