package mutex

import (
	"bytes"
	"sync"
)

// Persister is an in-memory stand-in for a member's disk, as in MIT's labs. It holds Raft's state and a snapshot.
type Persister struct {
	mu        sync.Mutex
	raftstate []byte
	snapshot  []byte
}

// Save replaces the member's state and its snapshot together.
func (ps *Persister) Save(raftstate, snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.raftstate = bytes.Clone(raftstate)
	ps.snapshot = bytes.Clone(snapshot)
}

// ReadRaftState returns the encoded Raft state from the last Save, or nil if nothing has been saved.
func (ps *Persister) ReadRaftState() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return bytes.Clone(ps.raftstate)
}

// ReadSnapshot returns the snapshot from the last Save, or nil if there is none.
func (ps *Persister) ReadSnapshot() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return bytes.Clone(ps.snapshot)
}

// RaftStateSize returns the size in bytes of the saved Raft state, excluding the snapshot.
func (ps *Persister) RaftStateSize() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.raftstate)
}
