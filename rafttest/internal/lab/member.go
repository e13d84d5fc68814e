package lab

import (
	"reflect"
	"sync/atomic"
)

// Node is what a member of the lab needs from its Node.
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

// labRaft has the methods of the lab's Raft that exist in every year.
type labRaft interface {
	Start(command any) (index, term int, leader bool)
	GetState() (term int, leader bool)
}

// labMember is a running member.
type labMember struct {
	node Node
	raft labRaft
	disk labDisk
	// stopped members may have goroutines that never end. Nobody answers them, so that they don't do any more work.
	stopped atomic.Bool
}

// Start calls Make for a new incarnation of a member.
func (l *RaftAdapter) Start(n Node) Member {
	m := &labMember{node: n, disk: l.newDisk(n.Saved())}
	applied := reflect.MakeChan(l.applied, 0)
	raft := l.make.Call([]reflect.Value{l.newPeers(m), reflect.ValueOf(n.ID()), reflect.ValueOf(m.disk), applied})
	m.raft = raft[0].Interface().(labRaft)
	go m.apply(applied)
	if s, ok := m.raft.(labSnapshotter); ok {
		return labCompacted{m, s}
	}
	return m
}

func (m *labMember) Propose(command any) (index, term int, leader bool) { return m.raft.Start(command) }

func (m *labMember) State() (term int, leader bool) { return m.raft.GetState() }

func (m *labMember) Stop() {
	m.stopped.Store(true)
	if r, ok := m.raft.(interface{ Kill() }); ok {
		r.Kill()
	}
}

// PersistedState returns what the member has on its disk now.
func (m *labMember) PersistedState() (state, snapshot []byte) {
	return m.disk.ReadRaftState(), m.disk.ReadSnapshot()
}

// RPCReceivers returns the value whose methods are the RPCs.
func (m *labMember) RPCReceivers() []any { return []any{m.raft} }

type labSnapshotter interface {
	Snapshot(index int, snapshot []byte)
}

// labCompacted is a member whose Raft has the method Snapshot, as in the labs since 2021.
type labCompacted struct {
	*labMember
	labSnapshotter
}

// apply hands over what the member sends to its state machine.
func (m *labMember) apply(applied reflect.Value) {
	for {
		message, open := applied.Recv()
		if !open {
			return
		}
		// A stopped member may hold its lock while it sends. Somebody has to receive, or it would stop virtual time.
		if !m.stopped.Load() {
			m.applyMessage(message)
		}
	}
}

// applyMessage reads an ApplyMsg. In 2016 and 2017, it had the fields Index and Command; then CommandValid, Command and CommandIndex;
// since 2021 also SnapshotValid, Snapshot, SnapshotTerm and SnapshotIndex. Snapshots before 2021 are left out: nobody asks for them.
func (m *labMember) applyMessage(message reflect.Value) {
	is := func(name string) bool {
		f := message.FieldByName(name)
		return f.IsValid() && f.Bool()
	}
	number := func(name string) int { return int(message.FieldByName(name).Int()) }
	switch {
	case is("SnapshotValid"):
		index, snapshot := number("SnapshotIndex"), message.FieldByName("Snapshot").Bytes()
		if m.installs(number("SnapshotTerm"), index, snapshot) {
			m.node.ApplySnapshot(index, snapshot)
		}
	case is("CommandValid"):
		m.node.Apply(number("CommandIndex"), message.FieldByName("Command").Interface())
	case message.FieldByName("Index").IsValid():
		m.node.Apply(number("Index"), message.FieldByName("Command").Interface())
	}
}

// installs asks whether a snapshot is still wanted. In 2021 and 2022, the state machine had to ask, because the log could have
// overtaken the snapshot.
func (m *labMember) installs(term, index int, snapshot []byte) bool {
	r, asks := m.raft.(interface {
		CondInstallSnapshot(term, index int, snapshot []byte) bool
	})
	return !asks || r.CondInstallSnapshot(term, index, snapshot)
}
