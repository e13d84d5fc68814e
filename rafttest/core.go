package rafttest

import "github.com/castaway-kv/castaway/rafttest/internal/drive"

// Core is a Raft without goroutines, like the RawNode of etcd and TinyKV. Its messages M have the fields Type, From and
// To, and its Ready R the fields of etcd's. Beside RawNode's Tick, Step, Propose, HasReady and Ready, it needs:
//
//	Advance(ready R)                        // first writes ready to the storage
//	Leads() (term uint64, leader bool)      // reports the term, and whether the member believes it is the leader
//	Compact(index uint64, snapshot []byte)  // stores a snapshot, and deletes the entries up to index
type Core[M, R any] = drive.Core[M, R]

// Drive returns the Start function for a Core, which it ticks every 30 ms. Members have the IDs 1, 2 and so on.
// newStorage is called once for each member, and its result survives crashes. open is called at each start.
//
//go:noinline // inlined, its frames in a stack trace would pass for the code under test
func Drive[S, M, R any](newStorage func(ids []uint64) S, open func(id uint64, storage S) Core[M, R]) Start {
	return func(n *Node) Raft {
		return drive.Start(coreHost{n}, &n.cluster.members[n.id].coreDisk, newStorage, open)
	}
}

// coreHost implements drive.Host.
type coreHost struct{ *Node }

func (h coreHost) Prepare(peer int, request any) func(any) bool {
	return h.prepare(peer, "Step", request)
}

func (h coreHost) Crashed() bool {
	h.cluster.mu.Lock()
	defer h.cluster.mu.Unlock()
	return h.crashed
}
