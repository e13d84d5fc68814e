package rafttest

import "github.com/castaway-kv/castaway/rafttest/internal/lab"

// Labrpc adapts a Raft from the labs of MIT's course 6.824, now 6.5840, for [Run]. Pass the lab's function Make. Its
// signature may be that of any year since 2016, such as:
//
//	func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft
//
// The packages and names of these types may differ. The simulated network takes the place of labrpc.Network, and
// receives the requests that ClientEnd.Call sends.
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

// LabKV runs the key-value service that students of MIT's course 6.824 or 6.5840 write on top of their Raft, with its
// clients. The arguments are the functions StartKVServer and MakeClerk of the lab, in the form of any year since
// 2016:
//
//	func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer
//	func MakeClerk(servers []*labrpc.ClientEnd) *Clerk
//
// Several clients use the same keys while faults are injected. Their history must be linearizable: each operation
// must appear to take effect atomically between its call and its return. Once the faults have ended, every client's
// operations must complete.
//
// If your client has other methods, pass a function that returns it as a [Clerk].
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
