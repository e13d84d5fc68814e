package lab

import (
	"reflect"
	"slices"
	"sync/atomic"
)

// Node is the part of rafttest.Node that the adapters use. CallEncoded makes an RPC with gob-encoded arguments,
// and returns nil if no reply arrives.
type Node interface {
	ID() int
	Members() int
	CallEncoded(peer int, method string, args []byte) (reply []byte)
	Saved() (state, snapshot []byte)
	Apply(index int, command any)
	ApplySnapshot(index int, snapshot []byte)
}

// Member is a running member. It implements rafttest.Raft, and rafttest.Snapshotter if the student's Raft does.
type Member interface {
	Propose(command any) (index, term int, leader bool)
	State() (term int, leader bool)
	Stop()
	// RPCReceivers returns the objects of the code under test whose methods handle RPCs.
	RPCReceivers() []any
	// PersistedState returns the contents of the member's Persister.
	PersistedState() (state, snapshot []byte)
}

// studentRaft has the methods that a student's Raft has in every year's version of MIT's lab.
type studentRaft interface {
	Start(command any) (index, term int, leader bool)
	GetState() (term int, leader bool)
}

// raftMember implements Member for a student's Raft.
type raftMember struct {
	node Node
	raft studentRaft
	disk persister
	// stopped is set by Stop. Any of the student's goroutines that keep running then block forever in their next RPC,
	// so they use no CPU.
	stopped atomic.Bool
	// installed is the last index that CondInstallSnapshot has accepted. In that design, from the labs of 2021, the
	// service skips older entries that are still on their way to it.
	installed int
}

// Start starts or restarts the member on n, by calling the student's Make with n's persisted state.
func (l *RaftAdapter) Start(n Node) Member {
	m := &raftMember{node: n, disk: l.newPersister(n.Saved())}
	applied := reflect.MakeChan(l.applyChanType, 0)
	raft := call(l.makeRaft, l.newPeers(m).Interface(), n.ID(), m.disk, applied.Interface())
	m.raft = raft[0].Interface().(studentRaft)
	go m.forwardApplied(applied)

	if snapshot := m.method("Snapshot", 0, []byte{}); snapshot.IsValid() {
		return snapshottingMember{m, snapshot}
	}
	return m
}

// Propose submits command to the student's Raft by calling its Start method.
func (m *raftMember) Propose(command any) (index, term int, leader bool) {
	return m.raft.Start(command)
}

// State returns the result of GetState on the student's Raft.
func (m *raftMember) State() (term int, leader bool) { return m.raft.GetState() }

// Stop marks the member as stopped, and calls Kill on the student's Raft if it has that method.
func (m *raftMember) Stop() {
	m.stopped.Store(true)
	if r, ok := m.raft.(interface{ Kill() }); ok {
		r.Kill()
	}
}

// PersistedState returns the Raft state and the snapshot that the student's Raft has last saved.
func (m *raftMember) PersistedState() (state, snapshot []byte) {
	return m.disk.ReadRaftState(), m.disk.ReadSnapshot()
}

// method returns the student's method with a name if it can be called with args, and otherwise the zero Value. Unlike
// an interface, it allows any results, and a named type for the bytes of a snapshot.
func (m *raftMember) method(name string, args ...any) reflect.Value {
	method := reflect.ValueOf(m.raft).MethodByName(name)
	accepts := func(parameter reflect.Type, arg any) bool { return reflect.TypeOf(arg).AssignableTo(parameter) }
	if !method.IsValid() || !slices.EqualFunc(slices.Collect(method.Type().Ins()), args, accepts) {
		return reflect.Value{}
	}
	return method
}

// RPCReceivers returns the only value whose methods handle the member's RPCs: the student's Raft.
func (m *raftMember) RPCReceivers() []any { return []any{m.raft} }

// snapshottingMember is a member whose Raft has the method Snapshot, as in the labs since 2021.
type snapshottingMember struct {
	*raftMember
	snapshot reflect.Value
}

func (m snapshottingMember) Snapshot(index int, snapshot []byte) { call(m.snapshot, index, snapshot) }

// forwardApplied passes each ApplyMsg from applyCh to the state machine, until the channel is closed.
func (m *raftMember) forwardApplied(applyCh reflect.Value) {
	for message := range applyCh.Seq() {
		// Keep receiving after Stop: a sender that blocks while it holds its lock would stall virtual time.
		if !m.stopped.Load() {
			m.applyMessage(message)
		}
	}
}

// applyMessage interprets an ApplyMsg. In 2016 and 2017, it had the fields Index and Command; then CommandValid,
// Command and CommandIndex; since 2021 also SnapshotValid, Snapshot, SnapshotTerm and SnapshotIndex. Rafts before
// 2021 are never asked to take a snapshot.
func (m *raftMember) applyMessage(message reflect.Value) {
	is := func(name string) bool {
		f := message.FieldByName(name)
		return f.IsValid() && f.Bool()
	}
	number := func(name string) int { return int(message.FieldByName(name).Int()) }

	switch {
	case is("SnapshotValid"):
		index := number("SnapshotIndex")
		snapshot := message.FieldByName("Snapshot").Bytes()
		if m.shouldInstall(number("SnapshotTerm"), index, snapshot) {
			m.node.ApplySnapshot(index, snapshot)
		}
	case is("CommandValid") && m.installed > 0 && number("CommandIndex") <= m.installed:
		// The snapshot that CondInstallSnapshot has accepted already contains this entry.
	case is("CommandValid"):
		m.node.Apply(number("CommandIndex"), message.FieldByName("Command").Interface())
	case message.FieldByName("Index").IsValid():
		m.node.Apply(number("Index"), message.FieldByName("Command").Interface())
	}
}

// shouldInstall reports whether the state machine should install a snapshot that arrived on applyCh. It asks the
// Raft's CondInstallSnapshot (labs of 2021 and 2022); without that method, the answer is true.
func (m *raftMember) shouldInstall(term, index int, snapshot []byte) bool {
	install := m.method("CondInstallSnapshot", term, index, snapshot)
	if !install.IsValid() {
		return true
	}

	results := call(install, term, index, snapshot)
	accepted := len(results) == 0 || !results[0].IsZero()
	if accepted {
		m.installed = index
	}
	return accepted
}
