package rafttest

import "github.com/castaway-kv/castaway/rafttest/internal/lab"

// Labrpc adapts a Raft from the labs of MIT's course 6.5840 (formerly 6.824) for [Run]. Pass the lab's Make function,
// which can have the signature from any year since 2016, such as:
//
//	func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft
//
// These types can have other names or live in other packages. The simulated network replaces labrpc.Network and
// receives the requests sent with ClientEnd.Call.
func Labrpc(make any) Start {
	adapter, err := lab.NewRaftAdapter(make)
	if err != nil {
		return func(*Node) Raft { return invalidRaft{err: err} }
	}
	return func(n *Node) Raft {
		n.savesInTwoSteps = lab.SavesInTwoSteps(make)
		return adapter.Start(labNode{n})
	}
}

// LabKV adapts the key-value service from the labs of MIT's course 6.5840 (formerly 6.824) for [Run], along with its
// clients. Pass the lab's StartKVServer and MakeClerk functions, which can have the signatures from any year since
// 2016:
//
//	func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer
//	func MakeClerk(servers []*labrpc.ClientEnd) *Clerk
//
// Several clients use the same keys while faults are injected. Their history must be linearizable, meaning that each
// operation appears to take effect atomically between its call and its return. Once the faults have ended, every
// client's operations must complete.
//
// If your client's methods differ from the lab's, pass a function that wraps it as a [Clerk].
func LabKV(startKVServer, makeClerk any) Start {
	adapter, err := lab.NewServiceAdapter(startKVServer, makeClerk)
	if err != nil {
		return func(*Node) Raft { return invalidRaft{err: err} }
	}
	return func(n *Node) Raft {
		n.savesInTwoSteps = lab.SavesInTwoSteps(startKVServer)
		return adapter.Start(labNode{n}, n.maxRaftState())
	}
}

// Clerk is a client of a key-value service. Its methods block until the service responds. Get returns "" for a
// missing key.
type Clerk interface {
	Get(key string) string
	Put(key, value string)
	Append(key, value string)
}

// labNode exports Node.callEncoded to package lab, without adding it to the public API.
type labNode struct{ *Node }

// CallEncoded sends an RPC with gob-encoded args to member peer and waits. reply is nil if none arrived.
func (n labNode) CallEncoded(peer int, method string, args []byte) (reply []byte) {
	return n.callEncoded(peer, method, args)
}

// maxRaftState returns the argument maxraftstate of MIT's labs: the size in bytes of Raft's persisted state at which a
// service must take a snapshot, or -1 for no snapshots.
func (n *Node) maxRaftState() int {
	if every := n.cluster.snapshotEvery; every > 0 {
		const empty, entry = 300, 70 // typical sizes of persisted state, in bytes
		return empty + entry*every
	}
	return -1
}

// invalidRaft is a placeholder Raft that fails the test with err. Labrpc and LabKV use it if their arguments have the
// wrong types.
type invalidRaft struct {
	Raft
	err error
}
