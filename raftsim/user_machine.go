package raftsim

import (
	"bytes"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/replica"
)

// recoverUserPanic turns a panic of the user's state machine, or one that the user's rule has caused, into a violation
// that ends the run. It must be deferred.
func (w *World) recoverUserPanic() {
	x := recover()
	if x == nil {
		return
	}
	w.halted = true
	wrapped, ok := x.(userPanic)
	switch {
	case !ok && w.config.RulesMayPanic:
		w.violate("StateIsPossible", nil, "%s gets into a state that Raft rules out: %v", raft.Name(w.lastStepped), x)
		return
	case !ok:
		panic(x)
	}

	var members []raft.ID
	text := "the state machine panics"
	if w.lastStepped != 0 {
		members = []raft.ID{w.lastStepped}
		text = fmt.Sprintf("the state machine of %s panics", raft.Name(w.lastStepped))
	}
	w.violate("StateMachineSafety", members, "%s: %v", text, wrapped.Value)
}

// describeResultMismatch describes how the result of user command a on member h differs from the result on the first
// member that applied it. It returns "" if the results are equal.
func (w *World) describeResultMismatch(h *host, a *replica.AppliedEntry) string {
	command, ok := a.Request.(kv.CommandRequest)
	for i := 0; ok && i < w.record.NumOps(); i++ {
		op := w.record.Op(i)
		mine, other := commandResult(a.Response), commandResult(op.Effect.Response)
		if op.Effect.Index == a.Position.Index && mine != other {
			return fmt.Sprintf("the state machine of %s responds to %q at index %d with %q, "+
				"but another member's responded with %q",
				raft.Name(h.id), command.Command, a.Position.Index, mine, other)
		}
	}
	return ""
}

// checkUserState reports a violation of StateMachineSafety if members id and otherID, which have applied the same log,
// differ in the state of the user's state machine.
func (w *World) checkUserState(id, otherID raft.ID) {
	a, b := w.host(id).replica, w.host(otherID).replica
	if w.config.Machine == nil {
		return
	}
	if x, y := a.Machine().User().Save(), b.Machine().User().Save(); x != y {
		w.violate("StateMachineSafety", []raft.ID{id, otherID},
			"after index %d of the log, the state machine of %s saves %q, that of %s %q",
			a.Applied(), raft.Name(id), x, raft.Name(otherID), y)
	}
}

// describeSnapshotMismatch describes how the user's state machine differs between h's snapshot s and another member's
// snapshot at the same index. It returns "" if it finds no difference.
func (w *World) describeSnapshotMismatch(h *host, s *raft.Snapshot) string {
	mine, ok := w.userStateInSnapshot(h, storage.SnapshotName(s))
	for i := 0; ok && i < len(w.hosts); i++ {
		x := &w.hosts[i]
		for _, name := range x.storage.SnapshotsAt(s.Last.Index) {
			if other, ok := w.userStateInSnapshot(x, name); ok && other != mine {
				return fmt.Sprintf(": its state machine saves %q, that of %s %q", mine, raft.Name(x.id), other)
			}
		}
	}
	return ""
}

// userStateInSnapshot returns the serialized Config.Machine in h's snapshot file, or false if it can't be read.
func (w *World) userStateInSnapshot(h *host, file string) (string, bool) {
	data, err := h.storage.Read(file)
	if err != nil || w.config.Machine == nil {
		return "", false
	}

	m := machine.New(w.replicaConfig(h).Machine)
	if err := m.Restore(bytes.NewReader(data)); err != nil {
		return "", false
	}
	return m.User().Save(), true
}

// commandResult returns the result of a command for the user's state machine, or "" for other responses.
func commandResult(r kv.Response) string {
	command, _ := r.(kv.CommandResponse)
	return command.Result
}

// userPanic wraps a panic value from the user's state machine (Config.Machine), as opposed to a simulator bug.
type userPanic struct{ Value any }

// userMachine wraps the user's state machine, so that its panics can be distinguished from our own.
type userMachine struct{ machine.StateMachine }

// wrapUserMachine wraps m so that its panics become userPanic values. It returns nil if m is nil.
func wrapUserMachine(m machine.StateMachine) machine.StateMachine {
	if m == nil {
		return nil
	}
	return userMachine{m}
}

// markPanic, deferred around a call into the user's state machine, rethrows any panic as a userPanic.
func markPanic() {
	if x := recover(); x != nil {
		panic(userPanic{x})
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
