package raftsim

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/replica"
)

// Machine returns a member's copy of your state machine, Config.Machine. You can inspect it with a type assertion, as
// in w.Machine(id).(*Queue), but you must not change it. Machine returns nil if the member is down or if id is 0, which
// is what [World.Leader] returns when there is no leader.
func (w *World) Machine(id raft.ID) machine.StateMachine {
	if id == 0 || w.Replica(id) == nil {
		return nil
	}
	u, _ := w.Replica(id).Machine().User().(userMachine)
	return u.StateMachine
}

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
		w.violate(property.StateIsPossible, nil,
			"%s gets into a state that Raft rules out: %v", raft.Name(w.lastStepped), x)
		return
	case !ok:
		panic(x)
	}

	var members []raft.ID
	text := "the state machine"
	if w.lastStepped != 0 {
		members = []raft.ID{w.lastStepped}
		text += " of " + raft.Name(w.lastStepped)
	}
	w.violate(property.StateMachineSafety, members, "%s %s", text, wrapped)
}

// describeResultMismatch describes how the result of user command a on member h differs from the result on the first
// member that applied it. It returns "" if the results are equal.
func (w *World) describeResultMismatch(h *host, a *replica.AppliedEntry) string {
	command, ok := a.Request.(kv.CommandRequest)
	for i := 0; ok && i < w.record.NumOps(); i++ {
		op := w.record.Op(i)
		mine := commandResult(a.Response)
		other := commandResult(op.Effect.Response)
		if op.Effect.Index == a.Position.Index && mine != other {
			mine, other = statediff.Excerpts(mine, other)
			return fmt.Sprintf("the state machine of %s responds to %q at index %d with %s, "+
				"but another member's responded with %s",
				raft.Name(h.id), command.Command, a.Position.Index, mine, other)
		}
	}
	return ""
}

// hasSettledState reports whether m has the state that it should have, given the leader's at the same index.
func (w *World) hasSettledState(m, leader *machine.Machine) bool {
	if w.safety.IsSettled(m, leader) {
		return true
	}

	// Snapshots are saved from clones, so a member that has restored one may have nil where others have an empty slice.
	return m.User() != nil && statediff.Equivalent(m.User().Save(), leader.User().Save()) &&
		w.safety.IsSettled(m.CloneState(), leader.CloneState())
}

// checkUserState reports a violation of StateMachineSafety if the user's state machine differs between the states that
// two members have after the entry at index.
func (w *World) checkUserState(index raft.Index, members [2]raft.ID, states [2]*machine.Machine) {
	if w.config.Machine == nil {
		return
	}
	if x, y := states[0].User().Save(), states[1].User().Save(); x != y {
		x, y = statediff.Excerpts(x, y)
		w.violate(property.StateMachineSafety, members[:],
			"after index %d of the log, the state machine of %s saves %s, but %s's saves %s",
			index, raft.Name(members[0]), x, raft.Name(members[1]), y)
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
				mine, other = statediff.Excerpts(mine, other)
				return fmt.Sprintf(": its state machine saves %s, but %s's saves %s", mine, raft.Name(x.id), other)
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

// userPanic is the panic value for a failure of the user's state machine (Config.Machine), as opposed to a simulator
// bug. It continues the sentence "the state machine …".
type userPanic string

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
		if _, isMarked := x.(userPanic); !isMarked {
			x = userPanic(fmt.Sprint("panics: ", x))
		}
		panic(x)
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
	clone := u.StateMachine.Clone()
	if clone == nil {
		panic(userPanic("returns nil from Clone"))
	}
	return userMachine{clone}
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
	if err == nil && m == nil {
		err = errors.New("Restore returns nil")
	}
	if err != nil {
		// state has passed a checksum. As an error, this would look like a damaged disk, which the cluster survives.
		panic(userPanic(fmt.Sprintf("can't restore %s: %v", statediff.Quote(state), err)))
	}
	return userMachine{m}, nil
}
