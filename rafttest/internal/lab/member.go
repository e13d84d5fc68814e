package lab

import (
	"reflect"
	"sync/atomic"
)

// Node is the part of rafttest.Node that the adapters use. CallEncoded makes an RPC with gob-encoded arguments.
type Node interface {
	ID() int
	Members() int
	CallEncoded(peer int, method string, args []byte) (reply []byte, ok bool)
	Saved() (state, snapshot []byte)
	Apply(index int, command any)
	ApplySnapshot(index int, snapshot []byte)
}

// Member is a running member. It implements rafttest.Raft, and rafttest.Snapshotter if the student's Raft does.
type Member interface {
	Propose(command any) (index, term int, leader bool)
	State() (term int, leader bool)
	Stop()
	// RPCReceivers returns the student's values whose methods handle RPCs.
	RPCReceivers() []any
	// PersistedState returns the contents of the member's Persister.
	PersistedState() (state, snapshot []byte)
}

// studentRaft has the methods of the lab's Raft that exist in every year.
type studentRaft interface {
	Start(command any) (index, term int, leader bool)
	GetState() (term int, leader bool)
}

// raftMember implements Member for a student's Raft.
type raftMember struct {
	node Node
	raft studentRaft
	disk persister
	// stopped is set by Stop. Goroutines that keep running then block in their next RPC, so they use no CPU.
	stopped atomic.Bool
}

// Start calls Make for a new incarnation of a member.
func (l *RaftAdapter) Start(n Node) Member {
	m := &raftMember{node: n, disk: l.newPersister(n.Saved())}
	applied := reflect.MakeChan(l.applyChanType, 0)
	raft := l.makeRaft.Call([]reflect.Value{l.newPeers(m), reflect.ValueOf(n.ID()), reflect.ValueOf(m.disk), applied})
	m.raft = raft[0].Interface().(studentRaft)
	go m.forwardApplied(applied)
	if s, ok := m.raft.(snapshotter); ok {
		return snapshottingMember{m, s}
	}
	return m
}

func (m *raftMember) Propose(command any) (index, term int, leader bool) {
	return m.raft.Start(command)
}

func (m *raftMember) State() (term int, leader bool) { return m.raft.GetState() }

func (m *raftMember) Stop() {
	m.stopped.Store(true)
	if r, ok := m.raft.(interface{ Kill() }); ok {
		r.Kill()
	}
}

func (m *raftMember) PersistedState() (state, snapshot []byte) {
	return m.disk.ReadRaftState(), m.disk.ReadSnapshot()
}

func (m *raftMember) RPCReceivers() []any { return []any{m.raft} }

type snapshotter interface {
	Snapshot(index int, snapshot []byte)
}

// snapshottingMember is a member whose Raft has the method Snapshot, as in the labs since 2021.
type snapshottingMember struct {
	*raftMember
	snapshotter
}

// forwardApplied passes the messages on applyCh to the state machine.
func (m *raftMember) forwardApplied(applied reflect.Value) {
	for {
		message, open := applied.Recv()
		if !open {
			return
		}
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
		index, snapshot := number("SnapshotIndex"), message.FieldByName("Snapshot").Bytes()
		if m.shouldInstall(number("SnapshotTerm"), index, snapshot) {
			m.node.ApplySnapshot(index, snapshot)
		}
	case is("CommandValid"):
		m.node.Apply(number("CommandIndex"), message.FieldByName("Command").Interface())
	case message.FieldByName("Index").IsValid():
		m.node.Apply(number("Index"), message.FieldByName("Command").Interface())
	}
}

// shouldInstall calls CondInstallSnapshot, if the Raft has it. In 2021 and 2022, the state machine had to check that
// the log had not overtaken the snapshot.
func (m *raftMember) shouldInstall(term, index int, snapshot []byte) bool {
	r, hasMethod := m.raft.(interface {
		CondInstallSnapshot(term, index int, snapshot []byte) bool
	})
	return !hasMethod || r.CondInstallSnapshot(term, index, snapshot)
}
